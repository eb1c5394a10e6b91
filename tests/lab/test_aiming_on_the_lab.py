"""Faults on named nodes work on a real cluster, without an application."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from evenkeel.chaos.context.application import parse
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.experiment import runner
from evenkeel.kube.rest import Rest
from evenkeel.lab.lab import Lab
from evenkeel.testing import Chaos

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="experiments"), pytest.mark.usefixtures("broken_workload")]


@pytest.fixture
def chaos(lab: Lab, request: pytest.FixtureRequest) -> Iterator[Chaos]:
    settings = runner.settings_for(lab, allow_disruption=True, accept_outage=True)
    yield Chaos(settings, request)
    runner.clean_up(settings)


def test_a_named_control_plane_node_reboots(lab: Lab, chaos: Chaos) -> None:
    node = lab.control_planes()[-1]
    boot_id = lab.boot_id(node)
    with chaos.fault("node-reboot", on=f"node/{node}") as reboot:
        reboot.wait_for_recovery()
    assert lab.boot_id(node) != boot_id


def test_a_budget_holds_a_drain_until_it_is_relaxed(lab: Lab, chaos: Chaos) -> None:
    web = ExperimentContext(lab, Rest.for_cluster(lab), parse("reference/web"))
    path = "/apis/policy/v1/namespaces/reference/poddisruptionbudgets/web"
    original = {"spec": {"maxUnavailable": None, **web.rest.get(path, dict)["spec"]}}
    pod = next(pod for pod in web.app_pods() if pod.ready)
    web.rest.merge(path, {"spec": {"minAvailable": None, "maxUnavailable": 0}})
    try:
        with chaos.fault("node-drain", on=f"node/{pod.spec.node_name}", target="blocked") as drain:
            assert pod.name in [app_pod.name for app_pod in web.app_pods() if app_pod.ready]
            web.rest.merge(path, original)
            drain.wait_for_recovery(within_s=120)
            assert web.pod(pod.namespace, pod.name) is None
    finally:
        web.rest.merge(path, original)
