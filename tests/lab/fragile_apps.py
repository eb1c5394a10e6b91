"""Applications that are deliberately deployed with one weakness each."""

from __future__ import annotations

import secrets
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any

import msgspec

from evenkeel.kube.clusters.versions import IMAGES
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest, RestError
from evenkeel.lab.lab import Lab

WITHIN_S = 90.0


class FragileApp(msgspec.Struct, frozen=True, kw_only=True):
    """The settings of a deliberately fragile Deployment.

    `node` is the preferred node of every pod, `start_s` the startup delay, `probed` whether there is a readiness probe,
    and `liveness_address` the host and port of an API server that the liveness probe calls.
    """

    replicas: int = 2
    node: str = ""
    start_s: int = 0
    probed: bool = True
    liveness_address: str = ""
    max_unavailable: int | None = None  # of its disruption budget; None: it has none
    grace_s: int = 0
    node_port: int = 30089  # one of the lab's doors, of its own where several are there at once


class DeployedApp(msgspec.Struct, frozen=True, kw_only=True):
    """A deployed application, as the values of `--app` and `--app-url`."""

    app: str
    app_url: str


@contextmanager
def deployed(lab: Lab, subject: FragileApp) -> Iterator[DeployedApp]:
    """Deploy the application on the lab, as `deployed_on` does."""
    node_port_url = lab.node_port_url(subject.node_port)
    assert node_port_url is not None
    with deployed_on(Rest.for_cluster(lab), subject, node_port_url) as app:
        yield app


@contextmanager
def deployed_on(rest: Rest, subject: FragileApp, node_port_url: str) -> Iterator[DeployedApp]:
    """Deploy the application in a new namespace, wait until it is Ready, and delete it afterwards."""
    namespace = f"bad-{secrets.token_hex(2)}"
    rest.post("/api/v1/namespaces", {"metadata": {"name": namespace}})
    try:
        for path, body in _objects(namespace, subject):
            _post(rest, path, body)
        _wait(rest, namespace, subject.replicas)
        yield DeployedApp(app=f"{namespace}/web", app_url=f"{node_port_url}/healthz")
    finally:
        _remove(rest, namespace)


def _objects(namespace: str, subject: FragileApp) -> Iterator[tuple[str, Any]]:
    labels = {"app": "web"}
    container: dict[str, Any] = {
        "name": "web",
        "image": IMAGES["agnhost"],
        "args": ["netexec", "--http-port=8080", f"--delay-shutdown={subject.grace_s}"],
        "ports": [{"containerPort": 8080}],  # where its pods are asked through the API
    }
    if subject.probed:
        container["readinessProbe"] = {"httpGet": {"path": "/readyz", "port": 8080}, "periodSeconds": 1}
    if subject.liveness_address:
        host, port = subject.liveness_address.split(":")
        ask = {"scheme": "HTTPS", "host": host, "port": int(port), "path": "/readyz"}
        container["livenessProbe"] = {"httpGet": ask, "periodSeconds": 1, "failureThreshold": 2}
    spec: dict[str, Any] = {"containers": [container], "terminationGracePeriodSeconds": subject.grace_s + 1}
    if subject.start_s:
        waits = ["logs-generator", f"--log-lines-total={subject.start_s}", f"--run-duration={subject.start_s}s"]
        spec["initContainers"] = [{"name": "starts-slowly", "image": IMAGES["agnhost"], "args": waits}]
    if subject.node:
        here = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [subject.node]}]}
        preferred = [{"weight": 100, "preference": here}]
        spec["affinity"] = {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": preferred}}
    else:
        spread = {
            "maxSkew": 1,
            "topologyKey": "kubernetes.io/hostname",
            "whenUnsatisfiable": "ScheduleAnyway",
            "labelSelector": {"matchLabels": labels},
        }
        spec["topologySpreadConstraints"] = [spread]
    template = {"metadata": {"labels": labels}, "spec": spec}
    yield (
        f"/apis/apps/v1/namespaces/{namespace}/deployments",
        {
            "metadata": {"name": "web"},
            "spec": {"replicas": subject.replicas, "selector": {"matchLabels": labels}, "template": template},
        },
    )
    service_port = {"port": 80, "targetPort": 8080, "nodePort": subject.node_port}
    yield (
        f"/api/v1/namespaces/{namespace}/services",
        {"metadata": {"name": "web"}, "spec": {"type": "NodePort", "selector": labels, "ports": [service_port]}},
    )
    if subject.max_unavailable is not None:
        budget = {"maxUnavailable": subject.max_unavailable, "selector": {"matchLabels": labels}}
        yield (
            f"/apis/policy/v1/namespaces/{namespace}/poddisruptionbudgets",
            {"metadata": {"name": "web"}, "spec": budget},
        )


def _post(rest: Rest, path: str, body: Any) -> None:
    """Create an object, retrying while the previous application's node port is still allocated."""
    deadline = time.monotonic() + 20
    while True:
        try:
            rest.post(path, body)
            return
        except RestError as error:
            if error.status != 422 or time.monotonic() > deadline:
                raise
            time.sleep(0.5)


def _wait(rest: Rest, namespace: str, replicas: int) -> None:
    deadline = time.monotonic() + WITHIN_S
    ready = 0
    while time.monotonic() < deadline:
        with suppress(RestError):
            pods = rest.items(f"/api/v1/namespaces/{namespace}/pods", Pod)
            ready = sum(p.ready for p in pods)
            if ready >= replicas:
                return
        time.sleep(0.3)
    raise AssertionError(f"{namespace}/web: {ready} of {replicas} Ready after {WITHIN_S:.0f} s")


def _remove(rest: Rest, namespace: str) -> None:
    deadline = time.monotonic() + WITHIN_S
    while time.monotonic() < deadline:
        try:
            rest.delete(f"/api/v1/namespaces/{namespace}", missing_ok=False)
        except RestError as error:
            if error.status == 404:
                return
        time.sleep(0.5)
    raise AssertionError(f"namespace {namespace} is still there after {WITHIN_S:.0f} s")
