"""A fault lasts as long as its block, and every way out of a block rolls it back."""

from __future__ import annotations

import os
import signal
import threading
from collections.abc import Callable
from contextlib import suppress

import pytest
from msgspec.structs import replace

from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.steps import stop_conditions
from evenkeel.chaos.faults.nodes.node_drain import NodeDrain
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.safety import safety_session
from evenkeel.chaos.safety.monitor import StopCondition
from evenkeel.testing import Chaos, eventually
from tests.chaos.fake_api import PODS, FakeApi

pytestmark = pytest.mark.integration(simulated=True)

Failed = pytest.fail.Exception


@pytest.fixture
def chaos(settings: Settings, request: pytest.FixtureRequest) -> Chaos:
    return Chaos(settings, request)


@pytest.fixture
def alert(monkeypatch: pytest.MonkeyPatch) -> threading.Event:
    """Return an event that triggers a stop condition."""
    firing = threading.Event()
    condition = StopCondition("alert", lambda: "firing" if firing.is_set() else "")
    monkeypatch.setattr(stop_conditions, "on_prometheus", lambda _: [condition])
    return firing


def killed_pods(api: FakeApi) -> list[str]:
    return [change.rpartition("/")[2] for change in api.changed if change.startswith(f"DELETE {PODS}/")]


def keep_replicas(api: FakeApi, count: int) -> None:
    api.spec["replicas"] = count
    for number in range(count, 4):
        api.objects.pop(f"{PODS}/web-{number}", None)


def within_two_faults(chaos: Chaos, body: Callable[[], object]) -> None:
    with chaos.fault("node-drain") as outer:
        outer.wait_for_recovery()
        with chaos.fault("node-drain"):
            body()


def test_an_inner_block_rolls_back_only_its_own_fault(api: FakeApi, chaos: Chaos) -> None:
    with chaos.fault("node-drain") as outer:
        outer.wait_for_recovery()
        with chaos.fault("node-drain") as inner:
            assert sorted(api.cordoned()) == sorted(outer.nodes + inner.nodes)
        assert api.cordoned() == outer.nodes
    assert api.cordoned() == []
    assert inner.times.effects_ended < outer.times.rollback_started


def test_a_fault_is_refused_if_its_rollback_would_end_an_enclosing_one(
    api: FakeApi, chaos: Chaos, monkeypatch: pytest.MonkeyPatch
) -> None:
    with chaos.fault("node-drain") as outer:
        outer.wait_for_recovery()
        own_rollback = NodeDrain.rollback
        shared = Victim("Node", outer.nodes[0], nodes=tuple(outer.nodes))
        monkeypatch.setattr(NodeDrain, "rollback", lambda fault, context, _: own_rollback(fault, context, shared))
        with pytest.raises(Failed, match="another block"), chaos.fault("node-drain"):
            pass
        assert api.cordoned() == outer.nodes


def test_an_exception_of_the_test_is_passed_on_after_the_recovery(api: FakeApi, chaos: Chaos) -> None:
    with pytest.raises(KeyError), chaos.fault("node-drain") as drain:
        raise KeyError
    assert api.cordoned() == []
    assert drain.times.healthy < NEVER


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_a_signal_rolls_back_all_blocks_and_ends_the_session(api: FakeApi, chaos: Chaos, number: int) -> None:
    previous = signal.signal(number, signal.default_int_handler)  # a background job ignores SIGINT
    try:
        with pytest.raises(KeyboardInterrupt):
            within_two_faults(chaos, lambda: signal.raise_signal(number))
    finally:
        signal.signal(number, previous)
    assert api.cordoned() == []


def test_the_code_of_a_block_does_not_run_without_proof(
    api: FakeApi, chaos: Chaos, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("evenkeel.chaos.experiment.steps.injection.attempts", lambda *_: [0])
    api.ignores_pod_deletion = True
    with pytest.raises(Failed, match="not proven"), chaos.fault("pod-kill"):
        raise AssertionError


def test_a_fault_that_was_never_started_fails_the_test(api: FakeApi, chaos: Chaos) -> None:
    with pytest.raises(Failed), chaos.fault("pod-kill", start=False):
        pass
    assert killed_pods(api) == []


def test_a_prepared_fault_is_refused_once_its_victim_is_the_last_pod(api: FakeApi, chaos: Chaos) -> None:
    def ignore_the_refusal() -> None:
        with chaos.fault("pod-kill", start=False) as kill, suppress(Exception):
            keep_replicas(api, 1)
            kill.start()

    with pytest.raises(Failed, match="its only pod"):
        ignore_the_refusal()
    assert killed_pods(api) == []


@pytest.mark.parametrize(("replicas", "allowed", "refusal"), [(2, 2, "--accept-outage"), (4, 1, "PodDisruptionBudget")])
def test_a_pod_that_another_block_has_chosen_counts_as_lost(
    api: FakeApi, chaos: Chaos, replicas: int, allowed: int, refusal: str
) -> None:
    keep_replicas(api, replicas)
    api.disruptions_allowed = allowed
    with chaos.fault("pod-kill", start=False) as first:
        with pytest.raises(Failed, match=refusal), chaos.fault("pod-kill"):
            pass
        first.start()
    assert killed_pods(api) == first.pods


def test_a_node_that_another_block_has_hit_is_no_spare_although_it_looks_ready(api: FakeApi, chaos: Chaos) -> None:
    del api.objects["/api/v1/nodes/worker-3"]
    with chaos.fault("node-drain", on="node/worker-1"):
        with pytest.raises(Failed, match="0 would be Ready"), chaos.fault("node-drain", on="node/worker-2"):
            pass
        assert api.cordoned() == ["worker-1"]


@pytest.mark.parametrize("body", [lambda: None, pytest.skip], ids=["passes", "skips"])
def test_a_cluster_that_stays_unhealthy_fails_the_test(api: FakeApi, chaos: Chaos, body: Callable[[], None]) -> None:
    api.replaces_pods = False
    with pytest.raises((Failed, pytest.skip.Exception), match="3 of 4"), chaos.fault("pod-kill"):
        body()


def test_a_recovery_that_came_too_late_fails_also_if_it_is_awaited_afterwards(chaos: Chaos) -> None:
    with chaos.fault("pod-kill") as kill:
        kill.wait_for_recovery(within_s=30)
        with pytest.raises(Failed):
            kill.wait_for_recovery(within_s=0)


def test_a_stop_condition_interrupts_the_test_and_rolls_back_all_blocks(
    api: FakeApi, chaos: Chaos, alert: threading.Event
) -> None:
    def sleep_through_the_alert() -> None:
        alert.set()
        clock.sleep(30)
        raise AssertionError

    with pytest.raises(Failed, match="stop condition"):
        within_two_faults(chaos, sleep_through_the_alert)
    assert api.cordoned() == []


def test_a_stop_condition_rolls_back_even_if_the_test_ignores_it(
    api: FakeApi, chaos: Chaos, alert: threading.Event
) -> None:
    def ignore_the_alert() -> None:
        with suppress(BaseException):
            alert.set()
            clock.sleep(30)
        assert any(not api.cordoned() for _ in attempts(30, every_s=0.1))

    with pytest.raises(Failed, match="stop condition"):
        within_two_faults(chaos, ignore_the_alert)


def test_an_outage_stops_a_block_that_has_no_client(
    api: FakeApi, settings: Settings, request: pytest.FixtureRequest
) -> None:
    api.app_outage_s = 4
    chaos = Chaos(replace(settings, stop_after_outage=1), request)
    with pytest.raises(Failed, match="outage over 1 s"), chaos.fault("pod-kill"):
        clock.sleep(30)


@pytest.mark.integration(waits=True)
def test_no_fault_stays_in_place_without_the_watchdog(api: FakeApi, settings: Settings, chaos: Chaos) -> None:
    def kill_the_watchdog() -> None:
        pid = safety_session.for_cluster(settings.open_cluster()).guard.pid
        assert pid
        os.kill(pid, signal.SIGKILL)
        clock.sleep(30)
        raise AssertionError

    with pytest.raises(Failed, match="watchdog"), chaos.fault("node-drain"):
        kill_the_watchdog()
    assert api.cordoned() == []


def test_pods_that_two_prepared_blocks_have_killed_must_come_back(api: FakeApi, chaos: Chaos) -> None:
    def kill_two_at_once() -> None:
        with chaos.fault("pod-kill", start=False) as first, chaos.fault("pod-kill", start=False) as second:
            first.start()
            second.start()

    api.replaces_pods = False
    api.disruptions_allowed = 2
    with pytest.raises(Failed, match="2 of 4"):
        kill_two_at_once()


def test_a_block_that_is_stopped_early_waits_for_the_application_of_its_inner_block(api: FakeApi, chaos: Chaos) -> None:
    def stop_both() -> None:
        with chaos.fault("node-drain", on="node/worker-3") as outer:
            eventually(lambda: len(api.list_objects(PODS)) == 4, within_s=30)
            api.replaces_pods = False
            with chaos.fault("pod-kill") as inner:
                inner.stop()
                assert inner.times.healthy == NEVER
                outer.stop()

    with pytest.raises(Failed, match="3 of 4"):
        stop_both()


def test_the_time_of_a_recovery_includes_a_slow_injection(api: FakeApi, chaos: Chaos) -> None:
    api.before_request["PATCH /api/v1/nodes/worker-2"] = lambda: clock.sleep(2)
    with chaos.fault("node-drain") as drain, pytest.raises(Failed):
        drain.wait_for_recovery(within_s=1.9)
