"""Controls node power with the policy's commands, which call the CLI of a cloud, hypervisor or management controller.

That program finds its credentials as usual. This module neither reads nor writes them.
"""

from __future__ import annotations

import logging
import re
import shlex
import time
from collections.abc import Callable, Sequence
from contextlib import suppress

from evenkeel.base.profile import Power
from evenkeel.base.timing.waiting import attempts
from evenkeel.kube.clusters.cluster import ClusterError, ProviderNode
from evenkeel.kube.clusters.nodes import program
from evenkeel.kube.clusters.nodes.switches.instance_state import InstanceState, parse
from evenkeel.kube.clusters.nodes.switches.switch import Switch

logger = logging.getLogger("evenkeel.nodes")

COMMAND_TIMEOUT_S = 120.0
POWER_OFF_TIMEOUT_S = 180.0
TRANSITION_TIMEOUT_S = 300.0
START_TIMEOUT_S = 30.0  # from an accepted start until the state is no longer "stopped"
STATE_RECHECK_DELAY_S = 5.0
MAX_NODES_TO_VERIFY_ACCOUNT = 10
POLL_INTERVAL_S = 1.0
BOOT_ID_WHILE_BOOTING = "booting"


class CommandSwitch(Switch):
    """Switches nodes with the policy's commands.

    `read_boot_id` returns the boot id of a running node, which the commands don't report. `nodes` are all nodes of the
    cluster: they show whether the commands reach the right account when an instance is not found.
    """

    description = "the commands of the profile"

    def __init__(
        self, power: Power, read_boot_id: Callable[[ProviderNode], str], nodes: Sequence[ProviderNode] = ()
    ) -> None:
        self._power = power
        self._read_boot_id = read_boot_id
        self._nodes = nodes
        self._powered_off: set[str] = set()  # by this process

    def off(self, node: ProviderNode) -> None:
        """Stop the instance. Returns once it is stopping, so that the fault can be rolled back from then on.

        Raises:
            ClusterError: A power command failed, or the node is still on after the timeout.
        """
        if self._wait_while(node, InstanceState.STARTING) is not InstanceState.RUNNING:
            return
        self._powered_off.add(node.name)
        self._run(self._power.switch_off, node)
        for _ in attempts(POWER_OFF_TIMEOUT_S, POLL_INTERVAL_S):
            if not self.is_on(node):
                return
        raise ClusterError(
            f"node {node.name} is still on {POWER_OFF_TIMEOUT_S:.0f} s after the policy's switch_off "
            f"({self._power.switch_off.split()[0]}) was run: check `switch_off` and `state` in the policy"
        )

    def on(self, node: ProviderNode) -> None:
        """Start the instance, and return when it runs. A terminated instance is logged and left to its node group."""
        state = self._stable_state(node)
        if state is InstanceState.RUNNING:
            # Cloud APIs are eventually consistent: a stop sent just before the runner died may not show yet.
            time.sleep(STATE_RECHECK_DELAY_S)
            state = self._stable_state(node)
        if state is InstanceState.STOPPED:
            state = self._start(node)
        if state is InstanceState.TERMINATED:
            logger.warning("%s was terminated: there is nothing to start", _describe_instance(node))

    def is_terminated(self, node: ProviderNode) -> bool:
        return self._state(node) is InstanceState.TERMINATED

    def boot_id(self, node: ProviderNode) -> str:
        """Return the node's boot id, or an empty string while it is off.

        If this process powered the node off and the id can't be read yet, the result is `BOOT_ID_WHILE_BOOTING`.
        """
        if not self.is_on(node):
            return ""
        try:
            return self._read_boot_id(node)
        except ClusterError:
            if node.name in self._powered_off:
                return BOOT_ID_WHILE_BOOTING
            raise

    def is_on(self, node: ProviderNode) -> bool:
        return self._state(node) is InstanceState.RUNNING

    def _start(self, node: ProviderNode) -> InstanceState:
        """Run the start command, and return the first stable state other than STOPPED, or raise `ClusterError`."""
        try:
            self._run(self._power.switch_on, node)
        except ClusterError:
            # The node group may have terminated or started it since its state was read.
            if self._stable_state(node) is InstanceState.STOPPED:
                raise
        for _ in attempts(START_TIMEOUT_S, POLL_INTERVAL_S):
            state = self._stable_state(node)
            if state is not InstanceState.STOPPED:
                return state
        raise ClusterError(
            f"{_describe_instance(node)} is not running after the policy's switch_on: check that command, "
            "and whether the provider has capacity"
        )

    def _stable_state(self, node: ProviderNode) -> InstanceState:
        """Wait out a transition: a stopping instance rejects a start, and a starting one may still fail."""
        return self._wait_while(node, InstanceState.STOPPING, InstanceState.STARTING)

    def _wait_while(self, node: ProviderNode, *transitions: InstanceState) -> InstanceState:
        for _ in attempts(TRANSITION_TIMEOUT_S, POLL_INTERVAL_S):
            state = self._state(node)
            if state not in transitions:
                return state
        raise ClusterError(
            f"{_describe_instance(node)} is still {state} after {TRANSITION_TIMEOUT_S:.0f} s: "
            "check it with its provider"
        )

    def _state(self, node: ProviderNode) -> InstanceState:
        """Return the instance's state, never NOT_FOUND: that is either TERMINATED or a ClusterError."""
        state = self._query(node)
        if state is not InstanceState.NOT_FOUND:
            return state
        # A wrong account or region also gives NOT_FOUND. Trust it only if this process has stopped the instance itself,
        # or if the same command finds another running node.
        if node.name not in self._powered_off and not self._finds_other_instance(node):
            raise ClusterError(
                f"{_describe_instance(node)} was not found by the policy's `state` command, "
                "and neither was any other running node: check the account and the region that the power commands use"
            )
        # Cloud APIs are eventually consistent, so ask again before treating the instance as terminated.
        state = self._query(node)
        return InstanceState.TERMINATED if state is InstanceState.NOT_FOUND else state

    def _finds_other_instance(self, node: ProviderNode) -> bool:
        others = [other for other in self._nodes if other.name != node.name]
        for other in others[:MAX_NODES_TO_VERIFY_ACCOUNT]:
            with suppress(ClusterError):  # a cluster can have nodes that these commands don't manage
                if self._query(other) is InstanceState.RUNNING:
                    return True
        return False

    def _query(self, node: ProviderNode) -> InstanceState:
        argv = expand_command(self._power.state, node)
        result = program.run(argv, COMMAND_TIMEOUT_S)
        state = parse(result, node.provider_id)
        if state is None:
            raise ClusterError(f"{argv[0]} ({node.name}): {program.last_line(result.stderr or result.stdout)}")
        return state

    def _run(self, command: str, node: ProviderNode) -> str:
        argv = expand_command(command, node)
        return program.checked_output(program.run(argv, COMMAND_TIMEOUT_S), f"{argv[0]} ({node.name})")


def _describe_instance(node: ProviderNode) -> str:
    return f"instance {node.provider_id} of node {node.name}" if node.provider_id else f"node {node.name}"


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
            f"node {node.name} is in a scale set, and `az vm` would address another resource: use the power commands "
            "for AKS in docs/how-to/nodes.md"
        )
    path = node.provider_id.partition("://")[2]
    return [
        argument.format(
            name=node.name, address=node.address, zone=node.zone, path=path, id=re.split(r"[/.]", node.provider_id)[-1]
        )
        for argument in shlex.split(command)
    ]
