"""The lab's network: one bridge in a namespace of its own, without an uplink. Nothing of it leaves the machine."""

from __future__ import annotations

import subprocess
from collections.abc import Sequence
from pathlib import Path

import msgspec

from evenkeel.lab.artifacts import Artifacts
from evenkeel.lab.layout import FABRIC_ADDRESS, FABRIC_PREFIX, NAME, Machine, Node
from evenkeel.lab.machines.processes import told

BRIDGE = "fabric"
_NAMED = Path("/run/netns")


def path() -> Path:
    return _NAMED / NAME


def exists() -> bool:
    return path().exists()


def create(nodes: Sequence[Node]) -> None:
    """Make the namespace with its bridge, which answers on FABRIC_ADDRESS and knows the way to the nodes' pods."""
    told(["ip", "netns", "add", NAME])
    batch(
        "link set lo up",
        f"link add {BRIDGE} type bridge forward_delay 0 stp_state 0",
        f"address add {FABRIC_ADDRESS}/{FABRIC_PREFIX} dev {BRIDGE}",
        f"link set {BRIDGE} up",
        *(f"route add {node.pod_cidr} via {node.address}" for node in nodes),
    )


def plug_in(machine: Machine, init_pid: int, boot: int) -> None:
    """Lay a cable from the bridge to a booting machine, where it appears as eth0.

    The name of the bridge's end carries the boot's number: the kernel takes an ended machine's cable away only some
    time later, and the next boot must not wait for that. The MAC address stays the same, so neighbours need not learn.
    """
    port = port_name(machine, boot)
    mac = "02:00:" + ":".join(f"{int(part):02x}" for part in machine.address.split("."))
    batch(
        f"link add {port} type veth peer name eth0 address {mac} netns {init_pid}",
        f"link set {port} master {BRIDGE} up",
    )


def port_name(machine: Machine, boot: int | str = "*") -> str:
    """The bridge's end of a machine's cable, at most 15 characters; for whichever boot as netfilter's rules take it."""
    return f"{machine.name}.{boot}"


def has(device: str, *condition: str) -> bool:
    """Whether the fabric's namespace has a network device of this name; with the condition "up": one that is up."""
    argv = ["ip", "-n", NAME, "-o", "link", "show", "dev", device, *condition]
    return bool(subprocess.run(argv, capture_output=True, check=False).stdout)


def destroy() -> None:
    """Remove the namespace and, when it was the last named one, the mount that `ip netns` keeps for them."""
    if exists():
        told(["ip", "netns", "delete", NAME])
    # Asked of the kernel: a directory bound over itself looks like no mount to os.path.ismount.
    mounted = any(line.split()[1] == str(_NAMED) for line in Path("/proc/mounts").read_text().splitlines())
    if mounted and not any(_NAMED.iterdir()):
        subprocess.run(["umount", _NAMED], check=False, capture_output=True)
        try:
            _NAMED.rmdir()
        except OSError:
            return


def batch(*commands: str) -> None:
    """Run `ip` commands inside the fabric's namespace, all in one process; stops at the first that fails."""
    told(["ip", "-n", NAME, "-batch", "-"], stdin="\n".join(commands) + "\n")


def counters(supply: Artifacts, table: str) -> dict[str, int]:
    """Packets by the name of each counter in one of the bridge's tables; empty when there is no such table."""
    # As words and not on standard input, where `-j` wants JSON, and passes over anything else without a word.
    listed = msgspec.json.decode(_nft(supply, "-j", "list", "counters"))["nftables"]
    found = [one["counter"] for one in listed if "counter" in one]
    return {counter["name"]: counter["packets"] for counter in found if counter["table"] == table}


def replace_table(supply: Artifacts, table: str, rules: str = "") -> None:
    """Give one of the bridge's tables these rules in one transaction; without any it is taken away."""
    made = f"table bridge {table} {{\n{rules}}}\n" if rules else ""
    _nft(supply, "-f", "-", script=f"add table bridge {table}\ndelete table bridge {table}\n{made}")


def _nft(supply: Artifacts, *arguments: str, script: str = "") -> str:
    argv = ["nsenter", f"--net={path()}", "--", str(supply.programs["nft"]), *arguments]
    return told(argv, env=supply.environment(), stdin=script)
