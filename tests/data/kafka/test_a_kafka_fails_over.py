"""A real Kafka with two brokers. One can't follow the other any more, which takes more messages and dies."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from evenkeel.data import judging
from evenkeel.data.judging import LOST
from evenkeel.result.kinds import Verdict
from tests.data import servers
from tests.data.checking import check, more
from tests.data.kafka.servers import Brokers

pytestmark = pytest.mark.nightly
pytest.importorskip("confluent_kafka", reason="confluent-kafka is not installed: the extra `kafka`")


@pytest.fixture
def brokers() -> Iterator[Brokers]:
    with servers.folder() as home, ExitStack() as ending:
        yield Brokers(home, ending)


def test_messages_that_only_their_leader_had_are_lost_and_named(brokers: Brokers, tmp_path: Path) -> None:
    def meanwhile(history: Path) -> None:
        brokers.line.cut()
        more(history, 100)
        brokers.running[1].kill()
        more(history, 20)

    account, _ = check(f"{brokers.url}?acks=1", tmp_path, meanwhile)
    assert judging.verdict(account) is Verdict.FAIL
    assert account.troubles.keys() == {LOST}
    assert account.troubles[LOST] >= 20


def test_no_message_is_lost_that_all_replicas_in_sync_had(brokers: Brokers, tmp_path: Path) -> None:
    def meanwhile(history: Path) -> None:
        brokers.line.cut()
        more(history, 20)  # to partitions that the other broker leads
        brokers.running[1].kill()
        more(history, 20)

    account, _ = check(brokers.url, tmp_path, meanwhile)
    assert judging.verdict(account) is Verdict.PASS, judging.told(account)
    assert account.in_doubt, "no message was on its way when the broker died: nothing was tested"
