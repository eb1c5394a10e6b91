"""A real PostgreSQL: the standby is cut off, the primary accepts more writes and is killed, and the standby is
promoted.
"""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from evenkeel.base.result.base_types import Verdict
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.checks.linearizable import find_violation
from evenkeel.chaos.clients.data.catalogue import find
from evenkeel.chaos.clients.data.store import DataStore
from evenkeel.chaos.clients.data.system import DataError
from evenkeel.chaos.clients.data.workload import DataWorkload
from evenkeel.chaos.history.writes import LOST
from tests.chaos.clients.data import servers
from tests.chaos.clients.data.checking import check, check_lagging_replica, wait_for_writes
from tests.chaos.clients.data.histories import read, write
from tests.chaos.clients.data.servers import TIMEOUT_S, Link, Postgres, Server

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


def test_unreplicated_writes_are_reported_lost(home: Path) -> None:
    with ExitStack() as cleanup:
        system = ReplicatedServers(home, cleanup)
        summary = check_lagging_replica(system)
    assert summary.verdict is Verdict.FAIL
    assert summary.anomaly_counts.keys() == {LOST}
    assert 50 <= summary.anomaly_counts[LOST] < summary.acknowledged - 20


def test_stale_register_after_failover_is_not_linearizable(home: Path) -> None:
    with ExitStack() as cleanup:
        system = ReplicatedServers(home, cleanup)
        table = find(system.url, "run")
        table.connect()
        cleanup.callback(table.close)
        table.prepare()
        table.set(0, 1)
        system.until(system.standby, "SELECT count(*) FROM pg_class WHERE relname = 'evenkeel_run_registers'")
        system.until(system.standby, "SELECT count(*) FROM evenkeel_run_registers")
        system.link.cut()
        table.set(0, 2)
        system.fail_over()
        new_table = find(system.url, "run")
        new_table.connect()
        cleanup.callback(new_table.close)
        assert find_violation([write(1, 0, 1), write(2, 2, 3), read(new_table.read(0), 4, 5)]) is not None


def test_no_write_is_lost_with_synchronous_replication(home: Path) -> None:
    with ExitStack() as cleanup:
        system = ReplicatedServers(home, cleanup)
        system.query(system.primary, "SELECT 1")
        with psycopg.connect(
            f"postgres://evenkeel@127.0.0.1:{system.primary.port}/postgres", autocommit=True
        ) as connection:
            connection.execute("ALTER SYSTEM SET synchronous_standby_names = 'second'")
            connection.execute("SELECT pg_reload_conf()")
        system.until(system.primary, "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'sync'")

        def disrupt(workload: DataWorkload) -> None:
            system.link.cut()
            system.until(system.primary, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'")
            system.fail_over()
            wait_for_writes(workload, 20)

        summary = check(system.url, disrupt)
    assert summary.verdict is Verdict.PASS, summary.message
    assert summary.in_doubt, "no write was on its way when the primary died: nothing was tested"
    assert summary.registers


def test_writes_are_not_read_back_from_another_system(home: Path) -> None:
    with ExitStack() as cleanup:
        other = Postgres(cleanup.enter_context(servers.folder()))
        other.initialize()
        first = Postgres(home).start("first")
        cleanup.callback(first.kill)
        second = other.start("first")
        cleanup.callback(second.kill)
        with DataStore(f"postgres://evenkeel@127.0.0.1:{first.port},127.0.0.1:{second.port}/postgres") as store:
            first.kill()
            with pytest.raises(DataError, match="reaches another system"):
                store.read_back()


def test_a_write_without_a_response_times_out_and_only_the_own_tables_are_dropped(home: Path) -> None:
    tables = "SELECT tablename FROM pg_tables WHERE schemaname = 'public'"
    with ExitStack() as cleanup:
        server = Postgres(home).start("first")
        cleanup.callback(server.kill)
        url = f"postgres://evenkeel@127.0.0.1:{server.port}/postgres"
        connection = cleanup.enter_context(psycopg.connect(url, autocommit=True))
        connection.execute("CREATE TABLE evenkeel_orders ()")
        with DataStore(url) as store:
            with connection.transaction():
                connection.execute(f"LOCK {', '.join(name for (name,) in connection.execute(tables))}")
                with pytest.raises(psycopg.OperationalError):
                    store.write(1)
            store.write(2)
            assert 2 in store.read_back()
        assert connection.execute(tables).fetchall() == [("evenkeel_orders",)]
