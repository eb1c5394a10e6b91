"""Applies the measurements in evenkeel-dependencies.yaml to the dependency graph.

When sources disagree, the stronger dependency wins, because wrongly treating a dependency as `soft` would hide an
outage. A dependency that was measured as `hard` therefore overrides the user's declaration, but one that was measured
as `soft` does not override a `hard` edge.

A measurement expires when the calling workload or one of its ConfigMaps changes. The call is still known to exist, so
the dependency counts as inferred until it is measured again.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence

from evenkeel.base.profile.fields import MeasuredDependency
from evenkeel.base.result.dependencies import Edge
from evenkeel.base.result.dependency_outcomes import Recovery, Response
from evenkeel.base.result.matrix import Strength
from evenkeel.model.dependencies.declarations import Declaration
from evenkeel.model.dependencies.detections import Gap
from evenkeel.model.dependencies.inventory import Component, Inventory
from evenkeel.model.dependencies.workload_digest import digest_in, is_up_to_date

EXPIRED = (
    "measured dependencies have expired, because these callers or their ConfigMaps changed, are missing or are "
    "redacted; measure them again"
)
UNKNOWN_TARGET = "these Services were measured as hard dependencies, but were not found"
BEHAVIORS = {
    Response.UNAFFECTED: "is unaffected",
    Response.DEGRADES: "degrades",
    Response.FAILS: "fails",
    Response.HANGS: "hangs",
}


def from_measurements(
    inventory: Inventory,
    entries: Iterable[MeasuredDependency],
    edges: Sequence[Edge],
    declared: Iterable[Declaration | Gap],
) -> Iterator[Declaration | Gap]:
    """Yield a declaration for each measurement that changes `edges`, and a gap for each that can't be used.

    `declared` is what annotations and the profile say. Callers that the snapshot lacks belong to another environment,
    and dependencies outside the cluster are not part of the graph, so both are skipped.
    """
    strengths: dict[tuple[str, str], set[Strength]] = defaultdict(set)
    for edge in edges:
        strengths[edge.source, edge.target].add(edge.strength)
    declared_ends = {
        (declaration.source.reference, declaration.target)
        for declaration in declared
        if isinstance(declaration, Declaration)
    }
    for entry in entries:
        caller = inventory.by_reference.get(entry.caller)
        if caller is None or not entry.dependency.startswith("Service "):
            continue
        is_current = is_up_to_date(entry, digest_in(inventory.snapshot, caller.namespace, caller.spec))
        is_proven_hard = is_current and entry.strength is Strength.HARD
        if not is_current:
            yield Gap(EXPIRED, entry.caller)
        if inventory.services.by_reference(entry.dependency) is None:
            if is_proven_hard:
                unresolved = Edge(entry.caller, entry.dependency, Strength.HARD, "measured, but it was not found")
                yield Gap(UNKNOWN_TARGET, entry.dependency, (unresolved,))
            continue
        # These are the (source, target) pairs under which the dependency may already be known.
        ends = _ends(inventory, caller, entry.dependency)
        if not is_proven_hard and any(Strength.HARD in strengths[pair] for pair in ends):
            continue  # a hard edge is never weakened
        if not is_current and not declared_ends.isdisjoint(ends):
            continue  # an expired measurement does not override a declaration
        strength = entry.strength if is_current else Strength.INFERRED
        yield Declaration(caller, entry.dependency, strength, _evidence(entry, is_current=is_current))


def _ends(inventory: Inventory, caller: Component, target: str) -> list[tuple[str, str]]:
    return [(caller.reference, target), *((service.reference, target) for service in inventory.services_of(caller))]


def _evidence(entry: MeasuredDependency, *, is_current: bool) -> str:
    if not is_current:
        return f"measured as {entry.strength} on {entry.date}, but {entry.caller} may have changed since"
    recovery = ", and does not recover" if entry.recovers is Recovery.NO else ""
    return f"measured on {entry.date}: {entry.caller} {BEHAVIORS[entry.response]} without it{recovery}"
