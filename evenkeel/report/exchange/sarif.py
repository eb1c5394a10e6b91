"""SARIF 2.1.0 for code scanning in GitHub, GitLab and editors: a rule per control and fault, a result per finding.

Passing controls are omitted, because consumers treat every result as a problem. An object in a cluster has no file, so
its name is the result's logical location.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterator
from pathlib import PurePath
from typing import Any
from urllib.parse import quote

import msgspec

from evenkeel.base.result.model import Control, Experiment, Finding, Run, State, Verdict
from evenkeel.report import coverage, services, wording
from evenkeel.report.results import fault_name

SCHEMA = "https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json"
LEVELS = {"critical": "error", "high": "error", "medium": "warning"}
MAX_RESULTS = 5_000  # GitHub shows at most this many results per file

Object = dict[str, Any]


def render(run: Run) -> str:
    """Return a SARIF log that contains one run."""
    controls = services.with_controls(run)
    rules = [_rule(c.id, c.title, c.why, c.remedy or c.how, _level(c), c.layer or "other") for c in controls]
    faults = {fault_name(e): e.title or e.name for e in run.experiments}
    rules += [_rule(name, title, title, title, "error", "recovery") for name, title in faults.items()]
    rule_indexes = {rule["id"]: number for number, rule in enumerate(rules)}
    results = [result for control in controls for result in _control_results(control)]
    results += [_fault_result(e) for e in run.experiments if e.verdict in (Verdict.FAIL, Verdict.UNKNOWN)]
    for result in results:
        result["ruleIndex"] = rule_indexes[result["ruleId"]]
    results.sort(key=lambda result: ("suppressions" in result, _LEVEL_ORDER.index(result["level"])))
    log = {
        "$schema": SCHEMA,
        "version": "2.1.0",
        "runs": [
            {
                "tool": {"driver": {"name": "Evenkeel", "version": run.tool.version or "unknown", "rules": rules}},
                "automationDetails": {"id": f"evenkeel/{run.cluster.label}/{run.id}"},
                "invocations": [_invocation(run)],
                "columnKind": "unicodeCodePoints",
                "results": results[:MAX_RESULTS],
            }
        ],
    }
    return msgspec.json.format(msgspec.json.encode(wording.printable_json(log)), indent=1).decode() + "\n"


_LEVEL_ORDER = ("error", "warning", "note", "none")


def _invocation(run: Run) -> Object:
    """Return the invocation. An incomplete run is unsuccessful, so that missing results are not taken as passes."""
    covered = run.coverage is None or not run.coverage.gaps
    notifications = [("error", problem) for problem in run.problems]
    notifications += [
        ("warning", f"{gap.name} was not evaluated: {gap.reason}") for gap in coverage.distinct_gaps([run])
    ]
    notifications += [("note", services.describe(service)) for service in run.services]
    invocation: Object = {
        "executionSuccessful": run.state is State.FINISHED and not run.problems and covered,
        "startTimeUtc": run.started,
        "toolExecutionNotifications": [
            {"level": level, "message": _message(text)} for level, text in notifications[:MAX_RESULTS]
        ],
    }
    if run.finished:
        invocation["endTimeUtc"] = run.finished
    if run.summary.exit_code is not None:
        invocation["exitCode"] = run.summary.exit_code
    return invocation


def _rule(name: str, title: str, why: str, help: str, level: str, tag: str) -> Object:  # noqa: A002 - SARIF's word
    """Return a rule with all descriptions filled in, as GitHub requires."""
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


def _control_results(control: Control) -> Iterator[Object]:
    if control.verdict is Verdict.UNKNOWN:
        yield {
            "ruleId": control.id,
            "kind": "open",  # evaluated, but not decided
            "level": "none",
            "message": _message(f"could not be evaluated: {control.reason}"),
            "locations": [{"logicalLocations": [{"fullyQualifiedName": "cluster"}]}],  # required by GitHub
        }
    for finding in control.findings:
        yield _finding_result(control, finding)


def _finding_result(control: Control, finding: Finding) -> Object:
    identity = f"{control.id} {finding.object} {finding.path}".encode("utf-8", "backslashreplace")
    location: Object = {"logicalLocations": [{"fullyQualifiedName": finding.object, "kind": "resource"}]}
    if finding.file:
        location["physicalLocation"] = {
            "artifactLocation": _artifact_location(finding.file),
            "region": {"startLine": max(finding.line or 1, 1)},
        }
    result: Object = {
        "ruleId": control.id,
        "level": "note" if finding.advice else _level(control),
        "message": _message(f"{finding.object}: {finding.message}"),
        "locations": [location],
        "partialFingerprints": {"evenkeelFinding/v1": hashlib.sha256(identity).hexdigest()},
    }
    if finding.owner:
        result["properties"] = {"owner": finding.owner}
    if finding.waiver is not None:
        result["suppressions"] = [
            {"kind": "external", "status": "accepted", "justification": wording.describe_waiver(finding)}
        ]
    return result


def _fault_result(experiment: Experiment) -> Object:
    undecided = experiment.verdict is Verdict.UNKNOWN
    return {
        "ruleId": fault_name(experiment),
        "kind": "open" if undecided else "fail",
        "level": "none" if undecided else "error",
        "message": _message(wording.outcome(experiment)),
        "locations": [{"logicalLocations": [{"fullyQualifiedName": experiment.target or "cluster"}]}],
    }


def _artifact_location(name: str) -> Object:
    """Return the location of a file. Relative paths refer to the root of the checkout, as GitHub requires."""
    path = PurePath(name)
    if path.is_absolute():
        return {"uri": "file://" + quote(path.as_posix(), errors="backslashreplace")}
    return {"uri": quote(path.as_posix(), errors="backslashreplace"), "uriBaseId": "%SRCROOT%"}


def _message(text: str) -> Object:
    return {"text": wording.strip_backticks(text) or "–"}
