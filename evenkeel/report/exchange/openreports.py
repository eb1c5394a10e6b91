"""OpenReports policy reports, to be applied with kubectl and read by Kubernetes dashboards.

There is one Report per namespace, and one ClusterReport for all other results.
"""

from __future__ import annotations

import re
from collections import defaultdict
from hashlib import sha256
from typing import Any

import yaml

from evenkeel.base.result.model import Finding, Run, Verdict, parse_timestamp
from evenkeel.report import services, wording

API_VERSION = "openreports.io/v1alpha1"
RESULT_BY_VERDICT = {
    Verdict.PASS: "pass",
    Verdict.FAIL: "fail",
    Verdict.UNKNOWN: "error",
    Verdict.WAIVED: "skip",
    Verdict.ADVICE: "warn",
    Verdict.NOT_APPLICABLE: "skip",
}
WORST_FIRST = ("fail", "error", "warn", "skip", "pass")
MAX_RESULTS = 1_000  # per report, because the API server accepts objects of up to 1.5 MiB
MAX_MESSAGE_LENGTH = 1_000  # characters
_NAMESPACE = re.compile(r"[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?")

Object = dict[str, Any]


def render(run: Run) -> str:
    """Return the reports as YAML documents. Their names are constant, so each run replaces the previous reports."""
    results_by_namespace: dict[str, list[Object]] = defaultdict(list)
    for control in services.with_controls(run):
        policy = {"policy": control.id, "category": control.layer or "other"}
        policy |= {"severity": control.severity} if control.severity in wording.SEVERITIES else {}
        if not control.findings:
            results_by_namespace[""].append(policy | _result(control.verdict, control.reason or control.title))
        for finding in control.findings:
            verdict = Verdict.WAIVED if finding.waiver else Verdict.ADVICE if finding.advice else Verdict.FAIL
            namespace, resource = _resource(finding)
            owner = {"properties": {"owner": finding.owner}} if finding.owner else {}
            results_by_namespace[namespace].append(
                policy | _result(verdict, wording.describe_finding(finding)) | resource | owner
            )
    for experiment in run.experiments:
        policy = {"policy": experiment.fault or experiment.name, "rule": experiment.name, "category": "recovery"}
        results_by_namespace[""].append(policy | _result(experiment.verdict, wording.outcome(experiment)))
    documents = [_report(namespace, results, run) for namespace, results in sorted(results_by_namespace.items())]
    return yaml.safe_dump_all(wording.printable_json(documents), sort_keys=False, allow_unicode=True, width=120)


def _report(namespace: str, results: list[Object], run: Run) -> Object:
    results.sort(key=lambda result: WORST_FIRST.index(result["result"]))
    timestamp = {"seconds": int(parse_timestamp(run.finished or run.started).timestamp()), "nanos": 0}
    metadata: Object = {"name": "evenkeel", "labels": {"app.kubernetes.io/managed-by": "evenkeel"}}
    # A run that was narrowed, as with --owner, gets its own name, or it would replace the whole cluster's reports.
    if run.cluster.part:
        metadata["name"] += f"-{sha256(wording.printable(str(run.cluster.part)).encode()).hexdigest()[:8]}"
    if namespace:
        metadata["namespace"] = namespace
    metadata["annotations"] = {"evenkeel.dev/run": run.id}
    return {
        "apiVersion": API_VERSION,
        "kind": "Report" if namespace else "ClusterReport",
        "metadata": metadata,
        "source": "evenkeel",
        "summary": {word: sum(result["result"] == word for result in results) for word in WORST_FIRST},
        "results": [{**result, "timestamp": timestamp} for result in results[:MAX_RESULTS]],
    }


def _result(verdict: Verdict, message: str) -> Object:
    text = wording.strip_backticks(wording.one_line(message))
    return {
        "result": RESULT_BY_VERDICT[verdict],
        "message": text if len(text) <= MAX_MESSAGE_LENGTH else text[: MAX_MESSAGE_LENGTH - 1] + "…",
    }


def _resource(finding: Finding) -> tuple[str, Object]:
    """Return the namespace and object reference of a finding. Both are empty if it is not about an object."""
    kind, _, name = finding.object.partition(" ")
    namespace, _, name = name.rpartition("/")
    if not kind.isalnum() or not name or (namespace and not _NAMESPACE.fullmatch(namespace)):
        return "", {}
    reference = {"kind": kind, "name": name} | ({"namespace": namespace} if namespace else {})
    return namespace, {"resources": [reference]}
