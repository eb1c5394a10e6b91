"""Impairs the network link of one node in both directions with delay, loss, corruption and a rate limit.

netem does all of this if the kernel has it. Otherwise nftables on the bridge drops random packets, a token bucket (tbf)
at each end limits the rate, and `link_simulator` adds delay, jitter and corruption in user space.
"""

from __future__ import annotations

import functools
import subprocess
import sys
from collections import Counter
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import msgspec

from evenkeel.kube.clusters.cluster import Netem
from evenkeel.lab import templates
from evenkeel.lab.layout import LabNode
from evenkeel.lab.machines import fabric
from evenkeel.lab.machines.power import Boot
from evenkeel.lab.machines.processes import run_on_host, start_daemon, stop_daemon
from evenkeel.lab.network import link_simulator
from evenkeel.lab.spec import LabSpec

_BURST_BYTES = 1600  # one frame, as on a slow link: a larger bucket lets light traffic through at full speed
_QUEUE_MS = 300  # packets that would queue longer are dropped, as in a router's short buffer
_PROJECT = Path(__file__).parents[3]
_COUNTS_FILE = "counts"  # the file to which the link simulator writes its counters


@functools.cache
def netem_available() -> bool:
    """Return whether the kernel has netem, by trying it on the loopback interface of a temporary namespace."""
    probe = ["unshare", "--net", "tc", "qdisc", "add", "dev", "lo", "root", "netem", "delay", "1ms"]
    return subprocess.run(probe, capture_output=True, check=False).returncode == 0


def describe(netem: Netem) -> str:
    """Return a description, for reports, of the mechanisms that implement this impairment on this machine."""
    if netem_available():
        return "the kernel's netem"
    mechanisms = {
        "netfilter's random numbers": netem.loss_percent,
        "a token bucket": netem.rate_kbit,
        "a simulated link in user space": _needs_simulator(netem),
    }
    return ", ".join(mechanism for mechanism, used in mechanisms.items() if used) or "nothing"


def _needs_simulator(netem: Netem) -> bool:
    return bool(netem.delay_ms or netem.jitter_ms or netem.corrupt_percent)


def netem_arguments(netem: Netem) -> list[str]:
    """Return the arguments that follow `netem` in the tc command."""
    arguments: list[str] = []
    if netem.delay_ms:
        arguments += ["delay", f"{netem.delay_ms}ms"] + ([f"{netem.jitter_ms}ms"] if netem.jitter_ms else [])
    if netem.loss_percent:
        arguments += ["loss", f"{netem.loss_percent}%"]
    if netem.corrupt_percent:
        arguments += ["corrupt", f"{netem.corrupt_percent}%"]
    if netem.rate_kbit:
        arguments += ["rate", f"{netem.rate_kbit}kbit"]
    return arguments


def loss_rules(node: LabNode, percent: float) -> str:
    """Return the nftables rules that drop `percent` of a node's packets."""
    return templates.text("loss.nft", port=fabric.port_name(node), loss_per_10000=round(percent * 100))


class Link:
    """The network link of a node during one boot."""

    def __init__(self, spec: LabSpec, node: LabNode, boot: Boot) -> None:
        self._node = node
        self._artifacts = spec.artifacts
        self._home = spec.home.link_simulators / node.name
        self._table = f"evenkeel_impairment_{node.ordinal}"
        self._port = fabric.port_name(node, boot.number)
        # The veth pair that leads through the link simulator. A partition's rules match these names too.
        self._inner = f"{self._port}i"
        self._outer = f"{self._port}o"
        self._ends = ((fabric.path(), self._port), (Path(f"/proc/{boot.init.pid}/ns/net"), "eth0"))

    def impair(self, netem: Netem) -> None:
        """Impair the link, replacing any earlier impairment.

        Raises:
            ClusterError: A command fails.
        """
        self.clear()
        if netem_available():
            self._tc_at_both_ends("replace", "netem", *netem_arguments(netem))
            return
        if netem.loss_percent:
            fabric.replace_table(self._artifacts, self._table, loss_rules(self._node, netem.loss_percent))
        if netem.rate_kbit:
            rate = f"{netem.rate_kbit}kbit"
            self._tc_at_both_ends(
                "replace", "tbf", "rate", rate, "burst", f"{_BURST_BYTES}b", "latency", f"{_QUEUE_MS}ms"
            )
        if _needs_simulator(netem):
            self._insert_simulator(netem)

    def clear(self) -> None:
        """Remove the impairment, if there is one."""
        if self._qdiscs():
            self._tc_at_both_ends("delete")
        if fabric.has_device(self._outer):  # a simulator is inserted, so put the node's own port back on the bridge
            fabric.batch(f"link set {self._outer} nomaster", f"link set {self._port} master {fabric.BRIDGE}")
        self.clean_up_host()

    def clean_up_host(self) -> None:
        """Remove what outlives a powered-off node: the bridge's rules, the veth pair and the simulator's process."""
        fabric.replace_table(self._artifacts, self._table)
        stop_daemon(self._home)
        (self._home / _COUNTS_FILE).unlink(missing_ok=True)
        if fabric.has_device(self._outer):
            fabric.batch(f"link delete {self._outer}")

    def packet_counters(self) -> Mapping[str, int]:
        """Return the impairment's packet counts by outcome, or an empty mapping without an impairment."""
        counters = Counter(fabric.counters(self._artifacts, self._table))
        for qdisc in self._qdiscs():
            counters.update(sent=qdisc["packets"], dropped=qdisc["drops"], **{"held back": qdisc["overlimits"]})
        if (self._home / _COUNTS_FILE).exists():
            counters.update(msgspec.json.decode((self._home / _COUNTS_FILE).read_bytes(), type=dict[str, int]))
        return dict(counters)

    def _qdiscs(self) -> list[dict[str, Any]]:
        """Return the impairment's qdiscs with their counters."""
        outputs = [
            self._tc(namespace, "-s", "-j", "qdisc", "show", "dev", device, "root") for namespace, device in self._ends
        ]
        listed = [qdisc for output in outputs if output.strip() for qdisc in msgspec.json.decode(output)]
        return [qdisc for qdisc in listed if qdisc.get("kind") in ("netem", "tbf")]

    def _tc_at_both_ends(self, verb: str, *arguments: str) -> None:
        for namespace, device in self._ends:
            self._tc(namespace, "qdisc", verb, "dev", device, "root", *arguments)

    def _tc(self, namespace: Path, *arguments: str) -> str:
        return run_on_host(["nsenter", f"--net={namespace}", "--", "tc", *arguments])

    def _insert_simulator(self, netem: Netem) -> None:
        """Insert the link simulator between the node's link and the bridge, invisibly to the node.

        A new veth pair (`_inner` and `_outer`) is created, and `_outer` replaces the node's port on the bridge. The
        simulator copies frames between the node's port and `_inner`.
        """
        fabric.batch(
            f"link add name {self._inner} type veth peer name {self._outer}",
            f"link set {self._inner} up",
            f"link set {self._outer} up",
        )
        nsenter = ["nsenter", f"--net={fabric.path()}", "--"]
        # Both interfaces are off the bridge but in its namespace, and must not answer ARP requests for its address.
        arp_settings = " ".join(f"/proc/sys/net/ipv4/conf/{name}/arp_ignore" for name in (self._port, self._inner))
        run_on_host([*nsenter, "sh", "-c", f"for file in {arp_settings}; do echo 8 > $file; done"])
        impairment = link_simulator.Impairment(
            delay_s=netem.delay_ms / 1000, jitter_s=netem.jitter_ms / 1000, corrupt=netem.corrupt_percent / 100
        )
        simulator_argv = [
            sys.executable,
            "-m",
            link_simulator.__name__,
            self._port,
            self._inner,
            str(self._home / _COUNTS_FILE),
        ]
        env = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "PYTHONPATH": str(_PROJECT)}
        start_daemon(
            self._home,
            [*nsenter, *simulator_argv, msgspec.json.encode(impairment).decode()],
            env,
            ready_file=_COUNTS_FILE,
            timeout_s=10,
        )
        fabric.batch(f"link set {self._port} nomaster", f"link set {self._outer} master {fabric.BRIDGE}")
