"""Decides which subjects are tested first, from their estimates and the results of earlier runs."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from enum import IntEnum, auto

from evenkeel.base.result.base_types import Verdict
from evenkeel.base.result.matrix import Effect
from evenkeel.base.result.plan import Subject, Tested
from evenkeel.chaos.prove.model import Application


class Tier(IntEnum):
    """The reasons to test a subject, the most urgent first."""

    UNMEASURED_CALL = auto()
    UNCERTAIN_CELL = auto()
    UNTESTED = auto()
    FAILED_BEFORE = auto()
    TESTED_BEFORE = auto()


def current_results(application: Application, results: Iterable[Tested]) -> dict[Subject, Tested]:
    """Return the latest result of each subject, unless a workload that it is about has changed since."""
    latest = {result.subject: result for result in sorted(results, key=lambda result: result.at)}
    return {subject: result for subject, result in latest.items() if result.revision == application.revision(subject)}


def urgency(application: Application, subject: Subject, results: Mapping[Subject, Tested]) -> tuple[Tier, str]:
    """Return a key that sorts the most urgent subject first. `results` is that of `current_results`."""
    if result := results.get(subject):
        return Tier.FAILED_BEFORE if result.verdict is Verdict.FAIL else Tier.TESTED_BEFORE, result.at
    if subject.scenario is None:
        return Tier.UNTESTED if application.call(subject).measured else Tier.UNMEASURED_CALL, ""
    cell = application.cell(subject)
    return Tier.UNCERTAIN_CELL if cell.effect is Effect.UNKNOWN or cell.possible else Tier.UNTESTED, ""
