"""Build the Kubernetes objects for the services that `services.SERVICES` describes."""

from __future__ import annotations

import base64
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from benchmarks.predicted.services import HOST, LABEL, SERVICES, WORKER_1, ZONE, Manifest, ServiceVariant, webhooks
from evenkeel.kube.clusters.versions import HAPROXY_IMAGE, IMAGES

WEBHOOK_LABEL = "evenkeel.dev/asks"
DEPENDS_ON_ANNOTATION = "evenkeel.dev/depends-on"
CALLEE_VARIABLE = "CALLEE_ADDRESS"
Certificate = tuple[bytes, bytes]  # and its key, both PEM


def objects(
    names: Sequence[str],
    ports: Sequence[int],
    namespace: str,
    node_bytes: int,
    certificates: Mapping[str, Certificate],
) -> Iterator[Manifest]:
    """Yield the manifests of these services, each with its own NodePort, except for the webhook configurations.

    `node_bytes` is the memory of a worker, and `certificates` has the certificate of each webhook.
    """
    for name, port in zip(names, ports, strict=False):
        variant = SERVICES[name][1]
        suffixes = ("-a", "-b") if variant.two_workloads else ("",)
        workloads = [_workload(f"{name}{suffix}", name, variant, node_bytes) for suffix in suffixes]
        if variant.callee:
            yield _caller_config_map(name, variant)
            for workload in workloads:
                _make_caller(workload, name, variant, namespace)
        yield from workloads
        yield _service(name, variant, port)
        if variant.kind == "StatefulSet":
            yield _manifest("Service", f"{name}-members", {"clusterIP": "None", "selector": {LABEL: name}})
        if variant.pdb is not None:
            yield _manifest(
                "PodDisruptionBudget", name, {"selector": {"matchLabels": {LABEL: name}}, **variant.pdb}, "policy/v1"
            )
        if variant.memory:  # filler pods use up the memory of all other workers
            others = ServiceVariant(replicas=3, memory=variant.memory)
            yield _workload(f"{name}-others", f"{name}-others", others, node_bytes)
        if variant.disk:
            yield from _disk(name, namespace)
    for webhook in webhooks(names):
        yield _secret(webhook, certificates[webhook])
        if webhook not in names:
            yield _webhook_deployment(webhook)
            yield _manifest("Service", webhook, {"selector": {LABEL: webhook}, "ports": [_port("webhook", 443, 8443)]})


def _manifest(kind: str, name: str, spec: Mapping[str, Any], version: str = "v1") -> Manifest:
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, "spec": dict(spec)}


def _port(name: str, port: int, target: int) -> Manifest:
    return {"name": name, "port": port, "targetPort": target}


def _workload(name: str, service: str, variant: ServiceVariant, node_bytes: int) -> Manifest:
    labels = {LABEL: service, **({WEBHOOK_LABEL: variant.webhook} if variant.webhook else {})}
    pod = _pod(service, variant, node_bytes)
    if variant.kind == "Pod":
        bare = _manifest("Pod", name, pod)
        bare["metadata"]["labels"] = labels
        return bare
    selected = {"part": name}
    spec: Manifest = {
        "selector": {"matchLabels": selected},
        "template": {"metadata": {"labels": {**labels, **selected}}, "spec": pod},
    }
    if variant.kind != "DaemonSet":
        spec["replicas"] = variant.replicas
    if variant.kind == "StatefulSet":
        spec["serviceName"] = f"{name}-members"
    workload = _manifest(variant.kind, name, {**spec, **variant.spec}, "apps/v1")
    if variant.kind == "StatefulSet":
        workload["metadata"]["annotations"] = {"evenkeel.dev/state": "none"}
    return workload


def _pod(service: str, variant: ServiceVariant, node_bytes: int) -> Manifest:
    """Return the pod spec of a small web server that keeps serving for a while after it is told to terminate."""
    container = _web(variant, node_bytes)
    containers = [container]
    mounted = {}
    if variant.listen_delay_s:  # the image has no shell, so mount the node's
        mounted = {
            "usr": ("/usr", {"hostPath": {"path": "/usr"}}),
            "lib": ("/lib", {"hostPath": {"path": "/usr/lib"}}),
            "lib64": ("/lib64", {"hostPath": {"path": "/usr/lib64"}}),
        }
        serve = " ".join(container["command"])
        container["command"] = ["/usr/bin/sh", "-c", f"/usr/bin/sleep {variant.listen_delay_s}; exec {serve}"]
    if variant.disk:
        mounted = {"disk": ("/disk", {"persistentVolumeClaim": {"claimName": service}})}
    container["volumeMounts"] = [{"name": name, "mountPath": path} for name, (path, _) in mounted.items()]
    volumes = [{"name": name, **source} for name, (_, source) in mounted.items()]
    if variant.webhook == service:
        containers.append(_webhook())
        volumes.append(_tls(service))
    pod: Manifest = {
        "terminationGracePeriodSeconds": variant.pre_stop_s + 1,
        "enableServiceLinks": False,
        "containers": containers,
        "volumes": volumes,
        **variant.pod,
        "affinity": {**_preferred_affinity(service, variant), **variant.pod.get("affinity", {})},
    }
    if not variant.preferred_location:
        spread = {"maxSkew": 1, "topologyKey": HOST, "whenUnsatisfiable": "ScheduleAnyway"}
        pod["topologySpreadConstraints"] = [{**spread, "labelSelector": {"matchLabels": {LABEL: service}}}]
    if variant.init_s:
        delay_arguments = ["logs-generator", f"--log-lines-total={variant.init_s}", f"--run-duration={variant.init_s}s"]
        pod["initContainers"] = [{"name": "prepares", "image": IMAGES["agnhost"], "args": delay_arguments}]
    return pod


def _web(variant: ServiceVariant, node_bytes: int) -> Manifest:
    container: Manifest = {
        "name": "web",
        "image": IMAGES["agnhost"],
        "command": ["/agnhost", "netexec", "--http-port=8080"],
        "resources": {"requests": {"cpu": "5m", "memory": str(round(node_bytes * variant.memory) or 16 << 20)}},
    }
    if variant.pre_stop_s:
        container["lifecycle"] = {"preStop": {"sleep": {"seconds": variant.pre_stop_s}}}
    if variant.readiness_probe:
        container["readinessProbe"] = {"httpGet": {"path": "/readyz", "port": 8080}, "periodSeconds": 1}
    return container


def caller_configuration(variant: ServiceVariant, address: str = ":8080") -> str:
    """Return the configuration of an HAProxy that listens on `address` and forwards each request to the callee.

    It makes one attempt on a new connection, and gives up before the prober does. It answers `/readyz` itself.
    """
    fallback = "http-after-response set-status 200" if variant.declared == "soft" else ""
    return f"""\
global
    maxconn 200
    nbthread 1
defaults
    mode http
    timeout connect 300ms
    timeout server 600ms
    timeout client 10s
    retries 0
    option http-server-close
resolvers cluster
    parse-resolv-conf
    hold valid 10s
listen web
    bind {address}
    monitor-uri /readyz
    server callee "${{{CALLEE_VARIABLE}}}" resolvers cluster init-addr libc,none
    {fallback}
"""


def _caller_config_map(name: str, variant: ServiceVariant) -> Manifest:
    data = {"haproxy.cfg": caller_configuration(variant)}
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": data}


def _make_caller(workload: Manifest, name: str, variant: ServiceVariant, namespace: str) -> None:
    """Replace the workload's web server by an HAProxy that calls another service."""
    pod = workload["spec"]["template"]["spec"]
    pod["volumes"].append({"name": "configuration", "configMap": {"name": name}})
    pod["containers"][0] |= {
        "image": HAPROXY_IMAGE,
        "command": ["/usr/local/sbin/haproxy", "-db", "-f", "/etc/caller/haproxy.cfg"],
        "env": [{"name": CALLEE_VARIABLE, "value": f"{variant.callee}.{namespace}.svc.cluster.local:80"}],
        "volumeMounts": [{"name": "configuration", "mountPath": "/etc/caller"}],
    }
    if variant.declared:
        workload["metadata"]["annotations"] = {DEPENDS_ON_ANNOTATION: f"{variant.callee}={variant.declared}"}


def _preferred_affinity(service: str, variant: ServiceVariant) -> Manifest:
    """Return a preferred affinity for the service's node or zone. On a node, the pods also attract each other."""
    if not variant.preferred_location:
        return {}
    key = ZONE if variant.preferred_location.startswith("zone-") else HOST
    node_selector = {"matchExpressions": [{"key": key, "operator": "In", "values": [variant.preferred_location]}]}
    preferred = "preferredDuringSchedulingIgnoredDuringExecution"
    affinity: Manifest = {"nodeAffinity": {preferred: [{"weight": 100, "preference": node_selector}]}}
    if key == HOST and variant.replicas > 1:
        term = {"labelSelector": {"matchLabels": {LABEL: service}}, "topologyKey": HOST}
        affinity["podAffinity"] = {preferred: [{"weight": 100, "podAffinityTerm": term}]}
    return affinity


def _service(name: str, variant: ServiceVariant, node_port: int) -> Manifest:
    ports = [{**_port("web", 80, 8080), "nodePort": node_port}]
    if variant.webhook == name:
        ports.append(_port("webhook", 443, 8443))
    return _manifest(
        "Service", name, {"type": "NodePort", "selector": {LABEL: name}, "ports": ports, **variant.service}
    )


def _disk(name: str, namespace: str) -> Iterator[Manifest]:
    """Yield a PV and its PVC for a directory in one node's memory, which is lost when the node loses power."""
    node_selector = {
        "nodeSelectorTerms": [{"matchExpressions": [{"key": HOST, "operator": "In", "values": [WORKER_1]}]}]
    }
    storage = {"storageClassName": "", "accessModes": ["ReadWriteOnce"]}
    volume = {
        **storage,
        "capacity": {"storage": "1Mi"},
        "hostPath": {"path": "/run/evenkeel-disk", "type": "DirectoryOrCreate"},
        "nodeAffinity": {"required": node_selector},
    }
    yield _manifest("PersistentVolume", f"{namespace}-{name}", volume)
    claim = {**storage, "volumeName": f"{namespace}-{name}", "resources": {"requests": {"storage": "1Mi"}}}
    yield _manifest("PersistentVolumeClaim", name, claim)


def _webhook_deployment(webhook: str) -> Manifest:
    """Return the webhook's Deployment. It has two pods on two nodes, so that one always responds."""
    deployment = _workload(webhook, webhook, ServiceVariant(replicas=2), 0)
    deployment["spec"]["template"]["spec"] |= {"containers": [_webhook()], "volumes": [_tls(webhook)]}
    return deployment


def _webhook() -> Manifest:
    files = ["--tls-cert-file=/tls/tls.crt", "--tls-private-key-file=/tls/tls.key"]
    return {
        "name": "webhook",
        "image": IMAGES["agnhost"],
        "args": ["webhook", *files, "--port=8443"],
        "readinessProbe": {"httpGet": {"scheme": "HTTPS", "path": "/readyz", "port": 8443}, "periodSeconds": 1},
        "volumeMounts": [{"name": "tls", "mountPath": "/tls", "readOnly": True}],
    }


def _tls(webhook: str) -> Manifest:
    return {"name": "tls", "secret": {"secretName": f"{webhook}-tls"}}


def _secret(webhook: str, certificate: Certificate) -> Manifest:
    names = ("tls.crt", "tls.key")
    return {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": f"{webhook}-tls"},
        "type": "kubernetes.io/tls",
        "data": {name: base64.b64encode(pem).decode() for name, pem in zip(names, certificate, strict=True)},
    }


def configuration(webhook: str, namespace: str, certificate: Certificate) -> Manifest:
    """Return a webhook configuration that fails closed for every new pod with the webhook's label."""
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"], "operations": ["CREATE"]}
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
                "objectSelector": {"matchLabels": {WEBHOOK_LABEL: webhook}},
                "rules": [rule],
                "clientConfig": {"caBundle": base64.b64encode(certificate[0]).decode(), "service": service},
            }
        ],
    }
