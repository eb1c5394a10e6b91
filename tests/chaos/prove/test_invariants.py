"""A violated invariant is a weakness, whether or not its cause is known, and one bug does not ruin the run."""

from __future__ import annotations

import ast
import random
from collections.abc import Callable
from dataclasses import replace
from datetime import date
from itertools import cycle
from typing import Any

import pytest

from evenkeel.base.profile.acceptance import Acceptance
from evenkeel.base.profile.baseline import Baseline, FindingEntry
from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Invariant, Stage, Weakness
from evenkeel.base.result.plan import WeaknessKind as Kind
from evenkeel.chaos.clients.functions.settling import Settlement, settle
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.history.calls import Call, CallHistory
from evenkeel.chaos.history.sample import ProbeOutcome
from evenkeel.chaos.prove.judge import causes, reproducers
from evenkeel.chaos.prove.judge.coverage import Caveat
from evenkeel.chaos.prove.judge.diagnosis import diagnose
from evenkeel.chaos.prove.judge.trial import Requests, Trial
from evenkeel.chaos.prove.plan.durations import WATCH_S
from evenkeel.chaos.prove.plan.model import Application, Clients, Plan, PlannedFault
from evenkeel.chaos.prove.plan.next_step import End, Watch, next_step
from evenkeel.chaos.prove.plan.scenarios import DNS
from evenkeel.cli import prove_text
from tests.chaos.prove.applications import application, plan, service
from tests.chaos.prove.trials import (
    Failing,
    Rehearsal,
    fault,
    hanging,
    journey,
    new_pod,
    old_pod,
    requests,
    result_of,
    trial,
)

WEB, DB, BLOG = "shop/web", "shop/db", "shop/blog"
SHOP = application(
    service(WEB, replicas=2),
    service(DB),
    service(BLOG, replicas=2),
    calls=f"{WEB}>{DB}",
    is_whole=True,
    acceptance=Acceptance(accepts_advice=True),
)
BLACKHOLE, LOST = fault(Stage.BLACKHOLE, f"{WEB}>{DB}"), fault(Stage.LOST_RESPONSES, f"{WEB}>{DB}")
BUYS_FROM_WEB = frozenset({WEB})


def found(recorded: Trial, shop: Application = SHOP) -> list[tuple[Invariant | None, Kind, str, str]]:
    return [(seen.weakness.invariant, *seen.weakness.key) for seen in diagnose(recorded, shop)]


def keys(run: Rehearsal) -> list[tuple[str, str, str]]:
    return [weakness.key for weakness in run.findings.weaknesses.confirmed]


def by_kind(**failing: Failing) -> Callable[[PlannedFault], Trial]:
    """Return the faults in which `GET /` fails as given for each kind, and succeeds in any other."""
    return lambda planned: trial(planned, requests(WEB, *filter(None, [failing.get(planned.kind.name.lower())])))


@pytest.mark.parametrize(
    ("failing", "kinds"),
    [
        pytest.param(Failing(5, 16), [Kind.NOT_ISOLATED], id="it queues behind others"),
        pytest.param(hanging(1, 16), [Kind.MISSING_TIMEOUT], id="it waits for an optional call"),
        pytest.param(Failing(5, 20), [], id="it needs the dependency once its cache has expired"),
        pytest.param(Failing(1, 2.5), [], id="a circuit breaker opens"),
        pytest.param(Failing(5, 16, ProbeOutcome.OK, 200, 3), [], id="it exceeds a timeout that nobody has chosen"),
    ],
)
def test_a_request_that_succeeds_while_a_dependency_refuses_must_not_fail_while_it_is_silent(
    failing: Failing, kinds: list[Kind]
) -> None:
    assert found(trial(BLACKHOLE, requests(WEB, failing))) == [(Invariant.ISOLATION, kind, WEB, DB) for kind in kinds]


def test_a_response_that_comes_only_after_the_rollback_does_not_show_that_a_dependency_is_optional() -> None:
    assert not found(
        trial(BLACKHOLE, requests(WEB, Failing(1, 16), Failing(16, 20, ProbeOutcome.OK, 200, 4), timeout_s=9))
    )


@pytest.mark.parametrize("stage", [Stage.SLOW, Stage.LOST_RESPONSES])
@pytest.mark.parametrize(("is_needed", "code"), [(False, 1), (True, 0)])
def test_only_requests_that_outlast_a_blackhole_must_outlast_overlapping_calls(
    stage: Stage, is_needed: bool, code: int
) -> None:
    failing = {stage.name.lower(): Failing(3, 9), **({"blackhole": Failing(1, 20)} if is_needed else {})}
    run = Rehearsal(SHOP, Stage.BLACKHOLE, stage).run(by_kind(**failing))
    assert (keys(run), run.exit_code) == ([(Kind.NOT_ISOLATED, WEB, DB)] * code, code)


@pytest.mark.parametrize("kind", [Scenario.POD, Scenario.ROLLOUT, Stage.CRASH, Stage.PROCESS])
def test_no_fault_on_a_dependency_may_restart_its_caller(kind: Scenario | Stage) -> None:
    pods = [old_pod(WEB, restarts=[4]), old_pod(DB, restarts=[2])]
    [occurrence] = diagnose(trial(fault(kind, DB), requests(WEB), pods=pods), SHOP)
    assert occurrence.weakness.key == (Kind.RESTARTS, WEB, DB)
    assert f'chaos.restarts("deployment/{WEB}") == restarts' in reproducers.source(SHOP, occurrence, Settings())


@pytest.mark.parametrize(
    ("failing", "held", "kinds"),
    [
        pytest.param(hanging(1, 30), 36.5, [Kind.MISSING_TIMEOUT], id="it hangs"),
        pytest.param(Failing(1, 36.5), 36.5, [Kind.NO_RECOVERY], id="it fails until the reset"),
        pytest.param(hanging(1, 11), 24, [], id="it gives up"),
    ],
)
def test_a_caller_must_give_up_a_connection_that_has_lost_a_response(
    failing: Failing, held: float, kinds: list[Kind]
) -> None:
    recorded = trial(LOST, requests(WEB, failing, end=50), held=held, lifted=held, ended=50)
    assert found(recorded) == [(Invariant.BOUNDED_WAITING, kind, WEB, DB) for kind in kinds]


@pytest.mark.parametrize(("last_failure", "is_steady"), [(36, False), (30, False), (24, True)])
def test_a_few_successes_do_not_show_that_one_bad_replica_of_three_has_recovered(
    last_failure: float, is_steady: bool
) -> None:
    every_third = [Failing(at, at + 0.25) for at in (last_failure - 0.75 * number for number in range(20))]
    assert (requests(WEB, *every_third).is_steady, requests(WEB, Failing(1, 36.25)).is_steady) == (is_steady, True)


@pytest.mark.parametrize("replicas", [2, 3, 4])
def test_one_bad_replica_hardly_ever_looks_recovered_to_a_journey(replicas: int) -> None:
    def looks_recovered(seed: int) -> bool:
        chosen = random.Random(seed)
        errors = ["refused"] * 2 + ["" if chosen.randrange(replicas) else "status 500" for _ in range(54)]
        calls = [Call("buy", number / 2, 0.01, error) for number, error in enumerate(errors)]
        client = Requests("buy", CallHistory.of(calls))
        return any(client.until(end).is_steady for end in range(2 + int(WATCH_S), 28))

    assert sum(map(looks_recovered, range(100))) <= 2


@pytest.mark.parametrize(("answers", "lost"), [([False, True, True], 1), ([False] * 2 + [True] * 99, 0)])
def test_a_check_that_holds_on_only_some_replicas_does_not_hold(answers: list[bool], lost: int) -> None:
    assert settle([cycle(answers).__next__], 5, 0.4).lost == lost


def test_no_cause_adds_or_removes_a_violation(monkeypatch: pytest.MonkeyPatch) -> None:
    trials = [
        trial(fault(Scenario.ROLLOUT, WEB), requests(WEB, Failing(5, 14)), pods=[new_pod(WEB, 5)]),
        trial(BLACKHOLE, requests(WEB), pods=[old_pod(WEB, restarts=[9])], liveness_kills={f"{WEB}-old": 1}),
        trial(fault(Stage.GONE, f"{WEB}>{DB}"), requests(WEB, hanging(1)), restarted={WEB: True}),
    ]
    explained = [violation for recorded in trials for violation in found(recorded)]
    monkeypatch.setattr(causes, "explain", lambda _, violation: violation)
    symptoms = [violation for recorded in trials for violation in found(recorded)]
    assert [kind for _, kind, *_ in explained] == [Kind.READY_TOO_EARLY, Kind.COUPLED_LIVENESS, Kind.MISSING_TIMEOUT]
    assert [kind for _, kind, *_ in symptoms] == [Kind.FAILED_REQUESTS, Kind.RESTARTS, Kind.NO_RECOVERY]


def journey_through(entries: frozenset[str], *periods: Failing) -> Requests:
    return replace(journey(*periods), entries=entries)


def damage_by(target: str, damaged: Requests, **fields: Any) -> Callable[[PlannedFault], Trial]:
    def record(planned: PlannedFault) -> Trial:
        is_hit = target in planned.victims
        own = damaged if is_hit else journey_through(damaged.entries)
        return trial(planned, requests(WEB), requests(BLOG), requests(""), own, **fields if is_hit else {})

    return record


@pytest.mark.parametrize(("entries", "faults"), [(BUYS_FROM_WEB, 3), (frozenset(), 4)], ids=["known", "unknown"])
def test_a_journey_casts_no_suspicion_on_services_that_it_is_known_not_to_need(
    entries: frozenset[str], faults: int
) -> None:
    record = damage_by(DB, journey_through(entries), work={"buy": Settlement(19, 4, "")})
    run = Rehearsal(SHOP, Scenario.POD).run(record)
    assert (keys(run), len(run.faults)) == ([(Kind.WORK_LOST, DB, "")], faults)


def test_a_journey_that_fails_with_a_service_that_it_is_not_known_to_need_still_counts() -> None:
    recorded = trial(fault(Scenario.POD, BLOG), journey_through(BUYS_FROM_WEB), work={"buy": Settlement(19, 4, "")})
    assert found(recorded) == [(Invariant.INTEGRITY, Kind.WORK_LOST, BLOG, "")]


@pytest.mark.parametrize(("failing", "violations"), [(Failing(3, 3.25), 0), (Failing(3, 6), 1)])
def test_one_failure_of_a_journey_blames_no_service_that_it_is_not_known_to_need(
    failing: Failing, violations: int
) -> None:
    assert len(found(trial(fault(Scenario.ROLLOUT, BLOG), journey_through(BUYS_FROM_WEB, failing)))) == violations


@pytest.mark.parametrize("entries", [BUYS_FROM_WEB, frozenset()], ids=["one suspect", "several"])
def test_a_journey_that_nothing_cures_is_one_weakness_without_a_repetition(entries: frozenset[str]) -> None:
    run = Rehearsal(SHOP, Scenario.POD).run(damage_by(DB, journey_through(entries, Failing(1)), incurable=["buy"]))
    [weakness] = run.findings.weaknesses.confirmed
    assert (weakness.invariant, weakness.is_incurable, run.exit_code) == (Invariant.RECOVERY, True, 1)
    assert DB in f"{weakness.service} {weakness.evidence}"
    assert sum(DB in planned.victims for planned in run.faults) == 1


def test_a_journey_is_not_incurable_if_the_control_group_failed_during_the_repair() -> None:
    broken = journey_through(BUYS_FROM_WEB, Failing(1))
    damage = damage_by(DB, broken, incurable=["buy"], failed_in_repair=[requests(BLOG).name])
    run = Rehearsal(SHOP, Scenario.POD).run(damage)
    assert not any(weakness.is_incurable for weakness in run.findings.weaknesses.confirmed)
    assert sum(DB in planned.victims for planned in run.faults) == 2


@pytest.mark.parametrize(("accepted", "dependencies"), [(False, [DB]), (True, [DB, DNS])])
def test_a_probe_that_needs_a_dependency_and_so_needs_dns_is_one_weakness_unless_one_half_is_accepted(
    accepted: bool, dependencies: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    def of_weakness(_: Acceptance, weakness: Weakness, labels: object) -> str:
        return "the baseline" if accepted and weakness.dependency == DB else ""

    monkeypatch.setattr(Acceptance, "of_weakness", of_weakness)
    pods = [old_pod(WEB, restarts=[9])]
    run = Rehearsal(SHOP, Stage.BLACKHOLE, Stage.DNS).run(lambda planned: trial(planned, requests(WEB), pods=pods))
    assert keys(run) == [(Kind.RESTARTS, WEB, dependency) for dependency in dependencies]


def test_an_accepted_weakness_in_a_rollout_does_not_hide_a_service_that_stays_down() -> None:
    known = FindingEntry(Kind.FAILED_REQUESTS, f"Deployment {WEB}", expires=date.max)
    shop = replace(
        SHOP, services={WEB: SHOP.services[WEB]}, calls=[], acceptance=Acceptance(recorded=Baseline(1, (known,)))
    )

    def record(planned: PlannedFault) -> Trial:
        failing = Failing(5, 14) if planned.kind is Scenario.ROLLOUT else Failing(1)
        return trial(planned, requests(WEB, failing))

    assert Rehearsal(shop, Scenario.ROLLOUT, Scenario.POD).run(record).exit_code == 1


@pytest.mark.parametrize(("kinds", "is_noted"), [([Scenario.POD], True), ([Scenario.POD, Stage.CRASH], False)])
def test_a_run_without_crashes_says_so(kinds: list[Any], is_noted: bool) -> None:
    run = Rehearsal(SHOP, *kinds).run(lambda planned: trial(planned, *map(requests, SHOP.services)))
    note = prove_text.CAVEATS[Caveat.NO_CRASH].format(", ".join(sorted(SHOP.services)))
    assert (note in prove_text.notes(run.findings, [])) is is_noted


def test_failures_under_load_are_no_pass_without_a_blackhole_that_tells_who_needs_the_dependency() -> None:
    assert Rehearsal(SHOP, Stage.LOST_RESPONSES).run(by_kind(lost_responses=Failing(3, 9))).exit_code == 5


def test_services_that_one_journey_needs_do_not_share_a_crash() -> None:
    shop = application(
        *map(service, (WEB, DB, BLOG, "shop/worker")), calls=f"{WEB}>{DB} shop/worker>{DB}", is_whole=True
    )
    names = frozenset(shop.services)
    shop = replace(shop, clients=Clients(measured=names, serving=names, journeys=[BUYS_FROM_WEB]))
    assert [len({WEB, DB, "shop/worker"} & {*crash.victims}) for crash in plan(shop, Stage.CRASH).faults] == [1, 1, 1]


def test_a_worker_that_a_crash_elsewhere_has_broken_does_not_excuse_the_journey() -> None:
    recorded = trial(fault(Stage.CRASH, WEB), journey(Failing(1)), failing={BLOG})
    assert found(recorded) == [(Invariant.RECOVERY, Kind.NO_RECOVERY, WEB, "")]


def test_a_restart_in_a_shared_fault_casts_no_doubt_on_the_innocent_dependency() -> None:
    shop = application(*map(service, (WEB, DB, BLOG)), calls=f"{WEB}>{DB} {WEB}>{BLOG}")
    run = Rehearsal(shop, Scenario.POD).run(
        lambda planned: trial(planned, requests(WEB), pods=[old_pod(WEB, restarts=[4] * (DB in planned.victims))])
    )
    assert (keys(run), run.findings.weaknesses.unconfirmed()) == ([(Kind.RESTARTS, WEB, DB)], [])


@pytest.mark.parametrize(("status", "kinds"), [(503, []), (401, [Kind.STATE_LOST])])
def test_sessions_are_not_lost_while_their_store_is_only_away(status: int, kinds: list[Kind]) -> None:
    sent = requests(WEB), requests(WEB, Failing(1, 9, status=status), cookies=True)
    assert [kind for _, kind, *_ in found(trial(fault(Scenario.POD, DB), *sent))] == kinds


def test_a_container_with_one_process_gets_only_a_crash() -> None:
    shop = application(service(WEB, is_single_process=True), service(DB), is_whole=True)
    assert [test.service for test in shop.tests() if test.stage is Stage.PROCESS] == [DB]


@pytest.mark.parametrize(("planned", "last"), [(LOST, "client.burst()"), (fault(Stage.CRASH, WEB), "fault.start()")])
def test_a_generated_test_makes_the_calls_overlap_as_the_run_did(planned: PlannedFault, last: str) -> None:
    recorded = trial(planned, journey(), work={"buy": Settlement(19, 4, "")}, bursts=["buy"])
    [occurrence] = diagnose(recorded, SHOP)
    tree = ast.parse(reproducers.source(SHOP, occurrence, Settings()))
    statements = [ast.unparse(node) for node in ast.walk(tree) if isinstance(node, ast.Expr)]
    assert statements.index("client.burst()") <= statements.index(last)


def test_the_last_fault_is_watched_once_and_an_unhealthy_cluster_gets_no_further_fault() -> None:
    results, pending, done = [result_of(SHOP, trial(BLACKHOLE))], Plan([LOST], []), Plan([], [])
    assert next_step(pending, results, [], has_watched=False) is LOST
    assert [type(next_step(done, results, [], has_watched=watched)) for watched in (False, True)] == [Watch, End]
    assert isinstance(next_step(pending, results, ["a pod is not Ready"], has_watched=False), End)
