"""Chooses the command that a user most likely wants after a run."""

from __future__ import annotations

import re
import shlex
from collections.abc import Sequence

from evenkeel.base.result.model import ENVIRONMENT_LAYER, TESTS_LAYER, Control, Run, State, Verdict
from evenkeel.report import environments, wording
from evenkeel.report.environments import rows_of

_TEAMS_OWN_CONTROL = re.compile(r"[A-Z]+-9\d\d")  # `evenkeel explain` knows only the built-in controls


def describe(runs: Sequence[Run]) -> str:
    """Return a sentence that suggests the next command, or an empty string.

    `runs` are the runs of the environments that gate, which means that they decide the verdict. The first suggestion
    that applies is taken: fix an outage, explain a failed control, explain an unknown control, and then, if nothing is
    wrong, the next step in adopting Evenkeel.
    """
    run = runs[0]
    if run.state is not State.FINISHED or run.problems:
        return ""
    paths = run.cluster.name.split(", ") if run.cluster.provider == "manifests" else []
    path_arguments = "" if "-" in paths else shlex.join(paths)  # "-" is standard input, which can't be read again
    root_causes = (
        cause
        for gating_run in runs
        for row in rows_of(gating_run)
        for cell in row.cells
        if cell.fails
        for cause in cell.causes[:1]
    )
    if path_arguments and any(cause.patch for cause in root_causes):
        return f"`evenkeel fix {path_arguments}` shows the changes as a diff."
    if failed := [failure.control for failure in environments.failures(runs) if _can_be_explained(failure.control)]:
        return f"`evenkeel explain {failed[0].id}` says why it matters, and what to do."
    has_failed = any(gating_run.summary.verdict is Verdict.FAIL for gating_run in runs)
    if has_failed or not any(map(environments.has_evaluated_services, runs)):
        return ""
    if unknown := [control for control in wording.failed_or_unknown(run) if _can_be_explained(control)]:
        return f"`evenkeel explain {unknown[0].id}` says what it needs."
    if run.cluster.part:
        return ""  # --owner or --namespace narrowed the run, and the other steps are about the whole input
    if path_arguments and not run.profile.policy:
        return f"`evenkeel init {path_arguments}` writes a policy for CI."
    if path_arguments:
        return f"`evenkeel audit {path_arguments} --base main` checks a pull request."
    if run.experiments or run.loads:
        return "`evenkeel report history` shows how the results change."
    return "`evenkeel prove` tests these estimates on the cluster."


def _can_be_explained(control: Control) -> bool:
    return control.layer not in (TESTS_LAYER, ENVIRONMENT_LAYER) and not _TEAMS_OWN_CONTROL.fullmatch(control.id)
