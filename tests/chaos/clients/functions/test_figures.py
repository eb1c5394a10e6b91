"""Figures are conservative functions of a history, and one that was not measured fails the test."""

from __future__ import annotations

from collections.abc import Callable
from types import SimpleNamespace
from typing import Any

import pytest
from msgspec.structs import replace

from evenkeel.chaos.history.calls import Call, CallHistory
from evenkeel.chaos.history.fault_times import FaultTimes
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.testing import Figures
from evenkeel.testing.clients import calls_during

TIMES = FaultTimes(
    started=0, injected=10, proven=12, rollback_started=20, rollback_finished=21, healthy=24, effects_ended=25
)
FAULT = SimpleNamespace(times=TIMES)
FREEZE = replace(TIMES, lifted=TIMES.rollback_started)
FROZEN = SimpleNamespace(times=FREEZE)
FIGURES = {"failed", "errors", "succeeded", "success_rate", "max_outage_s", "p50_s", "p99_s"}


def calls(
    start: int = 0, end: int = 40, fails: Callable[[float], bool] = lambda _: False, name: str = "get"
) -> list[Call]:
    times = [tenth / 10 for tenth in range(10 * start, 10 * end)]
    return [Call(name, at, 0.01, "refused" if fails(at) else "") for at in times]


def figures(made: list[Call], **fields: Any) -> Figures:
    return Figures("get", lambda _: replace(CallHistory.of(made), **fields))


def unmeasured(subject: Figures) -> set[str]:
    names = set()
    for name in FIGURES:
        try:
            getattr(subject, name)
        except pytest.fail.Exception:
            names.add(name)
    return names


def test_failures_count_from_the_injection_until_the_effects_end() -> None:
    client = figures(calls(fails=lambda at: at in (5, 10.5, 24.5, 35)))
    assert (client.failed, client.during(FAULT).errors) == (4, {"refused": 2})
    assert "4 of 400" in repr(client)
    saved = calls_during(client, TIMES)
    assert saved is not None
    assert sum(not call.ok for call in saved.between(saved.start, saved.end)) == 2


def test_successes_count_only_while_the_fault_is_certainly_in_place() -> None:
    assert figures(calls(fails=lambda at: 12 <= at < 20)).during(FAULT).succeeded == 0
    assert figures(calls()).during(FAULT).succeeded == 80


def test_a_call_that_waits_for_the_rollback_is_an_outage_and_no_success_during_the_fault() -> None:
    during = figures([*calls(0, 11), Call("get", 11, 9.9), *calls(21)]).during(FAULT)
    assert (during.succeeded, during.max_outage_s) == (0, 9.99)


def test_calls_that_always_take_longer_than_the_fault_do_not_show_that_none_succeeds() -> None:
    assert unmeasured(figures([Call("job", at, 9) for at in range(0, 40, 9)]).during(FAULT)) == {"succeeded"}


def test_an_outage_that_outlasts_the_fault_counts_in_full_and_a_later_one_does_not() -> None:
    assert figures(calls(fails=lambda at: 20 <= at < 35)).during(FAULT).max_outage_s == 15.1
    assert figures(calls(fails=lambda at: at > 30)).during(FAULT).max_outage_s == 0.1


@pytest.mark.parametrize(
    ("made", "expected"),
    [
        pytest.param(calls(fails=lambda at: 10 <= at < 20.5), {"max_outage_s"}, id="total"),
        pytest.param(calls(fails=lambda at: 10 <= at < 20 and at % 0.5 == 0), {"max_outage_s"}, id="partial"),
        pytest.param(
            [*calls(0, 17), Call("get", 17, 3.5), *calls(21)], {"max_outage_s", "failed", "errors", "p99_s"}, id="hung"
        ),
        pytest.param(calls(fails=lambda at: 10 <= at < 18), set(), id="over before"),
        pytest.param(calls(fails=lambda at: 20.1 <= at < 23), set(), id="caused by it"),
    ],
)
def test_an_outage_that_the_rollback_ends_has_no_length(made: list[Call], expected: set[str]) -> None:
    client = figures(made, faults=[FREEZE])
    assert unmeasured(client) - {"success_rate"} == unmeasured(client.during(FROZEN)) == expected
    assert unmeasured(figures(made, faults=[TIMES])) == set()


@pytest.mark.parametrize(
    "made",
    [
        pytest.param(calls(0, 200, fails=lambda at: 10 <= at < 20), id="total"),
        pytest.param(calls(0, 200, fails=lambda at: 10 <= at < 20 and at % 0.5 == 0), id="partial"),
        pytest.param([*calls(0, 10), Call("get", 10, 10.5), *calls(21, 200)], id="hung"),
    ],
)
def test_the_time_around_a_fault_does_not_dilute_an_outage_that_the_rollback_ends(made: list[Call]) -> None:
    assert "success_rate" in unmeasured(figures(made, faults=[FREEZE]))
    assert figures(made, faults=[FREEZE]).during(FROZEN).success_rate < 0.9
    slow_recovery = SimpleNamespace(times=replace(FREEZE, effects_ended=150))
    assert "success_rate" in unmeasured(figures(made).during(slow_recovery))


def test_an_outage_that_ends_by_itself_has_a_success_rate() -> None:
    assert figures(calls(fails=lambda at: 10 <= at < 14), faults=[FREEZE]).success_rate == 0.9


def test_a_test_can_show_that_calls_fail_until_the_rollback() -> None:
    assert figures(calls(fails=lambda at: 10 <= at < 24), faults=[FREEZE]).during(FROZEN).success_rate < 0.1


def test_a_call_that_the_rollback_releases_is_no_success_even_if_it_held_up_no_other() -> None:
    assert figures([*calls(), Call("get", 15.05, 5.5)], faults=[FREEZE]).during(FROZEN).success_rate < 1


def test_a_delay_has_a_latency_but_a_longer_hang_until_the_rollback_has_none() -> None:
    delayed = [*calls(0, 10), *(Call("get", at, 3) for at in (10, 13))]
    assert figures([*delayed, Call("get", 16, 3), Call("get", 19, 3), *calls(22)]).during(FROZEN).p99_s == 3
    assert "p99_s" in unmeasured(figures([*delayed, Call("get", 16, 4.5), *calls(21)]).during(FROZEN))


def test_a_client_that_ends_within_a_rollout_has_figures_only_for_earlier_faults() -> None:
    client = figures(calls(), ended_within="rolling-update")
    assert (unmeasured(client), unmeasured(client.during(FAULT))) == (FIGURES, set())


def test_successes_between_failures_do_not_end_an_outage() -> None:
    assert figures(calls(fails=lambda at: 10 <= at <= 20 and at % 0.5 == 0)).max_outage_s == 10


def test_other_requests_do_not_hide_the_outage_of_a_rare_one() -> None:
    load = figures([*calls(), *calls(fails=lambda at: 10 < at < 30, name="pay")[::60]])
    assert load.max_outage_s == load.request("pay").max_outage_s == 24
    assert load.during(FAULT).request("get").failed == 0
    assert unmeasured(load.request("misspelt")) == FIGURES


def test_a_service_that_hangs_for_half_of_the_time_has_half_of_the_success_rate() -> None:
    hanging = [Call("get", at, 5, "no response") for at in range(10, 30, 5)]
    assert figures([*calls(0, 10), *hanging, *calls(30)]).success_rate == 0.5
    assert figures(calls(fails=lambda at: 10 <= at < 30)).success_rate == 0.5


def test_calls_that_a_late_success_has_held_up_are_no_successes_and_were_as_slow() -> None:
    client = figures([*calls(0, 14), Call("get", 14, 4), *calls(18)])
    assert (client.success_rate, client.p50_s, client.p99_s) == (361 / 400, 0.01, 4)


def test_a_request_that_is_always_slow_holds_up_nothing() -> None:
    assert figures([*calls(0, 14), Call("export", 14, 4), *calls(18)]).success_rate == 1


def test_calls_that_are_too_rare_for_a_fault_do_not_show_that_none_failed() -> None:
    rare = figures(calls()[::110], faults=[TIMES])
    assert unmeasured(rare) == FIGURES - {"max_outage_s", "succeeded"}
    assert unmeasured(rare.during(FAULT)) == FIGURES - {"max_outage_s"}
    assert figures(calls()[::30], faults=[TIMES, FaultTimes()]).failed == 0
    assert figures(calls(26)[::110], faults=[TIMES]).failed == 0


@pytest.mark.parametrize(
    ("client", "expected"),
    [
        pytest.param(figures([]), FIGURES, id="no calls"),
        pytest.param(figures(calls(11)), FIGURES, id="started late"),
        pytest.param(figures(calls(0, 22)), FIGURES, id="ended early"),
        pytest.param(figures(calls(0, 9) + calls(26)), FIGURES, id="no call meanwhile"),
        pytest.param(figures(calls(), in_flight=[24]), FIGURES, id="in flight"),
        pytest.param(figures(calls(), problem="Locust exited"), FIGURES, id="broken"),
        pytest.param(figures(calls(fails=lambda at: at > 9)), {"max_outage_s", "p50_s", "p99_s"}, id="no recovery"),
        pytest.param(figures(calls(), stalls=[(13, 15)]), {"failed", "errors", "success_rate"}, id="stalled"),
        pytest.param(figures(calls(), stalls=[(3, 5)], in_flight=[39]), set(), id="at other times"),
    ],
)
def test_a_figure_that_was_not_measured_fails_the_test(client: Figures, expected: set[str]) -> None:
    assert unmeasured(client.during(FAULT)) == expected
    assert "get" in repr(client.during(FAULT))


def test_a_fault_that_never_started_has_no_figures() -> None:
    assert unmeasured(figures(calls()).during(SimpleNamespace(times=FaultTimes()))) == FIGURES
    assert calls_during(figures(calls()), FaultTimes()) is None


def test_effects_that_have_not_ended_last_as_long_as_the_client() -> None:
    fault = SimpleNamespace(times=replace(TIMES, effects_ended=NEVER))
    assert figures(calls(fails=lambda at: at == 35)).during(fault).failed == 1


@pytest.mark.parametrize(("duration_s", "is_hung"), [(0.1, False), (0.6, True)])
def test_a_call_that_hangs_for_under_a_second_until_the_rollback_is_no_success(
    duration_s: float, is_hung: bool
) -> None:
    during = figures([*calls(), Call("get", 19.95, duration_s)]).during(FROZEN)
    assert ("failed" in unmeasured(during), during.success_rate < 1) == (is_hung, is_hung)
