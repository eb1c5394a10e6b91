"""The objects that `services` are made of: what all have in common, and what a line there adds."""

from __future__ import annotations

import base64
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from benchmarks.predicted.services import HOST, LABEL, SERVICES, W1, ZONE, Built, Made, webhooks
from evenkeel.lab.artifacts.versions import IMAGES

ASKS = "evenkeel.dev/asks"
Certificate = tuple[bytes, bytes]  # and its key, both PEM


def objects(
    names: Sequence[str],
    ports: Sequence[int],
    namespace: str,
    node_bytes: int,
    certificates: Mapping[str, Certificate],
) -> Iterator[Made]:
    """The manifests of these services, each with a node port of its own, but for the webhooks' configurations.
    `node_bytes` is a worker's memory, `certificates` are the webhooks'.
    """
    for name, port in zip(names, ports, strict=False):
        built = SERVICES[name][1]
        suffixes = ("-a", "-b") if built.twice else ("",)
        yield from (_workload(f"{name}{suffix}", name, built, node_bytes) for suffix in suffixes)
        yield _service(name, built, port)
        if built.kind == "StatefulSet":
            yield _made("Service", f"{name}-members", {"clusterIP": "None", "selector": {LABEL: name}})
        if built.budget is not None:
            yield _made(
                "PodDisruptionBudget", name, {"selector": {"matchLabels": {LABEL: name}}, **built.budget}, "policy/v1"
            )
        if built.memory:  # others take the room on all other workers
            others = Built(replicas=3, memory=built.memory)
            yield _workload(f"{name}-others", f"{name}-others", others, node_bytes)
        if built.disk:
            yield from _disk(name, namespace)
    for webhook in webhooks(names):
        yield _secret(webhook, certificates[webhook])
        if webhook not in names:
            yield _server(webhook)
            yield _made("Service", webhook, {"selector": {LABEL: webhook}, "ports": [_port("webhook", 443, 8443)]})


def _made(kind: str, name: str, spec: Mapping[str, Any], version: str = "v1") -> Made:
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, "spec": dict(spec)}


def _port(name: str, port: int, target: int) -> Made:
    return {"name": name, "port": port, "targetPort": target}


def _workload(name: str, service: str, built: Built, node_bytes: int) -> Made:
    labels = {LABEL: service, **({ASKS: built.asks} if built.asks else {})}
    pod = _pod(service, built, node_bytes)
    if built.kind == "Pod":
        bare = _made("Pod", name, pod)
        bare["metadata"]["labels"] = labels
        return bare
    selected = {"part": name}
    spec: Made = {
        "selector": {"matchLabels": selected},
        "template": {"metadata": {"labels": {**labels, **selected}}, "spec": pod},
    }
    if built.kind != "DaemonSet":
        spec["replicas"] = built.replicas
    if built.kind == "StatefulSet":
        spec["serviceName"] = f"{name}-members"
    return _made(built.kind, name, {**spec, **built.spec}, "apps/v1")


def _pod(service: str, built: Built, node_bytes: int) -> Made:
    """A small web server that is Ready when it answers, and serves on for a while when told to end."""
    container = _web(built, node_bytes)
    containers, mounted = [container], {}
    if built.listens_s:  # the image has no shell: the node's own
        mounted = {
            "usr": ("/usr", {"hostPath": {"path": "/usr"}}),
            "lib": ("/lib", {"hostPath": {"path": "/usr/lib"}}),
            "lib64": ("/lib64", {"hostPath": {"path": "/usr/lib64"}}),
        }
        serve = " ".join(container["command"])
        container["command"] = ["/usr/bin/sh", "-c", f"/usr/bin/sleep {built.listens_s}; exec {serve}"]
    if built.disk:
        mounted = {"disk": ("/disk", {"persistentVolumeClaim": {"claimName": service}})}
    container["volumeMounts"] = [{"name": name, "mountPath": at} for name, (at, _) in mounted.items()]
    volumes = [{"name": name, **source} for name, (_, source) in mounted.items()]
    if built.asks == service:
        containers.append(_webhook())
        volumes.append(_tls(service))
    pod: Made = {
        "terminationGracePeriodSeconds": built.ends_s + 1,
        "enableServiceLinks": False,
        "containers": containers,
        "volumes": volumes,
        **built.pod,
        "affinity": {**_at_home(service, built), **built.pod.get("affinity", {})},
    }
    if not built.home:
        about = {"maxSkew": 1, "topologyKey": HOST, "whenUnsatisfiable": "ScheduleAnyway"}
        pod["topologySpreadConstraints"] = [{**about, "labelSelector": {"matchLabels": {LABEL: service}}}]
    if built.starts_s:
        waits = ["logs-generator", f"--log-lines-total={built.starts_s}", f"--run-duration={built.starts_s}s"]
        pod["initContainers"] = [{"name": "prepares", "image": IMAGES["agnhost"], "args": waits}]
    return pod


def _web(built: Built, node_bytes: int) -> Made:
    container: Made = {
        "name": "web",
        "image": IMAGES["agnhost"],
        "command": ["/agnhost", "netexec", "--http-port=8080"],
        "resources": {"requests": {"cpu": "5m", "memory": str(round(node_bytes * built.memory) or 16 << 20)}},
    }
    if built.ends_s:
        container["lifecycle"] = {"preStop": {"sleep": {"seconds": built.ends_s}}}
    if built.probed:
        container["readinessProbe"] = {"httpGet": {"path": "/readyz", "port": 8080}, "periodSeconds": 1}
    return container


def _at_home(service: str, built: Built) -> Made:
    """The scheduler prefers that node, and to put them together, or that zone."""
    if not built.home:
        return {}
    key = ZONE if built.home.startswith("zone-") else HOST
    here = {"matchExpressions": [{"key": key, "operator": "In", "values": [built.home]}]}
    preferred = "preferredDuringSchedulingIgnoredDuringExecution"
    made: Made = {"nodeAffinity": {preferred: [{"weight": 100, "preference": here}]}}
    if key == HOST and built.replicas > 1:
        term = {"labelSelector": {"matchLabels": {LABEL: service}}, "topologyKey": HOST}
        made["podAffinity"] = {preferred: [{"weight": 100, "podAffinityTerm": term}]}
    return made


def _service(name: str, built: Built, node_port: int) -> Made:
    ports = [{**_port("web", 80, 8080), "nodePort": node_port}]
    if built.asks == name:
        ports.append(_port("webhook", 443, 8443))
    return _made("Service", name, {"type": "NodePort", "selector": {LABEL: name}, "ports": ports, **built.service})


def _disk(name: str, namespace: str) -> Iterator[Made]:
    """A directory of one node as a volume, in its memory: it is gone when the node has no power."""
    here = {"nodeSelectorTerms": [{"matchExpressions": [{"key": HOST, "operator": "In", "values": [W1]}]}]}
    about = {"storageClassName": "", "accessModes": ["ReadWriteOnce"]}
    volume = {
        **about,
        "capacity": {"storage": "1Mi"},
        "hostPath": {"path": "/run/evenkeel-disk", "type": "DirectoryOrCreate"},
        "nodeAffinity": {"required": here},
    }
    yield _made("PersistentVolume", f"{namespace}-{name}", volume)
    claim = {**about, "volumeName": f"{namespace}-{name}", "resources": {"requests": {"storage": "1Mi"}}}
    yield _made("PersistentVolumeClaim", name, claim)


def _server(webhook: str) -> Made:
    """Two pods on two nodes, so that one of them always answers."""
    made = _workload(webhook, webhook, Built(replicas=2), 0)
    made["spec"]["template"]["spec"] |= {"containers": [_webhook()], "volumes": [_tls(webhook)]}
    return made


def _webhook() -> Made:
    files = ["--tls-cert-file=/tls/tls.crt", "--tls-private-key-file=/tls/tls.key"]
    return {
        "name": "webhook",
        "image": IMAGES["agnhost"],
        "args": ["webhook", *files, "--port=8443"],
        "readinessProbe": {"httpGet": {"scheme": "HTTPS", "path": "/readyz", "port": 8443}, "periodSeconds": 1},
        "volumeMounts": [{"name": "tls", "mountPath": "/tls", "readOnly": True}],
    }


def _tls(webhook: str) -> Made:
    return {"name": "tls", "secret": {"secretName": f"{webhook}-tls"}}


def _secret(webhook: str, certificate: Certificate) -> Made:
    names = ("tls.crt", "tls.key")
    return {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": f"{webhook}-tls"},
        "type": "kubernetes.io/tls",
        "data": {name: base64.b64encode(pem).decode() for name, pem in zip(names, certificate, strict=True)},
    }


def configuration(webhook: str, namespace: str, certificate: Certificate) -> Made:
    """It is asked about each new pod that is labelled so; without an answer there is no pod."""
    asked = {"apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"], "operations": ["CREATE"]}
    service = {"namespace": namespace, "name": webhook, "path": "/pods", "port": 443}
    return {
        "apiVersion": "admissionregistration.k8s.io/v1",
        "kind": "ValidatingWebhookConfiguration",
        "metadata": {"name": f"{namespace}-{webhook}"},
        "webhooks": [
            {
                "name": f"{webhook}.evenkeel.dev",
                "failurePolicy": "Fail",
                "timeoutSeconds": 2,
                "sideEffects": "None",
                "admissionReviewVersions": ["v1"],
                "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": namespace}},
                "objectSelector": {"matchLabels": {ASKS: webhook}},
                "rules": [asked],
                "clientConfig": {"caBundle": base64.b64encode(certificate[0]).decode(), "service": service},
            }
        ],
    }
