"""Turns the changes to a backend's endpoints into the worst outage that its clients see."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from math import inf
from typing import NamedTuple

from evenkeel.model.impact.estimate import NEGLIGIBLE_OUTAGE_S
from evenkeel.model.simulation.model import Backend, Traffic, Trigger
from evenkeel.model.simulation.timeline import EndpointChange

_NODE_LEAVES = (Trigger.NODE_FAILED, Trigger.NODE_RESTARTED, Trigger.EVICTED)


class SimulatedOutage(NamedTuple):
    """A period of `seconds` in which up to a `fraction` (from 0 to 1) of the requests fail.

    `first` is the endpoint change that began the outage, and `triggers` are the reasons for all changes during it.
    `lost_quorum` is true if some pods were still serving, but fewer than a quorum.
    """

    seconds: float
    fraction: float
    first: EndpointChange
    triggers: frozenset[Trigger]
    lost_quorum: bool


class _Interval(NamedTuple):
    """A time without endpoint changes, in which `fraction` of the requests fail. `changes` happened at its start."""

    start_s: float
    end_s: float
    fraction: float
    changes: Sequence[EndpointChange]
    serving: int


def worst_outage(
    backend: Backend, changes: Sequence[EndpointChange], *, from_outside: bool = False
) -> SimulatedOutage | None:
    """Return the longest total outage, or else the longest partial one, or None if none is long enough to count.

    Requests `from_outside` may pass a proxy that does not fall back to terminating pods.
    """
    falls_back = not (from_outside and backend.routed_to_pods)
    failing = [interval for interval in _intervals(backend, changes, falls_back) if interval.fraction]
    if not failing:
        return None
    total = [interval for interval in failing if interval.fraction == 1]
    period = _longest_period(total) or _longest_period(failing)
    return _outage(period) if period else None


def _longest_period(intervals: Sequence[_Interval]) -> list[_Interval]:
    """Return the longest run of adjacent intervals. It is empty if that is negligible."""
    longest: list[_Interval] = []
    period: list[_Interval] = []
    for interval in intervals:
        if period and period[-1].end_s != interval.start_s:
            period = []
        period.append(interval)
        if _duration_s(period) > (_duration_s(longest) if longest else NEGLIGIBLE_OUTAGE_S):
            longest = period
    return longest


def _duration_s(period: Sequence[_Interval]) -> float:
    return round(period[-1].end_s - period[0].start_s, 1)


def _outage(period: Sequence[_Interval]) -> SimulatedOutage:
    """Return one outage that sums up a run of adjacent intervals.

    Its fraction is the highest among the intervals, ignoring the negligibly short ones if there are others.
    """
    opening = period[0].changes
    # Several changes may begin the outage together. Blame the last that made a pod fail its requests, or else the first
    # after which a pod does not serve.
    first = next((change for change in reversed(opening) if change.new is Traffic.FAILING), None)
    first = first or next((change for change in opening if change.new is not Traffic.SERVING), opening[0])
    worst_interval = max(
        period, key=lambda interval: (interval.end_s - interval.start_s > NEGLIGIBLE_OUTAGE_S, interval.fraction)
    )
    return SimulatedOutage(
        _duration_s(period),
        worst_interval.fraction,
        first,
        frozenset(change.trigger for interval in period for change in interval.changes),
        period[0].fraction == 1 and period[0].serving > 0,
    )


def _intervals(backend: Backend, changes: Sequence[EndpointChange], falls_back: bool) -> Iterator[_Interval]:
    """Yield the periods between changes, each with the fraction of requests that fail in it. The last never ends.

    If `falls_back` is true, terminating pods get the requests while no other pod is Ready.
    """
    pods = {Traffic.NONE: 0, Traffic.SERVING: backend.serving, Traffic.FAILING: 0, Traffic.DRAINING: 0}
    coverage = _NodeCoverage(backend) if backend.needs_pod_per_node else None
    first = 0
    for end, change in enumerate(changes, 1):
        pods[change.old] -= 1
        pods[change.new] += 1
        if coverage is not None:
            coverage.apply(change)
        end_s = changes[end].time_s if end < len(changes) else inf
        if end_s == change.time_s:
            continue  # simultaneous changes begin one interval together
        serving = pods[Traffic.SERVING]
        fraction = _failed_fraction(
            backend, serving, pods[Traffic.FAILING], pods[Traffic.DRAINING] if falls_back else 0
        )
        if coverage is not None:
            fraction = max(fraction, coverage.uncovered_fraction)
        yield _Interval(change.time_s, end_s, fraction, changes[first:end], serving)
        first = end


def _failed_fraction(backend: Backend, serving: int, failing: int, draining: int) -> float:
    """Return the fraction of requests that fail, given the number of pods in each state of `Traffic`.

    All requests fail if fewer pods respond than the backend requires, which is one or a quorum. Otherwise the fraction
    is that of the endpoints that still get requests but fail them.
    """
    if serving + draining < backend.required:
        return 1.0
    return failing / (serving + failing) if failing else 0.0


class _NodeCoverage:
    """Counts the nodes that still get requests but no longer have a pod to serve them."""

    def __init__(self, backend: Backend) -> None:
        self._pods = Counter(pod.node.name for pod in backend.pods if pod.ready and pod.node is not None)
        self._needed = set(self._pods)
        self._total = self._covered = len(self._pods)

    def apply(self, change: EndpointChange) -> None:
        """Update the counts after an endpoint change. A node that fails, restarts or is drained needs no pod."""
        if change.trigger in _NODE_LEAVES:
            self._needed.discard(change.node)
        was_covered = self._pods[change.node] > 0
        self._pods[change.node] += _responds(change.new) - _responds(change.old)
        self._covered += (self._pods[change.node] > 0) - was_covered

    @property
    def uncovered_fraction(self) -> float:
        return max(0, len(self._needed) - self._covered) / max(1, self._total)


def _responds(traffic: Traffic) -> bool:
    return traffic in (Traffic.SERVING, Traffic.DRAINING)
