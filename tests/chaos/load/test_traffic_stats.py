"""Locust's calls are summarized by second, and show whether the generator was saturated."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from evenkeel.chaos.history.locust_recording import LocustRecording, Request, Status
from evenkeel.chaos.load import generator, seconds
from evenkeel.chaos.load.seconds import TrafficStats


def _stats(t: int, cpu: float = 0.2, lag: float = 0.01) -> TrafficStats:
    return TrafficStats(t=t, users=10, planned_requests=50, ok=50, latency={0: 50}, cpu=cpu, timer_lag_s=lag)


def test_a_request_counts_in_the_second_of_its_end() -> None:
    statuses = [Status(at, users, 0.5, 0.0, 0.0, []) for at, users in ((7, 0), (7.5, 1), (8, 2), (8.5, 2), (9, 3))]
    requests = [Request("GET /", 7.1, 0.002, status=200), Request("GET /", 7.9, 0.2, "status 429", status=429)]
    stats = seconds.summarize(LocustRecording(requests, statuses), rate_per_user=5)
    assert [(s.t, s.planned_requests, s.ok, s.failed, s.cpu) for s in stats] == [(7, 10, 1, 0, 0.5), (8, 15, 0, 1, 0.5)]
    assert stats[0].quantile(0.99) == pytest.approx(0.002, rel=0.03)
    assert stats[1].statuses == {429: 1}


def test_a_stall_leaves_a_gap_and_loses_no_request() -> None:
    statuses = [Status(at, 1, 0.0, lag_s, 0.0, []) for at, lag_s in ((7, 0), (11, 3.5), (11.5, 0))]
    requests = [Request("GET /", at, 0.1, "TimeoutError") for at in (9, 12)]
    stats = seconds.summarize(LocustRecording(requests, statuses), rate_per_user=5)
    assert [(s.t, s.failed, s.timer_lag_s) for s in stats] == [(7, 1, 3.5), (11, 1, 0)]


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


@pytest.mark.parametrize(("interrupted_s", "is_bottleneck"), [(2, False), (10, True)])
def test_a_relay_that_is_often_interrupted_is_the_bottleneck(interrupted_s: int, is_bottleneck: bool) -> None:
    stats = [replace(_stats(t), ok=0, unmeasured=50) if 0 < t <= interrupted_s else _stats(t) for t in range(100)]
    assert bool(generator.bottleneck(stats)) is is_bottleneck
