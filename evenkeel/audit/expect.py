"""How a control reports on each object that it checks."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass
from typing import Any, NoReturn, Protocol

from evenkeel.confidentiality import redact
from evenkeel.kube.objects.base import Object
from evenkeel.snapshot import places
from evenkeel.snapshot.snapshot import NotApplicable as NotApplicable
from evenkeel.snapshot.snapshot import Unreadable
from evenkeel.snapshot.views.workloads import Workload

_OBJECTS = (Workload, Object)


class Unknown(Unreadable):  # reads as what it says
    """The control can't give a verdict; the text says why and what would help."""


class Named(Protocol):
    """What a finding needs of an object. Kubernetes objects and `Workload`s have it."""

    @property
    def reference(self) -> str: ...


@dataclass
class Finding:
    """One object that breaks one control, with the evidence: field path and value."""

    object: str
    path: str
    value: Any
    message: str
    subject: Any = None  # the object itself, for waivers; not part of a report
    same_as: str = ""  # the control that finds the same fault
    waiver: dict[str, str] | None = None  # that covers it, as reports describe it
    severity: str = ""  # by the failure matrix, if there is one; `ADVICE` for advice

    @property
    def file(self) -> str:
        return str(getattr(self.subject, "file", "") or "")

    @property
    def line(self) -> int:
        """The line of the field, or of its nearest parent that exists; else of the object."""
        begins = int(getattr(self.subject, "line", 0) or 0)
        return places.line(self.file, begins, self.path, self.object) if self.file and begins else begins


class Expect:
    """Collects findings of one control. Judging goes on after a failed expectation: a report lists every object."""

    def __init__(self) -> None:
        self.findings: list[Finding] = []
        self.unsure: list[str] = []
        self.notes: list[str] = []
        self._names: dict[str, set[str]] = defaultdict(set)  # of what was judged, by kind
        self._last: Named | str | None = None  # most controls expect several things of one object in a row

    @property
    def judged(self) -> dict[str, int]:
        """How many objects were judged, by kind; under "" what is none of Kubernetes' objects, such as the cluster."""
        return {kind: len(names) for kind, names in self._names.items()}

    def _count(self, subject: Named | str) -> None:
        self._last = subject
        if isinstance(subject, _OBJECTS):
            self._names[subject.kind].add(subject.reference)
        else:
            self._names[""].add(_name(subject))

    def __call__(
        self,
        subject: Named | str,
        ok: object,
        message: str = "",
        *,
        path: str = "",
        value: Any = None,
        same_as: str = "",
    ) -> bool:
        """Judge one object. `message` says what is wrong and is only used when `ok` is false; `path` is the field
        (`spec.replicas`) and `value` its value. `same_as`: the control that finds the same fault, so that it is said
        once. Returns whether it held.
        """
        if subject is not self._last:
            self._count(subject)
        if ok:
            return True
        about = None if isinstance(subject, str) else subject
        said = Finding(_name(subject), path, redact.value(value), redact.text(message), about, same_as)
        self.findings.append(said)
        return False

    def enough(self, subject: Named | str, count: int, wanted: int, of: str, *, path: str, value: Any = None) -> bool:
        """Judge a number, `of` what is counted: "1 Ready pod(s), wanted 2"."""
        if count >= wanted:
            return self(subject, True)
        return self(subject, False, f"{count} {of}, wanted {wanted}", path=path, value=value)

    def uncertain(self, subject: Named | str, reason: str) -> None:
        """This object can't be judged; the others can. Without findings the verdict becomes `unknown`."""
        self._count(subject)
        self.unsure.append(f"{_name(subject)}: {redact.text(reason)}")

    def note(self, text: str) -> None:
        """Something a reader should know whatever the verdict: what was accepted or not checked."""
        said = redact.text(text)
        if said not in self.notes:
            self.notes.append(said)

    def stated(self, subject: Named | str, statement: str | None, otherwise: str) -> None:
        """For an object that can't be checked. It passes if the profile's `statements` describe it, which the report
        notes; else it is uncertain, for the reason `otherwise`.
        """
        if statement:
            self(subject, True)
            self.note(f"{_name(subject)}: not checked, but stated in the profile: {statement}")
        else:
            self.uncertain(subject, otherwise)

    def unknown(self, reason: str) -> NoReturn:
        """Ends the control with verdict `unknown` for this reason. Raises `Unknown`."""
        raise Unknown(reason)

    def not_applicable(self, reason: str) -> NoReturn:
        """Ends the control, because it doesn't apply to this cluster. Raises `NotApplicable`."""
        raise NotApplicable(reason)


def _name(subject: Named | str) -> str:
    return subject if isinstance(subject, str) else subject.reference
