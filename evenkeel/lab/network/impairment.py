"""Impairs the network link of one node: delay, loss, corruption and rate, in both directions.

Where the kernel has netem it does all of that. Where it has not, what is asked for is put together: loss by netfilter's
random numbers on the bridge, rate by a token bucket (tbf) at either end, both the kernel's own; delay, jitter and
corruption by `bad_cable`, which is a simulation in user space and is the only way that costs what it costs.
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

from evenkeel.clusters.cluster import Netem
from evenkeel.lab import templates
from evenkeel.lab.layout import Node
from evenkeel.lab.machines import fabric
from evenkeel.lab.machines.power import Boot
from evenkeel.lab.machines.processes import end, serve, told
from evenkeel.lab.network import bad_cable
from evenkeel.lab.site import Site

_BURST_BYTES = 16_000  # more than one large frame, little enough that a second's average is the rate
_QUEUE_MS = 300  # what waits longer at a slow link is dropped, as a router's short buffer does
_PROJECT = Path(__file__).parents[3]
_COUNTS = "counts"  # the file in which a bad cable says what it did


@functools.cache
def netem_available() -> bool:
    """Whether this kernel has netem; asked by trying it on a throw-away namespace's loopback."""
    probe = ["unshare", "--net", "tc", "qdisc", "add", "dev", "lo", "root", "netem", "delay", "1ms"]
    return subprocess.run(probe, capture_output=True, check=False).returncode == 0


def how(netem: Netem) -> str:
    """By what an impairment would be made here, for the reports."""
    if netem_available():
        return "the kernel's netem"
    ways = {
        "netfilter's random numbers": netem.loss_percent,
        "a token bucket": netem.rate_kbit,
        "a simulated cable in user space": _needs_cable(netem),
    }
    return ", ".join(way for way, wanted in ways.items() if wanted) or "nothing"


def _needs_cable(netem: Netem) -> bool:
    return bool(netem.delay_ms or netem.jitter_ms or netem.corrupt_percent)


def netem_words(netem: Netem) -> list[str]:
    """The words after `netem` on tc's command line."""
    words: list[str] = []
    if netem.delay_ms:
        words += ["delay", f"{netem.delay_ms}ms"] + ([f"{netem.jitter_ms}ms"] if netem.jitter_ms else [])
    if netem.loss_percent:
        words += ["loss", f"{netem.loss_percent}%"]
    if netem.corrupt_percent:
        words += ["corrupt", f"{netem.corrupt_percent}%"]
    if netem.rate_kbit:
        words += ["rate", f"{netem.rate_kbit}kbit"]
    return words


def loss_rules(node: Node, percent: float) -> str:
    """What nft is told for a loss."""
    return templates.text("loss.nft", cable=fabric.port_name(node), chosen=round(percent * 100))


class Link:
    """A node's cable at one boot."""

    def __init__(self, site: Site, node: Node, boot: Boot) -> None:
        self._node, self._supply = node, site.supply
        self._home = site.home.cables / node.name  # of the process that simulates a bad one
        self._table = f"evenkeel_impairment_{node.ordinal}"
        self._port = fabric.port_name(node, boot.number)
        # Both ends of the detour through a bad cable; a partition's rules know them for the node's, too.
        self._inner, self._outer = f"{self._port}i", f"{self._port}o"
        self._ends = ((fabric.path(), self._port), (Path(f"/proc/{boot.init.pid}/ns/net"), "eth0"))

    def impair(self, netem: Netem) -> None:
        """Replaces an earlier impairment. Raises ClusterError."""
        self.mend()
        if netem_available():
            self._at_both_ends("replace", "netem", *netem_words(netem))
            return
        if netem.loss_percent:
            fabric.replace_table(self._supply, self._table, loss_rules(self._node, netem.loss_percent))
        if netem.rate_kbit:
            rate, burst, wait = f"{netem.rate_kbit}kbit", f"{_BURST_BYTES}b", f"{_QUEUE_MS}ms"
            self._at_both_ends("replace", "tbf", "rate", rate, "burst", burst, "latency", wait)
        if _needs_cable(netem):
            self._insert(netem)

    def mend(self) -> None:
        """Take an impairment away; none there: nothing happens."""
        if self._qdiscs():
            self._at_both_ends("delete")
        if fabric.has(self._outer):
            fabric.batch(f"link set {self._outer} nomaster", f"link set {self._port} master {fabric.BRIDGE}")
        self.forget()

    def forget(self) -> None:
        """Take away what outlives a node without power: rules on the bridge, the detour and the cable's process."""
        fabric.replace_table(self._supply, self._table)
        end(self._home)
        (self._home / _COUNTS).unlink(missing_ok=True)
        if fabric.has(self._outer):
            fabric.batch(f"link delete {self._outer}")

    def touched(self) -> Mapping[str, int]:
        """How many packets met the impairment so far, by what became of them; empty when there is none."""
        found = Counter(fabric.counters(self._supply, self._table))
        for qdisc in self._qdiscs():
            found.update(sent=qdisc["packets"], dropped=qdisc["drops"], **{"held back": qdisc["overlimits"]})
        if (self._home / _COUNTS).exists():
            found.update(msgspec.json.decode((self._home / _COUNTS).read_bytes(), type=dict[str, int]))
        return dict(found)

    def _qdiscs(self) -> list[dict[str, Any]]:
        """Those of the impairment, with their counters."""
        said = [self._tc(net, "-s", "-j", "qdisc", "show", "dev", device, "root") for net, device in self._ends]
        listed = [qdisc for one in said if one.strip() for qdisc in msgspec.json.decode(one)]
        return [qdisc for qdisc in listed if qdisc.get("kind") in ("netem", "tbf")]

    def _at_both_ends(self, verb: str, *words: str) -> None:
        for net, device in self._ends:
            self._tc(net, "qdisc", verb, "dev", device, "root", *words)

    def _tc(self, net: Path, *words: str) -> str:
        return told(["nsenter", f"--net={net}", "--", "tc", *words])

    def _insert(self, netem: Netem) -> None:
        """Take the node's cable off the bridge and put the bad one between. The node sees nothing of it."""
        fabric.batch(
            f"link add name {self._inner} type veth peer name {self._outer}",
            f"link set {self._inner} up",
            f"link set {self._outer} up",
        )
        enter = ["nsenter", f"--net={fabric.path()}", "--"]
        # Both ends are off the bridge, yet in the namespace of its address: it must not answer for that address there.
        quiet = " ".join(f"/proc/sys/net/ipv4/conf/{name}/arp_ignore" for name in (self._port, self._inner))
        told([*enter, "sh", "-c", f"for file in {quiet}; do echo 8 > $file; done"])
        line = bad_cable.Line(
            delay_s=netem.delay_ms / 1000, jitter_s=netem.jitter_ms / 1000, corrupt=netem.corrupt_percent / 100
        )
        cable = [sys.executable, "-m", bad_cable.__name__, self._port, self._inner, str(self._home / _COUNTS)]
        env = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "PYTHONPATH": str(_PROJECT)}
        serve(self._home, [*enter, *cable, msgspec.json.encode(line).decode()], env, ready=_COUNTS, within_s=10)
        fabric.batch(f"link set {self._port} nomaster", f"link set {self._outer} master {fabric.BRIDGE}")
