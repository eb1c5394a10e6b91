"""A real PostgreSQL: the standby is cut off, the primary accepts more writes and is killed, and the standby is
promoted.
"""

from __future__ import annotations

import gzip
import shutil
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import msgspec
import pytest

from evenkeel.base.result.base_types import Verdict
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.checks import data_writes
from evenkeel.chaos.checks.linearizable import find_violation
from evenkeel.chaos.clients.data import readback
from evenkeel.chaos.clients.data.catalogue import find
from evenkeel.chaos.clients.data.writer import Writer
from evenkeel.chaos.history.writes import LOST
from tests.chaos.data import servers
from tests.chaos.data.checking import check, check_lagging_replica, wait_for_writes
from tests.chaos.data.histories import evaluate, read, write
from tests.chaos.data.servers import TIMEOUT_S, Link, Postgres, Server

pytestmark = pytest.mark.integration


psycopg = pytest.importorskip("psycopg", reason="psycopg is not installed: the extra `postgres`")


class ReplicatedServers:
    """A primary, and a standby that replicates through a link."""

    def __init__(self, home: Path, cleanup: ExitStack, **settings: str) -> None:
        postgres = Postgres(home)
        self.primary = postgres.start("first", **settings)
        cleanup.callback(self.primary.kill)
        self.link = Link(self.primary.port)
        cleanup.callback(self.link.close)
        postgres.copy(self.link)
        self.standby = postgres.start("second")
        cleanup.callback(self.standby.kill)
        self.until(self.primary, "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'")

    @property
    def url(self) -> str:
        return f"postgres://evenkeel@127.0.0.1:{self.primary.port},127.0.0.1:{self.standby.port}/postgres"

    def query(self, server: Server, sql: str) -> int:
        with psycopg.connect(f"postgres://evenkeel@127.0.0.1:{server.port}/postgres", autocommit=True) as connection:
            return int(connection.execute(sql).fetchone()[0])

    def until(self, server: Server, sql: str) -> None:
        for _ in attempts(TIMEOUT_S, 0.05):
            if self.query(server, sql):
                return
        raise AssertionError(f"never true: {sql}")

    def fail_over(self) -> None:
        self.primary.kill()
        assert self.query(self.standby, "SELECT pg_promote()")


@pytest.fixture(scope="module")
def template() -> Iterator[Path]:
    """Yield a directory with an initialized database cluster. Copying it is faster than running initdb."""
    with servers.folder() as path:
        Postgres(path).initialize()
        yield path


@pytest.fixture
def home(template: Path) -> Iterator[Path]:
    with servers.folder() as path:
        shutil.copytree(template / "first", path / "first")
        yield path


def test_unreplicated_writes_are_reported_lost(home: Path, tmp_path: Path) -> None:
    with ExitStack() as cleanup:
        system = ReplicatedServers(home, cleanup)
        summary = check_lagging_replica(system, tmp_path)
    assert data_writes.verdict(summary) is Verdict.FAIL
    assert summary.anomaly_counts.keys() == {LOST}
    assert 50 <= summary.anomaly_counts[LOST] < summary.acknowledged - 20
    assert len(summary.anomaly_examples[LOST]) == data_writes.MAX_LISTED_WRITES


def test_stale_register_after_failover_is_not_linearizable(home: Path) -> None:
    with ExitStack() as cleanup:
        system = ReplicatedServers(home, cleanup)
        table = find(system.url, "run").connect()
        cleanup.callback(table.close)
        table.prepare()
        table.set(0, 1)
        system.until(system.standby, "SELECT count(*) FROM pg_class WHERE relname = 'evenkeel_run_registers'")
        system.until(system.standby, "SELECT count(*) FROM evenkeel_run_registers")
        system.link.cut()
        table.set(0, 2)
        system.fail_over()
        new_table = find(system.url, "run").connect()
        cleanup.callback(new_table.close)
        assert find_violation([write(1, 0, 1), write(2, 2, 3), read(new_table.read(0), 4, 5)]) is not None


def test_no_write_is_lost_with_synchronous_replication(home: Path, tmp_path: Path) -> None:
    with ExitStack() as cleanup:
        system = ReplicatedServers(home, cleanup)
        system.query(system.primary, "SELECT 1")
        with psycopg.connect(
            f"postgres://evenkeel@127.0.0.1:{system.primary.port}/postgres", autocommit=True
        ) as connection:
            connection.execute("ALTER SYSTEM SET synchronous_standby_names = 'second'")
            connection.execute("SELECT pg_reload_conf()")
        system.until(system.primary, "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'sync'")

        def disrupt(history: Path) -> None:
            system.link.cut()
            system.until(system.primary, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'")
            system.fail_over()
            wait_for_writes(history, 20)

        summary, _ = check(system.url, tmp_path, disrupt)
    assert data_writes.verdict(summary) is Verdict.PASS, data_writes.explain(summary)
    assert summary.in_doubt, "no write was on its way when the primary died: nothing was tested"
    assert summary.registers


def test_read_back_from_another_server_is_unknown(home: Path, tmp_path: Path) -> None:
    server = Postgres(home).start("first")
    try:
        url = f"postgres://evenkeel@127.0.0.1:{server.port}/postgres"
        writer = Writer(url, tmp_path)
        writer.start()
        writer.stop()
        header, rest = gzip.decompress(writer.path.read_bytes()).split(b"\n", 1)
        other_header = msgspec.json.decode(header) | {"identity": "7000000000000000000"}
        writer.path.write_bytes(gzip.compress(msgspec.json.encode(other_header) + b"\n" + rest))
        readback.read_back(writer.path, url, within_s=0)
    finally:
        server.kill()
    summary = evaluate(writer.path)
    assert data_writes.verdict(summary) is Verdict.UNKNOWN
    assert "reaches another system" in " ".join(summary.errors)
