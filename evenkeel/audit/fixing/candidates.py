"""Reads from an audit which causes should be fixed."""

from __future__ import annotations

from collections.abc import Iterator

from evenkeel.audit.fixing.model import Audited, EditError, Fix
from evenkeel.base.result.matrix import Cause, Cell, Effect
from evenkeel.kube.snapshot.snapshot import Unreadable
from evenkeel.kube.snapshot.views.workloads import Workload, all_workloads
from evenkeel.model.software import controllers
from evenkeel.model.software.replication import STATE_ANNOTATION


def open_causes(audited: Audited) -> Iterator[Cause]:
    """Yield the causes of failed requests in the scenarios that must be survived, except for the waived ones.

    Only the first cause of each object in a cell counts. The others prolong an outage that should not happen at all.
    """
    controls = audited.run.controls
    waived = {(control.id, finding.object) for control in controls for finding in control.findings if finding.waiver}
    cells = [cell for row in audited.rows if not row.waived for cell in row.cells]
    seen = {(cause.object, cause.remedy) for cell in cells if cell.waived for cause in cell.causes[:1]}
    for cell in filter(_matters, cells):
        first_by_object = {cause.object: cause for cause in reversed(cell.causes)}
        for cause in reversed(first_by_object.values()):
            is_waived = any((control, cause.object) in waived for control in cause.controls)
            if cause.remedy and not is_waived and (cause.object, cause.remedy) not in seen:
                seen.add((cause.object, cause.remedy))
                yield cause


def _matters(cell: Cell) -> bool:
    return not cell.waived and (cell.allowed_s is not None or cell.effect is Effect.PART or cell.blocked)


def find_fixes(environment: str, audited: Audited) -> Iterator[Fix]:
    """Yield the open causes that have a patch for an object with a source."""
    for cause in open_causes(audited):
        if cause.patch is None:
            continue
        manifest = cause.patch.manifest
        namespace = cause.object.partition(" ")[2].partition("/")[0]  # a patch has none if its manifest has none
        patched = f"{manifest['kind']} {namespace}/{manifest['metadata']['name']}"
        if document := audited.documents.get(cause.object if cause.patch.new else patched):
            yield Fix(environment, cause, cause.patch, document)


def adds_replicas(fix: Fix) -> bool:
    """Return whether a fix raises a number of pods. That changes which other fixes are needed."""
    return not {"replicas", "minReplicas"}.isdisjoint(fix.patch.manifest["spec"])


def check_second_pod(fix: Fix, audited: Audited) -> None:
    """Check that a fix adds no pod to a workload that finds its own work, which two pods might both do.

    Raises:
        EditError: The workload has no Service, and nothing shows that it is made for several pods.
    """
    workloads = all_workloads(audited.environment.snapshot) if adds_replicas(fix) else ()
    if any(each.reference == fix.cause.object and _may_repeat_work(each) for each in workloads):
        raise EditError(
            f"it has no Service, so two pods might do the same work twice; if not, annotate it {STATE_ANNOTATION}: none"
        )


def _may_repeat_work(workload: Workload) -> bool:
    if workload.services or workload.autoscaler or workload.annotations.get(STATE_ANNOTATION) == "none":
        return False
    try:
        return not controllers.uses_leader_election(workload)
    except Unreadable:
        return True
