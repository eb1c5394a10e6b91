"""A real Redis: both replicas are cut off, the primary accepts more writes and is killed, and a replica is promoted."""

from __future__ import annotations

from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest

from evenkeel.base.result.base_types import Verdict
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.clients.data.catalogue import find
from evenkeel.chaos.clients.data.workload import DataWorkload
from evenkeel.chaos.history.writes import LOST
from tests.chaos.clients.data import servers
from tests.chaos.clients.data.checking import check, wait_for_writes
from tests.chaos.clients.data.servers import TIMEOUT_S, Link, Server

pytestmark = pytest.mark.integration


client = pytest.importorskip("redis", reason="redis is not installed: the extra `redis`")


class ReplicatedServers:
    """A primary, two replicas with one link each, and a proxy address that points at the current primary."""

    def __init__(self, home: Path, cleanup: ExitStack, *options: str) -> None:
        self.primary = self._start_server(home, cleanup, *options)
        self.links = [Link(self.primary.port), Link(self.primary.port)]
        self.replicas = [
            self._start_server(
                home, cleanup, "--replicaof", f"127.0.0.1 {link.port}", "--repl-diskless-sync-delay", "0"
            )
            for link in self.links
        ]
        self.address = Link(self.primary.port)
        for link in (*self.links, self.address):
            cleanup.callback(link.close)
        for _ in attempts(TIMEOUT_S, 0.05):
            if self.query(self.primary, "WAIT", 2, 100) == 2:
                return
        raise AssertionError("the replicas do not follow the primary")

    def _start_server(self, home: Path, cleanup: ExitStack, *options: str) -> Server:
        server = servers.redis(home, *options)
        cleanup.callback(server.kill)
        return server

    def query(self, server: Server, *command: str | int) -> Any:
        with client.Redis(port=server.port) as connection:
            return connection.execute_command(*command)

    def pause_writes(self) -> None:
        """Pause writes and wait until both replicas have caught up.

        Sentinel may promote either, and may just have told one to reconnect.
        """
        with client.Redis(port=self.primary.port) as connection:
            connection.client_pause(round(TIMEOUT_S * 1000), all=False)
            for _ in attempts(TIMEOUT_S, 0.05):
                replication = connection.info("replication")
                replicas = [replication.get(f"slave{number}", {}) for number in range(2)]
                if all(replica.get("offset") == replication["master_repl_offset"] for replica in replicas):
                    return
        raise AssertionError(f"the replicas do not keep up with the primary: {replication}")

    def fail_over(self) -> None:
        self.primary.kill()
        first, second = self.replicas
        self.query(first, "REPLICAOF", "NO", "ONE")
        self.query(second, "REPLICAOF", "127.0.0.1", first.port)
        self.address.target_port = first.port


def test_unreplicated_writes_are_reported_lost(home: Path) -> None:
    with ExitStack() as cleanup:
        system = ReplicatedServers(home, cleanup)

        def disrupt(workload: DataWorkload) -> None:
            for link in system.links:
                link.cut()
            wait_for_writes(workload, 50)
            system.fail_over()
            wait_for_writes(workload, 20)

        summary = check(f"redis://127.0.0.1:{system.address.port}", disrupt)
    assert summary.verdict is Verdict.FAIL
    assert summary.anomaly_counts.keys() == {LOST}
    assert 50 <= summary.anomaly_counts[LOST] < summary.acknowledged - 20


def test_no_write_is_lost_that_waited_for_a_replica(home: Path) -> None:
    with ExitStack() as cleanup:
        system = ReplicatedServers(home, cleanup, "--min-replicas-to-write", "1")

        def written() -> int:
            return sum(system.query(system.primary, "LLEN", name) for name in system.query(system.primary, "KEYS", "*"))

        def disrupt(workload: DataWorkload) -> None:
            for link in system.links:
                link.cut()
            before = written()
            for _ in attempts(TIMEOUT_S, 0.05):
                if written() > before:
                    break
            system.fail_over()
            wait_for_writes(workload, 20)

        summary = check(f"redis://127.0.0.1:{system.address.port}?wait=1", disrupt)
    assert summary.verdict is Verdict.PASS, summary.message
    assert summary.in_doubt, "no write was on its way when the primary died: nothing was tested"


def test_clients_find_the_new_primary_through_sentinel(home: Path) -> None:
    with ExitStack() as cleanup:
        system = ReplicatedServers(home, cleanup)
        monitor = servers.redis_sentinel(home, system.primary.port)
        cleanup.callback(monitor.kill)
        for _ in attempts(TIMEOUT_S, 0.1):
            with client.Redis(port=monitor.port) as connection:
                if connection.sentinel_master("shop")["num-slaves"] == 2:
                    break

        def disrupt(workload: DataWorkload) -> None:
            system.pause_writes()
            system.primary.kill()
            wait_for_writes(workload, 20)

        summary = check(f"redis+sentinel://127.0.0.1:{monitor.port}/shop/0?wait=1", disrupt)
    assert summary.verdict is Verdict.PASS, summary.message


def test_client_can_reconnect_more_than_100_times(home: Path) -> None:
    """The client library's own pool stops at a hundred connections, also when all of them are closed."""
    server = servers.redis(home)
    try:
        system = find(f"redis://127.0.0.1:{server.port}/0", "run")
        for _ in range(150):
            system.connect()
            system.close()
    finally:
        server.kill()
