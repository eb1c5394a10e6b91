"""Finds the periods in which the remaining pods of a service can't carry its load.

The model assumes that requests are spread evenly and all cost the same CPU time, and that the requests beyond a pod's
CPU capacity fail. That share is a lower bound: a server that queues requests instead of rejecting them lets more of
them time out.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from math import inf, isinf
from typing import NamedTuple

from evenkeel.base.result.matrix import Effect, Scenario
from evenkeel.base.wording import join_truncated
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.impact import diagnosis
from evenkeel.model.impact.causes import load as causes
from evenkeel.model.impact.estimate import NEGLIGIBLE_OUTAGE_S, Estimate
from evenkeel.model.simulation.builders.loads import NEGLIGIBLE_DEMAND, shares_load
from evenkeel.model.simulation.model import Backend, Cluster, Owner, Traffic
from evenkeel.model.simulation.timeline import EndpointChange, Timeline

NOT_EVALUATED = "load was not evaluated: that needs CPU usage from a cluster's autoscalers, metrics API or Prometheus"


class _Interval(NamedTuple):
    start_s: float
    seconds: float
    failed_fraction: float
    overloaded: bool


def with_overload(
    outage: Estimate, backend: Backend, timeline: Timeline, cluster: Cluster, scenario: Scenario, target: str
) -> Estimate:
    """Return the longest overload of the backend, or `outage` if there is none or if that is worse.

    An overload includes the adjacent time in which requests fail at lost pods, as clients see no difference.
    `backend.pods_for_load` is the number of pods that the load needs. If one is enough, there is no overload.
    """
    changes = timeline.changes.get(backend)
    if backend.pods_for_load == 1 or not changes or outage.effect not in (Effect.OK, Effect.PART):
        return outage
    period = max(_failing_periods(_intervals(backend, changes)), key=_overloaded_s, default=[])
    seconds = round(sum(interval.seconds for interval in period), 1)
    if _overloaded_s(period) <= NEGLIGIBLE_OUTAGE_S or (not outage.possible and outage.duration_s > seconds):
        return outage
    owner = _main_owner(backend)
    obstacle = timeline.obstacles.get(owner)
    all_causes = [
        causes.overload(owner, backend, cluster, scenario, _overloaded_s(period), timeline.scaled.get(owner, 0)),
        *([diagnosis.obstacle_cause(obstacle, scenario)] if obstacle is not None else []),
    ]
    if isinf(seconds):
        fraction = period[-1].failed_fraction
    else:  # the average over the period, weighted by time
        failed_s = sum(interval.failed_fraction * interval.seconds for interval in period)
        fraction = failed_s / sum(interval.seconds for interval in period)
    # The overload is only `possible` if the certain part of the load does not cause it. It is never certain for a
    # StatefulSet, whose pods may each have their own work, which the others don't take over.
    possible = owner.kind == "StatefulSet" or not any(
        interval.overloaded for interval in _intervals(backend, changes, certain=True)
    )
    return Estimate(Effect.PART, seconds, fraction, target, all_causes, possible=possible)


def _main_owner(backend: Backend) -> Owner:
    """Return the owner with the greatest load among those of the backend's pods."""
    return max((pod.owner for pod in backend.pods), key=lambda owner: owner.load.demand if owner.load else 0)


def _overloaded_s(period: Sequence[_Interval]) -> float:
    return sum(interval.seconds for interval in period if interval.overloaded)


def _failing_periods(intervals: Iterator[_Interval]) -> Iterator[list[_Interval]]:
    """Yield each run of consecutive intervals in which requests fail. The last run may be empty."""
    period: list[_Interval] = []
    for interval in intervals:
        if interval.failed_fraction:
            period.append(interval)
        elif period:
            yield period
            period = []
    yield period


def _intervals(backend: Backend, changes: Sequence[EndpointChange], *, certain: bool = False) -> Iterator[_Interval]:
    """Yield the periods between endpoint changes, each with the fraction of requests that fail. The last never ends.

    Requests fail if they go to a failed pod that is still an endpoint, or if they exceed what a serving pod can handle.
    With `certain`, `possible_demand` is ignored, which assumes that the main container causes all of a pod's CPU usage.
    """
    loads = [owner.load for owner in dict.fromkeys(pod.owner for pod in backend.pods) if owner.load is not None]
    if certain:
        loads = [replace(load, possible_demand=0) for load in loads]
    pods_per_node: dict[Traffic, Counter[str]] = {traffic: Counter() for traffic in Traffic}
    pods_per_node[Traffic.SERVING].update(pod.node.name for pod in backend.pods if pod.ready and pod.node is not None)
    demands: dict[str, float] = {}
    for next_index, change in enumerate(changes, 1):
        pods_per_node[change.old][change.node] -= 1
        pods_per_node[change.new][change.node] += 1
        end_s = changes[next_index].time_s if next_index < len(changes) else inf
        if end_s == change.time_s:
            continue  # simultaneous changes are all applied before the interval is judged
        # The unary plus drops nodes with a count of zero. Terminating pods serve only while no other pod does.
        serving = +pods_per_node[Traffic.SERVING] or +pods_per_node[Traffic.DRAINING]
        endpoints = serving.total() + pods_per_node[Traffic.FAILING].total()
        demands |= {node: sum(load.demand_on(node) for load in loads) for node in serving.keys() - demands.keys()}
        # A demand is the number of pods that the load needs. Each pod gets 1 / endpoints of the requests and can
        # handle 1 / demand of them, so the difference fails.
        overloaded = {node: count for node, count in serving.items() if demands[node] - NEGLIGIBLE_DEMAND > endpoints}
        excess = sum(count * (1 / endpoints - 1 / demands[node]) for node, count in overloaded.items())
        fraction = pods_per_node[Traffic.FAILING].total() / endpoints + excess if serving else 1.0
        yield _Interval(change.time_s, end_s - change.time_s, fraction, bool(overloaded))


def assumptions(cluster: Cluster, snapshot: Snapshot) -> Iterator[str]:
    """Yield sentences that say where the CPU usage came from, and for which workloads the load was not evaluated."""
    if problem := snapshot.recorded_usage.problem:
        yield f"the load is no higher than now, because its peak could not be read: {problem}"
    sources = {owner.load.usage.source for owner in cluster.owners if owner.load is not None}
    if not sources:
        yield NOT_EVALUATED
        return
    owners = (
        pod.owner
        for backend in cluster.backends
        if backend.serving > 1 and shares_load(backend)
        for pod in backend.pods
    )
    unknown = sorted({f"{owner.namespace}/{owner.name}" for owner in owners if owner.load is None})
    named = " or ".join(words for source, words in causes.SOURCES.items() if source in sources)
    yield f"load is the CPU usage {named}" + (f"; not evaluated for {join_truncated(unknown)}" if unknown else "")
