"""The command `evenkeel init`, which writes a first policy and a baseline, and later prunes the baseline."""

from __future__ import annotations

from pathlib import Path
from typing import Annotated

import typer

from evenkeel.cli import environments, options
from evenkeel.cli.output import exit_on_error, exit_with_error, wrap_to_terminal
from evenkeel.kube.snapshot import gc_pause

app = typer.Typer()


@app.command()
@options.with_options(environments.OPTIONS, "reader", environments.EnvironmentReader)
def init(
    paths: Annotated[
        list[str] | None, typer.Argument(metavar="[PATH]...", help="A repository, chart, overlay, manifest or dump.")
    ] = None,
    kubeconfig: options.Kubeconfig = None,
    context: options.Context = "",
    namespace: options.Namespace = "",
    cluster: options.Cluster = "",
    snapshot: Annotated[Path | None, options.suite_option("snapshot")] = None,
    profile: options.Profile = "",
    policy: Annotated[str, options.suite_option("policy", help="The policy file; default: evenkeel.yaml.")] = "",
    suites: options.Suites = None,
    prune: Annotated[
        bool, typer.Option("--prune", help="Only remove the entries that are fixed from the existing baseline.")
    ] = False,
    *,
    reader: environments.EnvironmentReader,
) -> None:
    """Write a first evenkeel.yaml, and a baseline of today's failures.

    The next audit of the same input passes, and anything new or worse fails. No existing file is overwritten.
    Without PATH, the cluster of the kubeconfig's current context is read.
    """
    from evenkeel.audit.opening import InputError, InputOptions
    from evenkeel.base.profile import ProfileError
    from evenkeel.cli import init_runner

    if reader.has_options and not paths:
        exit_with_error("--environment, --values, --set, --fetch and --root need a PATH")
    if "-" in (paths or ()):
        exit_with_error("a policy belongs to a repository or a cluster, not to standard input; give a PATH")
    source = InputOptions(
        cluster=cluster,
        kubeconfig=kubeconfig,
        context=context,
        namespace=namespace,
        snapshot=snapshot,
        manifests=paths or (),
        profile=profile,
        policy=policy,
    )
    with gc_pause.paused(), exit_on_error(InputError, ProfileError, OSError):
        subject = init_runner.InitInput(source, reader, suites or ())
        lines = init_runner.prune(subject) if prune else init_runner.initialize(subject)
    typer.echo(wrap_to_terminal("\n".join(lines), hanging=2))
