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
    policy: Annotated[
        str, options.suite_option("policy", help="Policy whose `nodes` configures node access and power control.")
    ] = "",
    profile: options.Profile = "",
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
    from evenkeel.audit.opening import InputError, InputOptions, open_input
    from evenkeel.chaos import doctor
    from evenkeel.kube.clusters.cluster import ClusterError

    source = InputOptions(
        cluster=cluster, kubeconfig=kubeconfig, context=context, namespace=namespace, profile=profile, policy=policy
    )
    with exit_on_error(InputError, ClusterError, ValueError):
        opened = open_input(source)
        assert opened.connection is not None, "options without files select a cluster"
        diagnosis = doctor.examine(
            opened.connection.cluster, opened.connection.facts["distribution"], opened.profile.name
        )
    print_result(diagnosis, diagnosis_text(diagnosis), json=output == "json")
