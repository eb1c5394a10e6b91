"""The NodePools of Karpenter, which replaces nodes that have drifted, have expired or can be consolidated.

A `Process` yields each condition that it waits for. In a drain or a rollout, the `yield` gives False if the simulation
runs out of events before the condition holds. `assume_worst()` stands for something that may go either way. It is true
only in the pessimistic runs of a simulation. A strategy's `deadline` comes from the terminationGracePeriod, and
overrules budgets and pod annotations.

Source: Karpenter documentation, "Disruption".
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from functools import partial
from typing import Any, NamedTuple

from evenkeel.base.timing.durations import duration_s
from evenkeel.base.wording import join_truncated
from evenkeel.kube import unstructured
from evenkeel.kube.node_matching import tolerates
from evenkeel.kube.objects.cluster import Taint
from evenkeel.kube.objects.operations import KarpenterNodePool
from evenkeel.model.scheduling import scheduler
from evenkeel.model.scheduling.state import NodeInfo
from evenkeel.model.simulation import cloud, node_templates
from evenkeel.model.simulation.drain import budget_refusal, empty
from evenkeel.model.simulation.engine import Process, Simulation
from evenkeel.model.simulation.event_loop import Condition
from evenkeel.model.simulation.model import Cluster, SimulatedPod, Trigger, pods_on
from evenkeel.model.simulation.timeline import AtDeadline, Deadline, Obstacle, ObstacleKind
from evenkeel.model.simulation.timings import NODE_PROVISIONING_S
from evenkeel.model.simulation.upgrades import schedules
from evenkeel.model.simulation.upgrades.packing import Launch, pack
from evenkeel.model.simulation.upgrades.strategy import Caveat, Group, Pool, Provider, Strategy, add_node

DO_NOT_DISRUPT = "karpenter.sh/do-not-disrupt"
DISRUPTED_TAINT = Taint(key="karpenter.sh/disrupted", effect="NoSchedule")
INITIALIZED_LABEL = "karpenter.sh/initialized"
DEFAULT_BUDGET = "10%"
POLLING_PERIOD_S = 10.0
"""The time after which Karpenter looks again for a node to disrupt, if it has found none."""
NOMINATION_S = 20.0
"""For this long, Karpenter spares a node on which it expects evicted pods. Which nodes those are can't be relied on."""
FIRST_EVICTION_S = 0.1
"""The time from the choice of a node until its drain. Further nodes may be chosen before any budget is used up."""
PACKED_NODES = 4
"""For how many earlier nodes room is kept when the next is chosen. More would be slow, and would only delay drains."""
ORPHAN_COLLECTION_S = 60.0
"""The longest time from the deletion of a node until the pod garbage collector removes the pods left on it."""
_AMOUNT = re.compile(r"[0-9]{1,9}%?")


class Distribution(NamedTuple):
    """A service that runs Karpenter, with the document that states its defaults."""

    name: str = "Karpenter"
    source: str = 'Karpenter documentation, "Disruption"'
    termination_grace_period: str = "none"
    always_expires: bool = False


@dataclass(frozen=True, kw_only=True)
class Replacement(Strategy):
    """What all of Karpenter's disruptions have in common. `successors` has the node that it launches for each."""

    successors: Mapping[NodeInfo, NodeInfo] = field(compare=False)

    def terminate(self, simulation: Simulation, node: NodeInfo) -> Process:
        """Drain the node, and delete it if the drain succeeds.

        Pods that tolerate Karpenter's taint are never evicted, so no budget protects them. They stop with the node, and
        are garbage-collected later.
        """
        refusal = partial(_annotation_refusal, simulation, self.deadline)
        if (yield from empty(simulation, node, self.deadline, refusal, ignores=_tolerates_disruption)):
            simulation.state.remove_node(node)
            for pod in simulation.evictable_pods([node]):
                simulation.timeline.abandoned.add(pod.owner)
                simulation.stop_serving(pod, Trigger.NODE_RESTARTED)
                simulation.after(ORPHAN_COLLECTION_S, partial(simulation.delete, pod, Trigger.NODE_RESTARTED))


@dataclass
class _Rotation:
    """A drift under way: the old nodes that are `chosen` and not gone yet, and the new ones that are `starting`."""

    start_s: float
    chosen: list[NodeInfo] = field(default_factory=list)
    starting: list[Launch] = field(default_factory=list)
    spared_until: dict[NodeInfo, float] = field(default_factory=dict)
    unreplaced_at: float | None = None  # when the latest node was chosen, if it needed no replacement

    def progress(self) -> Condition:
        """Return a condition that holds once an old node is gone or a new one is Ready."""
        pending = len(self.chosen) + len(self.starting)
        return lambda: len(self.chosen) + len(self.starting) < pending


@dataclass(frozen=True, kw_only=True)
class Drift(Replacement):
    """Karpenter chooses a node whose pods may all be evicted, or any if a deadline would end the drain.

    It launches a replacement first only if the pods fit nowhere else, and passes over a node whose pods need one that
    is still starting. It does not wait for evicted pods to be Ready again.
    """

    expires: bool
    is_ready: bool  # otherwise the NodePool launches no node
    consolidated_at_once: int  # 0 if nodes with pods are never consolidated
    is_optional: bool = False  # as a consolidation is: a deadline ends its drains, but does not make it begin them

    def run(self, simulation: Simulation) -> Process:
        """Replace the pool's nodes, at most `parallel` at a time, and give up on those that can never be chosen.

        Each round takes the first waiting node that is neither protected nor spared because evicted pods are expected
        on it. If there is none, or it has to wait for earlier nodes, Karpenter looks again after the next change. In
        the worst case it does so at once, and otherwise after its polling period.
        """
        waiting = self.in_any_order(simulation)
        if self.is_optional:  # it may choose all of these in one step, before any budget is used up
            waiting = [node for node in waiting if not any(_refusals(simulation, node))]
        rotation = _Rotation(self.start_time_s(simulation))
        while waiting and self.parallel:
            yield lambda: len(rotation.chosen) < self.parallel
            due = (candidate for candidate in waiting if rotation.spared_until.get(candidate, 0) <= simulation.now)
            node = next((candidate for candidate in due if not self._is_protected(simulation, candidate)), None)
            if node is None:
                if not (yield simulation.next_change()):
                    break
            elif self._take(simulation, node, rotation):
                waiting.remove(node)
                continue
            else:
                yield rotation.progress()
            if not simulation.assume_worst():
                yield simulation.sleep(POLLING_PERIOD_S)
        for node in waiting:
            self._give_up(simulation, node, self._why_never_chosen(node), self._obstacles(simulation, node))
        yield lambda: not rotation.chosen

    def other_occasions(self) -> Mapping[str, Strategy]:
        """Return the strategies by which Karpenter also replaces these nodes outside an upgrade, by their name."""
        occasions: dict[str, Strategy] = {}
        if self.expires:
            occasions["Expiry"] = Expiry(
                pool=self.pool,
                name=self.name,
                nodes=self.nodes,
                successors=self.successors,
                deadline=self.deadline,
                node_start_s=self.node_start_s,
            )
        if self.consolidated_at_once > min(1, self.parallel):  # it drains its nodes together, however full they are
            occasions["Consolidation"] = replace(self, parallel=self.consolidated_at_once, is_optional=True)
        return occasions

    def _is_protected(self, simulation: Simulation, node: NodeInfo) -> bool:
        return opts_out(node.node.metadata.annotations) or any(self._obstacles(simulation, node))

    def _obstacles(self, simulation: Simulation, node: NodeInfo) -> Iterable[Obstacle]:
        return _refusals(simulation, node) if self.deadline is None else ()

    def _why_never_chosen(self, node: NodeInfo) -> str:
        if not self.parallel:
            return f"a disruption budget of NodePool {self.pool} is 0"
        is_annotated = opts_out(node.node.metadata.annotations)
        return f"of the node's annotation {DO_NOT_DISRUPT}" if is_annotated else "a pod can't be evicted"

    def _take(self, simulation: Simulation, node: NodeInfo, rotation: _Rotation) -> bool:
        """Begin to replace the node or give up on it, and return True. Return False if earlier ones must go first.

        Karpenter packs the pods of this node, and of the nodes chosen just before it, onto the other nodes. The pods
        that fit nowhere are `homeless` and need a replacement node. If none can be launched for them, Karpenter gives
        up on the node, but only once no earlier node is still being replaced.
        """
        earlier = rotation.chosen[-PACKED_NODES:]
        nodes = [*earlier, node] if simulation.assume_worst() else [node, *earlier]  # equal pods keep this order
        moving = (pod for pod in simulation.evictable_pods(nodes) if _is_expected_to_move(simulation, pod))
        packing = pack(simulation, node, moving, () if self.is_optional else rotation.starting)
        homeless = packing.homeless
        reasons = ((pod, self._why_no_replacement(simulation, node, pod)) for pod in homeless)
        obstacles = [Obstacle(ObstacleKind.NO_NEW_NODE, pod, detail=reason) for pod, reason in reasons if reason]
        if packing.is_premature or (obstacles and earlier):
            return False
        if obstacles:
            self._give_up(simulation, node, obstacles[0].detail, obstacles)
            return True
        simulation.start(self._replace(simulation, node, homeless, rotation), operation=True)
        if not simulation.assume_worst():
            # For a while, Karpenter does not choose the nodes on which it expects the evicted pods.
            spared_s = NOMINATION_S + (rotation.start_s if homeless else 0)
            rotation.spared_until |= dict.fromkeys(packing.destinations, simulation.now + spared_s)
            simulation.after(spared_s, simulation.notify)
        return True

    def _replace(
        self, simulation: Simulation, node: NodeInfo, homeless: Sequence[SimulatedPod], rotation: _Rotation
    ) -> Process:
        """Cordon the node, launch a new one if some pods fit nowhere else (`homeless`), and then remove the old one."""
        simulation.state.set_cordoned(node, True)
        rotation.chosen.append(node)
        if homeless:
            launch = Launch(self.successors[node], homeless)
            rotation.starting.append(launch)
            # In the worst case, the previous node was chosen at this same moment and needed no replacement. In a
            # slightly fuller pool it would have waited for this new node, and both would drain together. Skipping the
            # wait has the same effect.
            skips_wait = rotation.unreplaced_at == simulation.now
            rotation.unreplaced_at = None
            yield simulation.sleep(0 if skips_wait else rotation.start_s)
            rotation.starting.remove(launch)
            add_node(simulation, launch.like)
        elif simulation.assume_worst():
            rotation.unreplaced_at = simulation.now
            yield simulation.sleep(FIRST_EVICTION_S)
        yield from self.terminate(simulation, node)
        rotation.chosen.remove(node)
        simulation.notify()

    def _why_no_replacement(self, simulation: Simulation, node: NodeInfo, pod: SimulatedPod) -> str:
        if not self.is_ready:
            return f"NodePool {self.pool} is not Ready"
        if not cloud.pool_can_grow(simulation, node, (pool_node for pool_node in self.nodes if pool_node.removed)):
            return f"NodePool {self.pool} is at its limits"
        if not scheduler.is_allowed_on(pod.replacement_info, self.successors[node], simulation.state):
            return f"the labels or taints of new nodes in NodePool {self.pool} exclude a pod"
        return ""

    def _give_up(self, simulation: Simulation, node: NodeInfo, reason: str, obstacles: Iterable[Obstacle]) -> None:
        simulation.timeline.nodes_left[node.name] = reason
        for obstacle in obstacles:
            simulation.timeline.blocked.setdefault(obstacle.pod.owner, obstacle)


@dataclass(frozen=True, kw_only=True)
class Expiry(Replacement):
    """Nodes that were launched together expire together. No budget limits that, and no replacement is awaited."""

    has_fixed_order = True

    def run(self, simulation: Simulation) -> Process:
        drains = Group(simulation)
        start_s = NODE_PROVISIONING_S if self.node_start_s is None else self.node_start_s
        for gap_s, node in _by_age(self.nodes):
            yield simulation.sleep(gap_s)
            simulation.state.set_cordoned(node, True)
            simulation.after(start_s, partial(add_node, simulation, self.successors[node]))
            drains.start(self.terminate(simulation, node))
        yield lambda: not drains.running


def _by_age(nodes: Sequence[NodeInfo]) -> Iterator[tuple[float, NodeInfo]]:
    """Yield the nodes, the oldest first, each with the seconds since the previous one. That is 0 if it is not known."""
    times = {node: unstructured.parse_time(node.node.metadata.creation_timestamp) for node in nodes}
    launched = {node: time.timestamp() if isinstance(time, datetime) else 0 for node, time in times.items()}
    previous = min(launched.values())
    for node in sorted(nodes, key=launched.__getitem__):
        yield launched[node] - previous, node
        previous = launched[node]


def _tolerates_disruption(pod: SimulatedPod) -> bool:
    return tolerates(pod.info.spec.tolerations, DISRUPTED_TAINT)


def _is_expected_to_move(simulation: Simulation, pod: SimulatedPod) -> bool:
    """Return whether Karpenter reserves room for the pod on another node.

    Karpenter reserves none for a pod that is already deleted, or whose budget or annotation never allows an eviction.
    """
    limits = (budget.object.spec for budget in simulation.status(pod).budgets)
    is_pinned = any(limit.max_unavailable in (0, "0%") or limit.min_available == "100%" for limit in limits)
    return not (simulation.is_deleted(pod) or is_pinned or _annotation_refusal(simulation, None, pod))


def _refusals(simulation: Simulation, node: NodeInfo) -> Iterator[Obstacle]:
    """Yield the annotations and budgets that keep Karpenter from disrupting the node. DaemonSet pods count too."""
    for pod in (candidate for candidate in pods_on(node) if simulation.drains_owner(candidate.owner)):
        by_budget = None if _tolerates_disruption(pod) else budget_refusal(simulation, pod)
        if obstacle := _annotation_refusal(simulation, None, pod) or by_budget:
            yield obstacle


def _annotation_refusal(simulation: Simulation, deadline: Deadline | None, pod: SimulatedPod) -> Obstacle | None:
    """Return an obstacle if the do-not-disrupt annotation of the pod or its template prevents the eviction, or None.

    A duration as the value only delays the eviction. It counts in the worst case, if it is longer than the deadline.
    """
    workload = pod.owner.workload
    for pod_annotations in (pod.annotations, workload.template.metadata.annotations if workload else None):
        protected_s = duration_s((pod_annotations or {}).get(DO_NOT_DISRUPT, "")) or 0
        may_outlast = deadline is not None and protected_s > deadline.seconds_for(pod)
        if opts_out(pod_annotations) or (may_outlast and simulation.assume_worst()):
            return Obstacle(ObstacleKind.DO_NOT_DISRUPT, pod)
    return None


def opts_out(annotations: Mapping[str, str] | None) -> bool:
    """Return whether the annotations of a pod or a node forbid its disruption."""
    return (annotations or {}).get(DO_NOT_DISRUPT) == "true"


def strategy(pool: Pool, cluster: Cluster, distribution: Distribution) -> Strategy:
    """Return the strategy that the pool's NodePool describes, or the distribution's defaults if that was not read."""
    resource = cluster.karpenter_pools.get(pool.name) or KarpenterNodePool()
    spec = resource.spec
    stated = unstructured.mappings(spec, "disruption.budgets")
    if not stated:
        pool.setting(None, DEFAULT_BUDGET, "disruption budget")  # records that the default is assumed
    budgets = permanent_budgets(spec)
    grace_period = unstructured.text(spec, "template.spec.terminationGracePeriod")
    if not grace_period and (not spec or distribution.termination_grace_period != "none"):
        grace_period = pool.setting(None, distribution.termination_grace_period, "terminationGracePeriod")
    # A change of the NodePool's period does not reach the nodes that exist.
    node_periods_s = {duration_s(cluster.node_grace_periods.get(node.name, grace_period)) for node in pool.nodes}
    grace_s = min((period_s for period_s in node_periods_s if period_s is not None), default=None)
    expire_after = unstructured.text(spec, "template.spec.expireAfter") or unstructured.text(
        spec, "disruption.expireAfter"
    )
    consolidates = (
        unstructured.text(spec, "disruption.consolidateAfter") != "Never"
        and unstructured.text(spec, "disruption.consolidationPolicy") != "WhenEmpty"
    )
    has_schedule = any("schedule" in budget for budget in stated)
    schedule_assumption = f"NodePool {pool.name} is disrupted when none of its scheduled budgets is active"
    return Drift(
        pool=pool.name,
        name=distribution.name,
        nodes=pool.nodes,
        parallel=_allowed(pool, budgets, "Drifted"),
        deadline=None
        if grace_s is None
        else Deadline(distribution.name, grace_s, AtDeadline.DELETE, includes_grace=True),
        successors={node: node_templates.successor(node, spec) for node in pool.nodes},
        is_ready=unstructured.condition(resource.status, "Ready").get("status") != "False",
        caveats=tuple(_caveats(pool, spec, grace_periods=len(node_periods_s))),
        expires=distribution.always_expires or expire_after != "Never",
        consolidated_at_once=_allowed(pool, budgets, "Underutilized") if consolidates else 0,
        node_start_s=pool.settings.node_start_s,
        assumed=(*pool.assumed(distribution.source), *([schedule_assumption] if has_schedule else [])),
    )


def _caveats(pool: Pool, spec: Mapping[str, Any], grace_periods: int) -> Iterator[Caveat]:
    """Yield a caveat for each thing about the NodePool that the simulation does not model.

    `grace_periods` is the number of different terminationGracePeriods among its nodes. A caveat that lists owners also
    makes the results of their services uncertain.
    """
    name = f"NodePool {pool.name}"
    everyone = frozenset(pod.owner for node in pool.nodes for pod in pods_on(node))
    if grace_periods > 1:
        yield Caveat(f"the nodes of {name} differ in their terminationGracePeriod")  # the shortest is simulated
    if len({INITIALIZED_LABEL in node.labels for node in pool.nodes}) > 1:
        yield Caveat(f"{name} has a node without {INITIALIZED_LABEL}, which Karpenter does not disrupt")
    if keys := sorted({requirement.key for node in pool.nodes for requirement in node_templates.unmet(node, spec)}):
        yield Caveat(f"{name} requires another {join_truncated(keys)} than its nodes have", everyone)
    scheduled = [budget for budget in unstructured.mappings(spec, "disruption.budgets") if "schedule" in budget]
    if not all(schedules.is_valid(unstructured.text(budget, "schedule")) for budget in scheduled):
        yield Caveat(f"{name} has a budget with an invalid schedule, so Karpenter replaces no node; correct it")
    elif not schedules.leave_a_pause([budget for budget in scheduled if _allowed(pool, [budget], "Drifted") == 0]):
        yield Caveat(f"{name} seems to have a scheduled budget of 0 at all times; pause it for the upgrade")
    if "replicas" in spec:
        yield Caveat(f"{name} is static, and Karpenter replaces such nodes in another way", everyone)


def permanent_budgets(spec: Mapping[str, Any]) -> list[Mapping[str, Any]]:
    """Return the budgets in a NodePool's spec that have no schedule, and so apply at all times."""
    budgets = unstructured.mappings(spec, "disruption.budgets") or [{"nodes": DEFAULT_BUDGET}]
    return [budget for budget in budgets if "schedule" not in budget]


def _allowed(pool: Pool, budgets: Sequence[Mapping[str, Any]], reason: str) -> int:
    """Return how many nodes may be disrupted at once for the reason."""
    applicable = (budget for budget in budgets if reason in (unstructured.texts(budget, "reasons") or [reason]))
    amounts = (str(budget.get("nodes")) for budget in applicable)
    return min((pool.count(amount) for amount in amounts if _AMOUNT.fullmatch(amount)), default=len(pool.nodes))


PROVIDER = Provider(
    rank=20,
    pool_of=lambda node: node.labels.get(cloud.KARPENTER_NODE_POOL),
    strategy=partial(strategy, distribution=Distribution()),
)
