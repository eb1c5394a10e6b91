"""A named request fails when its outage is proven, and passes only when one is ruled out."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from evenkeel.chaos.checks import call_results, locust_requests
from evenkeel.chaos.history.locust_recording import LocustRecording, Request, Status, saturated_fraction
from evenkeel.chaos.result import RequestResult, timestamp

START = 10.0
ROLLBACK = 70.0
END = 80.0


def requests(every_s: float = 0.25, fails: Callable[[float], bool] = lambda _: False) -> list[Request]:
    times = [number * every_s for number in range(int(END / every_s))]
    return [Request("GET /", at, 0.01, "status 503" if fails(at) else "") for at in times]


def measure(sent: list[Request], limit_s: float | None = 5.0, pending: float | None = None) -> RequestResult:
    status = Status(END, 1, 0.0, 0.0, 0.0, [] if pending is None else [("GET /", pending)])
    by_name = LocustRecording(requests=sent, statuses=[status]).by_name(timeout_s=5.0)
    period = call_results.Period(start=START, end=ROLLBACK, rollback=ROLLBACK, format_timestamp=timestamp)
    return call_results.measure("GET /", by_name["GET /"], period, END, limit_s=limit_s, timeout_s=5.0)


@pytest.mark.parametrize(("outage_s", "verdict"), [(0, "pass"), (4, "pass"), (5.25, "unknown"), (6, "fail")])
def test_an_outage_is_compared_with_the_limit_by_both_of_its_bounds(outage_s: float, verdict: str) -> None:
    request = measure(requests(fails=lambda at: 20 <= at < 20 + outage_s), limit_s=5.1)
    assert request.verdict == verdict, request.reason
    assert request.longest_outage_s <= outage_s <= request.longest_outage_s + request.error_bar_s


@pytest.mark.parametrize(
    ("since", "until", "counts"),
    [(START, ROLLBACK, (60, 60)), (0, 5, (0, 60)), (ROLLBACK + 2, ROLLBACK + 4, (2, 64))],
    ids=["throughout", "before", "after the rollback"],
)
def test_the_counts_cover_the_fault_and_all_failures_since(since: float, until: float, counts: tuple[int, int]) -> None:
    request = measure(requests(every_s=1, fails=lambda at: since <= at < until))
    assert (request.failed, request.requests) == counts


def test_silence_is_not_success() -> None:
    request_result = measure([request for request in requests() if not 20 < request.start < 30])
    assert (request_result.verdict, request_result.failed) == ("unknown", 0)
    assert "none succeeded for 10.0 s" in request_result.reason


@pytest.mark.parametrize(("every_s", "advice"), [(6, "run about 210 users instead of 20"), (30, "even 500 users")])
def test_a_rare_request_says_how_many_users_would_do(every_s: float, advice: str) -> None:
    period = call_results.Period(start=START, end=ROLLBACK, format_timestamp=timestamp)
    rare = locust_requests._with_enough_users(measure(requests(every_s)), 1 / every_s, 20, period)
    assert advice in rare.reason


def test_silence_until_the_end_is_not_success() -> None:
    assert measure([request for request in requests() if request.start < 60]).verdict == "unknown"


def test_one_user_that_hangs_fails_the_request_although_the_others_succeed() -> None:
    request = measure(requests(), pending=20.1)
    assert (request.verdict, request.reason) == ("fail", "1 × no response within 5 s")
    assert request.cut_short


def test_a_success_after_the_timeout_is_a_failure() -> None:
    assert measure([*requests(), Request("GET /", 20.1, 8.0)]).verdict == "fail"


def test_a_request_that_is_just_in_flight_at_the_end_is_no_failure() -> None:
    assert measure(requests(), pending=END - 0.1).verdict == "pass"


@pytest.mark.parametrize("every_s", [0.25, 2.0])
def test_a_share_of_failures_for_longer_than_the_limit_fails_at_any_rate(every_s: float) -> None:
    request = measure(requests(every_s, lambda at: 15 < at < 60 and at % (4 * every_s) == 0))
    assert request.verdict == "fail"
    assert request.partial_share == pytest.approx(0.25, abs=0.05)


def test_two_failures_far_apart_are_no_outage() -> None:
    assert measure(requests(fails=lambda at: at in (20, 50))).verdict == "pass"


def test_a_limit_of_zero_allows_no_failure_but_can_be_met() -> None:
    assert measure(requests(fails=lambda at: at == 20), limit_s=0).verdict == "fail"
    assert measure(requests(), limit_s=0).verdict == "pass"


def test_too_few_requests_do_not_pass_a_generous_limit() -> None:
    request = measure(requests(every_s=26), limit_s=600)
    assert request.verdict == "unknown"
    assert "only 2 sent" in request.reason


@pytest.mark.parametrize("fails", [lambda at: at == 5, lambda at: at < 40], ids=["once", "always"])
def test_a_request_that_failed_in_the_baseline_is_unknown(fails: Callable[[float], bool]) -> None:
    request = measure(requests(fails=fails))
    assert request.verdict == "unknown"
    assert "already before" in request.reason


def test_a_failure_of_a_request_without_a_baseline_is_not_blamed_on_the_fault() -> None:
    sent = [request for request in requests(fails=lambda _: True) if request.start > 20]
    assert measure(sent).verdict == "unknown"


def test_an_outage_that_the_rollback_ended_does_not_pass() -> None:
    request = measure(requests(fails=lambda at: ROLLBACK - 2 < at < ROLLBACK))
    assert (request.verdict, request.cut_short) == ("unknown", True)


def test_one_long_stall_of_locust_counts_by_its_length() -> None:
    statuses = [Status(at, 1, 0.1, lag_s, 0.0, []) for at, lag_s in ((0, 0), (0.5, 0), (9.5, 8.5), (10, 0))]
    assert saturated_fraction(statuses) == 0.9
