"""The summary for the terminal fits one screen, and counts what it leaves out."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from evenkeel.base.result.matrix import Cell, Effect, Row, Scenario
from evenkeel.base.result.model import RECOVERY_CHECK, Check, Run, Verdict
from evenkeel.base.result.probe_summary import REACHABLE_ONLY
from evenkeel.report.terminal import short_text, text


def words(output: str) -> str:
    return " ".join(output.split())


def test_a_large_run_with_faults_and_load_tests_fits_one_screen(example) -> None:
    run: Run = example(findings=10_000)
    assert run.matrix is not None
    rows = [replace(row, name=f"{row.name}-{n}", owner=f"team-{n}") for n in range(200) for row in run.matrix.rows[:3]]
    unknown = [Cell(scenario=Scenario.POD, effect=Effect.UNKNOWN, reason="not rendered")]
    run.matrix = replace(run.matrix, rows=[*rows, *(Row(name=f"chart {n}", gap=True, cells=unknown) for n in range(7))])
    run.experiments = run.experiments * 10
    output = short_text.render([run], width=80)
    assert len(output.splitlines()) <= short_text.MAX_LINES
    assert max(map(len, output.splitlines())) <= 80
    for phrase in ("7 not evaluated)", "Measured (", "Prometheus confirms", "Fix first", "SYS-17", "Next: ", "FAIL "):
        assert phrase in output


def test_what_was_probed_is_said_once(run: Run) -> None:
    request = replace(run.experiments[0].targets[0], kind="app", probe="GET /healthz", requests=9, functional=False)
    run.experiments = [replace(run.experiments[0], targets=[request], application="Deployment shop/web")] * 35
    for output in (short_text.render([run]), text.render(run)):
        assert words(output).count(REACHABLE_ONLY) == 1


def test_prometheus_does_not_confirm_a_fault_that_it_contradicts(run: Run) -> None:
    [fault] = [experiment for experiment in run.experiments if experiment.corroboration.observations]
    run.experiments = [fault]
    fault.checks = [Check(name=RECOVERY_CHECK, verdict=Verdict.NOT_APPLICABLE)]
    assert "from 0 of 1 fault. It lacks the series for 1" in words(short_text.render([run]))
    fault.checks = [Check(name=RECOVERY_CHECK, verdict=Verdict.PASS)]
    assert "from 1 of 1 fault." in words(short_text.render([run]))
    observations = fault.corroboration.observations
    observations.append(replace(observations[0], verdict=Verdict.FAIL))
    assert f"from 0 of 1 fault, and disagrees about {fault.fault}." in words(short_text.render([run]))


def test_a_shared_component_that_is_down_is_among_the_worst_rows(run: Run) -> None:
    assert run.matrix is not None
    rows = [replace(row, name=f"{row.name}-{n}") for n in range(50) for row in run.matrix.rows if not row.shared]
    run.matrix = replace(run.matrix, rows=[*rows, Row(name="DNS", shared=True, down_reason="no pod answers")])
    assert "DNS DOWN: no pod answers" in words(short_text.render([run], width=80))


def test_names_cannot_emit_terminal_escape_sequences(hostile: Run) -> None:
    assert not {"\x1b", "\u202e"} & set(short_text.render([hostile]))


@pytest.mark.parametrize(("control_id", "is_suggested"), [("APP-01", True), ("APP-901", False)])
def test_explain_is_suggested_only_for_a_built_in_control(example, control_id: str, is_suggested: bool) -> None:
    run: Run = example()
    failed = next(control for control in run.controls if control.verdict == "fail")
    run.controls = [replace(failed, id=control_id)]
    assert (f"evenkeel explain {control_id}" in short_text.render([run], width=80)) == is_suggested
