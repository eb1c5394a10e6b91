"""After a gap in the polls, a takeover may have been premature: the old leader could have renewed its Lease unseen."""

from __future__ import annotations

from tests.adversarial.observers.elections import check_single_leader, poll, steady_polls, without_history


def test_takeover_is_unknown_when_renewals_may_have_been_missed() -> None:
    takeover = without_history(poll(20, "b", 2, acquired=19.5))
    check = check_single_leader([*steady_polls("a", 0, 6), takeover, *steady_polls("b", 20.2, 30, transitions=2)])
    assert check.verdict == "unknown"
    assert "may have been renewed in the 14.2 s between two reads" in check.message


def test_takeover_passes_when_the_lease_history_is_complete() -> None:
    takeover = poll(20, "b", 2, acquired=19.5)
    assert (
        check_single_leader([*steady_polls("a", 0, 6), takeover, *steady_polls("b", 20.2, 30, transitions=2)]).verdict
        == "pass"
    )
