"""A real RabbitMQ that is killed and starts again with what it has on disk."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from evenkeel.data import judging
from evenkeel.data.judging import LOST, Account
from evenkeel.data.systems import rabbitmq
from evenkeel.result.kinds import Verdict
from tests.data import servers
from tests.data.checking import check, more
from tests.data.servers import RabbitMQ

pytest.importorskip("amqp", reason="amqp is not installed: the extra `rabbitmq`")
pytestmark = pytest.mark.nightly  # Erlang needs its time

ENOUGH = 300
"""Writes that take 3 s. Erlang keeps what it logs in memory for 2 s: killed sooner, a broker forgets its new queue."""


@pytest.fixture
def broker() -> Iterator[RabbitMQ]:
    with servers.folder() as home:
        made = RabbitMQ(home)
        yield made
        made.names.kill()


def after_a_restart(broker: RabbitMQ, options: str, folder: Path) -> Account:
    node = broker.start()
    try:

        def meanwhile(history: Path) -> None:
            nonlocal node
            more(history, ENOUGH)
            node.kill()
            node = broker.start()
            more(history, 20)

        account, _ = check(f"amqp://127.0.0.1:{broker.port}/{options}", folder, meanwhile)
    finally:
        node.kill()
    return account


def test_messages_that_are_not_kept_on_disk_are_lost_and_named(broker: RabbitMQ, tmp_path: Path) -> None:
    account = after_a_restart(broker, "?queue=classic&persistent=no", tmp_path)
    assert judging.verdict(account) is Verdict.FAIL
    assert account.troubles.keys() == {LOST}
    assert 20 <= account.troubles[LOST] <= account.acknowledged - 20


def test_a_quorum_queue_keeps_every_confirmed_message(
    broker: RabbitMQ, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """One consumer may hold only so many messages, so several read the queue, one after the other."""
    monkeypatch.setattr(rabbitmq, "UNACKNOWLEDGED", 15)
    account = after_a_restart(broker, "", tmp_path)
    assert judging.verdict(account) is Verdict.PASS, judging.told(account)
