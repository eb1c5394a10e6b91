"""A million acknowledged writes to a real Redis with Sentinel, whose primary is killed three times meanwhile."""

from __future__ import annotations

from contextlib import ExitStack, suppress
from pathlib import Path

import pytest

from evenkeel.data import judging, reading
from evenkeel.data.writer import Writer
from evenkeel.result.kinds import Verdict
from evenkeel.timing.waiting import attempts
from tests.data import servers
from tests.data.servers import PATIENCE_S, Server

client = pytest.importorskip("redis", reason="redis is not installed: the extra `redis`")

pytestmark = pytest.mark.nightly

WRITES = 1_000_000
KILLED = 3
WITHIN_S = 1200.0  # 4 minutes on two idle processors


class Group:
    """A primary with two replicas. A write is acknowledged when all three have it, and refused while one is missing."""

    def __init__(self, home: Path, ending: ExitStack) -> None:
        self._home, self._ending = home, ending
        first = self._started()
        self._servers = {first.port: first}
        self._watching = servers.sentinel(home, first.port)
        ending.callback(self._watching.kill)
        self.url = f"redis+sentinel://127.0.0.1:{self._watching.port}/shop/0?wait=2"
        for _ in range(2):
            self._follow(first.port)
        self._await_replicas()

    def _started(self, *options: str) -> Server:
        one = servers.redis(self._home, *options, "--repl-diskless-sync-delay", "0")
        self._ending.callback(one.kill)
        return one

    def _follow(self, primary: int) -> None:
        one = self._started("--replicaof", f"127.0.0.1 {primary}")
        self._servers[one.port] = one

    def _await_replicas(self) -> None:
        """Sentinel must know the new one, too, or it would go on following the next primary that dies."""
        replicas = self._servers.keys() - {self.primary()}
        for _ in attempts(PATIENCE_S, 0.1):
            with client.Redis(port=self.primary()) as asked:
                complete = asked.execute_command("WAIT", 2, 100) == 2
            with client.Redis(port=self._watching.port) as asked:
                if complete and replicas <= {one["port"] for one in asked.sentinel_slaves("shop")}:
                    return
        raise AssertionError("the primary does not have two replicas that Sentinel knows")

    def primary(self) -> int:
        """Its port, as Sentinel knows it."""
        with client.Redis(port=self._watching.port) as asked:
            return int(asked.sentinel_get_master_addr_by_name("shop")[1])

    def replace_primary(self) -> None:
        """Kill it, wait for the next one, and give that another replica."""
        dead = self.primary()
        self._servers.pop(dead).kill()
        for _ in attempts(PATIENCE_S, 0.1):
            if (now := self.primary()) != dead:
                self._follow(now)
                self._await_replicas()
                return
        raise AssertionError("Sentinel chose no other primary")

    def await_writes(self, count: int) -> None:
        """Returns when there are so many."""
        for _ in attempts(WITHIN_S, 0.5):
            with suppress(client.RedisError), client.Redis(port=self.primary()) as asked:
                if sum(asked.llen(name) for name in asked.scan_iter()) >= count:
                    return
        raise AssertionError(f"there were no {count:,} writes within {WITHIN_S:.0f} s")


def test_a_million_acknowledged_writes_are_there_after_three_failovers(home: Path, tmp_path: Path) -> None:
    with ExitStack() as ending:
        group = Group(home, ending)
        writer = Writer(group.url, tmp_path, rate=20_000, clients=32)
        writer.start()
        try:
            for number in range(KILLED):
                group.await_writes(WRITES * (number + 1) // (KILLED + 1))
                group.replace_primary()
            group.await_writes(WRITES + WRITES // 100)  # some are there and were not acknowledged
            assert writer.stop() == ""
        finally:
            writer.stop()
        reading.read_back(writer.path, group.url, PATIENCE_S)
        account = judging.judge(writer.path)
    assert judging.verdict(account) is Verdict.PASS, judging.told(account)
    assert account.acknowledged >= WRITES
