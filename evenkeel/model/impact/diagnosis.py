"""Explains an outage or a blocked operation in a timeline by causes that a user can act on.

A backend is the set of pods behind a service, and an owner is the object that manages a group of pods. An obstacle is
whatever delayed the eviction or replacement of a pod in the simulation.
"""

from __future__ import annotations

from evenkeel.base.result.matrix import Cause, Scenario
from evenkeel.kube.node_matching import pinned_node
from evenkeel.kube.quantities import InvalidValueError
from evenkeel.kube.selectors import matches_map
from evenkeel.kube.snapshot.views.rollout import rollout_bounds
from evenkeel.kube.snapshot.views.workloads import is_recreated_as_hook
from evenkeel.model.impact.causes import evictions, leaders, redundancy, replacement, rollouts, traffic
from evenkeel.model.impact.outages import SimulatedOutage
from evenkeel.model.scheduling import spread
from evenkeel.model.simulation.model import Backend, Cluster, Owner, SimulatedPod, Traffic, Trigger
from evenkeel.model.simulation.registry import CUSTOM_WORKLOADS
from evenkeel.model.simulation.timeline import Obstacle, ObstacleKind, Timeline
from evenkeel.model.software import singletons
from evenkeel.model.software.replication import data_on_node

_NODE_LEFT = (Trigger.NODE_FAILED, Trigger.EVICTED)
_TRAFFIC_PATH_CAUSES = {
    Trigger.NOT_LISTENING: traffic.no_readiness_probe,
    Trigger.STILL_REGISTERED: traffic.stops_before_deregistration,
    Trigger.PROXY_EXITED: traffic.proxy_exits_first,
}
_SIMPLE_OBSTACLES = {
    ObstacleKind.UNMANAGED: redundancy.unmanaged_pod,
    ObstacleKind.POD_IDENTITY: replacement.statefulset_pod_not_replaced,
    ObstacleKind.PROGRESS_DEADLINE: rollouts.stalled_rollout,
    ObstacleKind.DO_NOT_DISRUPT: evictions.do_not_disrupt,
    ObstacleKind.SLOW_TERMINATION: evictions.slow_termination,
    ObstacleKind.PAUSED: rollouts.paused,
    ObstacleKind.NODE_BOUND: replacement.daemonset_pod_not_replaced,
    ObstacleKind.ORDERED_STARTUP: replacement.waits_for_unready_pod,
    ObstacleKind.EVICTIONS_SUSPENDED: replacement.evictions_suspended,
}


def outage_causes(
    outage: SimulatedOutage, backend: Backend, timeline: Timeline, cluster: Cluster, scenario: Scenario
) -> list[Cause]:
    """Return the causes of an outage. The first is the one to fix, and a later one says what prolongs the outage.

    The checks go from specific explanations, such as a missing readiness probe or a preemption, to the general one that
    too few pods were left.
    """
    owner = outage.first.pod.owner
    trigger = outage.first.trigger  # the event that began the outage
    is_partial = outage.fraction < 1
    never_ends = outage.seconds == float("inf")
    obstacle = timeline.obstacles.get(owner)  # the last thing that held up one of the owner's pods
    obstacle_causes = [obstacle_cause(obstacle, scenario)] if obstacle is not None else []
    if obstacle is not None and obstacle.setback is not None and never_ends:
        return obstacle_causes  # the new pods start, but never serve
    if trigger is Trigger.STILL_REGISTERED and scenario is Scenario.POD and is_partial:
        return [traffic.killed_while_registered(outage.seconds)]
    if trigger in _TRAFFIC_PATH_CAUSES and (is_partial or trigger is Trigger.NOT_LISTENING):
        return [_TRAFFIC_PATH_CAUSES[trigger](owner)]
    if is_partial:
        if backend.subset_of and backend.needs_pod_per_node and trigger is not Trigger.NODE_FAILED:
            return [traffic.node_agent_restarts(owner)]
        if trigger is not Trigger.NODE_FAILED:
            return [traffic.no_node_health_check(owner)]
        control_plane_down = obstacle is not None and obstacle.kind is ObstacleKind.CONTROL_PLANE_DOWN
        return (
            obstacle_causes
            if control_plane_down
            else [traffic.slow_node_failure_detection(outage.seconds, cluster.managed)]
        )
    if owner in timeline.preemptors:
        return [replacement.preempted(owner, timeline.preemptors[owner]), *obstacle_causes]
    if Trigger.FAILOVER in outage.triggers and not never_ends:
        return [leaders.failover(owner, outage.seconds)]
    if registers_late(backend, timeline) and (backend.serving > 1 or scenario is Scenario.ROLLOUT):
        return [traffic.no_readiness_gate(owner)]
    shortage = _redundancy_cause(outage, backend, cluster, scenario)
    if owner in timeline.abandoned and backend.serving > 1:  # its pods ended with their node, without an eviction
        return [evictions.never_evicted(owner), *obstacle_causes]
    if (forced := timeline.forced.get(owner)) is not None:  # a drain's deadline overruled a refused eviction
        overruled = blockage_causes(forced, timeline, scenario)
        return overruled if backend.serving > 1 else [shortage, *overruled]
    if never_ends and trigger is not Trigger.NODE_FAILED:
        return [*obstacle_causes, shortage]
    return [shortage, *obstacle_causes]


def data_left_behind(outage: SimulatedOutage, backend: Backend, timeline: Timeline) -> Cause | None:
    """Return the cause if the backend's only pod must leave the node that has its data, and otherwise None."""
    pod = outage.first.pod
    if len(backend.pods) > 1 or pod.owner.workload is None or not (directory := data_on_node(pod.owner.workload)):
        return None
    moves = (move for move in timeline.moves if move.pod is pod and move.trigger in _NODE_LEFT)
    has_left = any(move.destination != move.source for move in moves)
    return replacement.data_on_host(pod.owner, directory) if has_left else None


def registers_late(backend: Backend, timeline: Timeline) -> bool:
    """Return whether old pods were stopped while a load balancer had not registered their Ready replacements."""
    changes = timeline.changes.get(backend, ())
    unregistered = [change.time_s for change in changes if change.trigger is Trigger.NOT_REGISTERED]
    stopped = [
        change.time_s
        for change in changes
        if change.old is Traffic.SERVING and change.trigger is not Trigger.NODE_FAILED
    ]
    return bool(unregistered and stopped) and unregistered[0] <= stopped[-1]


def _redundancy_cause(outage: SimulatedOutage, backend: Backend, cluster: Cluster, scenario: Scenario) -> Cause:
    """Return the cause that explains why too few pods were left to serve. The most specific cause that fits wins."""
    pod = outage.first.pod
    owner = pod.owner
    if backend.subset_name == pod.name:  # the backend stands for the clients that address only this pod
        return redundancy.addressed_by_pod_name(owner, pod.name)
    if scenario is Scenario.SPOT:
        return redundancy.on_spot_nodes(owner)
    if scenario is Scenario.ROLLOUT and backend.selects_revision:
        return rollouts.selects_one_revision(backend.key)
    if len(backend.pods) == 1 and len(owner.pods) > 1:  # the Service selects one of several pods
        if _is_promoted_by_operator(pod):
            return leaders.primary_restarted(owner) if scenario is Scenario.ROLLOUT else leaders.no_promotion(owner)
        return redundancy.selects_one_pod(backend.key, owner)
    if scenario is Scenario.ROLLOUT and owner.kind == "DaemonSet" and backend.serving > 1:
        return rollouts.daemonset_updates_all_pods(owner)
    if scenario is Scenario.ROLLOUT and (cause := _update_cause(owner)):
        return cause
    if outage.lost_quorum:
        return leaders.quorum_lost(owner, backend.election)
    if backend.serving == 1:
        return redundancy.single_replica(owner) if len(backend.pods) == 1 else redundancy.single_ready_pod(owner)
    if owner.workload is not None and spread.is_kept_on_one_node(owner.workload):
        return redundancy.kept_on_one_node(owner)
    if len(cluster.state.nodes) == 1 and scenario is Scenario.NODE:
        return redundancy.no_other_node(owner)
    if scenario is Scenario.DRAIN:
        if pod.budgets:
            return evictions.lax_disruption_budget(owner, pod.budgets[0])
        return evictions.no_disruption_budget(owner)
    topology = "zone" if scenario is Scenario.ZONE else "node"
    if cluster.from_manifests and len(owner.pods) == 1:
        return redundancy.no_rule_between_workloads(owner, topology)
    return (
        redundancy.no_spread_rule(owner, topology)
        if cluster.from_manifests
        else redundancy.colocated_pods(owner, topology)
    )


def _is_promoted_by_operator(pod: SimulatedPod) -> bool:
    """Return whether the pod is a primary whose operator would give its role to a replica."""
    custom = CUSTOM_WORKLOADS.get(pod.owner.kind)
    return custom is not None and matches_map(custom.switchover_labels, pod.info.labels)


def _update_cause(owner: Owner) -> Cause | None:
    """Return a cause if an update of the owner stops all its pods at once, and otherwise None."""
    if owner.workload is not None and is_recreated_as_hook(owner.workload.object):
        return rollouts.recreated_as_hook(owner)
    try:
        bounds = rollout_bounds(owner.workload, owner.replicas) if owner.workload is not None else None
    except InvalidValueError:
        return None
    if owner.workload is None or bounds is None or not bounds.problem or bounds.unavailable < bounds.replicas:
        return None
    if bounds.replicas == 1 and singletons.second_replica_risk(owner.workload):
        return rollouts.update_stops_singleton(owner, bounds)
    return rollouts.update_stops_all_pods(owner, bounds.problem)


def blockage_causes(obstacle: Obstacle, timeline: Timeline, scenario: Scenario) -> list[Cause]:
    """Return the causes of a drain or rollout that `obstacle` holds up.

    If a disruption budget only waits for a replacement pod, the first cause is whatever delays that pod. If the drain
    runs into a provider's deadline, that is the last cause.
    """
    causes = [obstacle_cause(obstacle, scenario)]
    if obstacle.kind is ObstacleKind.BUDGET and (budget := obstacle.budget):
        replacement_obstacle = timeline.obstacles.get(obstacle.pod.owner)
        if replacement_obstacle and not budget.problem:  # a budget with a `problem` never allows an eviction
            causes.insert(0, obstacle_cause(replacement_obstacle, scenario))
        elif obstacle.deadline:
            allows_one = budget.healthy > budget.desired_healthy and not (budget.problem or budget.problem_at_minimum)
            if allows_one:  # the budget is sound, but the new pod takes longer than the drain may
                causes = [evictions.slow_replacement(obstacle.pod.owner)]
    if obstacle.deadline is not None:
        causes.append(evictions.drain_deadline(obstacle.pod.owner, obstacle.deadline))
    return causes


def obstacle_cause(obstacle: Obstacle, scenario: Scenario) -> Cause:
    """Return the cause that stands for an obstacle in the given scenario."""
    owner = obstacle.pod.owner
    in_rollout = scenario is Scenario.ROLLOUT
    match obstacle.kind:
        case ObstacleKind.TOLERATION:
            return replacement.long_toleration(owner, obstacle.seconds)
        case ObstacleKind.CONTROL_PLANE_DOWN:
            return replacement.control_plane_down(obstacle.subject)
        case ObstacleKind.WEBHOOK:
            own_backends = owner.pods[0].backends if owner.pods else ()
            if any(backend.key == obstacle.detail for backend in own_backends):  # the owner runs the webhook itself
                return replacement.webhook_deadlock(obstacle.subject)
            return replacement.webhook_down(obstacle.subject, obstacle.detail)
        case ObstacleKind.DEFECT:
            return replacement.cannot_start_pods(owner, obstacle.detail)
        case ObstacleKind.SETBACK if obstacle.setback is not None:
            return replacement.does_not_come_back(owner, obstacle.setback)
        case ObstacleKind.QUOTA:
            return replacement.quota_exceeded(obstacle.subject, obstacle.detail, owner)
        case ObstacleKind.QUOTA_UNSPECIFIED:
            return replacement.quota_needs_value(obstacle.subject, obstacle.detail, owner)
        case ObstacleKind.VOLUME_ATTACHED:
            if in_rollout:
                return rollouts.volume_blocks_update(owner, obstacle.subject)
            return replacement.volume_still_attached(owner, obstacle.subject)
        case ObstacleKind.INIT_CONTAINER:
            return replacement.init_container_waits(owner, obstacle.subject)
        case ObstacleKind.UNSCHEDULABLE:
            return _unschedulable_cause(obstacle, in_rollout)
        case ObstacleKind.NO_NEW_NODE:
            return evictions.no_new_node(owner, obstacle.detail)
        case ObstacleKind.BUDGET_OVERLAP:
            return evictions.overlapping_budgets(owner, obstacle.detail)
        case ObstacleKind.BUDGET if obstacle.budget is not None:
            return evictions.budget_blocks_evictions(owner, obstacle.budget, obstacle.detail)
    return _SIMPLE_OBSTACLES[obstacle.kind](owner)


def _unschedulable_cause(obstacle: Obstacle, in_rollout: bool) -> Cause:
    """Return why a new pod fits on no node: old pods in a rollout, a volume, a pin to one node, or another reason."""
    pod = obstacle.pod
    if in_rollout:
        return rollouts.unschedulable_surge_pod(pod.owner, obstacle.detail)
    if claim := next((claim for claim in pod.info.claims if claim.node_local), None):
        return replacement.node_local_volume(pod.owner, claim.name)
    claim = next((claim for claim in pod.info.claims if claim.node_affinity is not None), None)
    if claim is not None and obstacle.volume_bound:
        return replacement.zonal_volume(pod.owner, claim.name)
    if pod.owner.workload is not None and (node := pinned_node(pod.owner.workload.spec)):
        return replacement.pinned_to_node(pod.owner, node)
    return replacement.unschedulable_replacement(pod.owner, obstacle.detail)
