"""`evenkeel run`: audits, permitted experiments and load tests on one cluster, with one report."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from contextlib import nullcontext, redirect_stdout
from io import StringIO
from pathlib import Path
from typing import Annotated

import pytest
import typer

from evenkeel import plugin
from evenkeel.audit import suites
from evenkeel.base.result.verdict import EXIT_FAILED
from evenkeel.chaos.safety import interrupt
from evenkeel.cli import audit_output, options, suite_runner
from evenkeel.cli.custom_suites import CustomSuitesCheck
from evenkeel.cli.output import exit_on_error, exit_with_error, print_stderr
from evenkeel.cli.report_paths import run_directory
from evenkeel.cli.run_progress import Progress
from evenkeel.kube import clusters
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.provider import ProviderUnavailableError
from evenkeel.report import recorder

app = typer.Typer()


@app.command()
@options.with_options(options.EVALUATION_OPTIONS | options.OBSERVATION_OPTIONS | options.APP, "suite_args")
def run(
    cluster: options.Cluster = "",
    kubeconfig: options.Kubeconfig = None,
    context: options.Context = "",
    namespace: options.Namespace = "",
    owners: options.Owners = None,
    complete: Annotated[bool, options.suite_option("complete")] = False,
    custom_suites: options.Suites = None,
    timings: Annotated[str, options.suite_option("timings")] = "fast",
    keep: Annotated[bool, typer.Option("--keep", help="Keep the cluster running if this command started it.")] = False,
    show_all: options.ShowAll = False,
    run_dir: options.RunDir = None,
    *,
    suite_args: list[str],
) -> None:
    """Run the whole suite on a cluster: the audit and, if permitted, faults and load tests.

    The lab (--cluster lab, the default without a kubeconfig) is started if needed and stopped afterwards.

    Exit codes: 0 nothing failed, 1 a control failed, 4 invalid input, 5 nothing to evaluate.
    """
    with exit_on_error(ValueError):
        cluster = clusters.select(cluster, kubeconfig, context, fallback="lab")
    provider = clusters.provider(cluster)
    suite_args += options.to_arguments(
        cluster=cluster, kubeconfig=kubeconfig, context=context, namespace=namespace, owner=owners, complete=complete
    )
    lifecycle = provider.provision(timings, keep, print_stderr) if provider.provision is not None else nullcontext("")
    try:
        with interrupt.graceful_shutdown(), lifecycle as active_timings:
            suite_args += options.to_arguments(timings=active_timings, run_dir=run_directory(run_dir))
            code = _run_suites(suite_args, custom_suites or (), show_all=show_all)
    except ProviderUnavailableError as error:
        exit_with_error(error)
    except ClusterError as error:
        exit_with_error(error, EXIT_FAILED)
    raise typer.Exit(code)


def _run_suites(suite_args: Sequence[str], custom_suites: Sequence[Path] = (), *, show_all: bool = False) -> int:
    """Run pytest on the suites, print the progress and the summary instead of its output, and return its exit code."""
    progress = Progress(sys.stdout)
    folders = [str(folder.absolute()) for folder in custom_suites]
    arguments = [
        *suite_runner.conftest_options(folders),
        "--no-summary",
        "-pno:cacheprovider",
        *(f"-p{part}" for part in plugin.PARTS),
    ]
    disruptive_suites = suites.DISRUPTIVE_SUITES if "--allow-disruption" in suite_args else ()
    with redirect_stdout(StringIO()) as of_pytest:
        layers = (*suites.READ_ONLY_SUITES, *disruptive_suites, *folders)
        code = suite_runner.run_suites(progress, [*arguments, *suite_args], layers, [CustomSuitesCheck(custom_suites)])
    if code == pytest.ExitCode.INTERNAL_ERROR:
        sys.stderr.write(of_pytest.getvalue())
    recorded = recorder.get_recorder(progress.config) if progress.config is not None else None
    if recorded is not None and recorded.writer.directory is not None:
        summary = audit_output.summary([recorded.run], show_all=show_all, all_command="The report")
        separator = "\n" if progress.has_printed else ""
        typer.echo(f"{separator}{summary} Report: {recorded.writer.report_path}")
        for error in (*recorded.run.problems, *recorded.writer.errors):
            print_stderr(f"ERROR: {error}")
    if progress.interruption:
        print_stderr(f"{progress.interruption}; the report has what was evaluated until then")
    return code
