"""A million acknowledged writes to a real Redis with Sentinel, whose primary is killed three times."""

from __future__ import annotations

from contextlib import ExitStack, suppress
from pathlib import Path

import pytest

from evenkeel.base.result.base_types import Verdict
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.clients.data.workload import DataWorkload
from tests.chaos.clients.data import servers
from tests.chaos.clients.data.checking import check
from tests.chaos.clients.data.servers import TIMEOUT_S, Server

client = pytest.importorskip("redis", reason="redis is not installed: the extra `redis`")

pytestmark = pytest.mark.nightly(part="standalone")

WRITES = 1_000_000
FAILOVERS = 3
WRITE_TIMEOUT_S = 1200.0  # between two failovers


class SentinelGroup:
    """A primary with two replicas. A write is acknowledged when all three have it, and refused while one is missing."""

    def __init__(self, home: Path, cleanup: ExitStack) -> None:
        self._home = home
        self._cleanup = cleanup
        first = self._start_server()
        self._servers = {first.port: first}
        self._sentinel = servers.redis_sentinel(home, first.port)
        cleanup.callback(self._sentinel.kill)
        self.url = f"redis+sentinel://127.0.0.1:{self._sentinel.port}/shop/0?wait=2"
        for _ in range(2):
            self._add_replica(first.port)
        self._await_replicas()

    def _start_server(self, *options: str) -> Server:
        server = servers.redis(self._home, *options, "--repl-diskless-sync-delay", "0")
        self._cleanup.callback(server.kill)
        return server

    def _add_replica(self, primary: int) -> None:
        server = self._start_server("--replicaof", f"127.0.0.1 {primary}")
        self._servers[server.port] = server

    def _await_replicas(self) -> None:
        """Wait until both replicas are in sync and known to Sentinel, which must repoint them."""
        replicas = self._servers.keys() - {self.primary()}
        for _ in attempts(TIMEOUT_S, 0.1):
            with client.Redis(port=self.primary()) as connection:
                complete = connection.execute_command("WAIT", 2, 100) == 2
            with client.Redis(port=self._sentinel.port) as connection:
                if complete and replicas <= {server["port"] for server in connection.sentinel_slaves("shop")}:
                    return
        raise AssertionError("the primary does not have two replicas that Sentinel knows")

    def primary(self) -> int:
        """Return the primary's port according to Sentinel."""
        with client.Redis(port=self._sentinel.port) as connection:
            return int(connection.sentinel_get_master_addr_by_name("shop")[1])

    def replace_primary(self) -> None:
        """Kill the primary, wait for the failover, and add a replica to the new primary."""
        dead = self.primary()
        self._servers.pop(dead).kill()
        for _ in attempts(TIMEOUT_S, 0.1):
            if (new_primary := self.primary()) != dead:
                self._add_replica(new_primary)
                self._await_replicas()
                return
        raise AssertionError("Sentinel chose no other primary")

    def await_writes(self, count: int) -> None:
        """Wait until `count` writes are stored."""
        for _ in attempts(WRITE_TIMEOUT_S, 0.5):
            with suppress(client.RedisError), client.Redis(port=self.primary()) as connection:
                if sum(connection.llen(name) for name in connection.scan_iter()) >= count:
                    return
        raise AssertionError(f"there were no {count:,} writes within {WRITE_TIMEOUT_S:.0f} s")


def test_million_acknowledged_writes_survive_three_failovers(home: Path) -> None:
    with ExitStack() as cleanup:
        group = SentinelGroup(home, cleanup)

        def disrupt(_: DataWorkload) -> None:
            for number in range(FAILOVERS):
                group.await_writes(WRITES * (number + 1) // (FAILOVERS + 1))
                group.replace_primary()
            group.await_writes(WRITES + WRITES // 100)  # some stored writes were not acknowledged

        summary = check(group.url, disrupt, rate=20_000)
    assert summary.verdict is Verdict.PASS, summary.message
    assert summary.acknowledged >= WRITES
