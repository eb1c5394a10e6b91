"""Applications are manifests that a cluster can take: every word filled, every image and every file there."""

from __future__ import annotations

import ast
import json
from typing import Any

import pytest

from evenkeel.lab.artifacts.extras import catalogue
from evenkeel.lab.artifacts.versions import IMAGES
from evenkeel.lab.layout import DOOR_NODE_PORTS
from evenkeel.load.keda import RETRIES
from evenkeel.load.manifests import HERE, manifest
from evenkeel.load.plays.overload import Overload, gateway

PROMETHEUS = "http://198.18.0.1:9090"
EVERY = {
    "subject": manifest("subject", "here"),
    "scaler": manifest("scaler", "here", window=10),
    "orders": manifest("orders", "here", habit="naive"),
    **{f"kiosk, {variant}": manifest("kiosk", "here", **gateway(variant)) for variant in Overload.variants},
    "sleeper": manifest("sleeper", "here", retries=RETRIES),
    "by-keda": manifest("by-keda", "here", prometheus=PROMETHEUS, least=0, per_pod=10),
    "by-metric": manifest("by-metric", "here", per_pod=10),
    "consumer": manifest("consumer", "here"),
    "adapter": manifest("adapter", "here", prometheus=PROMETHEUS, certificate="LS0t", key="LS0t"),
    "filler": manifest("filler", "here", replicas=4, cpu="600m"),
}


def test_every_application_is_here() -> None:
    folders = {
        folder.name for folder in HERE.iterdir() if folder.is_dir() and (folder / f"{folder.name}.yaml").exists()
    }
    assert folders == {name.partition(",")[0] for name in EVERY}


@pytest.mark.parametrize("objects", EVERY.values(), ids=EVERY.keys())
def test_every_word_is_filled_and_every_image_can_be_had(objects: list[dict[str, Any]]) -> None:
    known = {*IMAGES.values(), *catalogue.EXTRAS}
    for one in objects:
        assert {"apiVersion", "kind", "metadata"} <= one.keys()
        assert "${" not in json.dumps(one)
    for container in containers(objects):
        assert container["image"] in known
        assert container["imagePullPolicy"] == "IfNotPresent"
        assert container["resources"]["limits"]["memory"]


@pytest.mark.parametrize("objects", EVERY.values(), ids=EVERY.keys())
def test_what_is_reached_from_outside_is_reached_by_a_door(objects: list[dict[str, Any]]) -> None:
    ports = [p["nodePort"] for o in objects if o["kind"] == "Service" for p in o["spec"]["ports"] if "nodePort" in p]
    assert all(port in DOOR_NODE_PORTS for port in ports)


@pytest.mark.parametrize("objects", EVERY.values(), ids=EVERY.keys())
def test_a_pod_finds_the_files_that_it_is_started_with(objects: list[dict[str, Any]]) -> None:
    files = next((one["data"] for one in objects if one["kind"] == "ConfigMap"), {})
    for container in containers(objects):
        mounts = {m["mountPath"] for m in container.get("volumeMounts", ()) if m["name"] == "files"}
        words = [*container.get("command", ()), *container.get("args", ())]
        for word in words:
            folder, _, file = word.rpartition("/")
            assert folder not in mounts or file in files
    for name, text in files.items():
        if name.endswith(".py"):
            ast.parse(text)


def containers(objects: list[dict[str, Any]]) -> list[dict[str, Any]]:
    return [c for o in objects if o["kind"] == "Deployment" for c in o["spec"]["template"]["spec"]["containers"]]
