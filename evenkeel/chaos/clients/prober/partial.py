"""Finds partial outages: periods in which requests keep failing, with successes between them.

Three successes in a row end an outage window, so a service that fails every other request at random has many short
windows and no long one. Its users are affected from the first of them to the last.
"""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from evenkeel.base.result.model import EPISODE_GAP_S
from evenkeel.chaos.clients.prober.outage import Window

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


def longest_partial_outage(windows: Sequence[Window], interval_s: float) -> PartialOutage:
    """Return the longest partial outage among the `windows` of a target that was probed every `interval_s` seconds."""
    episodes: list[list[Window]] = []
    for window in windows:
        if not episodes or window.start - episodes[-1][-1].end > EPISODE_GAP_S:
            episodes.append([])
        episodes[-1].append(window)
    longest = PartialOutage()
    for episode in episodes:
        start = episode[0].start
        failed = 0
        for count, window in enumerate(episode, 1):  # every prefix, so that a sparse tail does not dilute the share
            failed += window.failed
            share = min(1.0, failed * interval_s / max(interval_s, window.end - start))
            candidate = PartialOutage(start, window.start + window.at_least, share)
            required_share = MIN_FAILED_FRACTION if count >= MIN_OUTAGE_WINDOWS else MAJORITY_FAILED_FRACTION
            if count > 1 and share >= required_share and candidate.seconds > longest.seconds:
                longest = candidate
    return longest
