"""Strimzi: a StrimziPodSet recreates its pods by name, and the operator restarts one Kafka node at a time.

Brokers need enough in-sync replicas, and a majority of the KRaft controllers or of ZooKeeper. Controllers that are not
the same pods as the brokers get the row NAME-kafka-controllers, although Strimzi creates no such Service.

Source: Strimzi documentation, "Deploying and Managing Strimzi" and "Custom Resource API Reference".
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from evenkeel.kube import unstructured
from evenkeel.kube.objects.base import CustomResource
from evenkeel.kube.objects.stateful import Kafka, KafkaNodePool, KafkaTopic
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.model.simulation import operands
from evenkeel.model.simulation.adapters import Operator, ResourceKind
from evenkeel.model.simulation.controllers.statefulset import IdentityController
from evenkeel.model.simulation.elections import LeaderElection
from evenkeel.model.simulation.model import Owner
from evenkeel.model.simulation.operands import Manifest, Operands
from evenkeel.model.software.catalogue import ELECTIONS
from evenkeel.model.software.write_quorums import kafka_brokers

GROUP = "kafka.strimzi.io"
CLUSTER_LABEL = "strimzi.io/cluster"


class Strimzi(IdentityController):
    """Manages the pods of a StrimziPodSet, which has no scale subresource."""

    has_scale = False

    def election(self, owner: Owner) -> LeaderElection | None:
        labels = owner.pods[0].info.labels
        product = ELECTIONS.get(labels.get("strimzi.io/component-type", "kafka"))
        if product is None or len(owner.pods) < 2:  # Kafka Connect and MirrorMaker have no quorum
            return None
        return LeaderElection(product, product.default_timeout_s, len(owner.pods))

    def scaling_remedy(self, owner: Owner) -> str:
        """Return advice on how to get more controllers or brokers, or "" for other pods.

        Source: Strimzi documentation, "Limitations with static controller quorums".
        """
        labels = owner.pods[0].info.labels
        if labels.get("strimzi.io/controller-role") == "true":
            return (
                "Create the cluster with three controllers. Don't scale those of a running one, because Strimzi's "
                "KRaft quorum is static: move to a new cluster, for example with MirrorMaker 2"
            )
        if labels.get("strimzi.io/broker-role") == "true":
            return "Run three brokers, and then raise the replication factor of the existing topics"
        return ""


class _Nodes(NamedTuple):
    """How many Kafka nodes a cluster has, and how many of them have each role."""

    total: int
    brokers: int
    controllers: int

    @property
    def all_have_both_roles(self) -> bool:
        return self.total == self.brokers == self.controllers


def _belonging_to(kafka: CustomResource, model: type[CustomResource], snapshot: Snapshot) -> list[CustomResource]:
    resources = snapshot.list_in_namespace(model, kafka.namespace)
    return list(
        {resource.name: resource for resource in resources if resource.labels.get(CLUSTER_LABEL) == kafka.name}.values()
    )


def _count_nodes(kafka: CustomResource, snapshot: Snapshot) -> _Nodes:
    pools = [
        (operands.count(pool.spec, "replicas"), unstructured.texts(pool.spec, "roles"))
        for pool in _belonging_to(kafka, KafkaNodePool, snapshot)
    ]
    pools = pools or [(operands.count(kafka.spec, "kafka.replicas"), ["broker"])]
    brokers = sum(replicas for replicas, roles in pools if "broker" in roles)
    controllers = sum(replicas for replicas, roles in pools if "controller" in roles)
    if not brokers or not (controllers or "zookeeper" in kafka.spec):
        raise Unreadable(f"the manifests lack a node pool of {kafka.reference}")
    return _Nodes(sum(replicas for replicas, _ in pools), brokers, controllers)


def _metadata_service(kafka: CustomResource, nodes: _Nodes) -> str:
    """Return the name of the Service of the controllers or of ZooKeeper, unless the brokers are the controllers."""
    if not nodes.controllers:
        return f"{kafka.name}-zookeeper-client"
    return "" if nodes.all_have_both_roles else f"{kafka.name}-kafka-controllers"


def _required_brokers(kafka: CustomResource, brokers: int, snapshot: Snapshot) -> tuple[int, int]:
    """Return how many brokers must run, at least and at most, so that every partition accepts writes.

    The numbers differ only without KafkaTopics: clients then create the topics, and need not use the defaults.
    """
    config = unstructured.mapping(kafka.spec, "kafka.config")
    replication = unstructured.integer(config.get("default.replication.factor"), default=1)
    in_sync = unstructured.integer(config.get("min.insync.replicas"), default=1)
    topics = [topic.spec for topic in _belonging_to(kafka, KafkaTopic, snapshot)]
    rack_aware = bool(unstructured.mapping(kafka.spec, "kafka.rack"))
    if not topics:
        offsets = min(brokers, unstructured.integer(config.get("offsets.topic.replication.factor"), default=brokers))
        at_least = kafka_brokers(brokers, offsets - in_sync, rack_aware=rack_aware)
        return at_least, kafka_brokers(brokers, min(offsets, replication) - in_sync, rack_aware=rack_aware)
    spare_replicas = min(
        min(brokers, unstructured.integer(topic, "replicas", replication))
        - unstructured.integer(unstructured.mapping(topic, "config").get("min.insync.replicas"), default=in_sync)
        for topic in topics
    )
    required = kafka_brokers(brokers, spare_replicas, rack_aware=rack_aware)
    return required, required


def _labels(cluster: str, component: str, kind: str = "Kafka") -> dict[str, str]:
    return {CLUSTER_LABEL: cluster, "strimzi.io/kind": kind, "strimzi.io/name": f"{cluster}-{component}"}


def _pods(resource: CustomResource, section: Manifest, labels: dict[str, str], port: int, suffix: str = "") -> Manifest:
    """Return the pods for a part of a spec that has `replicas`, `resources`, `storage` and `template`."""
    settings = unstructured.mapping(section, "template.pod")
    labels = unstructured.mapping(settings, "metadata.labels") | labels
    container = {"name": "strimzi", "resources": section.get("resources") or {}}
    if servers := unstructured.text(section, "bootstrapServers"):
        container["env"] = [{"name": "KAFKA_BOOTSTRAP_SERVERS", "value": servers}]
    volumes = unstructured.mappings(section, "storage.volumes") or [unstructured.mapping(section, "storage")]
    claims = (
        {"storageClassName": volume.get("class")} for volume in volumes if volume.get("type") == "persistent-claim"
    )
    template = operands.pod_template(labels, settings, container, port)
    return operands.members(resource, operands.count(section, "replicas"), template, next(claims, None), suffix)


def _budget(resource: CustomResource, section: Manifest, component: str, pods: int) -> Manifest:
    unavailable = operands.count(section, "template.podDisruptionBudget.maxUnavailable", 1)
    labels = _labels(resource.name, component, resource.kind)
    return operands.budget(resource, f"-{component}", labels, pods - unavailable)


def _role_labels(roles: list[str]) -> dict[str, str]:
    return {f"strimzi.io/{role}-role": str(role in roles).lower() for role in ("broker", "controller")}


def _describe_kafka(kafka: CustomResource, snapshot: Snapshot) -> Iterator[Manifest]:
    """Yield the Services and budget of a Kafka cluster, and the pods that no KafkaNodePool describes.

    A Service is marked with the number of pods that it needs. Controllers need a majority, which also applies to the
    brokers if they are the same pods. A cluster without controllers uses ZooKeeper.
    """
    nodes = _count_nodes(kafka, snapshot)
    section = unstructured.mapping(kafka.spec, "kafka")
    labels = _labels(kafka.name, "kafka")
    if not _belonging_to(kafka, KafkaNodePool, snapshot):
        brokers = _pods(kafka, section, labels | _role_labels(["broker"]), 9092)
        yield operands.depending_on(brokers, _metadata_service(kafka, nodes))
    yield _budget(kafka, section, "kafka", nodes.total)

    required, at_most = _required_brokers(kafka, nodes.brokers, snapshot)
    majority = nodes.controllers // 2 + 1
    if nodes.all_have_both_roles:
        required = max(required, majority)
    elif nodes.controllers:
        controllers = operands.service(
            kafka, "-kafka-controllers", labels | {"strimzi.io/controller-role": "true"}, 9090
        )
        yield operands.with_quorum(controllers, "kafka", majority)
    else:
        yield from _describe_zookeeper(kafka)
    selector = labels | {"strimzi.io/broker-role": "true"}
    bootstrap = operands.service(kafka, "-kafka-bootstrap", selector, 9092)
    yield operands.with_quorum(bootstrap, "kafka", required, at_most)
    yield operands.service(kafka, "-kafka-brokers", selector, 9092, headless=True)


def _describe_zookeeper(kafka: CustomResource) -> Iterator[Manifest]:
    section = unstructured.mapping(kafka.spec, "zookeeper")
    labels = _labels(kafka.name, "zookeeper")
    yield _pods(kafka, section, labels | {"strimzi.io/component-type": "zookeeper"}, 2181, "-zookeeper")
    yield operands.service(kafka, "-zookeeper-client", labels, 2181)
    yield _budget(kafka, section, "zookeeper", operands.count(section, "replicas"))


def _describe_pool(pool: CustomResource, snapshot: Snapshot) -> Iterator[Manifest]:
    """Yield the nodes of a pool. It inherits `resources` and `template` from its Kafka unless it has its own."""
    kafka = snapshot.get_object(Kafka, pool.namespace, pool.labels.get(CLUSTER_LABEL, ""))
    if kafka is None:
        raise Unreadable(f"the Kafka of {pool.reference} is not in the manifests")
    roles = unstructured.texts(pool.spec, "roles")
    labels = _labels(kafka.name, "kafka") | _role_labels(roles) | {"strimzi.io/pool-name": pool.name}
    pods = _pods(pool, unstructured.mapping(kafka.spec, "kafka") | pool.spec, labels, 9092)
    metadata_service = _metadata_service(kafka, _count_nodes(kafka, snapshot))
    yield operands.depending_on(pods, metadata_service if "broker" in roles else "")


def _describe_connect(connect: CustomResource, snapshot: Snapshot) -> Iterator[Manifest]:
    replicas = operands.count(connect.spec, "replicas", 3)
    labels = _labels(connect.name, "connect", connect.kind)
    section = connect.spec | {"replicas": replicas}
    yield _pods(connect, section, labels | {"strimzi.io/component-type": "kafka-connect"}, 8083)
    yield operands.service(connect, "-connect-api", labels, 8083)
    yield _budget(connect, section, "connect", replicas)


OPERATOR = Operator(
    "Strimzi",
    [
        ResourceKind(GROUP, "Kafka", Strimzi(), Operands(_describe_kafka), ("{}-kafka-bootstrap", "{}-kafka-brokers")),
        ResourceKind(GROUP, "KafkaNodePool", Strimzi(), Operands(_describe_pool)),
        ResourceKind(GROUP, "KafkaConnect", Strimzi(), Operands(_describe_connect), ("{}-connect-api",)),
        ResourceKind("core.strimzi.io", "StrimziPodSet", Strimzi()),
    ],
)
