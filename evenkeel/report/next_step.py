"""Chooses the command that a user most likely wants after a run."""

from __future__ import annotations

import shlex
from collections.abc import Sequence

from evenkeel.base.result.model import ENVIRONMENT_LAYER, TESTS_LAYER, Run, State, Verdict
from evenkeel.report import environments, wording
from evenkeel.report.environments import rows_of


def describe(runs: Sequence[Run]) -> str:
    """Return a sentence that suggests the next command, or an empty string. `runs` are the runs that gate."""
    run = runs[0]
    if run.state is not State.FINISHED or run.problems:
        return ""
    paths = run.cluster.name.split(", ") if run.cluster.provider == "manifests" else []
    files = "" if "-" in paths else shlex.join(paths)
    causes = (
        cause
        for gating_run in runs
        for row in rows_of(gating_run)
        for c in row.cells
        if c.fails
        for cause in c.causes[:1]
    )
    if files and any(cause.patch for cause in causes):
        return f"`evenkeel fix {files}` shows the changes as a diff."
    if failed := [failure.control for failure in environments.failures(runs) if failure.control.layer != TESTS_LAYER]:
        return f"`evenkeel explain {failed[0].id}` says why it matters, and what to do."
    if any(gating_run.summary.verdict is Verdict.FAIL for gating_run in runs) or not any(
        map(environments.has_evaluated_services, runs)
    ):
        return ""
    if unknown := [
        control for control in wording.failed_or_unknown(run) if control.layer not in (TESTS_LAYER, ENVIRONMENT_LAYER)
    ]:
        return f"`evenkeel explain {unknown[0].id}` says what it needs."
    if run.cluster.part:
        return ""  # the other steps are about the whole input
    if files and not run.profile.policy:
        return f"`evenkeel init {files}` writes a policy for CI."
    if files:
        return f"`evenkeel audit {files} --base main` checks a pull request."
    if run.experiments or run.loads:
        return "`evenkeel report history` shows how the results change."
    return "`evenkeel prove` tests these estimates on the cluster."
