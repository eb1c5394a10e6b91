"""Makes the verdict of a control."""

from __future__ import annotations

import inspect
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

import pytest

from evenkeel.audit.advice import ADVICE, Weights
from evenkeel.audit.control import SEVERITIES, Control
from evenkeel.audit.expect import Expect, Finding, NotApplicable
from evenkeel.audit.waivers import NO_WAIVERS, Waivers
from evenkeel.confidentiality import redact
from evenkeel.inputs.limits import LimitError
from evenkeel.kube.ownership import owner
from evenkeel.snapshot.snapshot import NoCluster, Snapshot, Unreadable

NOTHING = "there is nothing here to which it applies"


@dataclass
class Outcome:
    """A control's verdict and findings. `error` is set if the control itself raised an error."""

    control: Control
    verdict: str  # pass, fail, unknown, waived, advice, not-applicable
    reason: str
    findings: list[Finding] = field(default_factory=list)
    duration_s: float = 0.0
    judged: dict[str, int] = field(default_factory=dict)  # how many objects, by kind
    error: BaseException | None = None

    @property
    def open(self) -> list[Finding]:
        """Findings that count and that no waiver covers."""
        return [each for each in self.findings if each.waiver is None and each.severity != ADVICE]

    @property
    def severity(self) -> str:
        """Of the worst finding that counts; without one, the control's own."""
        found = {finding.severity for finding in self.open}
        return next((severity for severity in SEVERITIES if severity in found), self.control.severity)

    def as_dict(self) -> dict[str, Any]:
        """The entry of `controls[]` in run.json (schema evenkeel.run/v1)."""
        return {
            **self.control.described(),
            "severity": self.severity,
            "verdict": self.verdict,
            "reason": self.reason,
            "findings": [_finding(finding) for finding in self.findings],
            "checked": self.judged,
            "duration_s": round(self.duration_s, 6),
        }


def _finding(finding: Finding) -> dict[str, Any]:
    said: dict[str, Any] = {
        "object": finding.object,
        "path": finding.path,
        "value": finding.value,
        "message": finding.message,
    }
    if finding.file:
        said |= {"file": finding.file, "line": finding.line}
    if named := owner(finding.subject):
        said["owner"] = named
    if finding.waiver is not None:
        said["waiver"] = finding.waiver
    if finding.severity == ADVICE:
        said["advice"] = True
    return said


def conclude(
    control: Control,
    expect: Expect | None,
    error: BaseException | None,
    *,
    snapshot: Snapshot | None = None,
    waivers: Waivers = NO_WAIVERS,
    weights: Weights | None = None,
) -> Outcome:
    """Makes the verdict from a control's findings and from how its function ended. Never `pass` for what could not be
    read: an error, something unreadable or an object that could not be decoded is `unknown`, and a control that checked
    nothing is `not-applicable`. A finding that counts and that no waiver covers is `fail`.
    """
    collected = expect or Expect()
    findings, unsure = list(collected.findings), list(collected.unsure)
    said = redact.text(str(error))  # a cluster may have written it
    ended = Outcome(control, "unknown", said, judged=collected.judged)
    match error:
        case None:
            pass
        case NotApplicable() | NoCluster():
            if not findings and not unsure:
                ended.verdict = "not-applicable"
                return ended
        case Unreadable() | LimitError():
            return ended  # a finding made before may rest on what could not be read: nothing is certain now
        case RecursionError():
            ended.reason = "an object is nested too deeply to be checked"
            return ended
        case AssertionError():
            findings.append(Finding(control.title, "", None, said.partition("\n")[0] or "assertion failed"))
        case pytest.skip.Exception():
            unsure.append(said)
        case _:
            ended.reason, ended.error = f"the control raised an error: {type(error).__name__}: {said}", error
            return ended

    for finding in findings:
        waiver = waivers.waiver(control.id, finding)
        finding.waiver = waiver.described() if waiver is not None else None
        finding.severity = weights.severity(control, finding) if weights is not None else ""
    outcome = Outcome(control, "pass", "; ".join(collected.notes), findings, judged=ended.judged)
    unread = snapshot.unread() if snapshot is not None else []
    if outcome.open:
        outcome.verdict = "fail"
    elif unsure or unread:
        outcome.verdict, outcome.reason = "unknown", "; ".join([*unsure, *(redact.text(str(each)) for each in unread)])
    elif any(finding.waiver is None for finding in findings):
        outcome.verdict = "advice"
    elif findings:
        outcome.verdict = "waived"
        outcome.reason = "; ".join(dict.fromkeys(each.waiver["justification"] for each in findings if each.waiver))
    elif expect is not None and not outcome.judged:
        outcome.verdict, outcome.reason = "not-applicable", outcome.reason or NOTHING
    return outcome


def judge(
    control: Control,
    snapshot: Snapshot,
    given: Mapping[str, Any],
    *,
    waivers: Waivers = NO_WAIVERS,
) -> Outcome:
    """Run a control on a snapshot without pytest: `given` has its arguments by name. Never raises if the
    control itself raises an error; that is in `Outcome.error`.
    """
    names = inspect.signature(control.function).parameters
    expect = Expect() if "expect" in names else None
    snapshot.forget_reads()
    started = time.perf_counter()
    error: BaseException | None = None
    try:
        if control.live and not snapshot.live:
            raise NoCluster("needs a live cluster")
        if control.cluster_wide:
            snapshot.require_cluster()
        control.function(**{name: expect if name == "expect" else given[name] for name in names})
    except (Exception, pytest.skip.Exception) as raised:
        error = raised
    outcome = conclude(control, expect, error, snapshot=snapshot, waivers=waivers)
    outcome.duration_s = time.perf_counter() - started
    return outcome


def summary(outcome: Outcome, limit: int = 20) -> str:
    """The findings as readable lines, for pytest's output."""
    lines = [f"{outcome.control.id} {outcome.control.title}"]
    open_findings: Sequence[Finding] = outcome.open
    for finding in open_findings[:limit]:
        place = f" ({finding.file}:{finding.line})" if finding.file else ""
        evidence = f" [{finding.path} = {finding.value!r}]" if finding.path else ""
        lines.append(f"  {finding.object}: {finding.message}{evidence}{place}")
    if len(open_findings) > limit:
        lines.append(f"  … and {len(open_findings) - limit} more")
    lines.append(f"  remedy: {outcome.control.remedy}")
    return "\n".join(lines)
