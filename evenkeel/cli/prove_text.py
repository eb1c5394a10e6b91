"""Formats the plan and the summary of `evenkeel prove`."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence

from evenkeel.base.result.dependency_outcomes import Recovery
from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.measurement import LOAD_CHECK, Agreement, Measurement
from evenkeel.base.result.plan import Subject, Untested, WeaknessKind
from evenkeel.base.result.probe_summary import bare_reason
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.clients.traffic import outages
from evenkeel.chaos.prove.comparison import CellOutcome
from evenkeel.chaos.prove.findings import Findings
from evenkeel.chaos.prove.model import Plan, PlannedFault
from evenkeel.chaos.prove.peak_load import SATURATION_CHECK
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Result, Target
from evenkeel.report import matrix
from evenkeel.report.plan import describe_weakness, remedy, untested_lines
from evenkeel.report.wording import count

ROW_FORMAT = "{:<13} {:<16} {:<22} {}"
REACHABILITY_NOTE = (
    "These probes show that the service is reachable, not that it works. To test that, define an HTTP request, or a "
    "TCP request with `expect_text`, under `probes` in the policy."
)
_ACTIONS = {
    None: "block {}",
    Scenario.POD: "kill one pod of {}",
    Scenario.ROLLOUT: "roll out {}",
    Scenario.NODE: "cut the power of node {}",
    Scenario.ZONE: "cut the power of zone {}",
    Scenario.CONTROL_PLANE: "cut the power of control-plane node {}",
    Scenario.DRAIN: "drain node {}",
}
_RECOVERIES = {Recovery.YES: "recovers", Recovery.NO: "does not recover", Recovery.UNKNOWN: "recovery unknown"}


def describe_fault(fault: PlannedFault, prefix: str) -> str:
    """Return what the fault does. Names are shown without `prefix`."""
    targets = [" -> ".join(name.removeprefix(prefix) for name in target.split("=")) for target in fault.targets]
    return _ACTIONS[fault.scenario].format(", ".join(targets) or "with etcd's leader")


def plan_text(plan: Plan, blast_radii: Sequence[Sequence[str]], name: str, prefix: str) -> str:
    """Return the plan for the service or namespace `name`. `blast_radii` has one entry for each fault."""
    subjects = [subject for fault in plan.faults for subject in fault.subjects]
    total = len(subjects) + len(plan.untested)
    duration = f", in about {matrix.format_estimate(plan.seconds)}" if plan.faults else ""
    lines = [f"Plan for {name}: {count(len(plan.faults), 'fault')} for {len(subjects)} of {total} tests{duration}."]
    for number, (fault, services) in enumerate(zip(plan.faults, blast_radii, strict=True), 1):
        lines.append(f"  {number}. ({matrix.format_estimate(fault.seconds)}) {describe_fault(fault, prefix)}")
        tested = [subject.service.removeprefix(prefix) for subject in fault.subjects]
        if fault.scenario is not None and tested != [target.removeprefix(prefix) for target in fault.targets]:
            lines.append(f"       tests {join_truncated(tested, 8)}")
        if services:
            lines.append(f"       accepted outage: {', '.join(services)}")
    if any(fault.scenario is not None and not fault.scenario.traits.hits_one_workload for fault in plan.faults):
        lines.append("Faults on nodes and zones also hit the pods of other namespaces.")
    if plan.faults and not any(blast_radii):
        lines.append("No fault takes the last Ready pod of a service.")
    return "\n".join([*lines, *untested_section(plan.untested, prefix)])


def untested_section(untested: Sequence[Untested], prefix: str) -> list[str]:
    """Return the lines that say what is not tested and why; none if everything is."""
    return ["", "Not tested:", *(f"  {line}" for line in untested_lines(untested, prefix))] if untested else []


def gap_section(gaps: Sequence[str]) -> str:
    """Return a paragraph, to be appended to another, on what the observation of dependencies may have missed."""
    return "\n".join(["\n", "Dependencies may be missing:", *(f"  {gap}" for gap in gaps)]) if gaps else ""


def service_summary(outcomes: Sequence[CellOutcome]) -> str:
    """Return a table of estimates and measurements, with what was probed and every reason for not passing."""
    lines = ["", ROW_FORMAT.format("scenario", "estimated", "measured", "").rstrip()]
    for outcome in outcomes:
        measurement = outcome.measurement
        scenario = outcome.subject.column
        estimate = matrix.format_cell(outcome.cell if measurement is None else measurement.estimate)
        if measurement is None:
            lines.append(ROW_FORMAT.format(scenario, estimate, "not measured", outcome.result.verdict))
        else:
            lines.append(ROW_FORMAT.format(scenario, estimate, str(measurement.impact), _agreement(measurement)))
            lines.append(f"  hit: {outcome.result.target}")
            lines.append(f"  probed: {', '.join(measurement.probes)}")
        lines += [f"  {each.message}" for each in outcome.result.checks if each.name in (LOAD_CHECK, SATURATION_CHECK)]
        lines += [f"  accepted outage: {service}" for service in outcome.result.blast_radius]
        if outcome.result.verdict != PASS:
            lines.append(f"  {outcome.result.reason}")
    if any(outcome.measurement and not outcome.measurement.functional for outcome in outcomes):
        lines += ["", REACHABILITY_NOTE]
    return "\n".join(lines)


def _agreement(measurement: Measurement) -> str:
    if measurement.agreement is Agreement.CONFIRMED and not measurement.functional:
        return "reachability as estimated"
    return measurement.agreement


def namespace_summary(findings: Findings, untested: Sequence[Untested], gaps: str, prefix: str) -> str:
    """Return what the faults have shown, and last the weaknesses. `gaps` is a `gap_section`."""
    faults = count(sum(result.injected is not None for result in findings.experiments), "fault")
    lines = ["", f"{faults} made {len(findings.tested)} of {len(findings.tested) + len(untested)} tests."]
    lines += _cell_lines(findings, prefix)
    lines += ["", "Dependencies, while blocked:"] if findings.calls else []
    names = {subject: _short(subject, prefix) for subject in sorted(findings.calls, key=str)}
    for subject, name in names.items():
        outcome = findings.calls[subject]
        width = max(map(len, names.values()))
        lines.append(f"  {name:<{width}}  {outcome.strength}  {outcome.response}, {_RECOVERIES[outcome.recovers]}")
    lines += traffic_section(findings.experiments)
    lines += _fault_lines(findings)
    lines += untested_section(untested, prefix)
    return "\n".join(lines) + gaps + "\n".join(["\n", *_weakness_lines(findings, untested)])


def traffic_section(results: Sequence[Result]) -> list[str]:
    """Return the longest outage and the highest latency of each request of the locustfile; no lines without one."""
    by_name: dict[str, dict[int, Target]] = defaultdict(dict)
    for number, result in enumerate(results, 1):
        for target in result.targets:
            if target.kind == outages.KIND:
                by_name[target.name][number] = target
    lines = ["", "Your requests, at their worst:"] if by_name else []
    for name, measured in sorted(by_name.items()):
        p99_s = max(target.latency.during.p99_s or 0.0 for target in measured.values())
        latency = [f"p99 up to {1000 * p99_s:.0f} ms"] if p99_s else []
        lines.append(f"  {name}: {'; '.join([*_outage_phrases(measured), *latency])}")
    return lines


def _outage_phrases(by_fault: Mapping[int, Target]) -> list[str]:
    """Return the longest outage of one request, and the faults in which an outage may have gone unnoticed."""
    number, worst = max(by_fault.items(), key=lambda each: (each[1].affected_s, each[1].failed))
    bound = "at least " if worst.cut_short else ""
    phrases = [f"failed for {bound}{worst.affected_s:.1f} s in fault {number}"] if worst.failed else []
    unknown = [str(number) for number, target in by_fault.items() if target.verdict == UNKNOWN and not target.failed]
    if unknown:
        phrases.append(f"unknown in {'fault' if len(unknown) == 1 else 'faults'} {', '.join(unknown)}")
    return phrases or ["never failed"]


def _short(subject: Subject, prefix: str) -> str:
    return f"{subject.service.removeprefix(prefix)} -> {subject.dependency.removeprefix(prefix)}"


def _cell_lines(findings: Findings, prefix: str) -> Iterator[str]:
    """Yield the number of cells that passed for each scenario, and a line for each other measured cell."""
    measured = [(outcome, outcome.measurement) for outcome in findings.cells if outcome.measurement is not None]
    if measured:
        yield from ("", "Cells of the failure matrix:")
    for column in dict.fromkeys(outcome.subject.column for outcome, _ in measured):
        of_column = [(outcome, measurement) for outcome, measurement in measured if outcome.subject.column == column]
        others = [(outcome, measurement) for outcome, measurement in of_column if outcome.verdict != PASS]
        subjects = {outcome.subject for outcome, _ in of_column}
        passed = subjects - {outcome.subject for outcome, _ in others}
        yield f"  {column}: {len(passed)} of {len(subjects)} as estimated and within their limits"
        for outcome, measurement in others:
            notes = [f"estimated {matrix.format_cell(measurement.estimate)}"]
            notes += [f"{outcome.cell.allowed_s:g} s allowed"] if measurement.over_limit else []
            notes += [measurement.reason] if outcome.verdict != FAIL else []
            yield f"    {outcome.subject.service.removeprefix(prefix)}: {measurement.impact} ({'; '.join(notes)})"
    if names := sorted(
        {each.subject.service.removeprefix(prefix) for each, probed in measured if not probed.functional}
    ):
        yield f"  No request is defined for {join_truncated(names, 8)}. {REACHABILITY_NOTE}"


def _fault_lines(findings: Findings) -> Iterator[str]:
    """Yield the reasons of the faults that did not pass, although the lines on cells and weaknesses show nothing."""
    explained = [outcome.result for outcome in findings.cells if outcome.verdict != PASS]
    others = [
        (number, result)
        for number, result in enumerate(findings.experiments, 1)
        if result.verdict != PASS
        and result.injected is not None
        and result not in explained
        and not has_weakness(result)
    ]
    if others:
        yield from ("", "Other faults that did not pass:")
    for number, result in others:
        yield f"  {number}. {result.name}, {result.verdict}: {bare_reason(result)}"


def has_weakness(result: Result) -> bool:
    """Return whether the fault revealed a weakness."""
    return any(check.name in tuple(WeaknessKind) for check in result.checks)


def _weakness_lines(findings: Findings, untested: Sequence[Untested]) -> Iterator[str]:
    if findings.weaknesses:
        yield "Weaknesses:"
    elif not findings.calls:
        yield "No dependency was measured, so hidden dependencies and missing timeouts would not have been found."
    else:
        missing = sum(each.subject.scenario is None for each in untested)
        total = len(findings.calls) + missing
        yield f"No weakness found in the {len(findings.calls)} of {total} known dependencies that were blocked."
    for number, weakness in enumerate(findings.weaknesses, 1):
        yield f"  {number}. {describe_weakness(weakness)}"
        yield f"     Measured: {weakness.evidence}"
        yield f"     {remedy(weakness)}"
