"""A service that only our own requests keep down gets a pause instead of a restart, and keeps its weakness."""

from __future__ import annotations

import threading
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from math import inf
from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Invariant, WeaknessKind
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import wait_until
from evenkeel.chaos.clients.functions.journeys import Journey
from evenkeel.chaos.clients.probes import placements, probes
from evenkeel.chaos.clients.probes.probes import RequestHistory
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.history.calls import Call, CallHistory
from evenkeel.chaos.history.pod_lives import PodLives
from evenkeel.chaos.prove.judge.diagnosis import diagnose
from evenkeel.chaos.prove.run import health
from evenkeel.chaos.prove.run.execution import Executor
from evenkeel.chaos.prove.run.late_damage import LateDamage
from evenkeel.chaos.prove.run.pauses import Pauses
from evenkeel.chaos.prove.run.repair import LAST_PAUSE_S, PAUSE_S, Repairer
from evenkeel.chaos.prove.run.traffic import PlanTraffic
from evenkeel.chaos.safety import workers
from evenkeel.kube.rest import Rest
from tests.chaos.prove.applications import application, service
from tests.chaos.prove.trials import Failing, fault, journey, requests, trial

pytestmark = pytest.mark.integration(simulated=True)

WEB, DB, BLOG = "shop/web", "shop/db", "shop/blog"
SHOP = application(*(service(name, aliases=frozenset({name})) for name in (WEB, DB, BLOG)), calls=f"{WEB}>{DB}")
KILL = fault(Scenario.POD, DB)


class Shop:
    """Its `down` services fail until no client has sent anything for `drains_s`, or their `cure` is restarted."""

    def __init__(self):
        self.down, self.drains_s, self.cure, self.relapses_s = {WEB}, 9.0, "", inf
        self.events, self.owners = [], []
        self._last_request = clock.now()
        self._relapse = inf, set()

    def serve(self, name):
        now = clock.now()
        if (silence_s := now - self._last_request) > 5:
            self.events.append("pause")
        if silence_s >= self.drains_s:
            self._relapse, self.down = (now + self.relapses_s, self.down), set()
        if now >= self._relapse[0]:
            self.down, self._relapse = self._relapse[1], (inf, set())
        self._last_request = now
        return name not in self.down

    def restart(self, _, app, __):
        self.events.append(app.name)
        self.down = set() if app.name == self.cure else self.down


class SimulatedProbes:
    def __init__(self, shop, sent):
        self._shop, self._calls = shop, {probe.name: (probe, []) for probe in sent if probe.service}
        self._stopped = threading.Event()

    def start(self):
        self._shop.owners.append(workers.current())
        self._started = clock.now()
        threading.Thread(target=self._send, daemon=True).start()

    def _send(self):
        while not clock.wait(self._stopped, 0.5):
            for probe, calls in self._calls.values():
                calls.append(Call(probe.name, clock.now(), 0, "" if self._shop.serve(probe.service) else "status 503"))

    def stop(self):
        self._stopped.set()

    def requests(self):
        return [
            RequestHistory(probe, CallHistory(calls[:], self._started, clock.now()))
            for probe, calls in self._calls.values()
        ]


@pytest.fixture
def shop(monkeypatch):
    shop = Shop()
    monkeypatch.setattr(Settings, "open_cluster", lambda _: MagicMock())
    monkeypatch.setattr(Rest, "for_cluster", lambda _: MagicMock())
    monkeypatch.setattr(placements, "candidates", lambda *_: ["worker"])
    monkeypatch.setattr(probes, "patient", lambda _, sent, *__: SimulatedProbes(shop, sent))
    monkeypatch.setattr(health, "restart", shop.restart)
    return shop


@pytest.fixture
def repairer(shop):
    """It has probes of all services, and a journey through web."""
    settings = Settings(profile="kind")
    traffic = PlanTraffic(settings, SHOP)
    traffic.probes = [requests(name).probe for name in SHOP.services]
    traffic._follower, traffic._lives = SimpleNamespace(lock=threading.Lock()), PodLives({})

    def buy():
        return shop.serve(WEB) and shop.serve("checkout")

    client = Journey(buy)
    client.reference = "journeys.py::buy"
    traffic._journeys.append(client)
    traffic._ports["buy"], traffic._services_by_port = {80}, {80: WEB}
    traffic._start_probes(())
    client.start()
    clock.sleep(10)
    yield Repairer(settings, traffic, rolled_out=SHOP.services)
    client.stop()
    traffic.close()


def repaired(repairer, *, is_overloaded=False):
    return repairer.after(
        SHOP, trial(KILL, requests(WEB, Failing(1)), journey(Failing(1))), is_overloaded=is_overloaded
    )


def weaknesses(recorded):
    return [seen.weakness for seen in diagnose(recorded, SHOP)]


@pytest.mark.parametrize("is_overloaded", [False, True])
def test_a_retry_storm_ends_without_a_restart_and_stays_a_weakness(shop, repairer, is_overloaded):
    recorded = repaired(repairer, is_overloaded=is_overloaded)
    assert (shop.events, shop.down, repairer.broken, recorded.relieved) == (["pause"], set(), set(), ["buy", WEB])
    [weakness] = weaknesses(recorded)
    assert (weakness.kind, weakness.service, weakness.invariant) == (WeaknessKind.NO_RECOVERY, WEB, Invariant.RECOVERY)
    assert repairer.unexplained_reliefs(SHOP, [weakness]) == []
    assert repairer.unexplained_reliefs(SHOP, []) == ["buy", WEB]


@pytest.mark.parametrize(
    ("cure", "events"),
    [("web", "pause web"), ("db", "pause web pause db"), ("", "pause web pause db pause")],
)
def test_a_pause_precedes_each_restart_and_the_giving_up(shop, repairer, cure, events):
    shop.drains_s, shop.cure = inf, cure
    recorded = repaired(repairer)
    assert (shop.events, recorded.relieved, bool(repairer.broken)) == (events.split(), [], not cure)


def test_a_service_that_collapses_again_under_the_same_load_is_not_relieved(shop, repairer):
    shop.relapses_s, shop.cure = 10, "web"
    recorded = repaired(repairer)
    assert (recorded.relieved, recorded.restarted) == ([], {WEB: True})


def test_a_victim_that_no_restart_may_cure_gets_a_pause_too(shop, repairer):
    shop.down = {DB}
    clock.sleep(20)
    recorded = repairer.after(SHOP, trial(KILL, requests(DB, Failing(1))), is_overloaded=True)
    assert (shop.events, repairer.broken, recorded.relieved) == (["pause"], set(), [DB])


def test_a_journey_that_recovers_in_a_pause_costs_no_restart_and_is_a_weakness(shop, repairer):
    shop.down = {"checkout"}
    clock.sleep(20)
    recorded = repairer.after(SHOP, trial(KILL, requests(WEB), journey(Failing(1))), is_overloaded=False)
    assert (shop.events, repairer.traffic.given_up) == (["pause"], set())
    assert [weakness.kind for weakness in weaknesses(recorded)] == [WeaknessKind.NO_RECOVERY]


def test_late_damage_that_a_pause_ends_is_traced_to_its_fault(shop, repairer):
    late = LateDamage()
    late.note(SHOP, trial(KILL), 0)
    [occurrence] = late.occurrences(SHOP, repairer)
    assert (shop.events, occurrence.weakness.service, occurrence.lasts) == (["pause"], WEB, True)


def test_a_bystander_that_recovers_in_the_pause_of_another_service_is_not_forgotten(shop, repairer):
    shop.down = {WEB, BLOG}
    clock.sleep(10)
    assert repairer.unexplained_reliefs(SHOP, weaknesses(repaired(repairer))) == [BLOG]


def test_a_pause_does_not_erase_that_the_control_group_has_failed_during_the_repair(shop, repairer):
    shop.down, shop.drains_s, ended = {WEB, BLOG}, inf, clock.now()
    clock.sleep(10)
    shop.down = {WEB}
    bystander = requests(BLOG)
    recorded = Executor(repairer.traffic, repairer).repair(
        SHOP, trial(KILL, requests(WEB, Failing(1)), bystander, ended=ended)
    )
    assert recorded.failed_in_repair == [bystander.name]


def test_a_run_ends_with_a_longer_pause_for_what_is_still_down(shop, repairer):
    shop.drains_s = (PAUSE_S + LAST_PAUSE_S) / 2
    repaired(repairer)
    assert repairer.broken == {WEB}
    repairer.note_end()
    assert (shop.down, repairer.broken, repairer.traffic.given_up) == (set(), set(), set())
    assert repairer.unexplained_reliefs(SHOP, []) == ["buy", WEB]


def test_a_sound_application_gets_no_pause(shop, repairer):
    shop.down = set()
    clock.sleep(20)
    repairer.after(SHOP, trial(KILL, requests(WEB), journey()), is_overloaded=False)
    repairer.note_end()
    assert shop.events == []


def test_a_pause_waits_for_the_fault_of_another_lane_and_its_probe_pods_belong_to_no_lane(shop, repairer):
    traffic = repairer.traffic

    def other_lane():
        with traffic.view(frozenset({BLOG}), ()):
            clock.sleep(60)
            shop.events.append("the other fault has ended")

    def own_lane():
        clock.sleep(1)
        with workers.working([], lambda: None), traffic.view(frozenset({WEB, DB}), ()) as view:
            repaired(replace(repairer, traffic=view))
            return view.failing(), len(view.requests())

    with ThreadPoolExecutor() as pool:
        lanes = [pool.submit(other_lane), pool.submit(own_lane)]
        wait_until(lambda: all(lane.done() for lane in lanes))
    assert (shop.events, lanes[1].result()) == (["the other fault has ended", "pause"], (set(), 4))
    assert shop.owners == [None, None]


@pytest.mark.parametrize("error", [None, OSError()])
def test_lanes_share_a_pause_and_its_error_and_no_fault_begins_during_it(error):
    pauses, events = Pauses(), []

    def pause():
        clock.sleep(10)
        events.append("pause")
        if error:
            raise error
        return {WEB}

    def broken_lane(after_s):
        with pauses.measuring():
            clock.sleep(after_s)
            return pauses.take(pause)

    def next_lane():
        clock.sleep(2)
        with pauses.measuring():
            events.append("fault")

    with ThreadPoolExecutor() as pool:
        lanes = [pool.submit(broken_lane, 1), pool.submit(broken_lane, 5), pool.submit(next_lane)]
        wait_until(lambda: all(lane.done() for lane in lanes))
    assert events == ["pause", "fault"]
    assert [lane.exception() or lane.result() for lane in lanes[:2]] == [error or {WEB}] * 2
