"""A weakness counts once its fault, alone, has shown it again. Nothing that was seen or not measured is a pass."""

from __future__ import annotations

import dataclasses
import random
from collections import Counter
from collections.abc import Callable
from datetime import date
from itertools import islice, permutations
from typing import Any

import pytest
from msgspec.structs import replace

from evenkeel.base.profile.acceptance import Acceptance
from evenkeel.base.profile.baseline import Baseline, FindingEntry, Impact, ServiceEntry
from evenkeel.base.result.dependency_outcomes import Response
from evenkeel.base.result.matrix import Effect, Matrix, Scenario
from evenkeel.base.result.measurement import measured_cell
from evenkeel.base.result.model import Verdict
from evenkeel.base.result.plan import Omission, Stage, WeaknessKind
from evenkeel.chaos.clients.functions.journeys import Settlement
from evenkeel.chaos.history.record import Stop
from evenkeel.chaos.history.sample import ProbeOutcome
from evenkeel.chaos.prove.judge import control_group
from evenkeel.chaos.prove.judge.coverage import Caveat
from evenkeel.chaos.prove.judge.findings import MAX_ATTEMPTS, Findings
from evenkeel.chaos.prove.judge.trial import Requests, Trial
from evenkeel.chaos.prove.plan.model import KUBERNETES_API, Application, PlannedFault
from evenkeel.chaos.prove.plan.planner import Constraints, make_plan
from evenkeel.chaos.result import Check
from evenkeel.cli import prove_text
from tests.chaos.prove.applications import FAULTS, application, cell, outage, service, worker
from tests.chaos.prove.trials import (
    Failing,
    Rehearsal,
    concluded,
    fault,
    hanging,
    health_checks,
    journey,
    new_pod,
    old_pod,
    refused,
    requests,
    result_of,
    trial,
)

WEB, API, DB = "shop/web", "shop/api", "shop/db"
ROLLOUT = Scenario.ROLLOUT
ALONE = application(service(WEB, cell(ROLLOUT), replicas=2))
PAIR = application(*(service(name, cell(ROLLOUT), replicas=2) for name in (WEB, API)))
CALLERS = application(*map(service, (WEB, API, DB)), calls=f"{WEB}>{DB} {API}>{DB}")
BLIP = Failing(15, 19)


def shows(*sent: Requests, **fields: Any) -> Callable[[PlannedFault], Trial]:
    return lambda planned: trial(planned, *sent, **fields)


def in_turn(*sent: Requests) -> Callable[[PlannedFault], Trial]:
    remaining = iter(sent)
    return lambda planned: trial(planned, next(remaining))


def kinds(run: Rehearsal) -> tuple[list[WeaknessKind], list[WeaknessKind]]:
    """Return those of the confirmed weaknesses, and those of the others."""
    return [weakness.kind for weakness in run.findings.weaknesses.confirmed], [
        weakness.kind for weakness in run.findings.weaknesses.unconfirmed()
    ]


def test_a_weakness_that_repeats_alone_is_named_once_and_fails_its_faults_and_the_run() -> None:
    run = Rehearsal(PAIR, ROLLOUT).run(shows(requests(WEB, BLIP), requests(API)))
    assert [planned.victims for planned in run.faults] == [(API, WEB), (WEB,)]
    assert (kinds(run), run.exit_code) == (([WeaknessKind.FAILED_REQUESTS], []), 1)
    assert [experiment.verdict for experiment in run.findings.experiments] == [Verdict.FAIL, Verdict.FAIL]
    verdicts = {test.service: tested.verdict for test, tested in run.findings.tested.items()}
    assert verdicts == {API: Verdict.PASS, WEB: Verdict.FAIL}


@pytest.mark.parametrize("time_for", [1, 2], ids=["no time to repeat it", "it does not repeat"])
def test_a_weakness_that_was_seen_once_is_no_failure_and_no_pass(time_for: int) -> None:
    run = Rehearsal(ALONE, ROLLOUT).run(in_turn(requests(WEB, BLIP), requests(WEB)), time_for=time_for)
    assert (kinds(run), run.exit_code) == (([], [WeaknessKind.FAILED_REQUESTS]), 5)


@pytest.mark.parametrize("is_lasting", [True, False])
def test_only_lasting_damage_is_confirmed_by_another_fault_after_it_did_not_repeat(is_lasting: bool) -> None:
    shop = application(service(WEB, cell(ROLLOUT), cell(Scenario.DRAIN), replicas=2))
    shop = dataclasses.replace(shop, is_whole=True)
    is_harmed = iter([True, False, True, False])

    def record(planned: PlannedFault) -> Trial:
        if not next(is_harmed):
            return trial(planned, requests(WEB), journey(), work={"buy": Settlement(19, 0, "")})
        if is_lasting:
            return trial(planned, requests(WEB), journey(), work={"buy": Settlement(19, 4, "")})
        return trial(planned, requests(WEB, BLIP), journey())

    run = Rehearsal(shop, ROLLOUT, Stage.CRASH if is_lasting else Scenario.DRAIN).run(record)
    confirmed = [(weakness.kind, weakness.experiments) for weakness in run.findings.weaknesses.confirmed]
    assert (confirmed, run.exit_code) == (([(WeaknessKind.WORK_LOST, [0, 2])], 1) if is_lasting else ([], 5))


def breaks_web(*harmful: Scenario) -> Callable[[PlannedFault], Trial]:
    def record(planned: PlannedFault) -> Trial:
        if DB in planned.victims and planned.kind in harmful:
            return trial(planned, requests(WEB, Failing(1)), requests(API), requests(DB), restarted={WEB: True})
        return trial(planned, requests(WEB), requests(API), requests(DB))

    return record


@pytest.mark.parametrize(
    ("harmful", "on_db", "shown_by"),
    [
        ((ROLLOUT, Scenario.POD), [ROLLOUT, Scenario.POD], [0, 1]),
        ((ROLLOUT,), [ROLLOUT, Scenario.POD, ROLLOUT], [0, 2]),
    ],
    ids=["it does", "it does not"],
)
def test_a_rollout_is_not_repeated_if_the_pod_kill_does_the_same_lasting_damage(harmful, on_db, shown_by) -> None:
    shop = application(service(WEB), service(API, start_s=60), service(DB), calls=f"{WEB}>{DB}")
    findings = Findings()
    first = breaks_web(ROLLOUT)(fault(ROLLOUT, DB))
    findings.add(shop, first.fault, concluded(result_of(shop, first)), first)
    run = Rehearsal(shop, ROLLOUT, Scenario.POD, findings=findings).run(breaks_web(*harmful))
    assert [(planned.kind, planned.victims) for planned in run.faults if DB in planned.victims] == [
        (kind, (DB,)) for kind in on_db[1:]
    ]
    [weakness] = findings.weaknesses.confirmed
    assert (weakness.key, weakness.experiments) == ((WeaknessKind.NO_RECOVERY, WEB, DB), shown_by)
    assert (findings.tested[first.fault.tests[0]].verdict, run.exit_code) == (Verdict.FAIL, 1)


def test_work_that_a_rollout_has_lost_is_confirmed_by_its_repetition() -> None:
    work = {"buy": Settlement(19, 4, "")}
    run = Rehearsal(ALONE, ROLLOUT, Scenario.POD).run(shows(requests(WEB), journey(), work=work))
    assert [planned.kind for planned in run.faults] == [ROLLOUT, ROLLOUT, Scenario.POD]


def test_a_pod_kill_does_not_take_the_time_of_the_repetition_that_it_may_spare() -> None:
    [rollout], [kill] = fault(ROLLOUT, WEB).tests, fault(Scenario.POD, WEB).tests
    constraints = Constraints(first=[rollout], confirming=[kill])
    both = make_plan(ALONE, [rollout, kill], constraints)
    short = make_plan(ALONE, [rollout, kill], dataclasses.replace(constraints, seconds=both.seconds - 1))
    assert [[planned.kind for planned in plan.faults] for plan in (both, short)] == [[Scenario.POD, ROLLOUT], [ROLLOUT]]


def test_failed_requests_in_two_different_faults_still_need_a_repetition() -> None:
    shop, findings = application(service(WEB, cell(ROLLOUT), cell(Scenario.DRAIN), replicas=2)), Findings()
    for kind in (ROLLOUT, Scenario.DRAIN):
        recorded = trial(fault(kind, WEB), requests(WEB, BLIP))
        findings.add(shop, recorded.fault, concluded(result_of(shop, recorded)), recorded)
    weaknesses = findings.weaknesses
    assert (weaknesses.confirmed, len(weaknesses.suspected), weaknesses.confirming) == ([], 2, set())


@pytest.mark.parametrize(
    ("cpu_wait", "failed_check", "code"),
    [(0.5, "", 1), (0.95, "", 5), (0.95, "data", 1)],
    ids=["idle", "overloaded", "overloaded, with a lost write"],
)
def test_a_new_pod_that_crashes_fails_the_run_unless_the_cluster_was_overloaded(cpu_wait, failed_check, code) -> None:
    run, rollout = Rehearsal(ALONE, ROLLOUT), fault(ROLLOUT, WEB)
    checks = [Check(name=failed_check, verdict=Verdict.FAIL, message="lost")] if failed_check else []
    shown = concluded(result_of(ALONE, trial(rollout), cpu_wait=cpu_wait, checks=checks))
    run.findings.add(ALONE, rollout, shown.with_facts(stop=Stop(message="crash", met=True, since_injection_s=9)), None)
    [result] = run.run(shows()).findings.experiments
    assert (run.exit_code, bool(result.stop_reason), run.findings.tested) == (code, True, {})


def test_a_symptom_confirms_the_cause_that_was_seen_before() -> None:
    pods = [new_pod(WEB, 5), old_pod(WEB, deleted=5.1, exited=8)]
    periods = iter([Failing(5, 14), BLIP])
    run = Rehearsal(ALONE, ROLLOUT).run(lambda planned: trial(planned, requests(WEB, next(periods)), pods=pods))
    assert kinds(run) == ([WeaknessKind.READY_TOO_EARLY], [])


def loses_work_with_api(planned: PlannedFault) -> Trial:
    work = {"buy": Settlement(19, 4 * (API in planned.victims), "")}
    return trial(planned, requests(WEB), requests(API), journey(), work=work)


def test_the_targets_of_a_fault_that_can_not_tell_them_apart_are_tested_again_alone() -> None:
    run = Rehearsal(PAIR, ROLLOUT).run(loses_work_with_api)
    assert Counter(planned.victims for planned in run.faults) == {(API, WEB): 1, (API,): 1, (WEB,): 1}
    assert [weakness.key for weakness in run.findings.weaknesses.confirmed] == [(WeaknessKind.WORK_LOST, API, "")]
    assert not run.findings.weaknesses.unconfirmed()


def test_what_only_a_shared_fault_shows_is_not_confirmed_and_no_pass() -> None:
    def record(planned: PlannedFault) -> Trial:
        work = {"buy": Settlement(19, 4 * (len(planned.victims) > 1), "")}
        return trial(planned, requests(WEB), requests(API), journey(), work=work)

    run = Rehearsal(PAIR, ROLLOUT).run(record)
    assert (len(run.faults), kinds(run), run.exit_code) == (3, ([], [WeaknessKind.WORK_LOST]), 5)


def test_a_journey_that_fails_with_a_single_pod_casts_no_doubt_on_the_other_targets() -> None:
    shop = application(service(WEB, cell(ROLLOUT), replicas=2), service(DB, cell(ROLLOUT)))
    sent = requests(WEB), requests(DB)
    run = Rehearsal(shop, ROLLOUT).run(
        lambda planned: trial(planned, *sent, journey(*[BLIP] * (DB in planned.victims)))
    )
    assert (len(run.faults), kinds(run), run.exit_code) == (2, ([], []), 0)


@pytest.mark.parametrize("gone", ["services", "calls"])
def test_a_suspect_that_disappears_before_its_repetition_stays_unconfirmed(gone: str) -> None:
    shop = application(service(WEB), service(DB), calls=f"{WEB}>{DB}")
    run = Rehearsal(shop, Stage.BLACKHOLE).run(shows(requests(WEB, hanging(1, 20))), time_for=1)
    run.application = dataclasses.replace(shop, calls=[], services={} if gone == "services" else shop.services)
    run.run(shows())
    assert (len(run.faults), kinds(run), run.exit_code) == (1, ([], [WeaknessKind.MISSING_TIMEOUT]), 5)


def test_calls_that_shared_a_fault_in_which_a_journey_failed_are_blocked_again_alone() -> None:
    shop = dataclasses.replace(CALLERS, calls=[dataclasses.replace(call, expected=False) for call in CALLERS.calls])
    run = Rehearsal(shop, Stage.BLACKHOLE).run(
        lambda planned: trial(planned, journey(*[Failing(1, 20)] * (f"{API}={DB}" in planned.victims)))
    )
    assert [weakness.key for weakness in run.findings.weaknesses.confirmed] == [
        (WeaknessKind.HIDDEN_DEPENDENCY, API, DB)
    ]


@pytest.mark.parametrize("cpu_wait", [0, 0.95], ids=["ambiguous", "overloaded"])
def test_failures_that_there_was_no_time_to_attribute_are_no_pass(cpu_wait: float) -> None:
    def record(planned: PlannedFault) -> Trial:
        if planned.kind is ROLLOUT:
            return trial(planned, requests(WEB), requests(API))
        return dataclasses.replace(loses_work_with_api(planned), cpu_wait=cpu_wait)

    run = Rehearsal(PAIR, ROLLOUT, Scenario.POD).run(record, time_for=2)
    assert (len(run.findings.tested), run.exit_code) == (2, 5)


@pytest.mark.parametrize(("failures", "advice"), [(1, []), (2, [WeaknessKind.HIDDEN_DEPENDENCY])])
def test_a_bystander_has_a_hidden_dependency_only_if_it_fails_twice(failures: int, advice: list[WeaknessKind]) -> None:
    shop = application(service(WEB), service(API), service(DB), calls=f"{WEB}>{DB}")
    outages = iter([Failing(2, 12)] * failures)
    run = Rehearsal(shop, Stage.BLACKHOLE).run(
        lambda planned: trial(planned, requests(WEB), requests(API, *islice(outages, 1)))
    )
    assert (len(run.faults), kinds(run)[0]) == (2, advice)


SLOW_BYSTANDER = requests(DB, Failing(2, 12, ProbeOutcome.OK, 200, duration_s=1.5))


@pytest.mark.parametrize(
    "overload",
    [shows(requests(WEB, BLIP), SLOW_BYSTANDER), shows(requests(WEB, BLIP), cpu_wait=1)],
    ids=["bystander", "CPU"],
)
def test_a_cluster_that_stays_overloaded_blames_nothing_and_passes_nothing(
    overload: Callable[[PlannedFault], Trial],
) -> None:
    run = Rehearsal(ALONE, ROLLOUT).run(overload)
    assert (kinds(run), run.findings.tested, run.exit_code) == (([], []), {}, 5)


def test_a_fault_that_overloaded_the_cluster_once_is_made_up_for() -> None:
    records = iter([shows(requests(WEB, BLIP), cpu_wait=1), shows(requests(WEB))])
    run = Rehearsal(ALONE, ROLLOUT).run(lambda planned: next(records)(planned))
    assert (run.findings.overloads, run.exit_code) == (1, 0)


def test_an_overloaded_fault_that_only_shows_a_known_weakness_is_not_discarded() -> None:
    run = Rehearsal(ALONE, ROLLOUT).run(shows(requests(WEB, BLIP)))
    again = trial(run.faults[0], requests(WEB, BLIP), cpu_wait=1)
    result = result_of(ALONE, again, verdict=Verdict.FAIL, healthy="2026-01-31T09:30:30Z")
    run.findings.add(ALONE, again.fault, concluded(result), again)
    assert (run.findings.overloads, run.findings.experiments[-1].verdict) == (0, Verdict.FAIL)


def test_each_overload_halves_what_may_start_at_once() -> None:
    shop = dataclasses.replace(PAIR, max_starts=4)
    starts = [Findings(overloads=overloads).with_lessons(shop).max_starts for overloads in range(4)]
    assert starts == [4, 2, 1, 1]


def test_calls_that_overloaded_the_cluster_together_are_not_disturbed_together_again() -> None:
    run = Rehearsal(CALLERS, Stage.SLOW).run(shows(requests(WEB), pods=[old_pod(WEB, restarts=[9])], cpu_wait=1))
    assert [len(planned.victims) > 1 for planned in run.faults].count(True) == 1


def own_notes(run: Rehearsal) -> list[str]:
    """Return the run's notes, except the required one on SIGTERM."""
    notes = prove_text.notes(run.findings, [])
    return [note for note in notes if not note.startswith(prove_text.CAVEATS[Caveat.NO_CRASH].partition("{}")[0])]


@pytest.mark.parametrize(("hit", "chain"), [(WEB, []), (DB, [DB])])
def test_a_measured_outage_is_due_to_a_dependency_only_if_that_was_hit(hit: str, chain: list[str]) -> None:
    estimate = cell(Scenario.POD, Effect.OUT, seconds=2, allowed_s=40, chain=[DB])
    shop = application(service(WEB, estimate), service(DB), calls=f"{WEB}>{DB}")
    result = result_of(shop, trial(fault(Scenario.POD, hit), requests(WEB, Failing(0, 14))))
    measured = measured_cell(shop.services[WEB].row, estimate, [result])
    assert (measured.measured is not None, measured.chain) == (True, chain)


@pytest.mark.parametrize("estimate_s", [2, 30], ids=["worse", "better"])
def test_a_wrong_estimate_is_a_note_and_fails_nothing(estimate_s: float) -> None:
    shop = application(service(DB, cell(Scenario.POD, Effect.OUT, seconds=estimate_s, allowed_s=40)))
    run = Rehearsal(shop, Scenario.POD).run(shows(requests(DB, Failing(0, 14))))
    assert (len(run.faults), run.exit_code, len(own_notes(run))) == (1, 0, 1)


@pytest.mark.parametrize(("estimate_s", "faults"), [(4, 2), (14, 1)], ids=["by a repetition", "by its estimate"])
def test_an_outage_over_the_limit_is_confirmed(estimate_s: float, faults: int) -> None:
    shop = application(service(DB, cell(Scenario.POD, Effect.OUT, seconds=estimate_s, allowed_s=5)))
    run = Rehearsal(shop, Scenario.POD).run(shows(requests(DB, Failing(0, 14))))
    assert (kinds(run), len(run.faults), run.exit_code) == (([WeaknessKind.LIMIT_EXCEEDED], []), faults, 1)


@pytest.mark.parametrize(
    ("caller_limit_s", "found"), [(10, [WeaknessKind.LIMIT_EXCEEDED]), (20, []), (None, [])], ids=str
)
def test_a_journey_may_be_out_only_as_long_as_a_disturbed_service(
    caller_limit_s: float | None, found: list[WeaknessKind]
) -> None:
    web, db = service(WEB, cell(Scenario.POD, allowed_s=caller_limit_s)), service(DB, cell(Scenario.POD, allowed_s=5))
    run = Rehearsal(application(web, db, calls=f"{WEB}>{DB}"), Scenario.POD)
    run.run(lambda planned: trial(planned, journey(*[Failing(0, 14)] * (DB in planned.victims))))
    assert kinds(run) == (found, [])


@pytest.mark.parametrize("calls", [f"{WEB}>{DB}", f"{WEB}>{DB} {DB}>{WEB}"], ids=["one way", "both ways"])
@pytest.mark.parametrize("db_out_s", [4, 14])
def test_the_outage_of_a_caller_is_blamed_on_the_service_that_was_hit(calls: str, db_out_s: float) -> None:
    pod = cell(Scenario.POD, Effect.OUT, seconds=4, allowed_s=5)
    web = service(WEB, replace(pod, chain=[WEB, DB]))
    run = Rehearsal(application(web, service(DB, pod), calls=calls), Scenario.POD)
    broken = requests(WEB, Failing(0, 14)), requests(DB, Failing(0, db_out_s))
    run.run(lambda planned: trial(planned, *(broken if DB in planned.victims else (requests(WEB), requests(DB)))))
    assert [weakness.key for weakness in run.findings.weaknesses.confirmed] == [(WeaknessKind.LIMIT_EXCEEDED, DB, "")]


@pytest.mark.parametrize(
    ("recorded", "code"), [({"pod": 14, "node": 14}, 0), ({"pod": 14}, 1), ({"pod": 14, "node": 3}, 1)]
)
def test_an_outage_in_the_baseline_accepts_no_other_and_no_longer_one(recorded: dict[str, int], code: int) -> None:
    pod = cell(Scenario.POD, Effect.OUT, seconds=14, allowed_s=5)
    node = outage(Scenario.NODE, {"Node a": 14}, allowed_s=5)
    impact = {label: Impact(Effect.OUT, seconds=seconds) for label, seconds in recorded.items()}
    debt = Acceptance(recorded=Baseline(version=1, services=(ServiceEntry(DB, impact=impact, expires=date.max),)))
    run = Rehearsal(
        dataclasses.replace(application(service(DB, pod, node)), acceptance=debt), Scenario.POD, Scenario.NODE
    )
    assert run.run(shows(requests(DB, Failing(0, 14)))).exit_code == code


def test_a_known_weakness_needs_no_repetition_and_hides_no_new_one() -> None:
    known = FindingEntry(WeaknessKind.FAILED_REQUESTS, f"Deployment {WEB}", expires=date.max)
    run = Rehearsal(dataclasses.replace(PAIR, acceptance=Acceptance(recorded=Baseline(1, (known,)))), ROLLOUT)
    run.run(lambda planned: trial(planned, *(requests(name, BLIP) for name in planned.victims)))
    assert [planned.victims for planned in run.faults] == [(API, WEB), (API,)]
    assert [weakness.service for weakness in run.findings.weaknesses.confirmed] == [WEB, API]


def test_one_fault_of_a_required_scenario_and_its_repetition_are_outside_the_time_limit() -> None:
    shop = application(service(DB, cell(Scenario.POD), outage(Scenario.NODE, {"Node a": 14})))

    def planned(**constraints: Any) -> list[object]:
        limits = Constraints(seconds=0, required=[Scenario.NODE], **constraints)
        return [planned_fault.kind for planned_fault in make_plan(shop, shop.tests(), limits).faults]

    assert planned(due=[Scenario.NODE]) == planned(first=shop.tests()) == [Scenario.NODE]
    assert planned() == []


def test_failures_that_a_longer_baseline_shows_too_are_not_confirmed() -> None:
    sent = requests(WEB, Failing(15, 15.5))
    run = Rehearsal(ALONE, ROLLOUT).run(shows(sent), time_for=1)
    assert [
        occurrence.is_faint for suspected in run.findings.weaknesses.suspected.values() for occurrence in suspected
    ] == [True]
    assert not run.run(shows(sent, noise={sent.name: 0.01})).findings.weaknesses.confirmed


def with_history(sent: Requests, **fields: Any) -> Requests:
    return dataclasses.replace(sent, history=replace(sent.history, **fields))


@pytest.mark.parametrize(
    "record",
    [
        pytest.param(shows(requests(WEB, stalls=[(3, 9)])), id="samples were lost"),
        pytest.param(shows(with_history(requests(WEB), end=12)), id="the probe pod fell silent"),
        pytest.param(shows(with_history(requests(WEB), in_flight=[3])), id="a call never ended"),
        pytest.param(shows(requests(WEB), with_history(journey(), problem="it crashed")), id="a journey crashed"),
        pytest.param(shows(requests(WEB), journey(), work={"buy": Settlement(9, 0, "hung")}), id="its checks hung"),
        pytest.param(shows(requests(WEB), journey(), resumed={"buy": WEB}), id="its work needed a restart"),
        pytest.param(shows(requests(WEB), unsteady={WEB}), id="a client failed before"),
        pytest.param(lambda _: None, id="the fault ended early"),
    ],
)
def test_a_gap_in_the_measurement_is_no_pass(record: Callable[[PlannedFault], Trial | None]) -> None:
    run = Rehearsal(application(service(WEB, cell(Scenario.POD))), Scenario.POD).run(record)
    assert ([untested.omission for untested in run.untested], run.exit_code) == ([Omission.NOT_MEASURED], 5)


def test_a_shared_fault_that_left_a_gap_is_repeated_for_each_service_alone() -> None:
    names = WEB, "shop/blog"

    def record(planned: PlannedFault) -> Trial:
        stalls = [(3, 5)] if len(planned.victims) > 1 else []
        return trial(planned, *(requests(name, stalls=stalls) for name in names))

    shop = application(*(service(name, cell(Scenario.POD)) for name in names))
    run = Rehearsal(shop, Scenario.POD).run(record)
    assert ([len(planned.victims) for planned in run.faults], run.untested, run.exit_code) == ([2, 1, 1], [], 0)


def test_a_journey_that_never_recovers_is_a_weakness_although_all_probes_succeed() -> None:
    run = Rehearsal(application(service(WEB, cell(Scenario.POD))), Scenario.POD)
    assert kinds(run.run(shows(requests(WEB), journey(Failing(1))))) == ([WeaknessKind.NO_RECOVERY], [])


def test_a_gap_in_a_drain_is_no_pass() -> None:
    run = Rehearsal(application(service(WEB, cell(Scenario.DRAIN))), Scenario.DRAIN)
    assert run.run(shows(requests(WEB), requests(WEB, reuse=True, stalls=[(3, 9)]))).exit_code == 5


def test_a_service_that_only_health_checks_have_reached_is_not_tested() -> None:
    shop = application(*(service(name, cell(Scenario.POD)) for name in (WEB, API, DB)), calls=f"{WEB}>{DB}")
    run = Rehearsal(shop, Scenario.POD).run(shows(requests(WEB), health_checks(API), health_checks(DB)))
    assert run.findings.tested_by.keys() == {WEB}


def test_work_that_a_drain_lost_is_no_pass() -> None:
    run = Rehearsal(application(service(WEB, cell(Scenario.DRAIN))), Scenario.DRAIN)
    assert run.run(shows(requests(WEB), journey(), work={"buy": Settlement(19, 4, "")})).exit_code == 5


def test_a_worker_is_tested_only_if_a_journey_shows_what_it_does() -> None:
    shop = application(worker("shop/mailer"))
    assert [len(Rehearsal(shop).run(record).findings.tested) for record in (shows(), shows(journey()))] == [0, 2]


@pytest.mark.parametrize(("functional", "omission"), [(True, Omission.NOT_MEASURED), (False, Omission.UNSUPPORTED)])
def test_a_call_that_no_request_makes_is_not_tested(functional: bool, omission: Omission) -> None:
    shop = application(service(WEB), service(DB), calls=f"{WEB}>{DB}")
    run = Rehearsal(shop, Stage.BLACKHOLE, Stage.SLOW, Stage.GONE)
    run.run(shows(requests(WEB, functional=functional), unused=[f"{WEB}={DB}"]))
    assert (len(run.faults), run.findings.tested, run.findings.calls) == (1, {}, {})
    assert {untested.test.stage: untested.omission for untested in run.untested}[Stage.BLACKHOLE] is omission


def test_a_worker_that_got_no_job_in_a_shared_fault_gets_a_fault_of_its_own() -> None:
    mailer = "shop/mailer"
    shop = application(service(WEB), worker(mailer), service(DB), calls=f"{WEB}>{DB} {mailer}>{DB}")
    run = Rehearsal(shop, Stage.BLACKHOLE)
    run.run(
        lambda planned: trial(planned, requests(WEB), journey(), unused=[f"{mailer}={DB}"] * (len(planned.victims) > 1))
    )
    assert ([len(planned.victims) for planned in run.faults], len(run.findings.tested)) == ([2, 1], 2)


@pytest.mark.parametrize(
    ("sent", "responses"),
    [
        (requests(WEB, functional=True), [Response.UNAFFECTED]),
        (requests(WEB), []),
        (health_checks(WEB), []),
        (requests(WEB, Failing(1, 20)), [Response.FAILS]),
        (requests(WEB, hanging(1, 20)), [Response.HANGS]),
    ],
)
def test_only_a_request_of_the_user_shows_that_a_dependency_is_soft(sent: Requests, responses: list[Response]) -> None:
    run = Rehearsal(application(service(WEB), service(DB), calls=f"{WEB}>{DB}"), Stage.BLACKHOLE).run(shows(sent))
    assert [outcome.response for outcome in run.findings.calls.values()] == responses


def random_application(chance: random.Random) -> Application:
    names = [f"shop/s{number}" for number in range(chance.randint(1, 4))]
    services = [service(name, *map(cell, FAULTS), replicas=chance.randint(1, 2)) for name in names]
    ends = [*permutations([*names, "shop/mailer"], 2), (names[0], KUBERNETES_API), (names[0], "shop/down")]
    calls = " ".join(f"{caller}>{callee}" for caller, callee in ends if chance.random() < 0.2)
    return application(*services, worker("shop/mailer"), service("shop/down", nodes=""), calls=calls)


@pytest.mark.parametrize("seed", range(8))
def test_a_run_ends_and_accounts_for_every_subject_whatever_its_faults_show(seed: int) -> None:
    chance = random.Random(seed)
    shop = random_application(chance)
    names = [name for name, member in shop.services.items() if not member.unsupported_reason and member.app.service]
    periods: list[list[Failing]] = [[], [], [BLIP], [Failing(1)], [hanging(1, 20)]]
    choices = [[requests(name, *failing) for failing in periods] for name in names]
    buy = journey()

    def record(planned: PlannedFault) -> Trial | None:
        recorded = trial(
            planned,
            *map(chance.choice, choices),
            buy,
            pods=[old_pod(name, restarts=[9] * chance.randint(0, 1)) for name in names],
            restarted={name: chance.random() < 0.5 for name in names if chance.random() < 0.2},
            work={"buy": Settlement(9, chance.random() < 0.2, "")},
            cpu_wait=chance.random(),
        )
        return recorded if chance.random() < 0.95 else None

    most = (MAX_ATTEMPTS + 2) * len(shop.tests())
    run = Rehearsal(shop).run(record, time_for=most)
    assert len(run.faults) < most
    assert {*run.findings.tested, *(untested.test for untested in run.untested)} >= set(shop.tests())
    assert run.exit_code == (1 if run.findings.weaknesses.confirmed else 5)


@pytest.mark.parametrize(("dependency", "code"), [(health_checks(DB, refused(0.5, 20)), 0), (health_checks(DB), 5)])
def test_a_start_counts_only_if_the_dependency_was_out_of_reach(dependency: Requests, code: int) -> None:
    calling = application(service(WEB), service(DB), calls=f"{WEB}>{DB}")
    run = Rehearsal(calling, Stage.AWAY_AT_START).run(shows(requests(WEB), dependency, pods=[new_pod(WEB, 3)]))
    assert run.exit_code == code


@pytest.mark.parametrize(
    ("stage", "probe_s", "failing", "caveats"),
    [
        (Stage.SLOW, 30, [Failing(1, 20)], {Caveat.FAILED_WHILE_SLOW}),
        (Stage.SLOW, 30, [], set()),
        (Stage.BLACKHOLE, 150, [], {Caveat.PROBE_NOT_AWAITED}),
        (Stage.BLACKHOLE, 30, [], set()),
    ],
)
def test_a_pass_says_what_it_does_not_mean(
    stage: Stage, probe_s: float, failing: list[Failing], caveats: set[Caveat]
) -> None:
    shop = application(service(WEB, probes_s=frozenset([probe_s])), service(DB), calls=f"{WEB}>{DB}")
    run = Rehearsal(shop, Stage.BLACKHOLE, stage).run(shows(requests(WEB, *failing)))
    assert run.findings.caveats == {(caveat, WEB) for caveat in caveats}


@pytest.mark.parametrize(("created", "code"), [(1, 1), (19, 5), (21, 5)])
def test_a_pod_that_had_no_time_to_start_is_neither_blamed_nor_passed(created: float, code: int) -> None:
    shop = application(service(WEB, start_s=4), service(DB), calls=f"{WEB}>{DB}")
    pod = new_pod(WEB, 24)
    pod.created = created
    run = Rehearsal(shop, Stage.BLACKHOLE, Stage.AWAY_AT_START).run(shows(requests(WEB), pods=[pod]))
    assert run.exit_code == code


@pytest.mark.parametrize(("outage_s", "code"), [(8, 0), (16, 1)])
def test_a_hanging_request_adds_only_its_own_timeout_to_an_outage(outage_s: float, code: int) -> None:
    shop = application(service(DB, cell(Scenario.POD, Effect.OUT, seconds=8, allowed_s=15)))
    assert Rehearsal(shop, Scenario.POD).run(shows(requests(DB, hanging(0, outage_s)))).exit_code == code


def test_the_namespace_is_left_out_of_names_only() -> None:
    text = "shop/web (shop/db): GET /api/shop/cart to workshop/db"
    assert prove_text.without_namespace(text, "shop/") == "web (db): GET /api/shop/cart to workshop/db"


def test_a_service_that_never_responded_is_not_estimated_to_be_ok() -> None:
    run = Rehearsal(PAIR, ROLLOUT).run(shows(requests(API), unsteady={WEB}))
    matrix = run.findings.with_measurements(Matrix(rows=[PAIR.services[name].row for name in (WEB, API)]))
    assert [row.cells[0].effect for row in matrix.rows] == [Effect.UNKNOWN, Effect.OK]


def test_a_fault_on_a_service_that_fails_already_does_not_pass() -> None:
    run = Rehearsal(ALONE, ROLLOUT).run(shows(unsteady={WEB}))
    assert [experiment.verdict for experiment in run.findings.experiments] == [Verdict.UNKNOWN]


@pytest.mark.parametrize(("recorded_s", "code"), [(300, 0), (30, 5)])
def test_a_possible_outage_that_did_not_happen_is_no_doubt_if_the_baseline_has_it(recorded_s: int, code: int) -> None:
    pod = cell(Scenario.POD, Effect.OUT, seconds=300, allowed_s=5, possible=True)
    entry = ServiceEntry(WEB, impact={"pod": Impact(Effect.OUT, possible=True, seconds=recorded_s)}, expires=date.max)
    shop = dataclasses.replace(
        application(service(WEB, pod)), acceptance=Acceptance(recorded=Baseline(version=1, services=(entry,)))
    )
    run = Rehearsal(shop, Scenario.POD).run(shows(requests(WEB)))
    assert run.exit_code == code
    assert Verdict.PASS not in [tested.verdict for tested in run.findings.tested.values()]


@pytest.mark.parametrize("ports", [1, 2])
def test_a_second_port_that_got_no_request_is_pointed_out(ports: int) -> None:
    web = dataclasses.replace(ALONE.services[WEB], ports=ports)
    run = Rehearsal(application(web), ROLLOUT).run(shows(requests(WEB), requests(WEB, reuse=True)))
    assert ((Caveat.OTHER_PORTS, WEB) in run.findings.caveats) == (ports > 1)


def test_a_second_service_that_got_no_request_is_pointed_out() -> None:
    web = dataclasses.replace(ALONE.services[WEB], aliases=frozenset({WEB, "shop/public"}))
    run = Rehearsal(application(web), ROLLOUT).run(shows(requests(WEB)))
    assert (Caveat.OTHER_SERVICES, WEB) in run.findings.caveats


@pytest.mark.parametrize(("later", "exit_code"), [((), 0), ((BLIP,), 1)])
def test_a_fault_that_others_have_disturbed_is_repeated(later: tuple[Failing, ...], exit_code: int) -> None:
    run = Rehearsal(ALONE, ROLLOUT).run(shows(requests(WEB, BLIP)), time_for=2, interference="a release")
    assert (kinds(run), run.exit_code) == (([], []), 5)
    assert run.run(shows(requests(WEB, *later))).exit_code == exit_code


def test_a_fault_that_others_always_disturb_blames_nobody() -> None:
    run = Rehearsal(ALONE, ROLLOUT).run(shows(requests(WEB, BLIP)), interference="a release")
    assert (len(run.faults), kinds(run), run.exit_code) == (MAX_ATTEMPTS, ([], []), 5)


@pytest.mark.parametrize(
    ("cuts", "faults"),
    [
        pytest.param((5, 30), 1, id="both"),
        pytest.param((5,), 2, id="only the rollout"),
        pytest.param((30,), 2, id="only the rollback"),
        pytest.param((20.25,), 2, id="the rollout's last pod, after the rollback began"),
        pytest.param((5, 20.25, 30), 2, id="never quiet for long enough to rule out noise"),
    ],
)
def test_a_rollback_that_shows_the_weakness_again_is_the_repetition(cuts: tuple[float, ...], faults: int) -> None:
    pods = [old_pod(WEB, deleted=at, exited=at + 1, has_readiness_probe=True) for at in (5, 19.9, 30)]
    run = Rehearsal(ALONE, ROLLOUT).run(shows(requests(WEB, *(refused(at, at + 0.5) for at in cuts)), pods=pods))
    assert (len(run.faults), kinds(run)) == (faults, ([WeaknessKind.CUT_AT_SHUTDOWN], []))
    assert [request.shows_weakness for request in run.findings.experiments[0].targets] == [True]


def test_an_outage_through_a_dependency_on_the_failed_node_is_no_overload() -> None:
    shop = application(service(WEB, nodes="b"), calls=f"{WEB}>cloud/db")
    assert not control_group.overload(trial(fault(Scenario.NODE, WEB), requests(WEB, hanging(0, 15))), shop)
