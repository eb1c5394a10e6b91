"""Builds the list of what to fix first from the remedies of the failing cells of the failure matrix.

The remedies are ranked by how much they would reduce the outages of entry points, which are the services that clients
outside the cluster reach. A cell fails if it exceeds its limit and no waiver covers it.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import NamedTuple

from msgspec.structs import replace

from evenkeel.base.result.matrix import Cause, Cell, Row, Scenario, Strength
from evenkeel.base.result.model import Control, Run, Verdict
from evenkeel.base.wording import join_truncated
from evenkeel.report.matrix import format_names
from evenkeel.report.wording import count


class FailingCell(NamedTuple):
    """A cell that fails, with the entry points whose requests fail with it."""

    cell: Cell
    entry_points: set[str]

    @property
    def cause(self) -> Cause:
        """The root cause."""
        return self.cell.causes[0]


@dataclass(frozen=True)
class Fix:
    """A remedy, with the cells whose root cause it removes and the ids of the failed controls that ask for it."""

    remedy: str
    cells: Sequence[FailingCell]
    controls: Sequence[str]
    environments: Sequence[str] = ()  # those that need it, if the report is about several

    @cached_property
    def objects(self) -> list[str]:
        """The objects that need the remedy, those that save the most first."""
        by_object = defaultdict(list)
        for failing in self.cells:
            by_object[failing.cause.object].append(failing)
        return sorted(by_object, key=lambda name: _savings(by_object[name]), reverse=True)

    @property
    def patchable_objects(self) -> set[str]:
        """The objects for which the report has a patch."""
        return {failing.cause.object for failing in self.cells if failing.cause.patch}

    @cached_property
    def entry_points(self) -> set[str]:
        """The entry points whose requests it saves."""
        return {name for failing in self.cells for name in failing.entry_points}

    @property
    def cleared(self) -> int:
        """The number of its cells that were within their limit when the patches were applied."""
        return sum(is_cleared(failing.cell) for failing in self.cells)

    @property
    def outcome(self) -> str:
        """A sentence on how many failing cells this fix is estimated to clear, and together with which other remedies.

        It is empty if the fix was not estimated for any cell.
        """
        estimates = [failing.cell.fix for failing in self.cells if failing.cell.fix is not None]
        if not estimates:
            return ""
        other_remedies = [
            _summary(cause.remedy)
            for estimate in estimates
            for cause in estimate.changes
            if cause.remedy != self.remedy
        ]
        effect = f"{self.cleared:,} of {count(len(estimates), 'failing cell')}"
        cleared_scenarios = {failing.cell.scenario for failing in self.cells if is_cleared(failing.cell)}
        if cleared_scenarios:
            effect += f" ({', '.join(scenario.label for scenario in Scenario if scenario in cleared_scenarios)})"
        if untried := len(self.cells) - len(estimates):
            effect += f"; {untried:,} more not estimated"
        if not other_remedies:
            return f"Estimated to clear {effect}."
        return f"Also {'; '.join(dict.fromkeys(other_remedies))}. Together, estimated to clear {effect}."

    def __str__(self) -> str:
        saved = [f"protects {count(len(self.entry_points), 'entry point')}"] if self.entry_points else []
        notes = ", ".join([*saved, *self.controls])
        place = f" in {join_truncated(self.environments)}" if self.environments else ""
        change = f"{self.remedy}: {format_names(self.objects)}{place}" + (f" ({notes})" if notes else "")
        return f"{change}. {self.outcome}" if self.outcome else change


def _summary(remedy: str) -> str:
    """Return a remedy without the details after its colon, to continue a sentence."""
    return remedy[:1].lower() + remedy[1:].partition(":")[0]


def is_cleared(cell: Cell) -> bool:
    """Return whether the cell was within its limit when it was estimated again with its patches."""
    return cell.fix is not None and cell.fix.clears


def remedy_of(cell: Cell) -> str:
    """Return the first remedy for a cell that fails; empty if there is none that this user can apply.

    Only the first cause counts, because the others merely prolong the outage.
    """
    return cell.causes[0].remedy if cell.fails and cell.causes else ""


def objects_by_control(controls: Iterable[Control]) -> dict[str, set[str]]:
    """Return the objects of each control's findings, by the control's id."""
    return {control.id: {finding.object for finding in control.findings} for control in controls}


def reporting_controls(cause: Cause, objects: Mapping[str, set[str]]) -> list[str]:
    """Return the ids of the controls that report a cause. `objects` maps control ids to the objects of their findings.

    A cause names several controls if the product decides which of them reports it. In that case, only the controls with
    a finding about the cause's object count. If a cause names a single control, any finding counts, because the control
    may report the cause on another object, such as the workload's PodDisruptionBudget.
    """
    is_only = len(cause.controls) == 1
    return [
        control_id
        for control_id in cause.controls
        if control_id in objects and (is_only or cause.object in objects[control_id])
    ]


def fixable_rows(run: Run, rows: Sequence[Row]) -> Sequence[Row]:
    """Return the rows to propose fixes for.

    A run with a plan, which comes from `evenkeel prove`, is about the application. So it leaves out the rows of shared
    components such as DNS. It also leaves out the cells that have the same root cause as one of those rows, unless that
    cause is one of the application's own workloads. A night evaluates the matrix, and keeps all rows.
    """
    if run.plan is None or (run.matrix is not None and run.matrix.evaluated):
        return rows
    shared_causes = {cause.object for row in rows if row.shared for cell in row.cells for cause in cell.causes[:1]}
    application_rows = [row for row in rows if not row.shared]
    shared_causes -= {workload for row in application_rows for workload in row.workloads}
    return [
        replace(
            row, cells=[cell for cell in row.cells if not cell.causes or cell.causes[0].object not in shared_causes]
        )
        for row in application_rows
    ]


def fixes_title(run: Run) -> str:
    """Return the title of the list of fixes. In a planned run, the weaknesses come first."""
    return "Fix first" if run.plan is None else "Fixes from the estimates"


def rank_fixes(rows: Sequence[Row], controls: Iterable[Control]) -> list[Fix]:
    """Return the remedies of all cells that fail, the most valuable first.

    The fix of a database gets the credit for the entry points that need it, even where their own cell shows another
    cause that is worse.
    """
    failed = objects_by_control(control for control in controls if control.verdict is Verdict.FAIL)
    entry_points = _entry_points_by_service(rows)
    by_remedy = defaultdict(list)
    for row in rows:
        for cell in row.cells:
            if remedy := remedy_of(cell):
                # A blocked drain or rollout fails no request, so it affects no entry point.
                by_remedy[remedy].append(FailingCell(cell, set() if cell.blocked else entry_points[row.name]))
    fixes = []
    for remedy in sorted(by_remedy):
        named = (control for failing in by_remedy[remedy] for control in reporting_controls(failing.cause, failed))
        fixes.append(Fix(remedy, by_remedy[remedy], list(dict.fromkeys(named))))
    return sorted(fixes, key=lambda fix: _savings(fix.cells), reverse=True)


def merge_fixes(by_environment: Mapping[str, Sequence[Fix]]) -> list[Fix]:
    """Return the fixes of all environments in order, merging those that have the same remedy and objects.

    Objects are compared without their namespace, in which environments often differ.
    """
    merged: dict[tuple[str, ...], Fix] = {}
    for name, fixes in by_environment.items():
        for fix in fixes:
            key = fix.remedy, *sorted(reference.rpartition("/")[2] for reference in fix.objects)
            earlier = merged.get(key, Fix(fix.remedy, [], []))
            controls = list(dict.fromkeys([*earlier.controls, *fix.controls]))
            names = [*earlier.environments, name] if len(by_environment) > 1 else []
            merged[key] = Fix(fix.remedy, [*earlier.cells, *fix.cells], controls, names)
    return list(merged.values())


def _entry_points_by_service(rows: Sequence[Row]) -> defaultdict[str, set[str]]:
    """Return the entry points that need each service, directly or through others. An entry point needs itself."""
    dependencies = {
        row.name: [needed for needed in row.depends_on if needed.strength is not Strength.SOFT] for row in rows
    }
    entry_points: defaultdict[str, set[str]] = defaultdict(set)
    for entry_point in (row.name for row in rows if row.entry_point):
        # Only requests from outside need an `external_only` dependency, such as an ingress controller. So it counts for
        # the entry point's own row, but not further down the chain.
        pending = [entry_point, *(needed.service for needed in dependencies[entry_point] if needed.external_only)]
        while pending:
            name = pending.pop()
            if entry_point not in entry_points[name]:
                entry_points[name].add(entry_point)
                pending += [needed.service for needed in dependencies.get(name, ()) if not needed.external_only]
    return entry_points


def _savings(cells: Sequence[FailingCell]) -> tuple[int, ...]:
    """Return a key that is greater for more valuable cells.

    Total outages of entry points come first, certain ones before possible ones. Then come the certain outages of any
    service, possible outages and blocked maintenance, the partial outages of entry points, and the number of cells.
    """
    outages = [failing for failing in cells if failing.cell.is_outage]
    certain = [failing for failing in outages if not failing.cell.possible]
    return (
        _entry_point_cell_count(certain),
        _entry_point_cell_count(outages),
        len(certain),
        len(outages) + sum(failing.cell.blocked for failing in cells),
        _entry_point_cell_count(cells),
        len(cells),
    )


def _entry_point_cell_count(cells: Sequence[FailingCell]) -> int:
    """Return the number of different pairs of entry point and scenario that fail with `cells`."""
    by_scenario: defaultdict[Scenario, set[str]] = defaultdict(set)
    for failing in cells:
        by_scenario[failing.cell.scenario] |= failing.entry_points
    return sum(map(len, by_scenario.values()))
