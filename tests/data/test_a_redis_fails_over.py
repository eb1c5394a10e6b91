"""A real Redis with two replicas. They are cut off, the primary takes more writes and dies, a replica is promoted."""

from __future__ import annotations

from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest

from evenkeel.data import judging
from evenkeel.data.catalogue import find
from evenkeel.data.judging import LOST
from evenkeel.result.kinds import Verdict
from evenkeel.timing.waiting import attempts
from tests.data import servers
from tests.data.checking import check, more
from tests.data.servers import PATIENCE_S, Line, Server

client = pytest.importorskip("redis", reason="redis is not installed: the extra `redis`")


class Replicated:
    """The primary, its replicas behind a line each, and the address that leads clients to whoever is the primary."""

    def __init__(self, home: Path, ending: ExitStack, *options: str) -> None:
        self.primary = self._started(home, ending, *options)
        self.lines = [Line(self.primary.port), Line(self.primary.port)]
        self.replicas = [
            self._started(home, ending, "--replicaof", f"127.0.0.1 {line.port}", "--repl-diskless-sync-delay", "0")
            for line in self.lines
        ]
        self.address = Line(self.primary.port)
        for line in (*self.lines, self.address):
            ending.callback(line.close)
        for _ in attempts(PATIENCE_S, 0.05):
            if self.ask(self.primary, "WAIT", 2, 100) == 2:
                return
        raise AssertionError("the replicas do not follow the primary")

    def _started(self, home: Path, ending: ExitStack, *options: str) -> Server:
        one = servers.redis(home, *options)
        ending.callback(one.kill)
        return one

    def ask(self, server: Server, *command: str | int) -> Any:
        with client.Redis(port=server.port) as asked:
            return asked.execute_command(*command)

    def hold(self) -> None:
        """Take no more writes, and return when both replicas have all there are: Sentinel may promote either, and may
        just have told one to connect anew."""
        with client.Redis(port=self.primary.port) as asked:
            asked.client_pause(round(PATIENCE_S * 1000), all=False)
            for _ in attempts(PATIENCE_S, 0.05):
                now = asked.info("replication")
                replicas = [now.get(f"slave{number}", {}) for number in range(2)]
                if all(one.get("offset") == now["master_repl_offset"] for one in replicas):
                    return
        raise AssertionError(f"the replicas do not keep up with the primary: {now}")

    def fail_over(self) -> None:
        self.primary.kill()
        first, second = self.replicas
        self.ask(first, "REPLICAOF", "NO", "ONE")
        self.ask(second, "REPLICAOF", "127.0.0.1", first.port)
        self.address.to = first.port


def test_writes_that_no_replica_had_are_lost_and_named(home: Path, tmp_path: Path) -> None:
    with ExitStack() as ending:
        system = Replicated(home, ending)

        def meanwhile(history: Path) -> None:
            for line in system.lines:
                line.cut()
            more(history, 50)
            system.fail_over()
            more(history, 20)

        account, _ = check(f"redis://127.0.0.1:{system.address.port}", tmp_path, meanwhile)
    assert judging.verdict(account) is Verdict.FAIL
    assert account.troubles.keys() == {LOST}
    assert 50 <= account.troubles[LOST] < account.acknowledged - 20
    assert len(account.named[LOST]) == judging.NAMED


def test_no_write_is_lost_that_waited_for_a_replica(home: Path, tmp_path: Path) -> None:
    with ExitStack() as ending:
        system = Replicated(home, ending, "--min-replicas-to-write", "1")

        def written() -> int:
            return sum(system.ask(system.primary, "LLEN", name) for name in system.ask(system.primary, "KEYS", "*"))

        def meanwhile(history: Path) -> None:
            for line in system.lines:
                line.cut()
            before = written()
            for _ in attempts(PATIENCE_S, 0.05):
                if written() > before:
                    break
            system.fail_over()
            more(history, 20)

        account, _ = check(f"redis://127.0.0.1:{system.address.port}?wait=1", tmp_path, meanwhile)
    assert judging.verdict(account) is Verdict.PASS, judging.told(account)
    assert account.in_doubt, "no write was on its way when the primary died: nothing was tested"


def test_clients_find_the_next_primary_by_asking_a_sentinel(home: Path, tmp_path: Path) -> None:
    with ExitStack() as ending:
        system = Replicated(home, ending)
        watching = servers.sentinel(home, system.primary.port)
        ending.callback(watching.kill)
        for _ in attempts(PATIENCE_S, 0.1):
            with client.Redis(port=watching.port) as asked:
                if asked.sentinel_master("shop")["num-slaves"] == 2:
                    break

        def meanwhile(history: Path) -> None:
            system.hold()
            system.primary.kill()
            more(history, 20)

        account, _ = check(f"redis+sentinel://127.0.0.1:{watching.port}/shop/0?wait=1", tmp_path, meanwhile)
    assert judging.verdict(account) is Verdict.PASS, judging.told(account)


def test_a_client_may_connect_again_and_again_while_a_failover_lasts(home: Path) -> None:
    """The client library's own pool stops at a hundred connections, also when all of them are closed."""
    server = servers.redis(home)
    try:
        system = find(f"redis://127.0.0.1:{server.port}/0", "run", 1)
        for _ in range(150):
            system.connect().close()
    finally:
        server.kill()
