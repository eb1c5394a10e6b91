"""Computes latency quantiles of successful calls, and the time series for reports."""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Iterable, Sequence

from evenkeel.base.result.model import BUCKET_S, Bucket, Quantiles
from evenkeel.chaos.history.calls import Call


def quantile(ordered: Sequence[float], share: float) -> float:
    """Return the smallest value that `share` (0 to 1) of the sorted, non-empty values do not exceed."""
    return ordered[max(0, math.ceil(share * len(ordered)) - 1)]


def latency_quantiles(calls: Iterable[Call]) -> Quantiles:
    ordered = sorted(call.duration_s for call in calls if call.ok)
    if not ordered:
        return Quantiles()
    return Quantiles(p50_s=quantile(ordered, 0.5), p99_s=quantile(ordered, 0.99), max_s=ordered[-1])


def timeline(calls: Iterable[Call], zero: float) -> list[Bucket]:
    """Group the calls into buckets of `BUCKET_S` seconds from `zero`. Empty ones are omitted."""
    buckets: dict[int, list[Call]] = defaultdict(list)
    for call in calls:
        buckets[math.floor((call.start - zero) / BUCKET_S)].append(call)
    series = []
    for number, sent in sorted(buckets.items()):
        latencies = [call.duration_s for call in sent if call.ok]
        series.append(
            Bucket(number * BUCKET_S, len(latencies), len(sent) - len(latencies), max(latencies, default=None))
        )
    return series
