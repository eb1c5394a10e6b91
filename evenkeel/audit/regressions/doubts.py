"""Finds the objects that the controls can't check after a change, although they could before or the object is new."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator

from evenkeel.audit.regressions.object_edits import ObjectEdits
from evenkeel.base.result.base_comparison import Difference
from evenkeel.base.result.cell_comparison import Direction
from evenkeel.base.result.matrix import MATRIX_CONTROL
from evenkeel.base.result.model import Control, Doubt, Run, Verdict
from evenkeel.kube.objects.policy import LimitRange, NetworkPolicy, ResourceQuota
from evenkeel.kube.objects.workload import DaemonSet, Deployment, StatefulSet


def new_doubts(old_run: Run | None, new_run: Run, edits: ObjectEdits) -> Iterator[Difference]:
    """Yield a difference for each object or control that can't be checked now, unless that was so in the base too.

    A doubt is a control's note that it could not check an object. An object is reported if it has more doubts than in
    the base. Every such difference fails a strict run. It also fails a normal run if the object worked in the base, and
    now refers to something that was removed or that could only be in unread input.
    """
    old_objects, _ = edits.objects
    old_controls = {control.id: control for control in (old_run.controls if old_run else ())}
    for control in (candidate for candidate in new_run.controls if candidate.id != MATRIX_CONTROL):
        old = old_controls.get(control.id)
        old_doubts = _doubts_by_object(old)
        failed_before = {finding.object for finding in old.findings} if old else set()
        for name, doubts in _doubts_by_object(control).items():
            if len(doubts) <= len(old_doubts[name]):
                continue
            added = [doubt for doubt in doubts if doubt not in old_doubts[name]] or doubts
            is_broken = any(doubt.unless_unread for doubt in added) or edits.refers_to_removed(name)
            worked = name in old_objects and name not in failed_before
            yield _difference(name, added[0].message, control.id, fails=new_run.strict or (worked and is_broken))
        if control.verdict is Verdict.UNKNOWN and not control.doubts and not (old and old.verdict is Verdict.UNKNOWN):
            message = f"{control.id} can't be evaluated: {control.reason}"
            yield _difference(control.id, message, control.id, fails=new_run.strict)


def restrictions_of_unknown_reach(edits: ObjectEdits, *, strict: bool) -> Iterator[Difference]:
    """Yield each new or changed NetworkPolicy, ResourceQuota or LimitRange that may or may not apply to a workload.

    If only one of the two objects names its namespace, the answer depends on `kubectl -n`. The difference fails if
    `strict` is set, or if no workload was evaluated in the restriction's namespace, so that its effect is unknown.
    """
    objects = edits.objects[1]
    workloads = [obj for obj in objects.values() if isinstance(obj, Deployment | StatefulSet | DaemonSet)]
    for name, obj in objects.items():
        if not isinstance(obj, NetworkPolicy | ResourceQuota | LimitRange) or not edits.is_edited(name):
            continue
        others = [
            workload
            for workload in workloads
            if workload.unplaced != obj.unplaced and workload.namespace != obj.namespace
        ]
        if others:
            message = f"{name} may apply to {others[0].reference}, because only one of them names its namespace"
            is_evaluated = any(workload.namespace == obj.namespace for workload in workloads)
            remedy = "set metadata.namespace on both or on neither"
            yield _difference(name, message, remedy=remedy, fails=strict or not is_evaluated)


def _doubts_by_object(control: Control | None) -> dict[str, list[Doubt]]:
    by_object: dict[str, list[Doubt]] = defaultdict(list)
    for doubt in control.doubts if control else ():
        by_object[doubt.object].append(doubt)
    return by_object


def _difference(subject: str, message: str, control: str = "", remedy: str = "", *, fails: bool) -> Difference:
    return Difference(
        kind="finding",
        direction=Direction.UNKNOWN,
        fails=fails,
        subject=subject,
        control=control,
        message=message,
        objects=[subject],
        remedy=remedy,
    )
