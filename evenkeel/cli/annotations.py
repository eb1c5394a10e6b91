"""Formats findings as file and line annotations for GitHub pull requests and GitLab merge requests."""

from __future__ import annotations

import hashlib
import os
import secrets
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from evenkeel.base.result.model import Control, Finding, Run, Verdict
from evenkeel.report import coverage, environments, wording

_GITHUB_LEVELS = {"critical": "error", "high": "error", "medium": "warning", "low": "notice"}
_GITLAB_SEVERITIES = {"critical": "critical", "high": "major", "medium": "minor", "low": "info"}
_GAP = Control(id="coverage", title="Not evaluated", severity="medium", verdict=Verdict.UNKNOWN)


@dataclass(frozen=True)
class Annotation:
    """A message at a line of a file. `identity` stays the same when the line moves."""

    check: str
    title: str
    message: str
    severity: str
    file: str
    line: int
    identity: str


def github(runs: Sequence[Run], text: str) -> str:
    """Return the summary `text`, followed by a workflow command for each finding and each coverage gap.

    The worst findings come first, because GitHub shows only ten errors and ten warnings per step.
    """
    return workflow_commands(_annotations(runs), text)


def gitlab(runs: Sequence[Run]) -> list[dict[str, object]]:
    """Return a report for `artifacts: reports: codequality`."""
    return code_quality_report(_annotations(runs))


def workflow_commands(annotations: Iterable[Annotation], text: str) -> str:
    """Return `text` and a GitHub command for each annotation. Commands are disabled within the untrusted `text`."""
    resume_token = f"end-{secrets.token_hex(8)}"
    lines = [f"::stop-commands::{resume_token}", text, f"::{resume_token}::"]
    for annotation in annotations:
        title = wording.one_line(f"{annotation.check} {annotation.title}")
        properties = (
            f"file={_escape_property(_path(annotation))},line={annotation.line or 1},title={_escape_property(title)}"
        )
        level = _GITHUB_LEVELS.get(annotation.severity, "warning")
        lines.append(f"::{level} {properties}::{_escape_data(annotation.message)}")
    return "\n".join(lines)


def code_quality_report(annotations: Iterable[Annotation]) -> list[dict[str, object]]:
    """Return the annotations in GitLab's format."""
    return [
        {
            "check_name": annotation.check,
            "description": annotation.message,
            "severity": _GITLAB_SEVERITIES.get(annotation.severity, "minor"),
            "fingerprint": hashlib.sha256(annotation.identity.encode("utf-8", "replace")).hexdigest(),
            "location": {"path": _path(annotation), "lines": {"begin": annotation.line or 1}},
        }
        for annotation in annotations
    ]


def _annotations(runs: Sequence[Run]) -> Iterator[Annotation]:
    for control, finding in _failures_with_file(runs):
        identity = f"{control.id} {finding.object} {finding.path} {finding.message}"
        message = _message(control, finding)
        yield Annotation(
            control.id, control.title, message, control.severity, finding.file or "", finding.line or 1, identity
        )


def _failures_with_file(runs: Sequence[Run]) -> Iterator[tuple[Control, Finding]]:
    """Yield the distinct findings that fail a run and have a file, worst first, and then the gaps as findings."""
    for failure in environments.failures(runs):
        yield from ((failure.control, finding) for finding in failure.findings if finding.file)
    for gap in coverage.distinct_gaps(runs):
        if gap.file:
            yield _GAP, Finding(object=gap.name, message=gap.reason, file=gap.file, line=gap.line)


def _message(control: Control, finding: Finding) -> str:
    remedy = f". {control.remedy}" if control.remedy else ""
    return wording.one_line(wording.strip_backticks(f"{wording.describe_finding(finding)}{remedy}"))


def _path(annotation: Annotation) -> str:
    """Return the path relative to the audit's working directory, which is the repository's root."""
    return os.path.normpath(wording.printable(annotation.file))


def _escape_data(text: str) -> str:
    return text.replace("%", "%25").replace("\r", "%0D").replace("\n", "%0A")


def _escape_property(text: str) -> str:
    return _escape_data(text).replace(":", "%3A").replace(",", "%2C")
