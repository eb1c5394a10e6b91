"""Each documented example of power commands switches a lab node through a stub program."""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path

import pytest
from msgspec.structs import replace

from evenkeel.base.confidentiality import free_text
from evenkeel.kube.clusters.cluster import ClusterError, ProviderNode
from evenkeel.kube.clusters.nodes.switches.command import CommandSwitch
from evenkeel.lab.lab import Lab
from tests import programs
from tests.lab.node_access import power_commands

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="faults")]


@pytest.fixture
def worker(lab: Lab) -> Iterator[ProviderNode]:
    """A worker, which is on again when the test is over."""
    name = "worker-3"
    yield next(node for node in lab.nodes() if node.name == name)
    lab.power_on(name)


@pytest.fixture(autouse=True)
def commands(lab: Lab, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    programs.program(["jq"], "jq", "usr/bin/jq").link(tmp_path / "jq")  # the example for Redfish reads with it
    monkeypatch.setenv("PATH", f"{tmp_path}{os.pathsep}{os.environ['PATH']}")
    with power_commands.served(lab, tmp_path):
        yield


def test_every_documented_program_has_a_stub() -> None:
    assert power_commands.examples().keys() == power_commands.PROGRAMS.keys()


@pytest.mark.parametrize("program", power_commands.PROGRAMS)
def test_documented_commands_power_a_node_off_and_on(lab: Lab, worker: ProviderNode, program: str) -> None:
    known = replace(worker, provider_id=power_commands.PROGRAMS[program].provider_id.format(node=worker.name))
    switch = CommandSwitch(power_commands.examples()[program], lambda node: lab.boot_id(node.name))
    before = switch.boot_id(known)
    switch.off(known)
    assert (lab.boot_id(worker.name), switch.boot_id(known)) == ("", "")
    switch.on(known)
    assert switch.boot_id(known) not in ("", before)


def test_power_command_for_an_unknown_machine_is_an_error(worker: ProviderNode) -> None:
    switch = CommandSwitch(power_commands.examples()["virsh"], lambda _: "")
    with pytest.raises(ClusterError, match=r"virsh .worker-9.: see "):
        switch.off(replace(worker, name="worker-9"))
    assert "no machine" in Path(free_text.location()).expanduser().read_text()
