"""The lab's network: one bridge in its own network namespace, without an uplink."""

from __future__ import annotations

import subprocess
from collections.abc import Sequence
from pathlib import Path

import msgspec

from evenkeel.lab.artifacts import Artifacts
from evenkeel.lab.layout import FABRIC_ADDRESS, FABRIC_PREFIX, NAME, LabNode, Machine
from evenkeel.lab.machines.processes import run_on_host

BRIDGE = "fabric"
_NETNS_DIRECTORY = Path("/run/netns")


def path() -> Path:
    """Return the path of the bridge's network namespace."""
    return _NETNS_DIRECTORY / NAME


def exists() -> bool:
    """Return whether the bridge's network namespace exists."""
    return path().exists()


def create(nodes: Sequence[LabNode]) -> None:
    """Create the namespace, its bridge with `FABRIC_ADDRESS`, and routes to the nodes' pod CIDRs."""
    run_on_host(["ip", "netns", "add", NAME])
    batch(
        "link set lo up",
        f"link add {BRIDGE} type bridge forward_delay 0 stp_state 0",
        f"address add {FABRIC_ADDRESS}/{FABRIC_PREFIX} dev {BRIDGE}",
        f"link set {BRIDGE} up",
        *(f"route add {node.pod_cidr} via {node.address}" for node in nodes),
    )


def connect(machine: Machine, init_pid: int, boot: int) -> None:
    """Connect a booting machine to the bridge with a veth pair, whose end in the machine is eth0.

    The bridge port's name contains the boot number, because the kernel deletes the previous boot's pair with a delay.
    The MAC address never changes, so neighbours' ARP entries stay valid.
    """
    port = port_name(machine, boot)
    mac = "02:00:" + ":".join(f"{int(part):02x}" for part in machine.address.split("."))
    batch(
        f"link add {port} type veth peer name eth0 address {mac} netns {init_pid}",
        f"link set {port} master {BRIDGE} up",
    )


def port_name(machine: Machine, boot: int | str = "*") -> str:
    """Return the name of a machine's bridge port, at most 15 characters. The default is an nftables wildcard."""
    return f"{machine.name}.{boot}"


def has_device(device: str, *condition: str) -> bool:
    """Return whether the bridge's namespace has this network device, and with the condition "up" whether it is up."""
    argv = ["ip", "-n", NAME, "-o", "link", "show", "dev", device, *condition]
    return bool(subprocess.run(argv, capture_output=True, check=False).stdout)


def destroy() -> None:
    """Remove the namespace and, when it was the last named one, the mount that `ip netns` keeps for them."""
    if exists():
        run_on_host(["ip", "netns", "delete", NAME])
    # os.path.ismount does not recognise a directory that is bind-mounted over itself.
    mounted = any(line.split()[1] == str(_NETNS_DIRECTORY) for line in Path("/proc/mounts").read_text().splitlines())
    if mounted and not any(_NETNS_DIRECTORY.iterdir()):
        subprocess.run(["umount", _NETNS_DIRECTORY], check=False, capture_output=True)
        try:
            _NETNS_DIRECTORY.rmdir()
        except OSError:
            return


def batch(*commands: str) -> None:
    """Run `ip` commands inside the fabric's namespace, all in one process; stops at the first that fails."""
    run_on_host(["ip", "-n", NAME, "-batch", "-"], stdin="\n".join(commands) + "\n")


def counters(artifacts: Artifacts, table: str) -> dict[str, int]:
    """Return the packet count of each named counter in one of the bridge's nftables tables; empty without the table."""
    # The command is passed as arguments: with `-j`, nft expects JSON on standard input and silently ignores anything
    # else.
    listed = msgspec.json.decode(_nft(artifacts, "-j", "list", "counters"))["nftables"]
    all_counters = [entry["counter"] for entry in listed if "counter" in entry]
    return {counter["name"]: counter["packets"] for counter in all_counters if counter["table"] == table}


def replace_table(artifacts: Artifacts, table: str, rules: str = "") -> None:
    """Atomically replace the rules of one of the bridge's nftables tables. Without rules, the table is deleted."""
    definition = f"table bridge {table} {{\n{rules}}}\n" if rules else ""
    _nft(artifacts, "-f", "-", script=f"add table bridge {table}\ndelete table bridge {table}\n{definition}")


def _nft(artifacts: Artifacts, *arguments: str, script: str = "") -> str:
    argv = ["nsenter", f"--net={path()}", "--", str(artifacts.programs["nft"]), *arguments]
    return run_on_host(argv, env=artifacts.environment(), stdin=script)
