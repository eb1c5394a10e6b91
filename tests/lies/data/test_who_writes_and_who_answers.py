"""With a real Redis: the writer is killed, somebody sends writes again, and another server answers in the end."""

from __future__ import annotations

import gzip
import os
import signal
from collections.abc import Iterator
from pathlib import Path

import pytest

from evenkeel.data import reading
from evenkeel.data.judging import DOUBLED, LOST, judge, told, verdict
from evenkeel.data.writer import Writer
from evenkeel.result.kinds import Verdict
from tests.data import servers
from tests.data.checking import RATE, more
from tests.data.servers import Server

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
    """It has written, and goes on."""
    started = Writer(url(server), tmp_path, RATE)
    started.start()
    more(started.path, 20)
    yield started
    started.abandon()


def test_a_writer_that_was_killed_is_no_pass(server: Server, writer: Writer) -> None:
    assert writer.pid is not None
    os.kill(writer.pid, signal.SIGKILL)
    assert writer.stop() == "killed by SIGKILL"
    reading.read_back(writer.path, url(server))
    account = judge(writer.path)
    assert account.acknowledged >= 20
    assert verdict(account) is Verdict.UNKNOWN
    assert "the writer died" in told(account)[1]


def test_writes_that_somebody_sent_again_are_found(server: Server, writer: Writer) -> None:
    with client.Redis(port=server.port, password="secret-word") as asked:
        name = next(name for name in asked.keys("evenkeel:*") if name.endswith(b":1"))
        asked.rpush(name, 0)
    writer.stop()
    reading.read_back(writer.path, url(server))
    account = judge(writer.path)
    assert verdict(account) is Verdict.FAIL
    assert account.troubles == {DOUBLED: 1}


def test_an_empty_server_that_answers_in_the_end_has_lost_everything(server: Server, writer: Writer) -> None:
    writer.stop()
    with servers.folder() as home:
        other = servers.redis(home, "--requirepass", "secret-word")
        try:
            reading.read_back(writer.path, url(other))
        finally:
            other.kill()
    account = judge(writer.path)
    assert verdict(account) is Verdict.FAIL
    assert account.troubles == {LOST: account.acknowledged}
    assert "another server" in " ".join(told(account))


def test_a_copy_that_only_reads_is_not_asked(server: Server, writer: Writer) -> None:
    writer.stop()
    with servers.folder() as home:
        copy = servers.redis(home, "--replicaof", f"127.0.0.1 {server.port}", "--masterauth", "secret-word")
        try:
            reading.read_back(writer.path, url(copy).replace(":secret-word@", ""), within_s=1)
        finally:
            copy.kill()
    account = judge(writer.path)
    assert verdict(account) is Verdict.UNKNOWN
    assert "READONLY" in " ".join(account.errors) or "read only" in " ".join(account.errors)


def test_nothing_is_left_in_the_server_and_no_password_in_the_history(server: Server, writer: Writer) -> None:
    writer.abandon()
    with client.Redis(port=server.port, password="secret-word") as asked:
        assert asked.keys(f"*{writer.path.name.partition('.')[0]}*") == []
    assert b"secret-word" not in gzip.decompress(writer.path.read_bytes())
    assert writer.path.stat().st_mode & 0o777 == 0o600
