"""The patch for a shutdown delay covers every container, in a form that the cluster and the image support."""

from __future__ import annotations

from typing import Any

import pytest

from evenkeel.kube.snapshot.views.workloads import all_workloads
from evenkeel.model.impact.shutdown_patch import shutdown_delay
from tests.model.impact.clusters import Manifest, snapshot, web

MAIN = {"name": "main", "image": "shop/web:1", "ports": [{"containerPort": 80}]}
HELPER = {"name": "helper", "image": "shop/helper:1"}
OTHER_HOOK = {"lifecycle": {"preStop": {"exec": {"command": ["/flush"]}}}}


def sleeping(seconds: int) -> Manifest:
    return {"lifecycle": {"preStop": {"sleep": {"seconds": seconds}}}}


def patched_spec(*containers: Manifest, version: str = "", **spec: Any) -> Any:
    objects = snapshot(*web(2, spec={"containers": list(containers), **spec}), live=False)
    objects.cluster["version"] = version
    patch = shutdown_delay(objects.derive(all_workloads)[0], 5)
    return patch and patch.manifest["spec"]["template"]["spec"]


def test_a_container_without_a_port_sleeps_too_but_a_sidecar_container_does_not() -> None:
    spec = patched_spec(MAIN, HELPER, initContainers=[HELPER | {"name": "sidecar", "restartPolicy": "Always"}])
    assert spec == {"containers": [{"name": "main"} | sleeping(5), {"name": "helper"} | sleeping(5)]}


def test_a_helper_sleeps_as_long_as_the_container_that_it_serves() -> None:
    assert patched_spec(MAIN | sleeping(15), HELPER)["containers"] == [{"name": "helper"} | sleeping(15)]


def test_a_hook_that_does_something_else_is_not_replaced() -> None:
    assert patched_spec(MAIN | OTHER_HOOK, HELPER) is None
    assert patched_spec(MAIN, HELPER | OTHER_HOOK)["containers"] == [{"name": "main"} | sleeping(5)]


@pytest.mark.parametrize(("grace_s", "args", "new_s"), [(60, [], 65), (1, [], 15), (30, ["--drain-timeout=28s"], 43)])
def test_the_grace_period_covers_the_sleep_and_the_open_requests(grace_s: int, args: list[str], new_s: int) -> None:
    spec = patched_spec(MAIN | {"args": args}, terminationGracePeriodSeconds=grace_s)
    assert spec["terminationGracePeriodSeconds"] == new_s


def test_an_object_that_only_an_old_cluster_serves_rules_out_the_sleep_action() -> None:
    old = {"apiVersion": "autoscaling/v2beta1", "kind": "HorizontalPodAutoscaler", "metadata": {"name": "other"}}
    objects = snapshot(*web(2, spec={"containers": [MAIN]}), old, live=False)
    assert shutdown_delay(objects.derive(all_workloads)[0], 5) is None


def test_an_old_cluster_gets_a_sleep_command_only_if_the_image_shows_a_shell() -> None:
    with_shell = MAIN | {"command": ["/bin/sh", "-c", "exec server"]}
    [container] = patched_spec(with_shell, version="v1.29.4-eks")["containers"]
    assert container["lifecycle"]["preStop"] == {"exec": {"command": ["/bin/sh", "-c", "sleep 5"]}}
    assert patched_spec(MAIN, version="1.29") is None
    assert patched_spec(with_shell, version="1.30")["containers"] == [{"name": "main"} | sleeping(5)]
