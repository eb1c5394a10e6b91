"""Tests of the linearizability checker for one register, including a comparison with a brute-force search."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import combinations, permutations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from evenkeel.chaos.checks.linearizable import SearchLimitError, find_violation
from evenkeel.chaos.history.writes import RegisterOperation
from tests.chaos.clients.data.histories import read, swap, write


def is_valid_order(order: Sequence[RegisterOperation]) -> bool:
    """Return whether the operations can have taken effect in this order."""
    value: int | None = None
    for at, operation in enumerate(order):
        if any(later.done is not None and later.end < operation.start for later in order[at:]):
            return False
        if operation.kind == "read":
            if operation.value != value:
                return False
        elif operation.kind == "write":
            value = operation.value
        else:
            if operation.done is not None and operation.done != (value == operation.expected):
                return False
            value = operation.value if value == operation.expected else value
    return True


def brute_force(operations: Sequence[RegisterOperation]) -> bool:
    """Return whether any order of the completed operations and any subset of the indeterminate ones is valid."""
    completed = [operation for operation in operations if operation.done is not None]
    indeterminate = [operation for operation in operations if operation.done is None]
    return any(
        is_valid_order(order)
        for count in range(len(indeterminate) + 1)
        for subset in combinations(indeterminate, count)
        for order in permutations([*completed, *subset])
    )


VALUES, TIMES = st.integers(1, 3), st.integers(0, 9)


@st.composite
def operations(draw: st.DrawFn) -> RegisterOperation:
    kind = draw(st.sampled_from(["read", "write", "swap"]))
    value = draw(st.none() | VALUES) if kind == "read" else draw(VALUES)
    done = True if kind == "read" else draw(st.sampled_from([True, None] if kind == "write" else [True, False, None]))
    start = draw(TIMES)
    return RegisterOperation(0, kind, value, draw(VALUES) if kind == "swap" else None, done, start, start + draw(TIMES))


@given(st.lists(operations(), max_size=5))
def test_checker_agrees_with_brute_force(subset: list[RegisterOperation]) -> None:
    assert (find_violation(subset) is None) == brute_force(subset)


def test_stale_read_is_a_violation() -> None:
    stale_read = read(1, 50, 60)
    assert find_violation([write(1, 0, 10), write(2, 20, 30), read(2, 30, 40), stale_read]) is stale_read


def test_reads_during_a_write_may_see_either_value() -> None:
    assert find_violation([write(1, 0, 10), write(2, 20, 90), read(1, 30, 40), read(2, 50, 60)]) is None


def test_only_one_of_two_concurrent_swaps_can_succeed() -> None:
    assert find_violation([write(1, 0, 10), swap(1, 2, 20, 40), swap(1, 3, 20, 40, done=False)]) is None
    assert find_violation([write(1, 0, 10), swap(1, 2, 20, 40), swap(1, 3, 20, 40)]) is not None


def test_indeterminate_write_may_take_effect_late_but_only_once() -> None:
    indeterminate = write(2, 20, 30, done=None)
    assert find_violation([write(1, 0, 10), indeterminate, read(1, 40, 50), read(2, 60, 70)]) is None
    assert find_violation([write(1, 0, 10), indeterminate, read(2, 40, 50), read(1, 60, 70)]) is not None


def test_unobserved_indeterminate_writes_stay_within_the_search_limit() -> None:
    """An outage of all members leaves many indeterminate writes."""
    indeterminate = [write(n, 20, 30, done=None) for n in range(2, 40)]
    assert find_violation([write(1, 0, 10), *indeterminate, read(1, 40, 50), read(39, 60, 70)], max_steps=1000) is None


def test_too_many_concurrent_operations_exceed_the_search_limit() -> None:
    concurrent_writes = [write(n, 0, 100) for n in range(30)]
    with pytest.raises(SearchLimitError):
        find_violation([*concurrent_writes, read(99, 200, 210)], max_steps=1000)
