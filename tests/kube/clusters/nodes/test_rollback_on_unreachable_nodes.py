"""A rollback retries a node that does not respond, unless the node is powered off."""

from __future__ import annotations

from pathlib import Path
from unittest.mock import create_autospec

import pytest

from evenkeel.base.profile import Power
from evenkeel.kube.clusters.cluster import ClusterError, ProviderNode
from evenkeel.kube.clusters.nodes import timer
from evenkeel.kube.clusters.nodes.access import NodeAccess
from evenkeel.kube.clusters.nodes.operations import NodeOperations
from evenkeel.kube.clusters.nodes.shells.ssh import Ssh
from evenkeel.kube.clusters.nodes.switches.command import CommandSwitch
from evenkeel.kube.clusters.nodes.switches.reboot import RebootSwitch
from evenkeel.kube.clusters.nodes.switches.switch import Switch
from evenkeel.kube.rest import Rest
from evenkeel.lab.lab import Lab

NODE = ProviderNode(name="n1", role="worker", address="10.0.0.7")
FAILING_SHELL = Ssh("false")  # a shell whose commands always fail


class UnreachableCluster(NodeOperations):
    """A cluster whose API server and only node do not respond."""

    provider = "kubeconfig"
    name = "silent"
    kubeconfig = Path("/nowhere")

    def __init__(self, switch: Switch) -> None:
        super().__init__()
        self._nodes = [NODE]
        self._cached_access = NodeAccess(shell=FAILING_SHELL, switch=switch)

    def rest(self) -> Rest:
        raise ClusterError("no API server answers")


@pytest.fixture(autouse=True)
def short_timeouts(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(timer, "ROLLBACK_TIMEOUT_S", 0)
    monkeypatch.setattr(timer, "NODE_RESPONSE_GRACE_S", 0)
    monkeypatch.setattr(timer, "POLL_INTERVAL_S", 0.01)


def switch(state: str) -> Switch:
    return CommandSwitch(Power(switch_off="true", switch_on="true", state=state), lambda node: "")


def test_rollback_succeeds_on_a_powered_off_node() -> None:
    UnreachableCluster(switch("echo shut off")).start_service("n1", "kubelet")


@pytest.mark.parametrize(
    "power_switch",
    [switch("echo running"), switch("false"), RebootSwitch(FAILING_SHELL)],
    ids=["is on", "state command fails", "can only reboot"],
)
def test_rollback_fails_on_an_unreachable_node_that_may_be_on(power_switch: Switch) -> None:
    with pytest.raises(ClusterError, match="should have undone"):
        UnreachableCluster(power_switch).start_service("n1", "kubelet")


def test_the_lab_starts_nothing_on_a_node_that_is_off() -> None:
    lab = create_autospec(Lab, instance=True)
    for off, started in ((True, 0), (False, 1)):
        lab.is_off.return_value = off
        Lab.start_service(lab, "worker-1", "kubelet")
        assert lab._control_service.call_count == started
