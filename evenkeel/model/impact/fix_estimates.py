"""Estimates what the patches of failing cells achieve, by applying them as `--if` does and simulating again.

One patch often uncovers the next cause: a second pod may share the node of the first. Patches are therefore added in
rounds, by the rules of `evenkeel fix`. If a remedy says that a second pod is safe only under some condition, that
condition is assumed to hold, as with `--scale`.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field

from msgspec.structs import replace

from evenkeel.base.profile import Profile
from evenkeel.base.result.matrix import Cause, Cell, Effect, FixEstimate, Matrix, Patch, Row, Scenario
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.model.impact import remedies, what_if
from evenkeel.model.impact.matrix import estimate_matrix

MAX_ROWS = 100
MAX_OBJECTS = 5_000
"""Patches are not tried on an input with more rows or objects, because each round costs as much as the matrix."""
MAX_ROUNDS = 5
MAX_ATTEMPTS = 2
"""The second attempt leaves out the objects whose patches made something worse in the first."""

_CellKey = tuple[str, Scenario]


@dataclass
class _Attempt:
    """The patched snapshot and its rows after some rounds of patches.

    `involved` maps each cell that failed at the start to the objects that its causes named in any round. `applied` has
    the causes whose patches were applied, in order.
    """

    snapshot: Snapshot
    rows: Sequence[Row]
    involved: Mapping[_CellKey, set[str]]
    applied: list[Cause] = field(default_factory=list)


def with_fix_estimates(
    matrix: Matrix, snapshot: Snapshot, profile: Profile, waived: remedies.WaivedFindings = ()
) -> Matrix:
    """Return the matrix with a `fix` in each failing cell whose root cause has a patch that does no harm.

    No cell has one if the input is too large, or if it does not show where changed pods would be scheduled.
    If the patches make another cell worse or exceed a quota, they are tried again without the suspected objects.
    """
    rows = [row for row in matrix.rows if not row.gap]
    if len(rows) > MAX_ROWS or len(snapshot) > MAX_OBJECTS:
        return matrix
    left_out: set[str] = set()
    for _ in range(MAX_ATTEMPTS):
        try:
            attempt = _try_patches(rows, snapshot, profile, waived, left_out)
            if not attempt.applied:
                break
            # The patched rows are estimates, so they are compared with the estimates and not with measurements.
            estimated = [replace(row, cells=[cell.estimate for cell in row.cells]) for row in rows]
            harms = [
                *remedies.worse_cells(estimated, attempt.rows),
                *remedies.exceeded_quotas(snapshot, attempt.snapshot),
            ]
        except what_if.WhatIfError, Unreadable:
            break
        if not harms:
            after = _cells(attempt.rows)
            return replace(matrix, rows=[_with_estimates(row, attempt, after) for row in matrix.rows])
        left_out |= {suspect for harm in harms for suspect in harm.suspects}
    return matrix


def _try_patches(
    rows: Sequence[Row],
    snapshot: Snapshot,
    profile: Profile,
    waived: remedies.WaivedFindings,
    left_out: Collection[str],
) -> _Attempt:
    """Apply patches for the failing cells and estimate the matrix again, for up to `MAX_ROUNDS` rounds.

    The objects in `left_out` are not patched. The rounds end early when no untried patch is left.
    """
    cells = _cells(rows)
    waived_cells = {key for key, cell in cells.items() if cell.waived}
    # An estimate can't show what a change does to a measurement.
    failing = [key for key, cell in cells.items() if cell.fails and cell.measured is None]
    attempt = _Attempt(snapshot, rows, {key: set() for key in failing})
    for _ in range(MAX_ROUNDS):
        cells = _cells(attempt.rows)
        # A patch may uncover another cause, so collect the objects that each cell blames while it still fails.
        for key, objects in attempt.involved.items():
            if key in cells and cells[key].fails:
                objects.update(cause.object for cause in cells[key].causes)
        objects_to_patch = set().union(*attempt.involved.values()).difference(left_out)
        pending = _next_patches(attempt, objects_to_patch, waived)
        if not pending:
            break
        attempt.snapshot = what_if.apply_changes(attempt.snapshot, [_change(cause, patch) for cause, patch in pending])
        attempt.applied += [cause for cause, _ in pending]
        # A new matrix knows nothing about waivers, so they are copied from the original cells.
        attempt.rows = [
            replace(row, cells=[replace(cell, waived=(row.name, cell.scenario) in waived_cells) for cell in row.cells])
            for row in estimate_matrix(attempt.snapshot, profile).rows
        ]
    return attempt


def _next_patches(
    attempt: _Attempt, subjects: Collection[str], waived: remedies.WaivedFindings
) -> list[tuple[Cause, Patch]]:
    """Return the untried patches for the objects in `subjects`, each with its cause.

    If some of the patches add replicas, only those are returned, because they change which other patches are needed.
    """
    tried = {(cause.object, cause.remedy) for cause in attempt.applied}
    by_change = {
        repr(_change(cause, cause.patch)): (cause, cause.patch)
        for cause in remedies.open_causes(attempt.rows, waived)
        if cause.patch is not None and cause.object in subjects and (cause.object, cause.remedy) not in tried
    }
    pending = list(by_change.values())
    return [(cause, patch) for cause, patch in pending if remedies.adds_replicas(patch)] or pending


def _change(cause: Cause, patch: Patch) -> what_if.Change:
    """Return the patch as a what-if change, with the namespace of the cause's object filled in."""
    return patch.manifest | {"metadata": patch.manifest["metadata"] | {"namespace": remedies.namespace_of(cause)}}


def _cells(rows: Sequence[Row]) -> dict[_CellKey, Cell]:
    return {(row.name, cell.scenario): cell for row in rows for cell in row.cells}


def _with_estimates(row: Row, attempt: _Attempt, after: Mapping[_CellKey, Cell]) -> Row:
    """Return the row with a `fix` in each cell whose root cause was patched. `after` has the cells after patching."""
    cells = []
    for cell in row.cells:
        objects = attempt.involved.get((row.name, cell.scenario), ())
        changes = [cause for cause in attempt.applied if cause.object in objects]
        fix = None
        # A cell gets an estimate only if the patch for its root cause was applied.
        if any(cause.object == cell.causes[0].object and cause.remedy == cell.causes[0].remedy for cause in changes):
            new = after[row.name, cell.scenario]
            fix = FixEstimate(changes=changes, clears=new.effect is not Effect.UNKNOWN and not new.exceeds_limit)
        cells.append(replace(cell, fix=fix))
    return replace(row, cells=cells)
