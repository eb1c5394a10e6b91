"""The data check for RabbitMQ: each write is a persistent message in one queue, with publisher confirms.

The queue is a quorum queue. To see what weaker settings lose, `?queue=classic` uses a classic queue and
`?persistent=no` sends transient messages. With several hosts, the first reachable one is used:
`amqp://USER:PASSWORD@HOST,HOST/VHOST`.
"""

from __future__ import annotations

import itertools
from collections import deque
from collections.abc import Iterator
from typing import Any

from evenkeel.chaos.clients.data.system import Connection, DataError, RefusedWriteError, System, connect_first

PORTS = {"amqp": 5672, "amqps": 5671}
PREFETCH_COUNT = 60_000
"""The prefetch count of one consumer. Without one, a quorum queue stops at 2,000 messages; the maximum is 65,535."""


class RabbitMQ(System):
    """A RabbitMQ broker or cluster."""

    schemes = tuple(PORTS)
    extra = "rabbitmq"
    advice = "use quorum queues on three nodes, persistent messages and publisher confirms"

    def __init__(self, url: str, run: str, clients: int, timeout_s: float) -> None:
        super().__init__(url, run, clients, timeout_s)
        import amqp  # noqa: F401 - reports a missing library before any request

        self.queue_type = self.query.get("queue", "quorum")
        self.persistent = self.query.get("persistent", "yes") != "no"
        if self.queue_type not in ("quorum", "classic"):
            raise DataError(f"unknown queue type in queue={self.queue_type}: choose quorum or classic")
        self.options: dict[str, Any] = {
            "userid": self.user or "guest",
            "password": self.password or "guest",
            "virtual_host": self.path or "/",
            "ssl": self.scheme == "amqps",
            **dict.fromkeys(("connect_timeout", "read_timeout", "write_timeout"), timeout_s),
        }

    def connect(self) -> RabbitMQConnection:
        return connect_first(self.endpoints(PORTS[self.scheme]), lambda broker: RabbitMQConnection(self, *broker))


class RabbitMQConnection(Connection):
    """An AMQP connection with one channel, for the run's queue."""

    def __init__(self, system: RabbitMQ, host: str, port: int) -> None:
        import amqp

        self._message = amqp.Message
        self._channel_error = amqp.ChannelError
        self._queue_type = system.queue_type
        self._delivery_mode = 2 if system.persistent else 1
        self._timeout_s = system.timeout_s
        self._connection: Any = amqp.Connection(f"{host}:{port}", **system.options)
        try:
            self._connection.connect()
            self._channel = self._connection.channel()
        except Exception:
            self._connection.collect()
            raise
        self._name = f"evenkeel.{system.run}"
        self._last_body = b""

    def prepare(self) -> None:
        arguments = {"x-queue-type": self._queue_type}
        self._channel.queue_declare(self._name, durable=True, auto_delete=False, arguments=arguments)

    def write(self, client: int, number: int) -> None:
        self._last_body = f"{client} {number}".encode()
        message = self._message(self._last_body, delivery_mode=self._delivery_mode)
        try:
            self._channel.basic_publish_confirm(
                message,
                routing_key=self._name,
                mandatory=True,  # an unroutable message is returned, not dropped
                timeout=self._timeout_s,
                confirm_timeout=self._timeout_s,
            )
        except self._channel_error as error:  # the broker returned the message
            raise RefusedWriteError(str(error)) from error

    def stored_writes(self) -> Iterator[tuple[int, int]]:
        """Yield the messages up to this connection's last write, because a queue does not report its end.

        The messages are not acknowledged, so they return to the queue when the connection closes.
        """
        received: deque[bytes] = deque()

        def receive(message: Any) -> None:
            body = message.body
            received.append(body if isinstance(body, bytes) else body.encode())

        self._channel.basic_qos(0, PREFETCH_COUNT, a_global=False)
        for count in itertools.count():
            if count % PREFETCH_COUNT == 0:  # the previous consumer is full, so the order is kept
                self._channel.basic_consume(self._name, callback=receive)
            while not received:
                self._connection.drain_events(timeout=self._timeout_s)
            body = received.popleft()
            client, _, number = body.partition(b" ")
            yield int(client), int(number)
            if body == self._last_body:
                return

    def remove(self) -> None:
        self._channel.queue_delete(self._name)

    def close(self) -> None:
        self._connection.close()
