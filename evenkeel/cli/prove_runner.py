"""Runs `evenkeel prove`: shows the plan and the progress, prints the results, and writes the report."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing
from functools import partial
from pathlib import Path

import typer
from msgspec.structs import replace

from evenkeel.base import progress
from evenkeel.base.profile import ProfileError, measurements
from evenkeel.base.result import model
from evenkeel.base.result.plan import Omission, PlanResult, Untested
from evenkeel.base.result.verdict import EXIT_FAILED, EXIT_INTERRUPTED, EXIT_NOTHING_EVALUATED, exit_code_for
from evenkeel.base.wording import relative_path
from evenkeel.chaos.clients.probes.pod_manifest import KeptOutError
from evenkeel.chaos.prove.judge import reproducers
from evenkeel.chaos.prove.plan.model import PlannedFault
from evenkeel.chaos.prove.run import recording
from evenkeel.chaos.prove.run.plan_run import ENDING_ERRORS, PlanRun
from evenkeel.chaos.result import FAIL, UNKNOWN, Result
from evenkeel.chaos.safety import interrupt
from evenkeel.cli import prove_text
from evenkeel.cli.output import exit_on_error, print_stderr, wrap_to_terminal
from evenkeel.cli.report_paths import RUN_DIRECTORY_HINT
from evenkeel.cli.status_line import status_line
from evenkeel.report import services
from evenkeel.report.matrix import format_estimate
from evenkeel.report.plan import describe_action
from evenkeel.report.wording import count
from evenkeel.report.writer import RunWriter

INTERRUPTED = "interrupted; the report has what was measured until then"
WRITE_HINT = "; the report could not be written"


def preview(plan_run: PlanRun) -> int:
    """Print the plan without changing anything, and return the exit code."""
    plan_run.make_plan(read_only=True)
    _show_plan(plan_run)
    reason = untested_reason(plan_run.plan.untested, named=bool(plan_run.scope.columns))
    try:
        if plan_run.plan.faults and (warning := plan_run.check_probe_pods()):
            _echo(warning)
    except KeptOutError as error:
        reason = f"no fault would run, because {error}"
    if not reason and plan_run.plan.faults:
        return 0
    _echo(f"Exit code {EXIT_NOTHING_EVALUATED}: {reason or 'no fault would run'}.")
    return EXIT_NOTHING_EVALUATED


def execute(plan_run: PlanRun) -> int:
    """Run the faults, write the report, and return the exit code."""
    with exit_on_error(OSError, hint=RUN_DIRECTORY_HINT):
        writer = recording.start_run(plan_run.estimates.snapshot, plan_run.settings)
    plan_run.settings = replace(plan_run.settings, run_directory=str(writer.directory))
    return _conclude(plan_run, writer, *measure(plan_run, writer))


def measure(plan_run: PlanRun, writer: RunWriter) -> tuple[int, str]:
    """Run the faults, add their results to a run that has no others yet, and return the exit code with its reason.

    The report is saved after each fault. An interruption or an error that ends the run is not raised: the tests that
    remain are recorded as untested, with that reason.
    """

    def save_result(fault: PlannedFault) -> None:
        if not plan_run.settings.environment:  # stand-ins on kind say nothing about the declared dependencies
            _record_dependencies(plan_run, fault)
        with exit_on_error(OSError, hint=WRITE_HINT):
            _add_results(writer, plan_run, plan_run.untested("the run has not got to it"))
            writer.save()
        writer.render()

    stop_reason = "the run was interrupted"
    interrupted = False
    try:
        with interrupt.track_signals() as was_interrupted, interrupt.graceful_shutdown(), closing(plan_run):
            plan_run.make_plan()
            _show_plan(plan_run)
            with status_line():
                early_end = plan_run.run_faults(was_interrupted, partial(_announce, plan_run), save_result)
                progress.record("removing the probe pods")
            stop_reason = early_end or stop_reason
            interrupted = was_interrupted()
    except KeyboardInterrupt:
        interrupted = True
    except ENDING_ERRORS as error:
        stop_reason = f"the run ended early: {error}"
        writer.run.problems.append(stop_reason)
        if isinstance(error, KeptOutError):  # its advice is long
            stop_reason = "the cluster keeps the probe pods out; see the warning"
    planned = _add_results(writer, plan_run, plan_run.untested(stop_reason))
    scope, problems = plan_run.scope, writer.run.problems
    return exit_status(planned, writer.run.experiments, problems, named=bool(scope.columns), interrupted=interrupted)


def _gap_lines(plan_run: PlanRun) -> str:
    return prove_text.gap_section(plan_run.observations.gaps if plan_run.observations else [])


def _show_plan(plan_run: PlanRun) -> None:
    text = prove_text.plan_text(plan_run.plan, plan_run.dry_runs(), plan_run.scope.name, plan_run.scope.prefix)
    _echo(text + _gap_lines(plan_run) + "\n")
    if advice := plan_run.isolation_advice():
        _echo(advice + "\n")
    if plan_run.plan.faults and (
        lines := services.untested_lines(plan_run.services(expected=True), plan_run.scope.prefix)
    ):
        _echo("\n  ".join(["Responses before any fault:", *lines]) + "\n")


def _announce(plan_run: PlanRun, fault: PlannedFault) -> None:
    """Print which fault starts next, the estimated time left, and whether it is repeated to confirm a weakness."""
    total = plan_run.started - 1 + len(plan_run.plan.faults)
    action = describe_action(fault.kind, fault.victims, plan_run.scope.prefix, fault.workload)
    again = "" if plan_run.findings.weaknesses.suspected.keys().isdisjoint(fault.tests) else " (repeated)"
    remaining = format_estimate(plan_run.plan.seconds)
    print_stderr(wrap_to_terminal(f"Fault {plan_run.started} of {total}, {remaining} to go: {action}{again}"))


def _record_dependencies(plan_run: PlanRun, fault: PlannedFault) -> None:
    """Save which dependencies this fault has shown to be hard or soft, in the file that audits read."""
    outcomes = [outcome for test, outcome in plan_run.findings.calls.items() if test in fault.tests]
    try:
        measurements.record(plan_run.settings.dependencies_path, outcomes)
    except ProfileError as error:
        print_stderr(wrap_to_terminal(f"WARNING: {error}"))


def _add_results(writer: RunWriter, plan_run: PlanRun, untested: list[Untested]) -> PlanResult:
    """Put the results so far into the run."""
    findings = plan_run.findings
    notes = prove_text.notes(findings, plan_run.observations.gaps if plan_run.observations else [])
    planned = findings.plan_result(untested, [*plan_run.problems, *notes])
    planned = replace(planned, services=plan_run.services(), left_broken=plan_run.problems)
    writer.run.experiments = findings.experiments
    writer.run.matrix = findings.with_measurements(plan_run.estimates.matrix)
    writer.run.plan = planned
    return planned


def _conclude(plan_run: PlanRun, writer: RunWriter, code: int, reason: str) -> int:
    """Finish the run and its reports, print the summary with the next steps, and return `code`."""
    findings, settings = plan_run.findings, plan_run.settings
    with exit_on_error(OSError, hint=WRITE_HINT):
        writer.finish(model.State.INTERRUPTED if code == EXIT_INTERRUPTED else model.State.FINISHED, code)
    if plan_run.scope.service:
        _echo(prove_text.service_summary(findings.cells))
    _echo(prove_text.summary(writer.run, plan_run.scope.prefix) + "\n")
    if advice := services.policy_advice(writer.run.services, writer.run.plan):
        typer.echo(advice + "\n")
    for problem in writer.run.problems:
        _echo(f"WARNING: {problem}")
    if findings.weaknesses.confirmed:
        tests = relative_path(str(Path(settings.run_directory, reproducers.FOLDER)))
        typer.echo(f"Tests that fail until the fix:\n  {reproducers.pytest_command(settings, tests)}")
    if findings.calls and settings.dependencies_path.exists():
        typer.echo(f"To commit: {settings.dependencies_path}")
    typer.echo(f"Report: {writer.report_path}")
    for error in writer.errors:
        print_stderr(f"ERROR: {error}")
    if code:
        _echo(f"Exit code {code}: {reason}.")
    return code


def _echo(text: str) -> None:
    typer.echo(wrap_to_terminal(text, hanging=3))


def exit_status(
    planned: PlanResult,
    results: Sequence[Result],
    problems: Sequence[str] = (),
    *,
    named: bool,
    interrupted: bool = False,
) -> tuple[int, str]:
    """Return the exit code and its reason.

    A scenario that this cluster can't cause prevents a pass only if the user has asked for it, which `named` says.
    """
    to_fix = [weakness for weakness in planned.weaknesses if not weakness.accepted_by]
    failures = [f"{count(len(to_fix), 'weakness')} confirmed"] if to_fix else []
    failures += [
        _failure(result) for result in results if result.verdict is FAIL and not prove_text.has_weakness(result)
    ]
    # `omission` is the first reason why the run is incomplete. Any such reason prevents a pass.
    omission = untested_reason(planned.untested, named=named) or _no_verdict_reason(planned, results)
    omission = omission or next(iter([*problems, *planned.left_broken]), "") or services.exit_reason(planned.services)
    verdicts = [*(result.verdict for result in results), *(test.verdict for test in planned.tested)]
    code = exit_code_for(verdicts, evaluated=not omission, interrupted=interrupted)
    reasons = {
        EXIT_INTERRUPTED: INTERRUPTED,
        EXIT_FAILED: "; ".join(dict.fromkeys(failures)),
        EXIT_NOTHING_EVALUATED: omission,
    }
    return code, reasons.get(code, "")


def _no_verdict_reason(planned: PlanResult, results: Sequence[Result]) -> str:
    if planned.unconfirmed:
        return f"{count(len(planned.unconfirmed), 'weakness')} seen, but not confirmed"
    if unknown := dict.fromkeys(result.name for result in results if result.verdict is UNKNOWN):
        return f"no verdict for {', '.join(unknown)}, for the reason given above"
    return "" if planned.tested else "nothing was tested"


def untested_reason(untested: Sequence[Untested], *, named: bool) -> str:
    """Return a phrase on the scenarios whose omission keeps a run from passing; empty if there are none.

    These were refused or not measured. One that does not apply counts only if the user has `named` the scenarios.
    """
    counted = (
        test for test in untested if test.omission.prevents_pass or (named and test.omission is Omission.NOT_APPLICABLE)
    )
    columns = dict.fromkeys(test.test.column for test in counted)
    return f"not tested, for the reason given above: {', '.join(columns)}" if columns else ""


def _failure(result: Result) -> str:
    if result.stop_reason:
        return f"{result.name}: a stop condition ended the fault"
    if any(request.verdict is FAIL for request in result.targets):
        return f"{result.name}: an outage was longer than the policy allows"
    checks = dict.fromkeys(check.name for check in result.checks if check.affects_verdict and check.verdict is FAIL)
    return f"{result.name}: " + (
        f"the check {', '.join(checks)} failed" if checks else "the cluster did not become healthy again"
    )
