"""`evenkeel run`: audits, permitted experiments and load tests on one cluster, with one report."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import nullcontext
from pathlib import Path
from textwrap import shorten
from typing import Annotated

import pytest
import typer

from evenkeel import clusters, plugin
from evenkeel.audit import suites
from evenkeel.audit.plugin import PROPERTY
from evenkeel.chaos import interrupt
from evenkeel.cli import auditing, options
from evenkeel.cli.answers import FAILED, refuse, refusing, say
from evenkeel.clusters.cluster import ClusterError
from evenkeel.clusters.provider import NotPossible
from evenkeel.result.model import NEEDS_CLUSTER
from evenkeel.wording import one_line

LONGEST = 300  # characters of a reason: the report has all of it
_MARKS = {"pass": "ok", "fail": "FAIL", "unknown": "??", "waived": "waived", "advice": "advice"}

app = typer.Typer()


@app.command()
@options.having(options.JUDGING | options.WATCHING | options.APP, "given")
def run(
    cluster: options.Cluster = "",
    kubeconfig: options.Kubeconfig = None,
    context: options.Context = "",
    namespace: options.Namespace = "",
    set: Annotated[str, options.described("set")] = "standard",  # noqa: A002 - the option's word
    timings: Annotated[str, options.described("timings")] = "fast",
    keep: Annotated[bool, typer.Option("--keep", help="Leave a cluster that was started running.")] = False,
    run_dir: options.RunDir = None,
    *,
    given: list[str],
) -> None:
    """Audit a cluster, run experiments on it if permitted, and write a report.

    The lab (--cluster lab, and the default without a kubeconfig) is started if needed and stopped again.
    Exit code 0: nothing failed; 1: a control failed; 4: bad input; 5: there was nothing to judge.
    """
    with refusing(ValueError):
        cluster = clusters.select(cluster, kubeconfig, context, fallback="lab")
    provider = clusters.provider(cluster)
    given += options.given(cluster=cluster, kubeconfig=kubeconfig, context=context, namespace=namespace, set=set)
    during = provider.during(timings, keep, say) if provider.during is not None else nullcontext("")
    try:
        with interrupt.ending_in_order(), during as in_force:
            given += options.given(timings=in_force, run_dir=run_dir or _new_directory())
            code = _judged(given)
    except NotPossible as error:
        refuse(error)
    except ClusterError as error:
        refuse(error, FAILED)
    raise typer.Exit(code)


def _new_directory() -> Path:
    """For the reports of this run; refused when there is no place for them."""
    from evenkeel.report import runs

    with refusing(OSError, hint=f"; reports are kept in --run-dir, or below ${runs.BASE_VARIABLE}"):
        return runs.new_run_directory()


def _judged(given: Sequence[str]) -> int:
    """Run pytest on the suites and print one line per control. Returns pytest's exit code."""
    progress = _Progress()
    quiet = ("--noconftest", "--no-header", "--tb=short", "--show-capture=no", "-rN", "-pno:cacheprovider")
    arguments = [
        *quiet,
        "-qq",  # the report has a last line of its own
        *(f"-p{part}" for part in plugin.PARTS),
        *given,
    ]
    measured = suites.MEASURED if "--allow-disruption" in given else ()
    code = auditing.judge(progress, arguments, (*suites.AUDITS, *measured))
    if progress.interruption:
        say(f"{progress.interruption}; the report has what was judged until then")
    return code


class _Progress(auditing.Watcher):
    """Prints each verdict at once, not pytest's dots. What does not apply is only counted."""

    elsewhere = 0

    def pytest_report_teststatus(self, report: pytest.TestReport) -> tuple[str, str, str] | None:
        return (report.outcome, "", "") if report.when == "call" or report.outcome == "skipped" else None

    def pytest_runtest_logstart(self, nodeid: str) -> None:
        if "/recovery/" in nodeid or "/elasticity/" in nodeid:
            typer.echo(f"  …      {nodeid.rsplit('::', 1)[-1].removeprefix('test_').replace('_', ' ')}")

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        judged = [value for name, value in report.user_properties if name == PROPERTY and isinstance(value, dict)]
        for control in judged if report.when == "teardown" else ():
            if control["verdict"] == "not-applicable":
                self.elsewhere += 1
                continue
            if control["verdict"] == "unknown" and control["reason"].endswith(NEEDS_CLUSTER):
                continue  # the report counts them in one line
            reason = shorten(one_line(control.get("reason") or ""), LONGEST, placeholder=" …")
            said = f"  {_MARKS.get(control['verdict'], '?'):<6} {control['id']}  {control['title']}"
            typer.echo(f"{said} ({reason})" if reason else said)

    def pytest_sessionfinish(self) -> None:
        from evenkeel.report import wording

        if self.elsewhere:
            typer.echo(f"  and {wording.count(self.elsewhere, 'control')} about what this cluster does not have")
