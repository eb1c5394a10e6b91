"""The commands `evenkeel chaos list`, `files`, `run`, `soak`, `role` and `heal`."""

from __future__ import annotations

import secrets
import sys
import time
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import msgspec
import typer

from evenkeel.base.result.verdict import EXIT_FAILED, EXIT_NOTHING_EVALUATED
from evenkeel.cli import options
from evenkeel.cli.disruption import (
    EDGE_OPTIONS,
    EXPERIMENT_OPTIONS,
    Settings,
    exit_for_verdicts,
    experiment_session,
    record_dependencies,
    with_settings,
)
from evenkeel.cli.output import exit_on_error, exit_with_error, print_json, print_result, print_stderr, wrap_to_terminal

if TYPE_CHECKING:
    from evenkeel.chaos.result import Result

app = typer.Typer(
    name="chaos", help="Inject faults, measure the outages, and roll back every change.", no_args_is_help=True
)


@app.command("list")
def list_(
    output: options.Output = "text",
    markdown: Annotated[
        bool, typer.Option("--markdown", help="Print Markdown, as in docs/reference/faults.md.")
    ] = False,
) -> None:
    """List the experiments with their faults, targets and requirements."""
    from evenkeel.chaos import experiment
    from evenkeel.chaos.faults.catalogue import fault
    from evenkeel.cli.chaos_text import faults_markdown

    if markdown:
        typer.echo(faults_markdown(), nl=False)
        return
    rows = []
    for name, definition in sorted(experiment.load_all().items(), key=lambda item: item[1].fault):
        fault_type = fault(definition.fault)
        needs = sorted(fault_type.requirements.capabilities)
        targets = dict(fault_type.targets)
        rows.append(
            {
                "experiment": name,
                "fault": definition.fault,
                "title": definition.title,
                "targets": targets,
                "needs": needs,
            }
        )
        if output == "text":
            typer.echo(
                f"{definition.fault:5} {name:24} {definition.title}" + (f"  needs {', '.join(needs)}" if needs else "")
            )
            for target, description in targets.items():
                typer.echo(f"      --target {target:18} {description}")
    if output == "json":
        print_json(rows)


@app.command()
def files(
    folder: Annotated[Path, typer.Argument(help="Directory to write to.")] = Path("experiments"),
) -> None:
    """Write the Chaos Toolkit file of every fault.

    Run this after adding or changing a fault.
    """
    from evenkeel.chaos.faults import catalogue, experiment_file

    for fault in catalogue.all_faults().values():
        path = folder / experiment_file.relative_path(fault)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(experiment_file.render(fault))


@app.command()
@with_settings(EXPERIMENT_OPTIONS | options.APP | EDGE_OPTIONS)
def run(
    ids: Annotated[list[str], typer.Argument(metavar="ID...", help="Experiments: names, fault ids, or files.")],
    target: Annotated[str, typer.Option(help="Target of the fault; `evenkeel chaos list` shows the choices.")] = "",
    leader: Annotated[
        str, typer.Option(metavar="SELECTOR", help="Labels of your database's leader; implies --target labelled.")
    ] = "",
    dry_run: Annotated[bool, typer.Option("--dry-run", help="Only show what would be changed.")] = False,
    output: options.Output = "text",
    *,
    settings: Settings,
) -> None:
    """Run experiments in sequence.

    Exit codes: 1 an experiment failed, 2 interrupted, 5 none was evaluated.
    """
    from evenkeel.chaos import interrupt, labelled_system, runner
    from evenkeel.cli.chaos_text import plan_text, result_text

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


@app.command()
@with_settings(EXPERIMENT_OPTIONS | options.APP)
def soak(
    minutes: Annotated[float, typer.Option(min=0, help="Start no new experiment after this time.")],
    seed: Annotated[int, typer.Option(help="Repeat the order of an earlier soak; default: random.")] = -1,
    output: options.Output = "text",
    *,
    settings: Settings,
) -> None:
    """Run experiments in random order, checking the cluster after each.

    The exit codes are those of `evenkeel chaos run`.
    """
    from evenkeel.chaos import interrupt, runner
    from evenkeel.chaos import soak as soaking
    from evenkeel.cli.chaos_text import result_text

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
        deadline = time.monotonic() + 60 * minutes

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


@app.command()
def role(
    ids: Annotated[
        list[str] | None, typer.Argument(metavar="[ID...]", help="Fault ids; default: all that need only the API.")
    ] = None,
    app: options.App = options.REFERENCE_APP,
    namespace: Annotated[
        str,
        typer.Option("--namespace", "-n", metavar="NAME", help="Print only a Role, for runs within this namespace."),
    ] = "",
    nodes: Annotated[
        bool, typer.Option("--nodes", help="Without ids, also include faults that use privileged pods on nodes.")
    ] = False,
) -> None:
    """Print RBAC manifests with the least permissions for these faults."""
    from evenkeel.chaos.application import parse
    from evenkeel.chaos.faults.catalogue import fault
    from evenkeel.chaos.role import api_only_faults, manifests, namespace_manifests, node_faults
    from evenkeel.kube.clusters.cluster import ClusterError

    ids = [entry.upper() for entry in ids or ()]
    try:
        applications = parse(app, namespace)
        faults = [fault(entry) for entry in ids] if ids else node_faults() if nodes else api_only_faults()
    except (KeyError, ValueError) as error:
        exit_with_error(error.args[0])
    if namespace:
        selected = faults if ids or nodes else [entry for entry in faults if entry.requirements.namespaced]
        with exit_on_error(ClusterError):
            typer.echo(namespace_manifests(selected, namespace), nl=False)
        return
    arguments = "".join(f" {entry}" for entry in ids) or (" --nodes" if nodes else "")
    arguments += "" if app == options.REFERENCE_APP else f" --app {app}"
    typer.echo(manifests(faults, applications, arguments), nl=False)


@app.command()
def heal(
    cluster: Annotated[
        str, typer.Option(metavar="NAME", help="Roll back only in this cluster: lab or kubeconfig.")
    ] = "",
    kubeconfig: options.Kubeconfig = None,
    context: Annotated[str, typer.Option(metavar="NAME", help="Roll back only in this context's cluster.")] = "",
    namespace: Annotated[
        str,
        typer.Option("--namespace", "-n", metavar="NAME", help="Roll back only runs confined to this namespace."),
    ] = "",
    timeout_s: Annotated[
        float, typer.Option("--timeout", "--patience", metavar="SECONDS", help="Timeout for the rollbacks, in seconds.")
    ] = 60.0,
    take_over: Annotated[
        bool,
        typer.Option("--take-over", help="Stop the watchdog that is rolling back a killed run, and retry now."),
    ] = False,
    dismiss: Annotated[
        list[str] | None,
        typer.Option(
            metavar="RUN[:ENTRY]",
            help="Abandon this rollback, or all rollbacks of a run. The change is NOT undone. May be repeated.",
        ),
    ] = None,
    reason: Annotated[str, typer.Option(help="Reason for --dismiss; recorded in the journal.")] = "",
    output: options.Output = "text",
) -> None:
    """Roll back the changes of runs that were killed.

    Active runs are not affected. If several clusters have changes, name one.

    Exit code 1: a change could not be rolled back.
    """
    from evenkeel.chaos.safety import leftovers
    from evenkeel.chaos.safety.journal import JournalError
    from evenkeel.chaos.safety.state import StateError, journal_paths
    from evenkeel.kube.clusters import open_cluster, select
    from evenkeel.kube.clusters.cluster import ClusterError

    cluster_named = bool(cluster or kubeconfig or context)
    with exit_on_error(StateError, JournalError, ClusterError, ValueError):
        outcomes = leftovers.dismiss(journal_paths(), dismiss or (), reason)
        for change in (change for outcome in outcomes for change in outcome.dismissed):
            print_stderr(f"dismissed, NOT undone: {change}")
        pending = leftovers.find(journal_paths())
        if cluster_named:
            pending = leftovers.for_cluster(
                pending, open_cluster(select(cluster, kubeconfig, context), kubeconfig, context)
            )
    if namespace:
        others = [leftover for leftover in pending if leftover.cluster.get("namespace") != namespace]
        if others:
            print_stderr(
                f"skipped {len(others)} run(s) not confined to namespace {namespace}: heal them without --namespace"
            )
        pending = [leftover for leftover in pending if leftover not in others]
    killed = [leftover for leftover in pending if leftover.state != leftovers.State.RUNNING]
    clusters = sorted({leftover.cluster_name for leftover in killed})
    if len(clusters) > 1 and not cluster_named:
        exit_with_error(
            f"changes remain to be rolled back in several clusters ({', '.join(clusters)}): "
            "name one with --context or --cluster=lab"
        )
    deadline = time.monotonic() + timeout_s
    for leftover in pending:
        if leftover in killed:
            print_stderr(f"{leftover.run} in {leftover.cluster_name}: undoing {len(leftover.changes)} change(s)")
        outcomes.append(leftovers.roll_back(leftover, max(0.0, deadline - time.monotonic()), take_over=take_over))
    if output == "json":
        print_json(outcomes)
    else:
        for outcome in outcomes:
            for change in outcome.undone:
                typer.echo(f"undone: {change}")
            for problem in [*(f"NOT undone: {change}" for change in outcome.failed), outcome.advice]:
                if problem:
                    print_stderr(problem)
        if not outcomes:
            typer.echo("nothing to roll back")
    if any(outcome.failed for outcome in outcomes):
        _explain_dismissal(
            {id_: description for leftover in killed for id_, description in leftovers.entry_ids(leftover).items()}
        )
        raise typer.Exit(EXIT_FAILED)


def _explain_dismissal(rollbacks: dict[str, str]) -> None:
    print_stderr("If a change can't be undone, check it by hand, then dismiss its entry")
    print_stderr("(with the Helm chart: add the id to the value chaos.dismiss).")
    for id_, description in rollbacks.items():
        print_stderr(f"  {description}:")
        print_stderr(f"    evenkeel chaos heal --dismiss {id_}")


def _wrap_if_terminal(text: str) -> str:
    """Wrap `text` on a terminal. In a log, whole lines can be searched."""
    return wrap_to_terminal(text, hanging=4) if sys.stdout.isatty() else text
