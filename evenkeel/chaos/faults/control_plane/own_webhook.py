"""An admission webhook of our own: asked about every pod of our namespace and about nothing else in the cluster."""

from __future__ import annotations

import base64
from pathlib import Path
from typing import Any

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import own_pods
from evenkeel.chaos.faults.control_plane.certificates import certify
from evenkeel.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.rest import Rest, RestError, name, resource
from evenkeel.safety.ground import NAMESPACE
from evenkeel.safety.preflight import Permission, allow
from evenkeel.safety.undo import undoes
from evenkeel.timing.waiting import attempts

ROLE = "webhook"
PORT = 8443
GROUP = "admissionregistration.k8s.io"
CONFIGURATIONS = f"/apis/{GROUP}/v1/validatingwebhookconfigurations"
PERMISSIONS = (
    *own_pods.PERMISSIONS,
    *allow("create delete", "secrets", "", NAMESPACE),
    *allow("create delete", "services", "", NAMESPACE),
    *allow("create delete", "validatingwebhookconfigurations", GROUP),
    Permission("list", "endpointslices", "discovery.k8s.io", NAMESPACE),
)
READY_WITHIN_S = 60.0
# Each API server hears of a webhook by itself; the balancer in front leads to one after the other.
IN_A_ROW = 10
# What agnhost's webhook refuses, so that it shows that it was asked.
UNWANTED = {"webhook-e2e-test": "webhook-disallow"}
TIMEOUT_S = 2  # of the webhook


def pod(labels: dict[str, str] | None = None) -> dict[str, Any]:
    """A pod whose creation is only tried: the API server is asked in a dry run."""
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"generateName": "asked-", "labels": labels or {}},
        "spec": own_pods.spec(own_pods.AGNHOST, ["/agnhost", "pause"]),
    }


def creation(rest: Rest, labels: dict[str, str] | None = None) -> str:
    """What becomes of a pod about to be made: "allowed", or "refused: why". Nothing is made. Raises `RestError`."""
    try:
        rest.request("POST", own_pods.PATH, {"dryRun": "All"}, body=pod(labels), timeout_s=TIMEOUT_S + 3.0)
    except RestError as error:
        if not error.status:
            raise
        return f"refused: {error}"
    return "allowed"


def stand(context: ExperimentContext, webhook: str) -> None:
    """Server, Service and certificate; then the configuration, and every API server asks. Raises `ClusterError`."""
    rest = context.rest
    certificate, key = certify(f"{webhook}.{NAMESPACE}.svc")
    *server, configuration = objects(webhook, certificate, key)
    for one in server:
        own_pods.post(rest, one)
    own_pods.make(rest, webhook, ROLE, _server(webhook))
    rest.post(CONFIGURATIONS, configuration)
    for _ in attempts(READY_WITHIN_S, every_s=0.25):
        if all("unwanted label" in creation(rest, UNWANTED) for _ in range(IN_A_ROW)):
            return
    ready = ", ".join(own_pods.endpoints(rest, webhook)) or "none"
    raise ClusterError(f"webhook {webhook} does not answer after {READY_WITHIN_S:.0f} s; Ready endpoints: {ready}")


def objects(webhook: str, certificate: bytes, key: bytes = b"") -> list[dict[str, Any]]:
    """What own_webhook.yaml says. The webhook is asked about the creation of pods in our namespace alone."""
    pem = {"certificate": base64.b64encode(certificate).decode(), "key": base64.b64encode(key).decode()}
    return own_pods.objects(Path(__file__).with_suffix(".yaml"), webhook=webhook, namespace=NAMESPACE, **pem)


@undoes
def remove(cluster: Cluster, webhook: str) -> None:
    """All of it, the configuration first: with it nothing is refused any more. Gone already is fine."""
    rest = Rest.of(cluster)
    rest.delete(f"{CONFIGURATIONS}/{name(webhook)}")
    for kind in ("services", "secrets"):
        rest.delete(resource(kind, NAMESPACE, webhook))
    own_pods.remove(cluster, webhook)


def _server(webhook: str) -> dict[str, Any]:
    command = ["/agnhost", "webhook", "--tls-cert-file=/tls/tls.crt", "--tls-private-key-file=/tls/tls.key"]
    probe = {"httpGet": {"scheme": "HTTPS", "path": "/readyz", "port": PORT}, "periodSeconds": 1}
    made = own_pods.spec(
        own_pods.AGNHOST,
        [*command, f"--port={PORT}"],
        readinessProbe=probe,
        volumeMounts=[{"name": "tls", "mountPath": "/tls", "readOnly": True}],
    )
    return {**made, "volumes": [{"name": "tls", "secret": {"secretName": webhook}}]}
