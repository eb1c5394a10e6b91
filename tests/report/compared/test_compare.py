"""Two runs are compared fault by fault, and the comparison contains only what the runs recorded."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import msgspec
import pytest
from typer.testing import CliRunner

from evenkeel.base.result.model import (
    Check,
    Cluster,
    Experiment,
    Node,
    Phase,
    Profile,
    RequestResult,
    Run,
    State,
    Verdict,
)
from evenkeel.cli.report import app
from evenkeel.report import runs
from evenkeel.report.comparison import Comparison, compare
from evenkeel.report.terminal import comparison_text
from tests.chaos.recovery.seen_failing import recordings

AT = "2026-01-31T09:30:00.000Z"


def run(timings: str, *experiments: Experiment) -> Run:
    nodes = [Node(name="master-1", role="control-plane"), Node(name="worker-2", role="worker")]
    return Run(
        id=f"20260131T093000Z-{timings[:4]}",
        state=State.FINISHED,
        started=AT,
        cluster=Cluster(name="lab", nodes=nodes),
        profile=Profile(name="lab", values={"recovery_budget_s": 5.0}),
        timings=timings,
        experiments=list(experiments),
    )


def control_plane_power_cut(outage_s: float, takeover_s: float | None, verdict: Verdict) -> Experiment:
    message = f"another kube-scheduler leads after {takeover_s:.2f} s, budget 5 s" if takeover_s else ""
    takeover_verdict = Verdict.PASS if takeover_s is not None and takeover_s <= 5 else Verdict.FAIL
    return Experiment(
        name="master-power-cut",
        fault="F-10",
        title="A master loses power",
        verdict=verdict,
        injected=AT,
        targets=[
            RequestResult(
                name="api-write",
                kind="api-write",
                budget_s=4,
                verdict=Verdict.PASS if outage_s <= 4 else Verdict.FAIL,
                longest_outage_s=outage_s,
                error_bar_s=0.05,
            )
        ],
        checks=[
            Check(
                name="takeover",
                subject="kube-scheduler",
                verdict=takeover_verdict,
                message=message or "not seen: another kube-scheduler leads",
                seconds=takeover_s,
                budget_s=5,
            ),
            Check(name="acknowledged-writes", verdict=Verdict.PASS, message="all there"),
        ],
        phases=[
            Phase(
                kind="detected",
                at=AT,
                since_injection_s=outage_s,
                event="node-not-ready",
                node="master-1",
                what="node master-1 is not Ready",
            ),
            Phase(
                kind="acted",
                at=AT,
                since_injection_s=outage_s + 1,
                event="takeover",
                subject="kube-scheduler",
                what="kube-scheduler on master-2 took over",
            ),
        ],
    )


def compare_timings(slow: Experiment, fast: Experiment) -> Comparison:
    return compare(run("default", slow), run("fast", fast))


def test_summary_says_by_how_much_a_limit_was_missed() -> None:
    comparison = compare_timings(
        control_plane_power_cut(3.0, 16.2, Verdict.FAIL), control_plane_power_cut(2.2, 3.3, Verdict.PASS)
    )
    assert comparison_text.summary(comparison, 0) == (
        "default misses 1 of 2 limits: F-10 takeover of kube-scheduler (16.2 s, by 11.2 s)."
    )
    assert comparison_text.summary(comparison, 1) == "fast meets all of its 2 limits on durations."


def test_a_takeover_that_never_happened_misses_its_limit() -> None:
    comparison = compare_timings(
        control_plane_power_cut(3.0, None, Verdict.FAIL), control_plane_power_cut(2.2, 3.3, Verdict.PASS)
    )
    assert "F-10 takeover of kube-scheduler (not seen)" in comparison_text.summary(comparison, 0)
    [row] = [row for row in comparison.faults[0].rows if row.kind == "time"]
    assert row.durations[1].seconds == 3.3


def test_phases_are_matched_by_node_role_and_not_by_node_name() -> None:
    comparison = compare_timings(
        control_plane_power_cut(3.0, 16.2, Verdict.FAIL), control_plane_power_cut(2.2, 3.3, Verdict.PASS)
    )
    steps = {row.label: [f.seconds for f in row.durations] for row in comparison.faults[0].rows if row.kind == "step"}
    assert steps == {
        "detected: node-not-ready (control-plane)": [3.0, 2.2],
        "acted: takeover of kube-scheduler": [4.0, 3.2],
    }


def test_static_pods_of_a_component_are_matched_across_nodes() -> None:
    def killed(node: str, after: float) -> Experiment:
        pod = f"kube-apiserver-{node}"
        lost = Phase(kind="detected", at=AT, since_injection_s=after, event="pod-not-ready", what=f"{pod} is not Ready")
        restart = Check(name="restart", verdict=Verdict.PASS, message=f"the kubelet restarted {pod}", seconds=after)
        return Experiment(
            name="api-server-kill", fault="F-11", verdict=Verdict.PASS, injected=AT, phases=[lost], checks=[restart]
        )

    rows = compare_timings(killed("master-2", 6.8), killed("master-1", 5.8)).faults[0].rows
    assert {row.label: [f.seconds for f in row.durations] for row in rows} == {
        "restart": [6.8, 5.8],
        "detected: pod-not-ready": [6.8, 5.8],
    }


def test_comparison_does_not_depend_on_message_texts() -> None:
    """The comparison uses only typed fields, so pod names, proofs and titles do not affect it either."""
    slow = run("default", control_plane_power_cut(3.0, 16.2, Verdict.FAIL))
    fast = run("fast", control_plane_power_cut(2.2, 3.3, Verdict.PASS))
    assert compare(slow, reworded(fast)) == compare(slow, fast)


def reworded(original: Run) -> Run:
    """Return the run with every human-readable text replaced by one that contains misleading numbers."""
    misleading = "not seen: everything is fine after 99.9 s, budget 1 s"

    def reword(part: Any) -> Any:
        if isinstance(part, dict):
            return {
                key: misleading if key in ("message", "what", "reason") else reword(value)
                for key, value in part.items()
            }
        return [reword(value) for value in part] if isinstance(part, list) else part

    return msgspec.convert(reword(msgspec.to_builtins(original)), Run)


def test_a_run_without_events_and_components_is_compared_step_by_step() -> None:
    """What such a run has measured must not be reported as "not seen"."""
    [old] = recordings()["REC-10-default-timings"].results
    rows = compare_timings(old, control_plane_power_cut(2.2, 3.3, Verdict.PASS)).faults[0].rows
    seconds = {row.label: [duration.seconds for duration in row.durations] for row in rows}
    assert "takeover" not in seconds
    assert None not in seconds["takeover of kube-scheduler"] + seconds["acted: takeover of kube-scheduler"]
    assert None not in seconds["detected: node-not-ready (control-plane)"]


def test_the_slowest_of_several_checks_with_the_same_name_is_used() -> None:
    experiment = control_plane_power_cut(2.2, 3.3, Verdict.PASS)
    [takeover, *_] = experiment.checks
    late = msgspec.structs.replace(takeover, seconds=9.0, verdict=Verdict.FAIL)
    experiment = msgspec.structs.replace(experiment, checks=[late, takeover])
    [row] = [row for row in compare_timings(experiment, experiment).faults[0].rows if row.kind == "time"]
    assert [f.seconds for f in row.durations] == [9.0, 9.0]


def test_times_over_the_default_recovery_objective_are_listed_regardless_of_their_limit() -> None:
    comparison = compare_timings(
        control_plane_power_cut(6.0, 16.2, Verdict.FAIL), control_plane_power_cut(2.2, 3.3, Verdict.PASS)
    )
    assert {row.label for _, row in comparison.over_default_limit()} == {
        "api-write out",
        "takeover of kube-scheduler",
        "detected: node-not-ready (control-plane)",
        "acted: takeover of kube-scheduler",
    }


def test_a_fault_missing_from_one_run_is_shown_as_not_run() -> None:
    comparison = compare(run("default", control_plane_power_cut(3.0, 16.2, Verdict.FAIL)), run("fast"))
    assert comparison.faults[0].verdicts == (Verdict.FAIL, None)
    assert all(row.durations[1].missing_reason == "not run" for row in comparison.faults[0].rows)


def test_the_same_fault_twice_is_matched_in_order() -> None:
    slow = [control_plane_power_cut(1.0, 2.0, Verdict.PASS), control_plane_power_cut(3.0, 4.0, Verdict.PASS)]
    fast = [control_plane_power_cut(0.1, 0.2, Verdict.PASS), control_plane_power_cut(0.3, 0.4, Verdict.PASS)]
    comparison = compare(run("default", *slow), run("fast", *fast))
    outages = [[f.seconds for f in fault.rows[0].durations] for fault in comparison.faults]
    assert outages == [[1.0, 0.1], [3.0, 0.3]]


def test_an_experiment_without_injection_has_no_measurements() -> None:
    refused = Experiment(name="master-power-cut", fault="F-10", verdict=Verdict.UNKNOWN, reason="refused")
    comparison = compare_timings(refused, control_plane_power_cut(2.2, 3.3, Verdict.PASS))
    assert all(row.durations[0].seconds is None for row in comparison.faults[0].rows)


@pytest.fixture
def directories(tmp_path: Path) -> list[str]:
    paths = []
    for timings, experiment in (
        ("default", control_plane_power_cut(3.0, 16.2, Verdict.FAIL)),
        ("fast", control_plane_power_cut(2.2, 3.3, Verdict.PASS)),
    ):
        directory = tmp_path / timings
        directory.mkdir()
        runs.write_run(run(timings, experiment), directory)
        paths.append(str(directory))
    return paths


def test_compare_prints_a_text_table_by_default(directories: list[str]) -> None:
    result = CliRunner().invoke(app, ["compare", *directories])
    assert result.exit_code == 0, result.output
    line = next(line for line in result.output.splitlines() if line.strip().startswith("api-write out"))
    assert line.split() == ["api-write", "out", "4", "s", "3", "s", "±", "50", "ms", "2.2", "s", "±", "50", "ms"]


def test_compare_prints_missed_limits_in_bold_in_markdown(directories: list[str]) -> None:
    result = CliRunner().invoke(app, ["compare", *directories, "--output", "markdown"])
    assert "| takeover of kube-scheduler | 5 s | **16.2 s** | 3.3 s |" in result.output.replace("&#45;", "-")


def test_compare_prints_only_json_when_requested(directories: list[str]) -> None:
    result = CliRunner().invoke(app, ["compare", *directories, "-o", "json"])
    document = json.loads(result.output)
    assert document["labels"] == ["default", "fast"]
    assert document["faults"][0]["rows"][0]["figures"][0]["seconds"] == 3.0


def test_runs_without_controls_or_faults_cannot_be_compared(tmp_path: Path) -> None:
    runs.write_run(run("fast"), tmp_path)
    result = CliRunner().invoke(app, ["compare", str(tmp_path), str(tmp_path)])
    assert result.exit_code == 4
    assert "neither run has controls or faults to compare" in result.output


def test_an_unknown_format_is_refused(directories: list[str]) -> None:
    assert CliRunner().invoke(app, ["compare", *directories, "-o", "xml"]).exit_code == 4
