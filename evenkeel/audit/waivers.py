"""Waivers: accepted findings, read from a file, each with an owner and an expiry date."""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import UTC, date, datetime
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Any

import msgspec
import yaml

from evenkeel.audit.expect import Finding
from evenkeel.inputs import bounded_yaml
from evenkeel.kube.decode import explain
from evenkeel.kube.loose import mapping
from evenkeel.wording import near

ANNOTATION = "evenkeel.dev/waive"
"""On an object: "APP-12: reason". Honoured only where the profile allows it."""


class WaiverError(ValueError):
    """The waiver file is wrong; the text says where and how, in one line."""


class Selector(msgspec.Struct, frozen=True):
    """The objects of a waiver: empty fields match everything; `name` is a glob."""

    kind: str = ""
    namespace: str = ""
    name: str = "*"
    labels: dict[str, str] = {}

    def matches(self, finding: Finding) -> bool:
        kind, _, path = finding.object.partition(" ")
        namespace, _, name = path.rpartition("/")
        if self.kind and self.kind != kind:
            return False
        if self.namespace and not fnmatchcase(namespace, self.namespace):
            return False
        if not fnmatchcase(name, self.name):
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
        return f"waiver {self.number} of {self.control}"

    def described(self) -> dict[str, str]:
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
    used: set[int] = field(default_factory=set)
    judged: set[str] = field(default_factory=set)  # controls whose findings were looked at

    def waiver(self, control: str, finding: Finding) -> Waiver | None:
        """The valid waiver that covers a finding. An expired one counts as matched, but covers nothing."""
        for number, waiver in enumerate(self.waivers):
            if waiver.control == control and waiver.selector.matches(finding):
                self.used.add(number)
                if not self.expired(waiver):
                    return waiver
        return self._annotated(control, finding) if self.annotations else None

    def _annotated(self, control: str, finding: Finding) -> Waiver | None:
        annotations = getattr(finding.subject, "annotations", None) or {}
        for line in str(annotations.get(ANNOTATION, "")).splitlines():
            waived, colon, why = line.partition(":")
            if waived.strip() == control and colon and why.strip():
                owner = f"annotation of {finding.object}"
                return Waiver(control=control, justification=why.strip(), owner=owner, expires=date.max)
        return None

    def expired(self, waiver: Waiver) -> bool:
        return waiver.expires < self.today

    def unmatched(self) -> list[Waiver]:
        """Waivers that matched no finding, although their control gave a verdict."""
        return [w for n, w in enumerate(self.waivers) if n not in self.used and w.control in self.judged]

    def controls(self) -> set[str]:
        return {w.control for w in self.waivers}


NO_WAIVERS = Waivers()

_KEYS = ("control", "selector", "justification", "owner", "expires", "ticket")


def read(path: Path, *, today: date | None = None) -> Waivers:
    """Waivers from a YAML file with a list `waivers`. Raises `WaiverError` for an invalid file."""
    try:
        raw = bounded_yaml.load_file(path)
    except OSError as error:
        raise WaiverError(f"waivers {path}: {error.strerror or error}") from error
    except yaml.YAMLError as error:
        raise WaiverError(f"waivers {bounded_yaml.broken(path, error)}") from error
    entries = raw.get("waivers") if isinstance(raw, dict) else None
    if not isinstance(entries, list) or set(raw) != {"waivers"}:
        raise WaiverError(f"waivers {path}: expected one key, 'waivers', with a list")
    found = Waivers([_waiver(entry, str(path), number) for number, entry in enumerate(entries, 1)], file=str(path))
    if today is not None:
        found.today = today
    return found


def _waiver(entry: Any, file: str, number: int) -> Waiver:
    where = f"waivers {file}, entry {number}"
    if not isinstance(entry, dict):
        raise WaiverError(f"{where}: expected keys and values")
    given = {key: value for key, value in entry.items() if value is not None}
    for part, known in ((given, _KEYS), (mapping(given, "selector"), Selector.__struct_fields__)):
        for key in part:
            if key not in known:
                raise WaiverError(f"{where}: unknown key {key!r}{near(str(key), known)}")
    for key in ("control", "justification", "owner"):
        if not str(given.get(key, "")).strip():
            raise WaiverError(f"{where}: {key} is missing")
    if isinstance(given.get("expires"), datetime):
        given["expires"] = given["expires"].date()
    try:
        return msgspec.convert({"expires": "", **given, "file": file, "number": number}, Waiver)
    except msgspec.ValidationError as error:
        wrong = explain(error)
        if wrong.startswith("expires"):
            wrong = "expires must be a date, such as 2027-03-31"
        raise WaiverError(f"{where} ({given['control']}): {wrong}") from error
