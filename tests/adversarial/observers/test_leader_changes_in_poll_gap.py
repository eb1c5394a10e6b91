"""`leaseTransitions` reveals leader changes between two polls, but not whether each came after the Lease expired."""

from __future__ import annotations

from tests.adversarial.observers.elections import check_single_leader, poll, steady_polls, without_history


def test_unknown_when_leadership_moves_away_and_back_between_polls() -> None:
    check = check_single_leader([*steady_polls("a", 0, 6), *steady_polls("a", 20, 30, transitions=3)])
    assert check.verdict == "unknown"
    assert "2 more change(s) of leader than were seen between two reads 14.2 s apart" in check.message


def test_unknown_when_only_one_of_two_transitions_was_observed() -> None:
    takeover = without_history(poll(20, "c", 3, acquired=19))
    check = check_single_leader([*steady_polls("a", 0, 6), takeover, *steady_polls("c", 20.2, 30, transitions=3)])
    assert check.verdict == "unknown"


def test_passes_when_no_transition_happened_in_the_gap() -> None:
    """This happens when every API server is down, so that nobody can write the Lease."""
    assert check_single_leader([*steady_polls("a", 0, 6), *steady_polls("a", 20, 30)]).verdict == "pass"
