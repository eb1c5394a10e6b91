"""The objects of small applications, which pass the Pod Security level `restricted`, and of rules for their pods."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from tests.lab.incidents import IMAGE

Manifest = dict[str, Any]

PROGRAMS = Path(__file__).parent / "programs"
UID = 10001
ADMISSION = "admissionregistration.k8s.io/v1"
POD_CREATION = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}


def manifest(api_version: str, kind: str, name: str, **fields: Any) -> Manifest:
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, **fields}


def service(
    name: str,
    *,
    kind: str = "Deployment",
    replicas: int = 2,
    mode: str = "plain",
    calls: str = "",
    probe: Manifest | None = None,
) -> list[Manifest]:
    """Return the ConfigMap, Service and workload of programs/app.py, which is stateless.

    `probe` changes its `httpGet`.
    """
    variables = {"MODE": mode} | ({"API_URL": f"http://{calls}:80/"} if calls else {})
    request = {"path": "/healthz", "port": 8080, **(probe or {})}
    container = {
        "name": "app",
        "image": IMAGE.reference,
        "imagePullPolicy": "Never",
        "command": ["/usr/bin/python3", "/code/app.py"],
        "env": [{"name": variable, "value": value} for variable, value in variables.items()],
        "ports": [{"containerPort": 8080}, {"containerPort": 9090}],
        "readinessProbe": {"httpGet": request, "periodSeconds": 1, "timeoutSeconds": 2},
        "lifecycle": {"preStop": {"exec": {"command": ["/bin/sleep", "4"]}}},
        "resources": {"requests": {"cpu": "10m", "memory": "24Mi"}},
        "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}},
        "volumeMounts": [{"name": "code", "mountPath": "/code"}],
    }
    pod = {
        "terminationGracePeriodSeconds": 10,
        "enableServiceLinks": False,
        "securityContext": {"runAsNonRoot": True, "runAsUser": UID, "seccompProfile": {"type": "RuntimeDefault"}},
        "volumes": [{"name": "code", "configMap": {"name": "code"}}],
        "containers": [container],
    }
    labels = {"app": name}
    template = {"metadata": {"labels": labels}, "spec": pod}
    spec = {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template}
    ports = [{"name": "http", "port": 80, "targetPort": 8080}]
    workload = manifest("apps/v1", kind, name, spec=spec | ({"serviceName": name} if kind == "StatefulSet" else {}))
    workload["metadata"]["annotations"] = {"evenkeel.dev/state": "none"}
    return [
        manifest("v1", "ConfigMap", "code", data={file.name: file.read_text() for file in PROGRAMS.glob("*.*")}),
        manifest("v1", "Service", name, spec={"selector": labels, "ports": ports}),
        workload,
    ]


def pod_spec(objects: list[Manifest]) -> Manifest:
    """Return the pod spec within the result of `service`, so that a test can change it."""
    spec: Manifest = objects[-1]["spec"]["template"]["spec"]
    return spec


def admission_rule(namespace: str, expression: str, message: str) -> list[Manifest]:
    """Return the cluster-wide objects that reject the pods of a namespace for which a CEL expression is false."""
    policy = {
        "matchConstraints": {"namespaceSelector": namespace_selector(namespace), "resourceRules": [POD_CREATION]},
        "validations": [{"expression": expression, "message": message}],
    }
    binding = {"policyName": namespace, "validationActions": ["Deny"]}
    return [
        manifest(ADMISSION, "ValidatingAdmissionPolicy", namespace, spec=policy),
        manifest(ADMISSION, "ValidatingAdmissionPolicyBinding", namespace, spec=binding),
    ]


def namespace_selector(namespace: str) -> Manifest:
    return {"matchLabels": {"kubernetes.io/metadata.name": namespace}}
