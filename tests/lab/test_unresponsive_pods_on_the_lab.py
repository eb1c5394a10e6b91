"""Frozen and cut-off pods, and blocks that outlast a node's timer, as curl on another node sees them."""

from __future__ import annotations

import time
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml
from msgspec.structs import replace

from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.steps import sustaining
from evenkeel.kube.clusters.nodes import timer
from evenkeel.kube.clusters.nodes.operations import KUBELET_PORT
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest, resource_path
from evenkeel.lab.lab import Lab
from evenkeel.testing import Chaos
from tests.lab.waiting import wait

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="faults"), pytest.mark.usefixtures("broken_workload")]

both_faults = pytest.mark.parametrize("fault", ["process-freeze", "pod-cut-off"])
CURL_TIMED_OUT = 28


@pytest.fixture
def access() -> str:
    return "lab"


@pytest.fixture
def chaos(lab: Lab, access: str, request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Chaos]:
    settings = runner.settings_for(lab, allow_disruption=True, accept_outage=True)
    if access == "node-pods":
        policy = tmp_path / "evenkeel.yaml"
        policy.write_text("{extends: lab, nodes: {shell: pod}}")
        settings = replace(
            settings,
            cluster="kubeconfig",
            kubeconfig=str(lab.kubeconfig),
            context=yaml.safe_load(lab.kubeconfig.read_text())["current-context"],
            context_named_by_user=True,
            policy=str(policy),
        )
    yield Chaos(settings, request)
    runner.clean_up(settings)
    assert all(lab.exec(node.name, ["test", "-e", timer.STATE_DIR]).returncode for node in lab.nodes())


def ready_pods(lab: Lab) -> list[Pod]:
    return [pod for pod in Rest.for_cluster(lab).items(resource_path("pods", "reference"), Pod) if pod.ready]


def curl(lab: Lab, address: str, port: int = 8080) -> int:
    return lab.exec(lab.control_planes()[0], ["curl", "-s", "-m", "2", f"http://{address}:{port}/healthz"]).returncode


@both_faults
@pytest.mark.parametrize("access", ["lab", "node-pods"])
def test_only_the_chosen_pod_is_silent_and_only_during_the_block(lab: Lab, chaos: Chaos, fault: str) -> None:
    *others, chosen = ready_pods(lab)
    with chaos.fault(fault, app="reference/web", on=f"pod/{chosen.name}"):
        assert curl(lab, chosen.status.pod_ip) == CURL_TIMED_OUT
        assert {curl(lab, pod.status.pod_ip) for pod in others} == {0}
    assert curl(lab, chosen.status.pod_ip) == 0


@both_faults
def test_the_reference_application_survives(chaos: Chaos, fault: str) -> None:
    chaos.assert_survives(fault)


def test_the_kubelet_restarts_a_frozen_container_whose_liveness_probe_fails(lab: Lab, chaos: Chaos) -> None:
    chosen = min(ready_pods(lab), key=lambda pod: pod.restarts)
    with chaos.fault("process-freeze", app="reference/web", on=f"pod/{chosen.name}"):
        wait("the pod responds again", lambda: curl(lab, chosen.status.pod_ip) == 0, 120)
    assert {pod.name: pod.restarts for pod in ready_pods(lab)}[chosen.name] == chosen.restarts + 1


@pytest.mark.parametrize("access", ["node-pods"])
def test_a_partition_outlasts_the_timer_of_a_node_that_cannot_be_reached(
    lab: Lab, chaos: Chaos, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(timer, "ROLLBACK_TIMEOUT_S", 40)
    monkeypatch.setattr(sustaining, "RENEW_INTERVAL_S", 5)
    with chaos.fault("partition") as partition:
        address = lab.spec.node(partition.nodes[0]).address
        time.sleep(45)
        assert curl(lab, address, KUBELET_PORT) == CURL_TIMED_OUT
    assert curl(lab, address, KUBELET_PORT) == 0
