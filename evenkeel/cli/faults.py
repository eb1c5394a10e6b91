"""`evenkeel prove --fault` and `--soak`: faults that the user or chance chooses, instead of a plan."""

from __future__ import annotations

import secrets
import sys
import time
from typing import TYPE_CHECKING, Annotated

import msgspec
import typer

from evenkeel.base.result.verdict import EXIT_NOTHING_EVALUATED
from evenkeel.cli import options
from evenkeel.cli.disruption import (
    EDGE_OPTIONS,
    EXPERIMENT_OPTIONS,
    DryRun,
    Settings,
    exit_for_verdicts,
    experiment_session,
    record_dependencies,
    to_seconds,
    with_settings,
)
from evenkeel.cli.output import exit_with_error, print_json, print_result, print_stderr, wrap_to_terminal

if TYPE_CHECKING:
    from evenkeel.chaos.result import Result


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

    Exit codes: 1 an experiment failed, 2 interrupted, 5 one is unknown or none applies.
    """
    from evenkeel.chaos.context import labelled_system
    from evenkeel.chaos.experiment import runner
    from evenkeel.chaos.safety import interrupt
    from evenkeel.cli.chaos_text import plan_text, result_text

    ids = options.split_list(faults or (), "--fault")
    if leader:
        if target not in ("", labelled_system.TARGET):
            exit_with_error(f"--leader does not apply to --target {target}; leave one of them out")
        target = labelled_system.TARGET
        settings = msgspec.structs.replace(settings, leader=leader)
    results = []
    with experiment_session(settings, ids, allowed=settings.allow_disruption and not dry_run):
        if dry_run:
            plans = [runner.plan(experiment_id, settings, target) for experiment_id in ids]
            for plan in plans:
                typer.echo(
                    msgspec.json.encode(plan).decode() if output == "json" else _wrap_if_terminal(plan_text(plan))
                )
            raise typer.Exit(EXIT_NOTHING_EVALUATED if any(plan.refusals for plan in plans) else 0)
        audits = runner.audits_for(settings)
        with interrupt.track_signals() as was_interrupted:
            for experiment_id in ids:
                results.append(runner.run(experiment_id, settings, target, audits))
                if output == "text":
                    typer.echo(_wrap_if_terminal(result_text(results[-1])))
                record_dependencies(settings, results[-1])
                interrupted = was_interrupted()
                if interrupted:
                    print_stderr(interrupt.MESSAGE)
                    break
    if output == "json":
        print_json(results)
    exit_for_verdicts({r.verdict for r in results}, interrupted=interrupted)


@with_settings(EXPERIMENT_OPTIONS | options.APP)
def run_soak(
    soak: Annotated[
        str,
        typer.Option(metavar="DURATION", help="Inject faults in random order, and start none after this time: 30m."),
    ] = "",
    seed: Annotated[
        int, typer.Option(metavar="N", help="Repeat the order of an earlier soak; default: random.", show_default=False)
    ] = -1,
    output: options.Output = "text",
    *,
    settings: Settings,
) -> None:
    """Run experiments in random order, checking the cluster after each."""
    from evenkeel.chaos.experiment import runner
    from evenkeel.chaos.prove import soak as soaking
    from evenkeel.chaos.safety import interrupt
    from evenkeel.cli.chaos_text import result_text

    seconds = to_seconds(soak, "--soak")
    if not settings.allow_disruption:
        exit_with_error(runner.DISRUPTION_NOT_ALLOWED)
    seed = secrets.randbelow(2**31) if seed < 0 else seed
    with experiment_session(settings, allowed=True):
        cluster = settings.open_cluster()
        candidates = soaking.candidates(cluster.capabilities)
        if cluster.confined_to:
            candidates = [
                pick for pick in candidates if runner.find_experiment(pick.experiment)[1].requirements.namespaced
            ]
        audits = runner.audits_for(settings)
        deadline = time.monotonic() + seconds

        def run_pick(pick: soaking.Candidate) -> Result:
            result = runner.run(pick.experiment, settings, pick.target, audits)
            if output == "text":
                typer.echo(_wrap_if_terminal(result_text(result)))
            return result

        with interrupt.track_signals() as was_interrupted:
            results, end_reason = soaking.soak(
                candidates, seed, run_pick, lambda: soaking.stop_reason(was_interrupted(), time.monotonic() > deadline)
            )
            interrupted = was_interrupted()
    summary = soaking.summary(seed, candidates, results, end_reason)
    print_result({"soak": summary, "experiments": results}, soaking.format_summary(summary), json=output == "json")
    exit_for_verdicts({r.verdict for r in results}, interrupted=interrupted)


def _wrap_if_terminal(text: str) -> str:
    """Wrap `text` on a terminal. In a log, whole lines can be searched."""
    return wrap_to_terminal(text, hanging=4) if sys.stdout.isatty() else text
