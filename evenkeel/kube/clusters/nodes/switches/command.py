"""Controls node power with the policy's commands, which call the CLI of a cloud, hypervisor or management controller.

That program finds its credentials as usual. This module neither reads nor writes them.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence

from evenkeel.base.profile import Power
from evenkeel.kube.clusters.cluster import ClusterError, CommandResult, ProviderNode
from evenkeel.kube.clusters.nodes import program
from evenkeel.kube.clusters.nodes.switches.instance import InstanceSwitch, Operation, describe_instance, finished
from evenkeel.kube.clusters.nodes.switches.instance_state import InstanceState, parse

COMMAND_TIMEOUT_S = 120.0


class CommandSwitch(InstanceSwitch):
    """Switches nodes with the policy's commands."""

    description = "the commands of the profile"

    def __init__(
        self, power: Power, read_boot_id: Callable[[ProviderNode], str], nodes: Sequence[ProviderNode] = ()
    ) -> None:
        super().__init__(read_boot_id, nodes)
        self._power = power

    def check_power(self, nodes: Sequence[ProviderNode]) -> None:
        """Check that the commands can address the nodes. Their rights can't be tested without running them."""
        for node in nodes:
            for command in (self._power.switch_off, self._power.switch_on, self._power.state):
                expand_command(command, node)

    def _query(self, node: ProviderNode) -> InstanceState:
        argv = expand_command(self._power.state, node)
        result = program.run(argv, COMMAND_TIMEOUT_S)
        state = parse(result, node.provider_id)
        if state is None:
            raise _failure(argv[0], node, result)
        return state

    def _send_stop(self, node: ProviderNode) -> Operation:
        return _run(self._power.switch_off, node)

    def _send_start(self, node: ProviderNode) -> Operation:
        return _run(self._power.switch_on, node)

    def _require_right_account(self, node: ProviderNode) -> None:
        if not self._finds_other_instance(node, lambda _: True):
            raise ClusterError(
                f"{describe_instance(node)} was not found by the policy's `state` command, "
                "and neither was any other running node: check the account and the region that the power commands use"
            )


def _run(command: str, node: ProviderNode) -> Operation:
    argv = expand_command(command, node)
    if (result := program.run(argv, COMMAND_TIMEOUT_S)).returncode:
        raise _failure(argv[0], node, result)
    return finished


def _failure(name: str, node: ProviderNode, result: CommandResult) -> ClusterError:
    return ClusterError(f"{name} ({node.name}): {program.private_output(result.stderr or result.stdout, name)}")


def expand_command(command: str, node: ProviderNode) -> list[str]:
    """Return the arguments of a power command for one node. No shell interprets them.

    The placeholders are {name}, {address}, {zone}, {path} (the provider id without its scheme) and {id} (the last part
    of the provider id).

    Raises:
        ClusterError: The command would address no machine, or the wrong one.
    """
    if not node.provider_id and ("{id}" in command or "{path}" in command):
        raise ClusterError(f"node {node.name} has no spec.providerID: use {{name}} in the policy's power commands")
    if command.split()[:2] == ["az", "vm"] and "/virtualmachinescalesets/" in node.provider_id.lower():
        raise ClusterError(
            f"node {node.name} is in a scale set, and `az vm` would address another resource: replace the commands "
            "in the policy with `nodes: {power: {cloud: azure}}`"
        )
    path = node.provider_id.partition("://")[2]
    instance = re.split(r"[/.]", node.provider_id)[-1]
    return program.expand(
        command, "nodes.power", name=node.name, address=node.address, zone=node.zone, path=path, id=instance
    )
