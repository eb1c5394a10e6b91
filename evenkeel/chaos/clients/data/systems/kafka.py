"""The data check for Kafka: one topic, with a partition for each client and a message for each write.

By default all in-sync replicas must acknowledge a message; `kafka://HOST,HOST?acks=1` changes that. The query may
contain any librdkafka option, such as `ssl.ca.location`. `replicas` is the topic's replication factor, and options that
start with `topic.` configure the topic, as in `topic.min.insync.replicas`.
"""

from __future__ import annotations

import time
from collections.abc import Iterator
from typing import Any

from evenkeel.chaos.clients.data.system import Connection, RefusedWriteError, System

TOPIC_OPTION_PREFIX = "topic."
BROKER_DEFAULT = -1


class Kafka(System):
    """A Kafka cluster, given by its bootstrap servers."""

    schemes = ("kafka",)
    extra = "kafka"
    advice = "send with acks=all to topics with three replicas and min.insync.replicas=2"

    def __init__(self, url: str, run: str, clients: int, timeout_s: float) -> None:
        super().__init__(url, run, clients, timeout_s)
        import confluent_kafka  # noqa: F401 - reports a missing library before any request

        options = self.query
        self.replicas = int(options.pop("replicas", BROKER_DEFAULT))
        self.acks = options.pop("acks", "all")
        self.topic = {
            key.removeprefix(TOPIC_OPTION_PREFIX): options.pop(key)
            for key in [*options]
            if key.startswith(TOPIC_OPTION_PREFIX)
        }
        self.options: dict[str, Any] = {
            "bootstrap.servers": ",".join(self.hosts),
            "socket.timeout.ms": round(timeout_s * 1000),
            "log_level": 2,  # outages are recorded in the history, not logged
        }
        if self.user:
            self.options |= {"sasl.username": self.user, "sasl.password": self.password}
            self.options |= {"security.protocol": "SASL_SSL", "sasl.mechanisms": "PLAIN"}
        self.options |= options

    def connect(self) -> KafkaConnection:
        return KafkaConnection(self)


class KafkaConnection(Connection):
    """A Kafka producer for the run's topic."""

    def __init__(self, system: Kafka) -> None:
        import confluent_kafka
        from confluent_kafka import admin

        self._library = confluent_kafka
        self._system = system
        self._admin: Any = admin
        self._name = f"evenkeel.{system.run}"
        self._refusal_codes = {
            confluent_kafka.KafkaError.NOT_ENOUGH_REPLICAS,  # checked before the message is stored
            confluent_kafka.KafkaError.TOPIC_AUTHORIZATION_FAILED,
        }
        producer_options = {
            "acks": system.acks,
            "retries": 0,  # a retry could store a message twice
            "linger.ms": 0,
            "message.timeout.ms": round(system.timeout_s * 900),
        }
        self._producer: Any = confluent_kafka.Producer(system.options | producer_options)
        self._cluster_id = self._producer.list_topics(timeout=system.timeout_s).cluster_id

    def prepare(self) -> None:
        topic = self._admin.NewTopic(
            self._name, self._system.clients + 1, self._system.replicas, config=self._system.topic
        )
        self._administer("create_topics", topic)

    def remove(self) -> None:
        try:
            self._administer("delete_topics", self._name)
        except self._library.KafkaException as error:
            if error.args[0].code() != self._library.KafkaError.UNKNOWN_TOPIC_OR_PART:
                raise

    def _administer(self, method: str, topic: Any) -> None:
        """Call a method of the admin client for the topic, and wait for the controller's response."""
        client = self._admin.AdminClient(self._system.options)  # must stay alive until the response arrives
        getattr(client, method)([topic])[self._name].result(self._system.timeout_s)

    def write(self, client: int, number: int) -> None:
        reports: list[Any] = []
        self._producer.produce(
            self._name, str(number), partition=client, on_delivery=lambda error, _: reports.append(error)
        )
        deadline = time.monotonic() + self._system.timeout_s
        while not reports:
            if time.monotonic() > deadline:
                raise TimeoutError(f"Kafka sent no response within {self._system.timeout_s:g} s")
            self._producer.poll(0.1)
        if reports[0] is not None:
            error = self._library.KafkaException(reports[0])
            if reports[0].code() in self._refusal_codes:
                raise RefusedWriteError(str(error)) from error
            raise error

    def stored_writes(self) -> Iterator[tuple[int, int]]:
        consumer_options = {"group.id": self._name, "enable.auto.commit": False, "auto.offset.reset": "error"}
        consumer = self._library.Consumer(self._system.options | consumer_options)
        try:
            for client in range(self._system.clients + 1):
                yield from ((client, number) for number in self._read_partition(consumer, client))
        finally:
            consumer.close()

    def _read_partition(self, consumer: Any, number: int) -> Iterator[int]:
        partition = self._library.TopicPartition(self._name, number)
        low_offset, high_offset = consumer.get_watermark_offsets(partition, self._system.timeout_s)
        if low_offset == high_offset:
            return
        consumer.assign([self._library.TopicPartition(self._name, number, low_offset)])
        offset = -1
        while offset < high_offset - 1:
            message = consumer.poll(self._system.timeout_s)
            if message is None:
                raise TimeoutError(f"Kafka delivered no message within {self._system.timeout_s:g} s")
            if message.error():
                raise self._library.KafkaException(message.error())
            offset = message.offset()
            yield int(message.value())

    def identity(self) -> str:
        return str(self._cluster_id or "")

    def close(self) -> None:
        self._producer.purge()
        self._producer.flush(0)
