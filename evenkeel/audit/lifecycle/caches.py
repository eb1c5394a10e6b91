"""Checks Redis, Valkey and Memcached for replication, failover and a memory limit of their own."""

from __future__ import annotations

import re
from collections import defaultdict
from fractions import Fraction
from typing import Any

from evenkeel.audit import thresholds
from evenkeel.audit.expect import Expect, Subject
from evenkeel.audit.lifecycle import members
from evenkeel.audit.lifecycle.members import MIN_REDUNDANT_MEMBERS
from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.kube.objects.stateful import RedisCluster, RedisFailover, RedisReplication, RedisSentinel, RedisStandalone
from evenkeel.kube.quantities import InvalidValueError, quantity
from evenkeel.kube.snapshot.snapshot import View
from evenkeel.kube.snapshot.unread import POD_SOURCES
from evenkeel.kube.snapshot.views.software import (
    Software,
    config_map_names,
    configuration_text,
    find_without_operator,
    image_name,
    setting,
)
from evenkeel.kube.snapshot.views.workloads import Workloads
from evenkeel.kube.unstructured import integer, mapping, text, texts
from evenkeel.model.software.catalogue import PRODUCTS, product_of, products_checked_by

REDIS = PRODUCTS["redis"]
SENTINEL = PRODUCTS["redis-sentinel"]
MEMCACHED = PRODUCTS["memcached"]
MIN_CLUSTER_MASTERS = 3  # a Redis cluster needs a majority of masters, and each a replica
MEMCACHED_DEFAULT_MB = 64
SINGLE_REDIS_MESSAGE = "runs a single Redis instance, without a replica or failover"
_SIZE = re.compile(r"^(\d+)(k|kb|m|mb|g|gb|b)?$", re.IGNORECASE)
_BYTES_PER_UNIT = {"": 1, "b": 1, "k": 10**3, "kb": 2**10, "m": 10**6, "mb": 2**20, "g": 10**9, "gb": 2**30}
_REPLICA_OF = re.compile(r"\b(replicaof|slaveof|--replicaof|--slaveof|REPLICAOF|SLAVEOF)\b")
_CLUSTER_ENABLED = re.compile(r"cluster-enabled[\s=]+[\"']?yes")


def parse_redis_size(size: str) -> int | None:
    """Return the bytes of a size in Redis notation (1k is 1000, 1kb is 1024), or None if it is invalid."""
    match = _SIZE.match(size.strip())
    return int(match[1]) * _BYTES_PER_UNIT[(match[2] or "").lower()] if match else None


def _check_max_memory(subject: Subject, max_memory: int | None, limits: Any, path: str, expect: Expect) -> None:
    """Expect the cache's `max_memory` (bytes; None or 0 if unset) to be below the container's memory limit."""
    try:
        limit: Fraction | None = quantity(text(limits, "memory"))
    except InvalidValueError:  # there is no limit, or APP-33 reports it as malformed
        limit = None
    if not max_memory:
        consequence = "the kernel kills it" if limit else "it takes all memory of its node"
        expect(
            subject,
            False,
            f"Redis has no maxmemory setting: as its data grows, {consequence}",
            path=path,
            value=max_memory,
            minor=True,  # a queue or a session store must not evict its entries
        )
    elif limit is not None:
        message = (
            f"maxmemory is {max_memory} bytes, but the container's memory limit is {int(limit)}: it is killed before "
            "it evicts old entries"
        )
        expect(subject, max_memory < limit, message, path=path, value=max_memory)


def check_operator_resources(view: View, expect: Expect) -> None:
    """Check the custom resources of Redis operators for replicas, failover and memory limits."""
    quorum = thresholds.MIN_QUORUM
    for failover in view.list_objects(RedisFailover):
        members.check_spec_field(failover, "redis.replicas", MIN_REDUNDANT_MEMBERS, expect, default=3, role="replica")
        members.check_spec_field(
            failover, "sentinel.replicas", quorum, expect, default=3, role="sentinel", needs_quorum=True
        )
        max_memory = setting("\n".join(texts(failover.spec, "redis.customConfig")), "maxmemory")
        limits = mapping(failover.spec, "redis.resources.limits")
        _check_max_memory(failover, parse_redis_size(max_memory or ""), limits, "spec.redis.customConfig", expect)
    for standalone in view.list_objects(RedisStandalone):
        expect(standalone, False, SINGLE_REDIS_MESSAGE, path="kind", value=standalone.kind)
    sentinels = {
        (s.namespace, text(s.spec, "redisSentinelConfig.redisReplicationName")): s
        for s in view.list_objects(RedisSentinel)
    }
    for replication in view.list_objects(RedisReplication):
        members.check_spec_field(replication, "clusterSize", MIN_REDUNDANT_MEMBERS, expect, role="replica")
        if resource := sentinels.get(replication.key):
            members.check_spec_field(resource, "clusterSize", quorum, expect, role="sentinel", needs_quorum=True)
        elif integer(replication.spec, "sentinel.size"):
            members.check_spec_field(replication, "sentinel.size", quorum, expect, role="sentinel", needs_quorum=True)
        else:
            message = "no RedisSentinel monitors it, so there is no failover"
            expect.present(
                replication,
                False,
                message,
                path="spec.sentinel",
                kinds=[RedisSentinel],
                namespaces=[replication.namespace],
            )
    for cluster in view.list_objects(RedisCluster):
        masters = members.check_spec_field(cluster, "clusterSize", MIN_CLUSTER_MASTERS, expect, role="master")
        followers = integer(cluster.spec, "redisFollower.replicas", masters)
        message = f"{followers} replica(s) for {masters} masters: some masters have no replica"
        expect(cluster, followers >= masters, message, path="spec.redisFollower.replicas", value=followers)


def check_plain_workloads(workloads: Workloads, expect: Expect) -> None:
    """Check Redis, Valkey and Memcached workloads that no operator manages."""
    by_namespace: dict[str, list[Software]] = defaultdict(list)  # by namespace, where Sentinels find their Redis
    products = products_checked_by(workloads.snapshot, "LCM-17")
    for software in find_without_operator(workloads.all(), products):
        if products[software.name] is MEMCACHED:
            _check_memcached(software, workloads.profile.min_replicas, expect)
        else:
            by_namespace[software.workload.namespace].append(software)
    for instances in by_namespace.values():
        sentinels = [software.workload for software in instances if any(_sentinel_flags(software))]
        stores = [software for software in instances if not all(_sentinel_flags(software))]
        redis_pods = sum(software.workload.effective_replicas for software in stores)
        for software in stores:
            _check_redis(software, bool(sentinels), redis_pods, expect)
        for workload in sentinels:
            members.check_replicas(workload, thresholds.MIN_QUORUM, expect, role="sentinel", needs_quorum=True)


def _sentinel_flags(software: Software) -> list[bool]:
    """Return, for each container that runs Redis, whether it is a Sentinel."""
    flags = []
    for container in software.workload.spec.running_containers:
        product = product_of(image_name(container.image))
        commands = {word.rpartition("/")[2] for word in container.command_words}
        if product is REDIS or product is SENTINEL:
            flags.append(product is SENTINEL or not commands.isdisjoint({"--sentinel", "redis-sentinel"}))
    return flags


def _check_redis(software: Software, has_sentinel: bool, redis_pods: int, expect: Expect) -> None:
    """Check that one Redis workload can fail over, as a Redis Cluster or through Sentinel, and limits its memory.

    `has_sentinel` and `redis_pods` describe its whole namespace.
    """
    workload = software.workload
    config = configuration_text(workload)
    count = workload.effective_replicas
    path, value = workload.replicas_evidence
    mode = software.env("REDIS_REPLICATION_MODE", "VALKEY_REPLICATION_MODE")
    if software.name in ("redis-cluster", "valkey-cluster") or _CLUSTER_ENABLED.search(config):
        minimum = 2 * MIN_CLUSTER_MASTERS
        message = (
            f"Redis Cluster has {count} member(s), wanted {minimum}: {MIN_CLUSTER_MASTERS} masters with a replica each"
        )
        expect(workload, count >= minimum, message, path=path, value=value)
    elif has_sentinel:
        expect(
            workload,
            redis_pods >= 2,
            "runs a single Redis instance: Sentinel has no replica to promote",
            path=path,
            value=value,
        )
    elif mode or _REPLICA_OF.search(config):
        message = "no Sentinel in its namespace, so there is no failover"
        # A workload of replicas passes, because the missing Sentinel is reported for the workload of their master.
        is_replica = mode in ("slave", "replica") and redis_pods > count
        expect.present(
            workload,
            is_replica,
            message,
            path=f"{software.path}.image",
            value=software.container.image,
            kinds=POD_SOURCES,
            namespaces=[workload.namespace],
        )
    elif not all(
        workload.snapshot.get_object(ConfigMap, workload.namespace, name) for name in config_map_names(workload)
    ):
        expect.uncertain(workload, "can't check Redis replication: one of its ConfigMaps was not found")
        return
    elif count > 1:
        message = f"{count} Redis instances without replication: no replicaof, Sentinel or cluster is configured"
        expect(workload, False, message, path=path, value=value)
    else:
        expect(workload, False, SINGLE_REDIS_MESSAGE, path=path, value=value)
    max_memory = software.container.flags.get("maxmemory") or setting(config, "maxmemory") or ""
    limits = software.container.resources.limits
    _check_max_memory(workload, parse_redis_size(max_memory), limits, f"{software.path}.args[--maxmemory]", expect)


def _check_memcached(software: Software, minimum: int, expect: Expect) -> None:
    """Check one Memcached workload. Its members share nothing, so a failure loses only part of the cache."""
    members.check_replicas(software.workload, minimum, expect, role="member")
    flags = software.container.flags
    memory_flag = flags.get("m", flags.get("memory-limit", ""))
    megabytes = int(memory_flag) if memory_flag.isdigit() else MEMCACHED_DEFAULT_MB
    limits = software.container.resources.limits
    _check_max_memory(software.workload, megabytes * 2**20, limits, f"{software.path}.args[-m]", expect)
