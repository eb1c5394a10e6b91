"""The one order of cells, and what counts as worse for `--base`, `fix`, the baseline and the previous run."""

from __future__ import annotations

from itertools import pairwise
from math import inf
from typing import Any

import pytest

from evenkeel.base.result.cell_comparison import compare
from evenkeel.base.result.matrix import Cell, Effect, Scenario


def cell(effect: str, seconds: float | None = None, allowed_s: float | None = 10, **fields: Any) -> Cell:
    return Cell(scenario=Scenario.DRAIN, effect=Effect(effect), seconds=seconds, allowed_s=allowed_s, **fields)


BLOCKED = cell("stuck", blocked=True)


def test_cells_are_ordered_by_their_limit_then_their_effect_then_their_duration() -> None:
    within_limit = [cell("ok"), cell("unknown"), cell("part", 5, share=0.5), cell("out", 5)]
    over_limit = [cell("part", 50, share=0.5), cell("out", 50, possible=True), cell("out", 50), cell("out", 60)]
    cells = [*within_limit, *over_limit, BLOCKED, cell("stuck")]
    assert all(milder.severity < worse.severity for milder, worse in pairwise(cells))
    assert all(compare(estimate, estimate, 1) is None for estimate in cells)


@pytest.mark.parametrize(
    ("before", "after", "forwards", "backwards"),
    [
        (cell("ok"), cell("part", 5, share=0.5), "worse", "better"),
        (cell("out", 5), cell("part", 50, share=0.5), "worse", "worse"),
        (cell("out", 5), cell("out", 11), "worse", "better"),
        (cell("out", 5), BLOCKED, "worse", "worse"),
        (cell("out", 50, possible=True), cell("out", 50), "worse", "better"),
        (cell("out", 50), cell("out", 57), None, None),
        (cell("out", 50), cell("out", 70), "worse", "better"),
        (cell("part", 50, share=0.25), cell("part", 50, share=0.5), "worse", "better"),
        (cell("out", 50), cell("out", 50, waived=True), None, None),
        (BLOCKED, cell("stuck"), "worse", "better"),
        (cell("ok"), cell("unknown"), "unknown", "better"),
        (cell("out", 50), cell("unknown"), "unknown", "worse"),
    ],
)
def test_a_more_severe_cell_is_worse(before: Cell, after: Cell, forwards: str | None, backwards: str | None) -> None:
    assert (compare(before, after), compare(after, before)) == (forwards, backwards)


@pytest.mark.parametrize("other", [BLOCKED, cell("out", 400, possible=True)])
def test_a_trade_of_one_harm_for_another_is_worse_in_both_directions(other: Cell) -> None:
    assert compare(cell("out", 50), other) == compare(other, cell("out", 50)) == "worse"


def test_a_greater_impact_is_not_better_because_it_has_no_limit() -> None:
    assert compare(cell("out", 50), cell("out", 400, allowed_s=None)) == "worse"


def test_the_tolerance_applies_only_to_duration_and_share() -> None:
    assert compare(cell("out", 50), cell("out", 51), 1) == "worse"
    assert compare(cell("out", 50), cell("out", 500), inf) is None
    assert compare(cell("out", 10), cell("out", 11), inf) == "worse"
