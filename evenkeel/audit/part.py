"""Narrows an audit to the objects of some owners or of one namespace (`--owner`, `--namespace`).

The selected objects are called the part. The whole input is still modelled, and a result is left out only if it is
known to be outside the part. A result with no known owner or namespace, such as unread input, counts for every part.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Protocol

from msgspec.structs import replace

from evenkeel.base.result.coverage import CoverageGap
from evenkeel.base.result.matrix import Cell, Matrix, Row
from evenkeel.base.result.model import NO_OWNER, Part
from evenkeel.base.result.reasons import ReasonCode
from evenkeel.base.wording import did_you_mean, one_line
from evenkeel.kube.objects.base import Object
from evenkeel.kube.ownership import Ownership
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.unread import could_be_in

_REFERENCE = re.compile(r"(?P<kind>\S+) (?:(?P<namespace>[a-z0-9-]+)/)?(?P<name>[^\s,]+)")


def mismatch(part: Part, snapshots: Sequence[Snapshot], owner_label: str) -> str:
    """Return an error message if an owner or the namespace of `part` matches no object; otherwise an empty string."""
    ownerships = [(snapshot, Ownership(snapshot, owner_label)) for snapshot in snapshots]
    objects = [(obj, ownership) for snapshot, ownership in ownerships for obj in _objects(snapshot)]
    is_incomplete = any(snapshot.gaps or snapshot.problems for snapshot in snapshots)
    doubt = "; some input was not read, which an audit without this option shows" if is_incomplete else ""
    if part.namespace:
        namespaces = {obj.namespace for obj, _ in objects} - {""}
        if part.namespace not in namespaces:
            hint = did_you_mean(part.namespace, namespaces)
            return one_line(f"--namespace {part.namespace}: the input has no objects in this namespace{hint}{doubt}")
        objects = [(obj, ownership) for obj, ownership in objects if obj.unplaced or obj.namespace == part.namespace]
    owners = {ownership.of(obj) or NO_OWNER for obj, ownership in objects}
    for name in part.owners:
        if name not in owners:
            place = f" in namespace {part.namespace}" if part.namespace else ""
            source = f"the label or annotation `{owner_label or 'owner` or `team'}` (`owner_label` in the policy)"
            hint = did_you_mean(name, owners - {NO_OWNER}) if owners - {NO_OWNER} else ""
            return one_line(f"--owner {name}: no object{place} has this owner{hint}; it is read from {source}{doubt}")
    return ""


def _objects(snapshot: Snapshot) -> Iterator[Object]:
    return (obj for group in (*snapshot.objects.values(), snapshot.other_objects) for obj in group)


def without_platform(whole: Matrix) -> Matrix:
    """Return the matrix without the cluster's own rows, and without a limit on outages that the cluster causes."""

    def judged(cell: Cell) -> Cell:
        is_platform = any(control.startswith("SYS-") for cause in cell.causes[:1] for control in cause.controls)
        return replace(cell, allowed_s=None) if is_platform else cell

    rows = [replace(row, cells=list(map(judged, row.cells))) for row in whole.rows if not row.shared]
    return replace(whole, rows=rows)


class ObjectSelection(Protocol):
    """The objects whose findings count in a run."""

    def has_object(self, reference: str, *, is_platform: bool = False) -> bool: ...


@dataclass(frozen=True)
class InNamespaces:
    """Selects only what is known to be in these namespaces."""

    names: Collection[str]

    def has_object(self, reference: str, *, is_platform: bool = False) -> bool:
        return _namespace(reference) in self.names


class Narrowing:
    """Decides which objects and rows belong to `part`. `rows` are those of the whole failure matrix."""

    def __init__(self, part: Part, snapshot: Snapshot, owner_label: str, rows: Iterable[Row] = ()) -> None:
        self.part = part
        self._owners = {"" if name == NO_OWNER else name for name in part.owners}
        self._ownership = Ownership(snapshot, owner_label)
        self._objects = {obj.reference: obj for obj in _objects(snapshot)}
        self._with_own_objects = {  # the namespaces in which a selected owner has an object
            obj.namespace for obj in self._objects.values() if self._ownership.of(obj) in self._owners
        }
        self._rows_by_object: dict[str, list[Row]] = defaultdict(list)
        for row in rows:
            for reference in (*row.workloads, f"Service {row.name}"):
                self._rows_by_object[reference].append(row)
            for reference in {cause.object for cell in row.cells if not cell.chain for cause in cell.causes}:
                self._rows_by_object[reference].append(row)

    def has_row(self, row: Row) -> bool:
        """Return whether a row belongs to the part, through its Service or one of its workloads."""
        if row.gap:  # the row stands for unread input, which may belong to anyone
            return True
        references = row.workloads if row.shared else [*row.workloads, f"Service {row.name}"]
        if self.part.namespace and not any(map(self._is_in_namespace, references)):
            return False
        owners = {row.owner, *map(self._owner, row.workloads)} - {""} or {""}
        return not self._owners or not self._owners.isdisjoint(owners)

    def has_object(self, reference: str, *, is_platform: bool = False) -> bool:
        """Return whether the subject of a finding, such as `Deployment shop/web`, may belong to the part.

        An object without an owner belongs to the services that it affects. If none is known, it belongs to everyone
        who has objects in its namespace. A subject that is no object belongs to every part, unless `is_platform` says
        that it is about the cluster itself. It then belongs only to a part that selects the objects without an owner,
        in all namespaces.
        """
        selects_unowned = "" in self._owners
        if reference not in self._objects and not _namespace(reference):
            return not is_platform or (not self.part.namespace and selects_unowned)
        if self.part.namespace and not self._is_in_namespace(reference):
            return False
        if not self._owners:  # the part is not narrowed by owner
            return True
        if owner := self._owner(reference):
            return owner in self._owners
        if rows := self._rows_by_object.get(reference):
            return any(map(self.has_row, rows))
        return selects_unowned or (not is_platform and _namespace(reference) in self._with_own_objects - {""})

    def has_gap(self, gap: CoverageGap) -> bool:
        """Return whether unread input may hold objects of the part. Only its namespaces can rule that out."""
        return not self.part.namespace or could_be_in(gap, [self.part.namespace])

    def matrix(self, whole: Matrix) -> Matrix:
        """Return the matrix with only the rows of the part, and with the number of services that are left out."""
        others = [row for row in whole.rows if not row.shared and not self.has_row(row)]
        what_if = whole.what_if and replace(whole.what_if, rows=list(filter(self.has_row, whole.what_if.rows)))
        narrowed = replace(
            whole,
            rows=list(filter(self.has_row, whole.rows)),
            what_if=what_if,
            outside_part=len(others),
            without_owner=sum(not row.owner for row in others) if self._owners else 0,
        )
        if whole.rows and not narrowed.rows:
            return replace(narrowed, reason="there is no service in this part", reason_code=ReasonCode.NO_WORKLOAD)
        return narrowed

    def _owner(self, reference: str) -> str:
        return self._ownership.of(self._objects[reference]) if reference in self._objects else ""

    def _is_in_namespace(self, reference: str) -> bool:
        """Return whether the object is in the part's namespace. A manifest without a namespace may be in any."""
        is_unplaced = reference in self._objects and self._objects[reference].unplaced
        return is_unplaced or _namespace(reference) == self.part.namespace


def _namespace(reference: str) -> str:
    """Return the namespace of an object, or the name of a Namespace. It is empty for any other subject."""
    match = _REFERENCE.match(reference)
    if match is None or not match["kind"][0].isupper():
        return ""
    return match["name"] if match["kind"] == "Namespace" else match["namespace"] or ""
