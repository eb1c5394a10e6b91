"""The adapter for Kafka: one topic, with a partition for each writer and a message for each write.

By default all in-sync replicas must acknowledge a message; `kafka://HOST,HOST?acks=1` changes that. The query may
contain any librdkafka option, such as `ssl.ca.location`. `replicas` is the topic's replication factor, and options that
start with `topic.` configure the topic, as in `topic.min.insync.replicas`.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from evenkeel.base.timing import clock
from evenkeel.chaos.clients.data.system import (
    TIMEOUT_S,
    WRITERS,
    RefusedWriteError,
    System,
)

TOPIC_OPTION_PREFIX = "topic."
BROKER_DEFAULT = -1


class Kafka(System):
    schemes = ("kafka",)
    extra = "kafka"
    advice = "send with acks=all to topics with three replicas and min.insync.replicas=2"

    def __init__(self, url: str, run: str) -> None:
        super().__init__(url, run)
        import confluent_kafka.admin

        self._library: Any = confluent_kafka
        self._name = f"evenkeel.{run}"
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
            "socket.timeout.ms": round(TIMEOUT_S * 1000),
            "log_level": 2,  # outages are recorded in the history, not logged
        }
        if self.user:
            self.options |= {"sasl.username": self.user, "sasl.password": self.password}
            self.options |= {"security.protocol": "SASL_SSL", "sasl.mechanisms": "PLAIN"}
        self.options |= options
        self._refusal_codes = {
            confluent_kafka.KafkaError.NOT_ENOUGH_REPLICAS,  # checked before the message is stored
            confluent_kafka.KafkaError.TOPIC_AUTHORIZATION_FAILED,
        }

    def connect(self) -> None:
        producer_options = {
            "acks": self.acks,
            "retries": 0,  # a retry could store a message twice
            "linger.ms": 0,
            "message.timeout.ms": round(TIMEOUT_S * 900),
        }
        self._producer: Any = self._library.Producer(self.options | producer_options)
        self._cluster_id = self._producer.list_topics(timeout=TIMEOUT_S).cluster_id

    def prepare(self) -> None:
        topic = self._library.admin.NewTopic(self._name, WRITERS, self.replicas, config=self.topic)
        self._administer("create_topics", topic)

    def remove(self) -> None:
        try:
            self._administer("delete_topics", self._name)
        except self._library.KafkaException as error:
            if error.args[0].code() != self._library.KafkaError.UNKNOWN_TOPIC_OR_PART:
                raise

    def _administer(self, method: str, topic: Any) -> None:
        client = self._library.admin.AdminClient(self.options)  # must stay alive until the response arrives
        getattr(client, method)([topic])[self._name].result(TIMEOUT_S)

    def write(self, number: int) -> None:
        reports: list[Any] = []
        self._producer.produce(
            self._name, str(number), partition=number % WRITERS, on_delivery=lambda error, _: reports.append(error)
        )
        deadline = clock.now() + TIMEOUT_S
        while not reports:
            if clock.now() > deadline:
                raise TimeoutError(f"Kafka sent no response within {TIMEOUT_S:g} s")
            self._producer.poll(0.1)
        if reports[0] is not None:
            error = self._library.KafkaException(reports[0])
            if reports[0].code() in self._refusal_codes:
                raise RefusedWriteError(str(error)) from error
            raise error

    def stored_writes(self) -> Iterator[int]:
        consumer_options = {"group.id": self._name, "enable.auto.commit": False, "auto.offset.reset": "error"}
        consumer = self._library.Consumer(self.options | consumer_options)
        try:
            for partition in range(WRITERS):
                yield from self._read_partition(consumer, partition)
        finally:
            consumer.close()

    def _read_partition(self, consumer: Any, number: int) -> Iterator[int]:
        partition = self._library.TopicPartition(self._name, number)
        low_offset, high_offset = consumer.get_watermark_offsets(partition, TIMEOUT_S)
        if low_offset == high_offset:
            return
        consumer.assign([self._library.TopicPartition(self._name, number, low_offset)])
        offset = -1
        while offset < high_offset - 1:
            message = consumer.poll(TIMEOUT_S)
            if message is None:
                raise TimeoutError(f"Kafka delivered no message within {TIMEOUT_S:g} s")
            if message.error():
                raise self._library.KafkaException(message.error())
            offset = message.offset()
            yield int(message.value())

    def identity(self) -> str:
        return str(self._cluster_id or "")

    def close(self) -> None:
        self._producer.purge()
        self._producer.flush(0)
        self._producer = None  # ends its threads and connections
