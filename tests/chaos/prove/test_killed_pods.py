"""A pod that is killed at the end of its grace period is evidence, whether or not a request runs at that instant."""

from __future__ import annotations

from typing import Any

import pytest

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import WeaknessKind as Kind
from evenkeel.chaos.history.sample import ProbeOutcome
from evenkeel.chaos.prove.judge.diagnosis import diagnose
from evenkeel.chaos.prove.judge.trial import Occurrence, Requests
from evenkeel.report.plan import describe_weakness, remedy
from tests.chaos.prove.applications import application, service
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
