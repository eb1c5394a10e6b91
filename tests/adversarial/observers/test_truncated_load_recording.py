"""A passing load test becomes `unknown` when its Locust statistics or its pod samples are truncated."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from evenkeel.base.result.loads import Load as Result
from evenkeel.chaos.load.recording import LoadRecording
from tests.chaos.load.test_evaluation import judged, load_recording


def truncate_traffic_stats(recording: LoadRecording) -> None:
    neighbour = recording.track("neighbour")
    neighbour.seconds = neighbour.seconds[:14]


def truncate_pod_samples(recording: LoadRecording) -> None:
    neighbour = recording.track("neighbour")
    neighbour.workload_samples = neighbour.workload_samples[:36]


def result_after(change: Callable[[LoadRecording], None]) -> Result:
    recording = load_recording("apart")
    change(recording)
    return judged(recording, "apart")


@pytest.mark.parametrize(
    ("change", "reason"),
    [(truncate_traffic_stats, "locust recorded nothing in"), (truncate_pod_samples, "its pods could not be read for")],
)
def test_truncated_recording_is_unknown(change: Callable[[LoadRecording], None], reason: str) -> None:
    result = result_after(change)
    assert result.verdict == "unknown"
    assert reason in result.reason


def test_complete_recording_passes() -> None:
    result = result_after(lambda _: None)
    assert result.verdict == "pass", result.reason
