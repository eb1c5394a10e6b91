"""Formats the plan and the summary of `evenkeel prove`.

A *test* is one test: a scenario for one service or dependency. One fault can cover several tests. `prefix` is the
`NAMESPACE/` that is left out of names, and is empty if there are several namespaces.
"""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from textwrap import shorten

from evenkeel.base.result.measurement import LOAD_CHECK, TRAFFIC_KIND, Agreement, Measurement
from evenkeel.base.result.model import Run
from evenkeel.base.result.plan import Omission, PlanResult, Stage, Untested, WeaknessKind
from evenkeel.base.result.probe_summary import bare_reason
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.prove.judge.comparison import CellOutcome
from evenkeel.chaos.prove.judge.coverage import Caveat
from evenkeel.chaos.prove.judge.findings import Findings
from evenkeel.chaos.prove.plan.durations import WEAKNESS_S
from evenkeel.chaos.prove.plan.model import Plan
from evenkeel.chaos.prove.run.peak_load import SATURATION_CHECK
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, RequestResult, Result
from evenkeel.report import matrix, services, weaknesses
from evenkeel.report.plan import describe_action, describe_weakness, remedy, untested_lines
from evenkeel.report.terminal.measurements import describe_alerts, describe_prometheus
from evenkeel.report.wording import count, describe_diff

ROW_FORMAT = "{:<13} {:<16} {:<22} {}"
REACHABILITY_NOTE = (
    "These probes show that the service is reachable, not that it works. To test that, define an HTTP request, or a "
    "TCP request with `expect_text`, under `probes` in the policy."
)
LANES_NOTE = "Faults on services that don't call each other run at the same time."
REPAIR_NOTE = (
    f"Allow {matrix.format_estimate(WEAKNESS_S)} more for each weakness, because its fault is repeated. If something "
    "stays broken, all requests pause. If that does not help, it is restarted, and then, if needed, the related "
    "services that the plan rolls out."
)
ACCEPT_REFUSAL = "To pass without a refused fault, list its service under `accept_untested` in the policy."
CAVEATS = {
    Caveat.FAILED_WHILE_SLOW: "Requests failed while a dependency was slow: {}. That does not fail the run.",
    Caveat.OTHER_SERVICES: "Another Service of the pods of {} got no request. Add one under `probes` in the policy.",
    Caveat.OTHER_PORTS: "Not every port got a request: {}. Add one with `port` under `probes` in the policy.",
    Caveat.PROBE_NOT_AWAITED: "A silence ended before a liveness or readiness probe could have failed: {}.",
    Caveat.SHARED_PORT: "External addresses with one port may be one host, so they were disturbed together: {}.",
    Caveat.RELAY_INTERRUPTED: "The relay was interrupted, so for some seconds only probes measured: {}.",
    Caveat.NO_CRASH: "A killed pod gets SIGTERM, and no crash (--scenario crash) was tested for {}.",
    Caveat.NO_OVERLAP: "A journey through {} is a test, or fails if its calls overlap, so they did not.",
    Caveat.FEW_IN_FLIGHT: "Few requests were running when pods of {} stopped. A higher `rate` may show a cut one.",
}
NOTE_WIDTH = 145  # two lines
MAX_LINES = 6  # of each list below the weaknesses; the report has all


def fault_lines(plan: Plan, name: str, prefix: str) -> list[str]:
    """Return a heading for the service or namespace `name`, and the faults with their durations."""
    tests = [test for fault in plan.faults for test in fault.tests]
    total = len(tests) + len(plan.untested)
    duration = f", in about {matrix.format_estimate(plan.seconds)}" if plan.faults else ""
    lines = [f"Plan for {name}: {count(len(plan.faults), 'fault')} for {len(tests)} of {total} tests{duration}."]
    for number, fault in enumerate(plan.faults, 1):
        action = describe_action(fault.kind, fault.victims, prefix, fault.workload)
        lines.append(f"  {number}. ({matrix.format_estimate(fault.seconds)}) {action}")
        if fault.hits_nodes:
            tested = [test.service.removeprefix(prefix) for test in fault.tests]
            lines.append(f"       tests {join_truncated(tested, 8)}")
    return lines


def plan_text(plan: Plan, dry_runs: Sequence[runner.DryRun], name: str, prefix: str) -> str:
    """Return the plan for the service or namespace `name`. `dry_runs` has one entry for each fault."""
    lines = fault_lines(plan, name, prefix)
    lines += [LANES_NOTE] if any(fault.lane for fault in plan.faults) else []
    lines += [REPAIR_NOTE] if plan.faults else []
    if accepted := sorted({service for dry_run in dry_runs for service in dry_run.blast_radius}):
        lines.append(f"Accepted outages: {', '.join(accepted)}.")
    if any(fault.hits_nodes for fault in plan.faults):
        lines.append("Faults on nodes and zones also hit the pods of other namespaces.")
        lines.append("Each chooses its node again when it starts, because earlier faults move pods.")
    if plan.faults and not accepted:
        lines.append("No fault takes the last Ready pod of a service.")
    return "\n".join([*lines, *untested_section(plan.untested, prefix)])


def untested_section(untested: Sequence[Untested], prefix: str) -> list[str]:
    """Return the lines that say what is not tested and why; none if everything is."""
    lines = _untested_lines(untested, prefix)
    lines += [ACCEPT_REFUSAL] if any(test.omission is Omission.REFUSED for test in untested) else []
    return ["", "Not tested:", *(f"  {line}" for line in lines)] if untested else []


def _untested_lines(untested: Sequence[Untested], prefix: str) -> list[str]:
    """Return a line for each reason. Those that keep the run from passing come first."""
    return untested_lines(sorted(untested, key=lambda test: not test.omission.prevents_pass), prefix)


def gap_section(gaps: Sequence[str]) -> str:
    """Return a paragraph, to be appended to another, on what the observation of dependencies may have missed."""
    return "\n".join(["\n", "Dependencies may be missing:", *(f"  {gap}" for gap in gaps)]) if gaps else ""


def service_summary(outcomes: Sequence[CellOutcome]) -> str:
    """Return a table of estimates and measurements, with what was probed and every reason for not passing."""
    lines = ["", ROW_FORMAT.format("scenario", "estimated", "measured", "").rstrip()]
    for outcome in outcomes:
        measurement = outcome.measurement
        scenario = outcome.test.column
        estimate = matrix.format_cell(outcome.cell if measurement is None else measurement.estimate)
        if measurement is None:
            lines.append(ROW_FORMAT.format(scenario, estimate, "not measured", outcome.result.verdict))
        else:
            lines.append(ROW_FORMAT.format(scenario, estimate, str(measurement.impact), _agreement(measurement)))
            lines.append(f"  hit: {outcome.result.target}")
            lines.append(f"  probed: {', '.join(measurement.probes)}")
        lines += [
            f"  {check.message}" for check in outcome.result.checks if check.name in (LOAD_CHECK, SATURATION_CHECK)
        ]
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


def summary(run: Run, prefix: str) -> str:
    """Return about one screen: the weaknesses first, and then what was tested and what was not."""
    found, planned = weaknesses.of_run(run), run.plan or PlanResult()
    faults = count(sum(result.injected is not None for result in run.experiments), "fault")
    lines = ["", f"{count(len(found.to_fix), 'weakness')}:"] if found.to_fix else ["", "No weakness was confirmed."]
    for number, weakness in enumerate(found.to_fix, 1):
        lines.append(f"  {number}. {describe_weakness(weakness, prefix)}")
        lines += [f"     Fault: {without_namespace(weakness.fault, prefix)}."] if weakness.fault else []
        lines.append(f"     Measured: {without_namespace(weakness.evidence, prefix)}.")
        lines += [f"     Its last new output: {line[:NOTE_WIDTH]}" for line in weakness.output[-1:]]
        lines.append(f"     {remedy(weakness)}")
    lines += _section("Advice", [describe_weakness(advice, prefix) for advice in found.advice])
    unconfirmed = [
        f"{describe_weakness(suspected, prefix)} ({suspected.evidence}; {suspected.doubt})"
        for suspected in found.unconfirmed
    ]
    lines += _section("Not confirmed", unconfirmed)
    lines += _section(
        "Accepted", [f"{describe_weakness(accepted, prefix)} ({accepted.accepted_by})" for accepted in found.accepted]
    )
    lines += _section("Other faults that did not pass", list(_fault_lines(run.experiments, planned)))
    lines += traffic_section(run.experiments)
    total = len(planned.tested) + len(planned.untested)
    kinds = Counter(each.test.stage or each.test.column for each in planned.tested if each.verdict is not UNKNOWN)
    tested = ", ".join(f"{number} {kind}" for kind, number in kinds.items())
    lines += ["", f"{faults} made {kinds.total()} of {total} tests{tested and ': '}{tested}."]
    lines += [services.summary(run.services, prefix)] if run.services else []
    lines += filter(None, [describe_prometheus(run.experiments), *describe_alerts(run.experiments)[:MAX_LINES]])
    lines += [describe_diff(run.diff_from_earlier)] if run.diff_from_earlier else []
    if run.plan and not run.plan.weaknesses and not any(test.test.dependency for test in planned.tested):
        lines.append("No dependency was tested, so a weakness in a call would not have been found.")
    notes = [shorten(without_namespace(note, prefix), NOTE_WIDTH, placeholder=" …") for note in planned.notes]
    lines += _section(services.TITLE, services.untested_lines(run.services, prefix))
    lines += _section("Not tested", _untested_lines(planned.untested, prefix))
    return "\n".join([*lines, *_section("Notes", notes)])


def without_namespace(text: str, prefix: str) -> str:
    """Remove `prefix` from the names in a text, but not from a path or from the name of another namespace."""
    return re.sub(rf"(?<![^\s(]){re.escape(prefix)}", "", text)


def _section(title: str, lines: Sequence[str]) -> list[str]:
    more = [f"and {len(lines) - MAX_LINES} more in the report"] if len(lines) > MAX_LINES else []
    return ["", f"{title}:", *(f"  {line}" for line in (*lines[:MAX_LINES], *more))] if lines else []


def notes(findings: Findings, gaps: Sequence[str]) -> list[str]:
    """Return notes on the limitations of the run, and on the estimates that its measurements have shown to be wrong.

    A caveat is a limitation that applies to some services, and each gets one note that names them. `gaps` says why some
    dependencies may not have been detected.
    """
    lines = []
    if findings.overloads:
        lines.append(f"{count(findings.overloads, 'fault')} overloaded the cluster, and blamed nothing.")
    # The caveat that no crash was tested no longer applies to a service whose crash another fault has tested.
    resolved = {(Caveat.NO_CRASH, test.service) for test in findings.tested if test.stage is Stage.CRASH}
    for caveat, text in CAVEATS.items():
        if names := sorted(name for service_caveat, name in findings.caveats - resolved if service_caveat is caveat):
            lines.append(text.format(join_truncated(names)))
    wrong = {
        outcome.test: outcome
        for outcome in findings.cells
        if outcome.measurement and outcome.measurement.refuted
        if not outcome.test.workload  # the estimate may be about another workload of the Service
    }
    if wrong:
        cells = [f"{test} ({outcome.comparison})" for test, outcome in wrong.items()]
        lines.append(f"{count(len(cells), 'wrong estimate')}, for which nothing fails: {', '.join(cells)}")
    return [*lines, f"Dependencies may be missing: {'; '.join(gaps)}"] if gaps else lines


def traffic_section(results: Sequence[Result]) -> list[str]:
    """Return the longest outage and the highest latency of each journey and each request of the locustfile."""
    by_name: dict[str, dict[int, RequestResult]] = defaultdict(dict)
    for number, result in enumerate(results, 1):
        for request in result.targets:
            if request.kind == TRAFFIC_KIND:
                by_name[request.name][number] = request
    lines = ["", "Your requests, at their worst:"] if by_name else []
    for name, measured in sorted(by_name.items()):
        p99_s = max(request.latency.during.p99_s or 0.0 for request in measured.values())
        latency = [f"p99 up to {1000 * p99_s:.0f} ms"] if p99_s else []
        lines.append(f"  {name}: {'; '.join([*_outage_phrases(measured), *latency])}")
    return lines


def _outage_phrases(by_fault: Mapping[int, RequestResult]) -> list[str]:
    """Return the longest outage of one request, and the faults in which an outage may have gone unnoticed."""
    number, worst = max(by_fault.items(), key=lambda item: (item[1].affected_s, item[1].failed))
    bound = "at least " if worst.cut_short else ""
    phrases = [f"failed for {bound}{worst.affected_s:.1f} s in fault {number}"] if worst.failed else []
    unknown = [str(number) for number, request in by_fault.items() if request.verdict == UNKNOWN and not request.failed]
    if unknown:
        phrases.append(f"unknown in {'fault' if len(unknown) == 1 else 'faults'} {', '.join(unknown)}")
    return phrases or ["never failed"]


def _fault_lines(results: Sequence[Result], planned: PlanResult) -> Iterator[str]:
    """Yield the reasons of the faults that did not pass, unless a weakness or an untested test already has them."""
    given = {test.reason for test in planned.untested}
    for number, result in enumerate(results, 1):
        if result.verdict in (FAIL, UNKNOWN) and not has_weakness(result) and bare_reason(result) not in given:
            yield f"{number}. {result.name}, {result.verdict}: {bare_reason(result)}"


def has_weakness(result: Result) -> bool:
    """Return whether a weakness, confirmed or not, accounts for the fault's verdict."""
    return any(check.name in tuple(WeaknessKind) and check.verdict is result.verdict for check in result.checks)
