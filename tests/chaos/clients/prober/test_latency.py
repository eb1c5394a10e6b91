"""Tests of latency quantiles and probe timelines."""

from __future__ import annotations

from hypothesis import given
from hypothesis import strategies as st

from evenkeel.chaos.history.latency import latency_quantiles, quantile, timeline
from evenkeel.chaos.history.sample import ProbeOutcome, Sample


def test_failed_probes_have_no_latency() -> None:
    samples = [
        Sample.of("probe", 0, 0.0, 0.0, 0.01, ProbeOutcome.OK),
        Sample.of("probe", 1, 0.05, 0.05, 1.05, ProbeOutcome.TIMEOUT),
    ]
    assert latency_quantiles(samples).max_s == 0.01
    assert latency_quantiles(samples[1:]).p50_s is None


def test_timeline_counts_each_probe_once_relative_to_the_injection() -> None:
    samples = [
        Sample.of(
            "probe", i, i * 0.05, i * 0.05, i * 0.05 + 0.002, ProbeOutcome.REFUSED if 10 <= i < 14 else ProbeOutcome.OK
        )
        for i in range(20)
    ]
    rows = timeline(samples, zero=0.5)
    assert rows[0].t_s == -0.5
    assert sum(row.ok + row.failed for row in rows) == 20
    assert [row.failed for row in rows] == [0, 0, 4, 0]


@given(st.lists(st.floats(0, 10), min_size=1), st.floats(0.01, 1.0))
def test_quantile_is_an_observed_value_with_enough_values_at_or_below_it(values: list[float], share: float) -> None:
    ordered = sorted(values)
    result = quantile(ordered, share)
    assert result in values
    assert sum(v <= result for v in values) >= share * len(values) - 1e-6
