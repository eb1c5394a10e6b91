"""Decides which subjects are tested first, from their estimates and the results of earlier runs."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from enum import IntEnum, auto

from evenkeel.base.result.base_types import Verdict
from evenkeel.base.result.matrix import Effect, Scenario
from evenkeel.base.result.plan import Stage, Subject, Tested
from evenkeel.chaos.prove.model import Application, hits_nodes

ORDER = (
    Scenario.ROLLOUT,
    Scenario.POD,
    Stage.SILENT,
    Stage.GONE,
    Stage.CRASH,
    Stage.DNS,
    Stage.AWAY_AT_START,
    Stage.SLOW,
)
"""The simplest fault that shows a weakness makes its test. A start is judged by what a silence has shown.

Faults on nodes come last: the first packs the pods onto the other nodes, so that each later one tests more of them.
"""


class Tier(IntEnum):
    """The reasons to test a subject, the most urgent first."""

    UNKNOWN = auto()  # only a fault can tell
    ESTIMATED = auto()
    FAILED_BEFORE = auto()
    TESTED_BEFORE = auto()


def current_results(application: Application, results: Iterable[Tested]) -> dict[Subject, Tested]:
    """Return the latest result of each subject, unless a workload that it is about has changed since."""
    latest = {result.subject: result for result in sorted(results, key=lambda result: result.at)}
    return {subject: result for subject, result in latest.items() if result.revision == application.revision(subject)}


def urgency(application: Application, subject: Subject, results: Mapping[Subject, Tested]) -> tuple[Tier, str, int]:
    """Return a key that sorts the most urgent subject first. `results` is that of `current_results`."""
    key = _own_urgency(application, subject, results)
    if subject.stage is Stage.SILENT and subject.dependency in application.services:  # a start is judged by it
        tier, at, _ = _own_urgency(application, application.call(subject).subject(Stage.AWAY_AT_START), results)
        return min(key, (tier, at, key[2]))
    return key


def _own_urgency(
    application: Application, subject: Subject, results: Mapping[Subject, Tested]
) -> tuple[Tier, str, int]:
    order = ORDER.index(subject.kind) if subject.kind in ORDER else len(ORDER)
    if result := results.get(subject):
        return Tier.FAILED_BEFORE if result.verdict is Verdict.FAIL else Tier.TESTED_BEFORE, result.at, order
    if subject.kind is Stage.RESTARTED:  # last, because no other fault could follow if a stand-in lost its data
        return Tier.ESTIMATED, "", order + 1
    cell = application.cell(subject)
    is_certain = (
        hits_nodes(subject.kind) and cell is not None and cell.effect is not Effect.UNKNOWN and not cell.possible
    )
    return Tier.ESTIMATED if is_certain else Tier.UNKNOWN, "", order
