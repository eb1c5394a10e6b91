"""The manifests of the load test applications have no unfilled variable and no missing image or file."""

from __future__ import annotations

import ast
import json
from typing import Any

import pytest

from evenkeel.chaos.load.keda import GATEWAY_RETRIES
from evenkeel.chaos.load.manifests import APPLICATIONS_DIRECTORY, manifest
from evenkeel.chaos.load.scenarios.overload import Overload, gateway_variables
from evenkeel.kube.clusters.versions import IMAGES, PROMETHEUS_IMAGE
from evenkeel.lab.artifacts.extras import catalogue
from evenkeel.lab.layout import FORWARDED_NODE_PORTS
from evenkeel.lab.systems import store

PROMETHEUS = "http://198.18.0.1:9090"
MANIFESTS = {
    "subject": manifest("subject", "here"),
    "scaler": manifest("scaler", "here", window=10),
    "orders": manifest("orders", "here", habit="naive"),
    **{f"kiosk, {variant}": manifest("kiosk", "here", **gateway_variables(variant)) for variant in Overload.variants},
    "sleeper": manifest("sleeper", "here", retries=GATEWAY_RETRIES),
    "by-keda": manifest("by-keda", "here", prometheus=PROMETHEUS, least=0, per_pod=10),
    "by-metric": manifest("by-metric", "here", per_pod=10),
    "consumer": manifest("consumer", "here"),
    "adapter": manifest("adapter", "here", prometheus=PROMETHEUS, certificate="LS0t", key="LS0t"),
    "filler": manifest("filler", "here", replicas=4, cpu="600m"),
    "reference": manifest("reference", "here"),
    "autoscaler": manifest("autoscaler", "here"),
    "prometheus": manifest("prometheus", "here", watched='["here"]', pods="web-.*"),
    "store": store.SYSTEM.objects(),
}


def test_every_application_is_covered() -> None:
    folders = {
        folder.name
        for folder in APPLICATIONS_DIRECTORY.iterdir()
        if folder.is_dir() and (folder / f"{folder.name}.yaml").exists()
    }
    assert folders == {name.partition(",")[0] for name in MANIFESTS}


@pytest.mark.parametrize("objects", MANIFESTS.values(), ids=MANIFESTS.keys())
def test_variables_are_substituted_and_images_are_available(objects: list[dict[str, Any]]) -> None:
    available_images = {*IMAGES.values(), *catalogue.EXTRAS, store.IMAGE.reference}
    available_images.add(PROMETHEUS_IMAGE)  # the lab has a Prometheus of its own, so it never starts this one
    for resource in objects:
        assert {"apiVersion", "kind", "metadata"} <= resource.keys()
        assert "${" not in json.dumps(resource)
    for container in containers(objects):
        assert container["image"] in available_images
        assert container["imagePullPolicy"] == "IfNotPresent"
        assert container["resources"]["limits"]["memory"]


@pytest.mark.parametrize("objects", MANIFESTS.values(), ids=MANIFESTS.keys())
def test_every_node_port_is_forwarded_to_the_host(objects: list[dict[str, Any]]) -> None:
    ports = [p["nodePort"] for o in objects if o["kind"] == "Service" for p in o["spec"]["ports"] if "nodePort" in p]
    assert all(port in FORWARDED_NODE_PORTS for port in ports)


@pytest.mark.parametrize("objects", MANIFESTS.values(), ids=MANIFESTS.keys())
def test_files_in_container_commands_are_in_the_configmap(objects: list[dict[str, Any]]) -> None:
    files = next((resource["data"] for resource in objects if resource["kind"] == "ConfigMap"), {})
    for container in containers(objects):
        mounts = {m["mountPath"] for m in container.get("volumeMounts", ()) if m["name"] == "files"}
        arguments = [*container.get("command", ()), *container.get("args", ())]
        for argument in arguments:
            folder, _, file = argument.rpartition("/")
            assert folder not in mounts or file in files
    for name, text in files.items():
        if name.endswith(".py"):
            ast.parse(text)


def containers(objects: list[dict[str, Any]]) -> list[dict[str, Any]]:
    return [c for o in objects if o["kind"] == "Deployment" for c in o["spec"]["template"]["spec"]["containers"]]
