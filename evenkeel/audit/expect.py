"""Defines `Expect`, with which a control checks objects and collects a `Finding` for each object that fails."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from itertools import filterfalse
from typing import Any, NoReturn, Protocol

from evenkeel.base.confidentiality import redact
from evenkeel.base.result.model import Waiver
from evenkeel.base.result.reasons import Reason, ReasonCode
from evenkeel.kube.kinds import by_model
from evenkeel.kube.objects.base import Object
from evenkeel.kube.snapshot import field_lines
from evenkeel.kube.snapshot.snapshot import NotApplicable as NotApplicable
from evenkeel.kube.snapshot.snapshot import Unreadable
from evenkeel.kube.snapshot.views.workloads import Workload

_KUBERNETES_TYPES = (Workload, Object)


class VerdictUnknown(Unreadable):
    """The control cannot reach a verdict. The message says why, and what would help."""


class NotMeasuredError(Exception):
    """An assertion needs a figure that is unknown. This ends the control, whose findings still count."""


class Subject(Protocol):
    """Anything that a finding can be about, such as a Kubernetes object or a `Workload`."""

    @property
    def reference(self) -> str:
        """The name of the subject in findings, such as "Deployment shop/web"."""


@dataclass(frozen=True)
class MissingObject:
    """Where an object that was not found would be: its possible kinds and namespaces. No namespace means any."""

    kinds: frozenset[str]
    namespaces: frozenset[str]


@dataclass
class Finding:
    """One object that breaks one control, with the evidence: field path and value."""

    object: str
    path: str
    value: Any
    message: str
    subject: Any = None  # the object itself, for waivers; not part of a report
    same_as: str = ""  # the id of a control that reports the same problem
    broken: bool = False  # something does not work now, or a way to recover is disabled, so it is never advice
    minor: bool = False  # it is often deliberate and does no harm by itself, so it is advice
    missing: MissingObject | None = None  # set if it says that an object does not exist
    waiver: Waiver | None = None  # what accepts it, as in run.json
    severity: str = ""  # from the failure matrix, if there is one; `ADVICE` for advice
    refers_to: str = ""  # what tells it from other findings in the same field, if the value does not

    @property
    def evidence(self) -> tuple[str, str, str]:
        """The object, field and value, which identify a problem: one field can be wrong in two ways."""
        return self.object, self.path, self.refers_to + repr(self.value)

    @property
    def target(self) -> str:
        """What the field refers to if it is a broken entry of a list, such as a route's backend; otherwise empty."""
        if self.refers_to:
            return self.refers_to
        return str(self.value) if self.broken and "[" in self.path and isinstance(self.value, str | int) else ""

    @property
    def _source(self) -> Any:
        """The object whose manifest has the field."""
        is_in_template = isinstance(self.subject, Workload) and self.path.startswith("spec.template")
        return self.subject.template_source if is_in_template else self.subject

    @property
    def file(self) -> str:
        """The manifest file that has the field, or an empty string."""
        return str(getattr(self._source, "file", "") or "")

    @property
    def line(self) -> int:
        """The line of the field in the manifest, or of its nearest existing parent, or of the object; 0 if unknown."""
        source = self._source
        object_line = int(getattr(source, "line", 0) or 0)
        if not (self.file and object_line):
            return object_line
        return field_lines.field_line(self.file, object_line, self.path, getattr(source, "reference", self.object))


class Expect:
    """Collects the findings of one control. A failed expectation does not stop it, so all objects are reported."""

    def __init__(self, accept: Callable[[Finding], Waiver | None] = lambda _: None) -> None:
        self._accept = accept
        self.findings: list[Finding] = []
        self.unknown_reasons: list[Reason] = []
        self.unknown_subjects: dict[Reason, str] = {}  # the reference of what each reason is about
        self.notes: list[str] = []
        self.lowest_counts: dict[str, tuple[int, int]] = {}  # those of `at_least` with their minimums, by unit
        self._checked: dict[str, set[str]] = defaultdict(set)  # the checked objects, by kind
        self._last_subject: Subject | str | None = None  # most controls expect several things of one object in a row

    def forget(self, is_other: Callable[[str], bool]) -> None:
        """Remove the subjects whose reference matches `is_other` from the checked and the uncertain objects.

        Their findings are kept.
        """
        checked = {kind: set(filterfalse(is_other, names)) for kind, names in self._checked.items()}
        self._checked = defaultdict(set, {kind: names for kind, names in checked.items() if names})
        others = {reason for reason, subject in self.unknown_subjects.items() if is_other(subject)}
        self.unknown_reasons = [reason for reason in self.unknown_reasons if reason not in others]

    @property
    def checked_counts(self) -> dict[str, int]:
        """The number of checked objects by kind. Other subjects, such as the cluster, are counted under ""."""
        return {kind: len(names) for kind, names in self._checked.items()}

    def has_checked(self, reference: str) -> bool:
        """Return whether the control has expected anything of the subject with this reference."""
        return any(reference in references for references in self._checked.values())

    def _count(self, subject: Subject | str) -> None:
        self._last_subject = subject
        if isinstance(subject, _KUBERNETES_TYPES):
            self._checked[subject.kind].add(subject.reference)
        else:
            self._checked[""].add(_reference(subject))

    def __call__(
        self,
        subject: Subject | str,
        ok: object,
        message: str = "",
        *,
        path: str = "",
        value: Any = None,
        target: str = "",
        same_as: str = "",
        broken: bool = False,
        minor: bool = False,
    ) -> bool:
        """Check one object: record a finding if `ok` is false, and return whether `ok` is true.

        `message` says what is wrong. `path` is the field (`spec.replicas`) and `value` its value. `same_as` is the id
        of a control that reports the same problem, so that it counts only once. `target` identifies the finding in the
        baseline together with `path`, such as by the host and path of a route.

        A finding is `broken` if something does not work as configured even without a failure, or if a way to recover
        is disabled. It counts whatever the failure matrix says. Missing hardening is not broken. A `minor` finding
        is advice even if the control otherwise fails.
        """
        if subject is not self._last_subject:
            self._count(subject)
        if ok:
            return True
        resource = None if isinstance(subject, str) else subject
        finding = Finding(
            _reference(subject), path, redact.value(value), redact.text(message), resource, same_as, broken, minor
        )
        finding.refers_to = redact.text(target) if target else ""
        self.findings.append(finding)
        return False

    def present(
        self,
        subject: Subject | str,
        found: object,
        message: str,
        *,
        kinds: Iterable[type[Object]],
        namespaces: Iterable[str] = (),
        path: str = "",
        value: Any = None,
        target: str = "",
        broken: bool = True,
    ) -> bool:
        """Expect another object to exist, and return whether it was `found`.

        A reference to nothing is `broken`. Set that to false for an object that is only recommended.
        The object would have one of the `kinds`, and be in one of the `namespaces` (by default, in any). If a part of
        the input that was not rendered or read could hold it, the finding is only `unknown`.
        """
        if self(subject, found, message, path=path, value=value, target=target, broken=broken):
            return True
        is_unplaced = isinstance(subject, _KUBERNETES_TYPES) and subject.unplaced  # it may be applied anywhere
        names = frozenset(by_model(kind).name for kind in kinds)
        self.findings[-1].missing = MissingObject(names, frozenset(() if is_unplaced else namespaces))
        return False

    def accepted(self, subject: Subject | str, message: str, waiver: Waiver) -> None:
        """Record a finding that `waiver` accepts."""
        self(subject, False, message)
        self.findings[-1].waiver = waiver

    def is_accepted(self, subject: Subject | str) -> bool:
        """Return whether the subject has findings, and waivers or the baseline accept all of them.

        The waiver that accepts a finding is stored in that finding.
        """
        findings = [finding for finding in self.findings if finding.object == _reference(subject)]
        for finding in findings:
            finding.waiver = finding.waiver or self._accept(finding)
        return bool(findings) and all(finding.waiver for finding in findings)

    def at_least(
        self, subject: Subject | str, count: int, minimum: int, unit: str, *, path: str, value: Any = None
    ) -> bool:
        """Expect `count` to reach `minimum`; return whether it does. Findings read "has 1 Ready pod(s), wanted 2"."""
        self.lowest_counts[unit] = min((count, minimum), self.lowest_counts.get(unit, (count, minimum)))
        if count >= minimum:
            return self(subject, True)
        return self(subject, False, f"has {count} {unit}, wanted {minimum}", path=path, value=value)

    def uncertain(self, subject: Subject | str, reason: str, code: ReasonCode = ReasonCode.NONE) -> None:
        """Record that this object cannot be checked. Unless the control fails, its verdict becomes `unknown`."""
        self._count(subject)
        self.unknown_reasons.append(Reason(code, f"{_reference(subject)}: {redact.text(reason)}"))
        self.unknown_subjects[self.unknown_reasons[-1]] = _reference(subject)

    def note(self, text: str) -> None:
        """Add a remark for the report, such as what was accepted or not checked."""
        redacted = redact.text(text)
        if redacted not in self.notes:
            self.notes.append(redacted)

    def attested(self, subject: Subject | str, statement: str | None, otherwise: str) -> None:
        """Accept an object that cannot be checked if the policy has a `statement` about it, and add a note.

        Without a statement, record the object as uncertain for the reason `otherwise`.
        """
        if statement:
            self(subject, True)
            self.note(f"{_reference(subject)}: not checked, but stated in the policy: {statement}")
        else:
            self.uncertain(subject, otherwise)

    def unknown(self, reason: str, code: ReasonCode = ReasonCode.NONE) -> NoReturn:
        """End the control with the verdict `unknown`.

        Raises:
            VerdictUnknown: Always.
        """
        raise VerdictUnknown(reason, code)

    def not_applicable(self, reason: str) -> NoReturn:
        """End the control with the verdict `not-applicable`.

        Raises:
            NotApplicable: Always.
        """
        raise NotApplicable(reason)


def _reference(subject: Subject | str) -> str:
    return subject if isinstance(subject, str) else subject.reference
