"""Kafka without ZooKeeper. Each partition of a topic has a leader broker."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from evenkeel.base.installation.version import install_hint
from evenkeel.kube.clusters.systems import RESPONSE_TIMEOUT_S, SystemAccess
from evenkeel.kube.rest import RestError
from evenkeel.lab.artifacts import java
from evenkeel.lab.artifacts.extras import packages
from evenkeel.lab.systems.system import LeaderElectedSystem

TOPIC = "orders"


def _prepare(root: Path) -> None:
    """Add the jars and the scripts that the official image has, which honour KAFKA_OPTS."""
    java.link_java(root)
    kafka = root / "opt/kafka"
    java.download_jars("kafka", kafka / "libs")
    (kafka / "bin").mkdir()
    for name, main in {"server-start": "kafka.Kafka", "storage": "kafka.tools.StorageTool"}.items():
        command = kafka / "bin" / f"kafka-{name}.sh"
        command.write_text(f'#!/bin/sh\nexec java $KAFKA_OPTS -cp "/opt/kafka/libs/*" {main} "$@"\n')
        command.chmod(0o755)


IMAGE = packages.image(
    "docker.io/apache/kafka:4.4.0",
    [java.JRE_PACKAGE],
    user=("appuser", 1000),
    prepare=_prepare,
    locks=(java.checksum_file("kafka"),),
)


def _admin_client(access: SystemAccess) -> tuple[Any, Any]:
    """Return the `confluent_kafka` module and an admin client, or raise `RestError` if it is not installed."""
    try:
        import confluent_kafka.admin
    except ImportError as error:
        raise RestError(f"Kafka's client library is missing: {install_hint('kafka')}") from error
    settings: Any = {"bootstrap.servers": access.address(SYSTEM.node_port), "log_level": 0}
    return confluent_kafka, confluent_kafka.admin.AdminClient(settings)


def create_topic(access: SystemAccess) -> None:
    """Create a topic with one partition, whose leader F-27 kills.

    Raises:
        RestError: The topic cannot be created.
    """
    library, admin_client = _admin_client(access)
    try:
        admin_client.create_topics([library.admin.NewTopic(TOPIC, 1, 3)])[TOPIC].result(RESPONSE_TIMEOUT_S)
    except (library.KafkaException, TimeoutError) as error:
        if TOPIC not in admin_client.list_topics(timeout=RESPONSE_TIMEOUT_S).topics:
            raise RestError(f"Kafka has not created topic {TOPIC!r}: {error}") from error


def leader(access: SystemAccess) -> str:
    """Return the pod that leads the topic's partition. A broker's id is its pod's ordinal.

    Raises:
        RestError: Kafka does not respond, or the partition has no leader.
    """
    library, admin_client = _admin_client(access)
    try:
        topic = admin_client.list_topics(TOPIC, RESPONSE_TIMEOUT_S).topics[TOPIC]
    except library.KafkaException as error:
        raise RestError(f"Kafka did not return the metadata of topic {TOPIC!r}: {error}") from error
    leaders = [partition.leader for partition in topic.partitions.values() if partition.leader >= 0]
    if not leaders:
        raise RestError(f"Kafka topic {TOPIC!r} has no leader; retry after the election")
    return f"kafka-{leaders[0]}"


SYSTEM = LeaderElectedSystem(
    name="kafka",
    title="Kafka ×3",
    purpose="queue",
    images=(IMAGE,),
    node_port=30115,
    url="kafka://{address}",
    write_check_suffix="",
    leader=leader,
    post_deploy=create_topic,
)
