"""Sets aside the calls that tell nothing about an application, because the relay to its Service was slow or broken."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable, Sequence

from msgspec import Struct

from evenkeel.chaos.history.calls import RESOLUTION_S, Call

Period = tuple[float, float]


class PathGaps(Struct, frozen=True):
    """The periods in which the path through the relay did not work. Those of each field are in order, and don't
    overlap.
    """

    delays: Sequence[Period] = ()
    cuts: Sequence[Period] = ()  # the path ended connections
    unseen_failures: Sequence[Period] = ()  # connections failed in a way that may look like a success

    def hides(self, call: Call) -> bool:
        """Return whether the path may have decided the outcome or the duration of a call."""
        delays = _during(self.delays, call)
        if any(end - start > RESOLUTION_S for start, end in delays):
            return True
        if call.ok:
            return bool(_during(self.unseen_failures, call))
        delayed_s = sum(min(end, call.end) - max(start, call.start) for start, end in delays)
        return delayed_s > call.duration_s / 2 or bool(_during(self.cuts, call))

    def was_cut_since(self, moment: float) -> bool:
        return bool(self.cuts) and self.cuts[-1][1] >= moment

    def split[AnyCall: Call](self, calls: Iterable[AnyCall]) -> tuple[list[AnyCall], list[Period]]:
        """Return the calls that count, and a period (start, end) for each run of consecutive calls that don't.

        `calls` must be ordered by their start. After a cut, failures count again only once a call of the same name has
        succeeded, because the client may never reconnect. The same holds if the path hid the success that ended an
        outage. Otherwise two outages would seem to be one.
        """
        if not (self.delays or self.cuts or self.unseen_failures):
            return list(calls), []
        measured: list[AnyCall] = []
        unmeasured: list[Period] = []
        failing: dict[str, bool] = {}  # by name, for its last measured call
        awaiting_success: set[str] = set()
        previous_was_hidden = False
        for call in calls:
            is_hidden = self.hides(call) or (not call.ok and call.name in awaiting_success)
            if is_hidden:
                add_period(unmeasured, unmeasured[-1][0] if previous_was_hidden else call.start, call.end)
                if _during(self.cuts, call) or (call.ok and failing.get(call.name)):
                    awaiting_success.add(call.name)
            else:
                measured.append(call)
                failing[call.name] = not call.ok
                awaiting_success.discard(call.name)
            previous_was_hidden = is_hidden
        return measured, unmeasured


def describe(unmeasured: Sequence[Period]) -> str:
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
