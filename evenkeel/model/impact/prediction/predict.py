"""Predicts a drain, upgrade or failure: where the pods move, what blocks it, and which services are affected."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence

from evenkeel.base.profile import Profile
from evenkeel.base.result.base_types import Verdict
from evenkeel.base.result.matrix import Effect, Row, Scenario
from evenkeel.base.result.prediction import Prediction, ServiceImpact
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.impact import matrix, overload
from evenkeel.model.impact.assessment import other_variants
from evenkeel.model.impact.prediction import unknowns
from evenkeel.model.impact.prediction.blockers import find_blockers, find_drain_flags
from evenkeel.model.impact.prediction.moves import read_moves
from evenkeel.model.impact.prediction.services import importance, predict_rows, service_impacts
from evenkeel.model.impact.prediction.targets import PredictionRequest, RequestError, disruption_of, find_nodes
from evenkeel.model.impact.prediction.upgrade import summarize
from evenkeel.model.simulation.builders.model import build_model
from evenkeel.model.simulation.model import Cluster, SimulatedPod, pods_on
from evenkeel.model.simulation.node_lifecycle import unavailable_component
from evenkeel.model.simulation.scenarios.upgrade import Upgrade, with_unlucky_orders
from evenkeel.model.simulation.simulate import Disruption, simulate
from evenkeel.model.simulation.timeline import Timeline
from evenkeel.model.simulation.upgrades import pools

NEEDS_REAL_NODES = (
    "manifests have no nodes to drain or lose: simulate a cluster, a dump or a --snapshot, or get the worst case for "
    "any node with `evenkeel audit PATH`"
)


def predict(
    snapshot: Snapshot, profile: Profile, request: PredictionRequest, accept: Callable[[list[Row]], list[Row]] = list
) -> Prediction:
    """Return what the requested disruption would do to the cluster of a live or saved snapshot.

    `accept` marks the cells that a waiver or the baseline accepts.

    Raises:
        RequestError: The snapshot is of manifests, or the request does not match its nodes.
        Unreadable: The pods, workloads or Services could not be read.
    """
    if not snapshot.live:
        raise RequestError(NEEDS_REAL_NODES)
    model = build_model(snapshot, profile)
    snapshot, cluster = model.snapshot, model.cluster
    scenario = request.scenario
    draining = scenario is Scenario.DRAIN
    evicts = bool(scenario.traits.maintenance)  # a drain or an upgrade, as opposed to a failure
    nodes = find_nodes(request, cluster)
    node_names = {node.name for node in nodes}
    pods = [pod for node in nodes for pod in pods_on(node)]
    disruption = disruption_of(request, nodes, cluster)

    def rows_of(simulated: Disruption) -> list[Row]:
        orders = with_unlucky_orders(cluster, simulated) if isinstance(simulated, Upgrade) else [simulated]
        return accept(predict_rows(model, profile, scenario, orders, node_names))

    def failing_services(simulated: Disruption) -> list[str]:
        """Return the names of the services in scope that exceed their limit, or have an outage that is not waived."""
        return [
            impact.name
            for impact in service_impacts(rows_of(simulated), model, profile)
            if impact.in_scope and (impact.exceeds_limit or (impact.cell.is_outage and not impact.cell.waived))
        ]

    timeline = simulate(cluster, disruption, exhaustive=True)
    # Only evictions can be blocked. Whether they are may depend on the order of events, so several are simulated.
    timelines = _variants(timeline, cluster, disruption) if evicts else []
    blockers = find_blockers(timelines, pods, cluster)

    rows = rows_of(disruption)
    services = sorted(service_impacts(rows, model, profile), key=lambda service: service.name)
    services.sort(key=importance, reverse=True)

    # The gaps are what the prediction could not take into account. With any of them, the verdict is never `pass`.
    gaps = list(unknowns.unread_objects(scenario, cluster, snapshot))
    if profile.control_plane != "hidden" and not snapshot.namespace:
        gaps += unknowns.hidden_control_plane(scenario, nodes, cluster)
    gaps += unknowns.unmodelled_workloads(timeline, pods)
    gaps += _unreachable_now(rows, pods)
    if evicts:
        gaps += unknowns.stuck_pods(node_names, snapshot)

    assumptions = list(matrix.assumptions(cluster, snapshot, nodes_fail=not evicts))
    destinations_known = not (snapshot.unread_namespaces or cluster.unknown_nodes)
    moves = read_moves(timeline, pods, scenario, destinations_known=destinations_known)
    upgrade_summary = None
    if isinstance(disruption, Upgrade):
        upgrade_summary = summarize(disruption, timelines, blockers, services, failing_services)
        gaps += (caveat.text for caveat in disruption.caveats)
        gaps += unknowns.nodes_left_out(request.names, cluster)
        moves = [move for move in moves if move.ready_s is None]  # all pods move, so list only the stuck ones
        assumptions = [
            *pools.assumptions(disruption.strategies),
            *overload.assumptions(cluster, snapshot),
            *assumptions,
        ]
    upgrade_is_incomplete = bool(upgrade_summary and (upgrade_summary.nodes_left or moves))
    is_stuck = bool(blockers) or upgrade_is_incomplete
    return Prediction(
        verdict=_verdict(is_stuck, services, gaps),
        upgrade=upgrade_summary,
        scenario=scenario,
        nodes=sorted(node_names),
        zones=sorted(set(request.names)) if scenario is Scenario.ZONE else [],
        blockers=blockers,
        services=services,
        moves=moves,
        contested=timeline.contested,
        added_nodes=timeline.added_nodes,
        drain_flags=find_drain_flags(pods) if draining else [],
        down_now=sorted(row.name for row in rows if row.down_reason),
        unknowns=gaps,
        warnings=list(_shutdown_warnings(node_names, cluster)) if draining else [],
        assumptions=[*assumptions, *model.dependencies.gaps],
    )


def _variants(nominal: Timeline, cluster: Cluster, disruption: Disruption) -> list[Timeline]:
    """Return the first simulation (`nominal`), plus others if another order of events or nodes may end differently."""
    variants = other_variants(nominal, cluster)
    return [nominal, *(simulate(cluster, disruption, variant, exhaustive=True) for variant in variants)]


def _unreachable_now(rows: Sequence[Row], pods: Sequence[SimulatedPod]) -> Iterator[str]:
    """Yield the services that lose a Ready pod, but have no estimate because their requests fail already."""
    owners = {pod.owner.reference for pod in pods if pod.ready}
    for row in rows:
        if row.down_reason and not owners.isdisjoint(row.workloads):
            yield f"the impact on {row.name}, which is down now: {row.down_reason}"


def _verdict(is_stuck: bool, services: Sequence[ServiceImpact], gaps: Sequence[str]) -> Verdict:
    """Return `fail` if something is stuck or a service fails, else `unknown` if anything is unknown, else `pass`."""
    if is_stuck or any(service.cell.fails for service in services):
        return Verdict.FAIL
    if gaps or any(service.cell.effect is Effect.UNKNOWN for service in services):
        return Verdict.UNKNOWN
    return Verdict.PASS


def _shutdown_warnings(drained_nodes: set[str], cluster: Cluster) -> Iterator[str]:
    if component := unavailable_component(cluster, drained_nodes):
        yield f"{component} keeps running during the drain, but stops working if the drained nodes are shut down"
