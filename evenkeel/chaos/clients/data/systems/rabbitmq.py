"""The adapter for RabbitMQ: each write is a persistent message in one queue, with publisher confirms.

The queue is a quorum queue. To see what weaker settings lose, `?queue=classic` uses a classic queue and
`?persistent=no` sends transient messages. With several hosts, the first reachable one is used:
`amqp://USER:PASSWORD@HOST,HOST/VHOST`.
"""

from __future__ import annotations

import itertools
from collections import deque
from collections.abc import Iterator
from typing import Any

from evenkeel.chaos.clients.data.system import (
    TIMEOUT_S,
    DataError,
    RefusedWriteError,
    System,
    connect_first,
)

PORTS = {"amqp": 5672, "amqps": 5671}
DELIVERY_LIMIT = 1_000_000  # each read-back is a delivery, and RabbitMQ 4 drops a message after 20 by default
PREFETCH_COUNT = 60_000
"""The prefetch count of one consumer. Without one, a quorum queue stops at 2,000 messages; the maximum is 65,535."""


class RabbitMQ(System):
    schemes = tuple(PORTS)
    extra = "rabbitmq"
    advice = "use quorum queues on three nodes, persistent messages and publisher confirms"

    def __init__(self, url: str, run: str) -> None:
        super().__init__(url, run)
        import amqp

        self._library: Any = amqp
        self._name = f"evenkeel.{run}"
        self._last_written: int | None = None
        self.queue_type = self.query.get("queue", "quorum")
        self.persistent = self.query.get("persistent", "yes") != "no"
        if self.queue_type not in ("quorum", "classic"):
            raise DataError(f"unknown queue type in queue={self.queue_type}: choose quorum or classic")
        self.options: dict[str, Any] = {
            "userid": self.user or "guest",
            "password": self.password or "guest",
            "virtual_host": self.path or "/",
            "ssl": self.scheme == "amqps",
            **dict.fromkeys(("connect_timeout", "read_timeout", "write_timeout"), TIMEOUT_S),
        }

    def connect(self) -> None:
        connect_first(self.endpoints(PORTS[self.scheme]), self._connect)

    def _connect(self, host: str, port: int) -> None:
        self._connection = self._library.Connection(f"{host}:{port}", **self.options)
        try:
            self._connection.connect()
            self._channel = self._connection.channel()
        except Exception:
            self._connection.collect()
            raise

    def prepare(self) -> None:
        arguments: dict[str, object] = {"x-queue-type": self.queue_type}
        if self.queue_type == "quorum":
            arguments["x-delivery-limit"] = DELIVERY_LIMIT
        self._channel.queue_declare(self._name, durable=True, auto_delete=False, arguments=arguments)

    def write(self, number: int) -> None:
        self._last_written = number
        message = self._library.Message(str(number).encode(), delivery_mode=2 if self.persistent else 1)
        try:
            self._channel.basic_publish_confirm(
                message,
                routing_key=self._name,
                mandatory=True,  # an unroutable message is returned, not dropped
                timeout=TIMEOUT_S,
                confirm_timeout=TIMEOUT_S,
            )
        except self._library.ChannelError as error:  # the broker returned the message
            raise RefusedWriteError(str(error)) from error

    def stored_writes(self) -> Iterator[int]:
        """Yield the messages up to this connection's last write, because a queue does not report its end.

        The messages are not acknowledged, so they return to the queue when the connection closes.
        """
        received: deque[Any] = deque()
        self._channel.basic_qos(0, PREFETCH_COUNT, a_global=False)
        for count in itertools.count():
            # A consumer receives at most `PREFETCH_COUNT` unacknowledged messages. Start the next one only when the
            # previous one is full, which keeps the messages in order.
            if count % PREFETCH_COUNT == 0:
                self._channel.basic_consume(self._name, callback=received.append)
            while not received:
                self._connection.drain_events(timeout=TIMEOUT_S)
            number = int(received.popleft().body)
            yield number
            if number == self._last_written:
                return

    def remove(self) -> None:
        self._channel.queue_delete(self._name)

    def close(self) -> None:
        self._connection.close()
