"""Kafka: each partition of a topic has a broker that leads it. Brokers agree among themselves, without ZooKeeper."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from evenkeel.installation.version import install_hint
from evenkeel.kube.rest import RestError
from evenkeel.lab.artifacts import java
from evenkeel.lab.artifacts.extras import packages
from evenkeel.lab.systems.system import ANSWER_S, Led, Place

TOPIC = "orders"


def _prepare(root: Path) -> None:
    """The commands that the released image has, with the variable that they know."""
    java.link(root)
    kafka = root / "opt/kafka"
    java.jars("kafka", kafka / "libs")
    (kafka / "bin").mkdir()
    for name, main in {"server-start": "kafka.Kafka", "storage": "kafka.tools.StorageTool"}.items():
        command = kafka / "bin" / f"kafka-{name}.sh"
        command.write_text(f'#!/bin/sh\nexec java $KAFKA_OPTS -cp "/opt/kafka/libs/*" {main} "$@"\n')
        command.chmod(0o755)


IMAGE = packages.image(
    "docker.io/apache/kafka:4.4.0",
    [java.RUNTIME],
    user=("appuser", 1000),
    prepare=_prepare,
    locks=(java.sums("kafka"),),
)


def _administrator(place: Place) -> tuple[Any, Any]:
    """Kafka's own client library, and a client. Raises `RestError`."""
    try:
        import confluent_kafka.admin
    except ImportError as error:
        raise RestError(f"Kafka's client library is missing: {install_hint('kafka')}") from error
    settings: Any = {"bootstrap.servers": place.address(SYSTEM.node_port), "log_level": 0}
    return confluent_kafka, confluent_kafka.admin.AdminClient(settings)


def declare(place: Place) -> None:
    """Make a topic with one partition. F-27 kills the broker that leads it."""
    library, administrator = _administrator(place)
    try:
        administrator.create_topics([library.admin.NewTopic(TOPIC, 1, 3)])[TOPIC].result(ANSWER_S)
    except (library.KafkaException, TimeoutError) as error:
        if TOPIC not in administrator.list_topics(timeout=ANSWER_S).topics:
            raise RestError(f"Kafka has not made topic {TOPIC}: {error}") from error


def leader(place: Place) -> str:
    """Brokers have their pods' numbers."""
    library, administrator = _administrator(place)
    try:
        topic = administrator.list_topics(TOPIC, ANSWER_S).topics[TOPIC]
    except library.KafkaException as error:
        raise RestError(f"Kafka does not answer about topic {TOPIC}: {error}") from error
    leaders = [partition.leader for partition in topic.partitions.values() if partition.leader >= 0]
    if not leaders:
        raise RestError(f"no broker leads topic {TOPIC}")
    return f"kafka-{leaders[0]}"


SYSTEM = Led(
    name="kafka",
    title="Kafka ×3",
    purpose="queue",
    images=(IMAGE,),
    node_port=30115,
    url="kafka://{address}",
    keeps="",
    leader=leader,
    once_ready=declare,
)
