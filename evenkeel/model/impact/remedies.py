"""Chooses the causes to patch, and detects what a patch makes worse.

`evenkeel fix` and the report's "Fix first" share these rules.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.cell_comparison import Direction, compare
from evenkeel.base.result.matrix import Cause, Cell, Effect, Patch, Row, Scenario
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.workloads import all_workloads
from evenkeel.model.simulation.builders.quota_excess import quota_excess

TOLERANCE = 1.0
"""The factor by which a patch may raise an outage's duration or share of failed requests. No increase is allowed."""

WaivedFindings = Collection[tuple[str, str]]
"""The control's id and the object's reference of each finding that a waiver accepts."""


class Harm(NamedTuple):
    """Something that a change made worse, with the references of the objects whose changes are the likely reason."""

    message: str
    suspects: list[str]


def open_causes(rows: Iterable[Row], waived: WaivedFindings) -> Iterator[Cause]:
    """Yield each cause that should be fixed, once: it has a remedy, and no waiver accepts it.

    The causes come from the cells that have a limit, a partial outage or a blocked operation, even if the cell is
    within its limit. Only the first cause for each object in a cell counts, because the later ones merely prolong an
    outage that should not happen at all.
    """
    cells = [cell for row in rows if not row.waived for cell in row.cells]
    waived_roots = [cell.causes[0] for cell in cells if cell.waived and cell.causes]
    # The root cause of a waived cell counts as seen, so that it is not fixed for the sake of another cell either.
    seen = {(cause.object, cause.remedy) for cause in waived_roots}
    for cell in filter(_matters, cells):
        # The causes are reversed so that an earlier one overwrites a later one for the same object.
        first_by_object = {cause.object: cause for cause in reversed(cell.causes)}
        for cause in reversed(first_by_object.values()):
            is_waived = any((control, cause.object) in waived for control in cause.controls)
            if cause.remedy and not is_waived and (cause.object, cause.remedy) not in seen:
                seen.add((cause.object, cause.remedy))
                yield cause


def _matters(cell: Cell) -> bool:
    return not cell.waived and (cell.allowed_s is not None or cell.effect is Effect.PART or cell.blocked)


def namespace_of(cause: Cause) -> str:
    """Return the namespace of the cause's object. The cause's patch omits it if the object's manifest does."""
    return cause.object.partition(" ")[2].partition("/")[0]


def adds_replicas(patch: Patch) -> bool:
    """Return whether a patch sets `replicas` or `minReplicas`.

    Such a patch is applied first, because it changes which other patches are needed.
    """
    return not {"replicas", "minReplicas"}.isdisjoint(patch.manifest["spec"])


def exceeded_quotas(old: Snapshot, new: Snapshot) -> Iterator[Harm]:
    """Yield a harm for each quota that the pods exceed by more in the `new` snapshot than in the `old` one.

    Comparing cells may not reveal this, because pods that are never created leave the outages as they were. The
    suspects are the workloads in the quota's namespace whose number of replicas has changed.
    """
    known = quota_excess(old)
    for (namespace, quota, resource), amount in quota_excess(new).items():
        if amount > known.get((namespace, quota, resource), 0):
            old_counts = {workload.reference: workload.effective_replicas for workload in all_workloads(old)}
            neighbors = (workload for workload in all_workloads(new) if workload.namespace == namespace)
            scaled = [
                neighbor.reference
                for neighbor in neighbors
                if neighbor.effective_replicas != old_counts.get(neighbor.reference)
            ]
            yield Harm(f"the pods would exceed {resource} of {quota}", scaled)


def worse_cells(before: Sequence[Row], after: Sequence[Row]) -> Iterator[Harm]:
    """Yield a harm for each cell that a change makes worse, unknown or absent, and each row that is down or absent.

    The suspects for a worse cell are the object of its root cause, any objects that blocked the operation before the
    change, and the row's own workloads unless the outage is inherited.
    """
    new_rows = {row.name: row for row in after}
    for old_row in before:
        new_row = new_rows.get(old_row.name)
        if new_row is None or (new_row.down_reason and not old_row.down_reason):
            yield Harm(f"{old_row.name} would {'be down' if new_row else 'vanish from the matrix'}", old_row.workloads)
            continue
        old_cells = {cell.scenario: cell for cell in old_row.cells}
        for scenario in old_cells.keys() - {cell.scenario for cell in new_row.cells}:
            yield Harm(f"the {scenario.label} cell of {new_row.name} would vanish", new_row.workloads)
        for cell in new_row.cells:
            if change := _worsening(old_cells.get(cell.scenario), cell):
                own = [] if cell.chain else new_row.workloads  # a caller only shares the outage of its dependency
                suspects = [*own, *(cause.object for cause in cell.causes[:1])]
                if (old := old_cells.get(cell.scenario)) and old.blocked:
                    suspects += [cause.object for cause in old.causes]
                yield Harm(
                    f"the {cell.scenario.label} cell of {new_row.name.rpartition('/')[2]} would {change}", suspects
                )


def _worsening(old: Cell | None, new: Cell) -> str:
    """Return "get worse" or "become unknown" if the cell does so, and otherwise an empty string."""
    if (
        old
        and old.causes
        and old.causes[0].code is CauseCode.OVERLOAD
        and old.scenario in (Scenario.NODE, Scenario.ZONE)
    ):
        # Removing a possible overload leaves the requests that certainly fail at a dead node. The old cell included
        # those, so treat it as certain. Otherwise the change from possible to certain would count as worse.
        old = replace(old, possible=False)
    direction = compare(old or Cell(scenario=new.scenario, effect=Effect.OK), new, TOLERANCE)
    if direction is Direction.UNKNOWN:
        return "become unknown"
    return "get worse" if direction is Direction.WORSE else ""
