"""A load test injects a fault with the checks and the watchdog of an experiment."""

from __future__ import annotations

import signal
from pathlib import Path

import pytest
from msgspec.structs import replace

from evenkeel.base.timing import clock
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.block import Block
from evenkeel.chaos.experiment.runner import without_fault
from evenkeel.chaos.experiment.steps import stop_conditions
from evenkeel.chaos.load.context import LoadContext
from evenkeel.chaos.load.load_block import LoadTestError, around_scenario
from evenkeel.chaos.safety import safety_session
from evenkeel.chaos.safety.guard import GuardError
from evenkeel.chaos.safety.monitor import StopCondition
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.rest import Rest
from tests.chaos.load.simulated import SimulatedCluster

pytestmark = pytest.mark.integration(simulated=True)


@pytest.fixture
def context(settings: Settings, tmp_path: Path) -> LoadContext:
    cluster = settings.open_cluster()
    session = safety_session.for_cluster(cluster)
    session.guard.begin()
    rest = Rest.for_cluster(cluster)
    return LoadContext(cluster, rest, settings, settings.load_profile(), session, "reference", "", tmp_path)


def kill_a_pod(context: LoadContext) -> None:
    with context.injected("F-01", "kill", "web"):
        pass


def changes_to_the_application(simulated: SimulatedCluster) -> list[str]:
    return [change.split()[0] for change in simulated.changed if "/reference/" in change]


def test_an_injection_is_made_and_marked(context: LoadContext, simulated: SimulatedCluster) -> None:
    kill_a_pod(context)
    assert changes_to_the_application(simulated) == ["DELETE"]
    assert context.marks[0].what.startswith("F-01 kill a pod: ")


def test_nothing_is_injected_without_the_watchdog(context: LoadContext, simulated: SimulatedCluster) -> None:
    def refuse() -> None:
        raise GuardError("the watchdog is gone")

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(context.safety.guard, "check", refuse)
        with pytest.raises(LoadTestError, match="the watchdog is gone"):
            kill_a_pod(context)
    assert changes_to_the_application(simulated) == []


def test_the_permissions_of_the_fault_are_checked(context: LoadContext, simulated: SimulatedCluster) -> None:
    simulated.forbidden = {"delete pods"}
    with pytest.raises(LoadTestError, match="may not delete pods"):
        kill_a_pod(context)
    assert simulated.changed == []


def test_a_limit_on_outages_is_refused_because_nothing_evaluates_it(context: LoadContext) -> None:
    context.settings = replace(context.settings, stop_after_outage=5)
    with pytest.raises(LoadTestError, match="--stop-after-outage"):
        kill_a_pod(context)


def test_a_stop_condition_ends_the_fault_and_the_load_test(
    context: LoadContext, simulated: SimulatedCluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    alert = StopCondition("alert", lambda: "firing" if context.marks else "")
    monkeypatch.setattr(stop_conditions, "on_prometheus", lambda _: [alert])
    with pytest.raises(LoadTestError, match="alert: firing"), context.injected("F-08", "", "web"):
        clock.sleep(30)
    assert simulated.cordoned() == []


def test_a_signal_ends_the_fault_and_the_load_test(context: LoadContext, simulated: SimulatedCluster) -> None:
    with pytest.raises(KeyboardInterrupt), context.injected("F-08", "", "web"):
        signal.raise_signal(signal.SIGTERM)
    assert simulated.cordoned() == []


def test_the_load_test_goes_on_without_waiting_for_health(context: LoadContext, simulated: SimulatedCluster) -> None:
    simulated.replaces_pods = False
    with around_scenario(Block(without_fault("load", context.settings))):
        kill_a_pod(context)
        kill_a_pod(context)
    assert changes_to_the_application(simulated) == ["DELETE", "DELETE"]


def test_a_fault_without_effect_ends_the_load_test(
    context: LoadContext, simulated: SimulatedCluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("evenkeel.chaos.experiment.steps.injection.attempts", lambda *_: [0])
    simulated.ignores_pod_deletion = True
    with pytest.raises(ClusterError, match="waiting for proof of F-01"), context.injected("F-01", "kill", "web"):
        pytest.fail("the block must not run")
