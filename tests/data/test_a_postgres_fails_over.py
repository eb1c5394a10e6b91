"""A real PostgreSQL with a standby. It is cut off, the primary takes more writes and dies, the standby is promoted."""

from __future__ import annotations

import gzip
import shutil
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import msgspec
import pytest

from evenkeel.data import judging, reading
from evenkeel.data.catalogue import find
from evenkeel.data.judging import LOST
from evenkeel.data.linearizable import misfit
from evenkeel.data.writer import Writer
from evenkeel.result.kinds import Verdict
from evenkeel.timing.waiting import attempts
from tests.data import servers
from tests.data.checking import check, check_a_late_copy, more
from tests.data.histories import read, write
from tests.data.servers import PATIENCE_S, Line, Postgres, Server

psycopg = pytest.importorskip("psycopg", reason="psycopg is not installed: the extra `postgres`")


class Replicated:
    """The primary, and its standby behind a line."""

    def __init__(self, home: Path, ending: ExitStack, **settings: str) -> None:
        made = Postgres(home)
        self.primary = made.start("first", **settings)
        ending.callback(self.primary.kill)
        self.line = Line(self.primary.port)
        ending.callback(self.line.close)
        made.copy(self.line)
        self.standby = made.start("second")
        ending.callback(self.standby.kill)
        self.until(self.primary, "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'")

    @property
    def url(self) -> str:
        return f"postgres://evenkeel@127.0.0.1:{self.primary.port},127.0.0.1:{self.standby.port}/postgres"

    def ask(self, server: Server, question: str) -> int:
        with psycopg.connect(f"postgres://evenkeel@127.0.0.1:{server.port}/postgres", autocommit=True) as asked:
            return int(asked.execute(question).fetchone()[0])

    def until(self, server: Server, question: str) -> None:
        for _ in attempts(PATIENCE_S, 0.05):
            if self.ask(server, question):
                return
        raise AssertionError(f"never true: {question}")

    def fail_over(self) -> None:
        self.primary.kill()
        assert self.ask(self.standby, "SELECT pg_promote()")


@pytest.fixture(scope="module")
def new() -> Iterator[Path]:
    """A folder with a database cluster that was never started: making one takes longer than copying it."""
    with servers.folder() as path:
        Postgres(path).initialize()
        yield path


@pytest.fixture
def home(new: Path) -> Iterator[Path]:
    with servers.folder() as path:
        shutil.copytree(new / "first", path / "first")
        yield path


def test_writes_that_the_standby_did_not_have_are_lost_and_named(home: Path, tmp_path: Path) -> None:
    with ExitStack() as ending:
        system = Replicated(home, ending)
        account = check_a_late_copy(system, tmp_path)
    assert judging.verdict(account) is Verdict.FAIL
    assert account.troubles.keys() == {LOST}
    assert 50 <= account.troubles[LOST] < account.acknowledged - 20
    assert len(account.named[LOST]) == judging.NAMED


def test_a_register_that_went_back_with_the_standby_fits_no_order(home: Path) -> None:
    with ExitStack() as ending:
        system = Replicated(home, ending)
        table = find(system.url, "run").connect()
        ending.callback(table.close)
        table.prepare()
        table.set(0, 1)
        system.until(system.standby, "SELECT count(*) FROM pg_class WHERE relname = 'evenkeel_run_registers'")
        system.until(system.standby, "SELECT count(*) FROM evenkeel_run_registers")
        system.line.cut()
        table.set(0, 2)
        system.fail_over()
        again = find(system.url, "run").connect()
        ending.callback(again.close)
        assert misfit([write(1, 0, 1), write(2, 2, 3), read(again.read(0), 4, 5)]) is not None


def test_no_write_is_lost_that_waited_for_the_standby(home: Path, tmp_path: Path) -> None:
    with ExitStack() as ending:
        system = Replicated(home, ending)
        system.ask(system.primary, "SELECT 1")
        with psycopg.connect(f"postgres://evenkeel@127.0.0.1:{system.primary.port}/postgres", autocommit=True) as asked:
            asked.execute("ALTER SYSTEM SET synchronous_standby_names = 'second'")
            asked.execute("SELECT pg_reload_conf()")
        system.until(system.primary, "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'sync'")

        def meanwhile(history: Path) -> None:
            system.line.cut()
            system.until(system.primary, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'")
            system.fail_over()
            more(history, 20)

        account, _ = check(system.url, tmp_path, meanwhile)
    assert judging.verdict(account) is Verdict.PASS, judging.told(account)
    assert account.in_doubt, "no write was on its way when the primary died: nothing was tested"
    assert account.registers


def test_another_server_is_not_taken_for_one_that_lost_everything(home: Path, tmp_path: Path) -> None:
    server = Postgres(home).start("first")
    try:
        url = f"postgres://evenkeel@127.0.0.1:{server.port}/postgres"
        writer = Writer(url, tmp_path)
        writer.start()
        writer.stop()
        header, rest = gzip.decompress(writer.path.read_bytes()).split(b"\n", 1)
        elsewhere = msgspec.json.decode(header) | {"identity": "7000000000000000000"}
        writer.path.write_bytes(gzip.compress(msgspec.json.encode(elsewhere) + b"\n" + rest))
        reading.read_back(writer.path, url, within_s=0)
    finally:
        server.kill()
    account = judging.judge(writer.path)
    assert judging.verdict(account) is Verdict.UNKNOWN
    assert "another system answers" in " ".join(account.errors)
