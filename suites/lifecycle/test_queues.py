"""Message queues: no accepted message is lost when a member fails."""

from __future__ import annotations

from evenkeel.audit.fixtures import Expect, Workloads, control
from evenkeel.audit.lifecycle import queues


@control(
    "LCM-16",
    "Message queues have a quorum, and keep several copies of every message",
    severity="high",
    for_services=True,
    reason="A queue with one member, or one copy of each message, loses messages that it has already acknowledged.",
    remedy="Join three members (an odd number for a quorum) into one cluster, with persistent volumes. Kafka: "
    "replication factor 3, also for existing topics, and only then min.insync.replicas 2. RabbitMQ: pause_minority. "
    "Strimzi can't scale the KRaft controllers of a running cluster: move to a new one with three.",
)
def test_queues_have_quorum_and_replication(workloads: Workloads, expect: Expect) -> None:
    """Kafka (Strimzi objects and plain workloads) must have three brokers, and an odd number of at least as many
    controllers or ZooKeeper members. Its default.replication.factor must be at least 3, and min.insync.replicas must be
    at least 2 and below the replication factor (both are 1 by default). The same applies to topics with their own
    settings. RabbitMQ (operator objects and plain workloads) must have an odd number of members and
    cluster_partition_handling pause_minority, which is the operator's default but not RabbitMQ's. NATS must have an odd
    number of members. NSQ has neither a quorum nor replication, and needs `min_replicas` of nsqd and nsqlookupd. All
    except nsqlookupd must keep their data on volumes that outlive the pod. Workloads that an operator owns are
    evaluated only through the operator's object. Configuration that is not found is unknown.
    """
    queues.check_strimzi(workloads, expect)
    queues.check_rabbitmq_clusters(workloads, expect)
    queues.check_plain_workloads(workloads, expect)
