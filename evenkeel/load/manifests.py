"""The applications that load tests deploy, some of them with typical mistakes on purpose: fixtures/applications."""

from __future__ import annotations

from string import Template
from typing import Any

import yaml

from evenkeel.installation import content
from evenkeel.lab.artifacts.extras import envoy, haproxy, locust
from evenkeel.lab.artifacts.versions import IMAGES

HERE = content.folder("fixtures") / "applications"
NODE_PORTS = (30081, 30082)  # of Services made for the run
WORDS = {
    "node_port": NODE_PORTS[0],
    "agnhost": IMAGES["agnhost"],
    "consumer": IMAGES["resource-consumer"],
    "envoy": envoy.REFERENCE,
    "haproxy": haproxy.REFERENCE,
    "python": locust.REFERENCE,
}


def manifest(application: str, namespace: str, **words: object) -> list[dict[str, Any]]:
    """An application's objects, in order. What is in its folder beside the manifest becomes a ConfigMap of its name,
    with the server of those that are Python. `words` fill the `${…}` of all files; raises `KeyError` for one that is
    missing.
    """
    files = {file.name: file for file in sorted((HERE / application).iterdir()) if file.is_file()}
    if "service.py" in files:
        files["web.py"] = HERE / "web.py"
    words = {**WORDS, "name": application, "namespace": namespace, **words}
    texts = {name: Template(file.read_text(encoding="utf-8")).substitute(words) for name, file in files.items()}
    objects = [dict(one) for one in yaml.safe_load_all(texts.pop(f"{application}.yaml")) if one]
    if texts:
        objects.insert(0, {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": application}, "data": texts})
    return objects


def carelessly(deployment: dict[str, Any], service: dict[str, Any]) -> None:
    """No readiness probe, no graceful end, and addresses published whatever becomes of them: traffic before a pod
    serves, and until the API has forgotten it.

    Without the last it is a race between a kubelet that ends the pod and proxies that hear of it: with fast timings the
    proxies won it several times over, and not one request was lost.
    """
    service["spec"]["publishNotReadyAddresses"] = True
    spec = deployment["spec"]["template"]["spec"]
    container = spec["containers"][0]
    del container["readinessProbe"]
    container["args"].remove("--delay-shutdown=4")
    spec["terminationGracePeriodSeconds"] = 1
    deployment["spec"]["minReadySeconds"] = 0
