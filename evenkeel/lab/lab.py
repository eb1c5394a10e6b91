"""The lab as a cluster provider."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from evenkeel.clusters import pressure
from evenkeel.clusters.cluster import (
    Balancer,
    Capability,
    Cluster,
    ClusterError,
    ClusterGoneError,
    Completed,
    Direction,
    Entrances,
    Netem,
    Node,
)
from evenkeel.clusters.kubeconfig import KubeconfigCluster
from evenkeel.clusters.nodes import clock, processes
from evenkeel.clusters.nodes.machine import Machine
from evenkeel.clusters.nodes.shells.shell import Shell
from evenkeel.lab import imports, kubeadm, layout, monitoring, rebuild
from evenkeel.lab import state as states
from evenkeel.lab.artifacts.artifacts import architecture
from evenkeel.lab.artifacts.extras import catalogue
from evenkeel.lab.machines import cgroups, fabric, power
from evenkeel.lab.machines import node as machine
from evenkeel.lab.machines.power import Boot
from evenkeel.lab.machines.processes import end, serving
from evenkeel.lab.network import balancers, impairment, partition
from evenkeel.lab.network.impairment import Link
from evenkeel.lab.site import Site


class _Inside(Shell):
    """The way into the lab's nodes that needs neither their network nor the API."""

    by = "their namespaces"

    def __init__(self, lab: Lab) -> None:
        self._lab = lab

    def run(self, node: Node, script: str, timeout_s: float = 30.0) -> Completed:
        return self._lab.exec(node.name, ["sh", "-c", script], timeout_s)


class Lab(Cluster):
    """A running lab. Each method reads the nodes' state again, so several processes may use it."""

    provider = "lab"
    name = layout.NAME
    disposable = True
    curve = "prime256v1"  # a handshake with P-384, which some machines prefer, costs 20 times as much

    def __init__(self, site: Site) -> None:
        self.site = site
        self.kubeconfig = site.home.kubeconfig
        self.kubernetes = site.supply.kubernetes
        self.timings = site.topology.timings
        self.identity = KubeconfigCluster.open(self.kubeconfig, None).identity

    @classmethod
    def open(cls) -> Lab:
        """The lab of this machine; raises ClusterError when none is up."""
        home = states.home()
        site = states.load(home)
        if site and serving(home.front):
            return cls(site)
        error = ClusterError if home.state.exists() else ClusterGoneError
        raise error("no lab is up on this machine; start one with `evenkeel lab up`")

    def why_not(self, capability: Capability) -> str:
        if capability is Capability.CLOCK and architecture() != "amd64":
            return f"changing a process's clock works on amd64 only, this machine is {architecture()}"
        return ""

    def nodes(self) -> list[Node]:
        on = {node.name for node in self.site.nodes if self._boot(node.name)}
        return [
            Node(
                name=node.name,
                role=node.role,
                address=node.address,
                zone=node.zone,
                power="on" if node.name in on else "off",
                processes=len(cgroups.members(node.name, thorough=False)) if node.name in on else 0,
            )
            for node in self.site.nodes
        ]

    def entrances(self) -> Entrances:
        return Entrances(
            app=f"http://127.0.0.1:{layout.FRONT_APP_PORT}",
            prometheus=f"http://127.0.0.1:{layout.FRONT_PROMETHEUS_PORT}",
            control=f"http://127.0.0.1:{layout.FRONT_CONTROL_PORT}/alive",
        )

    def door(self, node_port: int) -> str | None:
        doors = dict(zip(layout.DOOR_NODE_PORTS, layout.FRONT_DOOR_PORTS, strict=True))
        return f"http://127.0.0.1:{doors[node_port]}" if node_port in doors else None

    def provide(self, images: Sequence[str]) -> None:
        extra = [image for image in dict.fromkeys(images) if image not in self.site.supply.images.values()]
        imports.deliver(self.site, [catalogue.find(image) for image in extra], lambda _: None)

    def prometheus_for_pods(self) -> str:
        return f"http://{layout.FABRIC_ADDRESS}:9090"

    def scrape(self, namespace: str, addresses: Sequence[str]) -> None:
        monitoring.scrape(self.site.home, namespace, addresses)

    def cpu_usage(self) -> pressure.CpuUsage | None:
        try:
            counters = pressure.STAT.read_text() + pressure.CPU.read_text()
            return pressure.usage(counters, {"lab": cgroups.cpu_s()}, pressure.KERNEL_OVERHEAD)
        except OSError:  # the kernel does not count it
            return None

    def power_off(self, node: str) -> None:
        power.switch_off(self.site.node(node).root)

    def power_on(self, node: str) -> None:
        machine.power_on(self.site, self.site.node(node))

    def boot_id(self, node: str) -> str:
        boot = self._boot(node)
        return boot.id if boot else ""

    def wipe(self, node: str) -> None:
        rebuild.wipe(self.site.node(node))

    def rebuild(self, node: str) -> None:
        rebuild.rebuild(self.site, self.site.node(node))

    def enrol(self, node: str) -> None:
        if self.site.node(node).is_control_plane:
            kubeadm.mark(self._on(node))

    def stop_service(self, node: str, service: str) -> None:
        self._sv(node, "force-stop", service)

    def start_service(self, node: str, service: str) -> None:
        if not self.is_off(node):
            self._sv(node, "start", service)

    def exec(self, node: str, argv: Sequence[str], timeout_s: float = 30.0, *, stdin: str | None = None) -> Completed:
        return machine.enter(self._on(node), argv, timeout_s=timeout_s, stdin=stdin)

    def exec_argv(self, node: str, argv: Sequence[str]) -> list[str]:
        """The command line that runs `argv` in the node with the caller's own terminal."""
        return machine.shell(self._on(node), argv)

    def kill(self, node: str, process: str, signal: str = "KILL") -> list[int]:
        return processes.kill(self._machine(node), process, signal)

    def skew_clock(self, node: str, process: str, seconds: int) -> None:
        clock.skew(self._machine(node), process, seconds)

    def clock_skew(self, node: str, process: str) -> dict[int, int]:
        return clock.skewed(self._machine(node), process)

    def _machine(self, name: str) -> Machine:
        node = self.site.node(name)
        return Machine(Node(name=name, role=node.role, address=node.address), _Inside(self))

    def link_down(self, node: str) -> None:
        fabric.batch(f"link set {self._port(node, self._on(node))} down")

    def link_up(self, node: str) -> None:
        if boot := self._boot(node):
            fabric.batch(f"link set {self._port(node, boot)} up")

    def link_is_up(self, node: str) -> bool:
        boot = self._boot(node)
        return boot is not None and fabric.has(self._port(node, boot), "up")

    def _port(self, node: str, boot: Boot) -> str:
        return fabric.port_name(self.site.node(node), boot.number)

    def isolate(self, nodes: Sequence[str], direction: Direction = Direction.BOTH) -> None:
        rules = partition.rules([self.site.node(name) for name in nodes], direction)
        fabric.replace_table(self.site.supply, partition.TABLE, rules)

    def rejoin(self) -> None:
        fabric.replace_table(self.site.supply, partition.TABLE)

    def vanished(self) -> int:
        return fabric.counters(self.site.supply, partition.TABLE).get("vanished", 0)

    def balancers(self) -> list[Balancer]:
        return [balancers.look(self.site, balancer) for balancer in self.site.balancers]

    def balanced_by(self) -> list[str]:
        return [balancer.name for balancer in self.site.balancers if balancers.holds_address(balancer)]

    def stop_balancer(self, balancer: str, *, whole: bool) -> None:
        if whole:
            power.switch_off(self.site.balancer(balancer).root)
        else:
            balancers.kill_proxy(self.site, self.site.balancer(balancer))

    def start_balancer(self, balancer: str) -> None:
        balancers.start(self.site, self.site.balancer(balancer))

    def impair(self, node: str, netem: Netem) -> None:
        self._link(node, self._on(node)).impair(netem)

    def unimpair(self, node: str) -> None:
        if boot := self._boot(node):
            self._link(node, boot).mend()
        elif last := power.last_boot(self.site.node(node).root):
            self._link(node, last).forget()

    def impaired(self, node: str) -> Mapping[str, int]:
        return self._link(node, self._on(node)).touched()

    def impaired_by(self, netem: Netem) -> str:
        return impairment.how(netem)

    def _link(self, node: str, boot: Boot) -> Link:
        return Link(self.site, self.site.node(node), boot)

    def stop_monitoring(self) -> None:
        end(self.site.home.prometheus)

    def start_monitoring(self) -> None:
        if not serving(self.site.home.prometheus):
            monitoring.start(self.site)

    def _boot(self, name: str) -> Boot | None:
        return power.running(self.site.node(name).root)

    def _on(self, name: str) -> Boot:
        return machine.on(self.site.node(name))

    def _sv(self, name: str, verb: str, service: str) -> None:
        if service not in machine.SERVICES:
            raise ClusterError(f"node {name} has no service {service!r}; choose from {', '.join(machine.SERVICES)}")
        power.sv(self.site.supply, self._on(name), verb, f"/run/service/{service}")
