"""Builds Allure results, in the format that Allure 2 and 3 both read, from the result model.

`render` writes a whole run.json as a results directory. `evenkeel.report.allure_plugin` adds the same content to the
results of `pytest --alluredir`.

The verdict `fail` is failed and `unknown` is broken (a problem of the environment); `waived`, `advice` and
`not-applicable` are skipped. The phases, targets and checks of a fault are its steps.
"""

from __future__ import annotations

import json
import uuid
from collections.abc import Sequence
from datetime import datetime, timedelta
from typing import Any

import msgspec
from allure_commons.model2 import Label, Status, StatusDetails, TestResult, TestStepResult
from attr import asdict

from evenkeel.base.result.model import Control, Experiment, Load, RequestResult, Run, Verdict, parse_timestamp
from evenkeel.report import conclusion, results, services, wording
from evenkeel.report.markdown import prose
from evenkeel.report.results import MAX_FINDINGS, TestKind

STATUS = {
    Verdict.PASS: Status.PASSED,
    Verdict.FAIL: Status.FAILED,
    Verdict.UNKNOWN: Status.BROKEN,
    Verdict.WAIVED: Status.SKIPPED,
    Verdict.ADVICE: Status.SKIPPED,
    Verdict.NOT_APPLICABLE: Status.SKIPPED,
}
SEVERITY = {"critical": "blocker", "high": "critical", "medium": "normal", "low": "minor", "info": "trivial"}
CATEGORIES = [
    {"name": "Controls and faults that failed", "matchedStatuses": [Status.FAILED]},
    {"name": "Could not be evaluated", "matchedStatuses": [Status.BROKEN]},
    {"name": "Waived", "matchedStatuses": [Status.SKIPPED], "messageRegex": "waived: .*"},
    {"name": "Not applicable", "matchedStatuses": [Status.SKIPPED], "messageRegex": "not applicable: .*"},
]
_EPICS = {TestKind.LOAD: "Load", TestKind.OWN: "Own tests"}
_UUID_NAMESPACE = uuid.uuid5(uuid.NAMESPACE_DNS, "evenkeel.dev")


def render(run: Run) -> dict[str, bytes]:
    """Return the files of a results directory, by name.

    Ids depend only on the run and the test, so rendering again replaces the files. `historyId` links the results of
    one test across runs.
    """
    files = metadata_files(run)
    tests = results.of_run(run)
    entries = [
        control_result(run, test.control) if test.control and test.kind is TestKind.CONTROL else _test_result(run, test)
        for test in tests
    ]
    if lines := conclusion.other_obstacles(run, tests):
        names = {"name": "the run is complete", "fullName": "evenkeel.run.complete", "trace": "\n".join(lines[1:])}
        entries.append(_result(run, Verdict.UNKNOWN, lines[0], {"epic": "Run"}, **names))
    for index, result in enumerate(entries):
        name = wording.printable(result.fullName)
        result.uuid = str(uuid.uuid5(_UUID_NAMESPACE, f"{run.id} {index} {name}"))
        result.historyId = result.testCaseId = uuid.uuid5(
            _UUID_NAMESPACE, f"{wording.printable(run.cluster.label)} {name}"
        ).hex
        content = asdict(result, filter=lambda _, value: value or value is False or value == 0)
        files[f"{result.uuid}-result.json"] = msgspec.json.encode(wording.printable_json(content))
    return files


def metadata_files(run: Run) -> dict[str, bytes]:
    """Return the files that describe the run's environment and Allure's categories, by name."""
    return {
        "environment.properties": _environment(run).encode("ascii"),
        "categories.json": msgspec.json.encode(CATEGORIES),
    }


def measurement_step(measurement: Experiment | Load) -> Any:
    """Return an experiment or a load test as an Allure `TestStepResult`. A fault's phases are its nested steps."""
    name = f"{measurement.title or measurement.name}: {measurement.target}"
    step = _step(name, STATUS[measurement.verdict], measurement.started, measurement.finished)
    if measurement.verdict is not Verdict.PASS:
        step.statusDetails = StatusDetails(
            message=f"{wording.verdict_label(measurement.verdict)}: {measurement.reason}"
        )
    if isinstance(measurement, Experiment):
        step.name = f"{measurement.fault} {name}"
        step.steps = _steps(measurement)
    return step


def _result(run: Run, verdict: Verdict, message: str, labels: dict[str, str], **fields: Any) -> Any:
    labels |= {"suite": f"evenkeel {labels['epic'].lower()}", "framework": "evenkeel", "host": run.cluster.label}
    details = StatusDetails(message=f"{wording.verdict_label(verdict)}: {message}", trace=fields.pop("trace", ""))
    return TestResult(
        status=STATUS[verdict],
        statusDetails=None if verdict is Verdict.PASS else details,
        stage="finished",
        labels=[Label(name=name, value=value) for name, value in labels.items() if value],
        **fields,
    )


def control_result(run: Run, control: Control) -> Any:
    """Return a control as an Allure `TestResult` with its labels, description and findings."""
    start = parse_timestamp(run.started)  # a control's own start is not recorded: only its duration is meaningful
    labels = {"epic": "Audit", "feature": wording.layer_title(control.layer), "layer": control.layer, "tag": control.id}
    labels |= {"family": control.id.partition("-")[0], "source": control.source}
    sections = {
        "Why": control.why,
        "How it is checked": control.how,
        "Remedy": control.remedy,
        "Source": control.source,
    }
    result = _result(
        run,
        control.verdict,
        control.findings[0].message if control.verdict is Verdict.FAIL and control.findings else control.reason,
        {**labels, "severity": SEVERITY.get(control.severity, "normal")},
        name=f"{control.id} {control.title}",
        fullName=f"evenkeel.{control.layer}.{control.id}",
        trace="\n".join(wording.finding_lines(control.findings, MAX_FINDINGS)),
        start=_ms(start),
        stop=_ms(start + timedelta(seconds=control.duration_s)),
        description="\n\n".join(f"**{name}:** {prose(text)}" for name, text in sections.items() if text),
    )
    owners = {finding.owner for finding in wording.blocking_findings(control) or control.findings}
    result.labels += [Label(name="owner", value=owner) for owner in sorted(owners - {""})]
    return result


def _test_result(run: Run, test: results.TestResult) -> Any:
    """Return a test that is no control. The phases of its only fault, or else its faults, are its steps."""
    fault = test.faults[0].fault if test.faults else ""
    labels = {"epic": _EPICS.get(test.kind, "Faults"), "feature": ", ".join(test.services) or fault, "tag": fault}
    measurements: Sequence[Experiment | Load] = [test.load] if test.load else test.faults
    is_one_fault = test.kind is TestKind.FAULT and len(test.faults) == 1
    start = parse_timestamp(next((each.started for each in measurements if each.started), run.started))
    message, _, trace = test.message.partition("\n")
    sections = {"What": test.title, "Limit": test.limit, "Measured": test.measured}
    return _result(
        run,
        test.verdict,
        message,
        {**labels, "layer": "elasticity" if test.load else "recovery", "severity": "critical"},
        name=test.name,
        fullName=f"evenkeel.{test.kind}.{test.name}",
        trace=trace,
        start=_ms(start),
        stop=_ms(start + timedelta(seconds=test.seconds)),
        description="\n\n".join(f"**{name}:** {prose(text)}" for name, text in sections.items() if text),
        steps=_steps(test.faults[0]) if is_one_fault else list(map(measurement_step, measurements)),
    )


def _steps(experiment: Experiment) -> list[Any]:
    steps = []
    if experiment.injected:
        steps.append(
            _step(
                f"Injected: {experiment.title or experiment.name} on {experiment.target}"
                if experiment.observed is None
                else f"Observed: {experiment.title}",
                Status.PASSED,
                experiment.injected,
                experiment.proven,
            )
        )
    if experiment.proof.what:
        proof = experiment.proof
        change = f"{proof.what}: {wording.format_value(proof.before)} → {wording.format_value(proof.after)}"
        steps.append(
            _step(f"Proof: {change}", Status.PASSED if experiment.proof.proven else Status.BROKEN, experiment.proven)
        )
    steps += [
        _step(
            f"{phase.kind.capitalize()} after {wording.duration(phase.since_injection_s)}: {phase.what}",
            Status.PASSED,
            phase.at,
        )
        for phase in experiment.phases
    ]
    if experiment.healed:
        steps.append(_step("Rolled back", Status.PASSED, experiment.healed, experiment.healthy))
    if experiment.healthy:
        steps.append(_step("Healthy again", Status.PASSED, experiment.healthy))
    steps += [
        _step(_outage(request), STATUS[request.verdict], experiment.injected, experiment.finished)
        for request in experiment.targets
    ]
    steps += [
        _step(f"{check.name}: {check.message}", STATUS[check.verdict], experiment.healthy, experiment.finished)
        for check in experiment.checks
    ]
    return steps


def _outage(request: RequestResult) -> str:
    return (
        f"{request.name}: longest outage {wording.longest_outage(request)}"
        f" ± {wording.duration(request.error_bar_s)}{wording.limit_suffix(request)};"
        f" {request.failed} of {request.requests} requests failed"
    )


def _step(name: str, status: str, start: str | None, stop: str | None = None) -> Any:
    return TestStepResult(name=name, status=status, stage="finished", start=_at(start), stop=_at(stop or start))


def _environment(run: Run) -> str:
    """Return the facts about the run as Java properties in ASCII."""
    facts = {
        "Run": run.id,
        "Cluster": run.cluster.label,
        "Provider": run.cluster.provider,
        "Distribution": run.cluster.distribution,
        "Kubernetes": run.cluster.version,
        "Nodes": str(len(run.cluster.nodes)),
        "Profile": run.profile.name,
        "Timings": run.timings,
        "Services": services.summary(run.services),
        "Evenkeel": run.tool.version,
        "PrivateText": run.private_text,
    }
    lines = [f"{name}={wording.one_line(value)}" for name, value in facts.items() if value]
    return "".join(f"{json.dumps(line)[1:-1]}\n" for line in lines)  # JSON has the same escapes


def _at(text: str | None) -> int | None:
    return None if text is None else _ms(parse_timestamp(text))


def _ms(time: datetime) -> int:
    return round(time.timestamp() * 1000)
