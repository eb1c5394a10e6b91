"""What leads into nodes and switches them is found out, or the profile's; a command is filled in for each node."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from evenkeel.clusters.cluster import Capability, ClusterError, Completed, Node
from evenkeel.clusters.nodes import verbs, ways
from evenkeel.clusters.nodes.machine import Machine
from evenkeel.clusters.nodes.shells.ssh import Ssh
from evenkeel.clusters.nodes.switches.command import CommandSwitch, filled
from evenkeel.clusters.nodes.switches.instance_state import InstanceState, parse
from evenkeel.clusters.nodes.switches.reboot import RebootSwitch
from evenkeel.kube.rest import Rest
from evenkeel.profile import Nodes, Power, ProfileError, load

NODE = Node(name="n1", role="worker", address="10.0.0.7", zone="eu-west-1a", provider_id="aws:///eu-west-1a/i-0abc")


def no_api() -> Rest:
    raise AssertionError("the API was asked")


def test_a_shell_that_the_profile_names_is_the_one() -> None:
    found = ways.find(Nodes(ssh="ssh root@{address}"), [NODE], ["Ubuntu 24.04 LTS"], no_api)
    assert isinstance(found.shell, Ssh)
    assert not verbs.lacks(Capability.NODE_CONSOLE, found)
    assert "nodes.power" in verbs.lacks(Capability.NODE_POWER, found)


def test_a_system_without_a_shell_says_so_before_anything_is_tried() -> None:
    found = ways.find(Nodes(), [NODE], ["Talos (v1.11.0)"], no_api)
    assert "Talos (v1.11.0) has no shell" in verbs.lacks(Capability.NODE_EXEC, found)


@pytest.mark.parametrize(
    ("provider_id", "id_"),
    [
        ("aws:///eu-west-1a/i-0abc", "i-0abc"),
        ("gce://project/europe-west1-b/gke-pool-1", "gke-pool-1"),
        ("qcloud:///800002/ins-12ab", "ins-12ab"),
        ("cn-hangzhou.i-bp1", "i-bp1"),
    ],
)
def test_a_command_names_the_machine_as_its_cloud_does(provider_id: str, id_: str) -> None:
    node = Node(name="n1", role="worker", address="10.0.0.7", provider_id=provider_id)
    assert filled("cloud stop --id {id} '{name} now'", node) == ["cloud", "stop", "--id", id_, "n1 now"]


@pytest.mark.parametrize(
    ("said", "on"),
    [
        *((said, True) for said in ("running", "RUNNING\n", "VM running", "Chassis Power is on", "poweredOn", '"On"')),
        *(
            (said, False)
            for said in ("shut off", "stopping", "VM deallocated", "Chassis Power is off", "poweredOff", "")
        ),
    ],
)
def test_the_state_of_a_machine_is_understood_in_each_tools_words(said: str, on: bool) -> None:
    assert (parse(Completed(returncode=0, stdout=said, stderr="")) is InstanceState.RUNNING) == on


def test_a_machine_is_switched_by_the_profiles_commands(tmp_path: Path) -> None:
    """A stand-in for a cloud's command line: a file says whether the machine runs."""
    state = tmp_path / "n1"
    state.write_text("running")
    power = Power(
        switch_off=f"cp /dev/null {tmp_path}/{{name}}",
        switch_on=f"sh -c 'echo running > {state}'",
        state=f"cat {state}",
    )
    switch = CommandSwitch(power, lambda node: "a boot")
    assert switch.boot_id(NODE) == "a boot"
    switch.off(NODE)
    switch.off(NODE)
    assert switch.boot_id(NODE) == ""
    switch.on(NODE)
    assert switch.is_on(NODE)
    with pytest.raises(ClusterError, match="false"):
        CommandSwitch(Power(switch_off="false", switch_on="false", state="false"), lambda node: "").on(NODE)


def test_half_a_power_switch_is_a_mistake_of_the_profile(tmp_path: Path) -> None:
    (tmp_path / "mine.yaml").write_text("extends: kubeadm\nnodes: {power: {switch_off: halt}}\n")
    with pytest.raises(ProfileError, match="belong together"):
        load(str(tmp_path / "mine.yaml"))


@pytest.mark.skipif(os.geteuid() != 0, reason="needs machines of namespaces, so root")
def test_a_container_is_never_rebooted_from_inside(one: Machine) -> None:
    with pytest.raises(ClusterError, match="is a container"):
        RebootSwitch(one.shell).off(one.node)


def test_a_node_is_reached_by_any_command_that_roots_can_follow(one: Machine) -> None:
    """As `ssh admin@{address} sudo` does, without a network between."""
    pid = one.shell.pids["one"]  # type: ignore[attr-defined]
    shell = Ssh(f"nsenter --target {pid} --mount --net --pid --")
    done = shell.run(one.node, "ip -o address show eth0; exit 3")
    assert one.node.address in done.stdout
    assert done.returncode == 3
