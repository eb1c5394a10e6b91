"""The rollbacks of a user's Chaos Toolkit file run until they succeed, even after SIGKILL."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from msgspec.structs import replace

from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.run import run
from evenkeel.chaos.faults.files import execution
from evenkeel.chaos.result import Check
from evenkeel.chaos.safety.journal import WATCHDOG_ROLE, Journal
from evenkeel.chaos.safety.process import Process
from evenkeel.chaos.safety.rollback import RollbackError
from evenkeel.chaos.safety.state import journal_paths
from evenkeel.kube.access import ClusterError
from tests.chaos.fake_api import PODS, FakeApi
from tests.chaos.own_files import Step, http, hypothesis, probe, process, python, shell, terminate, write

pytestmark = pytest.mark.integration(waits=True)

EVENKEEL = (sys.executable, "-m", "evenkeel")


@pytest.mark.parametrize("healer", ["watchdog", "heal"])
def test_rollbacks_run_after_sigkill_with_their_cluster_directory_and_variables(
    api: FakeApi, settings: Settings, state: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, healer: str
) -> None:
    monkeypatch.setenv("KUBERNETES_CONTEXT", "elsewhere")
    (tmp_path / "primary").write_text("db-0")
    (tmp_path / "theirs.py").write_text("def thaw(text):\n    open('thawed', 'a').write(text)\n")
    file = write(
        tmp_path,
        configuration={"primary": probe(process("cat", "primary")), "ns": {"type": "env", "key": "THEIR_NAMESPACE"}},
        secrets={"db": {"word": "open-sesame"}},
        method=[shell("echo db-1 > primary; sleep 120 & echo $! > pid; touch frozen; wait; touch late")],
        rollbacks=[python("theirs.thaw", text="${primary} ${word}"), terminate(ns="${ns}")],
    )
    options = ["--kubeconfig", "kubeconfig", "--context", "fake", "--profile", "lab", "--app-url", settings.app_url]
    command = [*EVENKEEL, "prove", "--fault", Path(file).name, "--allow-disruption", "--accept-outage", *options]
    with subprocess.Popen(command, cwd=tmp_path, env={**os.environ, "THEIR_NAMESPACE": "reference"}) as prove:
        try:
            assert any((tmp_path / "frozen").exists() or prove.poll() for _ in attempts(90, 0.1))
            assert prove.poll() is None
            assert not [path for path in state.rglob("*.*") if "open-sesame" in path.read_text()]
            program = Process.from_pid(int((tmp_path / "pid").read_text()))
            [journal] = map(Journal, journal_paths())
            if healer == "heal":
                [watchdog] = [opened.process for opened in journal.opened() if opened.role == WATCHDOG_ROLE]
                os.kill(watchdog.pid, signal.SIGKILL)
        finally:
            prove.kill()
    if healer == "heal":
        subprocess.run([*EVENKEEL, "cluster", "heal"], check=True)
    assert any(not journal.pending() for _ in attempts(60, 0.1))
    assert [journal.undone_by(entry.id) for entry in journal.entries() if entry.fault] == [healer]
    assert (tmp_path / "thawed").read_text() == "db-0 open-sesame"
    assert not program.alive
    assert not (tmp_path / "late").exists()
    assert f"DELETE {PODS}/web-0" in api.changed
    assert not list(state.glob("*.rollbacks"))


@pytest.mark.parametrize(("failures", "verdict"), [(0, "pass"), (1, "fail")])
def test_only_a_failed_rollback_is_repeated_and_it_fails_the_experiment(
    settings: Settings, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, failures: int, verdict: str
) -> None:
    monkeypatch.chdir(tmp_path)
    rollbacks = [shell(f"echo >> first; test `wc -l < first` -gt {failures}"), shell("echo >> second")]
    _, fault = runner.find_experiment(write(tmp_path, method=[terminate(ns="reference")], rollbacks=rollbacks))
    short = replace(runner.find_experiment("pod-kill")[0], fault=fault.id, variant="file")
    result = run(short, replace(settings, accept_outage=True), fault)
    assert [(check.verdict, check.affects_verdict) for check in result.checks if check.name == "chaos-toolkit"] == [
        (verdict, True)
    ]
    assert [len(Path(name).read_text()) for name in ("first", "second")] == [1 + failures, 1]


def execute(settings: Settings, directory: Path, sections: Step) -> Check:
    document = {"title": "own", "description": "own", "method": [], **sections}
    source = Path(write(directory, **sections))
    execution.start(document, source, settings.open_cluster(), directory / "pending")
    return execution.finish(directory / "pending")


def test_a_rollback_that_keeps_failing_stays_pending_and_shows_no_secret(settings: Settings, tmp_path: Path) -> None:
    sections = {"rollbacks": [python("os.rmdir", path="${word}")], "secrets": {"db": {"word": "open-sesame"}}}
    failure = execute(settings, tmp_path, sections)
    assert failure.verdict == "fail"
    with pytest.raises(RollbackError, match="FileNotFoundError") as raised:
        execution.finish_rollbacks(settings.open_cluster(), tmp_path / "pending")
    assert "open-sesame" not in f"{failure} {raised.value} {(tmp_path / 'pending').read_text()}"


@pytest.mark.parametrize(
    ("sections", "fails"),
    [
        (hypothesis(shell("exit 1"), 1), False),
        ({"method": [shell("exit 1")]}, True),
        ({"rollbacks": [shell("exit 1") | {"tolerance": [0, 1]}]}, False),
    ],
)
def test_what_chaos_toolkit_overlooks_is_a_failure(
    settings: Settings, tmp_path: Path, sections: Step, fails: bool
) -> None:
    assert execute(settings, tmp_path, sections).verdict == ("fail" if fails else "pass")


def test_an_aborted_method_is_rolled_back_and_is_no_fault(settings: Settings, tmp_path: Path) -> None:
    with pytest.raises(ClusterError):
        execute(settings, tmp_path, {"method": [process("true", None)], "rollbacks": [shell(f"touch {tmp_path}/ran")]})
    assert (tmp_path / "ran").exists()


def test_a_missing_function_of_a_rollback_is_found_before_the_method(settings: Settings, tmp_path: Path) -> None:
    with pytest.raises(ClusterError):
        execute(settings, tmp_path, {"method": [shell(f"touch {tmp_path}/ran")], "rollbacks": [python("os.nothing")]})
    assert not {"ran", "pending"} & {path.name for path in tmp_path.iterdir()}


@pytest.mark.parametrize(("step", "rolls_back"), [(http("GET", "http://127.0.0.1:1"), False), (shell("exit 1"), True)])
def test_after_a_failed_first_hypothesis_rollbacks_run_only_if_it_could_change_something(
    settings: Settings, tmp_path: Path, step: Step, rolls_back: bool
) -> None:
    with pytest.raises(ClusterError):
        execute(settings, tmp_path, {"rollbacks": [shell(f"touch {tmp_path}/ran")], **hypothesis(step, 0)})
    assert (tmp_path / "ran").exists() == rolls_back
    assert not (tmp_path / "pending").exists()


def test_the_programs_of_the_method_are_ended_and_those_of_a_rollback_stay(settings: Settings, tmp_path: Path) -> None:
    names = ("method", "rollbacks")
    sections = {name: [shell(f"sleep 60 >/dev/null 2>&1 & echo $! > {tmp_path / name}")] for name in names}
    execute(settings, tmp_path, sections)
    ended, kept = (Process.from_pid(int((tmp_path / name).read_text())) for name in names)
    execution.finish_rollbacks(settings.open_cluster(), tmp_path / "pending")
    assert any(not ended.alive for _ in attempts(5, 0.01))
    assert kept.alive
    os.kill(kept.pid, signal.SIGKILL)


def test_a_program_is_in_the_journal_even_without_rollbacks(settings: Settings, tmp_path: Path) -> None:
    plan = runner.plan(write(tmp_path, method=[shell("true")]), replace(settings, accept_outage=True))
    assert "programs of own.json" in str(plan)
