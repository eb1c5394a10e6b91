"""Keeps a control from passing what the failure matrix beside it shows to be lost.

A control reads fields, and the matrix simulates their effect. Where the two disagree, the control gets the matrix's
cause as a finding. That is advice: APP-36 alone decides whether a cell that no control explains fails the run.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence

from evenkeel.audit.control import LAYERS, Control
from evenkeel.audit.expect import Expect, Finding
from evenkeel.base.result.matrix import Cause, Effect, Row
from evenkeel.kube.objects.base import Object
from evenkeel.kube.snapshot.snapshot import Snapshot


class Losses:
    """The root causes of the outages and blocked operations of a matrix, whether or not they exceed a limit."""

    def __init__(self, rows: Sequence[Row]) -> None:
        self._causes: dict[str, dict[tuple[str, ...], Cause]] = defaultdict(dict)  # by each control that they name
        self._evaluated: set[str] = set()
        self._reported: set[tuple[str, str]] = set()  # the controls and objects with a finding or a doubt
        for cell in (cell for row in rows for cell in row.cells):
            if cell.effect in (Effect.OUT, Effect.STUCK) and cell.causes and not cell.chain:
                cause = cell.causes[0]
                for control in cause.controls:
                    self._causes[control].setdefault((cause.object, *cause.controls), cause)

    def overlooked(self, control: Control, expect: Expect, snapshot: Snapshot | None) -> Iterator[Finding]:
        """Yield a finding for each object with a cause that this control should report, and that none has reported.

        Several controls that a cause names take their turns in that order, each for the objects that it has checked.
        APP-01, for example, leaves a database to LCM-16.
        """
        self._evaluated.add(control.id)
        reported = {finding.object for finding in expect.findings} | set(expect.unknown_subjects.values())
        self._reported.update((control.id, reference) for reference in reported)
        if reported and control.layer == LAYERS["SYS"]:
            return  # a system control reports a cause on whichever object shows it
        for (reference, *_), cause in self._causes.get(control.id, {}).items():
            has_turn = self._evaluated.issuperset(cause.controls[: cause.controls.index(control.id)])
            is_own = len(cause.controls) == 1 or (has_turn and expect.has_checked(reference))
            if is_own and not any((named, reference) in self._reported for named in cause.controls):
                self._reported.add((control.id, reference))
                subject = snapshot.derive(_objects_by_reference).get(reference) if snapshot is not None else None
                yield Finding(reference, "", None, ". ".join(filter(None, (cause.what, cause.remedy))), subject)


def _objects_by_reference(snapshot: Snapshot) -> dict[str, Object]:
    return {obj.reference: obj for group in (*snapshot.objects.values(), snapshot.other_objects) for obj in group}
