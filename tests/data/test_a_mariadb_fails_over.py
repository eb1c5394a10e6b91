"""A real MariaDB with a replica. It is cut off, the primary takes more writes and dies, the replica is promoted."""

from __future__ import annotations

from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest

from evenkeel.data import judging
from evenkeel.data.judging import LOST
from evenkeel.result.kinds import Verdict
from evenkeel.timing.waiting import attempts
from tests.data.checking import check, check_a_late_copy, more
from tests.data.servers import PATIENCE_S, Line, MariaDB, Server

client = pytest.importorskip("pymysql", reason="PyMySQL is not installed: the extra `mysql`")


class Replicated:
    """The primary, and a replica that follows it over a line and takes no writes until it is promoted."""

    def __init__(self, home: Path, ending: ExitStack, *options: str) -> None:
        made = MariaDB(home)
        for name in ("first", "second"):
            made.initialize(name)
        self.primary = made.start("first", *options)
        ending.callback(self.primary.kill)
        self.line = Line(self.primary.port)
        ending.callback(self.line.close)
        self.replica = made.start("second", "--read-only", "--rpl-semi-sync-slave-enabled")
        ending.callback(self.replica.kill)
        source = f"MASTER_HOST='127.0.0.1', MASTER_PORT={self.line.port}, MASTER_USER='root', MASTER_CONNECT_RETRY=1"
        self.ask(self.replica, f"CHANGE MASTER TO {source}, MASTER_USE_GTID=slave_pos")
        self.ask(self.replica, "START SLAVE")
        for _ in attempts(PATIENCE_S, 0.05):
            if ("Slave_running", "ON") in self.ask(self.replica, "SHOW GLOBAL STATUS LIKE 'Slave_running'"):
                return
        raise AssertionError(f"the replica does not follow: {self.replica.log.read_text()[-2000:]}")

    @property
    def url(self) -> str:
        return f"mysql://root@127.0.0.1:{self.primary.port},127.0.0.1:{self.replica.port}/shop"

    def ask(self, server: Server, question: str) -> Any:
        with client.connect(host="127.0.0.1", port=server.port, user="root") as asked, asked.cursor() as cursor:
            cursor.execute(question)
            return cursor.fetchall()

    def waiting(self) -> int:
        """Transactions that wait for the replica to have them."""
        return int(self.ask(self.primary, "SHOW STATUS LIKE 'Rpl_semi_sync_master_wait_sessions'")[0][1])

    def fail_over(self) -> None:
        self.primary.kill()
        self.ask(self.replica, "STOP SLAVE")
        self.ask(self.replica, "SET GLOBAL read_only = OFF")


def test_writes_that_the_replica_did_not_have_are_lost_and_named(home: Path, tmp_path: Path) -> None:
    with ExitStack() as ending:
        system = Replicated(home, ending)
        account = check_a_late_copy(system, tmp_path)
    assert judging.verdict(account) is Verdict.FAIL
    assert account.troubles.keys() == {LOST}
    assert 50 <= account.troubles[LOST] < account.acknowledged - 20


def test_no_write_is_lost_that_the_primary_acknowledged_only_when_the_replica_had_it(
    home: Path, tmp_path: Path
) -> None:
    with ExitStack() as ending:
        semi_synchronous = ("enabled", "timeout=600000", "wait-point=AFTER_SYNC")
        system = Replicated(home, ending, *(f"--rpl-semi-sync-master-{option}" for option in semi_synchronous))

        def meanwhile(history: Path) -> None:
            system.line.cut()
            for _ in attempts(PATIENCE_S, 0.05):
                if system.waiting():
                    break
            system.fail_over()
            more(history, 20)

        account, _ = check(system.url, tmp_path, meanwhile)
    assert judging.verdict(account) is Verdict.PASS, judging.told(account)
    assert account.in_doubt, "no write was on its way when the primary died: nothing was tested"
