"""Checks on polls of a Service: its endpoints, the pods that respond, and requests that reach a removed pod."""

from __future__ import annotations

import pytest

from evenkeel.chaos.faults.pods import endpoints
from evenkeel.chaos.faults.pods.endpoint_loss import EndpointLoss
from evenkeel.chaos.faults.pods.endpoints import SERVICE_OBSERVATION_KEY, ServicePoll
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.observer import Change
from evenkeel.chaos.safety.run_namespace import NAMESPACE
from tests.chaos.faults.observations import observation_of, required_steps

ALL_PODS = "abc"


def poll(number: int, listed: str, reached: str = "") -> ServicePoll:
    now = frozenset(listed)
    return ServicePoll(started_at=number - 0.4, ready_endpoints=now, responding_pods=frozenset(reached))


def timed_polls(*states: tuple[str, str]) -> list[tuple[float, ServicePoll]]:
    """Return one poll per second, each from the listed endpoints and the pods that responded."""
    return [(float(number), poll(number, *state)) for number, state in enumerate(states)]


def test_endpoint_count_that_drops_by_one_and_recovers_passes() -> None:
    check = endpoints.check_endpoint_count(timed_polls((ALL_PODS, ""), ("bc", ""), ("bc", ""), ("bcd", "")))
    assert (check.verdict, check.message) == ("pass", "the Service's endpoints went 3 → 2 → 3")


@pytest.mark.parametrize(
    "lists", [["abc", "abc"], ["abc", "bc"], ["abc", "c", "abc"], ["abc", "bc", "abc", "ab", "abc"]]
)
def test_any_other_sequence_of_endpoint_counts_fails(lists: list[str]) -> None:
    assert endpoints.check_endpoint_count(timed_polls(*((listed, "") for listed in lists))).verdict == "fail"


def test_endpoint_count_is_unknown_without_polls() -> None:
    assert endpoints.check_endpoint_count([]).verdict == "unknown"


def test_pod_reached_long_after_its_endpoint_was_removed_fails() -> None:
    check = endpoints.check_only_ready_reached(
        timed_polls((ALL_PODS, "a"), ("bc", "ab"), ("bc", "b"), ("bc", "a")), limit_s=1.5
    )
    assert check.verdict == "fail"
    assert check.message == "a was still reached 2.0 s after its endpoint was removed"


def test_proxies_may_apply_an_endpoint_removal_with_a_short_delay() -> None:
    check = endpoints.check_only_ready_reached(
        timed_polls((ALL_PODS, "a"), ("bc", "ab"), ("bc", "a"), ("bc", "b"), (ALL_PODS, "a")), limit_s=1.5
    )
    assert check.verdict == "pass"
    assert "at most 1.0 s more" in check.message


def test_a_pod_that_came_back_may_be_reached_again() -> None:
    assert (
        endpoints.check_only_ready_reached(
            timed_polls((ALL_PODS, ""), ("bc", "b"), (ALL_PODS, "a"), (ALL_PODS, "a"), (ALL_PODS, "a"))
        ).verdict
        == "pass"
    )


def test_pod_that_recovers_during_a_poll_may_respond_before_it_is_listed() -> None:
    states = [(ALL_PODS, "a"), ("bc", "b"), ("bc", "b"), ("bc", "b"), ("bc", "a"), (ALL_PODS, "a")]
    assert endpoints.check_only_ready_reached(timed_polls(*states)).verdict == "pass"
    assert endpoints.check_only_ready_reached(timed_polls(*states[:-1], ("bc", "a"), (ALL_PODS, "a"))).verdict == "fail"


def test_check_is_unknown_when_no_pod_responded() -> None:
    assert (
        endpoints.check_only_ready_reached(timed_polls((ALL_PODS, ""), ("bc", ""), (ALL_PODS, ""))).verdict == "unknown"
    )


def changes(*states: tuple[str, str]) -> list[Change]:
    return [
        Change(at=at, key=SERVICE_OBSERVATION_KEY, old=None, new=service_poll)
        for at, service_poll in timed_polls(*states)
    ]


def test_only_the_last_poll_before_the_injection_counts() -> None:
    polls = endpoints.polls(
        observation_of(changes(("", ""), ("a", ""), (ALL_PODS, ""), ("bc", ""), (ALL_PODS, "")), 2.5)
    )
    assert [len(service_poll.ready_endpoints) for _, service_poll in polls] == [3, 2, 3]


def test_poll_in_flight_at_the_injection_is_ignored() -> None:
    """On a busy cluster, such a poll began before the Service had all its endpoints."""
    slow = changes((ALL_PODS, ""), ("a", ""), ("bc", ""), ("bcd", ""))
    polls = endpoints.polls(observation_of(slow, 0.8))
    assert [at for at, _ in polls] == [0, 2, 3]
    assert endpoints.check_endpoint_count(polls).verdict == "pass"


def test_endpoints_recover_when_the_list_is_complete_after_a_removal() -> None:

    victim = Victim(kind="Service", name="endpoints", namespace=NAMESPACE, variant="deleted")
    history = changes((ALL_PODS, ""), ("bc", ""), ("bc", ""), (ALL_PODS, ""))
    assert required_steps(EndpointLoss(), observation_of(history, 0.5, victim)) == {"left": 0.5, "complete": 2.0}
    assert required_steps(EndpointLoss(), observation_of(history[:3], 0.5, victim)) == {"left": 0.5, "complete": None}
