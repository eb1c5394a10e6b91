"""Computes latency quantiles of successful probes, and the time series for reports."""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Iterable, Sequence

from evenkeel.base.result.model import BUCKET_S, Bucket, Quantiles
from evenkeel.chaos.clients.prober.sample import Sample


def quantile(ordered: Sequence[float], share: float) -> float:
    """Return the smallest value that `share` (0 to 1) of the sorted, non-empty values do not exceed."""
    return ordered[max(0, math.ceil(share * len(ordered)) - 1)]


def latency_quantiles(samples: Iterable[Sample]) -> Quantiles:
    """Return the median, 99th percentile and maximum latency of the successful probes, in seconds."""
    ordered = sorted(round(s.latency, 6) for s in samples if s.ok)
    if not ordered:
        return Quantiles()
    return Quantiles(p50_s=quantile(ordered, 0.5), p99_s=quantile(ordered, 0.99), max_s=ordered[-1])


def timeline(samples: Iterable[Sample], zero: float) -> list[Bucket]:
    """Group the samples into buckets of `BUCKET_S` seconds, counted from `zero` on the monotonic clock.

    Buckets without a conclusive probe are omitted.
    """
    buckets: dict[int, list[Sample]] = defaultdict(list)
    for sample in samples:
        if sample.outcome.conclusive:
            buckets[math.floor((sample.scheduled - zero) / BUCKET_S)].append(sample)
    series = []
    for number, bucket_samples in sorted(buckets.items()):
        latencies = [sample.latency for sample in bucket_samples if sample.ok]
        slowest = round(max(latencies), 6) if latencies else None
        series.append(Bucket(number * BUCKET_S, len(latencies), len(bucket_samples) - len(latencies), slowest))
    return series
