"""Implements the `Cluster` interface for a running lab."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from evenkeel.artifacts.tools import architecture
from evenkeel.kube.clusters import pressure
from evenkeel.kube.clusters.cluster import (
    Balancer,
    Capability,
    Cluster,
    ClusterError,
    ClusterGoneError,
    CommandResult,
    Direction,
    ExternalUrls,
    Netem,
    ProviderNode,
    local_api_probe_interval_s,
)
from evenkeel.kube.clusters.kubeconfig import KubeconfigCluster
from evenkeel.kube.clusters.nodes import clock, processes, timer
from evenkeel.kube.clusters.nodes.machine import Machine
from evenkeel.kube.clusters.nodes.shells.shell import Shell
from evenkeel.lab import image_import, kubeadm, layout, monitoring, rebuild
from evenkeel.lab import state as states
from evenkeel.lab.artifacts.extras import catalogue
from evenkeel.lab.machines import cgroups, fabric, power
from evenkeel.lab.machines import node as machine
from evenkeel.lab.machines.power import Boot
from evenkeel.lab.machines.processes import running_daemon, stop_daemon
from evenkeel.lab.network import balancers, impairment, partition
from evenkeel.lab.network.impairment import Link
from evenkeel.lab.spec import LabSpec


class _NamespaceShell(Shell):
    """A shell that enters a node's namespaces directly, so it needs neither the node's network nor the API."""

    description = "their namespaces"

    def __init__(self, lab: Lab) -> None:
        self._lab = lab

    def run(self, node: ProviderNode, script: str, timeout_s: float = 30.0) -> CommandResult:
        return self._lab.exec(node.name, ["sh", "-c", script], timeout_s)


class Lab(Cluster):
    """A running lab. Each method reads the nodes' state again, so several processes may use it."""

    provider = "lab"
    name = layout.NAME
    disposable = True
    tls_curve = "prime256v1"  # a handshake with P-384, which some machines prefer, costs 20 times as much

    def __init__(self, spec: LabSpec) -> None:
        self.spec = spec
        self._timers: dict[str, set[str]] = {}  # those that this handle has started, by node
        self.kubeconfig = spec.home.kubeconfig
        self.kubernetes = spec.artifacts.kubernetes
        self.timings = spec.topology.timings
        self.api_probe_interval_s = local_api_probe_interval_s()
        self.identity = KubeconfigCluster.open(self.kubeconfig, None).identity

    @classmethod
    def open(cls) -> Lab:
        """Return the lab that is running on this machine.

        Raises:
            ClusterGoneError: There is no lab.
            ClusterError: The lab has a state file, but is not running.
        """
        home = states.home()
        spec = states.load(home)
        if spec and running_daemon(home.host_proxy):
            return cls(spec)
        error = ClusterError if home.state.exists() else ClusterGoneError
        raise error("no lab is up on this machine; start one with `evenkeel lab up`")

    def unsupported_reason(self, capability: Capability) -> str:
        if capability is Capability.CLOCK and architecture() != "amd64":
            return f"changing a process's clock works on amd64 only, this machine is {architecture()}"
        return ""

    def nodes(self) -> list[ProviderNode]:
        powered_on = {node.name for node in self.spec.nodes if self._boot(node.name)}
        return [
            ProviderNode(
                name=node.name,
                role=node.role,
                address=node.address,
                zone=node.zone,
                power="on" if node.name in powered_on else "off",
                processes=len(cgroups.members(node.name, thorough=False)) if node.name in powered_on else 0,
            )
            for node in self.spec.nodes
        ]

    def external_urls(self) -> ExternalUrls:
        return ExternalUrls(
            app=f"http://127.0.0.1:{layout.HOST_APP_PORT}",
            prometheus=monitoring.URL,
            control=f"http://127.0.0.1:{layout.HOST_CONTROL_PORT}/alive",
        )

    def node_port_url(self, node_port: int) -> str | None:
        host_ports = dict(zip(layout.FORWARDED_NODE_PORTS, layout.HOST_NODE_PORTS, strict=True))
        return f"http://127.0.0.1:{host_ports[node_port]}" if node_port in host_ports else None

    def load_images(self, images: Sequence[str]) -> None:
        extra = [image for image in dict.fromkeys(images) if image not in self.spec.artifacts.images.values()]
        image_import.load_images(self.spec, [catalogue.find(image) for image in extra], lambda _: None)

    def in_cluster_prometheus_url(self) -> str:
        return f"http://{layout.FABRIC_ADDRESS}:9090"

    def set_scrape_targets(self, namespace: str, addresses: Sequence[str]) -> None:
        monitoring.set_scrape_targets(self.spec.home, namespace, addresses)

    def cpu_usage(self) -> pressure.CpuUsage | None:
        try:
            counters = pressure.STAT_FILE.read_text() + pressure.CPU_PRESSURE_FILE.read_text()
            return pressure.usage(counters, {"lab": cgroups.cpu_s()}, pressure.KERNEL_OVERHEAD)
        except OSError:  # the kernel has no such counters
            return None

    def power_off(self, node: str) -> None:
        power.switch_off(self.spec.node(node).root)

    def power_on(self, node: str) -> None:
        machine.power_on(self.spec, self.spec.node(node))

    def boot_id(self, node: str) -> str:
        boot = self._boot(node)
        return boot.id if boot else ""

    def wipe(self, node: str) -> None:
        rebuild.wipe(self.spec.node(node))

    def rebuild(self, node: str) -> None:
        rebuild.rebuild(self.spec, self.spec.node(node))

    def assign_role(self, node: str) -> None:
        if self.spec.node(node).is_control_plane:
            kubeadm.mark_control_plane(self._require_boot(node))

    def stop_service(self, node: str, service: str) -> None:
        self._control_service(node, "force-stop", service)

    def start_service(self, node: str, service: str) -> None:
        if not self.is_off(node):
            self._control_service(node, "start", service)

    def exec(
        self, node: str, argv: Sequence[str], timeout_s: float = 30.0, *, stdin: str | None = None
    ) -> CommandResult:
        return machine.run(self._require_boot(node), argv, timeout_s=timeout_s, stdin=stdin)

    def exec_argv(self, node: str, argv: Sequence[str]) -> list[str]:
        """Return the host command line that runs `argv` on the node with the caller's terminal."""
        return machine.command_line(self._require_boot(node), argv)

    def change_node(self, node: str, fault: str, script: str, rollback_script: str) -> None:
        """Run `script` on the node, after starting a timer there that runs `rollback_script` if nobody else does."""
        timer.start(self._machine(node), fault, rollback_script)
        self._timers.setdefault(node, set()).add(fault)
        self._machine(node).check_output(script)

    def restore_node(self, node: str, fault: str, rollback_script: str) -> None:
        timer.roll_back(self._machine(node), fault, rollback_script, lambda _: None, self.is_off)

    def renew_timers(self, node: str) -> None:
        if node in self._timers:
            self._machine(node).check_output(timer.renewal_script(sorted(self._timers[node])))

    def kill(self, node: str, process: str, signal: str = "KILL") -> list[int]:
        return processes.kill(self._machine(node), process, signal)

    def skew_clock(self, node: str, process: str, seconds: int) -> None:
        clock.skew(self._machine(node), process, seconds)

    def clock_skew(self, node: str, process: str) -> dict[int, int]:
        return clock.read_offsets(self._machine(node), process)

    def _machine(self, name: str) -> Machine:
        node = self.spec.node(name)
        return Machine(ProviderNode(name=name, role=node.role, address=node.address), _NamespaceShell(self))

    def link_down(self, node: str) -> None:
        fabric.batch(f"link set {self._port(node, self._require_boot(node))} down")

    def link_up(self, node: str) -> None:
        if boot := self._boot(node):
            fabric.batch(f"link set {self._port(node, boot)} up")

    def link_is_up(self, node: str) -> bool:
        boot = self._boot(node)
        return boot is not None and fabric.has_device(self._port(node, boot), "up")

    def _port(self, node: str, boot: Boot) -> str:
        return fabric.port_name(self.spec.node(node), boot.number)

    def isolate(self, nodes: Sequence[str], direction: Direction = Direction.BOTH) -> None:
        rules = partition.rules([self.spec.node(name) for name in nodes], direction)
        fabric.replace_table(self.spec.artifacts, partition.TABLE, rules)

    def rejoin(self) -> None:
        fabric.replace_table(self.spec.artifacts, partition.TABLE)

    def dropped_packets(self) -> int:
        return fabric.counters(self.spec.artifacts, partition.TABLE).get("vanished", 0)

    def balancers(self) -> list[Balancer]:
        return [balancers.read_status(self.spec, balancer) for balancer in self.spec.balancers]

    def active_balancers(self) -> list[str]:
        return [balancer.name for balancer in self.spec.balancers if balancers.holds_virtual_ip(balancer)]

    def stop_balancer(self, balancer: str, *, whole: bool) -> None:
        if whole:
            power.switch_off(self.spec.balancer(balancer).root)
        else:
            balancers.kill_proxy(self.spec, self.spec.balancer(balancer))

    def start_balancer(self, balancer: str) -> None:
        balancers.start(self.spec, self.spec.balancer(balancer))

    def impair(self, node: str, netem: Netem) -> None:
        self._link(node, self._require_boot(node)).impair(netem)

    def unimpair(self, node: str) -> None:
        """Remove the impairment of the node's link. If the node is off, remove what it has left on the host."""
        if boot := self._boot(node):
            self._link(node, boot).clear()
        elif last := power.last_boot(self.spec.node(node).root):
            self._link(node, last).clean_up_host()

    def impairment_counters(self, node: str) -> Mapping[str, int]:
        return self._link(node, self._require_boot(node)).packet_counters()

    def describe_impairment(self, netem: Netem) -> str:
        return impairment.describe(netem)

    def _link(self, node: str, boot: Boot) -> Link:
        return Link(self.spec, self.spec.node(node), boot)

    def stop_monitoring(self) -> None:
        stop_daemon(self.spec.home.prometheus)

    def start_monitoring(self) -> None:
        if not running_daemon(self.spec.home.prometheus):
            monitoring.start(self.spec)

    def _boot(self, name: str) -> Boot | None:
        return power.current_boot(self.spec.node(name).root)

    def _require_boot(self, name: str) -> Boot:
        return machine.require_boot(self.spec.node(name))

    def _control_service(self, name: str, verb: str, service: str) -> None:
        if service not in machine.SERVICES:
            raise ClusterError(f"node {name} has no service {service!r}; choose from {', '.join(machine.SERVICES)}")
        power.control_service(self.spec.artifacts, self._require_boot(name), verb, f"/run/service/{service}")
