"""Tests with a real Redis in which the writer is killed, writes are replayed or another server is read back."""

from __future__ import annotations

import gzip
import os
import signal
from collections.abc import Iterator
from pathlib import Path

import pytest

from evenkeel.base.result.base_types import Verdict
from evenkeel.chaos.checks.data_writes import explain, verdict
from evenkeel.chaos.clients.data import readback
from evenkeel.chaos.clients.data.writer import Writer
from evenkeel.chaos.history.writes import DUPLICATED, LOST
from tests.chaos.data import servers
from tests.chaos.data.checking import RATE, wait_for_writes
from tests.chaos.data.histories import evaluate
from tests.chaos.data.servers import Server

pytestmark = pytest.mark.integration


client = pytest.importorskip("redis", reason="redis is not installed: the extra `redis`")


@pytest.fixture(scope="module")
def server() -> Iterator[Server]:
    with servers.folder() as home:
        started = servers.redis(home, "--requirepass", "secret-word")
        yield started
        started.kill()


def url(server: Server) -> str:
    return f"redis://:secret-word@127.0.0.1:{server.port}"


@pytest.fixture
def writer(server: Server, tmp_path: Path) -> Iterator[Writer]:
    """Yield a running writer that already has acknowledged writes."""
    started = Writer(url(server), tmp_path, RATE)
    started.start()
    wait_for_writes(started.path, 20)
    yield started
    started.abandon()


def test_killed_writer_is_unknown(server: Server, writer: Writer) -> None:
    assert writer.pid is not None
    os.kill(writer.pid, signal.SIGKILL)
    assert writer.stop() == "killed by SIGKILL"
    readback.read_back(writer.path, url(server))
    summary = evaluate(writer.path)
    assert summary.acknowledged >= 20
    assert verdict(summary) is Verdict.UNKNOWN
    assert "the writer died" in explain(summary)[1]


def test_replayed_write_is_reported_as_duplicated(server: Server, writer: Writer) -> None:
    with client.Redis(port=server.port, password="secret-word") as connection:
        name = next(name for name in connection.keys("evenkeel:*") if name.endswith(b":1"))
        connection.rpush(name, 0)
    writer.stop()
    readback.read_back(writer.path, url(server))
    summary = evaluate(writer.path)
    assert verdict(summary) is Verdict.FAIL
    assert summary.anomaly_counts == {DUPLICATED: 1}


def test_empty_replacement_server_loses_every_write(server: Server, writer: Writer) -> None:
    writer.stop()
    with servers.folder() as home:
        other = servers.redis(home, "--requirepass", "secret-word")
        try:
            readback.read_back(writer.path, url(other))
        finally:
            other.kill()
    summary = evaluate(writer.path)
    assert verdict(summary) is Verdict.FAIL
    assert summary.anomaly_counts == {LOST: summary.acknowledged}
    assert "another server" in " ".join(explain(summary))


def test_read_back_from_a_read_only_replica_is_unknown(server: Server, writer: Writer) -> None:
    writer.stop()
    with servers.folder() as home:
        replica = servers.redis(home, "--replicaof", f"127.0.0.1 {server.port}", "--masterauth", "secret-word")
        try:
            readback.read_back(writer.path, url(replica).replace(":secret-word@", ""), within_s=1)
        finally:
            replica.kill()
    summary = evaluate(writer.path)
    assert verdict(summary) is Verdict.UNKNOWN
    assert "READONLY" in " ".join(summary.errors) or "read only" in " ".join(summary.errors)


def test_abandoned_writer_leaves_no_keys_and_no_password(server: Server, writer: Writer) -> None:
    writer.abandon()
    with client.Redis(port=server.port, password="secret-word") as connection:
        assert connection.keys(f"*{writer.path.name.partition('.')[0]}*") == []
    assert b"secret-word" not in gzip.decompress(writer.path.read_bytes())
    assert writer.path.stat().st_mode & 0o777 == 0o600
