"""`evenkeel report judge` judges faults that were recorded on the lab again, without a cluster."""

from __future__ import annotations

import gzip
import shutil
from collections.abc import Callable
from pathlib import Path

import msgspec
import pytest
from typer.testing import CliRunner

from evenkeel.base.result.model import Control, State
from evenkeel.base.result.plan import PlanResult
from evenkeel.chaos.clients.outages import Outage
from evenkeel.chaos.experiment.conclusion import history_file
from evenkeel.chaos.experiment.replay import replay
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Result, Verdict
from evenkeel.cli import report
from evenkeel.report import runs
from tests.chaos.replay.record import PACKED_RUN, RECORDING


@pytest.fixture
def directory(tmp_path: Path) -> Path:
    """The recording, as the directory of a run."""
    copy = shutil.copytree(RECORDING, tmp_path / "run")
    (copy / runs.RUN_FILE).write_bytes(gzip.decompress((copy / PACKED_RUN).read_bytes()))
    return copy


@pytest.fixture
def pod_kill(directory: Path) -> Path:
    """The history of the pod kill, which is then the only fault of the run."""
    run = runs.read_run(directory / runs.RUN_FILE)
    [fault] = run.experiments = [fault for fault in run.experiments if fault.name == "pod-kill"]
    runs.write_run(run, directory)
    return directory / str(fault.history)


def findings(result: Result) -> object:
    outages = {target.name: (target.verdict, target.failed, target.affected_s) for target in result.targets}
    checks = {
        (check.name, check.subject, check.verdict, check.seconds) for check in result.checks if check.affects_verdict
    }
    metrics = {seen.name: (seen.verdict, seen.recovered_s) for seen in result.corroboration.observations}
    return result.verdict, outages, checks, metrics


def live_and_replayed(directory: Path) -> tuple[list[object], list[object]]:
    run = runs.read_run(directory / runs.RUN_FILE)
    return list(map(findings, run.experiments)), list(map(findings, replay(run, directory)))


def judge(directory: Path, policy: str = "") -> tuple[int, list[Verdict]]:
    """Return the exit code and the verdicts."""
    (file := directory.with_name("policy.yaml")).write_text(policy)
    done = CliRunner().invoke(
        report.app, ["judge", str(directory), "-ojson", *([f"--policy={file}"] if policy else [])]
    )
    return done.exit_code, [result.verdict for result in msgspec.json.decode(done.stdout or "[]", type=list[Result])]


def test_the_recordings_give_the_results_of_their_live_run(directory: Path) -> None:
    live, replayed = live_and_replayed(directory)
    assert len(live) >= 3
    assert replayed == live


def test_a_broken_check_fails_the_replay(directory: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Outage, "exceeds", lambda outage, limit_s: outage.proven_s >= limit_s)
    live, replayed = live_and_replayed(directory)
    assert replayed != live


@pytest.mark.parametrize(
    ("policy", "code", "verdict"),
    [
        ("", 0, PASS),
        ("budgets: {F-01: {replacement-ready: 60}}", 0, PASS),
        ("budgets: {F-01: {replacement-ready: 0.1}}", 1, FAIL),
        ("objectives: [{name: new, query: up, min: 1}]", 5, UNKNOWN),
        ("corroboration: {errors: [{name: new, failed: a, all: b}]}", 5, UNKNOWN),
    ],
)
def test_another_policy_decides_only_what_was_recorded(
    pod_kill: Path, policy: str, code: int, verdict: Verdict
) -> None:
    assert judge(pod_kill.parent, policy) == (code, [verdict])


def test_a_new_tier_applies_to_the_recorded_requests(directory: Path, tmp_path: Path) -> None:
    (policy := tmp_path / "policy.yaml").write_text("tiers: {gold: {match: [reference/web], max_outage: 7s}}")
    for result in replay(runs.read_run(directory / runs.RUN_FILE), directory, policy):
        assert {target.budget_s for target in result.targets if target.kind == "app"} == {7}


def edited(old: bytes, new: bytes) -> Callable[[bytes], bytes]:
    return lambda content: gzip.compress(gzip.decompress(content).replace(old, new))


DAMAGE: dict[str, Callable[[bytes], bytes]] = {
    "empty": lambda _: b"",
    "cut in half": lambda content: content[: len(content) // 2],
    "last byte missing": lambda content: content[:-1],
    "one bit flipped": lambda content: content[:999] + bytes([content[999] ^ 1]) + content[1000:],
    "nested too deeply": lambda _: gzip.compress(b"[" * 100_000),
    "of another fault": lambda _: next(RECORDING.glob("node-*")).read_bytes(),
    "of another version": edited(b"history/v1", b"history/v2"),
    "without the calls of a target": edited(b'"api-read":[', b'"other":['),
}


@pytest.mark.parametrize("damage", DAMAGE.values(), ids=DAMAGE)
def test_a_damaged_history_is_invalid_input(pod_kill: Path, damage: Callable[[bytes], bytes]) -> None:
    pod_kill.write_bytes(damage(pod_kill.read_bytes()))
    assert judge(pod_kill.parent) == (4, [])


def test_the_size_of_a_history_is_bounded(pod_kill: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    history = history_file.load(pod_kill)
    monkeypatch.setattr(history_file, "MAX_MIB", 0)
    assert judge(pod_kill.parent) == (4, [])
    with pytest.raises(history_file.HistoryError):
        history_file.save(history, pod_kill)


@pytest.mark.parametrize(
    ("field", "value"),
    [
        ("state", State.RUNNING),
        ("plan", PlanResult()),
        ("controls", [Control(id="REC-01", title="", verdict=FAIL)]),
        ("experiments", []),
    ],
)
def test_a_run_does_not_pass_by_the_part_that_has_a_history(pod_kill: Path, field: str, value: object) -> None:
    run = runs.read_run(pod_kill.with_name(runs.RUN_FILE))
    runs.write_run(msgspec.structs.replace(run, **{field: value}), pod_kill.parent)
    assert judge(pod_kill.parent)[0] == 5
