"""`evenkeel chaos list | files | run | soak | role | heal`."""

from __future__ import annotations

import secrets
import sys
import time
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import msgspec
import typer

from evenkeel.cli import options
from evenkeel.cli.answers import FAILED, NOTHING_JUDGED, answer, print_json, refuse, refusing, say, wrapped
from evenkeel.cli.breaking import WATCHED, Settings, breaking, exit_by, with_settings

if TYPE_CHECKING:
    from evenkeel.chaos.result import Result

app = typer.Typer(
    name="chaos", help="Run faults against a cluster, measure the outages, and undo every change.", no_args_is_help=True
)


@app.command("list")
def list_(
    output: options.Output = "text",
    markdown: Annotated[bool, typer.Option("--markdown", help="As docs/faults.md has it.")] = False,
) -> None:
    """List every experiment with its fault, its targets and what it needs from the cluster."""
    from evenkeel.chaos import experiment
    from evenkeel.chaos.faults.catalogue import fault
    from evenkeel.cli.chaos_text import faults_markdown

    if markdown:
        typer.echo(faults_markdown(), nl=False)
        return
    rows = []
    for name, one in sorted(experiment.every().items(), key=lambda item: item[1].fault):
        broken = fault(one.fault)
        needs, targets = sorted(broken.needs), dict(broken.targets)
        rows.append({"experiment": name, "fault": one.fault, "title": one.title, "targets": targets, "needs": needs})
        if output == "text":
            typer.echo(f"{one.fault:5} {name:24} {one.title}" + (f"  needs {', '.join(needs)}" if needs else ""))
            for target, what in targets.items():
                typer.echo(f"      --target {target:18} {what}")
    if output == "json":
        print_json(rows)


@app.command()
def files(
    folder: Annotated[Path, typer.Argument(help="Where to write them.")] = Path("experiments"),
) -> None:
    """Write the Chaos Toolkit file of every fault, as its class describes it. For whoever adds or changes a fault."""
    from evenkeel.chaos.faults import catalogue

    for fault in catalogue.every().values():
        path = folder / fault.path
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(fault.file)


@app.command()
@with_settings(WATCHED | options.APP)
def run(
    ids: Annotated[list[str], typer.Argument(metavar="ID...", help="Experiments: names, fault ids, or files.")],
    target: Annotated[str, typer.Option(help="What to break; `evenkeel chaos list` shows the choices.")] = "",
    dry_run: Annotated[bool, typer.Option("--dry-run", help="Only show what would be changed.")] = False,
    output: options.Output = "text",
    *,
    settings: Settings,
) -> None:
    """Run experiments one after the other. Exit code 1: one failed; 2: interrupted; 5: none could be judged."""
    from evenkeel.chaos import interrupt, runner
    from evenkeel.cli.chaos_text import plan_text, result_text

    results = []
    with breaking(settings, ids, allowed=settings.allow_disruption and not dry_run):
        if dry_run:
            plans = [runner.plan(one, settings, target) for one in ids]
            for plan in plans:
                typer.echo(msgspec.json.encode(plan).decode() if output == "json" else _fitted(plan_text(plan)))
            raise typer.Exit(NOTHING_JUDGED if any(plan.refusals for plan in plans) else 0)
        audits = runner.audits_for(settings)
        with interrupt.asked_to_end() as asked:
            for one in ids:
                results.append(runner.run(one, settings, target, audits))
                if output == "text":
                    typer.echo(_fitted(result_text(results[-1])))
                interrupted = asked()
                if interrupted:
                    say(interrupt.SAID)
                    break
    if output == "json":
        print_json(results)
    exit_by({r.verdict for r in results}, interrupted=interrupted)


@app.command()
@with_settings(WATCHED | options.APP)
def soak(
    minutes: Annotated[float, typer.Option(min=0, help="Start no new experiment after this time.")],
    seed: Annotated[int, typer.Option(help="Repeat the order of an earlier soak; default: random.")] = -1,
    output: options.Output = "text",
    *,
    settings: Settings,
) -> None:
    """Run experiments in random order, and check the cluster after each. Exit codes are those of `run`."""
    from evenkeel.chaos import interrupt, runner
    from evenkeel.chaos import soak as soaking
    from evenkeel.cli.chaos_text import result_text

    if not settings.allow_disruption:
        refuse(runner.NOT_ALLOWED)
    seed = secrets.randbelow(2**31) if seed < 0 else seed
    with breaking(settings, allowed=True):
        cluster = settings.open_cluster()
        among = soaking.picks(cluster.capabilities)
        if cluster.confined_to:
            among = [pick for pick in among if runner.find_experiment(pick.experiment)[1].namespaced]
        audits = runner.audits_for(settings)
        until = time.monotonic() + 60 * minutes

        def one(pick: soaking.Pick) -> Result:
            result = runner.run(pick.experiment, settings, pick.target, audits)
            if output == "text":
                typer.echo(_fitted(result_text(result)))
            return result

        with interrupt.asked_to_end() as asked:
            results, ended = soaking.soak(among, seed, one, lambda: soaking.reason(asked(), time.monotonic() > until))
            interrupted = asked()
    summary = soaking.summary(seed, among, results, ended)
    answer({"soak": summary, "experiments": results}, soaking.text(summary), json=output == "json")
    exit_by({r.verdict for r in results}, interrupted=interrupted)


@app.command()
def role(
    ids: Annotated[
        list[str] | None, typer.Argument(metavar="[ID...]", help="Fault ids; default: all that need only the API.")
    ] = None,
    app: options.App = options.REFERENCE,
    namespace: Annotated[
        str,
        typer.Option("--namespace", "-n", metavar="NAME", help="Print only a Role, for runs within this namespace."),
    ] = "",
    nodes: Annotated[
        bool, typer.Option("--nodes", help="Without ids: also the faults that reach nodes, by privileged pods.")
    ] = False,
) -> None:
    """Print the least permissions that these faults need, as manifests: a service account, roles and bindings."""
    from evenkeel.chaos.application import parse
    from evenkeel.chaos.faults.catalogue import fault
    from evenkeel.chaos.role import everywhere, namespace_text, text, with_nodes
    from evenkeel.clusters.cluster import ClusterError

    ids = [one.upper() for one in ids or ()]
    try:
        applications = parse(app, namespace)
        faults = [fault(one) for one in ids] if ids else with_nodes() if nodes else everywhere()
    except (KeyError, ValueError) as error:
        refuse(error.args[0])
    if namespace:
        selected = faults if ids or nodes else [one for one in faults if one.namespaced]
        with refusing(ClusterError):
            typer.echo(namespace_text(selected, namespace), nl=False)
        return
    asked = "".join(f" {one}" for one in ids) or (" --nodes" if nodes else "")
    asked += "" if app == options.REFERENCE else f" --app {app}"
    typer.echo(text(faults, applications, asked), nl=False)


@app.command()
def heal(
    cluster: Annotated[
        str, typer.Option(metavar="NAME", help="Undo changes in this cluster only: lab or kubeconfig.")
    ] = "",
    kubeconfig: options.Kubeconfig = None,
    context: Annotated[str, typer.Option(metavar="NAME", help="Undo changes in this context's cluster only.")] = "",
    namespace: Annotated[
        str,
        typer.Option("--namespace", "-n", metavar="NAME", help="Undo only runs that were confined to this namespace."),
    ] = "",
    patience: Annotated[float, typer.Option(help="Seconds to keep trying.")] = 60.0,
    take_over: Annotated[
        bool,
        typer.Option(
            "--take-over", help="Stop the watchdog that still tries to undo a dead run's changes, and try now."
        ),
    ] = False,
    dismiss: Annotated[
        list[str] | None,
        typer.Option(
            metavar="RUN[:ENTRY]",
            help="Give up this rollback, or all of a run's. The change is NOT undone. May be repeated.",
        ),
    ] = None,
    reason: Annotated[str, typer.Option(help="Why it is dismissed; recorded in the journal.")] = "",
    output: options.Output = "text",
) -> None:
    """Undo the changes of runs that were killed. Runs that are still running are left alone. If changes are left in
    several clusters, name one. Exit code 1: something could not be undone."""
    from evenkeel.clusters import open_cluster, select
    from evenkeel.clusters.cluster import ClusterError
    from evenkeel.safety import leftovers
    from evenkeel.safety.journal import JournalError
    from evenkeel.safety.state import StateError, journal_paths

    named = bool(cluster or kubeconfig or context)
    with refusing(StateError, JournalError, ClusterError, ValueError):
        outcomes = leftovers.dismiss(journal_paths(), dismiss or (), reason)
        for change in (change for outcome in outcomes for change in outcome.dismissed):
            say(f"dismissed, NOT undone: {change}")
        found = leftovers.find(journal_paths())
        if named:
            found = leftovers.of(found, open_cluster(select(cluster, kubeconfig, context), kubeconfig, context))
    if namespace:
        others = [one for one in found if one.cluster.get("namespace") != namespace]
        if others:
            say(f"skipped {len(others)} run(s) not confined to namespace {namespace}: heal them without --namespace")
        found = [one for one in found if one not in others]
    dead = [one for one in found if one.state != leftovers.State.RUNNING]
    clusters = sorted({one.where for one in dead})
    if len(clusters) > 1 and not named:
        refuse(f"changes are left in {', '.join(clusters)}: name one with --context or --cluster=lab")
    deadline = time.monotonic() + patience
    for one in found:
        if one in dead:
            say(f"{one.run} in {one.where}: undoing {len(one.changes)} change(s)")
        outcomes.append(leftovers.undo(one, max(0.0, deadline - time.monotonic()), take_over=take_over))
    if output == "json":
        print_json(outcomes)
    else:
        for outcome in outcomes:
            for change in outcome.undone:
                typer.echo(f"undone: {change}")
            for problem in [*(f"NOT undone: {change}" for change in outcome.failed), outcome.advice]:
                if problem:
                    say(problem)
        if not outcomes:
            typer.echo("nothing to undo")
    if any(outcome.failed for outcome in outcomes):
        _explain_dismissal({id_: text for one in dead for id_, text in leftovers.entry_ids(one).items()})
        raise typer.Exit(FAILED)


def _explain_dismissal(rollbacks: dict[str, str]) -> None:
    say("If a change can't be undone, check it by hand, then dismiss its entry")
    say("(with the Helm chart: add the id to the value chaos.dismiss).")
    for id_, text in rollbacks.items():
        say(f"  {text}:")
        say(f"    evenkeel chaos heal --dismiss {id_}")


def _fitted(text: str) -> str:
    """Wrap `text` on a terminal. In a log, whole lines can be searched."""
    return wrapped(text, hanging=4) if sys.stdout.isatty() else text
