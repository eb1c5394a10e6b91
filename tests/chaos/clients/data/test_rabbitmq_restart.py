"""A real RabbitMQ that is killed and restarted from its data directory."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from evenkeel.base.result.base_types import Verdict
from evenkeel.chaos.clients.data.store import DataStore
from evenkeel.chaos.clients.data.systems import rabbitmq
from evenkeel.chaos.clients.data.workload import DataWorkload
from evenkeel.chaos.history.writes import LOST
from tests.chaos.clients.data import servers
from tests.chaos.clients.data.checking import RATE, Summary, check, wait_for_writes
from tests.chaos.clients.data.servers import RabbitMQ

pytest.importorskip("amqp", reason="amqp is not installed: the extra `rabbitmq`")
pytestmark = pytest.mark.nightly(part="standalone")  # Erlang starts slowly

WRITES_BEFORE_KILL = round(3 * RATE)
"""Writes that take 3 s. Erlang buffers its log for 2 s, so a broker that is killed sooner loses its new queue."""


@pytest.fixture
def broker() -> Iterator[RabbitMQ]:
    with servers.folder() as home:
        instance = RabbitMQ(home)
        yield instance
        instance.epmd.kill()


def check_across_restart(broker: RabbitMQ, options: str) -> Summary:
    node = broker.start()
    try:

        def disrupt(workload: DataWorkload) -> None:
            nonlocal node
            wait_for_writes(workload, WRITES_BEFORE_KILL)
            node.kill()
            node = broker.start()
            wait_for_writes(workload, 20)

        summary = check(f"amqp://127.0.0.1:{broker.port}/{options}", disrupt)
    finally:
        node.kill()
    return summary


def test_transient_messages_are_reported_lost(broker: RabbitMQ) -> None:
    summary = check_across_restart(broker, "?queue=classic&persistent=no")
    assert summary.verdict is Verdict.FAIL
    assert summary.anomaly_counts.keys() == {LOST}
    assert 20 <= summary.anomaly_counts[LOST] <= summary.acknowledged - 20


def test_a_quorum_queue_keeps_every_confirmed_message(broker: RabbitMQ, monkeypatch: pytest.MonkeyPatch) -> None:
    """A consumer holds at most `PREFETCH_COUNT` messages, so several consumers read the queue in turn."""
    monkeypatch.setattr(rabbitmq, "PREFETCH_COUNT", 15)
    summary = check_across_restart(broker, "")
    assert summary.verdict is Verdict.PASS, summary.message


def test_a_queue_can_be_read_back_many_times(broker: RabbitMQ) -> None:
    node = broker.start()
    try:
        with DataStore(f"amqp://127.0.0.1:{broker.port}/") as store:
            store.write(7)
            assert [store.read_back() for _ in range(25)] == [[7]] * 25
    finally:
        node.kill()
