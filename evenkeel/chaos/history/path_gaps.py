"""Sets aside the calls that tell nothing about an application, because the path to its address was slow or broken."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable, Sequence
from typing import TypeVar

from msgspec import Struct

from evenkeel.chaos.history.calls import RESOLUTION_S, Call

AnyCall = TypeVar("AnyCall", bound=Call)
Period = tuple[float, float]


class PathGaps(Struct, frozen=True):
    """When the path did not work. The periods of each field are in order, and do not overlap."""

    delays: Sequence[Period] = ()
    cuts: Sequence[Period] = ()  # it ended connections
    unseen_failures: Sequence[Period] = ()  # it accepted connections that the Service did not

    def hides(self, call: Call) -> bool:
        """Return whether the path may have decided the outcome or the duration of a call."""
        delays = _during(self.delays, call)
        if any(end - start > RESOLUTION_S for start, end in delays):
            return True
        if call.ok:
            return bool(_during(self.unseen_failures, call))
        delayed_s = sum(min(end, call.end) - max(start, call.start) for start, end in delays)
        return delayed_s > call.duration_s / 2 or bool(_during(self.cuts, call))

    def split(self, calls: Iterable[AnyCall]) -> tuple[list[AnyCall], list[Period]]:
        """Return the measured calls, and a period for each series of the others. `calls` are ordered by their start.

        After a cut, failures count again only once a call of the same name has succeeded, because a client may never
        reconnect.
        """
        if not (self.delays or self.cuts or self.unseen_failures):
            return list(calls), []
        measured: list[AnyCall] = []
        unmeasured: list[Period] = []
        disconnected: set[str] = set()
        is_in_series = False
        for call in calls:
            if call.ok:
                disconnected.discard(call.name)
            elif _during(self.cuts, call):
                disconnected.add(call.name)
            is_hidden = call.name in disconnected or self.hides(call)
            if is_hidden:
                add_period(unmeasured, unmeasured[-1][0] if is_in_series else call.start, call.end)
            else:
                measured.append(call)
            is_in_series = is_hidden
        return measured, unmeasured


def describe(unmeasured: Sequence[Period]) -> str:
    """Return why the calls of these periods do not count."""
    seconds = sum(end - start for start, end in unmeasured)
    return f"calls in {seconds:.1f} s do not count, because the relay to the Service was slow or interrupted"


def add_period(periods: list[Period], start: float, end: float) -> None:
    """Append a period, merged with those that do not end before it."""
    while periods and periods[-1][1] >= start:
        earlier_start, earlier_end = periods.pop()
        start, end = min(start, earlier_start), max(end, earlier_end)
    periods.append((start, end))


def _during(periods: Sequence[Period], call: Call) -> Sequence[Period]:
    first = bisect_left(periods, call.start, key=lambda period: period[1])
    return periods[first : bisect_left(periods, call.end, key=lambda period: period[0])]
