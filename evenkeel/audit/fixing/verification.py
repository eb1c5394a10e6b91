"""Compares the audits before and after a change."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import msgspec

from evenkeel.audit.fixing import candidates
from evenkeel.audit.fixing.model import Audited, EnvironmentObject, State
from evenkeel.base.result.cause_codes import TERMINATION_RACES
from evenkeel.base.result.cell_comparison import Direction, compare
from evenkeel.base.result.matrix import Cell, Effect, Row
from evenkeel.kube.snapshot.views.workloads import all_workloads
from evenkeel.model.impact import remedies


@dataclass(frozen=True)
class Regression:
    """Something that a change made worse. `suspects` are the objects whose fixes are the likely reason.

    `in_new_object` says that it is a finding about an object that the change added.
    """

    message: str
    environment: str = ""
    suspects: frozenset[EnvironmentObject] = frozenset()
    in_new_object: bool = False


@dataclass(frozen=True)
class Improvement:
    """A cell that a change made better. `row` is the row before the change.

    If it is `hidden`, the service's own pods no longer stop too early, but the cell shows a dependency's outage.
    """

    environment: str
    row: Row
    before: Cell
    after: Cell
    hidden: bool = False

    @property
    def subjects(self) -> set[EnvironmentObject]:
        """The objects whose fixes may be the reason."""
        references = [*self.row.workloads, *(cause.object for cause in self.before.causes)]
        return {EnvironmentObject(self.environment, reference) for reference in references}


def improvements(before: State, after: State) -> Iterator[Improvement]:
    """Yield the cells that are better after the change. A change from or to unknown is not better by itself.

    A cell is also yielded, as `hidden`, if requests are no longer sent to the service's own stopped pods, but the
    outage of a dependency (`chain`) keeps the cell from improving.
    """
    for name in (name for name in before if name in after):
        cells = {(row.name, cell.scenario): cell for row in after[name].rows for cell in row.cells}
        for row, old in [(old_row, cell) for old_row in before[name].rows for cell in old_row.cells]:
            new = cells.get((row.name, old.scenario))
            if new and old.effect is not Effect.UNKNOWN and compare(old, new, remedies.TOLERANCE) is Direction.BETTER:
                yield Improvement(name, row, old, new)
            elif new and new.chain and _has_race(old, row) and not _has_race(new, row):
                yield Improvement(name, row, old, new, hidden=True)


def _has_race(cell: Cell, row: Row) -> bool:
    return any(cause.code in TERMINATION_RACES and cause.object in row.workloads for cause in cell.causes)


def regressions(before: State, after: State) -> Iterator[Regression]:
    """Yield what is worse after the change, in any environment, and what can no longer be evaluated."""
    if before.keys() != after.keys():
        yield Regression("the repository would have other environments")
        return
    for name, old in before.items():
        for check in (_new_gaps, _new_duplicate_keys, _harms, _new_findings, _unwanted_changes):
            for message, references in check(old, after[name]):
                is_new = bool(references) and references[0] not in old.documents and check is _new_findings
                yield Regression(
                    message, name, frozenset(EnvironmentObject(name, reference) for reference in references), is_new
                )


def is_changed(before: Audited, after: Audited) -> bool:
    """Return whether an environment has other objects or specs. What charts often fill at random is not compared."""
    return _specs(before) != _specs(after)


def _specs(audited: Audited) -> dict[str, Any]:
    """Return a comparable form of each object, by reference.

    An object from a plain manifest is compared whole. Of a rendered one, only the spec is kept, without what a chart
    may fill at random: annotations, labels and variables. Rendered Jobs and Pods are left out.
    """
    documents = audited.environment.documents
    objects = (obj for objects in audited.environment.snapshot.objects.values() for obj in objects)
    plain = {o.reference: repr(msgspec.structs.replace(o, line=0)) for o in objects if o.reference not in documents}
    lasting = {name: document for name, document in documents.items() if document.kind not in ("Job", "Pod")}
    return plain | {
        name: _stable(document.content["spec"]) for name, document in lasting.items() if "spec" in document.content
    }


def _stable(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: _stable(item) for key, item in value.items() if key not in ("annotations", "labels", "env")}
    return [_stable(item) for item in value] if isinstance(value, list) else value


def _unwanted_changes(before: Audited, after: Audited) -> Iterator[tuple[str, list[str]]]:
    """Yield a message and the affected objects for each change that reaches this environment but must not.

    An environment that `--environment` excludes must not change at all. In any environment, the edit of a shared file
    must not add a second pod to a workload that is not known to tolerate one there.
    """
    if before.excluded and is_changed(before, after):
        yield "the change would also affect an environment that --environment leaves out", []
    causes = (cause for row in before.rows for cell in row.cells for cause in cell.causes)
    fixable = (cause for cause in causes if not candidates.is_held_back(cause, before))
    may_get_second_pod = {cause.object for cause in fixable if cause.patch and remedies.adds_replicas(cause.patch)}
    had_one_pod = {
        old_workload.reference
        for old_workload in all_workloads(before.environment.snapshot)
        if old_workload.effective_replicas == 1
    }
    for workload in all_workloads(after.environment.snapshot):
        if workload.reference in had_one_pod - may_get_second_pod and workload.effective_replicas != 1:
            yield f"{workload.reference} would get a second pod, which may not be safe there", [workload.reference]


def _new_gaps(before: Audited, after: Audited) -> Iterator[tuple[str, list[str]]]:
    old, new = before.environment.snapshot, after.environment.snapshot
    known = {gap.name for gap in old.gaps}
    yield from ((f"{gap.name} would not be rendered ({gap.reason})", []) for gap in new.gaps if gap.name not in known)
    if len(new.problems) > len(old.problems):
        yield "a manifest would be invalid", []


def _new_duplicate_keys(before: Audited, after: Audited) -> Iterator[tuple[str, list[str]]]:
    """Yield a message for each object that now has a YAML key twice. Strict programs would reject such an object."""
    for reference, document in after.environment.documents.items():
        old = before.environment.documents.get(reference)
        if keys := document.duplicate_keys - (old.duplicate_keys if old else frozenset()):
            yield f"{reference} would have the key {min(str(path[-1]) for path in keys)} twice", [reference]


def _harms(before: Audited, after: Audited) -> Iterator[tuple[str, list[str]]]:
    yield from remedies.exceeded_quotas(before.environment.snapshot, after.environment.snapshot)
    yield from remedies.worse_cells(before.rows, after.rows)


def _new_findings(before: Audited, after: Audited) -> Iterator[tuple[str, list[str]]]:
    """Yield a message for each new failing finding, with the suspects: its object and all others of the same name."""
    known = {(c.id, f.object, f.field_key) for c in before.run.controls for f in c.findings if not f.advice}
    for control in after.run.controls:
        for finding in control.findings:
            if (
                not finding.advice
                and not finding.waiver
                and (control.id, finding.object, finding.field_key) not in known
            ):
                name = finding.object.partition(" ")[2].removesuffix("-pdb")  # a budget is named after its workload
                related = [reference for reference in before.documents if reference.partition(" ")[2] == name]
                yield f"{control.id} would fail ({finding.message})", [finding.object, *related]
