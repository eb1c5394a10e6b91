"""Audits the environments of a repository one after another, each with its own run.

An environment *gates* if its failures fail the audit. A run's *part* is what `--owner` and `--namespace` select.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import pytest

from evenkeel.base.result.model import Origin
from evenkeel.base.result.verdict import EXIT_INTERRUPTED, EXIT_NOTHING_EVALUATED, worst_exit_code
from evenkeel.cli import suite_runner
from evenkeel.cli.output import DelayedProgress, exit_on_error
from evenkeel.cli.report_paths import RUN_DIRECTORY_HINT
from evenkeel.cli.suite_runner import AuditResult
from evenkeel.report import overwriting, runs
from evenkeel.report.stash import ORIGIN_KEY
from evenkeel.sources.model import Environment


@dataclass(eq=False)
class _SameOrigin:
    """A pytest plugin that gives a run the provenance of an earlier one."""

    origin: Origin

    def pytest_configure(self, config: pytest.Config) -> None:
        config.stash[ORIGIN_KEY] = self.origin


def audit_all(
    environments: Sequence[Environment],
    options: Sequence[str],
    run_dir: Path | None = None,
    custom_suites: Sequence[Path] = (),
    *,
    named: bool = True,
) -> list[AuditResult]:
    """Return the result of each environment, in order. The list ends early at an interruption or a rejected option.

    With several environments, each run is in a subdirectory of `run_dir`. `named` records the environment's name in it.
    They replace the run or the environments that `run_dir` held.
    """
    directories = [run_dir] * len(environments)
    replaced: list[Path] = []
    if run_dir and len(environments) != 1:
        directories = [run_dir / runs.directory_name(environment.name) for environment in environments]
        with exit_on_error(OSError, hint=RUN_DIRECTORY_HINT):
            overwriting.check(run_dir, [overwriting.RUN, overwriting.SUMMARY])
            for subdirectory in filter(None, directories):
                overwriting.check(subdirectory)
            replaced = overwriting.earlier_environments(run_dir)
    progress = DelayedProgress()
    results = []
    plugins: list[object] = []
    for number, (environment, directory) in enumerate(zip(environments, directories, strict=True), 1):
        progress.show(f"auditing {number} of {len(environments)}: {environment.name}")
        name_option = [f"--environment={environment.name}"] if named else []
        result = suite_runner.audit_environment(
            environment, [*options, *name_option], directory, custom_suites, plugins
        )
        results.append(result)
        if result.run is None or result.exit_code == EXIT_INTERRUPTED:
            break
        # The next audit reuses this provenance instead of collecting it again.
        plugins = [_SameOrigin(result.run.origin)]
    audited = directories[: sum(result.run is not None for result in results)]
    if run_dir and len(environments) != 1 and (audited or not environments):
        with exit_on_error(OSError, hint=RUN_DIRECTORY_HINT):
            overwriting.remove_run(run_dir, [directory for directory in replaced if directory not in audited])
    return results


def within_part(results: Sequence[AuditResult]) -> list[AuditResult]:
    """Return the environments that contain the selected owner or namespace, or all of them if none does."""
    return [result for result in results if not _is_outside_part(result)] or list(results)


def _is_outside_part(result: AuditResult) -> bool:
    """Return whether a narrowed run read everything, and found neither a workload nor a failure of its part."""
    if result.run is None or not result.run.cluster.part or result.exit_code != EXIT_NOTHING_EVALUATED:
        return False
    coverage = result.run.coverage
    return coverage is not None and not coverage.workloads and not coverage.gaps and not result.errors


def write_summary(results: Sequence[AuditResult], run_dir: Path) -> None:
    """Write the summary.md of all environments beside their directories, or exit with an error."""
    from evenkeel.report import markdown  # imported late: an audit without a directory needs no templates

    if recorded := [result.run for result in results if result.run is not None]:
        with exit_on_error(OSError):
            overwriting.SUMMARY.write(run_dir, markdown.render_environments(recorded).encode())


def exit_code(results: Sequence[AuditResult]) -> int:
    """Return the worst exit code of the environments that gate and of audits that broke. It is not 0 if none gates.

    If one environment passes, another that has no service to evaluate is ignored, provided that it has other workloads
    or that the baseline accepts this.
    """
    deciding = [result for result in results if result.matters]
    if any(result.exit_code == 0 for result in deciding):
        deciding = [result for result in deciding if not _may_have_no_service(result)]
    code = worst_exit_code(result.exit_code for result in deciding)
    has_gate = any(result.run is not None and result.run.cluster.gates for result in results)
    return code or (0 if has_gate else EXIT_NOTHING_EVALUATED)


def _may_have_no_service(result: AuditResult) -> bool:
    """Return whether no service was evaluated because there are only other workloads, or as the baseline accepts."""
    coverage = result.run.coverage if result.run else None
    return (
        result.exit_code == EXIT_NOTHING_EVALUATED
        and coverage is not None
        and (coverage.in_baseline or (coverage.workloads > 0 and not coverage.inconclusive_gaps))
    )
