"""`chaos.writes` finds lost and duplicated writes, and nothing else."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import ExitStack
from itertools import cycle
from types import SimpleNamespace
from typing import Any

import pytest

from evenkeel.base.timing import clock
from evenkeel.chaos.history.fault_times import FaultTimes
from evenkeel.testing import Chaos, DataStore, Writes, eventually
from tests.chaos.clients.data import servers

pytestmark = pytest.mark.integration(simulated=True)


def written(chaos: Chaos, write: Callable[[int], object], read_back: Callable[[], Any]) -> Writes:
    with chaos.writes(write, read_back=read_back, rate=200) as writes:
        eventually(lambda: writes.succeeded > 5, within_s=30)
    return writes


async def stream(rows: list[int]) -> AsyncIterator[int]:
    for row in rows:
        yield row


@pytest.mark.parametrize(
    "read",
    [list, stream, lambda rows: map(str, rows), lambda rows: asyncio.sleep(0, [(b"%d" % row,) for row in rows])],
    ids=["integers", "async generator", "texts", "awaitable rows"],
)
def test_a_loss_and_a_duplicate_are_found_even_after_the_block(chaos: Chaos, read: Callable[[list[int]], Any]) -> None:
    rows: list[int] = []
    writes = written(chaos, rows.append, lambda: read(rows))
    assert (writes.lost, writes.duplicated) == ([], [])
    lost, rows[0] = rows[0], rows[1]
    assert (writes.lost, writes.duplicated) == ([lost], [rows[1]])


def test_the_keys_of_a_mapping_are_not_taken_for_stored_numbers(chaos: Chaos) -> None:
    keys: list[int] = []
    writes = written(chaos, keys.append, lambda: dict.fromkeys(keys))
    with pytest.raises(pytest.fail.Exception, match="mapping"):
        assert writes.lost == []


def test_a_failed_write_may_or_may_not_be_stored(chaos: Chaos) -> None:
    rows: list[int] = []

    def write(number: int) -> bool:
        if number % 3:
            rows.append(number)
        return number % 3 == 1

    writes = written(chaos, write, rows.copy)
    assert (writes.failed > 0, writes.lost, writes.duplicated) == (True, [], [])


def test_rows_of_an_earlier_test_neither_hide_a_loss_nor_are_duplicates(chaos: Chaos) -> None:
    rows: list[int] = []
    dropped: list[int] = []
    written(chaos, lambda number: rows.extend([number, number]), rows.copy)
    writes = written(chaos, lambda number: (rows if number % 2 else dropped).append(number), rows.copy)
    assert (writes.lost, writes.duplicated) == (dropped, [])


def test_the_read_back_is_retried_after_an_error_and_a_stale_result(
    chaos: Chaos, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("evenkeel.chaos.clients.functions.read_back.RETRY_S", 30.0)
    rows: list[int] = []
    results: Iterator[list[int] | None] = iter([None, []])
    assert written(chaos, rows.append, lambda: next(results, rows)).lost == []


def test_a_complete_replica_does_not_hide_one_that_lacks_a_write(chaos: Chaos, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("evenkeel.chaos.clients.functions.read_back.RETRY_S", 1.0)
    rows: list[int] = []
    missing = cycle([1, 0, 0])
    assert written(chaos, rows.append, lambda: rows[next(missing) :]).lost == rows[:1]


@pytest.mark.parametrize("result", [None, "1\n2\n", [{"id": 1}], []])
def test_a_useless_read_back_does_not_show_that_nothing_is_duplicated(chaos: Chaos, result: object) -> None:
    writes = written(chaos, str, lambda: result)
    with pytest.raises(pytest.fail.Exception, match="read_back"):
        assert writes.duplicated == []


def test_a_fault_can_lose_earlier_writes_but_no_later_ones(chaos: Chaos) -> None:
    rows: list[int] = []
    with chaos.writes(rows.append, read_back=lambda: rows[1:-1], rate=200) as writes:
        eventually(lambda: len(rows) > 3, within_s=5)
        now = clock.now()
        count = len(rows)
        eventually(lambda: len(rows) > count + 3, within_s=5)
    during = writes.during(SimpleNamespace(times=FaultTimes(injected=now, proven=now, effects_ended=now)))
    assert (during.lost, during.duplicated, writes.lost) == ([rows[0]], [], [rows[0], rows[-1]])


@pytest.mark.integration(waits=True)
def test_a_data_store_shows_what_a_real_server_has_lost_until_it_is_closed(chaos: Chaos) -> None:
    client = pytest.importorskip("redis", reason="redis is not installed: the extra `redis`")
    with servers.folder() as home, ExitStack() as cleanup:
        server = servers.redis(home)
        cleanup.callback(server.kill)
        redis = cleanup.enter_context(client.Redis(port=server.port))
        with DataStore(f"redis://127.0.0.1:{server.port}") as store:
            writes = written(chaos, store.write, store.read_back)
            lost = int(redis.rpop(redis.keys()[0]))
            assert writes.lost == [lost]
        with pytest.raises(pytest.fail.Exception, match="not open"):
            assert writes.lost == []
        assert redis.keys() == []
