"""An empty, truncated or tampered write history, or one whose clock goes backwards, must never pass."""

from __future__ import annotations

import gzip
from pathlib import Path

import msgspec
import pytest

from evenkeel.base.result.base_types import Verdict
from evenkeel.chaos.checks.data_writes import explain, verdict
from evenkeel.chaos.clients.data.history import HistoryError, Outcome, WriteRecord
from tests.chaos.data.histories import SECOND, acknowledged, evaluate, history, stored, writes


def test_history_without_writes_is_unknown(tmp_path: Path) -> None:
    summary = evaluate(history(tmp_path, [], stored([])))
    assert verdict(summary) is Verdict.UNKNOWN
    assert "no write was acknowledged" in explain(summary)[1]


def test_history_with_only_refused_writes_is_unknown(tmp_path: Path) -> None:
    assert verdict(evaluate(history(tmp_path, writes([Outcome.REFUSED] * 9), stored([])))) is Verdict.UNKNOWN


def test_empty_file_is_rejected(tmp_path: Path) -> None:
    path = tmp_path / "one.data.gz"
    path.touch()
    with pytest.raises(HistoryError, match="is not a history file"):
        evaluate(path)


def test_history_without_read_back_is_unknown(tmp_path: Path) -> None:
    summary = evaluate(history(tmp_path, acknowledged(9)))
    assert verdict(summary) is Verdict.UNKNOWN
    assert "could not be read back" in explain(summary)[1]


def test_history_of_a_crashed_writer_is_unknown(tmp_path: Path) -> None:
    summary = evaluate(history(tmp_path, acknowledged(9), stored(range(9)), ended=False))
    assert verdict(summary) is Verdict.UNKNOWN
    assert "the writer died" in explain(summary)[1]


def test_truncated_history_is_unknown(tmp_path: Path) -> None:
    path = history(tmp_path, acknowledged(900), stored(range(900)))
    path.write_bytes(path.read_bytes()[:-100])
    assert verdict(evaluate(path)) is Verdict.UNKNOWN


@pytest.mark.parametrize("place", [0.3, 0.5, 0.9])
def test_corrupted_byte_is_detected(tmp_path: Path, place: float) -> None:
    path = history(tmp_path, acknowledged(900), stored(range(900)))
    raw = bytearray(path.read_bytes())
    raw[int(len(raw) * place)] ^= 0xFF
    path.write_bytes(raw)
    with pytest.raises(HistoryError, match="changed"):
        evaluate(path)


def test_removed_write_is_detected(tmp_path: Path) -> None:
    path = history(tmp_path, acknowledged(9), stored([n for n in range(9) if n != 4]))
    lines = gzip.decompress(path.read_bytes()).splitlines(keepends=True)
    path.write_bytes(gzip.compress(b"".join(line for line in lines if not line.startswith(b'["w",1,4,'))))
    with pytest.raises(HistoryError, match="client 1's write 5 follows write 3"):
        evaluate(path)


def test_clock_that_goes_backwards_is_rejected(tmp_path: Path) -> None:
    late = WriteRecord(1, 9, Outcome.ACKNOWLEDGED, 2 * SECOND, 10)
    with pytest.raises(HistoryError, match="the clock went back"):
        evaluate(history(tmp_path, [*acknowledged(9), late], stored(range(10))))


def test_wall_clock_change_affects_only_displayed_times(tmp_path: Path) -> None:
    path = history(tmp_path, acknowledged(9), stored(range(9)))
    before = evaluate(path)
    first, rest = gzip.decompress(path.read_bytes()).split(b"\n", 1)
    header = msgspec.json.decode(first) | {"wall_ns": 0}
    path.write_bytes(gzip.compress(msgspec.json.encode(header) + b"\n" + rest))
    after = evaluate(path)
    assert after.longest_unacknowledged_since != before.longest_unacknowledged_since
    assert msgspec.structs.replace(after, longest_unacknowledged_since=before.longest_unacknowledged_since) == before


def test_stored_writes_missing_from_the_history_are_unknown(tmp_path: Path) -> None:
    summary = evaluate(history(tmp_path, acknowledged(9), stored(range(12))))
    assert verdict(summary) is Verdict.UNKNOWN
    assert "3 writes are there that the history does not know" in explain(summary)[1]
