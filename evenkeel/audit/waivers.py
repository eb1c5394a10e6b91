"""Waivers: accepted findings, read from a file, each with an owner and an expiry date."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import UTC, date, datetime
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Any

import msgspec
import yaml

from evenkeel.audit.expect import Finding
from evenkeel.inputs import bounded_yaml
from evenkeel.kube.decode import format_validation_error
from evenkeel.kube.unstructured import mapping
from evenkeel.snapshot.snapshot import Snapshot
from evenkeel.wording import did_you_mean

WAIVER_ANNOTATION = "evenkeel.dev/waive"
"""The annotation that waives findings on an object, as "APP-12: reason". The profile must allow it."""


class WaiverError(ValueError):
    """The waiver file is unreadable or invalid. The one-line message names the file and the problem."""


class Selector(msgspec.Struct, frozen=True):
    """Selects the objects that a waiver covers. Empty fields match everything; `namespace` and `name` are globs."""

    kind: str = ""
    namespace: str = ""
    name: str = "*"
    labels: dict[str, str] = {}

    def matches(self, finding: Finding) -> bool:
        """Return whether the finding's object has the selected kind, namespace, name and labels."""
        kind, _, path = finding.object.partition(" ")
        namespace, _, name = path.rpartition("/")
        if self.kind and self.kind != kind:
            return False
        if self.namespace and not fnmatchcase(namespace, self.namespace):
            return False
        # A subject that is no Kubernetes object, such as "the control plane", is named in full.
        if not fnmatchcase(name, self.name) and finding.object != self.name:
            return False
        labels = getattr(finding.subject, "labels", None) or {}
        return self.labels.items() <= labels.items()


class Waiver(msgspec.Struct, frozen=True, kw_only=True):
    """One accepted finding. It is valid until the end of the day `expires`."""

    control: str
    justification: str
    owner: str
    expires: date
    selector: Selector = Selector()
    ticket: str = ""
    file: str = ""
    number: int = 0  # in the file, from 1

    @property
    def reference(self) -> str:
        """The name of the waiver in findings, such as "waiver 2 of APP-12"."""
        return f"waiver {self.number} of {self.control}"

    def as_dict(self) -> dict[str, str]:
        """Return the waiver as it appears in run.json."""
        return {
            "justification": self.justification,
            "owner": self.owner,
            "expires": self.expires.isoformat(),
            "ticket": self.ticket,
        }


@dataclass
class Waivers:
    """The waivers of a run, and which of them matched a finding."""

    waivers: list[Waiver] = field(default_factory=list)
    today: date = field(default_factory=lambda: datetime.now(UTC).date())
    file: str = ""
    annotations: bool = False  # whether annotations on objects count
    approved_annotations: Mapping[str, str] | None = None  # by object, in place of the objects' own
    matched_indexes: set[int] = field(default_factory=set)
    evaluated_controls: set[str] = field(default_factory=set)  # ids of the controls that reached a verdict

    def find(self, control: str, finding: Finding) -> Waiver | None:
        """Return the valid waiver that covers a finding, or None. An expired one counts as matched but covers
        nothing.
        """
        for index, waiver in enumerate(self.waivers):
            if waiver.control == control and waiver.selector.matches(finding):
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
            w
            for n, w in enumerate(self.waivers)
            if n not in self.matched_indexes and w.control in self.evaluated_controls
        ]

    def control_ids(self) -> set[str]:
        """Return the ids of the controls that have waivers."""
        return {w.control for w in self.waivers}


NO_WAIVERS = Waivers()

_WAIVER_KEYS = ("control", "selector", "justification", "owner", "expires", "ticket")


def annotations_by_object(snapshot: Snapshot) -> dict[str, str]:
    """Return the text of each `WAIVER_ANNOTATION`, by the reference of its object."""
    objects = (obj for group in (*snapshot.objects.values(), snapshot.other_objects) for obj in group)
    return {
        obj.reference: obj.annotations[WAIVER_ANNOTATION] for obj in objects if WAIVER_ANNOTATION in obj.annotations
    }


def read_waivers(path: Path, *, today: date | None = None) -> Waivers:
    """Return the waivers of a YAML file that has a list under the key `waivers`.

    Raises:
        WaiverError: The file is unreadable or invalid.
    """
    try:
        document = bounded_yaml.load_file(path)
    except OSError as error:
        raise WaiverError(f"waivers {path}: {error.strerror or error}; check the path of the file") from error
    except yaml.YAMLError as error:
        raise WaiverError(f"waivers {bounded_yaml.format_error(path, error)}") from error
    entries = document.get("waivers") if isinstance(document, dict) else None
    if not isinstance(entries, list) or set(document) != {"waivers"}:
        raise WaiverError(f"waivers {path}: expected one key, 'waivers', with a list")
    waivers = Waivers(
        [_parse_waiver(entry, str(path), number) for number, entry in enumerate(entries, 1)], file=str(path)
    )
    if today is not None:
        waivers.today = today
    return waivers


def _parse_waiver(entry: Any, file: str, number: int) -> Waiver:
    location = f"waivers {file}, entry {number}"
    if not isinstance(entry, dict):
        raise WaiverError(f"{location}: expected keys and values, such as control, justification, owner and expires")
    fields = {key: value for key, value in entry.items() if value is not None}
    for section, allowed_keys in ((fields, _WAIVER_KEYS), (mapping(fields, "selector"), Selector.__struct_fields__)):
        for key in section:
            if key not in allowed_keys:
                raise WaiverError(f"{location}: unknown key {key!r}{did_you_mean(str(key), allowed_keys)}")
    for key in ("control", "justification", "owner"):
        if not str(fields.get(key, "")).strip():
            raise WaiverError(f"{location}: {key} is missing; add it to the entry")
    if isinstance(fields.get("expires"), datetime):
        fields["expires"] = fields["expires"].date()
    try:
        return msgspec.convert({"expires": "", **fields, "file": file, "number": number}, Waiver)
    except msgspec.ValidationError as error:
        problem = format_validation_error(error)
        if problem.startswith("expires"):
            problem = "expires must be a date, such as 2027-03-31"
        raise WaiverError(f"{location} ({fields['control']}): {problem}") from error
