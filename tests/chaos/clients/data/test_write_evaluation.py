"""Acknowledged writes are compared with stored ones: each must be stored once, and in order per client."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from evenkeel.base.result.base_types import Verdict
from evenkeel.chaos.history.calls import Call
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.history.writes import DUPLICATED, LOST, OUT_OF_ORDER, REFUSED_BUT_STORED, DataWrites
from tests.chaos.clients.data.checking import Summary
from tests.chaos.clients.data.histories import read, write

OK, IN_DOUBT, REFUSED = "", "no response", "refused"


def history(outcomes: Sequence[str], stored: Iterable[int]) -> DataWrites:
    """Return one write per second, starting at 1 s. Each takes half a second."""
    return DataWrites(
        address="redis://cache",
        advice="wait for a replica",
        writers=[[Call("writer 0", number + 1, 0.5, error) for number, error in enumerate(outcomes)]],
        refused=[number for number, outcome in enumerate(outcomes) if outcome == REFUSED],
        stored=list(stored),
        read_problem="",
        operations=(),
        problems=(),
    )


COMPLETE = history([OK] * 9, range(9))


def test_lost_writes_are_reported_with_their_times_and_a_remedy() -> None:
    summary = Summary(history([OK] * 5000, [0]))
    assert (summary.verdict, summary.anomaly_counts) == (Verdict.FAIL, {LOST: 4999})
    assert all(part in summary.message for part in ("00:00:02.5", "01:23:20.5", COMPLETE.advice))
    assert len(summary.message) < 300


def test_write_in_doubt_may_be_stored_late_or_never() -> None:
    assert Summary(history([OK, IN_DOUBT, IN_DOUBT, OK], [0, 3, 1])).verdict is Verdict.PASS


def test_the_order_must_hold_only_for_each_writer() -> None:
    two_writers = replace(COMPLETE, writers=[COMPLETE.writers[0][:2]] * 2)
    assert Summary(replace(two_writers, stored=[1, 3, 0, 2])).verdict is Verdict.PASS
    assert Summary(replace(two_writers, stored=[0, 3, 1, 2])).anomaly_counts == {OUT_OF_ORDER: 1}


def test_a_stale_register_fails_although_every_write_is_stored() -> None:
    assert Summary(replace(COMPLETE, operations=[write(1, 0, 1), read(None, 2, 3)])).verdict is Verdict.FAIL


def test_the_longest_outage_is_reported() -> None:
    assert "outage of a client 3.0 s" in Summary(history([OK, OK, IN_DOUBT, REFUSED, OK, OK], [0, 1, 4, 5])).message
    assert "outage" not in Summary(COMPLETE).message


def test_unknown_unless_writes_span_the_fault() -> None:
    assert Summary(COMPLETE, injected=1.5, healed=9.0).verdict is Verdict.PASS
    for injected, healed in ((1.4, 3.0), (4.0, 9.1), (4.0, NEVER)):
        assert Summary(COMPLETE, injected, healed).verdict is Verdict.UNKNOWN


@pytest.mark.parametrize(
    "data",
    [
        pytest.param(history([], []), id="no writes"),
        pytest.param(history([REFUSED] * 9, []), id="only refused writes"),
        pytest.param(replace(COMPLETE, stored=None), id="no read-back"),
        pytest.param(replace(COMPLETE, problems=["the client has stopped"]), id="a stopped client"),
        pytest.param(replace(COMPLETE, stored=range(12)), id="stored writes that nobody made"),
    ],
)
def test_an_incomplete_history_is_unknown(data: DataWrites) -> None:
    assert Summary(data).verdict is Verdict.UNKNOWN


@given(st.lists(st.sampled_from([OK, IN_DOUBT, REFUSED]), min_size=1, max_size=12), st.data())
def test_anomaly_counts_match_a_brute_force_count(outcomes: list[str], data: st.DataObject) -> None:
    stored_numbers = data.draw(st.lists(st.integers(0, len(outcomes) - 1), max_size=16))
    summary = Summary(history(outcomes, stored_numbers))
    occurrences = Counter(stored_numbers)
    late = {
        n
        for at, n in enumerate(stored_numbers)
        if n not in stored_numbers[:at] and any(before > n for before in stored_numbers[:at])
    }
    expected_counts = {
        LOST: sum(outcome == OK and not occurrences[n] for n, outcome in enumerate(outcomes)),
        DUPLICATED: sum(count > 1 for count in occurrences.values()),
        REFUSED_BUT_STORED: sum(outcome == REFUSED and n in occurrences for n, outcome in enumerate(outcomes)),
        OUT_OF_ORDER: sum(outcomes[n] == OK for n in late),
    }
    assert summary.anomaly_counts == {anomaly: count for anomaly, count in expected_counts.items() if count}
    assert (summary.verdict is Verdict.FAIL) == any(expected_counts.values())
