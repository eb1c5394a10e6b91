"""Per-second statistics of several Locust processes are merged, and show whether the generator was saturated."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.chaos.load import generator, seconds
from evenkeel.chaos.load.seconds import TrafficStats


def _stats(t: int, cpu: float = 0.2, lag: float = 0.01) -> TrafficStats:
    return TrafficStats(t=t, users=10, planned_requests=50, ok=50, latency={0: 50}, cpu=cpu, timer_lag_s=lag)


def test_stats_of_two_processes_for_the_same_second_are_summed(tmp_path: Path) -> None:
    (tmp_path / "1.jsonl").write_text('{"t":7,"users":2,"asked":10,"ok":9,"failed":1,"latency":{"0":9},"cpu":0.5}\n')
    (tmp_path / "2.jsonl").write_text('{"t":7,"users":3,"asked":15,"ok":15,"latency":{"14":15},"cpu":0.7}\n{"t":8,"us')
    stats = seconds.read(tmp_path)
    assert [(s.t, s.users, s.planned_requests, s.ok, s.failed, s.cpu) for s in stats] == [(7, 5, 25.0, 24, 1, 0.7)]
    assert stats[0].quantile(0.3) == pytest.approx(0.001)
    assert stats[0].quantile(0.99) == pytest.approx(0.002, rel=0.03)


def test_quantile_of_an_empty_histogram_is_none() -> None:
    assert seconds.quantile({}, 0.5) is None


def test_an_idle_generator_is_no_bottleneck() -> None:
    assert generator.bottleneck([_stats(t) for t in range(20)]) == ""


def test_a_few_late_timers_are_tolerated() -> None:
    assert generator.bottleneck([_stats(t, lag=0.5 if t == 9 else 0.01) for t in range(20)]) == ""


@pytest.mark.parametrize("limited", [{"cpu": 0.97}, {"lag": 0.6}])
def test_a_generator_at_its_limit_is_the_bottleneck(limited: dict[str, float]) -> None:
    assert "bottleneck in 19 of 19 s" in generator.bottleneck([_stats(t, **limited) for t in range(20)])


def test_empty_recording_is_inconclusive() -> None:
    assert generator.bottleneck([]) == "locust recorded nothing"
