"""Allure results (the format that Allure 2 and 3 both read), made from run.json.

`fail` is failed, `unknown` is broken (trouble with the environment), `waived`, `advice` and `not-applicable` are
skipped. The phases, targets and checks of a fault are its steps. Why these and not allure-pytest's own results:
docs/decisions/0005-reports-from-one-model.md.
"""

from __future__ import annotations

import json
import uuid
from datetime import datetime, timedelta
from typing import Any

import msgspec
from allure_commons.model2 import Label, Parameter, Status, StatusDetails, TestResult, TestStepResult
from attr import asdict

from evenkeel.report import wording
from evenkeel.report.markdown import prose
from evenkeel.result.model import Control, Experiment, Run, Target, Verdict, moment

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
    {"name": "Could not be judged", "matchedStatuses": [Status.BROKEN]},
    {"name": "Waived", "matchedStatuses": [Status.SKIPPED], "messageRegex": "waived: .*"},
    {"name": "Not applicable", "matchedStatuses": [Status.SKIPPED], "messageRegex": "not applicable: .*"},
]
MOST_FINDINGS = 200
_OURS = uuid.uuid5(uuid.NAMESPACE_DNS, "evenkeel.dev")


def render(run: Run) -> dict[str, bytes]:
    """The files of a results directory, by name. Ids depend on the run and the control alone: rendering again replaces,
    and `historyId` joins the same control of different runs."""
    files = {
        "environment.properties": _environment(run).encode("ascii"),
        "categories.json": msgspec.json.encode(CATEGORIES),
    }
    results = [_control(run, control) for control in run.controls]
    results += [_experiment(run, experiment) for experiment in run.experiments]
    for n, result in enumerate(results):
        name = wording.printable(result.fullName)
        result.uuid = str(uuid.uuid5(_OURS, f"{run.id} {n} {name}"))
        result.historyId = result.testCaseId = uuid.uuid5(_OURS, f"{wording.printable(run.cluster.label)} {name}").hex
        content = asdict(result, filter=lambda _, value: value or value is False or value == 0)
        files[f"{result.uuid}-result.json"] = msgspec.json.encode(wording.readable(content))
    return files


def _result(run: Run, verdict: Verdict, message: str, labels: dict[str, str], **more: Any) -> Any:
    labels |= {"suite": f"evenkeel {labels['epic'].lower()}", "framework": "evenkeel", "host": run.cluster.label}
    details = StatusDetails(message=f"{wording.word(verdict)}: {message}", trace=more.pop("trace", ""))
    return TestResult(
        status=STATUS[verdict],
        statusDetails=None if verdict is Verdict.PASS else details,
        stage="finished",
        labels=[Label(name=name, value=value) for name, value in labels.items() if value],
        **more,
    )


def _control(run: Run, control: Control) -> Any:
    c = control
    start = moment(run.started)  # a control's own start is not recorded: only its duration says something
    labels = {"epic": "Audit", "feature": wording.layer(c.layer), "layer": c.layer, "tag": c.id}
    about = {"Why": c.why, "Judged": c.how, "Remedy": c.remedy, "Source": c.source}
    return _result(
        run,
        c.verdict,
        c.reason or wording.count(len(c.findings), "finding"),
        {**labels, "severity": SEVERITY.get(c.severity, "normal")},
        name=f"{c.id} {c.title}",
        fullName=f"evenkeel.{c.layer}.{c.id}",
        trace="\n".join(wording.listed(c.findings, MOST_FINDINGS)),
        start=_ms(start),
        stop=_ms(start + timedelta(seconds=c.duration_s)),
        description="\n\n".join(f"**{name}:** {prose(said)}" for name, said in about.items() if said),
    )


def _experiment(run: Run, experiment: Experiment) -> Any:
    e = experiment
    labels = {"epic": "Faults", "feature": e.fault, "layer": "recovery", "tag": e.fault or "experiment"}
    parameters = {"target": e.target, "driver": e.driver, "timings": run.timings, "simulated": str(e.simulated).lower()}
    start = e.started or run.started
    return _result(
        run,
        e.verdict,
        wording.outcome(e),
        {**labels, "severity": "critical"},
        name=f"{e.fault} {e.title or e.name}",
        fullName=f"evenkeel.experiment.{e.name}.{e.target}",
        start=_at(start),
        stop=_at(e.finished or start),
        steps=_steps(e),
        parameters=[Parameter(name=name, value=value) for name, value in parameters.items() if value],
    )


def _steps(experiment: Experiment) -> list[Any]:
    e = experiment
    steps = []
    if e.injected:
        steps.append(_step(f"Injected: {e.title or e.name} on {e.target}", Status.PASSED, e.injected, e.proven))
    if e.proof.what:
        shown = f"{e.proof.what}: {wording.plain(e.proof.before)} → {wording.plain(e.proof.after)}"
        steps.append(_step(f"Proof: {shown}", Status.PASSED if e.proof.proven else Status.BROKEN, e.proven))
    steps += [
        _step(f"{p.kind.capitalize()} after {wording.duration(p.since_injection_s)}: {p.what}", Status.PASSED, p.at)
        for p in e.phases
    ]
    if e.healed:
        steps.append(_step("Healed", Status.PASSED, e.healed, e.healthy))
    if e.healthy:
        steps.append(_step("Healthy again", Status.PASSED, e.healthy))
    steps += [_step(_outage(target), STATUS[target.verdict], e.injected, e.finished) for target in e.targets]
    steps += [_step(f"{c.name}: {c.message}", STATUS[c.verdict], e.healthy, e.finished) for c in e.checks]
    return steps


def _outage(target: Target) -> str:
    return (
        f"{target.name}: longest outage {wording.longest_outage(target)}"
        f" ± {wording.duration(target.error_bar_s)}{wording.allowance(target)};"
        f" {target.failed} of {target.requests} requests failed"
    )


def _step(name: str, status: str, start: str | None, stop: str | None = None) -> Any:
    return TestStepResult(name=name, status=status, stage="finished", start=_at(start), stop=_at(stop or start))


def _environment(run: Run) -> str:
    """Java properties, in ASCII."""
    facts = {
        "Run": run.id,
        "Cluster": run.cluster.label,
        "Provider": run.cluster.provider,
        "Distribution": run.cluster.distribution,
        "Kubernetes": run.cluster.version,
        "Nodes": str(len(run.cluster.nodes)),
        "Profile": run.profile.name,
        "Timings": run.timings,
        "Evenkeel": run.tool.version,
    }
    lines = [f"{name}={wording.one_line(value)}" for name, value in facts.items() if value]
    return "".join(f"{json.dumps(line)[1:-1]}\n" for line in lines)  # JSON has the same escapes


def _at(text: str | None) -> int | None:
    return None if text is None else _ms(moment(text))


def _ms(at: datetime) -> int:
    return round(at.timestamp() * 1000)
