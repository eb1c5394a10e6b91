"""Adds to the results of a run on kind whether the environment started, and which services were not tested."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence

from msgspec.structs import replace

from evenkeel.base.result.coverage import CoverageGap
from evenkeel.base.result.matrix import Cell, Effect, Matrix, Scenario
from evenkeel.base.result.model import ENVIRONMENT_LAYER, Control, Doubt, Run, Verdict
from evenkeel.base.result.plan import PlanResult
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.checks import early_eviction
from evenkeel.kube.clusters.kind.startup import Obstacle
from evenkeel.model.impact.coverage import with_gap_rows


def start_control(obstacles: Sequence[Obstacle]) -> Control:
    """Return the result of the installation, as a control so that every format of the report has it."""
    subjects = list(dict.fromkeys(obstacle.subject for obstacle in obstacles))
    return Control(
        id="install",
        title="The environment starts on kind",
        layer=ENVIRONMENT_LAYER,
        severity="high",
        verdict=Verdict.UNKNOWN if obstacles else Verdict.PASS,
        reason=f"not started: {join_truncated(subjects)}" if obstacles else "",
        doubts=[Doubt(object=obstacle.subject, message=obstacle.explanation) for obstacle in obstacles],
    )


def _coverage_control(plan: PlanResult, declared: Collection[str]) -> Control:
    """Return a control that passes if a fault has tested every service, and is `unknown` otherwise.

    Like a gap in an audit, an untested service thus prevents a pass, but fails only a strict run.
    """
    # On kind, a control-plane node runs no pod of the application.
    tested = {test.test.service for test in plan.tested if test.test.scenario is not Scenario.CONTROL_PLANE}
    left_out = dict.fromkeys(declared, "it is declared, but does not run on kind under this name")
    left_out |= {untested.test.service: untested.reason for untested in plan.untested}
    reasons = {name: reason for name, reason in left_out.items() if name not in tested}
    return Control(
        id="prove",
        title="A fault has tested every service",
        layer=ENVIRONMENT_LAYER,
        verdict=Verdict.UNKNOWN if reasons else Verdict.PASS,
        reason=f"no fault has tested {join_truncated(list(reasons))}" if reasons else "",
        doubts=[Doubt(object=name, message=reason) for name, reason in reasons.items()],
    )


def mark_untestable(run: Run, reasons: Mapping[Scenario, str]) -> None:
    """Show the scenarios for which the cluster was too small as unknown. Their estimates describe only that cluster.

    Only a strict run has asked for every scenario, and so gets a control that is unknown.
    """
    if not reasons:
        return
    run.controls.append(
        Control(
            id="size",
            title="The cluster has the nodes for every scenario",
            layer=ENVIRONMENT_LAYER,
            verdict=Verdict.UNKNOWN if run.strict else Verdict.NOT_APPLICABLE,
            reason=f"not tested: {', '.join(scenario.label for scenario in reasons)}",
            doubts=[Doubt(object=scenario.label, message=reason) for scenario, reason in reasons.items()],
        )
    )
    unknown = {
        scenario: Cell(scenario=scenario, effect=Effect.UNKNOWN, reason=reason) for scenario, reason in reasons.items()
    }
    if run.matrix is not None:
        rows = [replace(row, cells=[unknown.get(cell.scenario, cell) for cell in row.cells]) for row in run.matrix.rows]
        run.matrix = replace(run.matrix, rows=rows)


def eviction_notes(run: Run) -> list[str]:
    """Return a sentence for each fault that has skipped a part of the five-minute wait for an eviction."""
    return [
        f"In {experiment.name}, all requests succeeded again, so {check.message}."
        for experiment in run.experiments
        for check in experiment.checks
        if check.name == early_eviction.CHECK_NAME
    ]


def has_own_result(run: Run) -> bool:
    """Return whether a run of only the user's tests has a result, and no control of theirs is `unknown`."""
    verdicts = {control.verdict for control in run.controls if control.layer != ENVIRONMENT_LAYER}
    return Verdict.UNKNOWN not in verdicts and bool(verdicts or run.passed_tests)


def complete(run: Run, obstacles: Sequence[Obstacle], notes: Sequence[str], declared: Collection[str] = ()) -> None:
    """Add the notes and the coverage control to the run, and mark the workloads that did not start as unknown.

    `obstacles` say which workloads did not start, and why. `declared` are the names of the services that the audit
    found in the manifests.
    """
    plan = run.plan or PlanResult()
    run.plan = replace(plan, notes=[*notes, *plan.notes])
    run.controls += [_coverage_control(plan, declared)] if plan.tested else []
    matrix = run.matrix or Matrix()
    unstarted = {obstacle.subject for obstacle in obstacles}
    # Shared rows, such as the API and DNS, are dropped too, because they describe kind and not the real cluster.
    rows = [row for row in matrix.rows if unstarted.isdisjoint(row.workloads) and not row.shared]
    gaps = [CoverageGap(name=obstacle.subject, reason=obstacle.explanation) for obstacle in obstacles]
    matrix = with_gap_rows(replace(matrix, rows=rows), gaps)
    # For a row marked as a `gap`, reports look for the reason in the coverage of an audit. Clear the mark, so that they
    # show the reason in the row's cells.
    run.matrix = replace(matrix, rows=[replace(row, gap=False) for row in matrix.rows])


def missing_scenarios(planned: PlanResult, required: Collection[Scenario]) -> list[str]:
    """Return a problem for each of the `required` scenarios that no fault has tested."""
    tested = {test.test.scenario for test in planned.tested}
    return [f"no fault has tested the scenario {scenario.label}" for scenario in required if scenario not in tested]
