"""Verdicts of the other-metrics, scale-to-zero and node-scaling scenarios on synthetic recordings."""

from __future__ import annotations

from evenkeel.chaos.load.recording import LoadRecording, ServiceRecording, TimelineMark
from evenkeel.chaos.load.sampler import PodSample, WorkloadSample
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN
from tests.chaos.load.test_evaluation import evaluate_metrics, verdict
from tests.chaos.load.test_overload_and_retry_verdicts import SLOW, traffic_stats

VERY_SLOW = 215  # a bucket: 36 s


def sample(at: float, ready: int, wanted: int | None = None) -> WorkloadSample:
    pods = tuple(PodSample(name=f"pod-{n}", ready=True, terminating=False) for n in range(ready))
    return WorkloadSample(at=at, desired_replicas=ready if wanted is None else wanted, pods=pods)


def scale_to_zero_verdict(*, lost: int = 0, bucket: int = SLOW, pods_before: int = 0, recovered: float = 30.0) -> str:
    recording = LoadRecording(
        tracks=[
            ServiceRecording(
                name="sleeper",
                seconds=[traffic_stats(11, 8, lost, bucket, s200=8), traffic_stats(12, 8, s200=8)],
                workload_samples=[sample(10.5, pods_before), sample(12.5, 1)],
            )
        ],
        marks=[
            TimelineMark(at=10.0, kind="ready", what=""),
            TimelineMark(at=14.0, kind="ended", what=""),
            TimelineMark(at=14.0 + recovered, kind="recovered", what=""),
        ],
    )
    return verdict(evaluate_metrics(recording, "scale-to-zero"))


def test_service_that_scales_from_zero_on_the_first_request_passes() -> None:
    assert scale_to_zero_verdict() == PASS


def test_lost_request_slow_cold_start_and_slow_scale_down_fail() -> None:
    assert [
        scale_to_zero_verdict(lost=1),
        scale_to_zero_verdict(bucket=VERY_SLOW),
        scale_to_zero_verdict(recovered=90),
    ] == [FAIL] * 3


def test_service_that_was_never_at_zero_is_unknown() -> None:
    assert scale_to_zero_verdict(pods_before=1) == UNKNOWN


def other_metrics_verdict(*samples: WorkloadSample, recovered: float | None = 80.0, failed: int = 0) -> str:
    marks = [TimelineMark(at=10.0, kind="load", what=""), TimelineMark(at=60.0, kind="ended", what="")]
    if recovered is not None:
        marks.append(TimelineMark(at=recovered, kind="recovered", what=""))
    service = ServiceRecording(
        name="subject", seconds=[traffic_stats(20, 25, failed, s200=25)], workload_samples=list(samples)
    )
    recording = LoadRecording(tracks=[service], marks=marks)
    return verdict(evaluate_metrics(recording, "other-metrics"))


def test_service_that_scales_up_and_down_by_its_metric_passes() -> None:
    assert other_metrics_verdict(sample(12, 1), sample(30, 1, wanted=3), sample(33, 3), sample(80, 1)) == PASS


def test_service_that_never_scales_up_fails() -> None:
    assert other_metrics_verdict(sample(12, 1), sample(59, 1)) == FAIL


def test_service_that_never_scales_down_fails() -> None:
    assert other_metrics_verdict(sample(12, 1), sample(33, 3), sample(135, 3), recovered=None) == FAIL


def test_errors_during_scale_up_fail() -> None:
    assert other_metrics_verdict(sample(12, 1), sample(33, 3), sample(80, 1), failed=1) == FAIL


def node_scaling_verdict(after: float, *marks: TimelineMark) -> str:
    recording = LoadRecording(
        tracks=[ServiceRecording(name="filler")],
        marks=[TimelineMark(at=10.0, kind="load", what=""), *marks],
        values={"nodes-before": 3, "nodes-after": after},
    )
    return verdict(evaluate_metrics(recording, "node-scaling"))


def test_node_added_for_an_unschedulable_pod_passes() -> None:
    assert node_scaling_verdict(4, TimelineMark(at=100.0, kind="recovered", what="")) == PASS


def test_no_node_or_a_late_one_fails() -> None:
    assert node_scaling_verdict(3, TimelineMark(at=610.0, kind="ended", what="")) == FAIL
    assert node_scaling_verdict(4, TimelineMark(at=500.0, kind="recovered", what="")) == FAIL
