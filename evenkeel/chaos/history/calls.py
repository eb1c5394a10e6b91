"""The calls that a client has made, with their outcomes."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Sequence

from msgspec import Struct

from evenkeel.chaos.history.fault_times import FaultTimes

RESOLUTION_S = 1.0  # a shorter time without a success is not held against a lower limit


class Call(Struct, frozen=True, gc=False):
    """A probe, a request, a write or a call of a function that has ended. `error` is empty if it succeeded."""

    name: str
    start: float
    duration_s: float
    error: str = ""

    @property
    def due(self) -> float:
        """The time at which it should have begun."""
        return self.start

    @property
    def end(self) -> float:
        """The time of the response, the error or the timeout."""
        return self.start + self.duration_s

    @property
    def ok(self) -> bool:
        return not self.error


class CallHistory(Struct, frozen=True):
    """The calls of one client in the order of their start. Those that ended before `start` were its warm-up."""

    calls: Sequence[Call]
    start: float
    end: float
    in_flight: Sequence[float] = ()  # the start of each call that has no outcome yet
    stalls: Sequence[tuple[float, float]] = ()  # from when to when the client itself did not run
    problem: str = ""  # why failures may have gone unnoticed at any time
    faults: Sequence[FaultTimes] = ()  # those of its test session, at any time
    ended_within: str = ""  # the name of a fault whose outage may have come only after `end`
    unmeasured: Sequence[tuple[float, float]] = ()  # when calls were made that `path_gaps` has set aside

    @classmethod
    def of(cls, calls: Iterable[Call]) -> CallHistory:
        ordered = sorted(calls, key=lambda call: call.start)
        return cls(ordered, ordered[0].start, max(call.end for call in ordered)) if ordered else cls((), 0.0, 0.0)

    def between(self, start: float, end: float) -> list[Call]:
        return [call for call in self.calls if call.end >= start and call.start <= end]

    def unmeasured_between(self, start: float, end: float) -> list[tuple[float, float]]:
        return [(began, ended) for began, ended in self.unmeasured if ended >= start and began <= end]

    def is_complete(self, until: float) -> bool:
        return self.end >= until and all(start >= until for start in self.in_flight)


def without_message(error: str) -> str:
    """Return only the type of an error, without its message, which may quote a secret header or body."""
    return error.partition(": ")[0]


def by_name(calls: Iterable[Call]) -> dict[str, list[Call]]:
    groups = defaultdict(list)
    for call in calls:
        groups[call.name].append(call)
    return dict(groups)
