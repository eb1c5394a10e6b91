"""Applies the policy's waivers and its baseline to the findings of one run."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, date, datetime

from evenkeel.audit.expect import Finding
from evenkeel.base.profile.baseline import Debt, Entry
from evenkeel.base.profile.waivers import Waiver
from evenkeel.base.result.model import Waiver as Acceptance
from evenkeel.base.result.model import field_key
from evenkeel.kube.snapshot.snapshot import Snapshot

WAIVER_ANNOTATION = "evenkeel.dev/waive"
"""The annotation that waives findings on an object, as "APP-12: reason". The policy must allow it."""


def today() -> date:
    """Return the current date in UTC, by which waivers and the baseline expire."""
    return datetime.now(UTC).date()


@dataclass
class Waivers:
    """The waivers and the baseline of a run, and which waivers matched a finding."""

    waivers: Sequence[Waiver] = ()
    debt: Debt = field(default_factory=Debt)
    today: date = field(default_factory=today)
    annotations: bool = False  # whether annotations on objects count
    approved_annotations: Mapping[str, str] | None = None  # by object, in place of the objects' own
    matched_indexes: set[int] = field(default_factory=set)
    evaluated_controls: set[str] = field(default_factory=set)  # ids of the controls that reached a verdict

    def accept(self, control: str, finding: Finding, *, counts: bool) -> Acceptance | None:
        """Return what accepts a finding: a waiver, else the baseline if it `counts` (is not advice), else None.

        Call this once for each finding, because an entry of the baseline covers only as many as were recorded.
        """
        if waiver := self.find(control, finding):
            expires = waiver.expires.isoformat()
            return Acceptance(
                justification=waiver.justification, owner=waiver.owner, expires=expires, ticket=waiver.ticket
            )
        entry = (
            self.debt.for_finding(control, finding.object, field_key(finding.path, finding.target)) if counts else None
        )
        return None if entry is None else as_acceptance(entry)

    def find(self, control: str, finding: Finding) -> Waiver | None:
        """Return the valid waiver that covers a finding, from the policy or else from an annotation, or None.

        A matching waiver of the policy is recorded as used, even if it has expired and so covers nothing.
        """
        labels = getattr(finding.subject, "labels", None) or {}
        for index, waiver in enumerate(self.waivers):
            if waiver.control == control and waiver.selector.matches(finding.object, labels):
                self.matched_indexes.add(index)
                if not self.expired(waiver):
                    return waiver
        return self._from_annotation(control, finding) if self.annotations else None

    def _from_annotation(self, control: str, finding: Finding) -> Waiver | None:
        annotations = getattr(finding.subject, "annotations", None) or {}
        text = str(annotations.get(WAIVER_ANNOTATION, ""))
        if self.approved_annotations is not None:
            text = self.approved_annotations.get(getattr(finding.subject, "reference", ""), "")
        for line in text.splitlines():
            control_id, colon, justification = line.partition(":")
            if control_id.strip() == control and colon and justification.strip():
                owner = f"annotation of {finding.object}"
                return Waiver(control=control, justification=justification.strip(), owner=owner, expires=date.max)
        return None

    def expired(self, waiver: Waiver) -> bool:
        """Return whether the waiver's last valid day has passed."""
        return waiver.expires < self.today

    def unmatched(self) -> list[Waiver]:
        """Return the waivers that matched no finding, although their control reached a verdict."""
        return [
            waiver
            for index, waiver in enumerate(self.waivers)
            if index not in self.matched_indexes and waiver.control in self.evaluated_controls
        ]


NO_WAIVERS = Waivers()


def as_acceptance(entry: Entry) -> Acceptance:
    """Return an entry of the baseline as it appears in run.json."""
    return Acceptance(
        justification="it is in the baseline", owner=entry.owner, expires=entry.expires.isoformat(), baseline=True
    )


def annotations_by_object(snapshot: Snapshot) -> dict[str, str]:
    """Return the text of each `WAIVER_ANNOTATION`, by the reference of its object."""
    objects = (obj for group in (*snapshot.objects.values(), snapshot.other_objects) for obj in group)
    return {
        obj.reference: obj.annotations[WAIVER_ANNOTATION] for obj in objects if WAIVER_ANNOTATION in obj.annotations
    }
