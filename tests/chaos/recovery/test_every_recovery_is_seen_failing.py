"""Every recovery control has been observed to fail for the expected reason, which proves that it can fail."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from evenkeel.audit import catalogue
from evenkeel.chaos.result import PASS, Result
from tests.chaos.recovery.seen_failing import (
    RECORDED,
    Recording,
    controls_failed_by_lab_tests,
    evaluate_recording,
    reasons,
    recordings,
)

RECORDINGS = recordings()


@pytest.mark.parametrize("recording", RECORDINGS.values(), ids=RECORDINGS)
def test_a_recorded_run_with_a_broken_set_up_still_fails_for_its_reason(recording: Recording) -> None:
    outcome = evaluate_recording(recording)
    assert outcome.verdict == "fail", outcome.reason
    for text in recording.says:
        assert text in reasons(outcome)


@pytest.mark.parametrize("recording", RECORDINGS.values(), ids=RECORDINGS)
def test_a_control_asserts_only_on_what_its_faults_measure(recording: Recording) -> None:
    outcome = evaluate_recording(replace(recording, results=list(map(as_passed, recording.results))))
    assert outcome.verdict == "pass", outcome.reason


def as_passed(result: Result) -> Result:
    request_results = [replace(request, verdict=PASS, failed=0) for request in result.targets]
    checks = [replace(check, verdict=PASS) for check in result.checks]
    return replace(result, verdict=PASS, targets=request_results, checks=checks)


@pytest.mark.parametrize("recording", RECORDINGS.values(), ids=RECORDINGS)
def test_recording_documents_how_it_was_made(recording: Recording) -> None:
    assert recording.made
    assert recording.cluster
    assert recording.when
    assert recording.says


def test_a_recording_is_small_and_named_after_its_control() -> None:
    for file in RECORDED.rglob("*.json"):
        assert file.name.startswith(f"{RECORDINGS[file.stem].control}-"), file
        assert file.stat().st_size < 40_000, file


def test_every_recovery_control_has_a_failing_example() -> None:
    every = {id_ for id_ in catalogue.all_controls() if id_.startswith("REC-")}
    seen = set(controls_failed_by_lab_tests()) | {one.control for one in RECORDINGS.values()}
    assert every - seen == set(), "no broken set-up was seen to make these fail: see broken/"
    assert seen - every == set(), "there is no such control"
