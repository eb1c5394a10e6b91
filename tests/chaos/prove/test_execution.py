"""What a run does after a fault: whom it restarts, whom it gives up, and what it takes for noise."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace
from math import inf
from typing import Any
from unittest.mock import MagicMock

import pytest

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Invariant, Omission, Stage
from evenkeel.chaos.clients.functions.journeys import JourneyError, Settlement
from evenkeel.chaos.clients.outages import compute_outage
from evenkeel.chaos.clients.probes import probes
from evenkeel.chaos.clients.traffic import outages
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.history.calls import Call
from evenkeel.chaos.history.fault_times import FaultTimes
from evenkeel.chaos.prove.judge import coverage
from evenkeel.chaos.prove.judge.diagnosis import diagnose
from evenkeel.chaos.prove.judge.trial import Requests, Trial
from evenkeel.chaos.prove.plan.measurable import NO_SERVICE
from evenkeel.chaos.prove.plan.model import Clients
from evenkeel.chaos.prove.run import execution, health
from evenkeel.chaos.prove.run.execution import Executor, UnmeasuredError
from evenkeel.chaos.prove.run.late_damage import LateDamage
from evenkeel.chaos.prove.run.repair import Repairer
from evenkeel.chaos.prove.run.traffic import PlanTraffic
from evenkeel.kube.clusters.nodes.pod_filter import LOSS_S
from evenkeel.kube.rest import Rest
from tests.chaos.prove.applications import application, service, worker
from tests.chaos.prove.trials import (
    END,
    START,
    Failing,
    Rehearsal,
    fault,
    journey,
    new_pod,
    old_pod,
    requests,
    result_of,
    trial,
)

WEB, API, DB = "shop/web", "shop/api", "shop/db"
SHOP = application(*map(service, (WEB, API, DB)), calls=f"{WEB}>{DB}")
KILL = fault(Scenario.POD, DB)
SETTINGS = Settings(profile="kind")


@pytest.fixture
def restarted(monkeypatch: pytest.MonkeyPatch, manual_clock) -> list[str]:
    """The names of the workloads that were restarted. Waits take no time."""
    names: list[str] = []
    monkeypatch.setattr(health, "restart", lambda _, app, __: names.append(app.name))
    manual_clock.time = END
    return names


def executor(*sent: Requests, failing: Collection[str] = ()) -> tuple[Executor, MagicMock]:
    traffic = MagicMock(requests=lambda: sent, failing=lambda: set(failing), pods=list, noise={})
    traffic.unsteady = lambda: PlanTraffic.unsteady(traffic)
    traffic.settle.return_value = {}
    traffic.stalled.return_value = traffic.relieve.return_value = set()
    traffic.journeys = ["buy"]
    traffic.settle_again = lambda names, *_: traffic.settle.return_value if names else {}
    traffic.entries.return_value = frozenset()
    return Executor(traffic, Repairer(SETTINGS, traffic, rolled_out=SHOP.services)), traffic


def after_kill(running: Executor) -> Trial | None:
    return running.repair(SHOP, trial(KILL, *running.traffic.requests(), failing=running.traffic.failing()))


def test_what_the_fault_has_broken_is_restarted_before_what_it_calls(restarted: list[str]) -> None:
    running, _ = executor(requests(WEB, Failing(1)), requests(API, Failing(1)), failing=[WEB, API])
    recorded = after_kill(running)
    assert recorded is not None
    assert (restarted, recorded.restarted, running.repairer.broken) == (["web", "db"], {WEB: False}, {WEB})


@pytest.mark.parametrize(
    "limit", [{"rolled_out": [WEB]}, {"has_time": lambda: False}], ids=["not in the plan", "no time"]
)
def test_a_healthy_dependency_is_restarted_only_within_the_plan(restarted: list[str], limit: dict[str, Any]) -> None:
    running, _ = executor(requests(WEB, Failing(1)), failing=[WEB])
    running.repairer = replace(running.repairer, **limit)
    after_kill(running)
    assert restarted == ["web"]


@pytest.mark.usefixtures("restarted")
def test_work_that_the_restart_of_a_dependency_may_have_lost_blames_nobody() -> None:
    running, traffic = executor(requests(WEB, Failing(1)), failing=[WEB])
    traffic.settle.return_value = {"buy": Settlement(19, 4, "")}
    recorded = after_kill(running)
    assert recorded is not None
    assert (recorded.work["buy"].lost, bool(recorded.work["buy"].problem)) == (0, True)


@pytest.mark.usefixtures("restarted")
def test_the_restart_of_a_service_does_not_excuse_the_losses_of_a_journey_that_never_needs_it() -> None:
    running, traffic = executor(requests(WEB, Failing(1)), failing=[WEB])
    traffic.entries.return_value = frozenset({API})
    traffic.settle.return_value = {"buy": Settlement(19, 4, "")}
    recorded = after_kill(running)
    assert recorded is not None
    assert recorded.work["buy"] == Settlement(19, 4, "")


def test_a_service_with_one_bad_replica_is_restarted_although_its_latest_calls_succeed(restarted: list[str]) -> None:
    running, traffic = executor(requests(WEB, *(Failing(at, at + 0.25) for at in range(20, 34))))
    running.repair(SHOP, trial(KILL, *traffic.requests(), failing=[WEB]))
    assert restarted == ["web"]


def test_a_service_that_the_restart_of_its_dependency_cures_can_be_tested_again(restarted: list[str]) -> None:
    running, traffic = executor(requests(WEB, Failing(1)))
    traffic.failing = lambda: set() if "db" in restarted else {WEB}
    recorded = after_kill(running)
    assert recorded is not None
    assert (recorded.cured_by, running.repairer.broken) == ({WEB: DB}, set())


@pytest.mark.parametrize(
    ("sent", "is_known"),
    [
        pytest.param([requests(DB, Failing(30))], True, id="it fails"),
        pytest.param([requests(DB, Failing(30)), requests(DB, reuse=True)], True, id="only old connections work"),
        pytest.param([requests(DB, Failing(30, 38), Failing(38.5))], False, id="one resolver still knows it"),
        pytest.param([requests(DB, Failing(START))], False, id="it never worked"),
        pytest.param([requests(API, Failing(30))], False, id="nobody calls it"),
    ],
)
def test_a_dependency_counts_as_away_only_once_new_connections_fail(sent: list[Requests], is_known: bool) -> None:
    assert PlanTraffic.is_unreachable(MagicMock(requests=lambda: sent), DB) is is_known


@pytest.mark.usefixtures("restarted")
@pytest.mark.parametrize(("restarts", "longest_s"), [([-5], 10), ([9], 105)], ids=["earlier", "in the fault"])
def test_a_caller_whose_container_restarted_gets_the_time_to_start(restarts: list[float], longest_s: float) -> None:
    running, traffic = executor(requests(WEB), failing=[WEB])
    traffic.pods = lambda: [old_pod(WEB, restarts=restarts)]
    running.watch(replace(SHOP, services={**SHOP.services, WEB: service(WEB, start_s=40)}), KILL, 0, 25, 0)
    waits = [wait.args for wait in traffic.wait_until_steady.call_args_list]
    assert max(timeout_s for services, timeout_s in waits if WEB in services) == longest_s


@pytest.mark.parametrize(
    ("cure", "names", "resumed"),
    [("", ["web"], {}), ("web", ["web"], {"buy": WEB}), ("nothing", ["web"], {})],
    ids=["new work is done", "a caller is stuck", "no restart helps"],
)
def test_work_that_stays_undone_is_cured_or_given_up_so_that_no_later_fault_is_blamed(
    restarted: list[str], cure: str, names: list[str], resumed: dict[str, str]
) -> None:
    running, traffic = executor(requests(WEB))
    traffic.settle.return_value = {"buy": Settlement(19, 4, "")}
    traffic.stalled = lambda journeys, *_: set() if cure in ("", *restarted) else set(journeys)
    recorded = after_kill(running)
    assert recorded is not None
    assert (restarted, recorded.resumed) == (names, resumed)
    assert running.repairer.stalled == ({"buy"} if cure == "nothing" else set())


def test_a_stuck_worker_is_found_although_no_work_was_accepted_during_the_fault(restarted: list[str]) -> None:
    running, traffic = executor(requests(WEB), journey(Failing(1, 20)))
    killed = trial(KILL, *traffic.requests())
    traffic.await_new_work = lambda since: since + 1
    traffic.settle = lambda until, _: {"buy": Settlement(9, 2 if until > killed.healthy else 0, "")}
    traffic.settle_again = lambda *_: {"buy": Settlement(9, 0 if restarted else 2, "")}
    traffic.stalled = lambda journeys, *_: set() if restarted else set(journeys)
    recorded = running.repair(SHOP, killed)
    assert recorded is not None
    assert (recorded.resumed, recorded.stalled) == ({"buy": WEB}, ["buy"])


def test_a_worker_that_catches_up_in_a_pause_is_not_restarted_and_the_run_cannot_pass(restarted: list[str]) -> None:
    running, traffic = executor(requests(WEB), journey())
    traffic.settle.return_value = {"buy": Settlement(9, 9, "")}
    traffic.settle_again = lambda names, *_: {
        name: Settlement(9, 0 if traffic.relieve.called else 9, "") for name in names
    }
    traffic.stalled = lambda journeys, *_: set(journeys)
    recorded = after_kill(running)
    assert (restarted, recorded.work["buy"].lost, running.repairer.unexplained_reliefs(SHOP, [])) == ([], 0, ["buy"])


def test_a_stuck_worker_is_shown_by_its_work_although_a_broken_service_has_failed_the_same_journey() -> None:
    shop = application(*map(service, (WEB, API, DB)), calls=f"{WEB}>{DB} {API}>{DB}")
    repairs: dict[str, Any] = {"restarted": {WEB: True}, "resumed": {"buy": API}, "stalled": ["buy"]}
    killed = trial(KILL, requests(WEB, Failing(1)), journey(Failing(1)), failing=[WEB], **repairs)
    assert {seen.weakness.service: seen.is_stalled for seen in diagnose(killed, shop)} == {WEB: False, API: True}


def test_a_stuck_worker_is_not_taken_for_incurable_damage_of_the_faults_target(restarted: list[str]) -> None:
    shop = application(*map(service, (WEB, API, DB)), calls=f"{WEB}>{DB} {API}>{DB}")
    running, traffic = executor(requests(WEB), replace(journey(), entries=frozenset({WEB})))
    traffic.entries.return_value = frozenset({WEB})
    traffic.settle.return_value = {"buy": Settlement(54, 54, "")}
    traffic.settle_again = lambda *_: {"buy": Settlement(54, 0 if "api" in restarted else 54, "")}
    traffic.stalled = lambda journeys, *_: set() if "api" in restarted else set(journeys)
    recorded = running.repair(shop, trial(fault(Stage.CRASH, WEB), *traffic.requests()))
    assert recorded is not None
    assert (restarted, recorded.incurable) == (["web", "api"], [])
    assert [seen.weakness.service for seen in diagnose(recorded, shop)] == [API]


def test_only_the_first_new_calls_of_journeys_that_work_are_awaited() -> None:
    def accepting(name: str, *ends: float) -> MagicMock:
        client = MagicMock(accepted=lambda since=0: [ended for ended in ends if ended >= since])
        client.name = name
        return client

    journeys = [accepting("buy", 1), accepting("sell", 1, 31, 32, 33), accepting("without checks")]
    traffic = MagicMock(_journeys=journeys, requests=lambda: [journey(Failing(1))])
    assert PlanTraffic.await_new_work(traffic, 30) == 32


def test_work_that_is_right_again_after_the_restart_of_a_caller_is_blamed_on_that(restarted: list[str]) -> None:
    running, traffic = executor(requests(WEB), journey())
    traffic.settle.return_value = {"buy": Settlement(19, 4, "")}
    traffic.settle_again = lambda *_: {"buy": Settlement(19, 0, "")}
    recorded = after_kill(running)
    assert recorded is not None
    assert (restarted, [seen.weakness.service for seen in diagnose(recorded, SHOP)]) == (["web"], [WEB])


def test_a_journey_is_not_incurable_before_every_restart_was_tried() -> None:
    running, traffic = executor(requests(WEB), journey(Failing(1)))
    running.repairer.rolled_out, traffic.failing_journeys = (), lambda names, timeout_s: names
    recorded = after_kill(running)
    assert recorded is not None
    assert recorded.incurable == []


@pytest.mark.parametrize(("entries", "names"), [({WEB}, ["web"]), ({WEB, DB}, [])])
def test_without_rollouts_only_the_one_service_of_a_broken_journey_is_restarted(
    restarted: list[str], entries: set[str], names: list[str]
) -> None:
    running, traffic = executor(requests(WEB), journey(Failing(1)))
    traffic.entries.return_value = frozenset(entries)
    running.repairer.rolled_out, traffic.failing_journeys = (), lambda journeys, timeout_s: journeys
    recorded = running.repair(SHOP, trial(fault(Stage.CRASH, WEB), *traffic.requests()))
    assert recorded is not None
    assert (restarted, recorded.incurable) == (names, ["buy"] if names else [])


def test_work_that_the_search_for_a_journeys_cure_may_have_lost_blames_nobody(restarted: list[str]) -> None:
    running, traffic = executor(requests(WEB), journey(Failing(1)))
    traffic.failing_journeys = lambda names, timeout_s: set() if restarted else names
    traffic.settle.return_value = {"buy": Settlement(19, 4, "")}
    recorded = after_kill(running)
    assert recorded is not None
    assert (recorded.resumed, recorded.work["buy"].lost) == ({"buy": WEB}, 0)


@pytest.mark.usefixtures("restarted")
def test_the_services_of_a_journey_that_nothing_cures_get_no_further_fault() -> None:
    broken = replace(journey(Failing(1)), entries=frozenset({WEB}))
    running, traffic = executor(requests(WEB), broken)
    traffic.entries.side_effect = lambda name: broken.entries if name == broken.name else frozenset()
    traffic.given_up, traffic.failing_journeys = set(), lambda names, timeout_s: names
    recorded = after_kill(running)
    assert recorded is not None
    assert (recorded.incurable, traffic.given_up) == (["buy"], {"buy"})
    with pytest.raises(UnmeasuredError) as error:
        running.run(SHOP, KILL, SETTINGS)
    assert {test.service for test in error.value.tests} == {WEB, DB}


@pytest.mark.usefixtures("restarted")
def test_a_worker_whose_lane_has_no_journey_is_left_out_as_it_is_without_any_journey() -> None:
    running, traffic = executor(requests(WEB))
    traffic.given_up = set()
    shop = application(service(WEB), worker(API), clients=Clients(measured=frozenset({WEB}), has_own=True))
    with pytest.raises(UnmeasuredError) as error:
        running.run(shop, fault(Scenario.POD, API), SETTINGS)
    assert (error.value.omission, str(error.value)) == (Omission.UNSUPPORTED, NO_SERVICE)


def test_a_journey_whose_check_fails_without_any_fault_is_refused() -> None:
    losing = MagicMock(settle=lambda _: Settlement(19, 19, ""))
    with pytest.raises(JourneyError):
        PlanTraffic.require_done_work(MagicMock(_journeys=[losing]))


def test_nothing_is_restarted_or_judged_after_an_interrupt(restarted: list[str]) -> None:
    running, _ = executor(requests(WEB, Failing(1)), failing=[WEB])
    running.repairer.was_interrupted = lambda: True
    assert (after_kill(running), restarted) == (None, [])


@pytest.mark.usefixtures("restarted")
def test_damage_that_shows_during_the_next_fault_is_traced_to_the_earlier_one() -> None:
    running, _ = executor(requests(API, Failing(10)), failing=[API])
    late, earlier = LateDamage(), fault(Scenario.ROLLOUT, API)
    late.note(SHOP, trial(earlier, healthy=-20), 0)
    after_kill(running)
    [occurrence] = late.occurrences(SHOP, running.repairer)
    assert (occurrence.test, occurrence.watch_s > 30) == (earlier.tests[0], True)


@pytest.mark.usefixtures("restarted")
@pytest.mark.parametrize(("failing", "is_noise"), [(Failing(5, 5.25), True), (Failing(1, 12), False)])
def test_the_outage_of_a_bystander_does_not_become_noise_that_hides_later_ones(
    failing: Failing, is_noise: bool
) -> None:
    running, traffic = executor(requests(API, failing))
    after_kill(running)
    assert traffic.add_undisturbed.called is is_noise


def test_what_no_fault_has_disturbed_is_not_restarted(restarted: list[str]) -> None:
    running, _ = executor(requests(API, Failing(10)), failing=[API])
    late = LateDamage()
    late.note(SHOP, trial(KILL, requests(API)), 0)
    assert (list(late.occurrences(SHOP, running.repairer)), restarted) == ([], [])


@pytest.mark.usefixtures("restarted")
def test_late_damage_in_a_lane_without_further_faults_is_noticed_once() -> None:
    running, _ = executor(requests(API, Failing(10)), failing=[API])
    late, repairer = LateDamage(), running.repairer
    late.note(SHOP, trial(fault(Scenario.ROLLOUT, API)), 0)
    assert (late.is_unnoticed(repairer, watched=[API]), late.is_unnoticed(repairer, watched=[WEB])) == (False, True)
    assert len(list(late.occurrences(SHOP, repairer))) == 1
    repairer.broken.clear()
    assert not late.is_unnoticed(repairer, watched=[WEB])


def test_what_fails_after_an_overload_is_neither_restarted_nor_suspected(restarted: list[str]) -> None:
    running, _ = executor(requests(API, Failing(10)), failing=[API])
    late = LateDamage()
    late.note(SHOP, trial(fault(Scenario.ROLLOUT, API), cpu_wait=1), 0)
    assert (list(late.occurrences(SHOP, running.repairer)), restarted) == ([], [])


@pytest.mark.usefixtures("restarted")
@pytest.mark.parametrize(("deleted", "is_noted"), [(inf, True), (END + 1, False)], ids=["untouched", "restarted"])
def test_the_control_group_is_watched_during_the_repair_too(manual_clock, deleted: float, is_noted: bool) -> None:
    manual_clock.time = END + 20
    running, traffic = executor(requests(API, Failing(END + 5, END + 10), end=END + 20))
    traffic.pods = lambda: [old_pod(API, deleted=deleted), replace(new_pod(API), created=END + 1)]
    recorded = running.repair(SHOP, trial(KILL, requests(API)))
    assert recorded is not None
    assert bool(recorded.failed_in_repair) is is_noted


@pytest.mark.parametrize("rate", [1, 2, 5, 10])
def test_a_rollback_after_the_pause_does_not_prolong_the_outage_at_any_rate(rate: int) -> None:
    calls: list[Call] = []

    def send(error: str, count: int) -> None:
        calls.extend([Call("GET /", (len(calls) + index) / rate, 0.01, error) for index in range(count)])

    send("status 503", 12 * rate)
    while outages.may_relapse(calls):
        send("", 1)
    send("status 503", 12 * rate)
    assert compute_outage(calls).proven_s <= 12


@pytest.mark.parametrize(("broken", "polls"), [(set(), 3), ({WEB}, 1)], ids=["may recover", "given up"])
def test_a_rollback_waits_for_a_failing_caller(monkeypatch: pytest.MonkeyPatch, broken: set[str], polls: int) -> None:
    running, _ = executor(requests(WEB, Failing(1)), requests(DB))
    running.repairer.broken |= broken
    block = MagicMock()
    block.run.times.injected = 0
    monkeypatch.setattr(execution, "attempts", lambda *_: range(3))
    running.pause_before_rollback(block, SHOP, fault(Scenario.ROLLOUT, DB))
    assert block.run.monitor.check.call_count == polls


@pytest.mark.parametrize("proven", [0.3, 4.8], ids=["on the node", "through a pod"])
def test_calls_overlap_while_responses_are_lost_however_long_the_injection_takes(
    monkeypatch: pytest.MonkeyPatch, manual_clock, proven: float
) -> None:
    bursts: list[float] = []

    def wait(seconds: float, _: float = 0) -> range:
        manual_clock.time += max(0, seconds)
        return range(0)

    def note_burst(_: object) -> dict[str, object]:
        bursts.append(manual_clock.time)
        return {}

    block = MagicMock(start=lambda: wait(proven))
    block.run.times = FaultTimes(injected=0, injection_finished=proven, proven=proven)
    monkeypatch.setattr(execution, "attempts", wait)
    monkeypatch.setattr(execution, "Block", lambda *_: block)
    monkeypatch.setattr(execution, "preparation", MagicMock())
    monkeypatch.setattr(execution, "stop_conditions", MagicMock())
    monkeypatch.setattr(execution, "edge_filters", MagicMock())
    monkeypatch.setattr(execution, "own_traffic", MagicMock())
    running, traffic = executor()
    running.repairer.was_interrupted = lambda: True  # the steps are taken, and nothing is watched afterwards
    traffic.start_bursts = note_burst
    running.run(SHOP, fault(Stage.LOST_RESPONSES, f"{WEB}>{DB}"), SETTINGS)
    assert bursts == [pytest.approx(LOSS_S - 4)]


def known_to_violate(name: str, invariant: Invariant):
    return replace(SHOP, services={**SHOP.services, name: service(name, violates=frozenset({invariant}))})


def losing(traffic: MagicMock, after_waiting: int) -> list[str]:
    """Let the journey miss work at first. Return a list that gets its name whenever it is given all its time."""
    awaited: list[str] = []

    def settle(_, skipped):
        awaited.extend({"buy"} - set(skipped))
        return {} if "buy" in skipped else {"buy": Settlement(19, after_waiting, "")}

    traffic.settle = settle
    traffic.settle_again = lambda names, _, since=None: dict.fromkeys(
        names if since is None else (), Settlement(19, 4, "")
    )
    return awaited


@pytest.mark.usefixtures("restarted")
@pytest.mark.parametrize(("known", "is_awaited"), [(DB, False), (API, True)], ids=["the victim", "another service"])
def test_late_work_is_not_awaited_again_of_a_service_that_is_known_to_lose_work(known: str, is_awaited: bool) -> None:
    running, traffic = executor(requests(WEB), journey())
    awaited = losing(traffic, after_waiting=4)
    shop = known_to_violate(known, Invariant.INTEGRITY)
    recorded = running.repair(shop, trial(KILL, *traffic.requests()))
    omitted = coverage.omission(shop, recorded, KILL.tests[0], result_of(shop, recorded), [])
    assert (bool(awaited), bool(diagnose(recorded, shop)), omitted is None) == (is_awaited,) * 3


def test_a_slow_worker_is_not_restarted_because_its_queue_is_known_to_lose_work(restarted: list[str]) -> None:
    running, traffic = executor(requests(WEB), journey())
    losing(traffic, after_waiting=4)
    traffic.stalled = lambda journeys, _, hurried=(): set(journeys) & set(hurried)
    recorded = running.repair(known_to_violate(DB, Invariant.INTEGRITY), trial(KILL, *traffic.requests()))
    assert (restarted, recorded.resumed) == ([], {})


@pytest.mark.parametrize("is_stuck", [True, False])
def test_a_known_cure_comes_before_the_wait_for_late_work_unless_the_damage_is_new(
    restarted: list[str], is_stuck: bool
) -> None:
    running, traffic = executor(requests(WEB), journey())
    running.repairer.cures["buy"] = WEB
    running.repairer.cured_after.add(("buy", frozenset({DB})))
    awaited = losing(traffic, after_waiting=0)
    traffic.stalled = lambda journeys, *_: set(journeys) if is_stuck and not restarted else set()
    recorded = running.repair(known_to_violate(WEB, Invariant.RECOVERY), trial(KILL, *traffic.requests()))
    assert (awaited, restarted, recorded.work["buy"].lost) == (["buy"], ["web"] * is_stuck, 0)


@pytest.mark.parametrize(("known", "is_awaited"), [(Invariant.RECOVERY, True), (Invariant.INTEGRITY, False)])
def test_work_that_is_late_after_a_known_cure_gets_all_its_time_unless_that_service_loses_work(
    restarted: list[str], known: Invariant, is_awaited: bool
) -> None:
    running, traffic = executor(requests(WEB), journey())
    running.repairer.cures["buy"] = WEB
    running.repairer.cured_after.add(("buy", frozenset({DB})))
    losing(traffic, after_waiting=0)
    traffic.stalled = lambda journeys, *_: set() if restarted else set(journeys)
    recorded = running.repair(known_to_violate(WEB, known), trial(KILL, *traffic.requests()))
    assert (recorded.resumed, recorded.work["buy"].lost) == ({"buy": WEB}, 0 if is_awaited else 4)


def test_a_stop_condition_sees_the_outage_of_a_service_in_another_lane(monkeypatch: pytest.MonkeyPatch) -> None:
    down = requests(API, Failing(1))
    monkeypatch.setattr(Settings, "open_cluster", lambda _: MagicMock())
    monkeypatch.setattr(Rest, "for_cluster", lambda _: MagicMock())
    sending = MagicMock(requests=lambda: [MagicMock(probe=down.probe, history=down.history, throttled=[])])
    monkeypatch.setattr(probes, "patient", lambda *_: sending)
    traffic = PlanTraffic(SETTINGS, application(*(service(name, aliases=frozenset({name})) for name in (WEB, API))))
    with traffic.view(frozenset({WEB}), hidden={API}) as view:
        assert not view.requests()
        assert down.name in Executor(view, MagicMock())._outage_over(MagicMock(injected=0), limit_s=10)


@pytest.mark.usefixtures("restarted")
@pytest.mark.parametrize(("restarts", "is_awaited"), [([30], True), ([30, 50], False)])
def test_a_pod_in_a_crash_loop_does_not_get_its_time_to_start_twice(restarts: list[float], is_awaited: bool) -> None:
    running, traffic = executor(requests(WEB), failing=[WEB])
    traffic.pods = lambda: [old_pod(WEB, restarts=restarts)]
    running.watch(SHOP, KILL, 0, 80, 0, lifted=20)
    assert any(WEB in wait.args[0] for wait in traffic.wait_until_steady.call_args_list) is is_awaited


@pytest.mark.parametrize(("fails_until", "is_stalled"), [(25, False), (inf, True)], ids=["for a while", "for good"])
def test_work_is_stalled_only_if_the_latest_calls_that_have_had_their_time_are_lost(
    manual_clock, fails_until: float, is_stalled: bool
) -> None:
    def settle(until, patience_s, since):
        manual_clock.time += patience_s
        return Settlement(5, sum(since <= at <= until and at < fails_until for at in range(60)), "")

    client = MagicMock(accepted=lambda since: list(range(since, 60)), settle=settle)
    client.name, manual_clock.time = "buy", 60
    assert bool(PlanTraffic.stalled(MagicMock(_journeys=[client]), {"buy": 5}, 0)) is is_stalled
    assert manual_clock.time < 70


@pytest.mark.parametrize(
    ("kind", "stalled", "spared"),
    [(Scenario.POD, ["buy"], {Stage.GONE, Stage.LOST_RESPONSES}), (Stage.CRASH, [], {Stage.PROCESS})],
    ids=["its work stops without a dependency", "it can't restart"],
)
def test_faults_that_could_only_show_known_damage_are_listed_as_not_tested(kind, stalled, spared) -> None:
    def record(planned):
        if planned.kind is not kind or (DB if stalled else WEB) not in planned.victims:
            return trial(planned, requests(WEB), requests(DB), journey())
        if stalled:
            damage = {"resumed": {"buy": WEB}, "stalled": stalled, "work": {"buy": Settlement(19, 4, "")}}
            return trial(planned, requests(WEB), requests(DB), journey(), **damage)
        return trial(planned, requests(WEB, Failing(1)), requests(DB), restarted={WEB: True})

    run = Rehearsal(application(service(WEB), service(DB), calls=f"{WEB}>{DB}", is_whole=True)).run(record)
    assert {each.test.kind for each in run.untested if "fix that first" in each.reason} == spared
    assert (spared.isdisjoint(each.kind for each in run.faults if each.tests[0].service == WEB), run.exit_code) == (
        True,
        1,
    )


@pytest.mark.usefixtures("restarted")
def test_a_service_that_breaks_during_a_long_baseline_does_not_become_noisy() -> None:
    running, traffic = executor(requests(WEB), requests(API, Failing(30)))
    running._baseline(SHOP, long=True)
    assert [noted.args[0].service for noted in traffic.add_undisturbed.call_args_list] == [WEB]


@pytest.mark.parametrize(("lost", "sizes"), [(10, [{}, {"buy": 8}]), (0, [{"buy": 24}, {"buy": 24}])])
def test_a_known_stall_that_shows_at_once_needs_no_large_sample(restarted: list[str], lost: int, sizes) -> None:
    running, traffic = executor(requests(WEB), journey())
    losing(traffic, after_waiting=4)
    running.repairer.cures["buy"] = WEB
    running.repairer.cured_after.add(("buy", frozenset({DB})))
    all_work, new_work = Settlement(19, 4, ""), Settlement(16, lost, "")
    traffic.settle_again = lambda names, _, since=None: dict.fromkeys(names, all_work if since is None else new_work)
    traffic.stalled.side_effect = lambda journeys, *_: set() if restarted else set(journeys)
    recorded = running.repair(known_to_violate(WEB, Invariant.INTEGRITY), trial(KILL, *traffic.requests()))
    assert [call.args[0] for call in traffic.stalled.call_args_list] == sizes
    assert recorded.resumed == {"buy": WEB}


@pytest.mark.usefixtures("restarted")
@pytest.mark.parametrize(("earlier", "is_awaited"), [(DB, False), (API, True)], ids=["the same", "another"])
def test_a_cure_shortens_the_wait_only_after_the_loss_of_the_same_dependency(earlier: str, is_awaited: bool) -> None:
    shop = replace(
        known_to_violate(WEB, Invariant.INTEGRITY), calls=[*SHOP.calls, replace(SHOP.calls[0], dependency=API)]
    )
    running, traffic = executor(requests(WEB), journey())
    awaited = losing(traffic, after_waiting=4)
    traffic.stalled.side_effect = [{"buy"}, set()] * 2
    for victim in (earlier, DB):
        awaited.clear()
        assert running.repair(shop, trial(fault(Scenario.POD, victim), *traffic.requests())).resumed == {"buy": WEB}
    assert bool(awaited) is is_awaited
