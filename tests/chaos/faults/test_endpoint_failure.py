"""When a failing endpoint stops receiving requests, and when it receives them again. The samples are synthetic."""

from __future__ import annotations

import pytest

from evenkeel.base import profile
from evenkeel.chaos.faults.injection_record import InjectionRecord
from evenkeel.chaos.faults.network.endpoint_failure import (
    FAILURE_DURATION_S,
    RESPONDING_PODS_OBSERVATION_KEY,
    EndpointFailure,
    check_ejected,
    filter_script,
)
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.observer import Change
from evenkeel.chaos.history.sample import ProbeOutcome, Sample
from tests.chaos.faults.observations import observation_of, required_steps

VICTIM = Victim(kind="Pod", name="web-1", namespace="shop", variant="refuses")
INJECTED = 10.0


def injection_record(*, fails_until: float, probed_until: float = 60.0) -> InjectionRecord:
    """Ten requests a second. From the injection on, every fourth one fails until `fails_until` seconds later."""
    samples = []
    for number in range(int(probed_until * 10)):
        at = number / 10
        fails = INJECTED <= at < INJECTED + fails_until and number % 4 == 0
        outcome = ProbeOutcome.REFUSED if fails else ProbeOutcome.OK
        samples.append(Sample.of("probe", number, at, at, at + 0.01, outcome))
    return InjectionRecord(
        fault="F-28",
        profile=profile.load("lab"),
        samples={"app": samples},
        injected=INJECTED,
        injection_finished=INJECTED + FAILURE_DURATION_S + 0.5,
    )


def test_endpoint_without_requests_after_two_seconds_counts_as_ejected() -> None:
    assert check_ejected("app", injection_record(fails_until=2)).verdict == "pass"


def test_endpoint_that_keeps_failing_requests_is_not_ejected() -> None:
    check = check_ejected("app", injection_record(fails_until=FAILURE_DURATION_S))
    assert check.verdict == "fail"
    assert "30 of 120 requests to app failed" in check.message


def test_ejection_is_unknown_when_the_prober_ended_early() -> None:
    assert check_ejected("app", injection_record(fails_until=2, probed_until=INJECTED + 4)).verdict == "unknown"


def responding_pods(*polls: tuple[float, str]) -> list[Change]:
    return [
        Change(at=at, key=RESPONDING_PODS_OBSERVATION_KEY, old=None, new=frozenset(names.split()))
        for at, names in polls
    ]


@pytest.mark.parametrize(
    ("polls", "seconds"),
    [
        ([(8, "web-1 web-2"), (12, "web-2"), (INJECTED + FAILURE_DURATION_S + 5, "web-1")], 5),
        ([(8, "web-1 web-2"), (12, "web-1 web-2"), (20, "web-2")], None),  # a response before the failure ended
    ],
)
def test_endpoint_is_restored_when_it_responds_after_the_failure_ended(
    polls: list[tuple[float, str]], seconds: float | None
) -> None:
    assert required_steps(EndpointFailure(), observation_of(responding_pods(*polls), INJECTED, VICTIM)) == {
        "taken-back": seconds
    }


def test_restoration_is_not_awaited_when_responses_do_not_name_the_pod() -> None:
    assert required_steps(EndpointFailure(), observation_of(responding_pods((8, "welcome")), INJECTED, VICTIM)) == {}


def test_filter_matches_only_forwarded_packets() -> None:
    assert "hook forward" in filter_script("10.0.0.7", "silent")
    assert "ip6 daddr fd00::7" in filter_script("fd00::7", "slow")


def test_filter_that_matched_no_packet_does_not_verify_the_injection() -> None:
    counted = {"filtered packets to web-1": 0}
    assert not EndpointFailure().verify(VICTIM, counted, counted)
