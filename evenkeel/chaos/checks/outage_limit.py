"""The one comparison of an outage with its limit, and a matrix row with the limits of another policy."""

from __future__ import annotations

from enum import Enum, auto

from msgspec.structs import replace

from evenkeel.base.profile import Profile
from evenkeel.base.result.matrix import Cell, Row
from evenkeel.base.result.model import Verdict
from evenkeel.chaos.clients.outages import MAX_IGNORED_GAP_S, Outage
from evenkeel.chaos.history.calls import RESOLUTION_S
from evenkeel.model.impact.outage_limit import ServiceClass, ServiceNames, allowed_outage

SPARSE_BURSTS = 3  # fewer than it takes to prove a partial outage


class Comparison(Enum):
    WITHIN = auto()
    OVER = auto()
    FAILED_WITHOUT_LIMIT = auto()
    CUT_SHORT = auto()
    GAP = auto()  # a time without results may hide an outage over the limit
    SPARSE = auto()  # intermittent failures last too long, but too few calls were made to prove it

    @property
    def verdict(self) -> Verdict:
        return {Comparison.WITHIN: Verdict.PASS, Comparison.OVER: Verdict.FAIL}.get(self, Verdict.UNKNOWN)


def compare(outage: Outage, limit_s: float | None, *, cut_short: bool = False) -> Comparison:
    """Compare both bounds of an outage with its limit. If it was `cut_short`, it was not seen to end by itself."""
    if limit_s is None:
        return Comparison.FAILED_WITHOUT_LIMIT if outage.failed else Comparison.WITHIN
    if outage.exceeds(limit_s):
        return Comparison.OVER
    if cut_short:
        return Comparison.CUT_SHORT
    is_precise = (
        round(outage.error_bar, 3) <= MAX_IGNORED_GAP_S if outage.is_scheduled else outage.at_most <= RESOLUTION_S
    )
    if outage.at_most > limit_s and not is_precise:
        return Comparison.GAP
    if not outage.is_scheduled and outage.partial(SPARSE_BURSTS).length > limit_s:
        return Comparison.SPARSE
    return Comparison.WITHIN


def with_new_limits(row: Row, names: ServiceNames | None, old: Profile, new: Profile) -> Row:
    """A cell for which both policies give the same limit keeps the limit that it has."""

    def class_in(policy: Profile) -> ServiceClass:
        return ServiceClass(row.tier, row.probed_as) if names is None else names.classify(policy)

    def limited(cell: Cell) -> Cell:
        before, after = (allowed_outage(policy, cell.scenario, class_in(policy)) for policy in (old, new))
        return cell if before == after else replace(cell, allowed_s=after.seconds)

    return row if new is old else replace(row, tier=class_in(new).tier, cells=list(map(limited, row.cells)))
