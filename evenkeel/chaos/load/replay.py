"""Judges the load tests of a saved run again from their histories, without a cluster."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

from evenkeel.base.result.loads import Load
from evenkeel.base.result.model import Run
from evenkeel.chaos.experiment.conclusion.history_file import HistoryError, load_as
from evenkeel.chaos.experiment.replay import policy_for
from evenkeel.chaos.load.judge import judge, record_of
from evenkeel.chaos.load.recording import LoadHistory
from evenkeel.chaos.result import UNKNOWN, Result


def replay_loads(run: Run, directory: Path, policy: Path | None = None) -> Iterator[Result]:
    """Yield a new result for each load test, as `replay` does for each fault. Its figures are the result's checks."""
    for saved in run.loads:
        load = judge_again(saved, directory, policy)
        checks = list(record_of(load.metrics).checks)
        yield Result(
            name=load.name, fault=" ".join(load.controls), verdict=load.verdict, reason=load.reason, checks=checks
        )


def judge_again(saved: Load, directory: Path, policy: Path | None = None) -> Load:
    """Return the result of a load test by `policy`, or else by its own. Without a history it is `unknown`.

    Raises:
        HistoryError: Its history is missing or damaged.
        ProfileError: The policy is invalid.
    """
    if not saved.history:
        reason = f"no saved history decides it; its verdict in the run was `{saved.verdict}`"
        return Load(name=saved.name, controls=saved.controls, verdict=UNKNOWN, reason=reason)
    path = directory / Path(saved.history).name
    history = load_as(LoadHistory, path)
    if (history.experiment.name, history.experiment.started) != (saved.name, saved.started):
        raise HistoryError(f"{path} is not the history of {saved.name} at {saved.started}; copy the whole run again")
    limits = policy_for(history.policy, policy)
    try:
        return judge(history, limits)
    except (LookupError, ArithmeticError, ValueError) as error:  # its types were validated, but not how they relate
        raise HistoryError(f"{path} contradicts itself ({error!r}); use the file as Evenkeel wrote it") from error
