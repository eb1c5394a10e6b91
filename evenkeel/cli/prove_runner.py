"""Runs `evenkeel prove`: shows the plan and the progress, prints the results, and writes the report."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from contextlib import closing
from functools import partial
from pathlib import Path

import typer
from msgspec import Struct
from msgspec.structs import replace

from evenkeel.base import progress
from evenkeel.base.profile import ProfileError, measurements
from evenkeel.base.result import model
from evenkeel.base.result.matrix import Matrix
from evenkeel.base.result.plan import PlanResult
from evenkeel.base.result.verdict import EXIT_NOTHING_EVALUATED
from evenkeel.base.wording import relative_path
from evenkeel.chaos.clients.probes.pod_manifest import KeptOutError
from evenkeel.chaos.prove.judge import reproducers
from evenkeel.chaos.prove.plan.model import PlannedFault
from evenkeel.chaos.prove.run import recording
from evenkeel.chaos.prove.run.plan_run import ENDING_ERRORS, PlanRun
from evenkeel.chaos.result import Result
from evenkeel.chaos.safety import interrupt
from evenkeel.cli import exit_text, prove_text, writes_text
from evenkeel.cli.output import exit_on_error, print_stderr, wrap_to_terminal
from evenkeel.cli.report_paths import RUN_DIRECTORY_HINT
from evenkeel.cli.status_line import status_line
from evenkeel.report import services
from evenkeel.report.matrix import format_estimate
from evenkeel.report.plan import describe_action
from evenkeel.report.writer import RunWriter

NOT_REACHED = "the run has not got to it"
WRITE_HINT = "; the report could not be written"


class Results(Struct, frozen=True):
    """What the planned faults have shown so far."""

    plan: PlanResult
    experiments: Sequence[Result] = ()
    matrix: Matrix | None = None
    problems: Sequence[str] = ()
    is_interrupted: bool = False

    def add_to(self, run: model.Run, others: Sequence[Result] = ()) -> None:
        """Put them into a run. Its `others` faults come last, because the plan refers to its own by their positions."""
        run.plan, run.experiments, run.matrix = self.plan, [*self.experiments, *others], self.matrix or run.matrix
        run.problems = list(dict.fromkeys([*run.problems, *self.problems]))


def preview(plan_run: PlanRun, other_writes: Iterable[str] = ()) -> int:
    """Print the plan without changing anything, and return the exit code. `other_writes` are those of a night."""
    plan_run.make_plan(read_only=True)
    _show_plan(plan_run, _echo, other_writes)
    reason = exit_text.untested_reason(plan_run.scope.counted(plan_run.plan.untested))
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

    def save(results: Results) -> None:
        results.add_to(writer.run)
        with exit_on_error(OSError, hint=WRITE_HINT):
            writer.save()
        writer.render()

    if writes := writes_text.section(*_writes(plan_run, plan_run.seconds, is_limit=True)):
        _echo(writes + "\n")  # the clients start before there is a plan
    results = measure(plan_run, save, _echo)
    results.add_to(writer.run)
    return _conclude(plan_run, writer, is_interrupted=results.is_interrupted)


def measure(plan_run: PlanRun, save: Callable[[Results], None], show: Callable[[str], None]) -> Results:
    """Show the plan, run its faults, and save the results after each.

    An interruption or an error that ends the run is not raised: the tests that remain are recorded as untested, with
    that reason.
    """

    def save_result(fault: PlannedFault) -> None:
        if not plan_run.settings.environment:  # stand-ins on kind say nothing about the declared dependencies
            _record_dependencies(plan_run, fault)
        save(_results(plan_run, NOT_REACHED))

    stop_reason = "the run was interrupted"
    interrupted = False
    problems = []
    try:
        with interrupt.track_signals() as was_interrupted, interrupt.graceful_shutdown(), closing(plan_run):
            plan_run.make_plan()
            _show_plan(plan_run, show)
            with status_line():
                early_end = plan_run.run_faults(was_interrupted, partial(_announce, plan_run), save_result)
                progress.record("removing the probe pods")
            stop_reason = early_end or stop_reason
            interrupted = was_interrupted()
    except KeyboardInterrupt:
        interrupted = True
    except ENDING_ERRORS as error:
        stop_reason = f"the run ended early: {error}"
        problems.append(stop_reason)
        if isinstance(error, KeptOutError):  # its advice is long
            stop_reason = "the cluster keeps the probe pods out; see the warning"
    return replace(_results(plan_run, stop_reason), problems=problems, is_interrupted=interrupted)


def _gap_lines(plan_run: PlanRun) -> str:
    return prove_text.gap_section(plan_run.observations.gaps if plan_run.observations else [])


def _writes(plan_run: PlanRun, seconds: float, *, is_limit: bool = False) -> Iterable[str]:
    faults = writes_text.Faults(plan_run.estimates.application, seconds, is_limit)
    return writes_text.of_faults(plan_run.settings, plan_run.settings.load_profile(), faults)


def _show_plan(plan_run: PlanRun, show: Callable[[str], None], other_writes: Iterable[str] = ()) -> None:
    text = prove_text.plan_text(plan_run.plan, plan_run.dry_runs(), plan_run.scope.name, plan_run.scope.prefix)
    show(text + _gap_lines(plan_run) + "\n")
    if writes := writes_text.section(*other_writes, *_writes(plan_run, plan_run.plan.seconds)):
        show(writes + "\n")
    if advice := plan_run.isolation_advice():
        show(advice + "\n")
    if plan_run.plan.faults and (
        lines := services.untested_lines(plan_run.services(expected=True), plan_run.scope.prefix)
    ):
        show("\n  ".join(["Responses before any fault:", *lines]) + "\n")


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


def _results(plan_run: PlanRun, stop_reason: str) -> Results:
    findings = plan_run.findings
    notes = prove_text.notes(findings, plan_run.observations.gaps if plan_run.observations else [])
    planned = findings.plan_result(plan_run.untested(stop_reason), [*plan_run.problems, *notes])
    planned = replace(planned, services=plan_run.services(), left_broken=plan_run.problems)
    return Results(planned, findings.experiments, findings.with_measurements(plan_run.estimates.matrix))


def _conclude(plan_run: PlanRun, writer: RunWriter, *, is_interrupted: bool) -> int:
    """Finish the run and its reports, print the summary with the next steps, and return the exit code."""
    findings, settings = plan_run.findings, plan_run.settings
    with exit_on_error(OSError, hint=WRITE_HINT):
        writer.finish(model.State.INTERRUPTED if is_interrupted else model.State.FINISHED, 0)
    if plan_run.scope.service:
        _echo(prove_text.service_summary(findings.cells))
    _echo(prove_text.summary(writer.run, plan_run.scope.prefix) + "\n")
    for advice in filter(
        None, (services.policy_advice(writer.run.services, writer.run.plan), exit_text.policy_advice(writer.run))
    ):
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
    if code := writer.run.summary.exit_code or 0:
        _echo(f"Exit code {code}: {exit_text.reason(writer.run)}.")
    return code


def _echo(text: str) -> None:
    typer.echo(wrap_to_terminal(text, hanging=3))
