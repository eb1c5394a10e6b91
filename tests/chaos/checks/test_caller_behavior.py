"""A caller is classified from its probes, and a dependency is soft only if real requests succeeded throughout."""

from __future__ import annotations

from collections.abc import Callable
from math import inf

import pytest
from msgspec.structs import replace

from evenkeel.base.result.dependency_outcomes import Recovery, Response
from evenkeel.chaos.checks.caller_behavior import Periods, ProbeSamples, recovery, response
from evenkeel.chaos.history.probe import LONG_TIMEOUT, Probe
from evenkeel.chaos.history.sample import ProbeOutcome, Sample

PERIODS = Periods(baseline=-3, injected=0, in_place=0, released=12, ended=15)
PROBE = Probe(name="cart", url="http://cart/api", kind="app", interval_s=0.1, timeout_s=1, functional=True)
Caller = Callable[[float], tuple[float, int]]
"""The latency and the status of a request that is sent at a time."""


def probed(caller: Caller, probe: Probe = PROBE, until: float = 20) -> list[ProbeSamples]:
    """Return the samples of the probe and of its copy with a long timeout."""
    all_series = []
    for request in (probe, replace(probe, name="long", kind=LONG_TIMEOUT, interval_s=0.5, timeout_s=10)):
        samples = []
        for number in range(round((until + 3) / request.interval_s)):
            at = round(number * request.interval_s - 3, 3)
            latency, status = caller(at) if at >= 0 else (0.01, 200)
            outcome = (
                ProbeOutcome.TIMEOUT
                if latency > request.timeout_s
                else ProbeOutcome.OK
                if status == 200
                else ProbeOutcome.STATUS
            )
            samples.append(Sample.of("probe", number, at, at, at + min(latency, request.timeout_s), outcome, status))
        all_series.append(ProbeSamples(request, samples))
    return all_series


def during(latency: float, status: int, start: float = 0, end: float = 12) -> Caller:
    """Return a caller that behaves like this for a time, at whose end its waiting requests are released."""
    return lambda at: (min(latency, end - at + 0.01), status) if start <= at < end else (0.01, 200)


@pytest.mark.parametrize(
    ("caller", "expected"),
    [
        pytest.param(during(0.01, 200), Response.UNAFFECTED, id="no change"),
        pytest.param(during(0.5, 200), Response.DEGRADES, id="fallback after a short timeout"),
        pytest.param(during(2, 200), Response.FAILS, id="fallback too late for the probe"),
        pytest.param(during(0.5, 503), Response.FAILS, id="error"),
        pytest.param(during(8, 503), Response.FAILS, id="error after a long timeout"),
        pytest.param(during(0.01, 500, 12, 15), Response.FAILS, id="fallback for a timeout but not for a refusal"),
        pytest.param(during(inf, 200), Response.HANGS, id="no timeout"),
        pytest.param(during(inf, 200, start=5), Response.HANGS, id="no timeout once a cache has expired"),
        pytest.param(during(0.01, 503, 3, 3.15), Response.UNKNOWN, id="two stray errors"),
    ],
)
def test_response_follows_from_errors_and_latencies(caller: Caller, expected: Response) -> None:
    assert response(probed(caller), PERIODS)[0] is expected


def test_a_health_check_can_show_a_hard_dependency_but_not_a_soft_one() -> None:
    health = replace(PROBE, functional=False)
    assert response(probed(during(0.01, 503), health), PERIODS)[0] is Response.FAILS
    result, evidence = response(probed(during(0.01, 200), health), PERIODS)
    assert result is Response.UNKNOWN
    assert "probes: {NAMESPACE/SERVICE" in evidence
    assert recovery(probed(during(0.01, 200), health), 15, waited=False)[0] is Recovery.UNKNOWN


def test_one_failing_probe_among_successful_ones_makes_the_dependency_hard() -> None:
    others = [series for name in "abcde" for series in probed(during(0.01, 200), replace(PROBE, name=name))]
    assert response([*others, *probed(during(0.01, 503, 12, 15))], PERIODS)[0] is Response.FAILS


def test_nothing_is_soft_without_samples_of_the_whole_fault() -> None:
    assert response([], PERIODS)[0] is Response.UNKNOWN
    assert response(probed(during(0.01, 200), until=4), PERIODS)[0] is Response.UNKNOWN
    assert response(probed(during(0.01, 200)), replace(PERIODS, released=inf, ended=4))[0] is Response.UNKNOWN


def test_a_fault_that_was_stopped_early_does_not_call_a_hanging_caller_prompt() -> None:
    stopped = replace(PERIODS, released=inf, ended=4)
    assert response(probed(during(inf, 200, end=4)), stopped)[0] is Response.UNKNOWN
    assert response(probed(during(0.1, 503, end=4)), stopped)[0] is Response.FAILS


def test_a_starved_machine_explains_late_responses_but_not_errors() -> None:
    assert response(probed(during(2, 200)), PERIODS, starved=True)[0] is Response.UNKNOWN
    assert response(probed(during(0.5, 503)), PERIODS, starved=True)[0] is Response.FAILS


def test_a_caller_has_not_recovered_only_after_all_the_time_that_it_is_allowed() -> None:
    broken = probed(during(0.01, 503, end=inf), until=45)
    assert recovery(broken, 15, waited=True)[0] is Recovery.NO
    assert recovery(broken, 15, waited=False)[0] is Recovery.UNKNOWN
    assert recovery(probed(during(0.01, 503, end=30), until=45), 15, waited=True)[0] is Recovery.YES


def test_successes_from_before_the_rollback_do_not_show_a_recovery() -> None:
    assert recovery(probed(during(0.01, 200), until=15), 15, waited=False)[0] is Recovery.UNKNOWN
