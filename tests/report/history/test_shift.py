"""Detection of a lasting change in recovery times."""

from __future__ import annotations

import random

import pytest

from evenkeel.report import shift

RNG = random.Random(7)
STABLE = [4 + RNG.gauss(0, 0.1) for _ in range(30)]


def test_a_small_change_is_detected_when_variance_is_low() -> None:
    change = shift.latest_shift([*STABLE, *(seconds + 0.25 for seconds in STABLE[:8])])
    assert change is not None
    assert change.slower
    assert 27 <= change.first_run_index <= 33


def test_a_stable_series_has_no_shift() -> None:
    assert shift.latest_shift(STABLE) is None


def test_one_outlier_is_not_a_regression() -> None:
    assert shift.latest_shift([*STABLE, 40.0]) is None


def test_a_large_change_is_detected_after_three_runs_with_little_history() -> None:
    change = shift.latest_shift([4.0, 4.1, 3.9, 4.0, 4.2, 9.0, 9.5, 8.9])
    assert change is not None
    assert (change.first_run_index, change.before_s, change.after_s) == (5, 4.0, 9.0)


def test_a_negligible_change_is_ignored() -> None:
    assert shift.latest_shift([1.0] * 20 + [1.01] * 20) is None


def test_a_fixed_regression_is_no_longer_reported_as_slower() -> None:
    change = shift.latest_shift([*STABLE, *(seconds + 2 for seconds in STABLE[:12]), *STABLE[:12]])
    assert change is not None
    assert not change.slower


@pytest.mark.parametrize("times", [[], [1.0] * 7, [0.0] * 50])
def test_a_short_or_constant_series_has_no_shift(times: list[float]) -> None:
    assert shift.latest_shift(times) is None
