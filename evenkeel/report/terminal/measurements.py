"""Prints the faults and load tests of a run for the terminal, one entry each, and their common caveats once."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from evenkeel.base.result.alerts import UNNOTICED_CHECK, describe_alert
from evenkeel.base.result.loads import Load
from evenkeel.base.result.model import RECOVERY_CHECK, Experiment, Run, Verdict
from evenkeel.base.result.probe_summary import describe_probes
from evenkeel.base.result.verdict import VERDICTS
from evenkeel.base.wording import join_truncated
from evenkeel.report import wording
from evenkeel.report.terminal.console import BufferedConsole, cut, print_list

MAX_ENTRY_LENGTH = 140  # characters


class Result(NamedTuple):
    """A fault or a load test, with a sentence that names it and says what decided its verdict."""

    verdict: Verdict
    sentence: str
    target: str


def results(run: Run) -> list[Result]:
    """Return the faults and load tests of the run, the worst first. Of those that passed, load tests come first."""
    faults = [_of_fault(run, experiment) for experiment in run.experiments if not wording.needs_cluster(experiment)]
    loads = [
        Result(load.verdict, _describe_load(load), load.target) for load in run.loads if not wording.needs_cluster(load)
    ]
    return sorted([*loads, *faults], key=lambda result: VERDICTS.index(result.verdict))


def _of_fault(run: Run, fault: Experiment) -> Result:
    if fault.test in run.passed_tests and fault.verdict is Verdict.UNKNOWN:
        name = fault.test.rpartition("::")[2]
        return Result(Verdict.PASS, f"{fault.fault} {fault.title or fault.name}: {name} passed".lstrip(), fault.target)
    return Result(fault.verdict, _describe_fault(fault), fault.target)


def _describe_fault(fault: Experiment) -> str:
    title = fault.title or fault.name
    return f"{fault.fault} {title}{_repetition(fault)}: {wording.deciding_reason(fault)}".lstrip()


def _describe_load(load: Load) -> str:
    judged = [metric.what for metric in load.metrics if metric.budget is not None and metric.what]
    outcome = load.reason if load.verdict is not Verdict.PASS and load.reason else "; ".join(judged) or load.reason
    return f"Load: {load.title or load.name}{_repetition(load)}: {outcome}".removesuffix(": ")


def _repetition(result: Experiment | Load) -> str:
    return f" ({wording.REPEATED})" if result.repeated else ""


def print_results(run: Run, measured: Sequence[Result], console: BufferedConsole, count: int | None = None) -> None:
    """Print the faults and load tests in `measured`, followed by notes on Prometheus and on the probes.

    With a `count`, only that many are printed, and long lines are cut. Without one, all are printed in full, each with
    its target.
    """
    if not measured:
        return
    entries: list[tuple[str, str]] = []
    for result in measured[:count]:
        sentence = wording.strip_backticks(result.sentence)
        entries.append((result.verdict, sentence if count is None else cut(sentence, MAX_ENTRY_LENGTH)))
        if count is None and result.target:
            entries.append(("", result.target))
    has_omitted = len(entries) < len(measured)
    print_list(console, f"Measured ({count:,} of {len(measured):,})" if has_omitted else "Measured", entries)
    if confirmation := describe_prometheus(run.experiments):
        console.print(confirmation if count is None else cut(confirmation, MAX_ENTRY_LENGTH))
    for line in describe_alerts(run.experiments)[:count]:
        console.print(line if count is None else cut(line, MAX_ENTRY_LENGTH))
    if probes := describe_probes(*run.experiments):
        console.print(probes if count is None else cut(probes, 2 * MAX_ENTRY_LENGTH), style="dim")


def describe_prometheus(experiments: Sequence[Experiment]) -> str:
    """Say how many of the injected faults Prometheus confirms; empty if it was not asked about any."""
    injected = [fault for fault in experiments if fault.injected]
    if not any(fault.corroboration.source for fault in injected):
        return ""
    contradicted = [fault for fault in injected if Verdict.FAIL in _prometheus_verdicts(fault)]
    checks = [check for fault in injected if fault not in contradicted for check in fault.checks]
    recoveries = [check for check in checks if check.name == RECOVERY_CHECK]
    confirmed = sum(check.verdict is Verdict.PASS for check in recoveries)
    text = f"Prometheus confirms the cluster's recovery from {confirmed:,} of {wording.count(len(injected), 'fault')}"
    if contradicted:
        text += f", and disagrees about {join_truncated([fault.fault or fault.name for fault in contradicted])}"
    if without_series := sum(check.verdict is Verdict.NOT_APPLICABLE for check in recoveries):
        text += f". It lacks the series for {without_series:,}; the report says which"
    return f"{text}."


def describe_alerts(experiments: Sequence[Experiment]) -> list[str]:
    """Return a line for each outage that no alert noticed, and then one for each fault that has set off alerts."""
    advice, lines = [], []
    for fault in experiments:
        name = f"{fault.name} of {fault.target.partition(' (')[0]}" if fault.target else fault.name
        if any(check.name == UNNOTICED_CHECK for check in fault.checks):
            advice.append(f"Advice: no alert fired for the outage in {name}.")
        if fault.alerts:
            lines.append(f"Alerts in {name}: {'; '.join(map(describe_alert, fault.alerts))}.")
    return list(dict.fromkeys([*advice, *lines]))


def _prometheus_verdicts(fault: Experiment) -> set[Verdict]:
    """Return the verdicts of what Prometheus recorded, and of the checks that compare it with the probes."""
    checks = (check.verdict for check in fault.checks if check.name.startswith("prometheus-"))
    return {*checks, *(observation.verdict for observation in fault.corroboration.observations)}
