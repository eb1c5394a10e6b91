"""Services that can't affect each other don't wait for each other, and no others have faults at the same time."""

from __future__ import annotations

from dataclasses import replace

import pytest

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import ADVICE, Invariant, Omission, Stage, Weakness, WeaknessKind
from evenkeel.chaos.prove.judge.findings import Findings
from evenkeel.chaos.prove.judge.trial import Occurrence
from evenkeel.chaos.prove.plan import lanes
from evenkeel.chaos.prove.plan.lanes import Running
from evenkeel.chaos.prove.plan.model import Clients
from evenkeel.chaos.prove.plan.next_step import reason_to_abort
from evenkeel.chaos.result import FAIL, UNKNOWN, Result
from tests.chaos.prove.applications import application, cell, plan, service, targets
from tests.chaos.prove.trials import Failing, concluded, fault, interrupted, refused, requests, result_of, trial
from tests.model.impact.clusters import pdb, shop_object, snapshot

WEB, DB, BLOG, WIKI = "shop/web", "shop/db", "shop/blog", "shop/wiki"
SHOP = application(
    *(service(name, cell(Scenario.NODE), replicas=2) for name in (WEB, DB, BLOG, WIKI)), calls=f"{WEB}>{DB}"
)
LANES = [frozenset({WEB, DB}), frozenset({BLOG}), frozenset({WIKI})]


def divide(planned, *objects):
    return set(lanes.divide(planned, planned.tests(), snapshot(*objects)))


def deployment(name):
    template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [{"name": name, "image": name}]}}
    return shop_object("Deployment", name, "apps/v1", spec={"template": template})


def in_lane(kind, name):
    return replace(fault(kind, name), lane=next(lane for lane in LANES if name.partition(">")[0] in lane))


def test_services_that_call_each_other_share_a_lane():
    assert divide(SHOP) == set(LANES)


@pytest.mark.parametrize(
    "changed",
    [
        replace(SHOP, clients=Clients(journeys=[frozenset({BLOG, WIKI})])),
        application(*SHOP.services.values(), calls=f"{WEB}>{DB} {BLOG}>mail.example:25 {WIKI}>mail.example:25"),
        replace(SHOP, services={**SHOP.services, WIKI: replace(SHOP.services[WIKI], row=SHOP.services[BLOG].row)}),
    ],
    ids=["a journey", "a dependency outside", "a workload"],
)
def test_services_that_share_something_share_a_lane(changed):
    assert divide(changed) == {LANES[0], frozenset({BLOG, WIKI})}


@pytest.mark.parametrize(
    ("selected", "expected"), [(["blog"], set(LANES)), (["blog", "wiki"], {LANES[0], frozenset({BLOG, WIKI})})]
)
def test_services_that_share_a_disruption_budget_share_a_lane(selected, expected):
    selector = {"matchExpressions": [{"key": "app", "operator": "In", "values": selected}]}
    budget = pdb(maxUnavailable=1, selector=selector)
    assert divide(SHOP, budget, deployment("blog"), deployment("wiki")) == expected


def test_a_quota_leaves_no_lanes():
    assert divide(SHOP, shop_object("ResourceQuota", "all", spec={"hard": {"pods": "9"}})) == set()


def test_a_journey_that_may_reach_any_service_leaves_no_lanes():
    assert divide(replace(SHOP, clients=Clients(journeys=[frozenset()]))) == set()


def test_many_services_are_spread_evenly_over_few_lanes():
    found = divide(application(*(service(f"shop/web-{number}") for number in range(20))))
    assert [len(lane) for lane in found] == [4] * lanes.MAX_LANES


def test_a_plan_takes_as_long_as_its_longest_lane_and_its_faults_on_nodes():
    planned = plan(SHOP, lanes=LANES)
    longest_s = sum(each.seconds for each in planned.faults if each.lane == LANES[0])
    on_nodes_s = sum(each.seconds for each in planned.faults if each.hits_nodes)
    assert planned.seconds == pytest.approx(longest_s + on_nodes_s)
    assert all(test.service in each.lane for each in planned.faults if not each.hits_nodes for test in each.tests)


def test_a_lane_that_has_no_time_left_takes_none_from_the_others():
    planned = plan(SHOP, Scenario.POD, lanes=LANES, seconds=60, busy_s={LANES[0]: 59})
    assert {(each.test.service, each.omission) for each in planned.untested} == {
        (WEB, Omission.NO_TIME),
        (DB, Omission.NO_TIME),
    }


def test_a_lane_has_one_fault_at_a_time():
    waiting = [in_lane(Scenario.POD, WEB), in_lane(Scenario.POD, BLOG)]
    assert lanes.next_fault(SHOP, waiting, [Running(in_lane(Scenario.POD, DB), is_injected=False)]) is waiting[1]


def test_a_fault_without_a_lane_waits_for_all_others_and_is_not_overtaken():
    waiting = [fault(Scenario.NODE, WEB), in_lane(Scenario.POD, BLOG)]
    assert lanes.next_fault(SHOP, waiting, [Running(in_lane(Scenario.POD, WIKI))]) is None
    assert lanes.next_fault(SHOP, waiting, []) is waiting[0]


@pytest.mark.parametrize(("is_injected", "starts"), [(True, Stage.BLACKHOLE), (False, Scenario.ROLLOUT)])
def test_lanes_together_start_no_more_pods_than_one_fault_may(is_injected, starts):
    waiting = [in_lane(Scenario.ROLLOUT, BLOG), in_lane(Stage.BLACKHOLE, f"{WEB}>{DB}")]
    running = [Running(in_lane(Scenario.ROLLOUT, WIKI), is_injected=is_injected)]
    assert lanes.next_fault(replace(SHOP, max_starts=1), waiting, running).kind is starts


def findings_after(*trials):
    findings = Findings()
    for recorded in trials:
        findings.add(SHOP, recorded.fault, concluded(result_of(SHOP, recorded)), recorded)
    return findings


def test_failed_requests_are_confirmed_only_while_no_other_lane_has_a_fault():
    rollout = in_lane(Scenario.ROLLOUT, BLOG)
    findings = findings_after(trial(rollout, requests(BLOG, refused(2, 5)), has_overlapped=True))
    assert (findings.weaknesses.confirmed, findings.exclusive) == ([], set(rollout.tests))
    planned = plan(SHOP, lanes=LANES, exclusive=findings.exclusive, first=findings.weaknesses.suspected).faults
    after_lanes = planned[sum(bool(each.lane) for each in planned) :]
    assert (after_lanes[0].tests, [each.lane for each in after_lanes if each.lane]) == (rollout.tests, [])


def test_a_repetition_that_waits_for_the_lanes_keeps_its_time():
    [test] = in_lane(Scenario.ROLLOUT, BLOG).tests
    planned = plan(SHOP, lanes=LANES, exclusive=[test], first=[test], seconds=40)
    assert test in planned.faults[-1].tests


@pytest.mark.parametrize("has_result", [True, False])
def test_a_blackhole_that_was_set_aside_still_precedes_the_faults_that_need_its_result(has_result):
    tests = in_lane(Stage.BLACKHOLE, f"{WEB}>{DB}").tests
    kinds = [each.kind for each in plan(SHOP, lanes=LANES, exclusive=tests, first=tests * has_result).faults]
    assert (kinds.index(Stage.BLACKHOLE) > kinds.index(Stage.SLOW)) is has_result


def test_advice_that_another_fault_has_confirmed_concludes_no_test():
    findings, [test] = Findings(), in_lane(Scenario.POD, BLOG).tests
    advice = Weakness(WeaknessKind.KILLED_AT_SHUTDOWN, BLOG, "", "", "", experiments=[0], accepted_by=ADVICE)
    findings.weaknesses.confirmed.append(advice)
    findings.weaknesses.suspected[test] = [Occurrence(weakness=advice, test=test, is_faint=True)]
    rollout = trial(in_lane(Scenario.ROLLOUT, BLOG), requests(BLOG))
    findings.add(SHOP, rollout.fault, concluded(result_of(SHOP, rollout)), rollout)
    assert (advice.is_advice, findings.pending([test]), test in findings.tested) == (True, [test], False)


def test_the_same_lasting_damage_after_two_faults_spares_both_their_repetition():
    findings, hit = Findings(), [in_lane(kind, BLOG) for kind in (Stage.CRASH, Stage.PROCESS)]
    for planned in hit:
        recorded = trial(planned, requests(BLOG, Failing(1)), restarted={BLOG: True})
        findings.add(SHOP, planned, concluded(result_of(SHOP, recorded)), recorded)
    [weakness] = findings.weaknesses.confirmed
    assert (weakness.experiments, findings.weaknesses.suspected) == ([0, 1], {})
    assert [findings.tested[planned.tests[0]].verdict for planned in hit] == [FAIL, FAIL]


def test_damage_that_lasts_until_a_restart_is_confirmed_beside_other_lanes():
    crash = in_lane(Stage.CRASH, BLOG)
    findings = findings_after(trial(crash, requests(BLOG, Failing(1)), restarted={BLOG: True}, has_overlapped=True))
    assert (set(findings.weaknesses.suspected), findings.exclusive) == (set(crash.tests), set())


@pytest.mark.parametrize(
    ("sent", "cpu_wait"),
    [
        ([requests(BLOG, stalls=[(3, 6)])], 0),
        ([requests(BLOG), interrupted(2, 9)], 0),
        ([requests(BLOG, refused(2, 5))], 1),
    ],
    ids=["a client had no CPU", "the relay had none", "the cluster had none"],
)
def test_a_fault_that_other_lanes_may_have_starved_runs_again_without_them(sent, cpu_wait):
    rollout = in_lane(Scenario.ROLLOUT, BLOG)
    findings = findings_after(trial(rollout, *sent, has_overlapped=True, cpu_wait=cpu_wait))
    assert (findings.pending(rollout.tests), findings.exclusive) == (list(rollout.tests), set(rollout.tests))
    assert findings.weaknesses.suspected == {}


@pytest.mark.parametrize(
    ("sent", "facts"),
    [
        ([requests(BLOG, stalls=[(3, 6)])], {}),
        ([requests(BLOG), interrupted(2, 9)], {}),
        ([requests(BLOG, Failing(1))], {"restarted": {BLOG: True}, "cpu_wait": 1}),
    ],
    ids=["a client had no CPU", "the relay had none", "the cluster had none"],
)
def test_a_weakness_is_still_confirmed_after_other_lanes_have_starved_its_repetition(sent, facts):
    crash = in_lane(Stage.CRASH, BLOG)
    broken = trial(crash, requests(BLOG, Failing(1)), restarted={BLOG: True})
    findings = findings_after(replace(broken, has_overlapped=True), trial(crash, *sent, has_overlapped=True, **facts))
    assert (set(findings.weaknesses.suspected), findings.exclusive) == (set(crash.tests), set(crash.tests))
    findings.add(SHOP, crash, concluded(result_of(SHOP, broken)), broken)
    assert [weakness.kind for weakness in findings.weaknesses.confirmed] == [WeaknessKind.NO_RECOVERY]


@pytest.mark.parametrize(
    ("minutes", "is_aborted"), [((0, 0, 0, 0), False), ((0, 2, 4, 6), True)], ids=["once", "often"]
)
def test_a_mishap_that_hits_all_lanes_at_once_counts_once(minutes, is_aborted):
    results = [
        Result(
            name="pod-kill",
            fault="F-01",
            verdict=UNKNOWN,
            started=f"2026-01-31T09:0{minute}:00Z",
            finished=f"2026-01-31T09:0{minute + 1}:00Z",
        )
        for minute in minutes
    ]
    assert bool(reason_to_abort(results, is_namespace=True)) is is_aborted


def test_a_service_that_is_known_to_lose_work_shares_no_fault():
    losing = service(BLOG, violates=frozenset({Invariant.INTEGRITY}))
    assert targets(plan(application(losing, service(WEB), service(WIKI))), Scenario.POD) == [BLOG, f"{WEB} {WIKI}"]
