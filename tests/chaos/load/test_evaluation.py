"""Evaluation of load tests that were recorded in the lab, unchanged and with one thing made worse."""

from __future__ import annotations

import gzip
from collections.abc import Callable
from pathlib import Path

import msgspec
import pytest

from evenkeel.base import profile
from evenkeel.base.profile import Profile
from evenkeel.base.result.loads import Load, LoadMetric
from evenkeel.chaos.checks.verdict import decide
from evenkeel.chaos.history.fault_times import WallClock
from evenkeel.chaos.history.history import History
from evenkeel.chaos.load import catalogue
from evenkeel.chaos.load.evaluation import Evaluation
from evenkeel.chaos.load.judge import judge, record_of
from evenkeel.chaos.load.recording import LoadRecording
from evenkeel.chaos.load.sampler import PodSample, WorkloadSample
from evenkeel.chaos.load.scaling_confirmation import NOT_CONFIRMED
from evenkeel.chaos.result import Result, Verdict
from evenkeel.prometheus.series import Series

FOLDER = Path(__file__).parent / "recordings"


def load_recording(name: str) -> LoadRecording:
    raw = gzip.decompress((FOLDER / f"{name}.json.gz").read_bytes())
    return decode_recording(raw)


def decode_recording(raw: bytes) -> LoadRecording:
    """Most recordings are older than any history file, and don't say when their traffic was to end."""
    recording = msgspec.json.decode(raw, type=LoadRecording, strict=False)
    ended = recording.mark_time("ended") or max(mark.at for mark in recording.marks)
    for track in recording.tracks:
        if track.traffic and track.seconds and track.traffic_ends_at is None:
            track.traffic_ends_at = min(track.seconds[0].t + track.traffic.duration_s, ended)
    return recording


def evaluate_recorded(
    name: str, scenario: str = "", limits: dict[str, dict[str, float]] | None = None
) -> dict[str, LoadMetric]:
    return metrics_by_name(load_recording(name), scenario or name, limits)


def metrics_by_name(
    recording: LoadRecording, scenario: str, limits: dict[str, dict[str, float]] | None = None
) -> dict[str, LoadMetric]:
    """Return the metrics by name. Of several metrics with the same name, keep the one with the worst verdict."""
    order = {"fail": 0, "unknown": 1, "pass": 2}
    return {f.name: f for f in sorted(evaluate_metrics(recording, scenario, limits), key=lambda f: -order[f.verdict])}


def evaluate_metrics(
    recording: LoadRecording, scenario: str, limits: dict[str, dict[str, float]] | None = None
) -> list[LoadMetric]:
    load_scenario = catalogue.find_scenario(scenario)
    evaluation = Evaluation(load_scenario.controls[0], limits or {})
    load_scenario.evaluate(recording, evaluation)
    return evaluation.figures


def verdict(figures: list[LoadMetric]) -> Verdict:
    return decide(record_of(figures)).verdict


def history_of(recording: LoadRecording, scenario: str, variant: str = "", policy: Profile | None = None) -> History:
    started = Result(name=scenario, variant=variant, verdict=Verdict.UNKNOWN)
    return History(experiment=started, policy=policy or profile.load("lab"), clock=WallClock(), section=recording)


def judged(recording: LoadRecording, scenario: str, variant: str = "", policy: Profile | None = None) -> Load:
    history = history_of(recording, scenario, variant, policy)
    return judge(history, history.policy)


def map_samples(
    recording: LoadRecording, change: Callable[[WorkloadSample], WorkloadSample], track: int = 0
) -> LoadRecording:
    recording.tracks[track].workload_samples = [change(sample) for sample in recording.tracks[track].workload_samples]
    return recording


# Unchanged recordings ------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("name", ["manual-scaling", "rolling-update", "autoscaling", "twice-the-pods", "apart"])
def test_healthy_lab_recordings_pass(name: str) -> None:
    metrics = evaluate_recorded(name)
    assert verdict(list(metrics.values())) == "pass", metrics
    assert load_recording(name).inconclusive_reason == ""


@pytest.mark.parametrize(
    ("name", "scenario", "lost"),
    [("manual-scaling-careless", "manual-scaling", 28), ("rolling-update-naive", "rolling-update", 5)],
)
def test_pods_without_graceful_shutdown_lose_requests(name: str, scenario: str, lost: int) -> None:
    errors = evaluate_recorded(name, scenario)["errors"]
    assert (errors.verdict, errors.value) == ("fail", lost)
    assert "connection closed" in errors.why


def test_autoscaling_times_and_throughput_gain_are_measured() -> None:
    autoscaling = evaluate_recorded("autoscaling")
    assert autoscaling["decision"].value == pytest.approx(15.45, abs=0.1)
    assert autoscaling["enough-pods"].value == pytest.approx(25.95, abs=0.1)
    assert autoscaling["shrunk"].value == pytest.approx(37.45, abs=0.1)
    assert evaluate_recorded("twice-the-pods")["throughput-gain"].value == pytest.approx(2.03, abs=0.01)


def test_a_run_whose_users_waited_for_responses_is_inconclusive() -> None:
    """This recording passed once, although little more than half of its load was sent."""
    assert "sent only 2760 of 5020 intended requests" in load_recording("autoscaling-closed-loop").inconclusive_reason


@pytest.mark.parametrize("name", ["autoscaling-closed-loop", "autoscaling-relapsing"])
def test_latency_that_is_good_for_a_few_seconds_has_not_recovered(name: str) -> None:
    assert evaluate_recorded(name, "autoscaling")["latency-back"].never_happened


@pytest.mark.parametrize(("bad_second", "recovered_s"), [(30, 31), (49, 50), (50, None), (59, None)])
@pytest.mark.parametrize("change", [{"latency": {180: 10}}, {"ok": 0, "latency": {}}, {"failed": 1}])
def test_latency_recovers_after_the_last_bad_second_of_the_peak(
    bad_second: int, recovered_s: float | None, change: dict[str, object]
) -> None:
    recording = load_recording("autoscaling")
    recording.service.seconds = [
        msgspec.structs.replace(second, **change) if second.t == recording.span[0] + bad_second else second
        for second in recording.service.seconds
    ]
    assert metrics_by_name(recording, "autoscaling")["latency-back"].value == recovered_s


def test_tighter_limit_in_the_profile_fails_the_metric() -> None:
    assert evaluate_recorded("autoscaling", limits={"ELA-01": {"decision": 10}})["decision"].verdict == "fail"


# Degraded recordings -------------------------------------------------------------------------------------------------


def test_autoscaler_that_never_scales_fails() -> None:
    idle = map_samples(
        load_recording("autoscaling"),
        lambda sample: msgspec.structs.replace(
            sample, desired_replicas=2, hpa_desired_replicas=2, pods=sample.pods[:2]
        ),
    )
    metrics = metrics_by_name(idle, "autoscaling")
    assert (metrics["decision"].verdict, metrics["decision"].never_happened) == ("fail", True)
    assert metrics["shrunk"].verdict != "pass", "what never grew has not shrunk either"


@pytest.mark.parametrize(
    ("ready", "up", "down"),
    [((2, 5, 2), "pass", "pass"), ((2, 5, 5), "pass", "fail"), ((2, 2, 2), "fail", "fail")],
)
def test_prometheus_must_see_the_scaling_that_the_api_showed(ready: tuple[int, ...], up: str, down: str) -> None:
    recording = load_recording("autoscaling")
    times = [recording.span[0] + offset_s for offset_s in (-90, -10, 30, 120)]
    # The pods of long before the load confirm nothing.
    recording.ready_in_prometheus = Series(labels={}, times=times, values=[9, *ready])
    metrics = metrics_by_name(recording, "autoscaling")
    assert (metrics["prometheus-up"].verdict, metrics["prometheus-down"].verdict) == (up, down)


def test_scaling_without_prometheus_is_reported_as_not_confirmed() -> None:
    recording = load_recording("autoscaling")
    figure = metrics_by_name(recording, "autoscaling")["prometheus-up"]
    assert (figure.value, figure.budget, figure.what) == (None, None, NOT_CONFIRMED)


def test_new_pods_that_do_not_stay_ready_fail() -> None:
    recording = load_recording("autoscaling")
    crashed_at = recording.span[0] + 30
    map_samples(
        recording,
        lambda sample: msgspec.structs.replace(sample, pods=sample.pods[:2]) if sample.at > crashed_at else sample,
    )
    assert metrics_by_name(recording, "autoscaling")["enough-pods"].verdict == "fail"


def test_latency_that_stays_high_fails() -> None:
    slow = load_recording("autoscaling")
    for second in slow.service.seconds:
        second.latency = {180: second.ok}  # 6.5 s
    assert metrics_by_name(slow, "autoscaling")["latency-back"].never_happened


def test_request_lost_during_scale_down_fails_only_that_control() -> None:
    lossy = load_recording("autoscaling")
    lossy.service.seconds[-10].failed = 1
    errors = {f.control: f.verdict for f in evaluate_metrics(lossy, "autoscaling") if f.name == "error-ratio"}
    assert errors == {"ELA-01": "pass", "ELA-02": "fail"}


def test_flapping_replica_count_fails() -> None:
    last = load_recording("autoscaling").service.workload_samples[-1].at

    def flap(sample: WorkloadSample) -> WorkloadSample:
        late = last - sample.at < 30
        return (
            msgspec.structs.replace(sample, desired_replicas=4 if int(last - sample.at) % 10 < 5 else 2)
            if late
            else sample
        )

    turns = metrics_by_name(map_samples(load_recording("autoscaling"), flap), "autoscaling")["turns"]
    assert turns.verdict == "fail"


def test_one_sample_with_too_few_ready_pods_fails() -> None:
    sample_numbers = iter(range(1000))
    fewer = map_samples(
        load_recording("rolling-update"),
        lambda sample: msgspec.structs.replace(sample, pods=sample.pods[:2]) if next(sample_numbers) == 90 else sample,
    )
    assert metrics_by_name(fewer, "rolling-update")["least-ready"].verdict == "fail"


def test_one_sample_with_too_many_pods_fails() -> None:
    sample_numbers = iter(range(1000))
    more = tuple(PodSample(name=f"more-{n}", ready=False, terminating=False) for n in range(2))
    crowded = map_samples(
        load_recording("rolling-update"),
        lambda sample: (
            msgspec.structs.replace(sample, pods=sample.pods + more) if next(sample_numbers) == 90 else sample
        ),
    )
    assert metrics_by_name(crowded, "rolling-update")["most-pods"].verdict == "fail"


def test_terminating_pods_are_not_counted() -> None:
    gone = tuple(PodSample(name=f"gone-{n}", ready=False, terminating=True) for n in range(5))
    leaving = map_samples(
        load_recording("rolling-update"), lambda sample: msgspec.structs.replace(sample, pods=sample.pods + gone)
    )
    assert metrics_by_name(leaving, "rolling-update")["most-pods"].verdict == "pass"


def test_pods_of_a_replicaset_scaled_to_zero_are_not_counted() -> None:
    """The last pod of a superseded revision can be sampled together with the first pod of the next one."""

    def superseded(sample: WorkloadSample) -> WorkloadSample:
        more = tuple(
            PodSample(name=f"more-{n}", ready=False, terminating=False, revision="overtaken") for n in range(2)
        )
        return msgspec.structs.replace(sample, pods=sample.pods + more, replicas_by_revision={"overtaken": 0})

    def still_desired(sample: WorkloadSample) -> WorkloadSample:
        return msgspec.structs.replace(superseded(sample), replicas_by_revision={"overtaken": 2})

    assert (
        metrics_by_name(map_samples(load_recording("rolling-update"), superseded), "rolling-update")[
            "most-pods"
        ].verdict
        == "pass"
    )
    assert (
        metrics_by_name(map_samples(load_recording("rolling-update"), still_desired), "rolling-update")[
            "most-pods"
        ].verdict
        == "fail"
    )


def test_traffic_to_a_bad_revision_fails() -> None:
    def served(sample: WorkloadSample) -> WorkloadSample:
        return msgspec.structs.replace(sample, ready_endpoints=frozenset(p.name for p in sample.pods))

    assert (
        metrics_by_name(map_samples(load_recording("rolling-update"), served), "rolling-update")["kept-out"].verdict
        == "fail"
    )


def test_unchanged_throughput_fails() -> None:
    flat = load_recording("twice-the-pods")
    flat.values["few_from"] = flat.values["many_from"]
    flat.values["few_to"] = flat.values["many_to"]
    assert metrics_by_name(flat, "twice-the-pods")["throughput-gain"].verdict == "fail"


def test_restart_of_a_neighbouring_service_fails() -> None:
    middle = load_recording("apart").tracks[1].workload_samples[20].at

    def rolled(sample: WorkloadSample) -> WorkloadSample:
        new = tuple(msgspec.structs.replace(p, name=f"{p.name}-new") for p in sample.pods)
        return (
            msgspec.structs.replace(sample, generation=sample.generation + 1, pods=new)
            if sample.at > middle
            else sample
        )

    metrics = metrics_by_name(map_samples(load_recording("apart"), rolled, track=1), "apart")
    assert (metrics["neighbour-versions"].verdict, metrics["neighbour-pods"].verdict) == ("fail", "fail")


def test_empty_recording_never_passes() -> None:
    for name in ("manual-scaling", "rolling-update", "autoscaling", "twice-the-pods", "apart"):
        empty = load_recording(name)
        for track in empty.tracks:
            track.seconds = []
            track.workload_samples = []
        assert verdict(list(metrics_by_name(empty, name).values())) != "pass", name


def test_failures_count_only_if_the_generator_kept_up() -> None:
    recording = load_recording("manual-scaling-careless")
    assert judged(recording, "manual-scaling").verdict == "fail"
    for second in recording.service.seconds:
        second.timer_lag_s = 1.0
    assert judged(recording, "manual-scaling").verdict == "unknown"


def test_failures_that_the_policy_of_the_run_accepted_do_not_pass_by_another() -> None:
    recording = load_recording("autoscaling")
    recording.values["ready-too-early"] = 1
    next(second for second in recording.service.seconds if second.t == recording.span[0] + 27).failed = 1
    history = history_of(recording, "autoscaling")
    assert [judge(history, policy).verdict for policy in (history.policy, Profile())] == ["pass", "unknown"]
