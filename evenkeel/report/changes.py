"""Finds the differences between two runs in failure matrix cells, the verdicts of tests, and findings.

A test is a control, a fault, a load test or a user's own test. Only a test that both runs have can be worse or better.
Findings are matched by object and field, never by message.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator
from math import inf

from msgspec import Struct

from evenkeel.base.result.cell_comparison import Direction, compare
from evenkeel.base.result.matrix import Cell, Row
from evenkeel.base.result.measurement import is_node_or_zone
from evenkeel.base.result.model import TESTS_LAYER, Change, Control, Experiment, Finding, Run, RunDiff, Verdict
from evenkeel.base.result.reasons import ReasonCode

CHANGE_KINDS = ("worse", "better", "not run before", "not run")
VERDICT_RANK = {Verdict.WAIVED: 1, Verdict.UNKNOWN: 2, Verdict.FAIL: 3}  # all other verdicts rank 0


class ControlChange(Struct, frozen=True, kw_only=True):
    """A control whose verdict changed, or that only one of the runs evaluated."""

    kind: str  # one of `CHANGE_KINDS`
    control: str
    title: str
    verdicts: tuple[Verdict | None, Verdict | None]


class FindingChange(Struct, frozen=True, kw_only=True):
    """A finding that only one of the runs has, of a control that both evaluated."""

    kind: str  # "new", "gone"
    control: str
    finding: Finding


def fault_name(experiment: Experiment) -> str:
    """Return the name of an experiment's fault, whatever it was aimed at."""
    return " ".join(filter(None, (experiment.fault, experiment.name, experiment.variant, experiment.test)))


def subject_of(experiment: Experiment) -> str:
    """Return the application that an experiment tests, with any dependencies that it takes away."""
    dependencies = sorted({outcome.dependency for outcome in experiment.dependencies})
    return " -> ".join(filter(None, (experiment.application, ", ".join(dependencies))))


def identity(experiment: Experiment) -> str:
    """Return what an experiment tests, and on which object. It lasts from run to run."""
    subject = subject_of(experiment)
    return f"{fault_name(experiment)} on {subject}" if subject else fault_name(experiment)


def _controls(run: Run) -> dict[tuple[str, str, str], Control]:
    """Return the controls that the run has reached and the user's own tests, by their id and what they cover."""
    passed = [Control(id=name, title=name, layer=TESTS_LAYER, verdict=Verdict.PASS) for name in run.passed_tests]
    return {
        (control.id, run.cluster.namespace, str(run.cluster.part or "")): control
        for control in (*passed, *run.controls)
        if control.reason_code is not ReasonCode.NOT_REACHED
    }


def _measurements(run: Run) -> dict[str, Verdict]:
    """Return the worst verdict of each fault and load test, by its identity.

    A planned fault is known by its subject, because one experiment may test several services.
    """
    results = [(str(tested.test), tested.verdict) for tested in run.plan.tested] if run.plan else []
    results += [(identity(e), e.verdict) for e in run.experiments if e.test or not (run.plan and run.plan.tested)]
    for load in run.loads:
        workload = load.target.rpartition("/")[2]  # its namespace may be temporary
        results.append((" ".join(filter(None, (load.name, load.variant, workload))), load.verdict))
    return dict(sorted(results, key=lambda result: VERDICT_RANK.get(result[1], 0)))


def _tests(run: Run) -> set[object]:
    return {*_controls(run), *_measurements(run)}


def share_tests(old_run: Run, new_run: Run) -> bool:
    """Return whether any test is in both runs."""
    return not _tests(old_run).isdisjoint(_tests(new_run))


def count_shared_controls(old_run: Run, new_run: Run) -> int:
    """Return the number of controls and of the user's own tests that are in both runs."""
    return len(_controls(old_run).keys() & _controls(new_run).keys())


def diff_runs(old_run: Run, new_run: Run) -> RunDiff:
    """Return what became worse or better in `new_run`. Tests that only one run has are only counted.

    `failed` in the result lists the controls that failed in `old_run`, whatever their verdict is now.
    """
    control_diffs = control_changes(old_run, new_run)
    before, after = _measurements(old_run), _measurements(new_run)
    test_diffs = {name: _verdict_change(before[name], after[name]) for name in sorted(before.keys() & after.keys())}
    old_tests, new_tests = _tests(old_run), _tests(new_run)
    return RunDiff(
        run=old_run.id,
        started=old_run.started,
        matrix_changes=list(matrix_changes(old_run, new_run)),
        worse=[change.control for change in control_diffs if change.kind == "worse"],
        better=[change.control for change in control_diffs if change.kind == "better"],
        failed=[
            old.id
            for old, new in _control_pairs(old_run, new_run)
            if old and new and old.verdict is Verdict.FAIL and old.layer != TESTS_LAYER
        ],
        worse_tests=[name for name, kind in test_diffs.items() if kind == "worse"],
        better_tests=[name for name, kind in test_diffs.items() if kind == "better"],
        shared=len(old_tests & new_tests),
        unshared=len(old_tests ^ new_tests),
    )


def matrix_changes(old_run: Run, new_run: Run) -> Iterator[Change]:
    """Yield the changed cells of services that are in both runs.

    A different duration alone is not a change, because estimates vary slightly from run to run. Like is compared
    with like: estimates with estimates, and measurements of the same target by whether they exceed their limit.
    """
    old_rows = {row.name: row for row in _rows(old_run)}
    for row in _rows(new_run):
        before = old_rows.get(row.name)
        if before is None:
            continue
        if bool(row.down_reason) != bool(before.down_reason):
            yield Change(service=row.name, worse=bool(row.down_reason))
            continue
        old_cells = {cell.scenario: cell for cell in before.cells}
        for cell in row.cells:
            if cell.scenario in old_cells and (direction := _direction(old_cells[cell.scenario], cell)):
                yield Change(service=row.name, scenario=cell.scenario, worse=direction is not Direction.BETTER)


def _rows(run: Run) -> list[Row]:
    return run.matrix.rows if run.matrix is not None else []


def _direction(before: Cell, after: Cell) -> Direction | None:
    """Return whether a cell became worse, better or unknown, or None if it did not change.

    If both runs measured the same failure and only one exceeded the limit, that decides. Otherwise the estimates are
    compared, whatever their durations, unless only one of them comes from a rehearsal.
    """
    if _measured_alike(before, after) and before.exceeds_limit != after.exceeds_limit:
        return Direction.WORSE if after.exceeds_limit else Direction.BETTER
    old, new = before.estimate, after.estimate
    return compare(old, new, tolerance=inf) if old.basis is new.basis else None


def _measured_alike(before: Cell, after: Cell) -> bool:
    """Return whether both cells are measurements of the same failure.

    Faults on different nodes or zones are different failures, as when a fault follows a leader that has moved. Pods are
    not told apart, because their names change from run to run.
    """
    if before.measured is None or after.measured is None:
        return False
    return before.worst_case_target == after.worst_case_target or not is_node_or_zone(after.worst_case_target)


def control_changes(old_run: Run, new_run: Run) -> list[ControlChange]:
    """Return the controls that changed, appeared or disappeared, in run order."""
    changes = []
    for before, after in _control_pairs(old_run, new_run):
        control = after or before
        if control is not None and (kind := _change_kind(before, after)):
            verdicts = before.verdict if before else None, after.verdict if after else None
            changes.append(ControlChange(kind=kind, control=control.id, title=control.title, verdicts=verdicts))
    return changes


def finding_changes(old_run: Run, new_run: Run) -> list[FindingChange]:
    """Return the findings that appeared or disappeared, except for controls that are unknown in either run."""
    changes = []
    for before, after in _control_pairs(old_run, new_run):
        if before is None or after is None or Verdict.UNKNOWN in (before.verdict, after.verdict):
            continue
        for kind, present_in, absent_from in (("new", after, before), ("gone", before, after)):
            changes += [
                FindingChange(kind=kind, control=after.id, finding=finding)
                for finding in _unmatched(present_in.findings, absent_from.findings)
            ]
    return changes


def _control_pairs(old_run: Run, new_run: Run) -> Iterator[tuple[Control | None, Control | None]]:
    before, after = _controls(old_run), _controls(new_run)
    return ((before.get(key), after.get(key)) for key in before | after)


def _change_kind(before: Control | None, after: Control | None) -> str:
    if before is None or after is None:
        return "not run before" if before is None else "not run"
    return _verdict_change(before.verdict, after.verdict)


def _verdict_change(before: Verdict, after: Verdict) -> str:
    """Return "worse", "better" or an empty string. Becoming unknown is worse, even after a failure."""
    old_rank = VERDICT_RANK.get(before, 0)
    new_rank = VERDICT_RANK.get(after, 0)
    if old_rank == new_rank:
        return ""
    return "worse" if new_rank > old_rank or after is Verdict.UNKNOWN else "better"


def _unmatched(findings: Iterable[Finding], others: Iterable[Finding]) -> Iterator[Finding]:
    """Yield the findings without a counterpart in `others`. One field may have several findings."""
    remaining = Counter((finding.object, finding.field_key) for finding in others)
    for finding in findings:
        key = finding.object, finding.field_key
        remaining[key] -= 1
        if remaining[key] < 0:
            yield finding
