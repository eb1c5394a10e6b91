"""Pods and other objects that a fault makes in the namespace that is Evenkeel's own, and takes away again."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from string import Template
from typing import Any

import msgspec
import yaml

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.observing.observer import Watched
from evenkeel.clusters.cluster import Cluster
from evenkeel.confidentiality import redact
from evenkeel.kube.cached import CachedList
from evenkeel.kube.objects.access import EndpointSlice
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import ANSWER_S, Rest, name, resource
from evenkeel.safety.ground import NAMESPACE
from evenkeel.safety.preflight import allow
from evenkeel.safety.undo import undoes
from evenkeel.snapshot.views.indexes import SERVICE_NAME

# What Kubernetes' own end-to-end tests use: servers of many kinds, and programs that eat a machine.
AGNHOST = "registry.k8s.io/e2e-test-images/agnhost:2.63.0"
RESOURCE_CONSUMER = "registry.k8s.io/e2e-test-images/resource-consumer:1.14"
STRESS = "/usr/bin/stress"  # in the second

LABEL = "evenkeel.dev/role"
SLICES = "discovery.k8s.io/v1/endpointslices"
PATH = resource("pods", NAMESPACE)
PERMISSIONS = allow("create delete get list", "pods", "", NAMESPACE)


def spec(
    image: str, command: Sequence[str], limits: Mapping[str, str] | None = None, **container: Any
) -> dict[str, Any]:
    """A pod with one container that may do nothing but run: what namespaces with the strictest rules let in."""
    return {
        "automountServiceAccountToken": False,
        "enableServiceLinks": False,
        "terminationGracePeriodSeconds": 1,
        "securityContext": {
            "runAsNonRoot": True,
            "runAsUser": 65534,
            "seccompProfile": {"type": "RuntimeDefault"},
        },
        "containers": [
            {
                "name": "main",
                "image": image,
                "command": list(command),
                "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}},
                **({"resources": {"requests": dict(limits), "limits": dict(limits)}} if limits else {}),
                **container,
            }
        ],
    }


def make(rest: Rest, pod: str, role: str, what: Mapping[str, Any], node: str = "") -> None:
    """One pod that nobody restarts, on a certain node where one is given. Raises `RestError`."""
    rest.post(
        PATH,
        {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": pod, "labels": {LABEL: role}},
            "spec": {**what, "restartPolicy": "Never", **({"nodeName": node} if node else {})},
        },
    )


def objects(manifest: Path, **values: Any) -> list[dict[str, Any]]:
    """Those of a file, with values in the place of their `$names`."""
    text = Template(manifest.read_text()).substitute({k: msgspec.json.encode(v).decode() for k, v in values.items()})
    return [dict(one) for one in yaml.safe_load_all(text)]


def post(rest: Rest, one: Mapping[str, Any]) -> None:
    """Make an object in our namespace. Raises `RestError`."""
    version, kind = one["apiVersion"], one["kind"].lower()
    rest.post(f"/{'apis' if '/' in version else 'api'}/{version}/namespaces/{NAMESPACE}/{kind}s", one)


def state(pod: Pod | None) -> str:
    """How far it is, in words: "Pending", "Running", "OOMKilled", "Evicted: why"."""
    if pod is None:
        return "not there"
    if pod.status.reason:
        said = redact.message(pod.status.message)
        return f"{pod.status.reason}: {said}" if said else pod.status.reason
    for container in pod.status.container_statuses or ():
        if container.state.terminated is not None:
            return container.state.terminated.reason or "ended"
    return pod.status.phase


def endpoints(rest: Rest, service: str) -> frozenset[str]:
    """The pods that a Service of ours offers now. Raises `RestError`."""
    # Not from a cache: two API servers' caches differ for a moment, and the list would seem to go back and forth.
    query, path = {"labelSelector": f"{SERVICE_NAME}={service}"}, resource(SLICES, NAMESPACE)
    return frozenset().union(*(one.ready for one in rest.items(path, EndpointSlice, query, timeout_s=ANSWER_S)))


def watched(context: ExperimentContext, role: str) -> Watched:
    """The state of each pod of a role; the subjects are `own/NAME`."""

    pods = CachedList(context.rest, PATH, Pod, {"labelSelector": f"{LABEL}={role}"})

    def look() -> Mapping[str, Any]:
        # Something is always there: from a look that showed nothing, no change could be seen.
        return {"own": "", **{f"own/{p.name}": state(p) for p in pods.read()}}

    return Watched(looks(role), look)


def looks(role: str) -> str:
    """The name of what `watched` makes."""
    return f"own-{role}"


@undoes
def remove(cluster: Cluster, pod: str) -> None:
    """End a pod of ours without grace; gone already is fine."""
    Rest.of(cluster).delete(f"{PATH}/{name(pod)}", body={"gracePeriodSeconds": 0})
