"""Caches: the loss of one instance loses no data and does not overload the database."""

from __future__ import annotations

from evenkeel.audit.fixtures import Expect, Workloads, control
from evenkeel.audit.lifecycle import caches


@control(
    "LCM-17",
    "Caches are replicated, fail over automatically, and limit their memory",
    severity="high",
    for_services=True,
    reason="Two Redis without replication behind one Service hold different data. When a cache is lost, all its "
    "requests go to the database, which may fail under them.",
    remedy="Use replication with three Sentinels, or a Redis Cluster of six members; set maxmemory below the "
    "container's memory limit.",
)
def test_caches_are_replicated(workloads: Workloads, expect: Expect) -> None:
    """Plain Redis and Valkey workloads in scope need six members with `cluster-enabled yes`. Otherwise they need
    replication (replicaof, in the command line or ConfigMaps) and an odd number of at least three Sentinels in their
    namespace. Several replicas with neither count as not replicated. For operator resources (RedisFailover,
    RedisReplication with RedisSentinel, RedisCluster) the same is read from their fields, and a standalone Redis fails.
    Memcached, whose instances share nothing, needs `min_replicas`. The maxmemory setting (memcached's -m, 64 MB by
    default) must be set and below the container's memory limit; in Redis units, 1m is 10⁶ and 1mb is 2²⁰.
    """
    caches.check_operator_resources(workloads, expect)
    caches.check_plain_workloads(workloads, expect)
