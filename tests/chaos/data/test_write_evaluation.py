"""Acknowledged writes are compared with stored ones: each must be stored once, and in order per client."""

from __future__ import annotations

from collections import Counter
from pathlib import Path
from tempfile import TemporaryDirectory

from hypothesis import given
from hypothesis import strategies as st

from evenkeel.base.result.base_types import Verdict
from evenkeel.chaos.checks.data_writes import (
    OUT_OF_ORDER,
    REFUSED_BUT_STORED,
    explain,
    verdict,
)
from evenkeel.chaos.clients.data.history import Outcome
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.history.writes import DUPLICATED, LOST
from tests.chaos.data.histories import acknowledged, evaluate, history, stored, writes

OK = Outcome.ACKNOWLEDGED
IN_DOUBT = Outcome.IN_DOUBT
REFUSED = Outcome.REFUSED


def test_writes_stored_once_and_in_order_pass(tmp_path: Path) -> None:
    summary = evaluate(history(tmp_path, acknowledged(9), stored(range(9))))
    assert verdict(summary) is Verdict.PASS
    assert "9 writes acknowledged" in explain(summary)[0]


def test_lost_write_is_reported_with_its_time_and_a_remedy(tmp_path: Path) -> None:
    summary = evaluate(history(tmp_path, acknowledged(9), stored([0, 1, 2, 4, 5, 6, 7, 8])))
    assert verdict(summary) is Verdict.FAIL
    lines = explain(summary)
    assert lines[1] == "1 acknowledged but lost, from 22:13:24.500Z to 22:13:24.500Z: client/write 1/3"
    assert "min-replicas-to-write" in lines[2]


def test_write_in_doubt_may_be_stored_or_missing(tmp_path: Path) -> None:
    records = writes([OK, IN_DOUBT, IN_DOUBT, OK])
    assert verdict(evaluate(history(tmp_path, records, stored([0, 1, 3])))) is Verdict.PASS


def test_only_a_write_in_doubt_may_be_stored_out_of_order(tmp_path: Path) -> None:
    for outcome, expected in ((IN_DOUBT, {}), (OK, {OUT_OF_ORDER: 1})):
        summary = evaluate(history(tmp_path, writes([OK, outcome, OK]), stored([0, 2, 1]), name=outcome))
        assert summary.anomaly_counts == expected


def test_longest_time_without_an_acknowledgement_is_reported(tmp_path: Path) -> None:
    records = writes([OK, OK, IN_DOUBT, REFUSED, OK, OK])
    summary = evaluate(history(tmp_path, records, stored([0, 1, 4, 5])))
    assert summary.longest_unacknowledged_s == 3.0
    assert explain(summary)[0].endswith("1 refused; a client had none acknowledged for 3.0 s, from 22:13:22.500Z on")
    assert "had none" not in explain(evaluate(history(tmp_path, acknowledged(9), stored(range(9)), name="steady")))[0]


def test_only_the_last_read_back_counts(tmp_path: Path) -> None:
    summary = evaluate(history(tmp_path, acknowledged(4), stored(range(4)), stored([0, 1])))
    assert summary.anomaly_counts == {LOST: 2}


def test_only_the_first_lost_writes_are_listed(tmp_path: Path) -> None:
    summary = evaluate(history(tmp_path, acknowledged(5000), stored([])))
    assert summary.anomaly_counts == {LOST: 5000}
    assert summary.anomaly_examples[LOST] == ["1/0", "1/1", "1/2", "1/3", "1/4"]
    assert summary.anomaly_periods[LOST] == "22:13:21.500Z to 23:36:40.500Z"


def test_unknown_unless_writes_span_the_fault(tmp_path: Path) -> None:
    path = history(tmp_path, acknowledged(9), stored(range(9)))  # the first ends at 6.5 s, and the last begins at 14 s
    assert verdict(evaluate(path, injected=6.5, healed=14.0)) is Verdict.PASS
    for injected, healed in ((6.4, 8.0), (9.0, 14.1), (9.0, NEVER)):
        assert verdict(evaluate(path, injected=injected, healed=healed)) is Verdict.UNKNOWN


def test_the_write_of_the_read_back_does_not_show_that_clients_can_write_again(tmp_path: Path) -> None:
    path = history(tmp_path, [*acknowledged(3), *acknowledged(9, client=0)], stored(range(3)))
    assert verdict(evaluate(path, injected=7.0, healed=11.0)) is Verdict.UNKNOWN


@given(st.lists(st.sampled_from(Outcome), min_size=1, max_size=12), st.data())
def test_anomaly_counts_match_a_brute_force_count(outcomes: list[Outcome], data: st.DataObject) -> None:
    stored_numbers = data.draw(st.lists(st.integers(0, len(outcomes) - 1), max_size=16))
    with TemporaryDirectory() as folder:
        summary = evaluate(history(Path(folder), writes(outcomes), stored(stored_numbers)))
    occurrences = Counter(stored_numbers)
    late = {
        n
        for at, n in enumerate(stored_numbers)
        if n not in stored_numbers[:at] and any(before > n for before in stored_numbers[:at])
    }
    expected_counts = {
        LOST: sum(outcome is OK and not occurrences[n] for n, outcome in enumerate(outcomes)),
        DUPLICATED: sum(count > 1 for count in occurrences.values()),
        REFUSED_BUT_STORED: sum(outcome is REFUSED and occurrences[n] == 1 for n, outcome in enumerate(outcomes)),
        OUT_OF_ORDER: sum(occurrences[n] == 1 and outcomes[n] is OK for n in late),
    }
    assert summary.anomaly_counts == {anomaly: count for anomaly, count in expected_counts.items() if count}
    assert (verdict(summary) is Verdict.FAIL) == any(expected_counts.values())
