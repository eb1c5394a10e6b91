"""Tests with a real Redis in which the writer is killed, writes are replayed or the server becomes a replica."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

import pytest

from evenkeel.base.result.base_types import Verdict
from evenkeel.chaos.clients.data.workload import DataWorkload
from evenkeel.chaos.history.writes import DUPLICATED, LOST
from evenkeel.testing import DataStore, eventually
from tests.chaos.clients.data import servers
from tests.chaos.clients.data.checking import RATE, check, wait_for_writes
from tests.chaos.clients.data.servers import Server

pytestmark = pytest.mark.integration


client = pytest.importorskip("redis", reason="redis is not installed: the extra `redis`")


@pytest.fixture
def server() -> Iterator[Server]:
    with servers.folder() as home:
        started = servers.redis(home, "--requirepass", "secret-word")
        yield started
        started.kill()


def url(server: Server) -> str:
    return f"redis://:secret-word@127.0.0.1:{server.port}"


@pytest.fixture
def redis(server: Server) -> Iterator[Any]:
    with client.Redis(port=server.port, password="secret-word") as connection:
        yield connection


def test_replayed_write_is_reported_as_duplicated(server: Server, redis: Any) -> None:
    summary = check(url(server), lambda _: redis.rpush(redis.keys()[0], 0))
    assert (summary.verdict, summary.anomaly_counts) == (Verdict.FAIL, {DUPLICATED: 1})


def test_an_emptied_server_has_lost_its_writes(server: Server, redis: Any) -> None:
    summary = check(url(server), lambda _: redis.flushall())
    assert summary.verdict is Verdict.FAIL
    assert summary.anomaly_counts[LOST] >= 20


def test_read_back_from_a_read_only_replica_is_unknown_and_the_remaining_data_is_named(
    server: Server, redis: Any, caplog: pytest.LogCaptureFixture
) -> None:
    summary = check(url(server), lambda _: redis.replicaof("127.0.0.1", 1), within_s=1)
    assert summary.verdict is Verdict.UNKNOWN
    assert redis.keys()[0].decode().removeprefix("evenkeel:") in caplog.text
    assert "secret-word" not in caplog.text + summary.message


def test_a_stopped_workload_deletes_its_own_keys_and_no_others(server: Server, redis: Any) -> None:
    with DataStore(url(server)):
        others = redis.keys()
        workload = DataWorkload(url(server), RATE)
        workload.start()
        wait_for_writes(workload, 20)
        workload.stop()
        assert redis.keys() == others
    assert redis.keys() == []


def test_a_killed_process_leaves_no_keys(server: Server, redis: Any) -> None:
    program = f"from evenkeel.testing import DataStore\nwith DataStore({url(server)!r}): input()"
    with subprocess.Popen([sys.executable, "-c", program], stdin=subprocess.PIPE, start_new_session=True) as process:
        eventually(lambda: redis.dbsize() == 1, within_s=30)
        os.killpg(process.pid, signal.SIGKILL)
    eventually(lambda: redis.dbsize() == 0, within_s=30)
