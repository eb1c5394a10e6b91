"""Judges the faults of a saved run again from their histories, without a cluster."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

from evenkeel.base import profile as profiles
from evenkeel.base.result.model import Run
from evenkeel.chaos.checks import audits
from evenkeel.chaos.checks.judge import judge
from evenkeel.chaos.experiment.conclusion import history_file
from evenkeel.chaos.experiment.conclusion.history_file import HistoryError
from evenkeel.chaos.result import UNKNOWN, Result


def replay(run: Run, directory: Path, policy: Path | None = None) -> Iterator[Result]:
    """Yield a new result for each experiment of the run in `directory`, by `policy` or else by its own.

    What the histories can't decide is `unknown`.

    Raises:
        HistoryError: A history is missing or damaged.
        ProfileError: The policy is invalid.
    """
    for saved in run.experiments:
        if saved.injected is None and saved.observed is None:
            yield saved
        elif saved.history and not saved.test and run.plan is None:
            yield _judge_again(saved, directory / Path(saved.history).name, policy)
        else:
            yield _not_judged(saved.name, saved.fault, saved.verdict)


def policy_for(saved: profiles.Profile, policy: Path | None) -> profiles.Profile:
    """Return the policy in a file, on top of the run's built-in profile, or else the saved one."""
    built_in = saved.extends if saved.extends in profiles.built_in_names() else profiles.DEFAULT_PROFILE
    return saved if policy is None else profiles.load(policy=policy, detected=built_in)


def _judge_again(saved: Result, path: Path, policy: Path | None) -> Result:
    history = history_file.load(path)
    if (history.experiment.name, history.experiment.injected) != (saved.name, saved.injected):
        raise HistoryError(f"{path} is not the history of {saved.name} at {saved.injected}; copy the whole run again")
    limits = policy_for(history.policy, policy)
    try:
        conclusion = judge(history, limits)
    except (LookupError, ArithmeticError, ValueError) as error:  # its types were validated, but not how they relate
        raise HistoryError(f"{path} contradicts itself ({error!r}); use the file as Evenkeel wrote it") from error
    for check in saved.checks:
        if check.name == audits.CHECK_NAME:  # the audits ran around the block
            conclusion = conclusion.with_facts(audit=check)
    return conclusion.result()


def _not_judged(name: str, fault: str, verdict: str) -> Result:
    reason = f"no saved history decides it; its verdict in the run was `{verdict}`"
    return Result(name=name, fault=fault, verdict=UNKNOWN, reason=reason)
