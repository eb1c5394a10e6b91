"""Blocks that run at the same time roll back only their own faults, and end as a block of the main thread does."""

from __future__ import annotations

import threading
from contextlib import closing
from functools import partial

import pytest
from msgspec.structs import replace

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import run_concurrently, wait_until
from evenkeel.chaos.context.aim import NamedNode
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.block import Block
from evenkeel.chaos.experiment.steps import injection, preparation
from evenkeel.chaos.prove.run.background import Background
from evenkeel.chaos.safety import heal, preflight, safety_session
from evenkeel.chaos.safety.monitor import StopCondition
from evenkeel.kube.clusters import pressure
from evenkeel.kube.clusters.pressure import recent_wait
from evenkeel.kube.rest import Rest
from tests.chaos.prove.trials import fault
from tests.clocks import later

pytestmark = pytest.mark.integration(simulated=True)

FAULT = fault(Scenario.POD, "reference/web")


class Drains:
    """Drains are used here because the fake API server shows for how long each is in place."""

    def __init__(self, api, settings):
        self.api, self.settings = api, settings
        self.background = Background()
        self.blocks = {}
        session = safety_session.for_cluster(cluster := settings.open_cluster())
        session.acquire_lease(Rest.for_cluster(cluster))

    def start(self, node, seconds, *conditions):
        def hold(_):
            experiment, drain = runner.find_experiment("node-drain", "")
            run = preparation.open_run(experiment, replace(self.settings, on=NamedNode(node)), drain)
            block = self.blocks[node] = Block(run, conditions)
            with block.opened():
                block.prepare()
                block.start()
                clock.sleep(seconds)

        self.background.start(FAULT, hold)
        assert wait_until(lambda: node in self.api.cordoned(), 60), [
            block.run.refusals for block in self.blocks.values()
        ]
        clock.sleep(10)

    def close(self):
        self.background.close("the end of the test")


@pytest.fixture
def drains(api, settings, monkeypatch):
    monkeypatch.setattr(pressure, "recent_wait", lambda: 0.0)
    monkeypatch.setattr(injection, "refusals", lambda *_: [])  # of a second drain
    monkeypatch.setattr(preflight, "wait_until_healthy", lambda *_: [])
    monkeypatch.setattr(ExperimentContext, "health_problems", lambda *_: [])
    with closing(Drains(api, settings)) as made:
        yield made
    runner.clean_up(settings)
    assert api.cordoned() == []


@pytest.mark.parametrize(("first_s", "second_s", "left"), [(60, 600, "worker-2"), (600, 20, "worker-1")])
def test_the_end_of_one_fault_leaves_the_other_in_place(api, drains, first_s, second_s, left):
    drains.start("worker-1", first_s)
    drains.start("worker-2", second_s)
    drains.background.wait()
    assert (api.cordoned(), len(drains.background.running)) == ([left], 1)


def test_an_interrupt_rolls_all_faults_back_at_once(api, drains):
    drains.start("worker-1", 600)
    drains.start("worker-2", 600)
    interrupted = clock.now()
    drains.background.close("SIGTERM")
    assert (api.cordoned(), clock.now() - interrupted < 5) == ([], True)
    assert [block.run.problems for block in drains.blocks.values()] == [["interrupted by SIGTERM"]] * 2


def test_an_interrupt_ends_a_wait_for_other_threads(drains):
    released = threading.Event()
    drains.background.start(FAULT, lambda _: run_concurrently(lambda _: released.wait(60), [1]))
    drains.background.close("SIGINT")
    assert not released.is_set()
    assert any(thread.name.startswith("ThreadPoolExecutor") for thread in threading.enumerate())
    released.set()


def test_an_interrupt_rolls_back_only_after_a_change_in_flight_has_arrived(api, drains):
    drains.start("worker-1", 600)
    run = drains.blocks["worker-1"].run

    def change():
        with run.monitor.change():
            clock.sleep(5)

    interrupted = clock.now() + 1
    later(0, change)
    clock.sleep(1)
    drains.background.close("SIGTERM")
    assert run.times.rollback_started >= interrupted + 4


def test_a_stop_condition_rolls_back_the_faults_of_all_lanes_and_lets_none_start(api, drains):
    firing = threading.Event()
    drains.start("worker-1", 600, StopCondition("alert", lambda: "firing" if firing.is_set() else ""))
    drains.start("worker-2", 600)
    firing.set()
    assert wait_until(lambda: not api.cordoned(), 2)
    changes = [change for change in api.changed if "/nodes/" in change]
    with pytest.raises(AssertionError):
        drains.start("worker-3", 600)
    assert [change for change in api.changed if "/nodes/" in change] == changes
    assert (drains.blocks["worker-1"].run.trigger.condition, drains.blocks["worker-1"].run.interrupted) == (
        "alert",
        False,
    )
    assert drains.blocks["worker-2"].run.interrupted


def test_a_slow_rollback_keeps_no_other_fault_in_place(api, drains, monkeypatch):
    apply = heal.apply_rollback

    def slow_on_the_first_node(rollback, *others):
        clock.sleep(50 if "worker-1" in rollback.text else 0)
        apply(rollback, *others)

    monkeypatch.setattr(heal, "apply_rollback", slow_on_the_first_node)
    drains.start("worker-1", 25)
    drains.start("worker-2", 25)
    assert wait_until(lambda: api.cordoned() == ["worker-1"], 25)


def test_a_busy_machine_gets_a_third_fault_only_once_it_has_calmed_down(drains, monkeypatch, tmp_path):
    file = tmp_path / "cpu"
    file.write_text("some avg10=93.89 avg60=89.83 avg300=69.75 total=953930086\n")
    monkeypatch.setattr(pressure, "recent_wait", partial(recent_wait, file))
    crowded = []
    for _ in range(2):
        drains.background.start(FAULT, lambda _: clock.sleep(600))
        crowded.append(drains.background.is_crowded)
    later(30, file.write_text, "some avg10=40.00 avg60=89.83 avg300=69.75 total=963930086\n")
    drains.background.wait()
    assert (crowded, drains.background.is_crowded, len(drains.background.running)) == ([False, True], False, 2)


def test_an_error_of_a_job_is_raised_in_the_main_thread(drains):
    drains.background.start(FAULT, lambda _: 1 / 0)
    with pytest.raises(ZeroDivisionError):
        drains.background.wait()
