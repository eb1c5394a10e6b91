"""Chooses the disruptions of a rehearsal."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from itertools import chain, zip_longest

from evenkeel.audit.rehearsal import DEFAULT_LIMIT
from evenkeel.audit.rehearsal.api import RehearsalError
from evenkeel.audit.rehearsal.copying import workload_reference
from evenkeel.audit.rehearsal.outcome import RehearsedDisruption
from evenkeel.audit.rehearsal.scenarios.rollout import Restartable, rolls_out
from evenkeel.base.result.matrix import Effect, Matrix, Scenario
from evenkeel.base.wording import did_you_mean, join_truncated
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.operations import KarpenterNodePool
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.workload import DaemonSet, Deployment, StatefulSet
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.scheduling.state import NodeInfo
from evenkeel.model.simulation import cloud
from evenkeel.model.simulation.builders.reading import list_if_readable
from evenkeel.model.simulation.upgrades import pools

SCENARIOS = (
    *(Scenario.DRAIN, Scenario.NODE, Scenario.ZONE, Scenario.ROLLOUT),
    *(Scenario.SPOT, Scenario.POD, Scenario.UPGRADE),
)
"""The scenarios that can be rehearsed. The copy can't lose its control plane, and has no load balancer."""
MAX_NODES_TO_UPGRADE = 20  # unless the scenario is requested; each node takes seconds


@dataclass(frozen=True)
class Selection:
    """The disruptions that the user asked for. An entry of `drains` or `nodes` may name several nodes: `a,b`.

    `limit` bounds the disruptions that are chosen for `scenarios`, or for all scenarios if nothing is selected. With 0,
    every target is rehearsed.
    """

    drains: Sequence[str] = ()
    nodes: Sequence[str] = ()
    zones: Sequence[str] = ()
    rollouts: Sequence[str] = ()  # NAMESPACE/NAME
    pods: Sequence[str] = ()  # NAMESPACE/NAME
    scenarios: Sequence[Scenario] = ()
    skipped: Collection[Scenario] = ()  # those for which a program is missing
    limit: int = DEFAULT_LIMIT

    @property
    def chosen_scenarios(self) -> Sequence[Scenario]:
        """The scenarios whose targets Evenkeel chooses."""
        names_any = self.drains or self.nodes or self.zones or self.rollouts or self.pods
        wanted = self.scenarios or (() if names_any else SCENARIOS)
        return [scenario for scenario in dict.fromkeys(wanted) if scenario not in self.skipped]


@dataclass(frozen=True)
class Plan:
    """The disruptions to rehearse, in order, and the number of others that the limit left out."""

    disruptions: Sequence[RehearsedDisruption]
    omitted: int = 0


def make_plan(snapshot: Snapshot, matrix: Matrix, selection: Selection, excluded: Collection[str] = ()) -> Plan:
    """Return the named disruptions, followed by those chosen for the selected scenarios.

    The chosen disruptions alternate between the scenarios. Within a scenario, a target comes earlier if it is the
    estimated worst case for more services, and then if it has more pods. Workloads in `excluded` are not chosen.

    Raises:
        RehearsalError: A named node, zone, workload or pod does not exist.
    """
    named = list(_named(snapshot, selection))
    rankings = [_ranked(snapshot, matrix, scenario, excluded) for scenario in selection.chosen_scenarios]
    chosen = [
        disruption
        for disruption in chain.from_iterable(zip_longest(*rankings))
        if disruption is not None and disruption not in named
    ]
    count = len(chosen)
    if selection.limit:
        # The upgrade of many nodes is slow, so it is kept only if the user has selected the scenarios.
        if not selection.scenarios:
            chosen = [d for d in chosen if d.scenario is not Scenario.UPGRADE or len(d.targets) <= MAX_NODES_TO_UPGRADE]
        chosen = chosen[: selection.limit]
    return Plan([*named, *chosen], omitted=count - len(chosen))


def _named(snapshot: Snapshot, selection: Selection) -> Iterator[RehearsedDisruption]:
    nodes = {node.name: node for node in snapshot.list_objects(Node)}
    for scenario, entries in ((Scenario.DRAIN, selection.drains), (Scenario.NODE, selection.nodes)):
        for entry in entries:
            names = tuple(dict.fromkeys(_existing("node", name, nodes) for name in entry.split(",")))
            yield RehearsedDisruption(scenario, names, f"Node {', '.join(names)}")
    for zone in selection.zones:
        yield _zone_failure(snapshot, _existing("zone", zone, {node.zone for node in nodes.values() if node.zone}))
    workloads = _restartable(snapshot)
    for name in selection.rollouts:
        _existing("Deployment, StatefulSet or DaemonSet", name, {"/".join(workload.key) for workload in workloads})
        for workload in workloads:
            if "/".join(workload.key) == name:
                if not rolls_out(workload):
                    raise RehearsalError(f"{workload.reference} does not roll out: it is paused, or uses OnDelete")
                yield RehearsedDisruption(Scenario.ROLLOUT, (workload.reference,), workload.reference)
    ready_pods = {"/".join(pod.key): pod for pod in snapshot.list_objects(Pod) if pod.ready}
    for name in selection.pods:
        yield _pod_kill(snapshot, ready_pods[_existing("Ready pod", name, ready_pods)])


def _existing(what: str, name: str, names: Collection[str]) -> str:
    if name not in names:
        raise RehearsalError(f"the cluster has no {what} {name!r}{did_you_mean(name, names)}")
    return name


def _ranked(
    snapshot: Snapshot, matrix: Matrix, scenario: Scenario, excluded: Collection[str]
) -> list[RehearsedDisruption]:
    """Return the possible disruptions of a scenario, with those that are most worth rehearsing first.

    A disruption scores a point for each service whose estimated worst case it is, or two if that service would be
    stuck. Outages that come from a dependency, and those of shared services such as DNS, do not score. Of two
    disruptions with the same score, the one whose targets have more Ready pods comes first.
    """
    scores: Counter[str] = Counter()
    for row in matrix.rows:
        for cell in row.cells:
            # A cell has a `chain` if a dependency causes its outage.
            if cell.scenario is scenario and cell.effect is not Effect.OK and not cell.chain and not row.shared:
                by_workload = scenario.traits.hits_one_workload
                labels = row.workloads if by_workload else [cell.worst_case_target]
                scores.update(dict.fromkeys(labels, 1 if cell.effect is not Effect.STUCK else 2))
    pods = [pod for pod in snapshot.list_objects(Pod) if pod.ready]
    pod_counts = Counter(pod.spec.node_name for pod in pods)
    pod_counts.update(workload_reference(snapshot, pod) for pod in pods)

    def rank(disruption: RehearsedDisruption) -> tuple[int, int, str]:
        pod_count = sum(pod_counts[target] for target in disruption.targets)
        return -scores[disruption.label], -pod_count, disruption.label

    candidates = _candidates(snapshot, matrix, scenario)
    return sorted((candidate for candidate in candidates if candidate.label not in excluded), key=rank)


def _candidates(snapshot: Snapshot, matrix: Matrix, scenario: Scenario) -> list[RehearsedDisruption]:
    """Return the disruptions that `scenario` can cause in this cluster, such as one for each Ready node or zone."""
    nodes = [node for node in snapshot.list_objects(Node) if node.ready]
    in_matrix = {reference for row in matrix.rows if row.cells for reference in row.workloads}
    match scenario:
        case Scenario.DRAIN | Scenario.NODE:
            return [RehearsedDisruption(scenario, (node.name,), f"Node {node.name}") for node in nodes]
        case Scenario.ZONE:
            zones = {node.zone for node in nodes if node.zone}
            return [_zone_failure(snapshot, zone) for zone in zones] if len(zones) > 1 else []
        case Scenario.SPOT:
            spot_nodes = tuple(node.name for node in nodes if cloud.is_spot(NodeInfo(node)))
            return [RehearsedDisruption(scenario, spot_nodes, "all spot nodes")] if spot_nodes else []
        case Scenario.UPGRADE:
            return _upgrades(snapshot, nodes)
        case Scenario.ROLLOUT:
            references = in_matrix & {workload.reference for workload in _restartable(snapshot) if rolls_out(workload)}
            return [RehearsedDisruption(scenario, (reference,), reference) for reference in references]
        case Scenario.POD:
            pods = {workload_reference(snapshot, pod): pod for pod in snapshot.list_objects(Pod) if pod.ready}
            return [_pod_kill(snapshot, pod) for reference, pod in pods.items() if reference in in_matrix]
    return []


def _upgrades(snapshot: Snapshot, nodes: Sequence[Node]) -> list[RehearsedDisruption]:
    """Return the one upgrade that can be rehearsed, or none.

    If Karpenter's NodePools have nodes, it replaces those. Otherwise all nodes are drained in turn, unless a known
    cloud provider upgrades any of them: plain drains would not show what that provider does.
    """
    names = {pool.name for pool in list_if_readable(snapshot, KarpenterNodePool)}
    if in_pools := [node for node in nodes if node.labels.get(cloud.KARPENTER_NODE_POOL) in names]:
        used = sorted({node.labels[cloud.KARPENTER_NODE_POOL] for node in in_pools})
        nodes, label = in_pools, f"NodePool {join_truncated(used)}"
    elif not nodes or any(pools.has_provider(NodeInfo(node)) for node in nodes):
        return []
    else:
        label = "all nodes"
    return [RehearsedDisruption(Scenario.UPGRADE, tuple(sorted(node.name for node in nodes)), label)]


def _zone_failure(snapshot: Snapshot, zone: str) -> RehearsedDisruption:
    names = tuple(node.name for node in snapshot.list_objects(Node) if node.zone == zone)
    return RehearsedDisruption(Scenario.ZONE, names, f"Zone {zone}")


def _pod_kill(snapshot: Snapshot, pod: Pod) -> RehearsedDisruption:
    return RehearsedDisruption(Scenario.POD, ("/".join(pod.key),), workload_reference(snapshot, pod))


def _restartable(snapshot: Snapshot) -> list[Restartable]:
    return [*snapshot.list_objects(Deployment), *snapshot.list_objects(StatefulSet), *snapshot.list_objects(DaemonSet)]
