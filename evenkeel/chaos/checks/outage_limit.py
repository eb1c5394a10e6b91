"""Applies the limits of another policy to a saved row of the failure matrix."""

from __future__ import annotations

from msgspec.structs import replace

from evenkeel.base.profile import Profile
from evenkeel.base.result.matrix import Cell, Row
from evenkeel.model.impact.outage_limit import ServiceClass, ServiceNames, allowed_outage


def with_new_limits(row: Row, names: ServiceNames | None, old: Profile, new: Profile) -> Row:
    """Return a row of the failure matrix with the limits of the policy `new` instead of those of `old`.

    A cell for which both policies give the same limit keeps the limit that it has.
    """

    def class_in(policy: Profile) -> ServiceClass:
        return ServiceClass(row.tier, row.probed_as) if names is None else names.classify(policy)

    def limited(cell: Cell) -> Cell:
        before, after = (allowed_outage(policy, cell.scenario, class_in(policy)) for policy in (old, new))
        return cell if before == after else replace(cell, allowed_s=after.seconds)

    return row if new is old else replace(row, tier=class_in(new).tier, cells=list(map(limited, row.cells)))
