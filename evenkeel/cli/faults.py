"""`evenkeel prove --fault`: injects the faults that the user names, instead of those that Evenkeel would plan."""

from __future__ import annotations

import sys
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import msgspec
import typer

from evenkeel.base.result.model import State
from evenkeel.base.result.services import best_by_name, missing
from evenkeel.base.result.verdict import EXIT_NOTHING_EVALUATED, exit_code_for
from evenkeel.cli import options
from evenkeel.cli.disruption import (
    EDGE_OPTIONS,
    EXPERIMENT_OPTIONS,
    DryRun,
    Settings,
    experiment_session,
    record_dependencies,
    with_settings,
)
from evenkeel.cli.output import exit_on_error, exit_with_error, print_json, print_stderr, wrap_to_terminal
from evenkeel.cli.report_paths import RUN_DIRECTORY_HINT

if TYPE_CHECKING:
    from evenkeel.report.writer import RunWriter


@with_settings(EXPERIMENT_OPTIONS | options.APP | EDGE_OPTIONS)
def run_faults(
    faults: Annotated[
        list[str] | None,
        typer.Option(
            "--fault",
            metavar="ID[,ID…]",
            help="Inject these faults into --app, one after the other: names or ids from `evenkeel explain faults`, "
            "or Chaos Toolkit files. May be repeated.",
        ),
    ] = None,
    target: Annotated[
        str, typer.Option(metavar="NAME", help="Target of the fault; `evenkeel explain ID` shows the choices.")
    ] = "",
    leader: Annotated[
        str, typer.Option(metavar="SELECTOR", help="Labels of your database's leader; implies --target labelled.")
    ] = "",
    dry_run: DryRun = False,
    output: options.Output = "text",
    *,
    settings: Settings,
) -> None:
    """Run experiments in sequence.

    Exit codes: 1 an experiment failed, 2 interrupted, 5 one is unknown, none applies, or a service was not tested.
    """
    from evenkeel.chaos.context import labelled_system
    from evenkeel.chaos.experiment import runner
    from evenkeel.chaos.faults.files.custom import Custom
    from evenkeel.chaos.result_text import result_text
    from evenkeel.chaos.safety import interrupt
    from evenkeel.cli.chaos_text import plan_text
    from evenkeel.report import overwriting, services

    ids = options.split_list(faults or (), "--fault")
    if leader:
        if target not in ("", labelled_system.VARIANT):
            exit_with_error(f"--leader does not apply to --target {target}; leave one of them out")
        target = labelled_system.VARIANT
        settings = msgspec.structs.replace(settings, leader=leader)
    if settings.run_directory:  # before the cluster is contacted
        with exit_on_error(OSError, hint=RUN_DIRECTORY_HINT):
            overwriting.check(Path(settings.run_directory))
    with exit_on_error(runner.UsageError, ValueError):
        found = [runner.find_experiment(name, target) for name in ids]
    for name, (_, fault) in zip(ids, found, strict=True):
        if isinstance(fault, Custom) and (irreversible := fault.irreversible_actions()):
            print_stderr(f"{name}: Evenkeel can't undo {', '.join(irreversible)}; only the file's own rollbacks can")
    results = []
    with experiment_session(settings, allowed=settings.allow_disruption and not dry_run):
        if dry_run:
            plans = [runner.dry_run(chosen, settings, fault) for chosen, fault in found]
            for plan in plans:
                typer.echo(
                    msgspec.json.encode(plan).decode() if output == "json" else _wrap_if_terminal(plan_text(plan))
                )
            raise typer.Exit(EXIT_NOTHING_EVALUATED if any(plan.refusals for plan in plans) else 0)
        audits = runner.audits_for(settings)
        writer = _start_run(settings) if settings.run_directory else None
        with interrupt.track_signals() as was_interrupted:
            for chosen, fault in found:
                results.append(runner.run_chosen(chosen, fault, settings, audits))
                if output == "text":
                    typer.echo(_wrap_if_terminal(result_text(results[-1])))
                record_dependencies(settings, results[-1])
                interrupted = was_interrupted()
                if interrupted:
                    print_stderr(interrupt.MESSAGE)
                    break
    probed = best_by_name(service for result in results for service in result.services)
    if output == "json":
        print_json(results)
    elif probed:
        typer.echo(_wrap_if_terminal("\n".join(["", *map(services.describe, probed)])))
    if advice := services.policy_advice(probed):
        print_stderr(f"\n{advice}")
    verdicts = {result.verdict for result in results} | {service.verdict for service in missing(probed)}
    code = exit_code_for(verdicts, interrupted=interrupted)
    if writer is not None:
        writer.run.experiments = results
        with exit_on_error(OSError, hint=RUN_DIRECTORY_HINT):
            writer.finish(State.INTERRUPTED if interrupted else State.FINISHED, code)
        print_stderr(f"Report: {writer.report_path}")
    raise typer.Exit(code)


def _start_run(settings: Settings) -> RunWriter:
    """Begin the run in place of an earlier one, whose reports must not stand for it if it is killed."""
    from evenkeel.audit.header import profile_header
    from evenkeel.report import origin
    from evenkeel.report.writer import RunHeader, RunWriter

    cluster = settings.open_cluster()
    with exit_on_error(OSError, hint=RUN_DIRECTORY_HINT):
        writer = RunWriter(Path(settings.run_directory), origin.collect())
        facts = {"name": cluster.name, "provider": cluster.provider}
        writer.set_header(RunHeader(facts, profile_header(settings.load_profile())))
        writer.save()
        writer.mark_as_latest()
    return writer


def _wrap_if_terminal(text: str) -> str:
    """Wrap `text` on a terminal. In a log, whole lines can be searched."""
    return wrap_to_terminal(text, hanging=4) if sys.stdout.isatty() else text
