"""Finds callers that still use the address of a Service that the change removes or renames.

An audit of the work tree alone assumes that such an address belongs to something outside its input. Only the comparison
with the base shows that the Service used to be in the repository.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress

from evenkeel.audit.regressions.object_edits import ObjectEdits
from evenkeel.audit.regressions.pairing import Audited
from evenkeel.audit.regressions.services import rows_by_name
from evenkeel.base.profile import Profile
from evenkeel.base.result.base_comparison import Difference
from evenkeel.base.result.cell_comparison import Direction
from evenkeel.base.result.matrix import Strength
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.snapshot.snapshot import Unreadable
from evenkeel.model.dependencies.graph import build_graph


def stranded_callers(old: Audited, new: Audited, edits: ObjectEdits, profile: Profile) -> Iterator[Difference]:
    """Yield a difference for each service that still calls a Service that the change removes.

    The calls are found by putting the removed Services back into the new snapshot, and building its dependency graph.
    The difference fails unless the dependency was soft in the base, which means that the caller works without it.
    """
    before, after = edits.objects
    removed = {name: obj for name, obj in before.items() if isinstance(obj, Service) and name not in after}
    if not removed:
        return
    snapshot = new.environment.snapshot
    restored = snapshot.with_objects(
        {**snapshot.objects, Service: [*snapshot.objects.get(Service, ()), *removed.values()]}
    )
    calls: set[tuple[str, str]] = set()
    with suppress(Unreadable):
        edges = restored.derive(build_graph, profile).edges
        calls = {(edge.source, edge.target) for edge in edges if edge.target in removed and not edge.external_only}
    rows = {workload: row for row in rows_by_name(old.run).values() for workload in row.workloads}
    for caller, service in sorted(calls):
        if row := rows.get(caller):
            strengths = {
                dependency.strength
                for dependency in row.depends_on
                if service.endswith((f" {dependency.service}", f"/{dependency.service}"))
            }
            yield Difference(
                kind="service",
                direction=Direction.WORSE,
                fails=strengths != {Strength.SOFT},
                subject=row.name,
                message=f"{row.name} still has the address of {service}, which was removed",
                objects=[service, caller],
                remedy="change the address too, or keep the Service until nothing calls it",
            )
