"""Replicated systems with an elected leader, which accept no writes between its failure and the next election."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from evenkeel.kube.objects.networking import Service
from evenkeel.simulation import write_quorums
from evenkeel.snapshot.views.replication import settings_text
from evenkeel.snapshot.views.software import configuration_text, program_name
from evenkeel.snapshot.views.workloads import Workload, all_workloads


def _number_parser(pattern: str, unit: float = 1.0) -> Callable[[str], float | None]:
    """Return a function that extracts the first match of `pattern` from a configuration and multiplies it by `unit`."""

    def read(config: str) -> float | None:
        match = re.search(pattern, config)
        return float(match[1]) * unit if match else None

    return read


def _not_read(_: str) -> None:
    """Stand for the parser of a product whose timeout is always taken to be the default."""


def _zookeeper_timeout_s(config: str) -> float | None:
    """Return tickTime × syncLimit in seconds, with 2 s and 5 ticks where they are not configured."""
    tick_s = _number_parser(r"tickTime[=\s]+(\d+)", 1e-3)(config)
    sync_limit = _number_parser(r"syncLimit[=\s]+(\d+)")(config)
    return (tick_s or 2.0) * (sync_limit or 5.0)


def _raft_timeout_s(config: str) -> float | None:
    """Return twice the Raft multiplier of Consul or Vault: a follower waits for one to two times as many seconds."""
    return _number_parser(r"(?:raft|performance)_multiplier\W{1,6}(\d+)", 2.0)(config)


def _repmgr_timeout_s(config: str) -> float | None:
    """Return reconnect_attempts × reconnect_interval in seconds, with 6 and 10 s where they are not configured."""
    attempts = _number_parser(r"(?i)reconnect_attempts\W{1,4}(\d+)")(config)
    interval_s = _number_parser(r"(?i)reconnect_interval\W{1,4}(\d+)")(config)
    return (attempts or 6.0) * (interval_s or 10.0)


@dataclass(frozen=True)
class ElectionRules:
    """How one product, such as etcd or Redis, is recognized and how it detects the failure of its leader."""

    name: str  # as in the profile's recovery objectives and the prober's targets
    image_pattern: str  # a regular expression for the image name
    default_timeout_s: float  # until the members give up on an unreachable leader
    timeout_setting: str  # the setting that changes the timeout
    parse_timeout_s: Callable[[str], float | None]
    failover_pattern: str = ""  # the configuration must match this, or there is no automatic failover
    crash_detection_s: float | None = None  # for a killed leader, if closed connections reveal it
    write_quorum: Callable[[str, int], write_quorums.WriteQuorum] = write_quorums.majority
    sharded: bool = False  # each piece of data is on a few members, so a majority of all may not have it


KNOWN_ELECTION_RULES = (
    ElectionRules("etcd", r"^etcd$", 1, "--election-timeout", _number_parser(r"election-timeout[=\s]+(\d+)", 1e-3)),
    ElectionRules("zookeeper", r"^(cp-)?zookeeper$", 10, "syncLimit", _zookeeper_timeout_s, crash_detection_s=1),
    ElectionRules(
        "redis-cluster",
        r"^(redis|valkey)(-cluster)?$",
        15,
        "cluster-node-timeout",
        _number_parser(r"(?m)^[ \t]*(?:--)?cluster-node-timeout\s+(\d+)", 1e-3),
        failover_pattern=r"(?m)^[^#\n]*cluster-enabled\W+yes|^(REDIS|VALKEY)_NODES$",
        write_quorum=write_quorums.redis_cluster,
        sharded=True,
    ),
    ElectionRules(
        "redis",
        r"^(redis|valkey)$",
        30,
        "down-after-milliseconds",
        _number_parser(r"down-after-milliseconds\s+\S+\s+(\d+)", 1e-3),
        failover_pattern=r"sentinel",
        write_quorum=write_quorums.redis_sentinel,
    ),
    ElectionRules(
        "postgresql",
        r"^(?!.*exporter).*(postgres|patroni|spilo|timescaledb)",
        30,
        "Patroni's ttl",
        _number_parser(r"\bttl:\s*(\d+)"),
        failover_pattern=r"(?i)patroni|spilo",
        write_quorum=write_quorums.patroni,
    ),
    ElectionRules(
        "repmgr",
        r"repmgr",
        60,
        "reconnect_attempts or reconnect_interval",
        _repmgr_timeout_s,
        write_quorum=write_quorums.any_member,
    ),
    ElectionRules(
        "rabbitmq",
        r"^rabbitmq$",
        10,
        "net_ticktime",
        _number_parser(r"net_ticktime\s*=\s*(\d+)"),
        crash_detection_s=1,
        sharded=True,
    ),
    ElectionRules(
        "kafka",
        r"^((cp-)?kafka(-native)?|cp-server)$",
        9,
        "broker.session.timeout.ms",
        _number_parser(r"broker\.session\.timeout\.ms\s*=\s*(\d+)", 1e-3),
        write_quorum=write_quorums.kafka,
    ),
    ElectionRules(
        "mongodb",
        r"^mongo(db)?$",
        10,
        "settings.electionTimeoutMillis",
        _number_parser(r"electionTimeoutMillis\W+(\d+)", 1e-3),
        failover_pattern=r"replSet|REPLICA_SET",
    ),
    ElectionRules("consul", r"^consul(-enterprise)?$", 10, "raft_multiplier", _raft_timeout_s),
    ElectionRules(
        "vault", r"^(vault(-enterprise)?|openbao)$", 10, "performance_multiplier", _raft_timeout_s, r"(?i)raft"
    ),
    ElectionRules("cockroachdb", r"^cockroach(db)?$", 9, "the lease duration", _not_read, sharded=True),
    ElectionRules(
        "elasticsearch",
        r"^(elasticsearch|opensearch)$",
        30,
        "cluster.fault_detection.leader_check.timeout",
        _not_read,
        crash_detection_s=1,
        write_quorum=write_quorums.elasticsearch,
        sharded=True,
    ),
    ElectionRules("galera", r"galera|xtradb-cluster$", 5, "evs.suspect_timeout", _not_read, crash_detection_s=1),
    ElectionRules("redpanda", r"^redpanda$", 3, "raft_election_timeout_ms", _not_read, sharded=True),
    ElectionRules("nats", r"^nats$", 9, "the election timeout", _not_read, r"(?i)jetstream", sharded=True),
    ElectionRules("minio", r"^minio$", 0, "", _not_read, sharded=True),  # no leader, but writes need a majority
    ElectionRules(
        "cassandra", r"^(cassandra|scylla)$", 0, "", _not_read, sharded=True
    ),  # the same at consistency QUORUM
)
"""The recognized products.

Source: each product's documentation for its default timeout. RabbitMQ's is the longest that was measured with quorum
queues.
"""
PRODUCTS = {product.name: product for product in KNOWN_ELECTION_RULES}
QUORUM_ANNOTATION = "evenkeel.dev/quorum"
"""Set to PRODUCT=NUMBER by operator adapters on a Service that needs this many of its pods.

PRODUCT=NUMBER-NUMBER is a range, for Kafka brokers whose topics are unknown.
"""


@dataclass(frozen=True)
class LeaderElection:
    """The leader election of one workload. Kubernetes objects do not show the leader, so any member may be it."""

    product: ElectionRules
    timeout_s: float
    members: int
    required: int = 0  # how many members the data needs, if that may differ from a majority
    doubt: str = ""  # why it may need more
    at_most: int = 0  # how many it may then need
    rerouting_s: float = 0  # until a Service or proxy that follows the leader has noticed a new one
    has_proxy: bool = False  # clients reach the leader through such a proxy

    @property
    def quorum(self) -> int:
        """The number of members that can elect a leader and accept all writes."""
        return self.required or self.members // 2 + 1

    @property
    def crash_detection_s(self) -> float:
        """The seconds until the members notice that the leader's process was killed."""
        return self.timeout_s if self.product.crash_detection_s is None else self.product.crash_detection_s


def declared_election(services: Sequence[Service], members: int) -> LeaderElection | None:
    """Return the election that an operator adapter has declared for these Services of the same pods, or None."""
    for service in services if members > 1 else ():
        name, _, bounds = service.annotations.get(QUORUM_ANNOTATION, "").partition("=")
        match = re.fullmatch(r"(\d+)(?:-(\d+))?", bounds)
        if service.controller and name in PRODUCTS and match:
            required = min(members, int(match[1]))
            at_most = int(match[2] or 0)
            doubt = write_quorums.TOPIC_DOUBT if at_most > required else ""
            return LeaderElection(PRODUCTS[name], PRODUCTS[name].default_timeout_s, members, required, doubt, at_most)
    return None


def find_election(workload: Workload) -> LeaderElection | None:
    """Return the leader election that the pods of a StatefulSet take part in, or None if its objects show none.

    Raises:
        Unreadable: The ConfigMaps of a known product could not be read.
    """
    if workload.kind != "StatefulSet" or workload.effective_replicas < 2:
        return None
    products = _products(workload)
    config = configuration_text(workload) if products else ""
    product = next((each for each in products if re.search(each.failover_pattern, config)), None)
    if product is None:
        return None
    containers = workload.spec.containers or ()
    empty = (f"{each.name}=" for c in containers for each in c.env or () if not (each.value or each.value_from))
    settings = "\n".join([settings_text(workload), *empty])  # an empty list of roles has a meaning
    timeout_s = product.parse_timeout_s(settings) or product.default_timeout_s
    members = workload.effective_replicas
    quorum = product.write_quorum(settings, members)
    return LeaderElection(product, timeout_s, members, min(members, quorum.members), quorum.doubt, quorum.at_most)


def other_members(workload: Workload) -> list[Workload]:
    """Return the other StatefulSets of the same product that the workload lists as members beside its own pods.

    Raises:
        Unreadable: The ConfigMaps could not be read.
    """
    listed = set(re.findall(r"(?<![\w-])([a-z0-9-]{1,63})-0\.", configuration_text(workload)))
    if workload.name not in listed or len(listed) < 2:
        return []
    neighbors = (each for each in workload.snapshot.derive(all_workloads) if each.namespace == workload.namespace)
    named = (each for each in neighbors if each.kind == "StatefulSet" and each.name in listed - {workload.name})
    return [each for each in named if each.effective_replicas and _products(each) == _products(workload)]


def _products(workload: Workload) -> list[ElectionRules]:
    names = [program_name(container) for container in workload.spec.containers or ()]
    return [rules for rules in KNOWN_ELECTION_RULES if any(re.search(rules.image_pattern, name) for name in names)]
