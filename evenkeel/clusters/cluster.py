"""The interface of all cluster providers.

Suites, faults and reports never ask *which* provider they were given; they ask for a capability:

    if Capability.NODE_POWER in cluster.capabilities: ...

A verb without its capability raises `Unsupported`, naming the provider and the reason.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Mapping, Sequence
from enum import StrEnum
from pathlib import Path
from typing import TYPE_CHECKING

import msgspec

from evenkeel.clusters.pressure import CpuUsage
from evenkeel.kube.access import ClusterError as ClusterError

if TYPE_CHECKING:
    from evenkeel.profile import Nodes


CONTROL_PLANE = "control-plane"


class Capability(StrEnum):
    """Something that a provider can break or read in its clusters, beyond the Kubernetes API."""

    NODE_POWER = "node-power"  # cut a node's power and switch it on again
    NODE_SERVICES = "node-services"  # stop and start a node's kubelet and container runtime
    NODE_EXEC = "node-exec"  # run a command in a node, signal its processes
    NODE_CONSOLE = "node-console"  # the same while the node's kubelet or the cluster's API is down
    NODE_LINK = "node-link"  # unplug a node's network cable
    PARTITION = "partition"  # make packets between some nodes and all other machines vanish
    CLOCK = "clock"  # show one process another time of day
    NETEM = "netem"  # delay, lose, corrupt or shape a node's packets
    MONITORING = "monitoring"  # stop and start the Prometheus that watches from beside the cluster
    NODE_DISKS = "node-disks"  # replace a node by a new machine
    LOAD_BALANCER = "load-balancer"  # the balancers in front of the API servers can be looked at and killed


class Unsupported(Exception):
    """The provider can't do this; the text says why and what can."""


class ClusterGoneError(ClusterError):
    """The cluster does not exist any more, so that nothing in it is left to undo."""


class Node(msgspec.Struct, frozen=True, kw_only=True):
    """One machine of the cluster, as its provider sees it; not the Kubernetes Node."""

    name: str
    role: str  # "control-plane" or "worker"
    address: str
    zone: str = ""
    power: str = "on"  # "on" or "off"
    processes: int = 0  # processes alive on the node, 0 when it is off
    provider_id: str = ""  # as its Node has it, where a cloud made it: "aws:///eu-west-1a/i-0abc"


class Balancer(msgspec.Struct, frozen=True, kw_only=True):
    """One machine in front of the API servers."""

    name: str
    address: str  # its own, not the balanced one
    power: str = "on"  # "on" or "off"
    serves: bool = True  # whether its proxy runs


class Completed(msgspec.Struct, frozen=True, kw_only=True):
    """The result of a command run on a node."""

    returncode: int
    stdout: str
    stderr: str


class Direction(StrEnum):
    """The direction in which packets are dropped, as seen from the isolated nodes."""

    BOTH = "both"
    OUT = "out"
    IN = "in"


class Netem(msgspec.Struct, frozen=True, kw_only=True):
    """An impairment of one node's link, both directions."""

    delay_ms: float = 0.0
    jitter_ms: float = 0.0
    loss_percent: float = 0.0
    corrupt_percent: float = 0.0
    rate_kbit: int = 0  # 0: unlimited


class Entrances(msgspec.Struct, frozen=True, kw_only=True):
    """The addresses for clients outside the cluster, as far as its provider knows any. The user may send load to all of
    them."""

    app: str | None = None  # http://host:port of the reference application
    prometheus: str | None = None
    control: str | None = None  # a target that no fault touches: its outages are the measuring machine's own


class Cluster(ABC):
    """A cluster that exists. Verbs are idempotent: switching off what is off is no error."""

    provider: str  # "lab", "kind", "kubeconfig"
    name: str
    kubeconfig: Path  # one file, or several joined as in $KUBECONFIG
    acts_as: str = ""  # whom the context impersonates
    context: str | None = None
    identity: str = ""  # tells it from a later cluster of the same name; empty: not known
    disposable: bool = False  # may be broken without the context being named by hand: made for it
    curve: str = ""  # for probes of its API, see `Tls`
    confined_to: str = ""  # the only namespace that this run reads and changes; empty: the whole cluster
    dry: bool = False  # a dry run: verbs that would change anything to look at something are refused

    @property
    def capabilities(self) -> frozenset[Capability]:
        return frozenset(capability for capability in Capability if not self.why_not(capability))

    @abstractmethod
    def why_not(self, capability: Capability) -> str:
        """Why this cluster lacks the capability, in one sentence; empty when it has it."""

    @abstractmethod
    def nodes(self) -> list[Node]:
        """The provider's nodes; empty where the provider only knows the API."""

    def control_planes(self) -> list[str]:
        """The names of the nodes with a control plane, on or off."""
        return sorted(node.name for node in self.nodes() if node.role == CONTROL_PLANE)

    def is_off(self, node: str) -> bool:
        """Whether this node has no power or is gone, as far as the provider knows."""
        return any(one.name == node and one.power == "off" for one in self.nodes())

    def is_terminated(self, node: str) -> bool:
        """Return whether the provider reports the node's machine as destroyed; False if it reports nothing."""
        return False

    def is_gone(self, node: str) -> bool:
        """Return whether the node's machine has left the cluster for good, so that a rollback can skip it."""
        return False

    def entrances(self) -> Entrances:
        return Entrances()

    def door(self, node_port: int) -> str | None:
        """The URL, without a path, at which a client outside reaches a Service's node port; None where no such way is
        known. Only addresses that load may be sent to."""
        return None

    def provide(self, images: Sequence[str]) -> None:  # noqa: B027 the right thing where a registry is near
        """See to it that nodes can start these images; nothing to do where they are pulled. Raises ClusterError."""

    def scrape(self, namespace: str, addresses: Sequence[str]) -> None:  # noqa: B027 elsewhere it finds pods by itself
        """See to it that Prometheus scrapes /metrics at these addresses (host:port) of a namespace; none: no more."""

    def prometheus_for_pods(self) -> str | None:
        """Where pods ask the provider's own Prometheus; None where it has none."""
        return None

    def cpu_usage(self) -> CpuUsage | None:
        """Return the CPU counters of the machine that all nodes share, or None if there is none or it has none."""
        return None

    @property
    def by_pods(self) -> bool:
        """Whether its nodes are reached by pods, which must be allowed."""
        return False

    def reference(self) -> Mapping[str, str]:
        """How to rebuild this handle in another process: see `evenkeel.clusters.reopen`. JSON-able, no secrets."""
        return {
            "provider": self.provider,
            "kubeconfig": str(self.kubeconfig),
            "context": self.context or "",
            "identity": self.identity,
            **({"as": self.acts_as} if self.acts_as else {}),
            **({"namespace": self.confined_to} if self.confined_to else {}),
        }

    def open_nodes(self, nodes: Sequence[str]) -> None:  # noqa: B027 most ways into nodes are always open
        """Get ready for verbs on these nodes, so that none has to wait for it later. Raises ClusterError."""

    def leave(self) -> None:  # noqa: B027 most leave nothing behind
        """Take away what this process or another put into the cluster to reach its nodes. Raises ClusterError."""

    def ways_into_nodes(self) -> tuple[str, str]:
        """By what its nodes are reached, and by what they are switched, in words; empty where they are not."""
        return "its provider", "its provider"

    def reach_nodes_by(self, given: Nodes) -> None:  # noqa: B027 a provider that has its nodes knows how
        """What the profile says about the way into its nodes, and about their power."""

    def remember(self, reference: Mapping[str, str]) -> None:  # noqa: B027 most know nothing more
        """What `reference` said beside the way to the cluster."""

    # Verbs. Each belongs to one capability.

    def power_off(self, node: str) -> None:
        """Cut the node's power: all its processes are killed at once (NODE_POWER)."""
        raise self._unsupported(Capability.NODE_POWER)

    def power_on(self, node: str) -> None:
        """Boot the node from its disks. Returns when its init runs, not when it is Ready (NODE_POWER)."""
        raise self._unsupported(Capability.NODE_POWER)

    def reboot(self, node: str) -> None:
        self.power_off(node)
        self.power_on(node)

    def boot_id(self, node: str) -> str:
        """Differs after every boot; empty while the node is off (NODE_POWER)."""
        raise self._unsupported(Capability.NODE_POWER)

    def stop_service(self, node: str, service: str) -> None:
        """Stop `kubelet` or `containerd` and keep it stopped (NODE_SERVICES)."""
        raise self._unsupported(Capability.NODE_SERVICES)

    def start_service(self, node: str, service: str) -> None:
        """Does nothing to a node that is off: it starts its services when it is switched on."""
        raise self._unsupported(Capability.NODE_SERVICES)

    def exec(self, node: str, argv: Sequence[str], timeout_s: float = 30.0, *, stdin: str | None = None) -> Completed:
        """Run a command in the node's namespaces, with `stdin` as its standard input (NODE_EXEC)."""
        raise self._unsupported(Capability.NODE_EXEC)

    def kill(self, node: str, process: str, signal: str = "KILL") -> list[int]:
        """Signal the node's processes of exactly this name; returns their pids as the node sees them (NODE_EXEC)."""
        raise self._unsupported(Capability.NODE_EXEC)

    def skew_clock(self, node: str, process: str, seconds: int) -> None:
        """Let the node's processes of exactly this name see a time of day that is off by so many seconds; 0 mends it.
        What is started later sees the right one (CLOCK)."""
        raise self._unsupported(Capability.CLOCK)

    def clock_skew(self, node: str, process: str) -> dict[int, int]:
        """By how many seconds it is off, by pid as the node sees it (CLOCK)."""
        raise self._unsupported(Capability.CLOCK)

    def wipe(self, node: str) -> None:
        """The node is lost for good: off, and everything on its disks gone (NODE_DISKS)."""
        raise self._unsupported(Capability.NODE_DISKS)

    def rebuild(self, node: str) -> None:
        """A new machine of the same name and address, joined as the provider joins nodes. Whatever was on it is gone.
        Of a control-plane node the cluster's etcd must have been told before: the old member removed, a new one added.
        Returns when its kubelet runs, not when it is Ready (NODE_DISKS)."""
        raise self._unsupported(Capability.NODE_DISKS)

    def enrol(self, node: str) -> None:
        """Give a rebuilt node its role as soon as it has registered; given already is fine. A control-plane node
        registers with the API server of its own, so its member of etcd must vote by then (NODE_DISKS)."""
        raise self._unsupported(Capability.NODE_DISKS)

    def link_down(self, node: str) -> None:
        raise self._unsupported(Capability.NODE_LINK)

    def link_up(self, node: str) -> None:
        raise self._unsupported(Capability.NODE_LINK)

    def link_is_up(self, node: str) -> bool:
        """Whether the node's cable is plugged in and the node is on (NODE_LINK)."""
        raise self._unsupported(Capability.NODE_LINK)

    def isolate(self, nodes: Sequence[str], direction: Direction = Direction.BOTH) -> None:
        """Cut these nodes off from every other machine: packets vanish, nothing is refused. Among themselves they go
        on talking. Replaces an earlier isolation (PARTITION)."""
        raise self._unsupported(Capability.PARTITION)

    def rejoin(self) -> None:
        """End the isolation; none there: nothing happens (PARTITION)."""
        raise self._unsupported(Capability.PARTITION)

    def vanished(self) -> int:
        """Packets that the isolation in place has swallowed so far; 0 when there is none (PARTITION)."""
        raise self._unsupported(Capability.PARTITION)

    def balancers(self) -> list[Balancer]:
        """Every balancer, whether it is on or not (LOAD_BALANCER)."""
        raise self._unsupported(Capability.LOAD_BALANCER)

    def balanced_by(self) -> list[str]:
        """Which balancers have the balanced address now: one, but for a moment while it moves (LOAD_BALANCER)."""
        raise self._unsupported(Capability.LOAD_BALANCER)

    def stop_balancer(self, balancer: str, *, whole: bool) -> None:
        """Kill a balancer's proxy, so that it stays dead, or the whole machine (LOAD_BALANCER)."""
        raise self._unsupported(Capability.LOAD_BALANCER)

    def start_balancer(self, balancer: str) -> None:
        """Switch it on and start all that it runs (LOAD_BALANCER)."""
        raise self._unsupported(Capability.LOAD_BALANCER)

    def impair(self, node: str, netem: Netem) -> None:
        """Impair the node's link (NETEM); replaces an earlier impairment."""
        raise self._unsupported(Capability.NETEM)

    def unimpair(self, node: str) -> None:
        """Mend the link; not impaired: nothing happens (NETEM)."""
        raise self._unsupported(Capability.NETEM)

    def impaired(self, node: str) -> Mapping[str, int]:
        """Packets that met the impairment so far, by what became of them; empty when there is none (NETEM)."""
        raise self._unsupported(Capability.NETEM)

    def impaired_by(self, netem: Netem) -> str:
        """By what such an impairment is made, in words: some ways are simulations (NETEM)."""
        raise self._unsupported(Capability.NETEM)

    def stop_monitoring(self) -> None:
        """End the Prometheus beside the cluster at once (MONITORING)."""
        raise self._unsupported(Capability.MONITORING)

    def start_monitoring(self) -> None:
        """Start it again, with what it had stored; returns when its process runs (MONITORING)."""
        raise self._unsupported(Capability.MONITORING)

    def _unsupported(self, capability: Capability) -> Unsupported:
        reason = self.why_not(capability) or f"not supported by {self.provider}"
        return Unsupported(f"{capability} on cluster {self.name!r}: {reason}")
