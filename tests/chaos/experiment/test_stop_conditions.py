"""A stop condition ends a fault at once, wherever the experiment is waiting."""

from __future__ import annotations

import json
import math
import threading
from pathlib import Path

import pytest
from msgspec.structs import replace
from typer.testing import CliRunner

from evenkeel.base.timing import clock
from evenkeel.chaos.checks import ongoing_outages
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.steps import unaccepted_outage
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import ProbeOutcome, ProbeRecording, Sample
from evenkeel.chaos.result import Result, parse_timestamp
from evenkeel.chaos.result_text import result_text
from evenkeel.chaos.safety.monitor import Monitor, StopCondition, Stopped
from evenkeel.cli import prove
from tests.chaos.fake_api import FakeApi
from tests.prometheus.server import serving

pytestmark = pytest.mark.integration(simulated=True)


PATCH_BUSIEST_NODE = "PATCH /api/v1/nodes/worker-2"


def fail_while_cordoned(api: FakeApi) -> None:
    def cordon() -> None:
        api.app_recovers_at = math.inf
        api.before_request[PATCH_BUSIEST_NODE] = lambda: setattr(api, "app_recovers_at", 0.0)

    api.before_request[PATCH_BUSIEST_NODE] = cordon


def fault_seconds(result: Result) -> float:
    assert result.injected, result.reason
    assert result.healed, result.reason
    return parse_timestamp(result.healed) - parse_timestamp(result.injected)


def test_a_long_outage_ends_a_drain_that_would_block_for_minutes(api: FakeApi, settings: Settings) -> None:
    api.ignores_pod_deletion = True
    fail_while_cordoned(api)
    result = runner.run("node-drain", replace(settings, stop_after_outage=1.5))
    assert 1.5 <= fault_seconds(result) < 20
    assert api.cordoned() == []
    assert result.verdict == "fail"
    assert "by a stop condition: outage over 1.5 s" in result.reason
    assert "out at least" in result_text(result)


def test_a_total_outage_that_nobody_accepted_ends_a_fault_without_any_configuration(
    api: FakeApi, settings: Settings
) -> None:
    api.ignores_pod_deletion = True
    fail_while_cordoned(api)
    result = runner.run("node-drain", settings)
    assert ongoing_outages.CLEARLY_OVER_S <= fault_seconds(result) < 25
    assert (result.verdict, api.cordoned()) == ("fail", [])
    assert unaccepted_outage.NAME in result.stop_reason


def test_an_outage_that_the_rollback_ended_does_not_pass_a_longer_limit(
    api: FakeApi, settings: Settings, tmp_path: Path
) -> None:
    policy = tmp_path / "tolerant.yaml"
    policy.write_text("extends: lab\nbudgets: {F-08: {app: 600}}\n")
    api.app_outage_s = math.inf
    fail_while_cordoned(api)
    result = runner.run("node-drain", replace(settings, policy=str(policy)))
    assert result.verdict == "unknown", result.reason
    assert "app: out for at least" in result.reason
    assert "answers-again" not in [phase.event for phase in result.phases]


def test_an_outage_below_the_limit_is_observed_to_its_end(api: FakeApi, settings: Settings) -> None:
    api.app_outage_s = 0.5
    result = runner.run("pod-kill", replace(settings, stop_after_outage=30))
    assert result.proof.proven, result.reason
    assert not result.stop_reason
    assert not any(request.cut_short for request in result.targets)


def test_losing_prometheus_stops_the_fault(api: FakeApi, settings: Settings) -> None:
    api.ignores_pod_deletion = True
    with serving() as prometheus:
        prometheus.results["errors"] = [{"metric": {}, "value": [0, "0"]}]
        api.before_request[PATCH_BUSIEST_NODE] = lambda: setattr(prometheus, "status", 500)
        result = runner.run("node-drain", replace(settings, prometheus_url=prometheus.url, stop_on_query=["errors"]))
    assert fault_seconds(result) < 20
    assert api.cordoned() == []
    assert result.verdict == "unknown", result.reason
    assert "query errors could not be evaluated" in result.stop_reason


def test_a_condition_without_a_prometheus_refuses_the_fault(api: FakeApi, settings: Settings) -> None:
    result = runner.run("pod-kill", replace(settings, stop_on_alert=["*"]))
    assert "no Prometheus is configured" in result.reason
    assert api.changed == []


def test_the_dry_run_evaluates_every_condition_of_the_command_line(settings: Settings) -> None:
    cluster = ["--kubeconfig", settings.kubeconfig, "--context", "fake", "--profile", "lab"]
    conditions = ["--stop-on-query", "first", "--stop-on-query", "second", "--stop-on-alert", "Third"]
    with serving() as prometheus:
        prometheus.results["time()"] = [0, "0"]
        options = [*cluster, *conditions, "--prometheus-url", prometheus.url]
        result = CliRunner().invoke(prove.app, ["--fault", "pod-kill", "--dry-run", *options])
    assert result.exit_code == 5, result.output
    for name in ("query first", "query second", "alert Third"):
        assert f"{name} could not be evaluated" in result.stdout


def test_a_limit_on_the_outage_of_an_unprobed_application_refuses_a_fault_elsewhere(
    settings: Settings, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("evenkeel.chaos.experiment.steps.selection.hits_application", lambda *_: False)
    result = runner.run("pod-kill", replace(settings, app_url="", stop_after_outage=5))
    assert "the application is not probed" in result.reason
    assert result.injected is None


def test_a_stop_ends_a_pause_of_chaos_toolkit_and_runs_its_rollbacks(
    api: FakeApi, settings: Settings, tmp_path: Path
) -> None:
    cordon = {"type": "http", "method": "PATCH", "url": f"{api.url}/api/v1/nodes/worker-2"}
    cordon_arguments = {"headers": {"Content-Type": "application/json"}, "arguments": {"spec": {}}}
    action = {"type": "action", "name": "patch", "provider": cordon | cordon_arguments}
    document = {
        "title": "t",
        "description": "d",
        "method": [action | {"pauses": {"after": 120}}],
        "rollbacks": [action],
    }
    file = tmp_path / "own.json"
    file.write_text(json.dumps(document))
    fail_while_cordoned(api)
    result = runner.run(str(file), replace(settings, accept_outage=True, stop_after_outage=1.5))
    assert fault_seconds(result) < 60
    assert api.changed.count(PATCH_BUSIEST_NODE) == 2
    assert result.stop_reason
    assert result.healthy


def test_a_change_in_flight_is_completed_and_no_other_begins() -> None:
    monitor = Monitor()
    in_flight = threading.Event()
    completed = []

    def work() -> None:
        for number in (1, 2):
            with monitor.change():
                in_flight.set()
                while monitor.trigger is None:
                    clock.sleep(0.01)
                clock.sleep(0.3)
                completed.append(number)

    condition = StopCondition("test", lambda: "met" if in_flight.wait() else "")
    with pytest.raises(Stopped), monitor.interrupting(), monitor.watching([condition], roll_back=lambda: None):
        work()
    assert completed == [1]


def recording(good_s: int, failing_s: int) -> ProbeRecording:
    outcomes = [ProbeOutcome.OK] * good_s * 10 + [ProbeOutcome.TIMEOUT] * failing_s * 10
    samples = [Sample.of("probe", n, n / 10, n / 10, n / 10 + 0.01, outcome) for n, outcome in enumerate(outcomes)]
    return ProbeRecording(probes=[Probe(name="app", kind="app", url="", interval_s=0.1)], samples={"app": samples})


def test_silent_probes_stop_the_fault_once_the_outage_may_be_over_the_limit() -> None:
    silent_since_30 = recording(good_s=10, failing_s=20)
    assert ongoing_outages.exceeded([silent_since_30], 30, since=0, now=39) == ""
    with pytest.raises(ongoing_outages.NoProbesError):
        ongoing_outages.exceeded([silent_since_30], 30, since=0, now=41)
    assert ongoing_outages.exceeded([silent_since_30, recording(41, 0)], 30, since=0, now=41) == ""
