"""A real RabbitMQ that is killed and restarted from its data directory."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from evenkeel.base.result.base_types import Verdict
from evenkeel.chaos.checks import data_writes
from evenkeel.chaos.checks.data_writes import WriteSummary
from evenkeel.chaos.clients.data.systems import rabbitmq
from evenkeel.chaos.history.writes import LOST
from tests.chaos.data import servers
from tests.chaos.data.checking import check, wait_for_writes
from tests.chaos.data.servers import RabbitMQ

pytest.importorskip("amqp", reason="amqp is not installed: the extra `rabbitmq`")
pytestmark = pytest.mark.nightly(part="standalone")  # Erlang starts slowly

WRITES_BEFORE_KILL = 300
"""Writes that take 3 s. Erlang buffers its log for 2 s, so a broker that is killed sooner loses its new queue."""


@pytest.fixture
def broker() -> Iterator[RabbitMQ]:
    with servers.folder() as home:
        instance = RabbitMQ(home)
        yield instance
        instance.epmd.kill()


def check_across_restart(broker: RabbitMQ, options: str, folder: Path) -> WriteSummary:
    node = broker.start()
    try:

        def disrupt(history: Path) -> None:
            nonlocal node
            wait_for_writes(history, WRITES_BEFORE_KILL)
            node.kill()
            node = broker.start()
            wait_for_writes(history, 20)

        summary, _ = check(f"amqp://127.0.0.1:{broker.port}/{options}", folder, disrupt)
    finally:
        node.kill()
    return summary


def test_transient_messages_are_reported_lost(broker: RabbitMQ, tmp_path: Path) -> None:
    summary = check_across_restart(broker, "?queue=classic&persistent=no", tmp_path)
    assert data_writes.verdict(summary) is Verdict.FAIL
    assert summary.anomaly_counts.keys() == {LOST}
    assert 20 <= summary.anomaly_counts[LOST] <= summary.acknowledged - 20


def test_a_quorum_queue_keeps_every_confirmed_message(
    broker: RabbitMQ, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A consumer holds at most `PREFETCH_COUNT` messages, so several consumers read the queue in turn."""
    monkeypatch.setattr(rabbitmq, "PREFETCH_COUNT", 15)
    summary = check_across_restart(broker, "", tmp_path)
    assert data_writes.verdict(summary) is Verdict.PASS, data_writes.explain(summary)
