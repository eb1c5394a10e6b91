"""A load test from preflight to cleanup, against a simulated cluster."""

from __future__ import annotations

import contextlib
import functools
import signal
import time
from typing import Any

import psutil
import pytest
from msgspec.structs import replace

from evenkeel.base.result.reasons import ReasonCode
from evenkeel.base.timing import clock
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.runner import clean_up
from evenkeel.chaos.load import runner
from evenkeel.chaos.load.context import LoadContext
from evenkeel.chaos.load.evaluation import explain
from evenkeel.chaos.safety import run_namespace
from evenkeel.chaos.safety.temporary_namespace import LOAD_PREFIX
from tests.chaos.checks.test_starvation import share_machine
from tests.chaos.clients.prober.local_server import LocalServer
from tests.chaos.load.simulated import SimulatedCluster

pytestmark = pytest.mark.integration(waits=True)


SHARED_NAMESPACE = f"/api/v1/namespaces/{run_namespace.NAMESPACE}"


@pytest.fixture(autouse=True)
def short_pauses(monkeypatch: pytest.MonkeyPatch) -> None:
    """Cap the scenarios' pauses at 1.2 s, because the simulated cluster needs no time to settle."""
    monkeypatch.setattr(clock.current, "sleep", lambda seconds: time.sleep(min(seconds, 1.2)))


def leftovers(simulated: SimulatedCluster) -> list[str]:
    return [p for p in simulated.objects if "evenkeel-load-" in p or "/evenkeel/" in p]


def locust_processes() -> list[psutil.Process]:
    """Return the Locust processes that this process started and that still run."""
    processes = []
    for process in psutil.Process().children(recursive=True):
        with contextlib.suppress(psutil.NoSuchProcess):  # it has exited, or is a zombie
            if "locust" in " ".join(process.cmdline()):
                processes.append(process)
    return processes


@pytest.mark.parametrize("name", ["manual-scaling", "rolling-update", "apart"])
def test_scenario_is_evaluated_and_leaves_nothing(
    name: str, simulated: SimulatedCluster, service: LocalServer, settings: Settings
) -> None:
    result = runner.run(name, settings)
    assert result.metrics, result.reason
    for metric in result.metrics:
        if metric.name.endswith("errors"):
            assert metric.verdict == "pass", explain(metric)
    clean_up(settings)
    assert leftovers(simulated) == []
    assert locust_processes() == []
    assert result.series[0].points
    assert result.events[0].kind == "load"


@pytest.mark.parametrize(("other_cpus", "repeated"), [(1, True), (0, False)])
def test_a_late_generator_is_given_a_second_attempt_only_on_a_starved_machine(
    other_cpus: float, repeated: bool, service: LocalServer, settings: Settings, monkeypatch: pytest.MonkeyPatch
) -> None:
    share_machine(monkeypatch, other=other_cpus)
    monkeypatch.setattr("evenkeel.chaos.history.locust_recording.MAX_TIMER_LAG_S", 0.0)
    result = runner.run("manual-scaling", settings)
    assert (result.verdict, result.repeated) == ("unknown", repeated)


def test_load_tests_of_a_run_share_a_namespace_and_leave_none(
    simulated: SimulatedCluster, service: LocalServer, settings: Settings
) -> None:
    runner.run("manual-scaling", settings)
    assert SHARED_NAMESPACE in simulated.objects
    clean_up(settings)
    assert SHARED_NAMESPACE not in simulated.objects


def test_failed_requests_fail_the_errors_metric(
    simulated: SimulatedCluster, service: LocalServer, settings: Settings
) -> None:
    def fail_after_scaling(method: str, path: str) -> None:
        service.mode = "bad" if path.endswith("/scale") else service.mode

    original_handler = simulated._respond
    simulated._respond = lambda m, p, q, b: (fail_after_scaling(m, p), original_handler(m, p, q, b))[1]  # type: ignore[method-assign,func-returns-value]
    result = runner.run("manual-scaling", settings)
    assert result.verdict in ("fail", "unknown")
    errors = next(f for f in result.metrics if f.name == "errors")
    assert errors.verdict == "fail"
    assert "503" in errors.why


def test_scenario_is_not_applicable_without_a_node_port_url(simulated: SimulatedCluster, settings: Settings) -> None:
    result = runner.run("manual-scaling", settings)
    assert result.verdict == "not-applicable"
    assert simulated.changed == []


def test_missing_permission_changes_nothing(
    simulated: SimulatedCluster, service: LocalServer, settings: Settings
) -> None:
    simulated.forbidden = {"create namespaces"}
    result = runner.run("manual-scaling", settings)
    assert result.verdict == "unknown"
    assert "may not create namespaces" in result.reason
    assert simulated.changed == []


def test_scenario_whose_pods_never_start_is_unknown_and_leaves_nothing(
    simulated: SimulatedCluster, service: LocalServer, settings: Settings, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(simulated, "_reconcile", lambda path: None)
    monkeypatch.setattr(LoadContext, "wait_ready", functools.partialmethod(LoadContext.wait_ready, within_s=2.0))
    result = runner.run("manual-scaling", settings)
    assert result.verdict == "unknown"
    assert "timed out after 2 s waiting until" in result.reason
    clean_up(settings)
    assert leftovers(simulated) == []


def test_a_confined_run_is_refused(simulated: SimulatedCluster, settings: Settings) -> None:
    simulated.objects["/api/v1/namespaces/reference"] = {"metadata": {"name": "reference"}}
    result = runner.run("manual-scaling", replace(settings, namespace="reference"))
    assert (result.verdict, result.reason_code, simulated.changed) == ("unknown", ReasonCode.NEEDS_CLUSTER, [])


def test_a_signal_removes_the_namespace_and_ends_the_run(
    simulated: SimulatedCluster, service: LocalServer, settings: Settings, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(LoadContext, "scale", lambda *_: signal.raise_signal(signal.SIGTERM))
    with pytest.raises(KeyboardInterrupt):
        runner.run("manual-scaling", settings)
    assert [path for path in simulated.objects if LOAD_PREFIX in path] == []
    assert locust_processes() == []


def test_the_faults_of_a_scenario_leave_its_traffic_running(
    service: LocalServer, settings: Settings, monkeypatch: pytest.MonkeyPatch
) -> None:
    def kill_a_pod_and_scale(context: LoadContext, *arguments: Any) -> None:
        with context.injected("F-01", "kill", "subject"):
            pass
        assert locust_processes()
        scale(context, *arguments)

    scale = LoadContext.scale
    monkeypatch.setattr(LoadContext, "scale", kill_a_pod_and_scale)
    result = runner.run("manual-scaling", replace(settings, accept_outage=True))  # simulated pods have no owner
    assert result.metrics, result.reason
    assert sum(event.what.startswith("F-01") for event in result.events) == 2


def test_unknown_scenario_or_variant_error_lists_the_choices(settings: Settings) -> None:
    with pytest.raises(runner.UsageError, match="manual-scaling"):
        runner.run("manual", settings)
    with pytest.raises(runner.UsageError, match="graceful, careless"):
        runner.run("ELA-05", settings, "careful")
