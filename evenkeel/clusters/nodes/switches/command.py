"""Commands from the profile: a cloud's, a hypervisor's or a management controller's own command line.

Its credentials are where that program always finds them; nothing of them is read or written here.
"""

from __future__ import annotations

import logging
import re
import shlex
import time
from collections.abc import Callable, Sequence
from contextlib import suppress

from evenkeel.clusters.cluster import ClusterError, Node
from evenkeel.clusters.nodes import program
from evenkeel.clusters.nodes.switches.instance_state import InstanceState, parse
from evenkeel.clusters.nodes.switches.switch import Switch
from evenkeel.profile import Power
from evenkeel.timing.waiting import attempts

logger = logging.getLogger("evenkeel.nodes")

COMMAND_S = 120.0
OFF_WITHIN_S = 180.0
TRANSITION_TIMEOUT_S = 300.0
START_TIMEOUT_S = 30.0  # from an accepted start until the state is no longer "stopped"
CONFIRM_S = 5.0
MAX_OTHER_NODES = 10
LOOK_S = 1.0
BOOTING = "booting"


class CommandSwitch(Switch):
    """Switches nodes with the profile's commands.

    `booted` returns the boot id of a running node, which the commands don't report. `nodes` are all nodes of the
    cluster: they show whether the commands reach the right account when an instance is not found.
    """

    by = "the commands of the profile"

    def __init__(self, power: Power, booted: Callable[[Node], str], nodes: Sequence[Node] = ()) -> None:
        self._power, self._booted, self._nodes = power, booted, nodes
        self._cut: set[str] = set()  # by this process

    def off(self, node: Node) -> None:
        """Stop the instance. Returns once it is stopping, so that the fault can be rolled back from then on."""
        if self._wait_while(node, InstanceState.STARTING) is not InstanceState.RUNNING:
            return
        self._cut.add(node.name)
        self._say(self._power.switch_off, node)
        for _ in attempts(OFF_WITHIN_S, LOOK_S):
            if not self.is_on(node):
                return
        raise ClusterError(
            f"node {node.name} is still on {OFF_WITHIN_S:.0f} s after the profile's switch_off "
            f"({self._power.switch_off.split()[0]}) was run: check that command, and the one under state"
        )

    def on(self, node: Node) -> None:
        """Start the instance, and return when it runs. A terminated instance is logged and left to its node group."""
        state = self._stable_state(node)
        if state is InstanceState.RUNNING:
            # Cloud APIs are eventually consistent: a stop sent just before the runner died may not show yet.
            time.sleep(CONFIRM_S)
            state = self._stable_state(node)
        if state is InstanceState.STOPPED:
            state = self._start(node)
        if state is InstanceState.TERMINATED:
            logger.warning("%s was terminated: there is nothing to start", _instance(node))

    def is_terminated(self, node: Node) -> bool:
        return self._state(node) is InstanceState.TERMINATED

    def boot_id(self, node: Node) -> str:
        if not self.is_on(node):
            return ""
        try:
            return self._booted(node)
        except ClusterError:
            if node.name in self._cut:
                return BOOTING
            raise

    def is_on(self, node: Node) -> bool:
        return self._state(node) is InstanceState.RUNNING

    def _start(self, node: Node) -> InstanceState:
        try:
            self._say(self._power.switch_on, node)
        except ClusterError:
            # The node group may have terminated or started it since its state was read.
            if self._stable_state(node) is InstanceState.STOPPED:
                raise
        for _ in attempts(START_TIMEOUT_S, LOOK_S):
            state = self._stable_state(node)
            if state is not InstanceState.STOPPED:
                return state
        raise ClusterError(
            f"{_instance(node)} is not running after the profile's switch_on: check that command, and whether the "
            "provider has capacity"
        )

    def _stable_state(self, node: Node) -> InstanceState:
        """Wait out a transition: a stopping instance rejects a start, and a starting one may still fail."""
        return self._wait_while(node, InstanceState.STOPPING, InstanceState.STARTING)

    def _wait_while(self, node: Node, *transitions: InstanceState) -> InstanceState:
        for _ in attempts(TRANSITION_TIMEOUT_S, LOOK_S):
            state = self._state(node)
            if state not in transitions:
                return state
        raise ClusterError(
            f"{_instance(node)} is still {state} after {TRANSITION_TIMEOUT_S:.0f} s: check it with its provider"
        )

    def _state(self, node: Node) -> InstanceState:
        """Return the instance's state, never NOT_FOUND: that is either TERMINATED or a ClusterError."""
        state = self._query(node)
        if state is not InstanceState.NOT_FOUND:
            return state
        # A stopped instance is not found either when `chaos heal` runs with another account or region.
        if node.name not in self._cut and not self._finds_another(node):
            raise ClusterError(
                f"{_instance(node)} was not found, and neither was another running node of the cluster: check the "
                "account and the region that the power commands use"
            )
        state = self._query(node)  # one response of an eventually consistent API is not enough to give it up
        return InstanceState.TERMINATED if state is InstanceState.NOT_FOUND else state

    def _finds_another(self, node: Node) -> bool:
        others = [other for other in self._nodes if other.name != node.name]
        for other in others[:MAX_OTHER_NODES]:
            with suppress(ClusterError):  # a cluster can have nodes that these commands don't manage
                if self._query(other) is InstanceState.RUNNING:
                    return True
        return False

    def _query(self, node: Node) -> InstanceState:
        words = filled(self._power.state, node)
        result = program.run(words, COMMAND_S)
        state = parse(result, node.provider_id)
        if state is None:
            raise ClusterError(f"{words[0]} ({node.name}): {program.last_line(result.stderr or result.stdout)}")
        return state

    def _say(self, command: str, node: Node) -> str:
        words = filled(command, node)
        return program.output(program.run(words, COMMAND_S), f"{words[0]} ({node.name})")


def _instance(node: Node) -> str:
    return f"instance {node.provider_id} of node {node.name}" if node.provider_id else f"node {node.name}"


def filled(command: str, node: Node) -> list[str]:
    """The command's words for one node: {name}, {address}, {zone}, and of its provider id the whole without its scheme
    as {path}, and the last part as {id}. No shell sees them.

    Raises:
        ClusterError: The command would address no machine, or the wrong one.
    """
    if not node.provider_id and ("{id}" in command or "{path}" in command):
        raise ClusterError(f"node {node.name} has no spec.providerID: use {{name}} in the profile's power commands")
    if command.split()[:2] == ["az", "vm"] and "/virtualmachinescalesets/" in node.provider_id.lower():
        raise ClusterError(
            f"node {node.name} is in a scale set, and `az vm` would address another resource: use the power commands "
            "for AKS in docs/guide/nodes.md"
        )
    path = node.provider_id.partition("://")[2]
    return [
        word.format(
            name=node.name, address=node.address, zone=node.zone, path=path, id=re.split(r"[/.]", node.provider_id)[-1]
        )
        for word in shlex.split(command)
    ]
