"""Finds the times in which no call of a client succeeded, and partial outages, in which only some did.

Three successes in a row end an outage window, so a service that fails every other request at random has many short
windows and no long one. Its users are affected from the first of them to the last.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import pairwise

import msgspec

from evenkeel.base.result.model import EPISODE_GAP_S
from evenkeel.chaos.clients.prober.outage import Interval, Window
from evenkeel.chaos.history.calls import Call

MIN_OUTAGE_WINDOWS = 5  # fewer are separate events, such as the fault and its rollback, unless most requests fail
MIN_FAILED_FRACTION = 0.05
MAJORITY_FAILED_FRACTION = 0.5


class PartialOutage(msgspec.Struct, frozen=True):
    """A period, by the monotonic clock, in which `share` of the requests failed. The default stands for none."""

    start: float = 0.0
    end: float = 0.0
    share: float = 0.0

    @property
    def seconds(self) -> float:
        """Return the seconds from the first failure to the last."""
        return self.end - self.start


class Burst(msgspec.Struct, frozen=True):
    """Failed calls without a recovery between them. The first began at `start` and the last at `end`."""

    start: float
    end: float
    failed: int
    position: Interval  # among all calls, counted in calls
    is_relapse: bool  # it follows the previous burst so closely that they belong together


def partial_outage(bursts: Iterable[Burst], min_bursts: int = MIN_OUTAGE_WINDOWS) -> PartialOutage:
    """Return the longest partial outage. It needs `min_bursts` bursts, or two if most of its calls have failed."""
    longest = PartialOutage()
    first, count, failed = None, 0, 0
    for burst in bursts:  # each may be the last, so that a sparse tail does not dilute the share
        if first is None or not burst.is_relapse:
            first, count, failed = burst, 1, burst.failed
            continue
        count, failed = count + 1, failed + burst.failed
        share = failed / max(failed, round(burst.position.end - first.position.start, 3))
        required_share = MIN_FAILED_FRACTION if count >= min_bursts else MAJORITY_FAILED_FRACTION
        if share >= required_share and burst.end - first.start > longest.seconds:
            longest = PartialOutage(first.start, burst.end, share)
    return longest


def longest_partial_outage(windows: Sequence[Window], interval_s: float) -> PartialOutage:
    """Return the longest partial outage among the `windows` of a target that was probed every `interval_s` seconds."""
    return partial_outage(
        Burst(
            window.start,
            window.start + window.at_least,
            window.failed,
            Interval(window.start / interval_s, window.end / interval_s),
            is_relapse=window.start - previous.end <= EPISODE_GAP_S,
        )
        for previous, window in pairwise([*windows[:1], *windows])
    )


def longest_silence(calls: Iterable[Call], start: float, end: float) -> Interval:
    """Return the longest time without a success, from `start` until `end` or the last success after it."""
    successes = sorted(call.end for call in calls if call.ok)
    return Interval(*max(pairwise([start, *successes, end]), key=lambda pair: pair[1] - pair[0]))


def exceeds(limit_s: float, *, proven_s: float, failed: int) -> bool:
    """Return whether an outage is over its limit, for any kind of client. A limit of 0 allows no failed call.

    `proven_s` is the lower bound of the longest outage, total or partial. That of a single failed call may be 0.
    """
    return proven_s > limit_s if limit_s else failed > 0
