"""Records when the observer read each kind of object, and the errors when it could not.

Checks use it to tell "did not happen" from "could not be read".
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from itertools import pairwise

import msgspec

NEVER = float("inf")
MAX_POLL_GAP_S = 5.0
"""The seconds for which polls may fail before an observation counts as incomplete. When API servers are killed, a poll
times out after a second, and two or three in a row fail until another server is found.
"""


class PollHistory(msgspec.Struct, frozen=True, kw_only=True):
    """The successful and failed polls of one kind of object, in ascending order of time."""

    kind: str  # "pods", "leases", or the name of a fault's own poller
    succeeded: list[float] = []
    failed: list[tuple[float, str]] = []

    def last_success(self, until: float) -> float | None:
        index = bisect_right(self.succeeded, until)
        return self.succeeded[index - 1] if index else None

    def longest_gap(self, start: float, end: float) -> tuple[float, float]:
        within = self.succeeded[bisect_left(self.succeeded, start) : bisect_right(self.succeeded, end)]
        points = [start, *within, end]
        return max(pairwise(points), key=lambda pair: pair[1] - pair[0])

    def describe_gap(self, start: float, end: float, allowed_s: float = MAX_POLL_GAP_S) -> str:
        if self.last_success(start) is None:
            return f"{self.kind} were not read before the injection{self.last_error_suffix(end)}"
        gap_start, gap_end = self.longest_gap(start, end)
        if gap_end - gap_start <= allowed_s:
            return ""
        since = f"starting {gap_start - start:.1f} s after the injection"
        return (
            f"{self.kind} could not be read for {gap_end - gap_start:.1f} s, {since}{self.last_error_suffix(gap_end)}"
        )

    def last_error_suffix(self, until: float = NEVER) -> str:
        errors = [error for at, error in self.failed if at <= until]
        return f" (last error: {errors[-1]})" if errors else ""
