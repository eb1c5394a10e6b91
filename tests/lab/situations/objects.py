"""Builders for the Kubernetes objects that situations create."""

from __future__ import annotations

import json
from collections.abc import Mapping
from contextlib import AbstractContextManager
from typing import Any

from evenkeel.kube.rest import Rest
from evenkeel.lab.lab import Lab
from tests.lab.situations.mutations import IMAGE, Mutation, Object, patched
from tests.lab.situations.shop import SHOP, WEB, manifest

MISSING_BACKEND = {"service": {"namespace": SHOP, "name": "nobody"}}


def container(*args: str, **rest: Any) -> Object:
    """Return a container that runs an agnhost command."""
    resources = {"requests": {"cpu": "10m", "memory": "16Mi"}, "limits": {"memory": "32Mi"}}
    given = {"name": "app", "image": IMAGE, "imagePullPolicy": "IfNotPresent", "args": [*args], "resources": resources}
    return given | rest


def pod(name: str, *args: str, **spec: Any) -> Object:
    """Return a pod without a controller."""
    bare = {"automountServiceAccountToken": False, "priorityClassName": "serving", "containers": [container(*args)]}
    return manifest("Pod", name, spec={**bare, **spec})


def on_template(**spec: Any) -> Mutation:
    """The pod template changed while the rollout is paused: the pods that run are untouched."""
    return patched(WEB, {"spec": {"paused": True, "template": {"spec": spec}}})


def with_container(**changed: Any) -> Mutation:
    """Return a mutation that changes container fields in the pod template while the rollout is paused."""

    def mutation(lab: Lab, rest: Rest) -> AbstractContextManager[None]:
        current = rest.get(WEB, dict)["spec"]["template"]["spec"]["containers"][0]
        return on_template(containers=[{**current, **changed}])(lab, rest)

    return mutation


def workload(name: str, spec: Mapping[str, Any] | None = None, **pod: Any) -> Object:
    """A Deployment of two pods as the shop's, with labels of its own."""
    labels = {"app": name}
    spread = [
        {
            "maxSkew": 1,
            "topologyKey": key,
            "whenUnsatisfiable": "ScheduleAnyway",
            "labelSelector": {"matchLabels": labels},
        }
        for key in ("kubernetes.io/hostname", "topology.kubernetes.io/zone")
    ]
    template = {
        "serviceAccountName": "web",
        "automountServiceAccountToken": False,
        "priorityClassName": "serving",
        "topologySpreadConstraints": spread,
        "containers": [container("pause")],
    }
    return manifest(
        "Deployment",
        name,
        "apps/v1",
        spec={
            "replicas": 2,
            "minReadySeconds": 1,
            "strategy": {"rollingUpdate": {"maxUnavailable": 0, "maxSurge": 1}},
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {**template, **pod}},
            **(spec or {}),
        },
    )


def budget(name: str, labels: Mapping[str, str]) -> Object:
    spec = {"maxUnavailable": 1, "unhealthyPodEvictionPolicy": "AlwaysAllow", "selector": {"matchLabels": labels}}
    return manifest("PodDisruptionBudget", name, "policy/v1", spec=spec)


def annotated(each: Object, **annotations: str) -> Object:
    return {**each, "metadata": {**each["metadata"], "annotations": annotations}}


def drifted() -> Object:
    applied = manifest("ConfigMap", "drifted", data={"colour": "green"})
    last = {"kubectl.kubernetes.io/last-applied-configuration": json.dumps(applied)}
    return annotated({**applied, "data": {"colour": "red"}}, **last)


def autoscaler(name: str) -> Object:
    """Return an HPA that always wants more replicas, because its memory target is 1 MiB."""
    memory = {"name": "memory", "target": {"type": "AverageValue", "averageValue": "1Mi"}}
    return manifest(
        "HorizontalPodAutoscaler",
        name,
        "autoscaling/v2",
        spec={
            "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
            "minReplicas": 2,
            "maxReplicas": 3,
            "metrics": [{"type": "Resource", "resource": memory}],
        },
    )


def webhook(name: str, policy: str, bundle: str = "") -> Object:
    """Return a webhook for an API group that doesn't exist, so that it blocks no request."""
    client = {**MISSING_BACKEND, **({"caBundle": bundle} if bundle else {})}
    rule = {"apiGroups": ["situations.example"], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["*"]}
    selector = {"matchExpressions": [{"key": "kubernetes.io/metadata.name", "operator": "In", "values": [SHOP]}]}
    hook = {
        "name": "situations.example.com",
        "clientConfig": client,
        "rules": [rule],
        "failurePolicy": policy,
        "sideEffects": "None",
        "timeoutSeconds": 5,
        "admissionReviewVersions": ["v1"],
        "namespaceSelector": selector,
    }
    return manifest(
        "ValidatingWebhookConfiguration", name, "admissionregistration.k8s.io/v1", namespace="", webhooks=[hook]
    )


def aggregated() -> Object:
    spec = {
        "group": "situations.example",
        "version": "v1",
        "groupPriorityMinimum": 1000,
        "versionPriority": 15,
        "insecureSkipTLSVerify": True,
        "service": MISSING_BACKEND["service"],
    }
    return manifest("APIService", "v1.situations.example", "apiregistration.k8s.io/v1", namespace="", spec=spec)


def binding(name: str, role: str, kind: str, subject: str) -> Object:
    who = {"kind": kind, "name": subject}
    who |= {"namespace": SHOP} if kind == "ServiceAccount" else {"apiGroup": "rbac.authorization.k8s.io"}
    reference = {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": role}
    api = "rbac.authorization.k8s.io/v1"
    return manifest("ClusterRoleBinding", name, api, namespace="", roleRef=reference, subjects=[who])


def config_map_with_finalizer() -> Object:
    """Return a ConfigMap with a finalizer that no controller removes."""
    each = manifest("ConfigMap", "held")
    each["metadata"]["finalizers"] = ["situations.example/never"]
    return each


def token() -> Object:
    of = {"kubernetes.io/service-account.name": "web"}
    return annotated(manifest("Secret", "token", type="kubernetes.io/service-account-token"), **of)


def ingress() -> Object:
    backend = {"service": {"name": "nobody", "port": {"number": 80}}}
    paths = [{"path": "/", "pathType": "Prefix", "backend": backend}]
    return manifest("Ingress", "lost", "networking.k8s.io/v1", spec={"rules": [{"http": {"paths": paths}}]})


def outside() -> tuple[Object, Object]:
    """A Service without selector, and the only address behind it."""
    service = manifest("Service", "outside", spec={"ports": [{"name": "db", "port": 5432}]})
    addresses = manifest(
        "EndpointSlice",
        "outside-1",
        "discovery.k8s.io/v1",
        addressType="IPv4",
        endpoints=[{"addresses": ["192.0.2.1"], "conditions": {"ready": True}}],
        ports=[{"name": "db", "port": 5432, "protocol": "TCP"}],
    )
    addresses["metadata"]["labels"] = {"kubernetes.io/service-name": "outside"}
    return service, addresses
