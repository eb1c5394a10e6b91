"""While a fault is undone, a node that does not answer is tried again, unless somebody has switched it off."""

from __future__ import annotations

from pathlib import Path
from unittest.mock import create_autospec

import pytest

from evenkeel.clusters.cluster import ClusterError, Node
from evenkeel.clusters.nodes import timer
from evenkeel.clusters.nodes.shells.ssh import Ssh
from evenkeel.clusters.nodes.switches.command import CommandSwitch
from evenkeel.clusters.nodes.switches.reboot import RebootSwitch
from evenkeel.clusters.nodes.switches.switch import Switch
from evenkeel.clusters.nodes.verbs import NodeVerbs
from evenkeel.clusters.nodes.ways import Ways
from evenkeel.kube.rest import Rest
from evenkeel.lab.lab import Lab
from evenkeel.profile import Power

NODE = Node(name="n1", role="worker", address="10.0.0.7")
SILENT = Ssh("false")  # a way in that leads nowhere


class Silent(NodeVerbs):
    """One node and an API, neither of which answers."""

    provider, name, kubeconfig = "kubeconfig", "silent", Path("/nowhere")

    def __init__(self, switch: Switch) -> None:
        super().__init__()
        self._nodes, self._found = [NODE], Ways(shell=SILENT, switch=switch)

    def rest(self) -> Rest:
        raise ClusterError("no API server answers")


@pytest.fixture(autouse=True)
def hurry(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(timer, "LONGEST_S", 0)
    monkeypatch.setattr(timer, "GRACE_S", 0)
    monkeypatch.setattr(timer, "LOOK_S", 0.01)


def switch(state: str) -> Switch:
    return CommandSwitch(Power(switch_off="true", switch_on="true", state=state), lambda node: "")


def test_a_node_that_was_switched_off_has_nothing_to_undo() -> None:
    Silent(switch("echo shut off")).start_service("n1", "kubelet")


@pytest.mark.parametrize(
    "other",
    [switch("echo running"), switch("false"), RebootSwitch(SILENT)],
    ids=["is on", "its switch does not answer", "can only reboot"],
)
def test_a_node_that_may_be_on_is_not_given_up(other: Switch) -> None:
    with pytest.raises(ClusterError, match="should have undone"):
        Silent(other).start_service("n1", "kubelet")


def test_the_lab_starts_nothing_on_a_node_that_is_off() -> None:
    lab = create_autospec(Lab, instance=True)
    for off, started in ((True, 0), (False, 1)):
        lab.is_off.return_value = off
        Lab.start_service(lab, "worker-1", "kubelet")
        assert lab._sv.call_count == started
