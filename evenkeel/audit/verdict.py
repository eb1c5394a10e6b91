"""Computes the verdict of a control from its findings."""

from __future__ import annotations

import inspect
import time
import traceback
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

import msgspec
import pytest

from evenkeel.audit.advice import ADVICE, FindingClassifier
from evenkeel.audit.control import LAYERS, SEVERITIES, Control
from evenkeel.audit.expect import Expect, Finding, NotApplicable, NotMeasuredError
from evenkeel.audit.part import ObjectSelection
from evenkeel.audit.waivers import NO_WAIVERS, Waivers
from evenkeel.base.confidentiality import free_text, redact
from evenkeel.base.inputs.limits import LimitError
from evenkeel.base.result.matrix import MATRIX_CONTROL
from evenkeel.base.result.model import Doubt
from evenkeel.base.result.reasons import Reason, ReasonCode
from evenkeel.base.wording import relative_path
from evenkeel.kube.decode import Problem
from evenkeel.kube.ownership import owner
from evenkeel.kube.snapshot.snapshot import NoCluster, Snapshot, Unreadable
from evenkeel.kube.snapshot.unread import UnreadPart, could_hold

NOT_APPLICABLE_REASON = "there is nothing here to which it applies"


@dataclass
class ControlOutcome:
    """A control's verdict and findings. `error` is set if the control itself raised an error."""

    control: Control
    verdict: str  # pass, fail, unknown, waived, advice, not-applicable
    reason: str
    findings: list[Finding] = field(default_factory=list)
    duration_s: float = 0.0
    checked_counts: dict[str, int] = field(default_factory=dict)  # how many objects, by kind
    error: BaseException | None = None
    reason_code: ReasonCode = ReasonCode.NONE
    outside_part: list[Finding] = field(default_factory=list)  # findings that a narrowed run does not report
    doubts: list[Doubt] = field(default_factory=list)

    @property
    def open_findings(self) -> list[Finding]:
        """The findings that are neither advice nor covered by a waiver."""
        return [finding for finding in self.findings if finding.waiver is None and finding.severity != ADVICE]

    @property
    def severity(self) -> str:
        """The severity of the worst open finding, or the control's own if there is none."""
        severities = {finding.severity for finding in self.open_findings}
        return next((severity for severity in SEVERITIES if severity in severities), self.control.severity)

    def as_dict(self, owner_of: Callable[[Any], str] = owner) -> dict[str, Any]:
        """Return the entry of `controls[]` in run.json (evenkeel.run/v1). `owner_of` names an object's owner."""
        return {
            **self.control.as_dict(),
            "severity": self.severity,
            "verdict": self.verdict,
            "reason": self.reason,
            "reason_code": self.reason_code.value,
            "findings": [_finding_as_dict(finding, owner_of) for finding in self.findings],
            "doubts": msgspec.to_builtins(self.doubts),
            "checked": self.checked_counts,
            "duration_s": round(self.duration_s, 6),
        }


def _finding_as_dict(finding: Finding, owner_of: Callable[[Any], str]) -> dict[str, Any]:
    entry: dict[str, Any] = {
        "object": finding.object,
        "path": finding.path,
        "value": finding.value,
        "message": finding.message,
    }
    if finding.target:
        entry["target"] = finding.target
    if finding.file:
        entry |= {"file": relative_path(finding.file), "line": finding.line}
    if owner_name := owner_of(finding.subject):
        entry["owner"] = owner_name
    if finding.waiver is not None:
        entry["waiver"] = msgspec.to_builtins(finding.waiver)
    if finding.severity == ADVICE:
        entry["advice"] = True
    return entry


def compute_outcome(
    control: Control,
    expect: Expect | None,
    error: BaseException | None,
    *,
    snapshot: Snapshot | None = None,
    waivers: Waivers = NO_WAIVERS,
    classifier: FindingClassifier | None = None,
    narrowing: ObjectSelection | None = None,
) -> ControlOutcome:
    """Return the outcome of a control from its findings and from the `error` that ended its function, if any.

    An unexpected error, or input that the control could not read, gives `unknown` at once. A failed assertion counts as
    a finding. Otherwise the verdict is the first of these that applies:

    1. `fail`: A finding is open, which means that it is neither advice nor waived.
    2. `unknown`: Something could not be checked, or an object could not be decoded.
    3. `advice`: A finding is not waived.
    4. `waived`: There are findings, and all are waived.
    5. `not-applicable`: The control checked no object.
    6. `pass`.

    The `classifier` adds what its failure matrix shows to be lost, and the control has overlooked, as advice.
    A finding about a missing object becomes a doubt, which gives `unknown`, if unread input could hold that object.
    With `narrowing`, only the objects that `--owner` or `--namespace` select count.
    """

    def is_outside_part(reference: str) -> bool:
        # The matrix is already narrowed to the selected services. Its findings always count, even if the object that
        # causes an outage belongs to another owner or namespace.
        if narrowing is None or control.id == MATRIX_CONTROL:
            return False
        return not narrowing.has_object(reference, is_platform=control.layer == LAYERS["SYS"])

    collected = expect or Expect()
    if narrowing is not None:
        collected.forget(is_outside_part)  # other objects count as neither checked nor unknown; findings stay
    findings = []
    unknown_reasons = list(collected.unknown_reasons)
    doubts = [Doubt(object=collected.unknown_subjects[reason], message=reason.text) for reason in unknown_reasons]
    for finding in collected.findings:
        if (
            snapshot is not None
            and not is_outside_part(finding.object)
            and (source := _unread_source(finding, snapshot))
        ):
            doubt = f"unless that is in {redact.text(source)}, which was not rendered or read"
            unknown_reasons.append(Reason(ReasonCode.UNREADABLE, f"{finding.object}: {finding.message}, {doubt}"))
            doubts.append(Doubt(object=finding.object, message=unknown_reasons[-1].text, unless_unread=finding.broken))
        else:
            findings.append(finding)
    error_text = redact.text(str(error))  # the text may come from the cluster
    aborted = ControlOutcome(control, "unknown", error_text, checked_counts=collected.checked_counts)
    match error:
        case None:
            pass
        case NotApplicable() | NoCluster():
            if not findings and not unknown_reasons:
                aborted.verdict = "not-applicable"
                return aborted
        case Unreadable() | LimitError():
            aborted.reason_code = error.reason.code if isinstance(error, Unreadable) else ReasonCode.NONE
            return aborted  # earlier findings may depend on what could not be read
        case RecursionError():
            aborted.reason = "an object is nested too deeply to be checked"
            return aborted
        case AssertionError():
            findings.append(Finding(control.title, "", None, error_text.partition("\n")[0] or _statement(error)))
        case NotMeasuredError():
            unknown_reasons = unknown_reasons or [Reason(ReasonCode.NONE, error_text)]
        case pytest.skip.Exception():
            unknown_reasons.append(Reason(ReasonCode.NONE, error_text))
        case _:
            aborted.reason = f"the control raised an error: {free_text.explain(error, control.id)}"
            aborted.error = error
            return aborted

    for finding in findings:
        finding.severity = classifier.severity(control, finding) if classifier is not None else ""
    if classifier is not None and error is None:
        overlooked = classifier.losses.overlooked(control, collected, snapshot)
        findings += [replace(finding, severity=ADVICE) for finding in overlooked]
    for finding in findings:
        finding.waiver = finding.waiver or waivers.accept(control.id, finding, counts=finding.severity != ADVICE)
    outside_part = [finding for finding in findings if is_outside_part(finding.object)]
    findings = [finding for finding in findings if not is_outside_part(finding.object)]
    outcome = ControlOutcome(
        control, "pass", "; ".join(collected.notes), findings, checked_counts=aborted.checked_counts
    )
    outcome.outside_part, outcome.doubts = outside_part, doubts
    undecodable = snapshot.decode_problems() if snapshot is not None else []
    if outcome.open_findings:
        outcome.verdict = "fail"
        if isinstance(error, AssertionError) and not error_text and len(outcome.open_findings) > 1:
            # Drop the finding that was made above from an `assert` without a message. The others say more.
            outcome.findings = [finding for finding in findings if finding.object != control.title]
    elif unknown_reasons or undecodable:
        outcome.verdict = "unknown"
        unknown_reasons += [Reason(ReasonCode.UNREADABLE, redact.text(str(item))) for item in undecodable]
        outcome.reason = "; ".join(map(str, unknown_reasons))
        codes = {reason.code for reason in unknown_reasons}
        outcome.reason_code = codes.pop() if len(codes) == 1 else ReasonCode.NONE
    elif any(finding.waiver is None for finding in findings):
        outcome.verdict = "advice"
    elif findings:
        outcome.verdict = "waived"
        outcome.reason = "; ".join(dict.fromkeys(item.waiver.justification for item in findings if item.waiver))
    elif expect is not None and not outcome.checked_counts:
        outcome.verdict = "not-applicable"
        outcome.reason = outcome.reason or NOT_APPLICABLE_REASON
    return outcome


def _statement(error: AssertionError) -> str:
    """Return the source of an assertion that has no message."""
    frames = traceback.extract_tb(error.__traceback__)
    return redact.text(f"`{frames[-1].line}` failed") if frames and frames[-1].line else "assertion failed"


def _unread_source(finding: Finding, snapshot: Snapshot) -> str:
    """If the finding says that an object does not exist, return the name of unread input that could contain it.

    Unread input was not rendered (`gaps`) or not decoded (`problems`). Without any that fits, the result is empty.
    """
    if (missing := finding.missing) is None:
        return ""
    parts: list[UnreadPart] = [*snapshot.gaps, *snapshot.problems]
    part = next((candidate for candidate in parts if could_hold(candidate, missing.kinds, missing.namespaces)), None)
    if isinstance(part, Problem):
        return part.object or relative_path(part.file) or "a part of the input"
    return part.name if part is not None else ""


def evaluate_control(
    control: Control,
    snapshot: Snapshot,
    fixtures: Mapping[str, Any],
    *,
    waivers: Waivers = NO_WAIVERS,
) -> ControlOutcome:
    """Run a control on a snapshot without pytest. `fixtures` holds the control's arguments by name.

    An error in the control is not raised, but returned in `ControlOutcome.error`.
    """
    parameters = inspect.signature(control.function).parameters
    expect = Expect() if "expect" in parameters else None
    snapshot.reset_kinds_read()
    started = time.perf_counter()
    error: BaseException | None = None
    try:
        if control.live and not snapshot.live:
            raise NoCluster("needs a live cluster")
        if control.cluster_wide:
            snapshot.require_cluster()
        control.function(**{name: expect if name == "expect" else fixtures[name] for name in parameters})
    except (Exception, pytest.skip.Exception) as raised:
        error = raised
    outcome = compute_outcome(control, expect, error, snapshot=snapshot, waivers=waivers)
    outcome.duration_s = time.perf_counter() - started
    return outcome


def format_findings(outcome: ControlOutcome, limit: int = 20) -> str:
    """Return the first `limit` open findings and the remedy as text for pytest's output."""
    lines = [f"{outcome.control.id} {outcome.control.title}"]
    open_findings: Sequence[Finding] = outcome.open_findings
    for finding in open_findings[:limit]:
        location = f" ({relative_path(finding.file)}:{finding.line})" if finding.file else ""
        evidence = f" [{finding.path} = {finding.value!r}]" if finding.path else ""
        lines.append(f"  {finding.object}: {finding.message}{evidence}{location}")
    if len(open_findings) > limit:
        lines.append(f"  … and {len(open_findings) - limit} more")
    lines.append(f"  remedy: {outcome.control.remedy}")
    return "\n".join(lines)
