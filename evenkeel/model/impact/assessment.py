"""Estimates what a disruption does to each service by itself, before dependencies are considered.

A backend is the set of pods behind a service, and an owner is the object that manages a group of pods. A timeline is
the result of one simulation. A `possible` outage may or may not happen. `target` names the disrupted pod, node or zone.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from math import isinf
from typing import NamedTuple

from msgspec.structs import replace

from evenkeel.base.result.matrix import Effect, Scenario
from evenkeel.base.result.reasons import Reason, ReasonCode
from evenkeel.model.impact import diagnosis, local_routing
from evenkeel.model.impact.causes import leaders, rollouts
from evenkeel.model.impact.estimate import (
    INDEFINITE_S,
    NEGLIGIBLE_OUTAGE_S,
    NO_IMPACT,
    Estimate,
    full_outage,
    worst_estimate,
)
from evenkeel.model.impact.lost_data import with_lost_data
from evenkeel.model.impact.outages import worst_outage
from evenkeel.model.impact.overload import with_overload
from evenkeel.model.simulation.model import Backend, Cluster, Doubt, Owner, Traffic, Trigger
from evenkeel.model.simulation.simulate import Disruption, Perhaps, simulate
from evenkeel.model.simulation.timeline import ObstacleKind, Timeline
from evenkeel.model.software.shared_data import SharedData, data_shared_in_surge

HANDOVER_S = 5.0
"""The assumed seconds from the graceful end of a leader until a Service selects the next one."""
MAX_VARIANTS = 16
"""The most simulations of a contested disruption, whose outcome depends on the order of events or the choice of nodes.

Each of these simulations is called a variant.
"""
VARIANT_BUDGET = 20_000
"""The limit on the number of variants times the number of pods. A large cluster gets fewer variants, but at least 2."""


class Impact(NamedTuple):
    """The two estimates of what one disruption does to one backend.

    `outage` is what callers inside the cluster see, and is passed on to them. `overall` is shown in the backend's own
    cell. It also covers clients outside the cluster, and a drain or rollout that is blocked.
    """

    overall: Estimate = NO_IMPACT
    outage: Estimate = NO_IMPACT


def assess(cluster: Cluster, disruption: Disruption, scenario: Scenario) -> dict[str, Impact]:
    """Return the impact on each affected backend, by its key.

    If the outcome depends on races or on the scheduler's choices, the worst of several variants is `possible`.
    """
    target = "" if cluster.from_manifests else disruption.target
    # A `Perhaps` disruption need not happen. Its pessimistic variant (1) is combined with no impact at all ({}).
    if isinstance(disruption, Perhaps):
        return combine_alternatives([{}, read_timeline(simulate(cluster, disruption, 1), cluster, scenario, target)])
    timeline = simulate(cluster, disruption)
    timelines = [timeline, *(simulate(cluster, disruption, variant) for variant in other_variants(timeline, cluster))]
    return combine_alternatives([read_timeline(simulated, cluster, scenario, target) for simulated in timelines])


def other_variants(nominal: Timeline, cluster: Cluster) -> range:
    """Return the numbers of the variants to simulate after variant 0, which produced the `nominal` timeline.

    The range is empty unless that timeline is contested, which means that another order of events or another choice of
    nodes may end differently.
    """
    count = max(2, min(MAX_VARIANTS, VARIANT_BUDGET // max(1, cluster.pod_count)))
    return range(1, count if nominal.contested else 1)


def combine_alternatives(alternatives: Sequence[Mapping[str, Impact]]) -> dict[str, Impact]:
    """Return the worst impact on each backend among several ways in which the same disruption may go.

    An impact is marked as `possible` if it is milder in one of the alternatives.
    """
    if len(alternatives) == 1:
        return dict(alternatives[0])
    combined = {}
    for key in dict.fromkeys(key for impacts in alternatives for key in impacts):
        outcomes = [impacts.get(key, Impact()) for impacts in alternatives]
        combined[key] = Impact(*map(_worst_alternative, zip(*outcomes, strict=True)))
    return combined


def _worst_alternative(estimates: Sequence[Estimate]) -> Estimate:
    """Return the estimate with the worst effect among several simulations of one disruption.

    Among equal effects, the first simulation gives the duration, because later ones may assume that pods start slowly.

    The result is marked as `possible` if the simulations disagree about the effect, or if the outage depends on which
    pod leads a replicated `system`, which no simulation knows. An unknown effect is returned unchanged.
    """
    worst = max(estimates, key=lambda estimate: estimate.severity.rank)
    effects_differ = any(estimate.severity.rank != worst.severity.rank for estimate in estimates)
    depends_on_leader = any(estimate.possible and estimate.system for estimate in estimates)
    is_uncertain = effects_differ or depends_on_leader
    return replace(worst, possible=True) if is_uncertain and worst.effect is not Effect.UNKNOWN else worst


def read_timeline(timeline: Timeline, cluster: Cluster, scenario: Scenario, target: str) -> dict[str, Impact]:
    """Return the impact on each backend that the timeline affects, by the backend's key.

    The estimate starts from the changes to the backend's endpoints. It is then made worse by an overload, lost data or
    a blocked operation, or made unknown if it depends on something that is not modelled. `target` names the disrupted
    pod, node or zone, and is empty for manifests.

    A backend is the set of pods behind a service, and an owner is the object that manages a group of pods.
    """
    # These owners' updates start a new pod that opens the data of an old pod which still runs.
    shared_data = {
        owner: data
        for owner in timeline.surged
        if owner.workload is not None
        and owner not in timeline.blocked
        and (data := data_shared_in_surge(owner.workload))
    }
    impacts = {}
    for backend, owners in _involved_owners(timeline, shared_data).items():
        # `outage` is for callers inside the cluster. `overall` adds external clients and blocked operations.
        outage = _outage(backend, timeline, cluster, scenario, target) if backend.serving else NO_IMPACT
        overall = outage
        balancer_reacts = backend.node_health_checked and outage is not NO_IMPACT
        if balancer_reacts or _is_dropped_by_proxy(backend, timeline):
            overall = _outage(backend, timeline, cluster, scenario, target, from_outside=True)
        if backend.pods_for_load > 1:  # one pod alone cannot carry the load
            outage = with_overload(outage, backend, timeline, cluster, scenario, target)
            overall = with_overload(overall, backend, timeline, cluster, scenario, target)
        if backend.pods and backend.pods[0].owner.setbacks:  # its new pods may start and still not serve
            outage = with_lost_data(outage, backend, timeline, target)
            overall = with_lost_data(overall, backend, timeline, target)
        # The backend's `doubt` says how many pods it is known to work without.
        if backend.doubt is not None and _exceeds(backend.doubt, backend, timeline, scenario):
            outage = _in_doubt(outage, backend.doubt, target)
            overall = _in_doubt(overall, backend.doubt, target)
        for owner in filter(shared_data.__contains__, owners):
            overall = _with_shared_data(overall, owner, shared_data[owner], target)
        if timeline.blocked:
            overall = worst_estimate([overall, *_blockages(owners, timeline, cluster, scenario, target)])
        # An inferred owner is known only from its pods, so its replicas and its update strategy are unknown.
        if scenario.traits.maintenance and (inferred := next((owner for owner in owners if owner.inferred), None)):
            outage = _unless_certain(outage, inferred, target)
            overall = _unless_certain(overall, inferred, target)
        # Last, an estimate that rests on something unmodelled or unread becomes unknown.
        overall = _earned(overall, owners, timeline, cluster, target)
        if overall is not NO_IMPACT or outage is not NO_IMPACT:
            impacts[backend.key] = Impact(overall, _earned(outage, owners, timeline, cluster, target))
    return impacts


def _involved_owners(timeline: Timeline, sharing_data: Iterable[Owner]) -> dict[Backend, dict[Owner, None]]:
    """Return each backend that needs an estimate, with the owners that involve it as an ordered set.

    An owner is involved if the endpoint of one of its pods changes, if it blocks the operation, if its outcome is not
    fully modelled, or if it is among those `sharing_data` between old and new pods.
    """
    involved: dict[Backend, dict[Owner, None]] = {
        backend: dict.fromkeys(change.pod.owner for change in changes) for backend, changes in timeline.changes.items()
    }
    for owner in (*timeline.blocked, *timeline.unknown_operators, *timeline.caveats, *sharing_data):
        for backend in dict.fromkeys(backend for pod in owner.pods for backend in pod.backends):
            involved.setdefault(backend, {})[owner] = None
    return involved


def _is_dropped_by_proxy(backend: Backend, timeline: Timeline) -> bool:
    """Return whether a pod keeps serving after its deletion, but not for the requests that come through a proxy."""
    changes = timeline.changes.get(backend, ()) if backend.routed_to_pods else ()
    return any(change.new is Traffic.DRAINING for change in changes)


def _exceeds(doubt: Doubt, backend: Backend, timeline: Timeline, scenario: Scenario) -> bool:
    """Return whether the backend loses a pod and then lacks more pods than `doubt` says that it tolerates."""
    tolerated = 0 if doubt.only_in_maintenance and not scenario.traits.maintenance else doubt.tolerated
    missing = len(backend.pods) - backend.serving
    for change in timeline.changes.get(backend, ()):
        lost = (change.old is Traffic.SERVING) - (change.new is Traffic.SERVING)
        missing += lost
        if lost > 0 and (missing > tolerated or not tolerated):
            return True
    return False


def _in_doubt(estimate: Estimate, doubt: Doubt, target: str) -> Estimate:
    """Return an unknown estimate with the doubt's reason, unless `estimate` is already a total outage or stuck.

    The outage during a leader election also becomes unknown if a new leader may not end it.
    """
    if estimate.effect in (Effect.OUT, Effect.STUCK) and not (estimate.system and doubt.outlasts_election):
        return estimate
    return Estimate(Effect.UNKNOWN, 0, 1.0, target, reason=Reason(doubt.code, doubt.reason))


def _with_shared_data(estimate: Estimate, owner: Owner, data: SharedData, target: str) -> Estimate:
    """Return the estimate for an update that Kubernetes allows, but in which two pods write to the same data.

    The update is possibly stuck if the software is known to need the data for itself (`exclusive_because`). Otherwise
    the estimate becomes unknown, unless it is already a total outage or stuck.
    """
    if not data.exclusive_because:
        return _in_doubt(estimate, Doubt(0, rollouts.surge_doubt(owner, data)), target)
    causes = [rollouts.surge_pod_opens_data(owner, data)]
    return worst_estimate([estimate, Estimate(Effect.STUCK, INDEFINITE_S, 0.0, target, causes, True, blocked=True)])


def _unless_certain(estimate: Estimate, owner: Owner, target: str) -> Estimate:
    """Return an unknown estimate for an owner whose update strategy is unknown, because a dump has only its pods.

    The total outage of an owner with one replica is returned unchanged.
    """
    if estimate.effect is Effect.OUT and owner.replicas == 1:
        return estimate
    reason = Reason(ReasonCode.UNREADABLE, f"{owner.reference} is not in the dump, only its pods")
    return Estimate(Effect.UNKNOWN, 0, estimate.failed_fraction, target, reason=reason)


def _outage(
    backend: Backend, timeline: Timeline, cluster: Cluster, scenario: Scenario, target: str, from_outside: bool = False
) -> Estimate:
    """Return the outage that the backend's clients see in the timeline, with its causes, or `NO_IMPACT`.

    With `from_outside`, the clients are those outside the cluster. Their load balancer may notice a failed node before
    Kubernetes does, and their proxy may stop using a terminating pod at once.
    """
    changes = timeline.changes.get(backend, ())
    outage = worst_outage(backend, changes, from_outside=from_outside) if changes else None
    # A backend that gets no requests only does background work, which goes on with fewer pods.
    if outage is None or (outage.fraction < 1 and not backend.gets_requests):
        return _leader_failure(backend, timeline, target)
    trigger = outage.first.trigger  # the event that began the outage
    is_partial = outage.fraction < 1
    seconds = outage.seconds
    if is_partial and trigger is Trigger.NODE_FAILED and from_outside and backend.node_health_checked:
        seconds = cluster.timings.load_balancer_detection_s
    if is_partial:
        effect = Effect.PART
    elif isinf(seconds):
        effect = Effect.STUCK
    else:
        effect = Effect.OUT
    # A `possible` outage may or may not happen.
    possible = (
        (effect is Effect.PART and trigger is Trigger.PROXY_EXITED)  # it depends on how the application reacts
        or trigger is Trigger.NOT_LISTENING  # the process may listen before the first request arrives
        or (backend.serving > 1 and diagnosis.registers_late(backend, timeline))
        or (isinf(seconds) and backend.serving > 0 and _may_be_avoided(outage.first.pod.owner, timeline, cluster))
    )
    all_causes = diagnosis.outage_causes(outage._replace(seconds=seconds), backend, timeline, cluster, scenario)
    # The only pod comes back on another node, but without the data that it kept on the old one.
    if effect is Effect.OUT and (cause := diagnosis.data_left_behind(outage, backend, timeline)):
        return Estimate(Effect.STUCK, INDEFINITE_S, 1.0, target, [*all_causes[:1], cause], possible=True)
    estimate = Estimate(effect, seconds, outage.fraction, target, all_causes, possible)
    # Unless a failover ends it, this outage lasts until a new pod has started, and that time is only assumed.
    if effect is Effect.OUT and trigger is Trigger.UPDATED and outage.first.pod.lifecycle.startup_is_assumed:
        estimate = replace(estimate, assumes_startup=Trigger.FAILOVER not in outage.triggers)
    estimate = local_routing.as_seen_by_callers(estimate, backend, changes, scenario)
    if not is_partial or (backend.election is None and seconds > NEGLIGIBLE_OUTAGE_S):
        return estimate
    # The outage is partial, and it is either negligible or may be outweighed by the loss of a leader.
    partial_outage = estimate if seconds > NEGLIGIBLE_OUTAGE_S else NO_IMPACT
    return worst_estimate([partial_outage, _leader_failure(backend, timeline, target)])


def _leader_failure(backend: Backend, timeline: Timeline, target: str) -> Estimate:
    """Return the `possible` outage while a replicated system changes its leader, or `NO_IMPACT`.

    If a member ends abruptly and was the leader, the others must hold an election. A leader that is deleted hands over
    its role first, which causes an outage only if the Service selects just the leader.
    """
    election = backend.election
    if election is None:
        return NO_IMPACT
    for change in timeline.changes.get(backend, ()):
        if change.old is Traffic.SERVING and change.trigger in (Trigger.KILLED, Trigger.NODE_FAILED):
            seconds = election.timeout_s
            if change.trigger is Trigger.KILLED:  # its replacement may resume as leader before an election
                seconds = min(election.crash_detection_s, change.pod.lifecycle.startup_s)
            cause = leaders.leader_election(change.pod.owner, seconds, election.product.timeout_setting)
            if backend.follows_leader and election.rerouting_s:
                seconds += election.rerouting_s
                cause = leaders.slow_rerouting(change.pod.owner, seconds)
            estimate = full_outage(seconds, target, cause)
            return estimate if estimate is NO_IMPACT else replace(estimate, possible=True, system=election.product.name)
    if backend.follows_leader and timeline.changes.get(backend):
        seconds = election.rerouting_s or HANDOVER_S
        handover = full_outage(seconds, target, leaders.leader_handover(backend.pods[0].owner, seconds))
        return replace(handover, possible=True, system=election.product.name)
    return NO_IMPACT


def _blockages(
    owners: Iterable[Owner], timeline: Timeline, cluster: Cluster, scenario: Scenario, target: str
) -> Iterable[Estimate]:
    """Yield a `stuck` estimate for each of the owners that keeps the drain or rollout from finishing."""
    for owner in owners:
        if obstacle := timeline.blocked.get(owner):
            all_causes = diagnosis.blockage_causes(obstacle, timeline, scenario)
            possible = _may_be_avoided(owner, timeline, cluster)
            yield Estimate(Effect.STUCK, INDEFINITE_S, 0.0, target, all_causes, possible, blocked=True)


def _is_unschedulable(owner: Owner, timeline: Timeline) -> bool:
    obstacle = timeline.obstacles.get(owner)
    return obstacle is not None and obstacle.kind is ObstacleKind.UNSCHEDULABLE


def _may_be_avoided(owner: Owner, timeline: Timeline, cluster: Cluster) -> bool:
    """Return whether the owner's stuck pod might not be stuck in reality.

    That is so if the scheduler could have chosen a better node, or if the pod has no node-local volume and fits on none
    of the nodes that were made up for an audit of manifests.
    """
    if owner in timeline.obstacles and timeline.obstacles[owner].by_chance:
        return True
    if not cluster.from_manifests or not _is_unschedulable(owner, timeline):
        return False
    return not any(claim.node_local for claim in timeline.obstacles[owner].pod.info.claims)


def _earned(estimate: Estimate, owners: Iterable[Owner], timeline: Timeline, cluster: Cluster, target: str) -> Estimate:
    """Return the estimate if the simulation can support it, and otherwise an unknown estimate with the reason.

    An estimate is not supported if it depends on something about the `owners` (the objects that manage the pods) that
    was not modelled or not read, such as an operator's reaction, the admission of a new pod, or the real nodes. Most of
    these undermine only two claims: that there is no impact, and that a new pod fits on no node.
    """
    for owner in owners:
        if owner.workload is not None and (doubt := owner.workload.replicas_doubt):
            return Estimate(
                Effect.UNKNOWN, 0, estimate.failed_fraction, target, reason=Reason(ReasonCode.NOT_MODELLED, doubt)
            )
        if owner.misplaced and estimate.effect is Effect.PART:  # the share would follow from an impossible placement
            return Estimate(Effect.UNKNOWN, 0, estimate.failed_fraction, target, reason=_unmodelled(owner))
    if estimate.effect is Effect.PART:
        return estimate  # the remaining pods serve, whatever becomes of the others
    for owner in owners:
        reason = None
        if owner in timeline.unknown_operators:
            reason = Reason(ReasonCode.NOT_MODELLED, timeline.unknown_operators[owner])
        elif owner.unmodelled and (estimate is NO_IMPACT or _is_unschedulable(owner, timeline)):
            reason = _unmodelled(owner)
        elif estimate is NO_IMPACT and owner in timeline.caveats:
            reason = Reason(ReasonCode.NOT_MODELLED, timeline.caveats[owner])
        elif estimate is NO_IMPACT and owner in timeline.awaited:  # it relied on a new pod being admitted
            reason = cluster.unknown_admission
        elif estimate.effect is Effect.STUCK and _is_unschedulable(owner, timeline):
            if len(cluster.state.nodes) == 1 and cluster.unknown_nodes and not estimate.blocked:
                return replace(estimate, possible=True)  # no other node is known on which it could recover
            reason = cluster.unknown_nodes
        if reason:  # the cluster's `unknown_admission` and `unknown_nodes` give none if those things are known
            return Estimate(Effect.UNKNOWN, 0, estimate.failed_fraction, target, reason=reason)
    return estimate


def _unmodelled(owner: Owner) -> Reason:
    return Reason(ReasonCode.NOT_MODELLED, f"{owner.reference}: {owner.unmodelled}")
