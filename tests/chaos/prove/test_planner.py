"""The planner: which faults test which cells, what may share a fault, and what comes first within the time."""

from __future__ import annotations

import dataclasses
import random
from collections import Counter
from itertools import combinations, permutations

import pytest

from evenkeel.base.result import plan as results
from evenkeel.base.result.base_types import Verdict
from evenkeel.base.result.matrix import Effect, Row, Scenario
from evenkeel.base.result.plan import Omission, PlannedTest, Stage
from evenkeel.base.timing.durations import parse_duration
from evenkeel.chaos.prove.plan.durations import OVERHEAD_S
from evenkeel.chaos.prove.plan.model import Aim
from evenkeel.chaos.prove.plan.urgency import current_results
from tests.chaos.prove.applications import FAULTS, application, cell, outage, plan, service, targets, worker

POD = cell(Scenario.POD)
DRAIN = cell(Scenario.DRAIN)
STORE_CALLS = (
    "frontend>catalog frontend>recommendations checkout>catalog checkout>payments checkout>tax cart>sessions "
    "cart>recommendations catalog>tax"
)


def result(test: PlannedTest, day: int, verdict: Verdict = Verdict.PASS, revision: str = "1") -> results.Tested:
    return results.Tested(test=test, at=f"2026-01-{day:02}T00:00:00.000Z", verdict=verdict, revision=revision)


def test_one_drain_tests_every_service_with_a_pod_on_the_node() -> None:
    made = plan(application(service("web", DRAIN, nodes="a b"), service("db", DRAIN, nodes="b c")), Scenario.DRAIN)
    assert targets(made, Scenario.DRAIN) == ["b"]
    assert len(made.faults[0].tests) == 2


def test_a_service_that_would_only_stand_by_gets_its_own_fault() -> None:
    shop = application(service("web", DRAIN, nodes="a"), service("db", DRAIN, nodes="c"), calls="web>db")
    drains = {fault.victims: fault.tests for fault in plan(shop, Scenario.DRAIN).faults}
    assert drains == {("a",): (PlannedTest("web", Scenario.DRAIN),), ("c",): (PlannedTest("db", Scenario.DRAIN),)}


def test_the_node_of_the_worst_case_is_hit_although_another_runs_more_services() -> None:
    web = service("web", outage(Scenario.NODE, {"Node a": 5, "Node c": 300}), nodes="a c")
    others = [service(name, cell(Scenario.NODE), nodes="a") for name in ("x", "y")]
    [fault] = [
        planned
        for planned in plan(application(web, *others)).faults
        if PlannedTest("web", Scenario.NODE) in planned.tests
    ]
    assert fault.victims == ("c",)


def test_a_cell_that_is_due_to_a_dependency_is_tested_on_the_worst_node_of_its_own_pods() -> None:
    web = service(
        "web", outage(Scenario.NODE, {"Node a": 5, "Node b": 50, "Node c": 300}, chain=["web", "db"]), nodes="a b"
    )
    database = service("db", outage(Scenario.NODE, {"Node c": 300}), nodes="c")
    assert targets(plan(application(web, database)), Scenario.NODE) == ["b", "c"]


@pytest.mark.parametrize("scenario", [Scenario.POD, Scenario.ROLLOUT])
def test_every_workload_is_disrupted_itself_and_not_with_its_dependency(scenario: Scenario) -> None:
    web = service("web", cell(scenario, Effect.OUT, seconds=9, chain=["web", "db"]))
    shop = application(web, service("db", kind="StatefulSet"), worker("mailer"), calls="web>db web>mailer")
    faults = targets(plan(shop), scenario)
    assert ("web" in faults, sorted(" ".join(faults).split())) == (True, ["db", "mailer", "web"])


def test_a_dependency_goes_through_every_stage_unless_it_is_outside_the_namespace() -> None:
    made = plan(application(service("web"), service("db"), calls="web>db web>other/db"), *Stage)
    assert {stage: targets(made, stage) for stage in Stage if targets(made, stage)} == {
        **{stage: ["web=db", "web=other/db"] for stage in (Stage.BLACKHOLE, Stage.SLOW, Stage.LOST_RESPONSES)},
        **{stage: ["db"] for stage in (Stage.GONE, Stage.AWAY_AT_START)},
    }
    assert {untested.omission for untested in made.untested} == {Omission.UNSUPPORTED}


def test_no_more_workloads_start_at_once_than_the_cluster_can_carry() -> None:
    assert targets(plan(application(*map(service, "vwxyz"), max_starts=2)), Scenario.ROLLOUT) == ["v w", "x y", "z"]


def test_a_zone_is_chosen_by_the_nodes_of_the_pods() -> None:
    assert targets(plan(application(service("web", cell(Scenario.ZONE), nodes="b c"))), Scenario.ZONE) == ["west"]


@pytest.mark.parametrize(("nodes", "target"), [("a b", ""), ("a master", "master")])
def test_the_control_plane_fault_hits_the_leader_unless_a_pod_runs_on_such_a_node(nodes: str, target: str) -> None:
    made = plan(application(service("web", cell(Scenario.CONTROL_PLANE), nodes=nodes)))
    assert targets(made, Scenario.CONTROL_PLANE) == [target]


@pytest.mark.parametrize(
    ("calls", "faults"),
    [
        ("", ["api db web"]),
        ("web>api api>db", ["api", "db", "web"]),
        ("web>db api>db", ["api web", "db"]),
        ("web~api api>db", ["api", "db", "web"]),  # a soft dependency may hide a weakness too
        ("web>api api>web", ["api db", "web"]),
    ],
)
def test_only_services_that_do_not_need_each_other_share_a_pod_kill(calls: str, faults: list[str]) -> None:
    shop = application(*(service(name, POD) for name in ("web", "api", "db")), calls=calls)
    assert targets(plan(shop), Scenario.POD) == faults


@pytest.mark.parametrize(
    ("calls", "count"),
    [
        ("web>db api>db", 1),
        ("web>db web>cache", 2),  # one caller, two possible causes
        ("web>api api>db", 1),  # web can't reach api meanwhile, so it does not matter what api does
        ("web>api web>cache api>db api>cache", 3),  # while web can reach api, api's failure would be blamed on web
        ("web~api web>cache api>db api>cache", 3),
    ],
)
def test_calls_share_a_fault_only_if_each_failure_has_one_cause(calls: str, count: int) -> None:
    shop = application(*map(service, ("web", "api", "db", "cache")), calls=calls)
    assert len(plan(shop, Stage.BLACKHOLE).faults) == count


def test_a_subject_that_must_be_alone_shares_no_fault() -> None:
    shop = application(*map(service, ("web", "api", "db")), calls="web>db api>db")
    assert len(plan(shop, Stage.BLACKHOLE, alone={shop.calls[0].test(Stage.BLACKHOLE)}).faults) == 2


def test_the_store_needs_at_most_a_third_of_one_fault_per_subject() -> None:
    names = sorted(set(STORE_CALLS.replace(">", " ").split()))
    placements = [" ".join(pair) for pair in combinations("abc", 2)]
    services = [service(name, *map(cell, FAULTS), nodes=placements[n % 3]) for n, name in enumerate(names)]
    store = application(*services, calls=STORE_CALLS.replace("catalog>tax", "catalog~tax"))
    made = plan(store)
    assert not made.untested
    assert len(targets(made, Stage.BLACKHOLE)) == 3  # checkout has three dependencies
    assert 3 * len(made.faults) <= len(store.tests())


@pytest.mark.parametrize("seed", range(30))
def test_every_subject_is_accounted_for_once_and_no_shared_fault_is_ambiguous(seed: int) -> None:
    chance = random.Random(seed)
    names = [f"s{number}" for number in range(chance.randint(2, 14))]
    services = [service(name, *map(cell, FAULTS), nodes=" ".join(chance.sample("abc", 2))) for name in names]
    calls = [f"{caller}>{callee}" for caller, callee in permutations(names, 2) if chance.random() < 0.12]
    shop = application(*services, calls=" ".join(calls))
    seconds = chance.uniform(60, 1500)
    made = plan(shop, seconds=seconds)
    planned = [test for fault in made.faults for test in fault.tests]
    assert Counter([*planned, *(untested.test for untested in made.untested)]) == Counter(shop.tests())
    assert made.seconds <= seconds
    for fault in made.faults:
        blocked = [shop.call(call_subject) for call_subject in fault.tests if fault.kind is Stage.BLACKHOLE]
        for first, second in permutations((target.partition("=")[0] for target in fault.victims), 2):
            assert second not in shop.needs(first, blocked=blocked)


def test_a_refused_target_is_replaced_by_an_equally_good_one() -> None:
    made = plan(application(service("web", DRAIN)), refused={Aim(Scenario.DRAIN, "a"): (Omission.REFUSED, "budget")})
    assert targets(made, Scenario.DRAIN) == ["b"]


def test_a_refused_worst_case_is_not_replaced_by_a_milder_one() -> None:
    web = service("web", outage(Scenario.NODE, {"Node a": 300, "Node b": 5}))
    made = plan(application(web), Scenario.NODE, refused={Aim(Scenario.NODE, "a"): (Omission.REFUSED, "no consent")})
    assert (made.faults, [untested.reason for untested in made.untested]) == ([], ["no consent"])


def test_a_refused_service_does_not_keep_the_others_from_their_shared_fault() -> None:
    shop = application(*(service(name, POD) for name in ("web", "api", "db")))
    made = plan(shop, refused={Aim(Scenario.POD, "db"): (Omission.REFUSED, "no consent")})
    assert targets(made, Scenario.POD) == ["api web"]


def test_what_no_fault_can_test_is_listed_with_the_reason() -> None:
    down = dataclasses.replace(service("down"), row=Row(name="down", down_reason="no pod is Ready"))
    made = plan(application(service("db", kind="Cluster"), service("job", kind="Job"), down))
    assert [fault.tests for fault in made.faults] == [(PlannedTest("db", Scenario.POD),)]
    assert {str(untested.test): untested.omission for untested in made.untested} == {
        **dict.fromkeys(["db rollout", "job pod", "job rollout"], Omission.UNSUPPORTED),
        **dict.fromkeys(["down pod", "down rollout"], Omission.REFUSED),
    }


def test_rollouts_come_first_and_uncertain_cells_before_certain_ones() -> None:
    web = service("web", DRAIN, cell(Scenario.NODE, Effect.UNKNOWN), eviction_s=300)
    kinds = [fault.kind for fault in plan(application(web, service("db"), calls="web>db")).faults]
    assert (kinds[0], kinds[-2:]) == (Scenario.ROLLOUT, [Scenario.NODE, Scenario.DRAIN])


def test_a_repetition_comes_before_all_else() -> None:
    drain = PlannedTest("web", Scenario.DRAIN)
    assert plan(application(service("web", DRAIN)), first={drain}).faults[0].tests == (drain,)


@pytest.mark.parametrize("start_failed", [True, False], ids=["it failed", "it was not tested"])
def test_a_later_run_too_learns_what_a_caller_serves_alone_before_it_judges_its_start(start_failed: bool) -> None:
    shop = application(service("web"), service("db"), calls="web>db")
    silent, away = map(shop.calls[0].test, (Stage.BLACKHOLE, Stage.AWAY_AT_START))
    earlier = {silent: result(silent, 1)} | ({away: result(away, 2, Verdict.FAIL)} if start_failed else {})
    made = plan(shop, Stage.BLACKHOLE, Stage.AWAY_AT_START, results=earlier)
    assert [fault.kind for fault in made.faults] == [Stage.BLACKHOLE, Stage.AWAY_AT_START]


def test_a_fault_that_does_not_fit_is_left_out_and_shorter_ones_still_run() -> None:
    web = service("web", POD, cell(Scenario.NODE, Effect.UNKNOWN), eviction_s=300)
    made = plan(application(web, detection_s=50), Scenario.POD, Scenario.NODE, seconds=300)
    assert [fault.scenario for fault in made.faults] == [Scenario.POD]
    assert [untested.omission for untested in made.untested] == [Omission.NO_TIME]


def test_a_fault_that_the_cluster_does_not_offer_is_not_blamed_on_the_time() -> None:
    made = plan(
        application(service("web", DRAIN)), Scenario.DRAIN, seconds=1, unavailable={Scenario.DRAIN: "no access"}
    )
    assert [(untested.omission, untested.reason) for untested in made.untested] == [
        (Omission.NOT_APPLICABLE, "no access")
    ]


def test_a_node_failure_lasts_until_the_pods_are_replaced() -> None:
    web = service("web", cell(Scenario.NODE), eviction_s=300, start_s=4)
    [fault] = plan(application(web, detection_s=50), Scenario.NODE).faults
    assert fault.recovery_s == 354
    assert fault.seconds > 354 + OVERHEAD_S


def test_a_fault_that_will_break_a_client_again_includes_the_time_for_its_restart() -> None:
    shop = application(service("web", POD, start_s=20), service("db", POD), calls="web>db")
    fragile = dataclasses.replace(shop, calls=[dataclasses.replace(shop.calls[0], breaks_caller=True)])
    before, after = (
        {fault.victims: fault.seconds for fault in plan(variant, Scenario.POD).faults} for variant in (shop, fragile)
    )
    assert after["db",] - before["db",] >= 20
    assert after["web",] == before["web",]


def test_a_scenario_that_took_longer_than_estimated_is_estimated_longer() -> None:
    shop = application(service("web", POD))
    assert not plan(
        shop, Scenario.POD, seconds=1.5 * plan(shop, Scenario.POD).seconds, slowdowns={Scenario.POD: 2.0}
    ).faults


def test_a_later_run_takes_untested_cells_then_failed_ones_then_the_oldest() -> None:
    shop = application(service("web", POD, DRAIN, cell(Scenario.ROLLOUT), cell(Scenario.NODE)))
    earlier = [
        result(PlannedTest("web", Scenario.POD), 1),
        result(PlannedTest("web", Scenario.POD), 9),
        result(PlannedTest("web", Scenario.DRAIN), 5),
        result(PlannedTest("web", Scenario.ROLLOUT), 20, Verdict.FAIL),
    ]
    made = plan(shop, results=current_results(shop, earlier))
    assert [fault.scenario for fault in made.faults] == [Scenario.NODE, Scenario.ROLLOUT, Scenario.DRAIN, Scenario.POD]


def test_a_result_expires_when_the_service_or_the_dependency_changes() -> None:
    shop = application(service("web", POD), service("db", POD, revision="2"), calls="web>db")
    earlier = [
        result(PlannedTest("web", Scenario.POD), 1),
        result(PlannedTest("db", Scenario.POD), 1),
        result(PlannedTest("web", dependency="db"), 1, revision="1+1"),
    ]
    assert list(current_results(shop, earlier)) == [PlannedTest("web", Scenario.POD)]


def test_durations_need_a_unit() -> None:
    assert [parse_duration(text) for text in ("90s", "30m", "1h30m", "1.5m")] == [90, 1800, 5400, 90]
    for text in ("30", "m", "-5m", "5 minutes"):
        with pytest.raises(ValueError, match="such as 90s"):
            parse_duration(text)


def test_faults_on_pods_come_before_those_on_nodes_even_if_they_test_less() -> None:
    others = [service(name, DRAIN) for name in ("x", "y", "z")]
    made = plan(application(service("web", POD, DRAIN), *others))
    assert [fault.scenario for fault in made.faults] == [Scenario.ROLLOUT, Scenario.POD, Scenario.DRAIN]
