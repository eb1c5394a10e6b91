"""A pod that is killed at the end of its grace period is evidence, whether or not a request runs at that instant."""

from __future__ import annotations

from typing import Any

import pytest

from evenkeel.base.profile.acceptance import Acceptance
from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import WeaknessKind as Kind
from evenkeel.chaos.clients.probes import service_requests
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.history.sample import ProbeOutcome
from evenkeel.chaos.prove.judge import reproducers
from evenkeel.chaos.prove.judge.coverage import Caveat
from evenkeel.chaos.prove.judge.diagnosis import diagnose
from evenkeel.chaos.prove.judge.trial import Occurrence, Requests
from evenkeel.report.plan import describe_weakness, remedy
from tests.chaos.prove.applications import application, cell, service
from tests.chaos.prove.trials import Failing, Rehearsal, fault, old_pod, refused, requests, trial

WEB = "shop/web"
SHOP = application(service(WEB, replicas=2))
KILLED = old_pod(WEB, deleted=2, killed=17, exited=18)


def kept(*periods: Failing, **fields: Any) -> Requests:
    return requests(WEB, *periods, reuse=True, **fields)


def found(*sent: Requests, of: Scenario = Scenario.ROLLOUT, replicas: int = 2, **fields: Any) -> list[Occurrence]:
    shop = application(service(WEB, replicas=replicas))
    return diagnose(trial(fault(of, WEB), *sent, **{"pods": [KILLED]} | fields), shop)


def violations(*sent: Requests, **fields: Any) -> list[Occurrence]:
    return [seen for seen in found(*sent, **fields) if not seen.is_advice]


@pytest.mark.parametrize("of", [Scenario.ROLLOUT, Scenario.DRAIN])
@pytest.mark.parametrize(
    "client",
    [
        pytest.param(kept(drops=[17.5]), id="between two requests"),
        pytest.param(kept(Failing(17, 17.25, ProbeOutcome.CLOSED)), id="during a request"),
        pytest.param(kept(Failing(17, 17.25, ProbeOutcome.CLOSED), drops=[17.5]), id="both"),
    ],
)
def test_a_kill_that_ends_a_connection_is_named_with_its_fix(client: Requests, of: Scenario) -> None:
    [seen] = found(requests(WEB), client, of=of)
    assert (seen.weakness.kind, seen.requests, seen.is_faint) == (Kind.CUT_AT_SHUTDOWN, client, False)
    assert "1 of 1 stopping pod had to be killed after the grace period of 15 s" in seen.weakness.evidence
    assert "killed" in describe_weakness(seen.weakness)
    assert "SIGTERM" in remedy(seen.weakness)


def test_a_server_that_drops_its_idle_connections_and_exits_in_time_has_no_weakness() -> None:
    assert not found(kept(drops=[17.5]), pods=[old_pod(WEB, deleted=2, exited=18)])


@pytest.mark.parametrize(
    "drops", [[], [5], [5, 17.5]], ids=["with notice", "at SIGTERM", "by chance when another pod is killed"]
)
def test_a_pod_that_closes_its_connections_before_it_is_killed_cuts_nothing(drops: list[float]) -> None:
    assert not violations(kept(drops=drops))


@pytest.mark.parametrize("replicas", [1, 2])
def test_a_kill_that_no_client_notices_is_advice(replicas: int) -> None:
    [seen] = found(kept(), replicas=replicas)
    assert (seen.weakness.kind, seen.is_advice) == (Kind.KILLED_AT_SHUTDOWN, True)


@pytest.mark.parametrize(("outage_s", "exit_code"), [(0, 0), (12, 1)])
def test_advice_on_a_kill_fails_no_run_and_hides_no_outage(outage_s: int, exit_code: int) -> None:
    shop = application(service(WEB, cell(Scenario.ROLLOUT, allowed_s=5)), acceptance=Acceptance(accepts_advice=True))
    run = Rehearsal(shop, Scenario.ROLLOUT)
    run.run(lambda planned: trial(planned, requests(WEB, refused(2, 2 + outage_s)), pods=[KILLED]))
    assert (run.findings.weaknesses.confirmed[0].kind, run.exit_code) == (Kind.KILLED_AT_SHUTDOWN, exit_code)


@pytest.mark.parametrize("drops", [[], [17.5]], ids=["advice", "weakness"])
def test_the_generated_test_does_not_need_a_request_at_the_instant_of_the_kill(drops: list[float]) -> None:
    [seen] = found(kept(drops=drops))
    text = reproducers.source(SHOP, seen, Settings())
    assert text.index("chaos.killed_pods(") < text.index("chaos.fault(") < text.index("assert killed == []")
    assert ("client" in text) is bool(drops)


@pytest.mark.parametrize(
    ("duration_s", "drops", "is_doubted"), [(0.1, [5], True), (0.1, [], False), (0.01, [5], False), (1, [5], False)]
)
def test_the_summary_says_if_a_cut_would_have_needed_luck(
    duration_s: float, drops: list[float], is_doubted: bool
) -> None:
    client = kept(Failing(0, outcome=ProbeOutcome.OK, status=200, duration_s=duration_s), drops=drops)
    run = Rehearsal(SHOP, Scenario.ROLLOUT).run(lambda planned: trial(planned, requests(WEB), client))
    assert ((Caveat.FEW_IN_FLIGHT, WEB) in run.findings.caveats, run.exit_code) == (is_doubted, 0)


def test_a_single_replica_or_a_lost_pod_may_cut_its_connections() -> None:
    assert not violations(kept(drops=[17.5]), replicas=1)
    assert not found(kept(drops=[17.5]), of=Scenario.POD)


def test_a_kill_does_not_explain_requests_that_failed_long_before_it() -> None:
    [seen] = violations(requests(WEB, refused(2.25, 3)))
    assert (seen.weakness.kind, seen.weakness.was_killed) == (Kind.CUT_AT_SHUTDOWN, False)


@pytest.mark.parametrize(("drops", "faults"), [([17.5, 36.5], 1), ([17.5], 2), ([36.5], 2)])
def test_the_rollback_repeats_a_kill_only_if_it_ends_a_connection_too(drops: list[float], faults: int) -> None:
    pods = [KILLED, old_pod(WEB, deleted=21, killed=36, exited=37)]
    run = Rehearsal(SHOP, Scenario.ROLLOUT)
    run.run(lambda planned: trial(planned, requests(WEB), kept(drops=drops), pods=pods))
    assert (len(run.faults), run.exit_code) == (faults, 1)


def taking(duration_s: float, start: float = -6) -> Failing:
    return Failing(start, outcome=ProbeOutcome.OK, status=200, duration_s=duration_s)


@pytest.mark.parametrize(
    ("duration_s", "reuse", "interval_s"),
    [(0.3, True, 0.3), (0.06, True, 0.2), (0.01, True, None), (1.5, True, None), (0.3, False, None)],
    ids=["slow", "at most five a second", "fast", "always running anyway", "new connections"],
)
def test_a_slow_kept_alive_request_gets_a_copy_that_is_always_running(duration_s, reuse, interval_s) -> None:
    sent = requests(WEB, taking(duration_s), reuse=reuse, interval_s=1)
    copy = service_requests.in_flight_copy(sent.probe, sent.history.calls)
    assert (copy and copy.interval_s) == (interval_s and pytest.approx(interval_s))


@pytest.mark.parametrize(
    ("later", "is_strained"), [(taking(0.4, 5), False), (taking(0.7, 5), True), (Failing(5, 5.25), True)]
)
def test_a_service_that_slows_down_or_fails_does_not_bear_the_added_requests(later: Failing, is_strained: bool) -> None:
    assert kept(later, taking(0.3)).is_strained_since(5) is is_strained


def test_the_generated_test_of_a_cut_request_keeps_requests_in_flight() -> None:
    [seen] = found(kept(Failing(3, 3.25, ProbeOutcome.CLOSED)), pods=[old_pod(WEB, deleted=2, exited=4)])
    assert "in_flight=True" in reproducers.source(SHOP, seen, Settings())
