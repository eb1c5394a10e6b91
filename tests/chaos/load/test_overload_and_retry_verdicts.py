"""Verdicts of the overload and retries scenarios on synthetic recordings."""

from __future__ import annotations

import pytest

from evenkeel.chaos.load.recording import LoadRecording, ServiceRecording, TimelineMark
from evenkeel.chaos.load.sampler import PodSample, WorkloadSample
from evenkeel.chaos.load.scenarios.overload import flood_rate
from evenkeel.chaos.load.seconds import TrafficStats
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN
from tests.chaos.load.test_evaluation import evaluate_metrics, verdict

FAST, SLOW = 40, 140  # buckets: 7 ms and 0.9 s


def traffic_stats(
    t: int, ok: int, failed: int = 0, bucket: int = FAST, slow: int = FAST, **statuses: int
) -> TrafficStats:
    return TrafficStats(
        t=t,
        users=1,
        planned_requests=float(ok + failed),
        ok=ok,
        failed=failed,
        latency={bucket: ok} if ok else {},
        failed_latency={slow: failed} if failed else {},
        statuses={int(status[1:]): count for status, count in statuses.items()},
        errors={},
        cpu=0.1,
        timer_lag_s=0.0,
    )


def overload_recording(
    core: TrafficStats, bulk: TrafficStats, fragile: TrafficStats, ready: int = 2, restarts: float = 0
) -> LoadRecording:
    pods = tuple(PodSample(name=f"kiosk-{n}", ready=n < ready, terminating=False) for n in range(2))
    return LoadRecording(
        tracks=[
            ServiceRecording(name="core", seconds=[core], workload_samples=[WorkloadSample(at=10.5, pods=pods)]),
            ServiceRecording(name="bulk", seconds=[bulk]),
            ServiceRecording(name="fragile", seconds=[fragile]),
        ],
        marks=[TimelineMark(at=10.0, kind="load", what=""), TimelineMark(at=11.0, kind="ended", what="")],
        values={"restarts": restarts},
    )


GOOD_CORE = traffic_stats(10, 20, s200=20)
GOOD_BULK = traffic_stats(10, 10, 90, s200=10, s429=80, s503=10)
GOOD_FRAGILE = traffic_stats(10, 0, 10, s500=2, s503=8)


def overload_verdict(recording: LoadRecording) -> str:
    return verdict(evaluate_metrics(recording, "overload"))


def test_overload_passes_if_excess_is_rejected_quickly_and_core_traffic_is_served() -> None:
    assert overload_verdict(overload_recording(GOOD_CORE, GOOD_BULK, GOOD_FRAGILE)) == PASS


def test_overload_without_rejections_is_unknown() -> None:
    assert overload_verdict(overload_recording(GOOD_CORE, traffic_stats(10, 100, s200=100), GOOD_FRAGILE)) == UNKNOWN


def test_slow_rejections_fail() -> None:
    assert (
        overload_verdict(overload_recording(GOOD_CORE, traffic_stats(10, 10, 90, slow=SLOW, s429=90), GOOD_FRAGILE))
        == FAIL
    )


def test_requests_without_a_response_fail() -> None:
    assert (
        overload_verdict(overload_recording(GOOD_CORE, traffic_stats(10, 10, 90, s429=80, s0=10), GOOD_FRAGILE)) == FAIL
    )


def test_slow_or_failed_core_requests_fail() -> None:
    assert (
        overload_verdict(overload_recording(traffic_stats(10, 20, bucket=SLOW, s200=20), GOOD_BULK, GOOD_FRAGILE))
        == FAIL
    )
    assert (
        overload_verdict(overload_recording(traffic_stats(10, 19, 1, s200=19, s503=1), GOOD_BULK, GOOD_FRAGILE)) == FAIL
    )


def test_restarted_or_unready_pod_fails() -> None:
    assert overload_verdict(overload_recording(GOOD_CORE, GOOD_BULK, GOOD_FRAGILE, restarts=1)) == FAIL
    assert overload_verdict(overload_recording(GOOD_CORE, GOOD_BULK, GOOD_FRAGILE, ready=1)) == FAIL


def test_circuit_breaker_that_never_opens_fails() -> None:
    assert overload_verdict(overload_recording(GOOD_CORE, GOOD_BULK, traffic_stats(10, 0, 10, s500=10))) == FAIL


@pytest.mark.parametrize(
    ("pod_cores", "machine_cores", "locust_cores", "rate"),
    [(0.3, 2, 0.04, 60), (0.3, 2, 0.02, 120), (0.3, 64, 0.04, 120), (0.3, 1, 0.5, 40), (0.6, 1, 0.5, 80)],
)
def test_the_flood_fits_the_machine_but_always_overloads_the_pods(
    pod_cores: float, machine_cores: float, locust_cores: float, rate: int
) -> None:
    assert flood_rate(pod_cores, machine_cores, [TrafficStats(t=0, ok=20, cpu=locust_cores)]) == rate


def retries_verdict(**values: float) -> str:
    defaults = {"acknowledged": 100.0, "retried": 7.0, "given-up": 0.0, "lost": 0.0, "doubled": 0.0, "longest": 2.0}
    overrides = {key.replace("_", "-"): value for key, value in values.items()}
    recording = LoadRecording(values={**defaults, **overrides})
    return verdict(evaluate_metrics(recording, "retries"))


def test_orders_stored_exactly_once_pass() -> None:
    assert retries_verdict() == PASS


def test_lost_duplicated_or_abandoned_order_fails() -> None:
    assert [retries_verdict(lost=1), retries_verdict(doubled=1), retries_verdict(given_up=1)] == [FAIL] * 3


def test_verdict_is_unknown_if_no_order_was_retried() -> None:
    assert retries_verdict(retried=0) == UNKNOWN
