"""Latency quantiles of the good answers, and the time series for the reports. Pure functions."""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Iterable, Sequence

from evenkeel.prober.sample import Sample
from evenkeel.result.model import BUCKET_S, Bucket, Quantiles


def quantile(ordered: Sequence[float], share: float) -> float:
    """The smallest value that `share` of the (sorted, non-empty) values don't exceed."""
    return ordered[max(0, math.ceil(share * len(ordered)) - 1)]


def latency(samples: Iterable[Sample]) -> Quantiles:
    """Quantiles over the good ones."""
    ordered = sorted(round(s.latency, 6) for s in samples if s.ok)
    if not ordered:
        return Quantiles()
    return Quantiles(p50_s=quantile(ordered, 0.5), p99_s=quantile(ordered, 0.99), max_s=ordered[-1])


def timeline(samples: Iterable[Sample], zero: float) -> list[Bucket]:
    """Those that have probes; `zero` is the instant that their time counts from."""
    buckets: dict[int, list[Sample]] = defaultdict(list)
    for sample in samples:
        if sample.outcome.judged:
            buckets[math.floor((sample.scheduled - zero) / BUCKET_S)].append(sample)
    found = []
    for number, inside in sorted(buckets.items()):
        good = [sample.latency for sample in inside if sample.ok]
        slowest = round(max(good), 6) if good else None
        found.append(Bucket(number * BUCKET_S, len(good), len(inside) - len(good), slowest))
    return found
