"""The verification of an impaired link, and the limits on errors and latency. The samples are synthetic."""

from __future__ import annotations

from collections.abc import Mapping

import pytest

from evenkeel.base import profile
from evenkeel.chaos.faults.injection_record import InjectionRecord
from evenkeel.chaos.faults.network.bad_link import IMPAIRMENTS, BadLink, check_errors_and_latency
from evenkeel.chaos.history.sample import ProbeOutcome, Sample
from tests.chaos.faults.observations import CONTROL_PLANE_NODE


@pytest.mark.parametrize(
    ("after", "proven"),
    [
        ({"met": 500, "lost": 25}, True),
        ({"met": 500, "lost": 0}, False),  # a rule that hits nothing
        ({"met": 3, "lost": 1}, False),
        ({"sent": 900, "dropped": 0, "held back": 40}, True),
        ({"sent": 900, "dropped": 0, "held back": 0}, False),  # the rate limit was never reached
        ({"carried": 900, "delayed": 900, "corrupted": 0, "dropped": 0}, True),
        ({}, False),
    ],
)
def test_impairment_is_verified_by_packet_counters(after: Mapping[str, int], proven: bool) -> None:
    assert BadLink().verify(CONTROL_PLANE_NODE, {}, after) is proven


def test_every_target_has_its_impairment() -> None:
    assert set(BadLink.variants) == set(IMPAIRMENTS)


def sample(n: int, *, ok: bool = True, latency_s: float = 0.01) -> Sample:
    at = n * 0.05
    outcome = ProbeOutcome.OK if ok else ProbeOutcome.TIMEOUT
    return Sample.of("probe", n, at, at, at + latency_s, outcome)


def check_verdicts(samples: list[Sample]) -> dict[str, str]:
    record = InjectionRecord(
        fault="F-18",
        profile=profile.load("lab"),
        samples={"app": samples, "reference": samples[:1]},
        injected=1.0,
        proven=1.5,
        rollback_started=10.0,
        rollback_finished=10.5,
    )
    return {c.name: c.verdict for c in check_errors_and_latency(record)}


def test_few_failures_and_fast_responses_pass() -> None:
    samples = [sample(n, ok=n != 100) for n in range(300)]
    assert check_verdicts(samples) == {"app-failed-percent": "pass", "app-p99": "pass"}


def test_one_failure_in_ten_is_too_many() -> None:
    assert check_verdicts([sample(n, ok=bool(n % 10)) for n in range(300)])["app-failed-percent"] == "fail"


def test_slow_responses_fail_the_p99_check_even_without_errors() -> None:
    late = [sample(n, latency_s=1.5 if 40 < n < 100 else 0.01) for n in range(300)]
    assert check_verdicts(late) == {"app-failed-percent": "pass", "app-p99": "fail"}


def test_error_rate_is_unknown_without_probes_during_the_fault() -> None:
    assert check_verdicts([sample(1)]) == {"app-failed-percent": "unknown"}
