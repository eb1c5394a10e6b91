"""Rounding of Kubernetes percentages, and parsing of resource quantities."""

from fractions import Fraction

import pytest
from hypothesis import given
from hypothesis import strategies as st

from evenkeel.kube.quantities import InvalidValueError, quantity, resolve_int_or_percent


@pytest.mark.parametrize(
    ("value", "total", "down", "up"),
    [
        (1, 9, 1, 1),
        ("25%", 4, 1, 1),
        ("25%", 5, 1, 2),
        ("1%", 2, 0, 1),
        ("100%", 3, 3, 3),
        ("0%", 3, 0, 0),
        ("150%", 2, 3, 3),
    ],
)
def test_a_percentage_rounds_up_or_down_as_requested(value: int | str, total: int, down: int, up: int) -> None:
    assert resolve_int_or_percent(value, total, up=False) == down
    assert resolve_int_or_percent(value, total, up=True) == up


@given(st.integers(0, 200), st.integers(0, 10_000))
def test_rounding_up_and_down_enclose_the_exact_share(percent: int, total: int) -> None:
    low = resolve_int_or_percent(f"{percent}%", total, up=False)
    high = resolve_int_or_percent(f"{percent}%", total, up=True)
    assert low <= Fraction(percent * total, 100) <= high
    assert high - low <= 1


@pytest.mark.parametrize("value", ["half", "25", "-5%", "2.5%", "%", ""])
def test_an_invalid_percentage_is_rejected(value: str) -> None:
    with pytest.raises(InvalidValueError):
        resolve_int_or_percent(value, 10, up=True)


@pytest.mark.parametrize(
    ("text", "value"),
    [
        ("100m", Fraction(1, 10)),
        ("1", Fraction(1)),
        (2, Fraction(2)),
        (0.5, Fraction(1, 2)),
        ("1.5Gi", Fraction(3 * 2**29)),
        ("1e3", Fraction(1000)),
        ("1E", Fraction(10**18)),
        ("1Ei", Fraction(2**60)),
        ("12k", Fraction(12_000)),
        (".5", Fraction(1, 2)),
        ("-1", Fraction(-1)),
        ("5n", Fraction(5, 10**9)),
    ],
)
def test_a_quantity_is_exact(text: str | int | float, value: Fraction) -> None:
    assert quantity(text) == value


@pytest.mark.parametrize("text", ["", "1 Gi", "1KiB", "1K i", "ten", "1,5"])
def test_an_invalid_quantity_is_rejected(text: str) -> None:
    with pytest.raises(InvalidValueError):
        quantity(text)
