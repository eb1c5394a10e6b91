"""A cluster whose nodes are reached by a shell and switched by a power switch: every verb, on any cluster."""

from __future__ import annotations

import logging
from collections.abc import Callable, Collection, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor

import msgspec

from evenkeel.clusters import pressure
from evenkeel.clusters.cluster import (
    CONTROL_PLANE,
    Capability,
    Cluster,
    ClusterError,
    Completed,
    Direction,
    Netem,
    Node,
)
from evenkeel.clusters.nodes import clock, cpu, cut, link, processes, services, timer, ways
from evenkeel.clusters.nodes.machine import Machine
from evenkeel.clusters.nodes.shells.container import ContainerShell
from evenkeel.clusters.nodes.shells.shell import Shell
from evenkeel.clusters.nodes.switches.switch import Switch
from evenkeel.clusters.nodes.ways import Ways
from evenkeel.kube.objects import cluster as objects
from evenkeel.kube.rest import FROM_CACHE, Rest
from evenkeel.profile import Nodes

logger = logging.getLogger("evenkeel.nodes")

CUT, CABLE, LINK = "cut", "cable", "link"
"""Faults that a node's own timer undoes, beside the names of its services."""

NEVER = {
    Capability.NODE_DISKS: "how its nodes are installed is not known, so none can be replaced by a new machine; "
    "F-14 replaces a member of etcd",
    Capability.LOAD_BALANCER: "what balances its API servers is not known to a kubeconfig; F-11 kills one of those",
    Capability.MONITORING: "its Prometheus is not known; F-03 kills its pods if they are the application (--app)",
}
PATIENCE_S = 5.0


def lacks(capability: Capability, found: Ways, architectures: Collection[str] = ()) -> str:
    """Why a cluster with these ways into its nodes lacks the capability; empty when it has it."""
    if capability in NEVER:
        return NEVER[capability]
    if capability is Capability.NODE_POWER:
        return found.no_switch
    if found.shell is None:
        return found.no_shell
    if capability is Capability.NODE_CONSOLE and found.shell.by_api:
        return f"{found.shell.by} needs the API and the node's kubelet: name SSH in the profile (nodes.ssh)"
    if capability is Capability.CLOCK and set(architectures) - {"amd64"}:
        return f"changing a process's clock works on amd64 only, nodes are {', '.join(sorted(architectures))}"
    return ""


class NodeVerbs(Cluster):
    """What is the way into the nodes is found out when it is first asked for."""

    def __init__(self) -> None:
        self._given = Nodes()
        self._nodes: list[Node] = []  # as they were when the API was last asked
        # The machine that each name meant when a fault began. Its Node may since be deleted, or another machine's.
        self._recorded: dict[str, Node] = {}
        self._found: Ways | None = None
        self._architectures: frozenset[str] = frozenset()
        self._isolated: list[Machine] = []

    def rest(self) -> Rest:
        """Its API. Raises ClusterError."""
        return Rest.of(self)

    def reach_nodes_by(self, given: Nodes) -> None:
        self._given, self._found = given, None

    def remember(self, reference: Mapping[str, str]) -> None:
        if nodes := reference.get("nodes"):
            self._nodes = msgspec.json.decode(nodes, type=list[Node])
            self._recorded = {node.name: node for node in self._nodes}
        if ways_ := reference.get("reached"):
            self.reach_nodes_by(msgspec.json.decode(ways_, type=Nodes))

    def reference(self) -> Mapping[str, str]:
        """With the nodes, once they are known: whoever undoes something may have no API to ask."""
        return {
            **super().reference(),
            **({"nodes": msgspec.json.encode(self._known()).decode()} if self._found and self._nodes else {}),
            **({"reached": msgspec.json.encode(self._given).decode()} if self._given != Nodes() else {}),
        }

    def why_not(self, capability: Capability) -> str:
        if capability in NEVER:
            return NEVER[capability]
        try:
            return lacks(capability, self._ways(), self._architectures)
        except ClusterError as error:
            return str(error)

    @property
    def by_pods(self) -> bool:
        found = self._found
        return found is not None and found.shell is not None and found.shell.by_api

    def ways_into_nodes(self) -> tuple[str, str]:
        found = self._ways()
        return found.shell.by if found.shell else "", found.switch.by if found.switch else ""

    def nodes(self) -> list[Node]:
        suspects, switch = self._suspects(), self._ways().switch
        off = switch.dark(self._nodes, suspects) if switch else set()
        return [msgspec.structs.replace(node, power="off" if node.name in off else "on") for node in self._nodes]

    def control_planes(self) -> list[str]:
        """Nobody is asked once they are known, so that it costs no time while the API is silent."""
        self._ways()
        return sorted(node.name for node in self._nodes if node.role == CONTROL_PLANE)

    def is_off(self, node: str) -> bool:
        """The switch is asked about this node only."""
        suspects, switch = self._suspects(), self._ways().switch
        if self._has_left(node):
            return self.is_gone(node) or (switch is not None and not switch.is_on(self._node(node)))
        return switch is not None and node in switch.dark([self._node(node)], suspects)

    def is_terminated(self, node: str) -> bool:
        try:
            switch = self._ways().switch
            return switch is not None and switch.is_terminated(self._node(node))
        except ClusterError as error:
            logger.info("the state of node %s could not be read: %s", node, error)
            return False

    def is_gone(self, node: str) -> bool:
        """A deleted Node alone is not enough: the power switch decides, and without one the machine is tried."""
        self._suspects()  # reads the nodes again, if the API responds
        if self._name_reused(node):
            return True
        switch = self._ways().switch
        if switch is not None and switch.keeps_off:
            return self.is_terminated(node)
        if not self._has_left(node) or self._reachable(node):
            return False
        logger.warning("node %s was deleted and can't be reached: nothing is rolled back on it from here", node)
        return True

    def open_nodes(self, nodes: Sequence[str]) -> None:
        shell = self._ways().shell
        self._recorded.update({node.name: node for node in self._nodes if node.name in nodes})
        if shell is None:  # then they are only switched
            return
        if not nodes:
            shell.prepare(self._nodes[0])
        self._together([self._machine(node) for node in nodes], lambda machine: machine.shell.open(machine.node))

    def leave(self) -> None:
        if shell := self._ways().shell:
            shell.leave()

    def cpu_usage(self) -> pressure.CpuUsage | None:
        """Nodes that are containers share the machine that runs them, and its kernel counts for all."""
        shell = self._found.shell if self._found else None
        if not isinstance(shell, ContainerShell):
            return None
        return cpu.usage([Machine(node, shell) for node in self._nodes])

    def power_off(self, node: str) -> None:
        self._switch().off(self._node(node))

    def power_on(self, node: str) -> None:
        self._switch().on(self._node(node))

    def boot_id(self, node: str) -> str:
        return self._switch().boot_id(self._node(node))

    def exec(self, node: str, argv: Sequence[str], timeout_s: float = 30.0, *, stdin: str | None = None) -> Completed:
        return self._machine(node).exec(argv, timeout_s, stdin)

    def kill(self, node: str, process: str, signal: str = "KILL") -> list[int]:
        return processes.kill(self._machine(node), process, signal)

    def stop_service(self, node: str, service: str) -> None:
        machine = self._machine(node)
        services.look(machine, service)
        stopping, starting = services.script("stop", service), services.script("start", service)
        self._break(machine, service, stopping, starting, cuts=machine.shell.by_api)

    def start_service(self, node: str, service: str) -> None:
        self._finish(self._machine(node), service, services.script("start", service))

    def skew_clock(self, node: str, process: str, seconds: int) -> None:
        clock.skew(self._machine(node), process, seconds)

    def clock_skew(self, node: str, process: str) -> dict[int, int]:
        return clock.skewed(self._machine(node), process)

    def link_down(self, node: str) -> None:
        self._cut(self._machine(node), CABLE, [], Direction.BOTH)

    def link_up(self, node: str) -> None:
        self._finish(self._machine(node), CABLE, cut.mending(CABLE))

    def link_is_up(self, node: str) -> bool:
        machine = self._machine(node)
        if machine.shell.by_network:
            return not self._unanswered(machine)
        return machine.run(f"test -e {timer.FOLDER}/{CABLE}.undo").returncode != 0

    def isolate(self, nodes: Sequence[str], direction: Direction = Direction.BOTH) -> None:
        if self._isolated:
            self.rejoin()
        pods = {node.name: node.spec.pod_cidr for node in self._list()}
        machines = [self._machine(node) for node in nodes]
        inside = [a for m in machines for a in (m.node.address, pods.get(m.name)) if a] if len(machines) > 1 else []
        self._isolated = machines
        self._together(machines, lambda machine: self._cut(machine, CUT, inside, direction))

    def rejoin(self) -> None:
        entered = [Machine(node, self._shell()) for node in self._shell().entered(self._known())]
        self._together(entered, lambda machine: self._finish(machine, CUT, cut.mending(CUT)))
        self._isolated = []

    def vanished(self) -> int:
        """Where the way into a node is cut off with it: how often another node asked it something and heard nothing."""
        return sum(
            int(self._unanswered(machine)) if machine.shell.by_network else cut.swallowed(machine, CUT)
            for machine in self._isolated
        )

    def impair(self, node: str, netem: Netem) -> None:
        machine = self._machine(node)
        self._break(machine, LINK, link.breaking(machine, netem), link.mending(machine.node), cuts=False)

    def unimpair(self, node: str) -> None:
        machine = self._machine(node)
        self._finish(machine, LINK, link.mending(machine.node))

    def impaired(self, node: str) -> Mapping[str, int]:
        return link.touched(self._machine(node))

    def impaired_by(self, netem: Netem) -> str:
        return link.how(netem)

    def _list(self) -> list[objects.Node]:
        """From an API server's memory, which can be read without a quorum of etcd. Raises ClusterError."""
        found = self.rest().items("/api/v1/nodes", objects.Node, FROM_CACHE)
        self._nodes = [
            Node(name=n.name, role=n.role, address=n.address, zone=n.zone, provider_id=n.spec.provider_id)
            for n in found
        ]
        self._architectures = frozenset(node.status.node_info.architecture for node in found)
        return found

    def _suspects(self) -> frozenset[str]:
        """The nodes that may be off: those that the API does not call Ready, or all while it is silent."""
        try:
            return frozenset(node.name for node in self._list() if not node.ready)
        except ClusterError:
            if not self._nodes:
                raise
            return frozenset(node.name for node in self._nodes)

    def _ways(self) -> Ways:
        """Raises ClusterError when the cluster says nothing, and nobody remembers its nodes."""
        if self._found is None:
            systems: set[str] = set()
            try:
                systems = {node.status.node_info.os_image for node in self._list()}
            except ClusterError:
                if not self._nodes:
                    raise
            self._found = ways.find(self._given, self._known(), sorted(systems), self.rest)
        return self._found

    def _shell(self) -> Shell:
        found = self._ways()
        if found.shell is None:
            raise self._unsupported(Capability.NODE_EXEC)
        return found.shell

    def _switch(self) -> Switch:
        found = self._ways()
        if found.switch is None:
            raise self._unsupported(Capability.NODE_POWER)
        return found.switch

    def _node(self, name: str) -> Node:
        self._ways()
        for node in self._known():
            if node.name == name:
                self._recorded[name] = node
                return node
        raise ClusterError(f"cluster {self.name!r} has no node {name!r}")

    def _known(self) -> list[Node]:
        """Return the current nodes, and the recorded machine where a Node was deleted or has another provider id."""
        nodes = {node.name: node for node in self._nodes}
        for name, recorded in self._recorded.copy().items():  # verbs run in several threads
            if name not in nodes or recorded.provider_id not in ("", nodes[name].provider_id):
                nodes[name] = recorded
        return list(nodes.values())

    def _has_left(self, name: str) -> bool:
        provider_id = self._node(name).provider_id
        return not any(node.name == name and node.provider_id == provider_id for node in self._nodes)

    def _name_reused(self, name: str) -> bool:
        return self._has_left(name) and any(node.name == name and node.provider_id for node in self._nodes)

    def _reachable(self, name: str) -> bool:
        """Return whether a machine without a Node still runs commands. A pod needs the Node."""
        shell = self._ways().shell
        if shell is None or shell.by_api:
            return False
        try:
            self._machine(name).do("true", timeout_s=PATIENCE_S)
        except ClusterError:
            return False
        return True

    def _machine(self, name: str) -> Machine:
        shell = self._shell()
        if self.dry and shell.by_api:
            raise ClusterError(f"only {shell.by} on node {name} could tell, and a dry run starts none")
        return Machine(self._node(name), shell)

    def _cut(self, machine: Machine, fault: str, inside: Sequence[str], direction: Direction) -> None:
        breaking = cut.breaking(machine, fault, inside, direction)
        self._break(machine, fault, breaking, cut.mending(fault), cuts=machine.shell.by_network)

    @staticmethod
    def _break(machine: Machine, fault: str, breaking: str, mending: str, *, cuts: bool) -> None:
        """Run a script on the node that breaks something, once the node itself will mend it. `cuts`: it ends the way
        in."""
        timer.start(machine, fault, mending)
        machine.do_last(breaking, cuts=cuts)

    def _finish(self, machine: Machine, fault: str, undo: str) -> None:
        if self._name_reused(machine.name):
            logger.warning("node %s is another machine now: nothing is rolled back on it", machine.name)
            return
        timer.finish(machine, fault, undo, self._knock, self._left_off)

    def _left_off(self, node: str) -> bool:
        """Whether a node was switched off or is gone. One that can't be reached, or reboots, is not given up."""
        switch = self._ways().switch
        try:
            return self.is_off(node) if switch is not None and switch.keeps_off else self.is_gone(node)
        except ClusterError:
            return False

    def _knock(self, target: Machine) -> None:
        """Tell a node that can't be reached to undo its faults now. What prevents it prevents nothing else: the node's
        timer goes on."""
        self._ask_neighbour(target, timer.knock(target))

    def _unanswered(self, target: Machine) -> bool:
        """Whether another node asks this one's kubelet and hears nothing. Raises ClusterError when none can ask."""
        said = self._ask_neighbour(target, timer.call(target, PORT_OF_KUBELET))
        if said is None:
            raise ClusterError(f"no other node can be asked whether {target.name} answers")
        return said.returncode == timer.SILENT

    def _ask_neighbour(self, target: Machine, script: str) -> Completed | None:
        """The answer of the first other node that gives one."""
        cut_off = {machine.name for machine in self._isolated}
        others = [node for node in self._nodes if node.name not in {target.name, *cut_off}]
        for node in sorted(others, key=lambda node: node.role)[:3]:
            try:
                return Machine(node, target.shell).run(script, timeout_s=PATIENCE_S)
            except ClusterError:
                continue
        return None

    @staticmethod
    def _together(machines: Sequence[Machine], work: Callable[[Machine], None]) -> None:
        """On all at once; every one is tried, and the first error raised afterwards."""
        with ThreadPoolExecutor(max(1, min(32, len(machines)))) as pool:
            done = [pool.submit(work, machine) for machine in machines]
        for one in done:
            one.result()


PORT_OF_KUBELET = 10250
