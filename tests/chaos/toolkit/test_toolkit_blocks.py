"""Chaos Toolkit's runner injects the fault of a block: from a user's file, or from a shipped one."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.steps import preparation
from evenkeel.chaos.experiment.steps.preparation import open_run
from evenkeel.chaos.faults.toolkit import shipped
from evenkeel.chaos.safety.journal import Journal
from evenkeel.chaos.safety.process import Process, await_end
from evenkeel.chaos.safety.state import journal_paths
from evenkeel.testing import Chaos
from tests.chaos.fake_api import PODS, WEB, FakeApi
from tests.chaos.own_files import hypothesis, python, shell, with_disposable_data, write
from tests.chaos.run_process import ROOT
from tests.chaos.short_waits import SHORT_WAITS

pytestmark = pytest.mark.integration(simulated=True)

Failed = pytest.fail.Exception
CORDON = python("chaosk8s.node.actions.cordon_node", name="worker-1")
KILLED_TEST = """
import os

def test_killed(chaos):
    with chaos.fault("own.json"):
        os.kill(os.getpid(), 9)
"""


@pytest.fixture
def chaos(settings: Settings, request: pytest.FixtureRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Chaos:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(preparation, "open_run", lambda chosen, *rest: open_run(replace(chosen, **SHORT_WAITS), *rest))
    return Chaos(replace(settings, accept_outage=True), request)


def logging_file(directory: Path, **sections: Any) -> str:
    """Return a file that logs its steps. Its hypothesis holds unless the file `broken` exists."""
    usual = {
        "method": [CORDON, shell("echo method >> log; echo $PPID > pid")],
        "rollbacks": [shell("echo rollback >> log")],
        **hypothesis(shell("if test -e broken; then echo deviated >> log; exit 1; fi; echo steady >> log"), 0),
    }
    return write(directory, **usual | sections)


def log() -> list[str]:
    return Path("log").read_text().split()


def test_the_block_runs_between_the_method_and_the_second_hypothesis(
    api: FakeApi, chaos: Chaos, tmp_path: Path
) -> None:
    with chaos.fault(logging_file(tmp_path), start=False) as fault, ThreadPoolExecutor() as pool:
        before = dict(os.environ), [signal.getsignal(number) for number in signal.Signals]
        pool.submit(fault.start).result()
        assert (dict(os.environ), [signal.getsignal(number) for number in signal.Signals]) == before
        with chaos.fault("terminate-pods") as inner:
            assert f"{PODS}/{inner.pods[0]}" not in api.objects
        assert (log(), api.cordoned()) == (["steady", "method"], ["worker-1"])
    assert (log(), api.cordoned()) == (["steady", "method", "steady", "rollback"], [])


def test_a_hypothesis_that_deviates_after_the_block_fails_the_test(chaos: Chaos, tmp_path: Path) -> None:
    with pytest.raises(Failed, match="chaos-toolkit"), chaos.fault(logging_file(tmp_path)):
        Path("broken").touch()
    assert log()[-2:] == ["deviated", "rollback"]


def test_a_file_whose_cordon_others_undo_does_not_pass(api: FakeApi, chaos: Chaos, tmp_path: Path) -> None:
    with pytest.raises(Failed, match="no longer in place"), chaos.fault(logging_file(tmp_path)):
        api.objects["/api/v1/nodes/worker-1"]["spec"]["unschedulable"] = False


def test_a_continuous_hypothesis_is_evaluated_during_the_block(chaos: Chaos, tmp_path: Path) -> None:
    def deviate_for_a_while() -> None:
        Path("broken").touch()
        assert any("deviated" in log() for _ in attempts(30, 0.05))
        Path("broken").unlink()

    file = logging_file(tmp_path, runtime={"hypothesis": {"strategy": "continuously"}})
    with pytest.raises(Failed, match="chaos-toolkit"), chaos.fault(file):
        deviate_for_a_while()
    assert log()[-2:] == ["steady", "rollback"]


def test_a_signal_skips_the_hypothesis_and_runs_the_rollbacks(api: FakeApi, chaos: Chaos, tmp_path: Path) -> None:
    with pytest.raises(KeyboardInterrupt), chaos.fault(logging_file(tmp_path)):
        signal.raise_signal(signal.SIGTERM)
    assert (log(), api.cordoned()) == (["steady", "method", "rollback"], [])


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGKILL])
def test_the_test_fails_if_chaos_toolkit_ends_within_the_block(chaos: Chaos, tmp_path: Path, number: int) -> None:
    def end_toolkit() -> None:
        process = Process.from_pid(int(Path("pid").read_text()))
        os.kill(process.pid, number)
        await_end(process, 30)

    with pytest.raises(Failed, match="chaos-toolkit"), chaos.fault(logging_file(tmp_path)):
        end_toolkit()
    assert log() == ["steady", "method", "rollback"]


@pytest.mark.usefixtures("chaos")
@pytest.mark.integration(waits=True)
def test_a_file_beside_a_killed_test_is_rolled_back_once(api: FakeApi, tmp_path: Path) -> None:
    (tmp_path / "e2e").mkdir()
    logging_file(tmp_path / "e2e")
    (tmp_path / "e2e" / "test_it.py").write_text(KILLED_TEST)
    options = ["--kubeconfig=kubeconfig", "--context=fake", "--profile=lab", "--allow-disruption", "--accept-outage"]
    command = [sys.executable, "-m", "pytest", "-p", "evenkeel.testing", "e2e", *options]
    assert subprocess.run(command, env={**os.environ, "PYTHONPATH": str(ROOT)}, check=False).returncode == -9
    [journal] = map(Journal, journal_paths())
    assert any(not journal.pending() for _ in attempts(60, 0.1))
    assert (log(), api.cordoned()) == (["steady", "method", "rollback"], [])


def test_the_shipped_hypothesis_fails_if_the_pod_is_not_replaced(
    api: FakeApi, chaos: Chaos, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(shipped, "REPLACEMENT_TIMEOUT_S", 0.1)
    api.replaces_pods = False
    with pytest.raises(Failed, match="application-replicas-are-running"), chaos.fault("terminate-pods"):
        assert len(api.list_objects(PODS)) == 3


def test_the_shipped_drain_takes_a_node_whose_budget_allows_it(api: FakeApi, chaos: Chaos) -> None:
    with chaos.fault("drain-node") as drain:
        assert api.cordoned() == drain.nodes
    assert sum(change.endswith("/eviction") for change in api.changed) == api.disruptions_allowed
    assert api.cordoned() == []


def test_the_application_has_one_replica_less_during_the_block(
    api: FakeApi, chaos: Chaos, monkeypatch: pytest.MonkeyPatch
) -> None:
    respond, last = api.respond, api.objects[f"{PODS}/web-3"]

    def scale(method: str, path: str, query: Any, body: Any) -> tuple[int, Any]:
        if (method, path) != ("PATCH", WEB):
            return respond(method, path, query, body)
        with api.lock:
            api.spec |= body["spec"]
            api.objects[f"{PODS}/web-3"] = last
            if api.spec["replicas"] < 4:
                del api.objects[f"{PODS}/web-3"]
        return respond("GET", path, query, None)

    monkeypatch.setattr(api, "respond", scale)
    with chaos.fault("scale-down"):
        assert api.spec["replicas"] == 3
    assert api.spec["replicas"] == 4


@pytest.mark.parametrize("name", ["terminate-pods", "drain-node", "scale-down"])
def test_a_shipped_action_needs_consent_for_the_last_pod(
    api: FakeApi, settings: Settings, tmp_path: Path, name: str
) -> None:
    settings = with_disposable_data(settings, tmp_path)
    assert runner.plan(name, settings).refusals == []
    api.spec["replicas"] = 1
    for number in (1, 2, 3):
        del api.objects[f"{PODS}/web-{number}"]
    assert "--accept-outage" in str(runner.plan(name, settings).refusals)


@pytest.mark.parametrize(("when_scaled", "applies"), [("Retain", True), ("Delete", False)])
def test_a_stateful_set_is_scaled_down_only_if_it_keeps_its_volumes(
    api: FakeApi, settings: Settings, when_scaled: str, applies: bool
) -> None:
    _, manifest = api.respond("GET", WEB, {}, None)
    manifest["spec"]["persistentVolumeClaimRetentionPolicy"] = {"whenScaled": when_scaled}
    api.objects[WEB.replace("deployments", "statefulsets")] = manifest
    for pod in api.list_objects(PODS):
        pod["metadata"]["ownerReferences"][0]["kind"] = "StatefulSet"
    plan = runner.plan("scale-down", replace(settings, app="statefulset/reference/web"))
    assert (not plan.not_applicable, not plan.refusals) == (applies, applies)


def test_a_measured_experiment_has_the_result_of_the_hypothesis(settings: Settings) -> None:
    result = runner.run("terminate-pods", settings)
    assert result.proof.proven, result.reason
    assert [check.verdict for check in result.checks if check.name == "chaos-toolkit"] == ["pass"]
    assert "replacement-ready" in [phase.event for phase in result.phases]
