"""`evenkeel report judge` judges faults that were recorded on the lab again, without a cluster."""

from __future__ import annotations

import gzip
import json
from collections.abc import Callable
from pathlib import Path

import msgspec
import pytest
from typer.testing import CliRunner

from evenkeel.base.result.model import Control, Run, State, Summary
from evenkeel.base.result.plan import PlanResult, WeaknessKind
from evenkeel.base.result.verdict import decide
from evenkeel.chaos.clients.outages import Outage
from evenkeel.chaos.history import history_file
from evenkeel.chaos.load import judge as load_judge
from evenkeel.chaos.load.recording import CPU_WAIT, LoadRecording
from evenkeel.chaos.prove.judge import advice, control_group
from evenkeel.chaos.replay import replay
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Result, Verdict
from evenkeel.cli import report
from evenkeel.report import runs
from tests.chaos.replay.record import CASES, RECORDERS, unpack
from tests.lab.incidents import CAUSES, IN_BOTH_VARIANTS
from tests.lab.incidents.proving import Proof


@pytest.fixture
def directory(tmp_path: Path) -> Path:
    """The recording, as the directory of a run."""
    unpack("faults", tmp_path / "run")
    return tmp_path / "run"


@pytest.fixture
def pod_kill(directory: Path) -> Path:
    """The history of the pod kill, which is then the only fault of the run."""
    run = runs.read_run(directory / runs.RUN_FILE)
    [fault] = run.experiments = [fault for fault in run.experiments if fault.name == "pod-kill"]
    runs.write_run(run, directory)
    return directory / str(fault.history)


def findings(result: Result) -> object:
    outages = {request.name: (request.verdict, request.failed, request.affected_s) for request in result.targets}
    checks = {
        (check.name, check.subject, check.verdict, check.seconds) for check in result.checks if check.affects_verdict
    }
    metrics = {seen.name: (seen.verdict, seen.recovered_s) for seen in result.corroboration.observations}
    return result.verdict, outages, checks, metrics


def outcome(run: Run) -> object:
    plan = run.plan or PlanResult()
    loads = [(load.verdict, [(figure.name, figure.verdict) for figure in load.metrics]) for load in run.loads]
    weaknesses = [[found.key for found in group] for group in (plan.weaknesses, plan.unconfirmed)]
    omissions = {(untested.test, untested.omission) for untested in plan.untested}
    tested = [(each.test, each.at, each.verdict, each.revision) for each in plan.tested]
    return list(map(findings, run.experiments)), loads, weaknesses, tested, omissions


def judge(directory: Path, policy: str = "") -> tuple[int, list[Verdict]]:
    """Return the exit code and the verdicts."""
    (file := directory.with_name("policy.yaml")).write_text(policy)
    done = CliRunner().invoke(
        report.app, ["judge", str(directory), "-ojson", *([f"--policy={file}"] if policy else [])]
    )
    return done.exit_code, [result.verdict for result in msgspec.json.decode(done.stdout or "[]", type=list[Result])]


@pytest.mark.parametrize("name", RECORDERS)
def test_the_recordings_give_the_results_of_their_live_runs(name: str, tmp_path: Path) -> None:
    live = unpack(name, tmp_path)
    assert live.experiments or live.loads
    assert outcome(replay(live, tmp_path)) == outcome(live)
    scenario, _, variant = name.partition("-")
    cases = CASES.get(scenario, ())
    expected = {CAUSES[case] for case in cases if variant == "broken"}
    expected |= {IN_BOTH_VARIANTS[case] for case in cases if case in IN_BOTH_VARIANTS}
    assert Proof(0, "", live, live.plan or PlanResult()).confirmed.keys() == expected


@pytest.mark.parametrize(
    ("name", "owner", "attribute", "broken"),
    [
        ("faults", Outage, "exceeds", lambda outage, limit_s: outage.proven_s >= limit_s),
        ("dependency-broken", advice, "started_without", lambda *_: []),
        ("overloaded", control_group, "overload", lambda *_: ""),
    ],
)
def test_a_broken_check_fails_the_replay(
    name: str, owner: object, attribute: str, broken: object, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    live = unpack(name, tmp_path)
    monkeypatch.setattr(owner, attribute, broken)
    assert outcome(replay(live, tmp_path)) != outcome(live)


def test_new_waivers_accept_the_recorded_weaknesses(tmp_path: Path) -> None:
    live = unpack("dependency-broken", tmp_path / "run")
    kinds = {found.kind.value for found in (live.plan or PlanResult()).weaknesses}
    waivers = [{"control": kind, "justification": "known", "owner": "us", "expires": "2999-01-01"} for kind in kinds]
    code, verdicts = judge(tmp_path / "run", json.dumps({"waivers": waivers}))
    assert (code, Verdict.WAIVED in verdicts, FAIL in verdicts) == (0, True, False)


def test_a_lower_limit_applies_to_the_faults_of_a_plan(tmp_path: Path) -> None:
    live = unpack("rollout-fixed", tmp_path / "run")
    (policy := tmp_path / "policy.yaml").write_text("tiers: {gold: {match: [incidents/c04-*], max_outage: 0s}}")
    plan = replay(live, tmp_path / "run", policy).plan or PlanResult()
    assert WeaknessKind.LIMIT_EXCEEDED in [found.kind for found in (*plan.weaknesses, *plan.unconfirmed)]


@pytest.mark.parametrize(
    ("policy", "code", "verdict"),
    [
        ("", 0, PASS),
        ("budgets: {F-01: {replacement-ready: 60}}", 0, PASS),
        ("budgets: {F-01: {replacement-ready: 0.1}}", 1, FAIL),
        ("objectives: [{name: new, query: up, min: 1}]", 5, UNKNOWN),
        ("probes: {reference/web: [{path: /cart}]}", 5, UNKNOWN),
        ("stop: {outage_s: 0.01}", 5, UNKNOWN),
        ("traffic: {timeout_s: 0.1}", 5, UNKNOWN),
        ("corroboration: {errors: [{name: new, failed: a, all: b}]}", 5, UNKNOWN),
    ],
)
def test_another_policy_decides_only_what_was_recorded(
    pod_kill: Path, policy: str, code: int, verdict: Verdict
) -> None:
    assert judge(pod_kill.parent, policy) == (code, [verdict])


@pytest.mark.parametrize(
    ("policy", "name", "misspelled"),
    [
        ("budgets: {F-01: {api-read: 9}}", "api-read", "api-raed"),
        ("budgets: {F-01: {api-read: 9}}", "F-01", "F-1"),
        ("tiers: {gold: {match: [reference/web], max_outage: 7s}}", "web", "wbe"),
    ],
)
def test_a_new_limit_that_applies_to_nothing_does_not_pass(
    pod_kill: Path, policy: str, name: str, misspelled: str
) -> None:
    assert judge(pod_kill.parent, policy) == (0, [PASS])
    assert judge(pod_kill.parent, policy.replace(name, misspelled)) == (5, [PASS, UNKNOWN])


@pytest.mark.parametrize(
    ("name", "policy"),
    [
        ("autoscaling", "budgets: {F-01: {replacement-ready: 0.01}}"),
        ("dependency-fixed", "tiers: {critical: {match: ['*/*']}}"),
        ("dependency-fixed", "recovery_budget_s: 0.001"),
    ],
)
def test_a_lower_limit_is_not_met_by_a_run_that_it_does_not_limit(name: str, policy: str, tmp_path: Path) -> None:
    unpack(name, tmp_path / "run")
    assert judge(tmp_path / "run", "extends: lab")[0] == 0
    assert judge(tmp_path / "run", policy)[0] == 5


def test_a_new_tier_applies_to_the_recorded_requests(directory: Path, tmp_path: Path) -> None:
    (policy := tmp_path / "policy.yaml").write_text("tiers: {gold: {match: [reference/web], max_outage: 7s}}")
    for result in replay(runs.read_run(directory / runs.RUN_FILE), directory, policy).experiments:
        assert {request.budget_s for request in result.targets if request.kind == "app"} == {7}


def edited(old: bytes, new: bytes) -> Callable[[bytes], bytes]:
    return lambda content: gzip.compress(gzip.decompress(content).replace(old, new))


DAMAGE: dict[str, Callable[[bytes], bytes]] = {
    "empty": lambda _: b"",
    "cut in half": lambda content: content[: len(content) // 2],
    "last byte missing": lambda content: content[:-1],
    "one bit flipped": lambda content: content[:999] + bytes([content[999] ^ 1]) + content[1000:],
    "nested too deeply": lambda _: gzip.compress(b"[" * 100_000),
    "of another fault": edited(b'"name":"pod-kill"', b'"name":"node-drain"'),
    "with an impossible clock": edited(b'"offset_s":', b'"offset_s":1e18,"was":'),
    "of another version": edited(b"history/v1", b"history/v99"),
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
        ("summary", Summary(exit_code=5)),
        ("experiments", []),
    ],
)
def test_a_run_does_not_pass_by_the_part_that_has_a_history(pod_kill: Path, field: str, value: object) -> None:
    run = runs.read_run(pod_kill.with_name(runs.RUN_FILE))
    runs.write_run(msgspec.structs.replace(run, **{field: value}), pod_kill.parent)
    assert judge(pod_kill.parent, "extends: lab")[0] == 5


def test_a_load_test_without_a_verdict_has_the_same_exit_code_live_and_replayed(tmp_path: Path) -> None:
    live = unpack("autoscaling", tmp_path / "run")
    assert judge(tmp_path / "run", "objectives: [{name: new, query: up, min: 1}]") == (5, [UNKNOWN])
    live.loads[0].verdict = UNKNOWN
    assert decide(live, 0).exit_code == 5


@pytest.mark.parametrize(("cpu_wait", "verdict"), [(0.5, "fail"), (0.95, "unknown")])
def test_a_load_that_saturates_the_nodes_machine_blames_no_service(
    tmp_path: Path, cpu_wait: float, verdict: str
) -> None:
    [load] = unpack("autoscaling", tmp_path).loads
    history = history_file.load(tmp_path / str(load.history), LoadRecording)
    history.section.values[CPU_WAIT] = cpu_wait
    assert load_judge.judge(history, history.policy).verdict == "pass"
    for second in history.section.tracks[0].seconds:
        second.failed += 1
    assert load_judge.judge(history, history.policy).verdict == verdict
