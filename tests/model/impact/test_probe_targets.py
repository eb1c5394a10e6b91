"""A probe shows that a pod serves only if it reaches the application."""

from __future__ import annotations

import pytest

from evenkeel.base.result.matrix import Effect
from evenkeel.kube.snapshot.views.workloads import all_workloads
from evenkeel.model.impact import patches
from tests.model.impact.clusters import Manifest, snapshot
from tests.model.simulation.builders import app, estimate, nodes, pod_spec

WEB = pod_spec(sleep_s=5)["containers"][0] | {"ports": [{"containerPort": 80}]}
PROXY = WEB | {"name": "nginx", "image": "nginx:1"}
BEHIND = {"name": "app", "image": "shop/app:1", "ports": [{"containerPort": 9000}], "lifecycle": WEB["lifecycle"]}


def tcp(port: int | str) -> Manifest:
    return {"tcpSocket": {"port": port}}


@pytest.mark.parametrize(
    ("containers", "is_ok"),
    [
        ([PROXY, BEHIND], False),
        ([PROXY, BEHIND | {"readinessProbe": tcp(9000)}], True),
        ([PROXY | {"readinessProbe": tcp(9000)}, BEHIND], True),
        ([PROXY, BEHIND | {"ports": []}], True),
    ],
)
def test_a_probe_of_the_proxy_may_not_wait_for_the_application(containers: list[Manifest], is_ok: bool) -> None:
    cell = estimate("rollout", *app("web", 2, {"containers": containers}), live=False)
    assert (cell.effect is Effect.OK, cell.possible) == (is_ok, not is_ok)


@pytest.mark.parametrize(("fields", "ports"), [({"livenessProbe": tcp(9000)}, [80, 9000]), ({}, [80])])
def test_the_patch_probes_an_application_that_the_kubelet_is_known_to_reach(fields: Manifest, ports: list[int]) -> None:
    spec = {"containers": [PROXY | {"readinessProbe": None}, BEHIND | fields]}
    patch = patches.readiness_probe(snapshot(*app("web", 2, spec), live=False).derive(all_workloads)[0])
    assert patch is not None
    containers = patch.manifest["spec"]["template"]["spec"]["containers"]
    assert [container["readinessProbe"]["tcpSocket"]["port"] for container in containers] == ports


@pytest.mark.parametrize(
    ("fields", "effect"),
    [
        ({"livenessProbe": tcp(8081)}, Effect.UNKNOWN),
        ({"readinessProbe": tcp("http")}, Effect.UNKNOWN),
        ({"livenessProbe": tcp(8081), "args": ["--health=:8081"]}, Effect.OK),
        ({"livenessProbe": tcp(8081), "readinessProbe": tcp(8081)}, Effect.OK),
    ],
)
def test_a_probe_of_a_stray_port_is_a_doubt(fields: Manifest, effect: Effect) -> None:
    assert estimate("rollout", *app("web", 3, {"containers": [WEB | fields]}), live=False).effect is effect


def test_a_healthy_pod_settles_the_doubt_about_a_port() -> None:
    spec = {"containers": [WEB | {"livenessProbe": tcp(8081)}]}
    assert estimate("rollout", *nodes("a1 b1"), *app("web", "a1 b1", spec)).effect is Effect.OK
