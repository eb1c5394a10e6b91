"""Prints the results of `evenkeel audit` in the format that `--output` names."""

from __future__ import annotations

import shutil
import sys
from collections.abc import Sequence
from textwrap import fill

import typer

from evenkeel.base.result.model import Run, encode
from evenkeel.base.result.verdict import EXIT_NOTHING_EVALUATED
from evenkeel.base.wording import join_truncated, one_line
from evenkeel.cli.output import print_json, print_stderr
lazy from evenkeel.cli import environment_audits
lazy from evenkeel.cli.annotations import github, gitlab
lazy from evenkeel.cli.suite_runner import AuditResult
lazy from evenkeel.report import coverage, environment_headline, repository_run
lazy from evenkeel.report.terminal import short_text, text
lazy from evenkeel.sources.model import Environment
lazy from evenkeel.sources.proposals import leaving_a_service, propose_report_only

MAX_WIDTH = 120
MAX_ERRORS = 4


def print_results(results: Sequence[AuditResult], output: str, *, advice: bool = False, show_all: bool = False) -> None:
    """Print the runs, one per environment, on standard output.

    As JSON, they are combined into one run. The annotations for GitHub and GitLab cover only the environments that
    gate, which are those whose failures fail the audit. Standard error says if none gates, or if the text has nothing
    to show because nothing was evaluated in them.
    """
    runs = [result.run for result in results if result.run is not None]
    if not runs:
        return
    gating = [run for run in runs if run.cluster.gates]
    if output == "json":
        sys.stdout.buffer.write(encode(repository_run.combine(runs, environment_audits.exit_code(results))))
    elif output == "gitlab":
        print_json(gitlab(gating))
    else:
        screen = summary(runs, brief=output == "matrix", advice=advice, show_all=show_all)
        typer.echo(github(gating, screen) if output == "github" else screen)
        is_evaluated = any(run.matrix and run.matrix.has_evaluated_service for run in gating)
        if is_evaluated and (names := _unrendered_names(results)):
            print_stderr(
                f"exit code {EXIT_NOTHING_EVALUATED}, because this was not rendered: {names}. "
                "Correct that, leave it out of `environments`, or accept it in the baseline (`evenkeel init`)"
            )
        elif gating and all(result.exit_code == EXIT_NOTHING_EVALUATED for result in results if result.matters):
            print_stderr(f"nothing to evaluate: {_why_nothing_was_evaluated(gating)}")
    if not any(result.matters for result in results):
        names = one_line(join_truncated([run.cluster.environment for run in runs]))
        print_stderr(
            f"no environment gates: remove `gate: false` from one of {names} in the policy, or use --environment"
        )


def print_errors(results: Sequence[AuditResult], *, show_all: bool = False) -> None:
    """Print the errors of the runs on standard error. Call it last, because they explain the exit code.

    Without `show_all`, the list is shortened, and omits audits that don't affect the exit code (`matters`).
    """
    errors = list(dict.fromkeys(error for result in results if result.matters or show_all for error in result.errors))
    if len(errors) > MAX_ERRORS and not show_all:  # the last one may be the reason for an interruption
        errors[MAX_ERRORS - 1 : -1] = [f"{len(errors) - MAX_ERRORS:,} more errors, which --all shows"]
    for error in errors:
        print_stderr(f"ERROR: {error}")


def print_init_hint(environments: Sequence[Environment], results: Sequence[AuditResult]) -> None:
    """Print the failing environments that `evenkeel init` would make report-only, so that they fail no audit.

    Nothing is printed if there is a policy already, or if no environment has an evaluated service.
    """
    has_policy = any(result.run is not None and result.run.profile.policy for result in results)
    runs = [result.run for result in results if result.run is not None]
    evaluated = [run.cluster.environment for run in runs if run.matrix and run.matrix.has_evaluated_service]
    if has_policy or not evaluated:
        return
    proposals = leaving_a_service(propose_report_only(environments), evaluated)
    failing = {result.run.cluster.environment for result in results if result.run and result.exit_code}
    if names := [proposal.name for proposal in proposals if proposal.name in failing]:
        print_stderr(f"`evenkeel init` proposes to only report {one_line(join_truncated(names))}.")


def summary(
    runs: Sequence[Run],
    *,
    brief: bool = False,
    advice: bool = False,
    show_all: bool = False,
    all_untested: bool = False,
    all_command: str = "--all",
) -> str:
    """Return the runs as text for this terminal: one screen as by `short_text.render`, or with `show_all` in full."""
    width = min(shutil.get_terminal_size().columns, MAX_WIDTH)
    color = sys.stdout.isatty()
    if not show_all:
        return short_text.render(
            runs,
            width=width,
            color=color,
            brief=brief,
            advice=advice,
            all_untested=all_untested,
            all_command=all_command,
        )
    reports = [text.render(run, width=width, color=color, brief=brief) for run in runs]
    if len(runs) == 1 and runs[0].cluster.gates and not runs[0].cluster.outside:
        return reports[0]
    report_only = fill(environment_headline.report_only(runs), width, break_on_hyphens=False)
    return "\n\n".join(
        filter(
            None,
            [
                *reports,
                fill(coverage.describe_declaration(runs), width),
                report_only,
                short_text.verdict_line(runs).plain,
            ],
        )
    )


def _unrendered_names(results: Sequence[AuditResult]) -> str:
    """Return the names of the gaps that decide the exit code, or an empty string if none does."""
    if environment_audits.exit_code(results) != EXIT_NOTHING_EVALUATED:
        return ""
    coverages = (result.run.coverage for result in results if result.run and result.matters)
    names = dict.fromkeys(gap.name for coverage in coverages if coverage for gap in coverage.inconclusive_gaps)
    return one_line(join_truncated(list(names)))


def _why_nothing_was_evaluated(runs: Sequence[Run]) -> str:
    if all(run.coverage is not None and not run.coverage.workloads for run in runs):
        is_excluded = any(run.coverage is not None and run.coverage.out_of_scope for run in runs)
        return "no workload is in scope; widen `scope` in the policy" if is_excluded else "no workload was seen"
    if all(run.matrix is not None and not run.matrix.has_evaluated_service for run in runs):
        return "the impact on no service is known; there are only jobs, stopped workloads or `?` rows"
    return "none of the selected controls applies to any object found"
