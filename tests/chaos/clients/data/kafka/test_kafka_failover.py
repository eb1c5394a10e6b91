"""A real Kafka with two brokers: replication is cut, and the leader accepts more messages and is killed."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack

import pytest

from evenkeel.base.result.base_types import Verdict
from evenkeel.chaos.clients.data.workload import DataWorkload
from evenkeel.chaos.history.writes import LOST
from tests.chaos.clients.data import servers
from tests.chaos.clients.data.checking import check, wait_for_writes
from tests.chaos.clients.data.kafka.servers import Brokers

pytestmark = pytest.mark.nightly(part="standalone")
pytest.importorskip("confluent_kafka", reason="confluent-kafka is not installed: the extra `kafka`")


@pytest.fixture
def brokers() -> Iterator[Brokers]:
    with servers.folder() as home, ExitStack() as cleanup:
        yield Brokers(home, cleanup)


def test_unreplicated_messages_are_reported_lost_with_acks_1(brokers: Brokers) -> None:
    def disrupt(workload: DataWorkload) -> None:
        brokers.link.cut()
        wait_for_writes(workload, 100)
        brokers.running[1].kill()
        wait_for_writes(workload, 20)

    summary = check(f"{brokers.url}?acks=1", disrupt)
    assert summary.verdict is Verdict.FAIL
    assert summary.anomaly_counts.keys() == {LOST}
    assert summary.anomaly_counts[LOST] >= 20


def test_no_message_is_lost_with_acks_all(brokers: Brokers) -> None:
    def disrupt(workload: DataWorkload) -> None:
        brokers.link.cut()
        wait_for_writes(workload, 20)  # to partitions that the other broker leads
        brokers.running[1].kill()
        wait_for_writes(workload, 20)

    summary = check(brokers.url, disrupt)
    assert summary.verdict is Verdict.PASS, summary.message
    assert summary.in_doubt, "no message was on its way when the broker died: nothing was tested"
