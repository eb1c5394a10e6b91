"""Detects whether a recovery has become slower, from the distribution of earlier runs instead of a fixed percentage.

There are two rules, and neither assumes a particular distribution:

- **shift**: the runs from some point on have ranks that occur by chance only once in a thousand times (the Wilcoxon
rank sum, maximized over all possible change points). This detects small changes.
- **jump**: each of the latest runs exceeds every earlier run by more than the range of the earlier runs. This detects
large changes while there are still few runs.

`benchmarks/regressions.py` simulates the detection rate and the false positive rate.
"""

from __future__ import annotations

import math
from bisect import bisect_left, bisect_right
from collections.abc import Sequence
from itertools import accumulate
from statistics import median, stdev, variance

from msgspec import Struct

MIN_CHANGE_S = 0.2  # a relevant change is at least 200 ms and at least 5 %
MIN_CHANGE_FRACTION = 0.05
MIN_RUNS_BEFORE = 5
MIN_RUNS_AFTER = 3
DETECTABLE_STDEVS = 2.0  # a slowdown this large is detected within ten runs in 95 % of cases


class Shift(Struct, frozen=True, kw_only=True):
    """A lasting change in a recovery time, with the medians before and after it, in seconds."""

    first_run_index: int
    before_s: float
    after_s: float

    @property
    def slower(self) -> bool:
        """Whether the recovery became slower."""
        return self.after_s > self.before_s


def min_relevant_change(seconds: float) -> float:
    """Return the smallest change, in seconds, that is worth acting on for a recovery of this duration."""
    return max(MIN_CHANGE_S, MIN_CHANGE_FRACTION * seconds)


def has_enough_runs(values: Sequence[float]) -> bool:
    """Return whether there are enough runs to detect a change."""
    return len(values) >= MIN_RUNS_BEFORE + MIN_RUNS_AFTER


def min_detectable_slowdown(values: Sequence[float]) -> float:
    """Estimate the smallest slowdown, in seconds, that would be detected within ten runs."""
    return max(min_relevant_change(median(values)), DETECTABLE_STDEVS * stdev(values))


def _z_threshold(runs: int) -> float:
    """Return the z-score of the rank sum that fewer than 1 in 100 unchanged series exceed within ten runs.

    It grows with `runs`, because more runs offer more candidate change points. The constants come from simulation.
    """
    return 2.3 + 0.28 * math.log(runs)


def latest_shift(values: Sequence[float]) -> Shift | None:
    """Return the latest change in recovery times, given oldest first; None without a change or enough runs."""
    latest = None
    start = 0
    while (split := _change_point(values[start:])) is not None:
        before = values[start : start + split]
        after = values[start + split :]
        latest = Shift(first_run_index=start + split, before_s=median(before), after_s=median(after))
        start += split
    return latest


def _change_point(values: Sequence[float]) -> int | None:
    """Return the index at which the values most likely changed, or None.

    The split whose rank sum has the most extreme z-score wins, if that exceeds the threshold. Otherwise, the first jump
    does. In both cases, the medians before and after the split must differ enough to matter.
    """
    if not has_enough_runs(values):
        return None
    ranks = _ranks(values)
    n = len(values)
    best_z = _z_threshold(n)
    best_split = None
    rank_sum_after = sum(ranks[MIN_RUNS_BEFORE:])
    spread = variance(ranks) / n  # zero if all values are equal
    jumps = _jumps(values)
    for split in range(MIN_RUNS_BEFORE, n - MIN_RUNS_AFTER + 1):
        runs_after = n - split
        z = (rank_sum_after - runs_after * (n + 1) / 2) / math.sqrt(runs_after * split * spread) if spread else 0.0
        if (abs(z) > best_z or (best_split is None and jumps[split])) and _is_relevant(values, split):
            best_z = max(best_z, abs(z))
            best_split = split
        rank_sum_after -= ranks[split]
    return best_split


def _is_relevant(values: Sequence[float], split: int) -> bool:
    """Return whether the medians differ by half of a relevant change, since the median of a few runs is imprecise."""
    before = median(values[:split])
    return abs(median(values[split:]) - before) >= min_relevant_change(before) / 2


def _jumps(values: Sequence[float]) -> list[bool]:
    """Return for each run whether it and all later runs took far longer than all earlier ones. The first is False."""
    lows = accumulate(values, min)
    highs = accumulate(values, max)
    lowest_after = list(accumulate(reversed(values), min))[::-1]
    return [False] + [
        after > high + max(high - low, min_relevant_change(high))
        for low, high, after in zip(lows, highs, lowest_after[1:], strict=False)
    ]


def _ranks(values: Sequence[float]) -> list[float]:
    """Return the rank of each value, from 1. Ties get the mean of their ranks."""
    ordered = sorted(values)
    return [(bisect_left(ordered, value) + 1 + bisect_right(ordered, value)) / 2 for value in values]
