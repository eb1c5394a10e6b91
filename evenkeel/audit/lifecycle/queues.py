"""Checks message queues for member count, replication, persistence and network partition handling."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping, Sequence

from evenkeel.audit import thresholds
from evenkeel.audit.expect import Expect, Subject
from evenkeel.audit.lifecycle import members
from evenkeel.kube.objects.base import CustomResource
from evenkeel.kube.objects.cluster import Secret
from evenkeel.kube.objects.stateful import Kafka, KafkaNodePool, KafkaTopic, RabbitmqCluster
from evenkeel.kube.quantities import InvalidValueError, quantity
from evenkeel.kube.snapshot.snapshot import View
from evenkeel.kube.snapshot.views.mounts import has_persistent_mount
from evenkeel.kube.snapshot.views.references import mounted_references
from evenkeel.kube.snapshot.views.software import Software, find_without_operator, setting
from evenkeel.kube.snapshot.views.workloads import Workloads
from evenkeel.kube.unstructured import integer, mapping, mappings, text, texts
from evenkeel.model.software.catalogue import PRODUCTS, products_checked_by

STRIMZI_CLUSTER_LABEL = "strimzi.io/cluster"
KAFKA = PRODUCTS["kafka"]
RABBITMQ = PRODUCTS["rabbitmq"]
NSQ_DAEMONS = (PRODUCTS["nsq"], PRODUCTS["nsqlookupd"])
SAFE_PARTITION_MODES = ("pause_minority", "pause_if_all_down")
REPLICATION_FACTOR_KEY = "default.replication.factor"
MIN_IN_SYNC_REPLICAS_KEY = "min.insync.replicas"
NO_VOLUME_MESSAGE = "has no persistent volume: its messages are lost with its pods"


def _check_replication(subject: Subject, settings: Mapping[str, tuple[str, str]], expect: Expect) -> None:
    """Check Kafka's replication settings, given as (value, field path) by name. An empty value is the default, 1."""
    numbers = {name: integer(value, default=1) for name, (value, _) in settings.items()}
    for name, minimum in (
        (REPLICATION_FACTOR_KEY, thresholds.MIN_REPLICATION),
        (MIN_IN_SYNC_REPLICAS_KEY, thresholds.MIN_IN_SYNC),
    ):
        value, path = settings[name]
        message = f"{name} is {numbers[name]}, wanted {minimum}"
        expect(subject, numbers[name] >= minimum, message, path=path, value=value or None)
    if numbers[MIN_IN_SYNC_REPLICAS_KEY] >= numbers[REPLICATION_FACTOR_KEY] > 1:
        message = (
            f"all {numbers[REPLICATION_FACTOR_KEY]} replicas must acknowledge a write: "
            "writes fail as soon as one broker is down"
        )
        expect(subject, False, message, path=MIN_IN_SYNC_REPLICAS_KEY, value=numbers[MIN_IN_SYNC_REPLICAS_KEY])


def check_strimzi(view: View, expect: Expect) -> None:
    """Check Strimzi's Kafka clusters and topics for brokers, replication and storage."""
    pools: dict[tuple[str, str], list[KafkaNodePool]] = defaultdict(list)
    for pool in view.list_objects(KafkaNodePool):
        pools[pool.namespace, pool.labels.get(STRIMZI_CLUSTER_LABEL, "")].append(pool)
    for kafka in view.list_objects(Kafka):
        _check_brokers(kafka, pools[kafka.key], thresholds.MIN_QUORUM, expect)
        config = mapping(kafka.spec, "kafka.config")
        settings = {
            name: (text(config.get(name)), f"spec.kafka.config[{name}]")
            for name in (REPLICATION_FACTOR_KEY, MIN_IN_SYNC_REPLICAS_KEY)
        }
        _check_replication(kafka, settings, expect)
    for topic in view.list_objects(KafkaTopic):
        if integer(topic.spec, "replicas") > 0:  # absent or -1: the broker's default, checked above
            members.check_spec_field(topic, "replicas", thresholds.MIN_REPLICATION, expect, role="replica")
        in_sync = mapping(topic.spec, "config").get(MIN_IN_SYNC_REPLICAS_KEY)
        minimum = thresholds.MIN_IN_SYNC
        message = f"{MIN_IN_SYNC_REPLICAS_KEY} is {text(in_sync)}, wanted {minimum}"
        expect(
            topic,
            in_sync is None or integer(in_sync) >= minimum,
            message,
            path=f"spec.config[{MIN_IN_SYNC_REPLICAS_KEY}]",
            value=in_sync,
        )


def _check_brokers(kafka: Kafka, pools: Sequence[KafkaNodePool], minimum: int, expect: Expect) -> None:
    if not pools:
        members.check_spec_field(kafka, "kafka.replicas", minimum, expect, role="broker")
        if "zookeeper" in kafka.spec:
            members.check_spec_field(kafka, "zookeeper.replicas", minimum, expect, role="ZooKeeper", needs_quorum=True)
        _check_storage(kafka, "kafka.storage", expect)
    for pool in pools:
        _check_storage(pool, "storage", expect)
    for role in ("broker", "controller"):
        with_role = [pool for pool in pools if role in texts(pool.spec, "roles")]
        if with_role:
            count = sum(integer(pool.spec, "replicas") for pool in with_role)
            path = f"KafkaNodePool {', '.join(pool.name for pool in with_role)} spec.replicas"
            members.check_count(
                kafka, count, minimum, (path, count), expect, role=role, needs_quorum=role == "controller"
            )


def _check_storage(resource: CustomResource, field: str, expect: Expect) -> None:
    storage = mapping(resource.spec, field)
    kinds = [text(volume, "type") for volume in (storage, *mappings(storage, "volumes"))]
    expect(
        resource, "ephemeral" not in kinds, NO_VOLUME_MESSAGE, path=f"spec.{field}.type", value=text(storage, "type")
    )


def check_rabbitmq_clusters(view: View, expect: Expect) -> None:
    """Check RabbitmqCluster resources. The operator's defaults are pause_minority and a volume of 10 GiB."""
    for cluster in view.list_objects(RabbitmqCluster):
        members.check_spec_field(cluster, "replicas", thresholds.MIN_QUORUM, expect, default=1, needs_quorum=True)
        mode = (
            setting(text(cluster.spec, "rabbitmq.additionalConfig"), "cluster_partition_handling")
            or SAFE_PARTITION_MODES[0]
        )
        _check_partition_handling(cluster, mode, "spec.rabbitmq.additionalConfig", expect)
        storage = text(cluster.spec, "persistence.storage") or "10Gi"
        try:
            persistent = quantity(storage) > 0
        except InvalidValueError:
            persistent = False
        expect(cluster, persistent, NO_VOLUME_MESSAGE, path="spec.persistence.storage", value=storage)


def _check_partition_handling(subject: Subject, mode: str, path: str, expect: Expect) -> None:
    message = (
        f"cluster_partition_handling is {mode}: "
        "a network partition can lose messages or leave the members inconsistent; use pause_minority"
    )
    expect(subject, mode in SAFE_PARTITION_MODES, message, path=path, value=mode)


def check_plain_workloads(workloads: Workloads, expect: Expect) -> None:
    """Check Kafka, RabbitMQ, NSQ and NATS workloads that no operator manages."""
    profile = workloads.profile
    products = products_checked_by(workloads.snapshot, "LCM-16")
    for software in find_without_operator(workloads.all(), products):
        workload = software.workload
        product = products[software.name]
        if product in NSQ_DAEMONS:  # no quorum or replication: it needs several daemons, and messages on disk
            members.check_replicas(workload, profile.min_replicas, expect, role="member")
            if "nsqlookupd" in (software.name, *(word.rpartition("/")[2] for word in software.container.command_words)):
                continue  # nsqlookupd stores no messages
        else:
            roles = software.env("KAFKA_PROCESS_ROLES", "KAFKA_CFG_PROCESS_ROLES") or ""
            needs_quorum = product is not KAFKA or "controller" in roles
            role = "broker" if product is KAFKA else "member"
            members.check_replicas(workload, thresholds.MIN_QUORUM, expect, role=role, needs_quorum=needs_quorum)
        persistent = has_persistent_mount(workload, software.container)
        expect(
            workload,
            persistent,
            NO_VOLUME_MESSAGE,
            path=f"{software.path}.volumeMounts",
            value=software.container.image,
        )
        if product is KAFKA:
            _check_kafka(software, expect)
        elif product is RABBITMQ and workload.effective_replicas > 1:  # a single member has no partitions
            _check_rabbitmq(software, expect)


def _check_kafka(software: Software, expect: Expect) -> None:
    has_variables = any(v.name.startswith("KAFKA_") for v in software.container.env or ())
    if not has_variables and "broker" not in software.files and "listeners" not in software.files:
        expect.uncertain(software.workload, "Kafka's configuration was not found")
        return
    settings = {}
    for name in (REPLICATION_FACTOR_KEY, MIN_IN_SYNC_REPLICAS_KEY):
        variable = name.upper().replace(".", "_")
        value = software.env(f"KAFKA_{variable}", f"KAFKA_CFG_{variable}") or setting(software.files, name) or ""
        settings[name] = value, f"{software.path}.env[KAFKA_{variable}]"
    _check_replication(software.workload, settings, expect)


def _check_rabbitmq(software: Software, expect: Expect) -> None:
    variable = "RABBITMQ_CLUSTER_PARTITION_HANDLING"
    in_file = setting(software.files, "cluster_partition_handling")
    mode = in_file or software.env(variable)
    if not mode and any(
        reference.kind is Secret for _, _, reference in mounted_references(software.container, software.workload.spec)
    ):
        expect.uncertain(
            software.workload,
            "can't check RabbitMQ's cluster_partition_handling: it may be set in a Secret, which is not read",
        )
        return
    path = f"{software.path}.env[{variable}]" if mode and not in_file else "rabbitmq.conf: cluster_partition_handling"
    _check_partition_handling(software.workload, mode or "ignore (RabbitMQ's own default)", path, expect)
