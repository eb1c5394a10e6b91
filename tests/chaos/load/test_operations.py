"""Comparing the client's ledger with the store: every acknowledged order must be stored exactly once."""

from __future__ import annotations

from pathlib import Path

from evenkeel.chaos.load.operations import Operation, count_outcomes, read


def order(key: str, acknowledged: bool = True, tries: int = 1) -> Operation:
    return Operation(key=key, acknowledged=acknowledged, attempts=tries)


def test_an_acknowledged_order_that_is_missing_is_lost() -> None:
    assert count_outcomes([order("a"), order("b")], ["a"])["lost"] == 1


def test_order_stored_twice_is_a_duplicate_even_if_unacknowledged() -> None:
    outcomes = count_outcomes([order("a"), order("b", acknowledged=False)], ["a", "a", "b", "b"])
    assert outcomes["doubled"] == 2
    assert outcomes["given-up"] == 1


def test_stored_but_unacknowledged_order_is_neither_lost_nor_duplicated() -> None:
    outcomes = count_outcomes([order("a", acknowledged=False)], ["a"])
    assert (outcomes["lost"], outcomes["doubled"], outcomes["given-up"]) == (0, 0, 1)


def test_stored_order_missing_from_the_ledger_is_not_lost() -> None:
    """The client was killed before it could log the order's outcome."""
    assert count_outcomes([], ["a"])["lost"] == 0


def test_retries_are_counted() -> None:
    assert count_outcomes([order("a", tries=3), order("b")], ["a", "b"])["retried"] == 1


def test_truncated_ledger_keeps_its_complete_lines(tmp_path: Path) -> None:
    file = tmp_path / "ledger"
    file.write_text('{"key": "a", "acknowledged": true, "tries": 1, "seconds": 0.1}\n{"key": "b", "ackn')
    assert [o.key for o in read(file)] == ["a"]


def test_missing_ledger_has_no_orders(tmp_path: Path) -> None:
    assert read(tmp_path / "ledger") == []
