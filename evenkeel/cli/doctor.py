"""`evenkeel doctor`: what can be broken in a cluster, and what would make the rest possible."""

from __future__ import annotations

from typing import Annotated

import typer

from evenkeel.cli import options
from evenkeel.cli.answers import answer, refusing

app = typer.Typer()


@app.command()
def doctor(
    cluster: options.Cluster = "",
    kubeconfig: options.Kubeconfig = None,
    context: options.Context = "",
    namespace: options.Namespace = "",
    profile: Annotated[
        str,
        typer.Option(metavar="NAME|FILE", help="Profile whose `nodes` says how nodes are reached and switched."),
    ] = "",
    markdown: Annotated[
        bool,
        typer.Option("--markdown", help="Every fault for every kind of cluster, as docs/where-faults-work.md has it."),
    ] = False,
    output: options.Output = "text",
) -> None:
    """Show what can be broken in a cluster, and what would make the rest possible. Changes nothing.

    Exit code 4: the cluster can't be reached.
    """
    from evenkeel.cli.doctor_text import diagnosis_text, matrix

    if markdown:
        typer.echo(matrix(), nl=False)
        return
    from evenkeel import clusters
    from evenkeel.chaos import doctor
    from evenkeel.clusters import detection, reach
    from evenkeel.clusters.cluster import ClusterError
    from evenkeel.kube.client import connect

    with refusing(ClusterError, ValueError):
        provider = clusters.select(cluster, kubeconfig, context)
        found = clusters.open_cluster(provider, kubeconfig, context)
        facts = reach.enter(found, connect(found), namespace)
        selected = detection.select_profile(profile, facts)
        found.reach_nodes_by(selected.nodes)
        diagnosis = doctor.examine(found, facts["distribution"], selected.name)
    answer(diagnosis, diagnosis_text(diagnosis), json=output == "json")
