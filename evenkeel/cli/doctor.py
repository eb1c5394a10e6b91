"""The command `evenkeel doctor`, which shows the faults that a cluster supports and what the others need."""

from __future__ import annotations

from typing import Annotated

import typer

from evenkeel.cli import options
from evenkeel.cli.output import exit_on_error, print_result

app = typer.Typer()


@app.command()
def doctor(
    cluster: options.Cluster = "",
    kubeconfig: options.Kubeconfig = None,
    context: options.Context = "",
    namespace: options.Namespace = "",
    profile: Annotated[
        str,
        typer.Option(metavar="NAME|FILE", help="Profile whose `nodes` configures node access and power control."),
    ] = "",
    markdown: Annotated[
        bool,
        typer.Option("--markdown", help="Print fault support by cluster type, as in docs/reference/fault-support.md."),
    ] = False,
    output: options.Output = "text",
) -> None:
    """Show which faults a cluster supports, and why not (read-only).

    Exit code 4: the cluster is unreachable.
    """
    from evenkeel.cli.doctor_text import diagnosis_text, support_table_markdown

    if markdown:
        typer.echo(support_table_markdown(), nl=False)
        return
    from evenkeel import clusters
    from evenkeel.chaos import doctor
    from evenkeel.clusters import detection, discovery
    from evenkeel.clusters.cluster import ClusterError
    from evenkeel.kube.client import connect

    with exit_on_error(ClusterError, ValueError):
        provider = clusters.select(cluster, kubeconfig, context)
        target_cluster = clusters.open_cluster(provider, kubeconfig, context)
        facts = discovery.connect(target_cluster, connect(target_cluster), namespace)
        selected = detection.select_profile(profile, facts)
        target_cluster.configure_node_access(selected.nodes)
        diagnosis = doctor.examine(target_cluster, facts["distribution"], selected.name)
    print_result(diagnosis, diagnosis_text(diagnosis), json=output == "json")
