"""Renders the sample applications in fixtures/applications that load tests deploy, some with deliberate mistakes."""

from __future__ import annotations

from string import Template
from typing import Any

import yaml

from evenkeel.base.installation import content
from evenkeel.kube.clusters.versions import ENVOY_IMAGE, HAPROXY_IMAGE, IMAGES, PROMETHEUS_IMAGE, locust_image

APPLICATIONS_DIRECTORY = content.folder("fixtures") / "applications"
NODE_PORTS = (30081, 30082)  # of the Services that a load test creates
TEMPLATE_VARIABLES = {
    "node_port": NODE_PORTS[0],
    "agnhost": IMAGES["agnhost"],
    "consumer": IMAGES["resource-consumer"],
    "envoy": ENVOY_IMAGE,
    "haproxy": HAPROXY_IMAGE,
    "prometheus": PROMETHEUS_IMAGE,
    "python": locust_image(),
}


def manifest(application: str, namespace: str, **variables: object) -> list[dict[str, Any]]:
    """Return the Kubernetes objects of a sample application, in order.

    The other files in its folder become a ConfigMap of the application's name, together with web.py if there is a
    service.py. `variables` fill the `${…}` placeholders in all files.

    Raises:
        KeyError: A placeholder has no value.
    """
    files = {file.name: file for file in sorted((APPLICATIONS_DIRECTORY / application).iterdir()) if file.is_file()}
    if "service.py" in files:
        files["web.py"] = APPLICATIONS_DIRECTORY / "web.py"
    variables = {**TEMPLATE_VARIABLES, "name": application, "namespace": namespace, **variables}
    texts = {name: Template(file.read_text(encoding="utf-8")).substitute(variables) for name, file in files.items()}
    objects = [dict(document) for document in yaml.safe_load_all(texts.pop(f"{application}.yaml")) if document]
    if texts:
        objects.insert(0, {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": application}, "data": texts})
    return objects


def remove_rollout_safeguards(deployment: dict[str, Any], service: dict[str, Any]) -> None:
    """Remove the readiness probe and graceful termination, and publish the addresses of pods that are not Ready.

    A pod then receives traffic before it serves and until it is deleted from the API. Without
    `publishNotReadyAddresses` the kubelet races with kube-proxy, and with fast timings kube-proxy won repeatedly, so no
    request was lost.
    """
    service["spec"]["publishNotReadyAddresses"] = True
    spec = deployment["spec"]["template"]["spec"]
    container = spec["containers"][0]
    del container["readinessProbe"]
    container["args"].remove("--delay-shutdown=4")
    spec["terminationGracePeriodSeconds"] = 1
    deployment["spec"]["minReadySeconds"] = 0
