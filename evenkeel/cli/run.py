"""`evenkeel run`: audits, permitted experiments and load tests on one cluster, with one report."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import nullcontext
from pathlib import Path
from textwrap import shorten
from typing import Annotated

import pytest
import typer

from evenkeel import plugin
from evenkeel.audit import suites
from evenkeel.audit.plugin import CONTROL_PROPERTY
from evenkeel.base.result.reasons import ReasonCode
from evenkeel.base.result.verdict import EXIT_FAILED
from evenkeel.base.wording import one_line
from evenkeel.chaos import interrupt
from evenkeel.cli import options, suite_runner
from evenkeel.cli.output import exit_on_error, exit_with_error, print_stderr
from evenkeel.kube import clusters
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.provider import ProviderUnavailableError

MAX_REASON_LENGTH = 300  # characters; the report has the full reason
_VERDICT_LABELS = {"pass": "ok", "fail": "FAIL", "unknown": "??", "waived": "waived", "advice": "advice"}

app = typer.Typer()


@app.command()
@options.with_options(options.EVALUATION_OPTIONS | options.OBSERVATION_OPTIONS | options.APP, "suite_args")
def run(
    cluster: options.Cluster = "",
    kubeconfig: options.Kubeconfig = None,
    context: options.Context = "",
    namespace: options.Namespace = "",
    set: Annotated[str, options.suite_option("set")] = "standard",  # noqa: A002 - the option's word
    timings: Annotated[str, options.suite_option("timings")] = "fast",
    keep: Annotated[bool, typer.Option("--keep", help="Keep the cluster running if this command started it.")] = False,
    run_dir: options.RunDir = None,
    *,
    suite_args: list[str],
) -> None:
    """Audit a cluster, run experiments if permitted, and write a report.

    The lab (--cluster lab, the default without a kubeconfig) is started if needed and stopped afterwards.

    Exit codes: 0 nothing failed, 1 a control failed, 4 invalid input, 5 nothing to evaluate.
    """
    with exit_on_error(ValueError):
        cluster = clusters.select(cluster, kubeconfig, context, fallback="lab")
    provider = clusters.provider(cluster)
    suite_args += options.to_arguments(
        cluster=cluster, kubeconfig=kubeconfig, context=context, namespace=namespace, set=set
    )
    lifecycle = provider.provision(timings, keep, print_stderr) if provider.provision is not None else nullcontext("")
    try:
        with interrupt.graceful_shutdown(), lifecycle as active_timings:
            suite_args += options.to_arguments(timings=active_timings, run_dir=run_dir or _new_directory())
            code = _run_suites(suite_args)
    except ProviderUnavailableError as error:
        exit_with_error(error)
    except ClusterError as error:
        exit_with_error(error, EXIT_FAILED)
    raise typer.Exit(code)


def _new_directory() -> Path:
    """Create the directory for this run's reports, or exit with an error."""
    from evenkeel.report import runs

    with exit_on_error(OSError, hint=f"; reports are kept in --run-dir, or below ${runs.RUNS_DIRECTORY_ENV_VAR}"):
        return runs.new_run_directory()


def _run_suites(suite_args: Sequence[str]) -> int:
    """Run pytest on the suites, print one line per control, and return pytest's exit code."""
    progress = _Progress()
    quiet = ("--noconftest", "--no-header", "--tb=short", "--show-capture=no", "-rN", "-pno:cacheprovider")
    arguments = [
        *quiet,
        "-qq",  # the report has a last line of its own
        *(f"-p{part}" for part in plugin.PARTS),
        *suite_args,
    ]
    disruptive_suites = suites.DISRUPTIVE_SUITES if "--allow-disruption" in suite_args else ()
    code = suite_runner.run_suites(progress, arguments, (*suites.READ_ONLY_SUITES, *disruptive_suites))
    if progress.interruption:
        print_stderr(f"{progress.interruption}; the report has what was evaluated until then")
    return code


class _Progress(suite_runner.SessionWatcher):
    """Prints each verdict immediately, instead of pytest's dots. Controls that do not apply are only counted."""

    not_applicable = 0

    def pytest_report_teststatus(self, report: pytest.TestReport) -> tuple[str, str, str] | None:
        return (report.outcome, "", "") if report.when == "call" or report.outcome == "skipped" else None

    def pytest_runtest_logstart(self, nodeid: str) -> None:
        if "/recovery/" in nodeid or "/elasticity/" in nodeid:
            typer.echo(f"  …      {nodeid.rsplit('::', 1)[-1].removeprefix('test_').replace('_', ' ')}")

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        controls = [
            value for name, value in report.user_properties if name == CONTROL_PROPERTY and isinstance(value, dict)
        ]
        for control in controls if report.when == "teardown" else ():
            if control["verdict"] == "not-applicable":
                self.not_applicable += 1
                continue
            if control["verdict"] == "unknown" and control.get("reason_code") == ReasonCode.NEEDS_CLUSTER:
                continue  # the report counts them in one line
            reason = shorten(one_line(control.get("reason") or ""), MAX_REASON_LENGTH, placeholder=" …")
            line = f"  {_VERDICT_LABELS.get(control['verdict'], '?'):<6} {control['id']}  {control['title']}"
            typer.echo(f"{line} ({reason})" if reason else line)

    def pytest_sessionfinish(self) -> None:
        from evenkeel.report import wording

        if self.not_applicable:
            typer.echo(f"  and {wording.count(self.not_applicable, 'control')} not applicable to this cluster")
