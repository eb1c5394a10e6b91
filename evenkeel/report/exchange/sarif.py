"""SARIF 2.1.0, as code scanning of GitHub, GitLab and editors reads it: a rule for each control and fault, a result for
each finding.

What holds is left out: readers take every result for something to look at. An object of a cluster has no file; such a
result has its name as logical location.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterator
from pathlib import PurePath
from typing import Any
from urllib.parse import quote

import msgspec

from evenkeel.report import points, wording
from evenkeel.result.model import Control, Experiment, Finding, Run, State, Verdict

SCHEMA = "https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json"
LEVELS = {"critical": "error", "high": "error", "medium": "warning"}
MOST = 5_000  # results that GitHub shows of one file

Object = dict[str, Any]


def render(run: Run) -> str:
    """The log, with one run."""
    rules = [_rule(c.id, c.title, c.why, c.remedy or c.how, _level(c), c.layer or "other") for c in run.controls]
    faults = {points.fault(e): e.title or e.name for e in run.experiments}
    rules += [_rule(name, title, title, title, "error", "recovery") for name, title in faults.items()]
    places = {rule["id"]: number for number, rule in enumerate(rules)}
    results = [result for control in run.controls for result in _control(control)]
    results += [_fault(e) for e in run.experiments if e.verdict in (Verdict.FAIL, Verdict.UNKNOWN)]
    for result in results:
        result["ruleIndex"] = places[result["ruleId"]]
    results.sort(key=lambda result: ("suppressions" in result, _LEVELS.index(result["level"])))
    log = {
        "$schema": SCHEMA,
        "version": "2.1.0",
        "runs": [
            {
                "tool": {"driver": {"name": "Evenkeel", "version": run.tool.version or "unknown", "rules": rules}},
                "automationDetails": {"id": f"evenkeel/{run.cluster.label}/{run.id}"},
                "invocations": [_invocation(run)],
                "columnKind": "unicodeCodePoints",
                "results": results[:MOST],
            }
        ],
    }
    return msgspec.json.format(msgspec.json.encode(wording.readable(log)), indent=1).decode() + "\n"


_LEVELS = ("error", "warning", "note", "none")


def _invocation(run: Run) -> Object:
    """An unfinished run was no success, and a reader must not take what is missing for good."""
    said: Object = {
        "executionSuccessful": run.state is State.FINISHED and not run.problems,
        "startTimeUtc": run.started,
        "toolExecutionNotifications": [
            {"level": "error", "message": _message(problem)} for problem in run.problems[:MOST]
        ],
    }
    if run.finished:
        said["endTimeUtc"] = run.finished
    if run.summary.exit_code is not None:
        said["exitCode"] = run.summary.exit_code
    return said


def _rule(name: str, title: str, why: str, help: str, level: str, tag: str) -> Object:  # noqa: A002 - SARIF's word
    """GitHub wants the descriptions of every rule."""
    return {
        "id": name,
        "shortDescription": _message(title or name),
        "fullDescription": _message(why or title or name),
        "help": _message(help or title or name),
        "defaultConfiguration": {"level": level},
        "properties": {"tags": [tag]},
    }


def _level(control: Control) -> str:
    return LEVELS.get(control.severity, "note")


def _control(control: Control) -> Iterator[Object]:
    if control.verdict is Verdict.UNKNOWN:
        yield {
            "ruleId": control.id,
            "kind": "open",  # evaluated, but not decided
            "level": "none",
            "message": _message(f"could not be judged: {control.reason}"),
            "locations": [{"logicalLocations": [{"fullyQualifiedName": "cluster"}]}],  # GitHub wants one
        }
    for finding in control.findings:
        yield _finding(control, finding)


def _finding(control: Control, finding: Finding) -> Object:
    what = f"{control.id} {finding.object} {finding.path}".encode("utf-8", "backslashreplace")
    location: Object = {"logicalLocations": [{"fullyQualifiedName": finding.object, "kind": "resource"}]}
    if finding.file:
        location["physicalLocation"] = {
            "artifactLocation": _file(finding.file),
            "region": {"startLine": max(finding.line or 1, 1)},
        }
    said: Object = {
        "ruleId": control.id,
        "level": "note" if finding.advice else _level(control),
        "message": _message(f"{finding.object}: {finding.message}"),
        "locations": [location],
        "partialFingerprints": {"evenkeelFinding/v1": hashlib.sha256(what).hexdigest()},
    }
    if finding.waiver is not None:
        said["suppressions"] = [{"kind": "external", "status": "accepted", "justification": wording.waiver(finding)}]
    return said


def _fault(experiment: Experiment) -> Object:
    undecided = experiment.verdict is Verdict.UNKNOWN
    return {
        "ruleId": points.fault(experiment),
        "kind": "open" if undecided else "fail",
        "level": "none" if undecided else "error",
        "message": _message(wording.outcome(experiment)),
        "locations": [{"logicalLocations": [{"fullyQualifiedName": experiment.target or "cluster"}]}],
    }


def _file(name: str) -> Object:
    """Relative to where the manifests are checked out, as GitHub wants it."""
    path = PurePath(name)
    if path.is_absolute():
        return {"uri": "file://" + quote(path.as_posix(), errors="backslashreplace")}
    return {"uri": quote(path.as_posix(), errors="backslashreplace"), "uriBaseId": "%SRCROOT%"}


def _message(text: str) -> Object:
    return {"text": wording.without_marks(text) or "–"}
