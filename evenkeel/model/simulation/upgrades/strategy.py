"""Defines the types and helpers that all providers of node upgrades share: `Provider`, `Pool` and `Strategy`."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, ClassVar, NamedTuple, Self

from evenkeel.base.profile.node_pools import NodePool
from evenkeel.base.wording import join_truncated
from evenkeel.kube.quantities import resolve_int_or_percent
from evenkeel.kube.unstructured import mappings, text
from evenkeel.model.scheduling.state import NodeInfo
from evenkeel.model.simulation import cloud
from evenkeel.model.simulation.engine import Process, Simulation
from evenkeel.model.simulation.model import Cluster, Owner, SimulatedPod, Trigger, pods_on
from evenkeel.model.simulation.registry import controller_for
from evenkeel.model.simulation.timeline import Deadline
from evenkeel.model.simulation.timings import FAST_NODE_PROVISIONING_S, NODE_PROVISIONING_S


class Caveat(NamedTuple):
    """Something in an upgrade that is not modelled. It rules out a go, and an `ok` for the services of `owners`."""

    text: str
    owners: frozenset[Owner] = frozenset()


def described_taints(document: Mapping[str, Any], path: str) -> list[str] | None:
    """Return the taints in the output of `aws` or `gcloud`, which write NO_SCHEDULE, as KEY=VALUE:EFFECT."""
    return [
        f"{text(taint, 'key')}={text(taint, 'value')}:{text(taint, 'effect').title().replace('_', '')}"
        for taint in mappings(document, path)
    ] or None


def owner_names(owners: Iterable[Owner]) -> str:
    """Return the first few of the owners' names, sorted, for the text of a caveat."""
    return join_truncated(sorted(owner.reference for owner in owners))


@dataclass(frozen=True, kw_only=True)
class Strategy:
    """How the `nodes` of one pool are replaced, of which `parallel` are drained at a time.

    `name` continues "replaced by". A `deadline` ends a drain that is blocked. `assumed` has a sentence for the settings
    that were not given. Without `node_start_s`, both a fast and a slow start of new nodes are tried.
    """

    pool: str
    name: str
    nodes: tuple[NodeInfo, ...]
    parallel: int = 1
    deadline: Deadline | None = None
    node_start_s: float | None = None
    assumed: tuple[str, ...] = ()
    caveats: tuple[Caveat, ...] = ()
    has_fixed_order: ClassVar[bool] = False

    def run(self, simulation: Simulation) -> Process:
        """Replace the nodes. After a drain that is stuck, go on without its node to find the other problems."""
        raise NotImplementedError

    def with_parallelism(self, parallel: int) -> Self:
        """Return the strategy as it would be if it drained this many nodes at a time."""
        return replace(self, parallel=parallel)

    def other_occasions(self) -> Mapping[str, Strategy]:
        """Return how the provider may also replace these nodes without an upgrade, by the name of the occasion."""
        return {}

    def start_time_s(self, simulation: Simulation) -> float:
        """Return the seconds until a new node is Ready. The sooner it is, the sooner the next drain begins."""
        if self.node_start_s is not None:
            return self.node_start_s
        return FAST_NODE_PROVISIONING_S if simulation.assume_worst() else NODE_PROVISIONING_S

    def in_any_order(self, simulation: Simulation) -> list[NodeInfo]:
        """Return the nodes in an order that differs among the variants of the simulation."""
        simulation.timeline.contested = True
        return simulation.random.sample(self.nodes, len(self.nodes))


@dataclass
class Pool:
    """The Ready nodes of one pool, and what the policy says about it. It records the defaults that are used."""

    name: str
    nodes: tuple[NodeInfo, ...]
    settings: NodePool
    defaults: list[str] = field(default_factory=list)

    @property
    def evictable_pods(self) -> list[SimulatedPod]:
        """The pods that the drains of its nodes evict."""
        return [pod for node in self.nodes for pod in pods_on(node) if controller_for(pod.owner).evictable]

    def setting[T](self, value: T | None, default: T, label: str) -> T:
        """Return `value`, or else the provider's default, which is then recorded under its `label`."""
        if value is not None:
            return value
        self.defaults.append(f"{label} {default}")
        return default

    def count(self, amount: int | str) -> int:
        """Return the number of nodes for a number or a percentage, which all providers round up."""
        return resolve_int_or_percent(int(amount) if str(amount).isdigit() else amount, len(self.nodes), up=True)

    def count_of(self, amount: int | str | None, default: int | str, label: str) -> int:
        """Return the `count` of a `setting`."""
        return self.count(self.setting(amount, default, label))

    def assumed(self, source: str) -> tuple[str, ...]:
        """Return a sentence with the defaults that were used and the document that states them, if there are any."""
        return (f"node pool {self.name} has the defaults {', '.join(self.defaults)} ({source})",) * bool(self.defaults)


@dataclass(frozen=True)
class Provider:
    """A way to replace nodes. Of those for which `pool_of` names a node's pool, the one with the lowest `rank` has it.

    `settings` are the keys of a `NodePool` that it has, and for `strategy` the values, such as `strategy: surge`.
    `read_description` returns the name and settings of a pool from what the provider's CLI prints for it, or None if
    the document is of another provider. It raises `ValueError` for a setting that is invalid.
    """

    rank: int
    pool_of: Callable[[NodeInfo], str | None]
    strategy: Callable[[Pool, Cluster], Strategy]
    settings: tuple[str, ...] = ("node_start_s",)
    read_description: Callable[[Mapping[str, Any]], tuple[str, Mapping[str, Any]] | None] = lambda _: None


def add_node(simulation: Simulation, like: NodeInfo) -> None:
    """Add a Ready node like the given one, and let the unschedulable pods try it."""
    simulation.retry_unschedulable(cloud.provision(simulation, like))


def delete_node(simulation: Simulation, node: NodeInfo) -> None:
    """Delete a drained node. Its DaemonSet pods are left as they are, and stand for those of the new node."""
    simulation.state.remove_node(node)
    for pod in simulation.evictable_pods([node]):  # it came back after its eviction
        simulation.delete(pod, Trigger.NODE_RESTARTED)


def uncordon(simulation: Simulation, node: NodeInfo) -> None:
    """Let the node take pods again, unless it was cordoned before the upgrade."""
    simulation.state.set_cordoned(node, node.node.spec.unschedulable)
    simulation.retry_unschedulable(node)


class Group:
    """Processes that run side by side. `running` counts those that have not ended."""

    def __init__(self, simulation: Simulation) -> None:
        self._simulation = simulation
        self.running = 0

    def start(self, process: Process) -> None:
        """Start a process as an operation."""
        self.running += 1
        self._simulation.start(self._count(process), operation=True)

    def _count(self, process: Process) -> Process:
        yield from process
        self.running -= 1
        self._simulation.notify()


def all_at_once(simulation: Simulation, processes: Sequence[Process]) -> Process:
    """Run the processes concurrently, and wait for all of them."""
    group = Group(simulation)
    for process in processes:
        group.start(process)
    yield lambda: not group.running
