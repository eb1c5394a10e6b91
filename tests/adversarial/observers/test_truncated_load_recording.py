"""A passing load test becomes `unknown` when its Locust statistics or its pod samples are truncated."""

from __future__ import annotations

import gzip
from collections.abc import Callable
from pathlib import Path

import msgspec
import pytest

from evenkeel.base import profile as profiles
from evenkeel.base.result.loads import Load as Result
from evenkeel.chaos.load import catalogue, runner
from evenkeel.chaos.load.recording import Recording
from evenkeel.chaos.result import UNKNOWN

RECORDED = Path(__file__).parents[2] / "chaos" / "load" / "recordings" / "apart.json.gz"


def truncate_traffic_stats(recording: Recording) -> None:
    neighbour = recording.track("neighbour")
    neighbour.seconds = neighbour.seconds[:14]


def truncate_pod_samples(recording: Recording) -> None:
    neighbour = recording.track("neighbour")
    neighbour.workload_samples = neighbour.workload_samples[:36]


def result_after(change: Callable[[Recording], None]) -> Result:
    recording = msgspec.json.decode(gzip.decompress(RECORDED.read_bytes()), type=Recording, strict=False)
    change(recording)
    result = Result(name="apart", variant="reference", verdict=UNKNOWN)
    return runner.complete_result(result, catalogue.find_scenario("apart"), recording, profiles.load("lab"))


@pytest.mark.parametrize(
    ("change", "reason"),
    [(truncate_traffic_stats, "locust recorded nothing in"), (truncate_pod_samples, "its pods could not be read for")],
)
def test_truncated_recording_is_unknown(change: Callable[[Recording], None], reason: str) -> None:
    result = result_after(change)
    assert result.verdict == "unknown"
    assert reason in result.reason


def test_complete_recording_passes() -> None:
    result = result_after(lambda _: None)
    assert result.verdict == "pass", result.reason
