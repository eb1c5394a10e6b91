"""Compares the rows of two failure matrices."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress

from msgspec.structs import replace

from evenkeel.audit.regressions.pairing import Audited, objects_by_reference
from evenkeel.base.result.base_comparison import CellChange, Difference
from evenkeel.base.result.cell_comparison import Direction, compare
from evenkeel.base.result.matrix import Cause, Cell, Effect, Row, Scenario
from evenkeel.base.result.model import Run
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.snapshot.snapshot import Unreadable
from evenkeel.kube.snapshot.views.services import workloads_behind
from evenkeel.model.impact.matrix import name_as_row
from evenkeel.report.matrix import describe_cell

_COMMON_FIRST = (Scenario.DRAIN, Scenario.NODE, Scenario.POD, Scenario.ROLLOUT)


def rows_by_name(run: Run | None) -> dict[str, Row]:
    """Return the rows of a run's failure matrix, without those that stand for gaps."""
    return {row.name: row for row in run.matrix.rows if not row.gap} if run and run.matrix else {}


def service_differences(old_run: Run | None, new: Audited, abandoned: Mapping[str, str]) -> Iterator[Difference]:
    """Yield the services that became worse, unknown or better, and those that were removed.

    Each service is a row of the failure matrix. A service that goes down or recovers gets one difference. Any other
    gets one for each direction in which its cells changed. A row has `probed_as` if requests reach it, normally through
    a Service. `abandoned` maps the Services that have lost all their pods to the reason.
    """
    old_rows, new_rows = rows_by_name(old_run), rows_by_name(new.run)
    can_fail = new.run.matrix is not None and new.run.matrix.evaluated  # false if the verdict leaves the matrix out
    # A row is named after its first Service, which may change while its pods stay.
    by_workloads = {frozenset(row.workloads): row for row in old_rows.values() if row.workloads}
    still_served = {frozenset(row.workloads) for row in new_rows.values() if row.workloads and row.probed_as}
    for name, row in new_rows.items():
        old = old_rows.get(name) or by_workloads.get(frozenset(row.workloads))
        was_down = old is not None and bool(old.down_reason)
        lost_waiver = old is not None and old.waived and not row.waived
        if row.down_reason and (not was_down or lost_waiver):
            message = f"{name} is down: {row.down_reason}"
            yield _with_cause(
                _about_row(row, Direction.WORSE, message, fails=can_fail and not row.waived), row.down_cause
            )
        elif was_down and not row.down_reason and any(cell.effect is not Effect.UNKNOWN for cell in row.cells):
            yield _about_row(row, Direction.BETTER, f"{name} is no longer down")
        else:
            changes_by_direction = _cell_changes(old, row)
            if old is not None and old.probed_as and not row.probed_as:
                changes_by_direction.pop(Direction.BETTER, None)  # no request fails, because none arrives any more
            for direction, changes in changes_by_direction.items():
                # An improvement is explained by its old cells, which may name a dependency that has since been removed.
                dependency_rows = (old_rows if direction is Direction.BETTER else {}) | new_rows
                yield _about_cells(row, direction, changes, dependency_rows, counts=can_fail, is_new=old is None)

    for name, why in abandoned.items():
        if not (name in new_rows and new_rows[name].probed_as):  # otherwise its row says that it is down
            row = old_rows.get(name) or Row(name=name)
            yield _about_row(row, Direction.WORSE, f"{name} goes down: its Service remains, but {why}", fails=can_fail)

    remaining = {name_as_row(obj) for obj in objects_by_reference(new.environment).values() if isinstance(obj, Service)}
    for name in sorted(old_rows.keys() - abandoned.keys()):
        keeps_address = name in remaining or not old_rows[name].probed_as
        if name not in new_rows and keeps_address and frozenset(old_rows[name].workloads) in still_served:
            continue  # its pods only have a row of another name now
        if name not in new_rows:
            yield _about_row(old_rows[name], Direction.NEUTRAL, f"{name} was removed")
        elif old_rows[name].probed_as and not new_rows[name].probed_as:
            yield _about_row(old_rows[name], Direction.NEUTRAL, f"{name} no longer has a Service")


def abandoned_services(old: Audited, new: Audited) -> dict[str, str]:
    """Return the Services that still exist but have lost all their running pods, as a map from row name to reason.

    A Service qualifies if it led to a workload that was up in the base, and now leads to none that has a row in the
    failure matrix. A Service that only moved to another namespace counts as still existing.
    """
    before, after = (
        {name: obj for name, obj in objects_by_reference(side.environment).items() if isinstance(obj, Service)}
        for side in (old, new)
    )
    added = {service.name: service for name, service in after.items() if name not in before}
    up_before = {
        workload for row in rows_by_name(old.run).values() if not row.down_reason for workload in row.workloads
    }
    running_now = {workload for row in rows_by_name(new.run).values() for workload in row.workloads}
    abandoned = {}
    for name, service in before.items():
        successor = after.get(name) or added.get(service.name)
        old_backends = up_before & _behind(service, old) if up_before else set()
        if successor and old_backends and running_now.isdisjoint(_behind(successor, new)):
            why = "no pod runs for it" if running_now.isdisjoint(old_backends) else "no longer leads to its pods"
            abandoned[name_as_row(service)] = why
    return abandoned


def _behind(service: Service, audited: Audited) -> set[str]:
    with suppress(Unreadable):
        return {workload.reference for workload in audited.environment.snapshot.derive(workloads_behind, service)}
    return set()


def _cell_changes(old: Row | None, new: Row) -> dict[Direction, list[CellChange]]:
    """Return the cells of a service that changed, grouped by direction. `old` is None if the service is new.

    A cell is also worse if it fails now because it has lost its waiver or has another limit. A cell that the base lacks
    is worse if it exceeds its limit, and unknown if nothing at all is known about the service.
    """
    old_cells = {cell.scenario: cell for cell in old.cells} if old else {}
    is_row_unknown = all(cell.effect is Effect.UNKNOWN for cell in new.cells)
    changes: dict[Direction, list[CellChange]] = defaultdict(list)
    for cell in new.cells:
        before = old_cells.get(cell.scenario)
        if before is not None:
            met_other_limit = before.allowed_s != cell.allowed_s and not before.fails
            is_no_longer_accepted = cell.fails and (before.waived or met_other_limit)
            direction = Direction.WORSE if is_no_longer_accepted else compare(before, cell)
        else:
            direction = Direction.WORSE if cell.exceeds_limit else Direction.UNKNOWN if is_row_unknown else None
        if direction:
            changes[direction].append(CellChange(before=before, after=cell))
    return changes


def _about_row(row: Row, direction: Direction, message: str, *, fails: bool = False) -> Difference:
    return Difference(
        kind="service", direction=direction, fails=fails, subject=row.name, message=message, objects=_objects(row)
    )


def _with_cause(difference: Difference, cause: Cause | None) -> Difference:
    if cause is None or not cause.controls:
        return difference
    return replace(
        difference, control=cause.controls[0], objects=[cause.object, *difference.objects], remedy=cause.remedy
    )


def _about_cells(
    row: Row, direction: Direction, changes: list[CellChange], rows: dict[str, Row], *, counts: bool, is_new: bool
) -> Difference:
    """Return one difference for all cells of a service that changed in the same direction.

    The message and the remedy are those of the worst cell. For an improvement, the causes come from the old cells.
    `rows` are used to look up the dependencies through which the outage reaches the service. The difference can fail
    only if `counts` says that the failure matrix counts for the verdict.
    """
    is_better = direction is Direction.BETTER
    cells = [change.before if is_better and change.before else change.after for change in changes]
    worst = _worst(cells)
    causes = [*worst.causes, *(cause for cell in cells for cause in cell.causes)]
    dependencies = [name for service in reversed(worst.chain) if service in rows for name in _objects(rows[service])]
    # A service that could be evaluated and no longer can, like a new one that can't, is a new gap.
    fails = direction is Direction.UNKNOWN or (not is_better and any(cell.fails for cell in cells))
    return Difference(
        kind="service",
        direction=direction,
        fails=fails and counts,
        subject=row.name,
        message=f"{row.name} is less affected" if is_better else _describe(row, worst, is_new=is_new),
        cells=changes,
        objects=list(dict.fromkeys([*(cause.object for cause in causes), *dependencies, *_objects(row)])),
        remedy=worst.causes[0].remedy if worst.causes and not is_better else "",
    )


def _describe(row: Row, cell: Cell, *, is_new: bool) -> str:
    subject = f"{row.name} (new)" if is_new else row.name
    separator = " " if cell.effect in (Effect.OUT, Effect.STUCK) else ": "
    reason = cell.reason
    if cell.causes and not reason:
        cause = cell.causes[0]
        reason = f"{'it' if cause.object in row.workloads else cause.object} {cause.what}"
    return subject + separator + describe_cell(cell) + (f": {reason}" if reason else "")


def _worst(cells: Sequence[Cell]) -> Cell:
    order = (*_COMMON_FIRST, *Scenario)
    return max(cells, key=lambda cell: (cell.fails, cell.is_outage, not cell.possible, -order.index(cell.scenario)))


def _objects(row: Row) -> list[str]:
    return [*row.workloads, f"Service {row.name}"]
