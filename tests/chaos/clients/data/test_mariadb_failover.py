"""A real MariaDB: the replica is cut off, the primary accepts more writes and dies, and the replica is promoted."""

from __future__ import annotations

from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest

from evenkeel.base.result.base_types import Verdict
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.clients.data.workload import DataWorkload
from evenkeel.chaos.history.writes import LOST
from tests.chaos.clients.data.checking import check, check_lagging_replica, wait_for_writes
from tests.chaos.clients.data.servers import TIMEOUT_S, Link, MariaDB, Server

pytestmark = pytest.mark.integration


client = pytest.importorskip("pymysql", reason="PyMySQL is not installed: the extra `mysql`")


class ReplicatedServers:
    """A primary, and a replica that replicates through a link and is read-only until it is promoted."""

    def __init__(self, home: Path, cleanup: ExitStack, *options: str) -> None:
        mariadb = MariaDB(home)
        for name in ("first", "second"):
            mariadb.initialize(name)
        self.primary = mariadb.start("first", *options)
        cleanup.callback(self.primary.kill)
        self.link = Link(self.primary.port)
        cleanup.callback(self.link.close)
        self.replica = mariadb.start("second", "--read-only", "--rpl-semi-sync-slave-enabled")
        cleanup.callback(self.replica.kill)
        source = f"MASTER_HOST='127.0.0.1', MASTER_PORT={self.link.port}, MASTER_USER='root', MASTER_CONNECT_RETRY=1"
        self.query(self.replica, f"CHANGE MASTER TO {source}, MASTER_USE_GTID=slave_pos")
        self.query(self.replica, "START SLAVE")
        for _ in attempts(TIMEOUT_S, 0.05):
            if ("Slave_running", "ON") in self.query(self.replica, "SHOW GLOBAL STATUS LIKE 'Slave_running'"):
                return
        raise AssertionError(f"the replica does not follow: {self.replica.log.read_text()[-2000:]}")

    @property
    def url(self) -> str:
        return f"mysql://root@127.0.0.1:{self.primary.port},127.0.0.1:{self.replica.port}/shop"

    def query(self, server: Server, sql: str) -> Any:
        with (
            client.connect(host="127.0.0.1", port=server.port, user="root") as connection,
            connection.cursor() as cursor,
        ):
            cursor.execute(sql)
            return cursor.fetchall()

    def waiting(self) -> int:
        """Return the number of transactions that wait for the replica's acknowledgement."""
        return int(self.query(self.primary, "SHOW STATUS LIKE 'Rpl_semi_sync_master_wait_sessions'")[0][1])

    def fail_over(self) -> None:
        self.primary.kill()
        self.query(self.replica, "STOP SLAVE")
        self.query(self.replica, "SET GLOBAL read_only = OFF")


def test_unreplicated_writes_are_reported_lost(home: Path) -> None:
    with ExitStack() as cleanup:
        system = ReplicatedServers(home, cleanup)
        summary = check_lagging_replica(system)
    assert summary.verdict is Verdict.FAIL
    assert summary.anomaly_counts.keys() == {LOST}
    assert 50 <= summary.anomaly_counts[LOST] < summary.acknowledged - 20


def test_no_write_is_lost_with_semi_synchronous_replication(home: Path) -> None:
    with ExitStack() as cleanup:
        semi_synchronous = ("enabled", "timeout=600000", "wait-point=AFTER_SYNC")
        system = ReplicatedServers(home, cleanup, *(f"--rpl-semi-sync-master-{option}" for option in semi_synchronous))

        def disrupt(workload: DataWorkload) -> None:
            system.link.cut()
            for _ in attempts(TIMEOUT_S, 0.05):
                if system.waiting():
                    break
            system.fail_over()
            wait_for_writes(workload, 20)

        summary = check(system.url, disrupt)
    assert summary.verdict is Verdict.PASS, summary.message
    assert summary.in_doubt, "no write was on its way when the primary died: nothing was tested"
