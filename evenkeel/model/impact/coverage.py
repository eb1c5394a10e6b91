"""Counts the workloads that an audit of files evaluated, and adds a row of unknown cells for each gap in the input."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress

from msgspec.structs import replace

from evenkeel.base.profile import Profile
from evenkeel.base.result.coverage import Coverage, CoverageGap
from evenkeel.base.result.matrix import Cell, Effect, Matrix, Row, Scenario
from evenkeel.base.result.reasons import ReasonCode
from evenkeel.base.wording import relative_path
from evenkeel.kube.decode import Problem
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.kube.snapshot.views.workloads import Workloads, all_workloads, is_hook
from evenkeel.model.simulation.builders.custom_resources import with_operands
from evenkeel.model.simulation.builders.inferred_workloads import with_inferred_workloads

UNREADABLE = "could not be read; correct the error that is reported for it"
_DEFAULT_SCENARIOS = (Scenario.POD, Scenario.NODE, Scenario.ZONE, Scenario.DRAIN, Scenario.ROLLOUT)


def measure_coverage(
    snapshot: Snapshot,
    profile: Profile,
    matrix: Matrix,
    problems: Sequence[Problem],
    selects: Callable[[str], bool] | None = None,
) -> Coverage:
    """Return how many workloads the `matrix` evaluated, and which parts of the input it could not evaluate.

    The gaps are those of the snapshot and one for each of the `problems`. `selects` is called with the reference of a
    workload that has no row, and returns whether to count it. By default, every workload is counted.
    """
    service_rows = [row for row in matrix.rows if not row.shared]  # not the API, the controllers or DNS
    with_rows = {name for row in service_rows for name in row.workloads}
    workloads = set(filter(selects, _workload_references(snapshot, profile))) | with_rows
    unknown = {name for row in service_rows if _is_unknown(row) for name in row.workloads}
    gaps = [replace(gap, file=relative_path(gap.file)) for gap in snapshot.gaps]
    reported_locations = {(gap.file, gap.line) for gap in gaps if gap.invalid}
    gaps += [_problem_gap(problem) for problem in problems if (problem.file, problem.line) not in reported_locations]
    return Coverage(
        workloads=len(workloads) or len(service_rows),
        unknown_workloads=len(workloads if matrix.estimate_failed else unknown),
        scaled_to_zero=_count_scaled_to_zero(snapshot, profile, selects),
        chart_defaults=len(workloads & snapshot.chart_defaults),
        out_of_scope=_count_out_of_scope(snapshot, profile),
        gaps=list(dict.fromkeys(gaps)),
    )


def with_gap_rows(matrix: Matrix, gaps: Sequence[CoverageGap]) -> Matrix:
    """Return the matrix with a row of unknown cells for each gap, a part of the input that was not evaluated.

    Gaps with the same name share one row, which shows the reason of the first.
    """
    scenarios = {cell.scenario for row in matrix.rows for cell in row.cells} or set(_DEFAULT_SCENARIOS)
    columns = [scenario for scenario in Scenario if scenario in scenarios]
    gap_rows: dict[str, Row] = {}
    for gap in gaps:
        cells = [
            Cell(
                scenario=scenario,
                effect=Effect.UNKNOWN,
                reason=gap.reason,
                reason_code=gap.reason_code or ReasonCode.UNREADABLE,
            )
            for scenario in columns
        ]
        row = Row(name=gap.name, backend_summary="not evaluated", probed_as="", gap=True, cells=cells)
        gap_rows.setdefault(gap.name, row)
    # A custom resource that installs something may have both a gap and a row of unknown cells. The gap explains more.
    evaluated = [row for row in matrix.rows if not (_is_unknown(row) and gap_rows.keys() & set(row.workloads))]
    return replace(matrix, rows=[*evaluated, *gap_rows.values()])


def _workload_references(snapshot: Snapshot, profile: Profile) -> set[str]:
    """Return the references of the workloads in scope, and of the Pods that have no owner and are not hooks."""
    references: set[str] = set()
    view = Workloads(snapshot, profile)
    with suppress(Unreadable):
        references |= {workload.reference for workload in view.all()}
        references |= {
            pod.reference for pod in view.list_objects(Pod) if not pod.metadata.owner_references and not is_hook(pod)
        }
    return references


def _count_scaled_to_zero(snapshot: Snapshot, profile: Profile, selects: Callable[[str], bool] | None) -> int:
    """Count the workloads in scope that run no pod until someone scales them up."""
    try:
        workloads = Workloads(snapshot.derive(with_operands), profile).replicated()
        stopped = [
            workload.reference for workload in workloads if workload.scaled_to_zero and not workload.is_started_by_keda
        ]
        return len(list(filter(selects, stopped)))
    except Unreadable:
        return 0


def _count_out_of_scope(snapshot: Snapshot, profile: Profile) -> int:
    try:
        workloads = snapshot.derive(with_inferred_workloads).derive(all_workloads)
    except Unreadable:
        return 0
    return sum(not profile.in_scope(workload.namespace) for workload in workloads)


def _is_unknown(row: Row) -> bool:
    return bool(row.cells) and all(cell.effect is Effect.UNKNOWN for cell in row.cells)


def _problem_gap(problem: Problem) -> CoverageGap:
    location = f"{problem.file}:{problem.line}" if problem.line else problem.file
    return CoverageGap(name=location or problem.reference, reason=UNREADABLE, file=problem.file, line=problem.line)
