"""Decides which tests run first, from their estimates and the results of earlier runs."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from enum import IntEnum, auto

from msgspec.structs import replace

from evenkeel.base.result.base_types import Verdict
from evenkeel.base.result.matrix import Effect
from evenkeel.base.result.plan import PlannedTest, Stage, Tested
from evenkeel.chaos.prove.plan.model import Application, FaultKind, hits_nodes
from evenkeel.chaos.prove.plan.scenarios import JUDGED_BY_BLACKHOLE, PROCEDURES

ORDER: list[FaultKind] = [kind for kind in PROCEDURES if not hits_nodes(kind) and kind is not Stage.RESTARTED]


class Urgency(IntEnum):
    """The reasons to run a test, the most urgent first."""

    UNKNOWN = auto()  # only a fault can tell
    ESTIMATED = auto()
    FAILED_BEFORE = auto()
    TESTED_BEFORE = auto()


def current_results(application: Application, results: Iterable[Tested]) -> dict[PlannedTest, Tested]:
    """Return the latest result of each test, unless a workload that it is about has changed since."""
    latest = {result.test: result for result in sorted(results, key=lambda result: result.at)}
    return {test: result for test, result in latest.items() if result.revision == application.revision(test)}


def urgency(
    application: Application, test: PlannedTest, results: Mapping[PlannedTest, Tested]
) -> tuple[Urgency, str, int]:
    """Return a key that sorts the most urgent test first. `results` is that of `current_results`.

    A blackhole is as urgent as the most urgent stage that needs its result, so that the blackhole runs before that
    stage.
    """
    key = _own_urgency(application, test, results)
    if test.stage is not Stage.BLACKHOLE:
        return key
    stages = [*JUDGED_BY_BLACKHOLE, *([Stage.AWAY_AT_START] if test.dependency in application.services else [])]
    later = (_own_urgency(application, replace(test, stage=stage), results) for stage in stages)
    # Take over the urgency of a later stage, but keep the blackhole's own, earlier position (`key[2]`).
    return min(key, *((tier, at, key[2]) for tier, at, _ in later))


def _own_urgency(
    application: Application, test: PlannedTest, results: Mapping[PlannedTest, Tested]
) -> tuple[Urgency, str, int]:
    order = ORDER.index(test.kind) if test.kind in ORDER else len(ORDER)
    if result := results.get(test):
        return Urgency.FAILED_BEFORE if result.verdict is Verdict.FAIL else Urgency.TESTED_BEFORE, result.at, order
    if test.kind is Stage.RESTARTED:  # last, because no other fault could follow if a stand-in lost its data
        return Urgency.ESTIMATED, "", order + 1
    cell = application.cell(test)
    has_firm_estimate = (
        hits_nodes(test.kind) and cell is not None and cell.effect is not Effect.UNKNOWN and not cell.possible
    )
    return Urgency.ESTIMATED if has_firm_estimate else Urgency.UNKNOWN, "", order
