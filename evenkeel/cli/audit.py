"""`evenkeel audit`, `explain`, `catalogue` and `snapshot save`. Exit codes: 0 nothing failed, 1 a control failed,
4 bad input, 5 nothing to judge."""

from __future__ import annotations

import shutil
import sys
from pathlib import Path
from textwrap import fill
from typing import Annotated

import typer

from evenkeel import clusters
from evenkeel.cli import options
from evenkeel.cli.answers import NOTHING_JUDGED, print_json, refuse, refusing, say
from evenkeel.snapshot import gc_pause

app = typer.Typer(no_args_is_help=True, help="Audit clusters, manifests and snapshots.")
snapshots = typer.Typer(no_args_is_help=True, help="Save the state of a cluster to a file.")
app.add_typer(snapshots, name="snapshot")

OUTPUTS = ("text", "json", "matrix", "github", "gitlab")


@app.command()
@options.having(options.JUDGING, "judging")
def audit(
    kubeconfig: options.Kubeconfig = None,
    context: options.Context = "",
    namespace: options.Namespace = "",
    cluster: options.Cluster = "",
    manifests: Annotated[list[str] | None, options.described("manifests")] = None,
    snapshot: Annotated[Path | None, options.described("snapshot")] = None,
    suites: options.Suites = None,
    supposed: Annotated[
        list[str] | None,
        typer.Option(
            "--if",
            metavar="CHANGE",
            help="Show what a change would do to the failure matrix: 'shop/web replicas=3', or a file of patches; may "
            "be repeated.",
        ),
    ] = None,
    advice: Annotated[
        bool, typer.Option("--advice", help="Also print findings that no loss depends on; they never fail an audit.")
    ] = False,
    output: Annotated[
        str,
        typer.Option(
            "--output",
            "-o",
            metavar="|".join(OUTPUTS),
            help="matrix: only what each loss would cost and what to fix first; json: the content of run.json; "
            "github: annotations of a pull request; gitlab: a code quality report.",
            callback=options.one_of(*OUTPUTS),
        ),
    ] = "text",
    run_dir: options.RunDir = None,
    *,
    judging: list[str],
) -> None:
    """Audit a cluster, manifests or a saved snapshot. Changes nothing.

    Without any of them: the cluster of the kubeconfig's current context.
    """
    if not manifests and not snapshot:
        with refusing(ValueError):
            cluster = clusters.select(cluster, kubeconfig, context, fallback="")
    source = {"cluster": cluster, "manifests": manifests, "snapshot": snapshot, "if": supposed}
    given = options.given(kubeconfig=kubeconfig, context=context, namespace=namespace, **source)
    with gc_pause.paused():  # an audit keeps nearly all that it makes, until it ends
        from evenkeel.cli import annotations, auditing

        done = auditing.audit([*given, *judging], run_dir, suites or ())
    if done.run is None:
        raise typer.Exit(done.exit_code)
    if output == "json":
        from evenkeel.result.model import encode

        sys.stdout.buffer.write(encode(done.run))
    elif output == "gitlab":
        print_json(annotations.gitlab(done.run))
    else:
        from evenkeel.report import text

        width = min(shutil.get_terminal_size().columns, 120)
        brief = output == "matrix"
        said = text.render(done.run, width=width, color=sys.stdout.isatty(), advice=advice, brief=brief)
        typer.echo(annotations.github(done.run, said) if output == "github" else said)
        if done.exit_code == NOTHING_JUDGED:
            say("nothing to judge: none of the selected controls applies to any object found")
    for complaint in done.complaints:  # last: it is why the exit code is what it is
        say(f"ERROR: {complaint}")
    raise typer.Exit(done.exit_code)


@app.command()
def explain(control: Annotated[str, typer.Argument(metavar="ID", help="Such as APP-13.")]) -> None:
    """Explain a control: what must hold, why, how it is judged, and what to do when it fails."""
    from evenkeel.audit import catalogue
    from evenkeel.wording import near

    known = catalogue.controls()
    found = known.get(control.upper())
    if found is None:
        refuse(f"unknown control {control!r}{near(control.upper(), known)}; `evenkeel catalogue` lists them")
    where = "a live cluster, or a snapshot of one" if found.live else "clusters, snapshots and manifests"
    typer.echo(f"{found.id}  {found.title}\n")
    for name, text in {
        "layer": f"{found.layer}, severity {found.severity}; judges {where}",
        "counts": "only where the failure matrix names it as a cause; else it is advice" if found.advice else "always",
        "why": found.reason,
        "judged": " ".join(found.judged.split()),
        "remedy": found.remedy,
        "source": found.source,
        "test": catalogue.suite_of(found),
    }.items():
        typer.echo(fill(text, width=100, initial_indent=f"{name + ':':<8} ", subsequent_indent=" " * 9))


@app.command("catalogue")
def list_controls(
    json: options.Json = False,
    markdown: Annotated[bool, typer.Option("--markdown", help="Print Markdown, as in docs/controls.md.")] = False,
) -> None:
    """List every control."""
    from evenkeel.audit import catalogue

    if json and markdown:
        refuse("--json and --markdown can't be combined")
    if markdown:
        typer.echo(catalogue.markdown(), nl=False)
    elif json:
        print_json([catalogue.entry(each) for each in catalogue.controls().values()])
    else:
        for each in catalogue.controls().values():
            live = "live" if each.live else ""
            typer.echo(f"{each.id}  {each.severity:<6}  {live:<4}  {each.title}")


@snapshots.command("save")
def save(
    file: Annotated[Path, typer.Argument(metavar="FILE", help="File to write, usually named *.snapshot.json.gz.")],
    kubeconfig: options.Kubeconfig = None,
    context: options.Context = "",
    namespace: options.Namespace = "",
    cluster: options.Cluster = "",
    suites: options.Suites = None,
) -> None:
    """Read a cluster once and keep it, compressed, without anything secret.

    The contents of Secrets are never read. Of what somebody wrote into variables, arguments, ConfigMaps, annotations
    and custom objects, the file holds numbers, names of objects and the words that controls look for.
    """
    from evenkeel.audit import vocabulary
    from evenkeel.clusters import open_cluster, reach
    from evenkeel.clusters.cluster import ClusterError
    from evenkeel.kube.client import connect
    from evenkeel.result.model import NEEDS_CLUSTER
    from evenkeel.snapshot import evidence, live, saved

    with refusing(ClusterError, OSError, ValueError):
        found = open_cluster(clusters.select(cluster, kubeconfig, context), kubeconfig, context)
        client = connect(found)
        read = live.read(client, reach.enter(found, client, namespace))
        size = saved.save(read, file, tuple(evidence.ASKERS), vocabulary.words(suites or ()))
    source = f"namespace {read.namespace} of {found.name}" if read.namespace else found.name
    typer.echo(f"{file}: {len(read)} objects of {source}, {size / 1024:.0f} KiB")
    for model, why in read.unreadable.items():
        if not why.endswith(NEEDS_CLUSTER):
            say(f"not saved: {model.__name__}: {why}")


@snapshots.command("role")
def role() -> None:
    """Print the read-only permissions that an audit needs, as RBAC manifests (deploy/rbac/auditor.yaml)."""
    from evenkeel.snapshot.role import text

    typer.echo(text(), nl=False)
