"""Runs `evenkeel prove`: shows the plan and the progress, prints the results, and writes the report."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

import typer
from msgspec.structs import replace

from evenkeel.base.profile import ProfileError, measurements
from evenkeel.base.result import model
from evenkeel.base.result.plan import Omission, PlanResult, Untested
from evenkeel.base.result.verdict import EXIT_FAILED, EXIT_INTERRUPTED, EXIT_NOTHING_EVALUATED, exit_code_for
from evenkeel.chaos.experiment.runner import UsageError
from evenkeel.chaos.prove import recording
from evenkeel.chaos.prove.findings import Findings
from evenkeel.chaos.prove.model import PlannedFault
from evenkeel.chaos.prove.plan_run import PlanRun
from evenkeel.chaos.result import FAIL, PASS, Result
from evenkeel.chaos.safety import interrupt
from evenkeel.cli import prove_text
from evenkeel.cli.output import exit_on_error, print_stderr, wrap_to_terminal
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.report.matrix import format_estimate
from evenkeel.report.writer import RunWriter

WRITE_HINT = "; the report could not be written"


def preview(plan_run: PlanRun) -> int:
    """Print the plan without changing anything, and return the exit code."""
    plan_run.make_plan(read_only=True)
    _show_plan(plan_run)
    reason = untested_reason(plan_run.plan.untested, named=bool(plan_run.scope.columns))
    if not reason and plan_run.plan.faults:
        return 0
    _echo(f"Exit code {EXIT_NOTHING_EVALUATED}: {reason or 'no fault would run'}.")
    return EXIT_NOTHING_EVALUATED


def execute(plan_run: PlanRun) -> int:
    """Run the faults, write the report, and return the exit code."""
    with exit_on_error(OSError, hint="; name another place for the report with --run-dir"):
        writer = recording.start_run(plan_run.estimates.snapshot, plan_run.settings)
    plan_run.settings = replace(plan_run.settings, run_directory=str(writer.directory))

    def save_result(fault: PlannedFault) -> None:
        _record_dependencies(plan_run, fault)
        _add_results(writer.run, plan_run, plan_run.untested("the run has not got to it"))
        with exit_on_error(OSError, hint=WRITE_HINT):
            writer.save()
        writer.render()

    stop_reason = "the run was interrupted"
    try:
        with interrupt.track_signals() as was_interrupted:
            plan_run.make_plan()
            _show_plan(plan_run)
            stop_reason = plan_run.run_faults(was_interrupted, partial(_announce, plan_run), save_result) or stop_reason
            interrupted = was_interrupted()
    except KeyboardInterrupt:
        interrupted = True
    except (ClusterError, UsageError) as error:
        stop_reason = f"the run ended early: {error}"
        interrupted = False
        writer.run.problems.append(stop_reason)
    return _conclude(plan_run, writer, plan_run.untested(stop_reason), interrupted=interrupted)


def _namespace_prefix(plan_run: PlanRun) -> str:
    return f"{plan_run.scope.home_namespace}/"


def _gap_lines(plan_run: PlanRun) -> str:
    return prove_text.gap_section(plan_run.observations.gaps if plan_run.observations else [])


def _show_plan(plan_run: PlanRun) -> None:
    text = prove_text.plan_text(plan_run.plan, plan_run.blast_radii(), plan_run.scope.name, _namespace_prefix(plan_run))
    _echo(text + _gap_lines(plan_run) + "\n")


def _announce(plan_run: PlanRun, fault: PlannedFault) -> None:
    done = len(plan_run.findings.experiments)
    total = done + len(plan_run.plan.faults)
    action = prove_text.describe_fault(fault, _namespace_prefix(plan_run))
    remaining = format_estimate(plan_run.plan.seconds)
    print_stderr(wrap_to_terminal(f"Fault {done + 1} of {total}, {remaining} to go: {action}"))


def _record_dependencies(plan_run: PlanRun, fault: PlannedFault) -> None:
    outcomes = [outcome for subject, outcome in plan_run.findings.calls.items() if subject in fault.subjects]
    try:
        measurements.record(plan_run.settings.dependencies_path, outcomes)
    except ProfileError as error:
        print_stderr(wrap_to_terminal(f"WARNING: {error}"))


def _add_results(report: model.Run, plan_run: PlanRun, untested: list[Untested]) -> None:
    findings = plan_run.findings
    report.experiments = findings.experiments
    report.matrix = findings.with_measurements(plan_run.estimates.matrix)
    report.plan = PlanResult(tested=list(findings.tested.values()), untested=untested, weaknesses=findings.weaknesses)


def _conclude(plan_run: PlanRun, writer: RunWriter, untested: list[Untested], *, interrupted: bool) -> int:
    findings = plan_run.findings
    prefix = _namespace_prefix(plan_run)
    code, reason = exit_status(findings, untested, named=bool(plan_run.scope.columns), interrupted=interrupted)
    if plan_run.scope.service:
        not_run = [each for each in untested if each.subject not in findings.unmeasured]
        _echo(prove_text.service_summary(findings.cells))
        sections = [*prove_text.traffic_section(findings.experiments), *prove_text.untested_section(not_run, prefix)]
        _echo("\n".join(sections))
    else:
        _echo(prove_text.namespace_summary(findings, untested, _gap_lines(plan_run), prefix) + "\n")
    for problem in writer.run.problems:
        _echo(f"WARNING: {problem}")
    if findings.calls and plan_run.settings.dependencies_path.exists():
        typer.echo(f"To commit: {plan_run.settings.dependencies_path}")
    _add_results(writer.run, plan_run, untested)
    with exit_on_error(OSError, hint=WRITE_HINT):
        writer.finish(model.State.INTERRUPTED if interrupted else model.State.FINISHED, code)
    typer.echo(f"Report: {writer.report_path}")
    for error in writer.errors:
        print_stderr(f"ERROR: {error}")
    if code:
        _echo(f"Exit code {code}: {reason}.")
    return code


def _echo(text: str) -> None:
    typer.echo(wrap_to_terminal(text, hanging=3))


def exit_status(
    findings: Findings, untested: Sequence[Untested], *, named: bool, interrupted: bool = False
) -> tuple[int, str]:
    """Return the exit code and its reason. A scenario that this cluster cannot cause only counts if it was `named`."""
    services = dict.fromkeys(weakness.service for weakness in findings.weaknesses)
    failures = [f"weaknesses in {', '.join(services)}"] if services else []
    failures += [
        _failure(result, findings)
        for result in findings.experiments
        if result.verdict == FAIL and not prove_text.has_weakness(result)
    ]
    omission = untested_reason(untested, named=named) or _no_verdict_reason(findings)
    code = exit_code_for(findings.verdicts, evaluated=not omission, interrupted=interrupted)
    reasons = {
        EXIT_INTERRUPTED: "interrupted; the report has what was measured until then",
        EXIT_FAILED: "; ".join(dict.fromkeys(failures)),
        EXIT_NOTHING_EVALUATED: omission,
    }
    return code, reasons.get(code, "")


def _no_verdict_reason(findings: Findings) -> str:
    if unknown := dict.fromkeys(result.name for result in findings.experiments if result.verdict != PASS):
        return f"no verdict for {', '.join(unknown)}, for the reason given above"
    return "" if findings.tested else "nothing was tested"


def untested_reason(untested: Sequence[Untested], *, named: bool) -> str:
    """Return a phrase on the scenarios whose omission keeps a run from passing; empty if there are none."""
    counted = {Omission.REFUSED, Omission.NOT_MEASURED, *([Omission.NOT_APPLICABLE] if named else [])}
    columns = dict.fromkeys(each.subject.column for each in untested if each.omission in counted)
    return f"not tested, for the reason given above: {', '.join(columns)}" if columns else ""


def _failure(result: Result, findings: Findings) -> str:
    outcomes = [outcome for outcome in findings.cells if outcome.result is result]
    scenario = outcomes[0].subject.column if outcomes else "dependency"
    if any(outcome.measurement and outcome.measurement.refuted for outcome in outcomes):
        return f"{scenario}: the estimate was refuted"
    if result.stop_reason:
        return f"{scenario}: a stop condition ended the fault"
    if any(each.verdict == FAIL for each in outcomes) or any(each.verdict == FAIL for each in result.targets):
        return f"{scenario}: an outage was longer than the policy allows"
    checks = dict.fromkeys(check.name for check in result.checks if check.affects_verdict and check.verdict == FAIL)
    return f"{scenario}: " + (
        f"the check {', '.join(checks)} failed" if checks else "the cluster did not become healthy again"
    )
