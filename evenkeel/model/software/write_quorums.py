"""Computes from a data store's settings how many of its members must run for all writes to succeed.

Each function takes the settings as one text and the number of members.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from math import ceil
from typing import NamedTuple

ASSUMED_RACKS = 3
MIN_REDIS_SHARDS = 3
TOPIC_DOUBT = "clients choose the replication factor of their topics, and the brokers' settings allow too few copies"
_VALUE = r"[\"']?[ \t]*[=:\s][ \t]*[\"']?"


class WriteQuorum(NamedTuple):
    """Writes need `members` running members. If `doubt` is set, it says why they may need up to `at_most`."""

    members: int
    doubt: str = ""
    at_most: int = 0


def _values(settings: str, name: str, value: str = r"\d{1,6}") -> list[str]:
    """Return the values of a setting in files, flags and variables: `a.b` may be `--a-b` or `PREFIX_A_B`."""
    pattern = name.replace(".", "[._-]")
    return re.findall(rf"{pattern}{_VALUE}({value})", settings, re.IGNORECASE)


def majority(_settings: str, members: int) -> WriteQuorum:
    """Return the quorum of a system in which all members vote."""
    return WriteQuorum(members // 2 + 1)


def patroni(settings: str, members: int) -> WriteQuorum:
    """Return the primary, and one standby in strict synchronous mode, which blocks writes without one.

    Source: Patroni documentation, "Replication modes".
    """
    is_synchronous = _values(settings, "synchronous.mode", "true|on|quorum")
    is_strict = _values(settings, "synchronous.mode.strict", "true|on")
    return WriteQuorum(2 if is_synchronous and is_strict else 1)


def any_member(_settings: str, _members: int) -> WriteQuorum:
    """Return the quorum of a system in which the last member still accepts writes."""
    return WriteQuorum(1)


def redis_writers(settings: str) -> int:
    """Return the number of Redis servers without which the primary refuses writes, including itself.

    Source: Redis documentation, "Replication".
    """
    if "0" in _values(settings, "min.(?:replicas|slaves).max.lag"):  # which switches the check off
        return 1
    return 1 + max(map(int, _values(settings, "min.(?:replicas|slaves).to.write")), default=0)


def redis_sentinel(settings: str, members: int) -> WriteQuorum:
    """Return what Redis needs for writes, and at least a majority if the Sentinels run in the same pods."""
    runs_sentinel = re.search(r"(redis|valkey)-sentinel(?![\w.:-])|--sentinel\b|sentinel\.conf", settings)
    return WriteQuorum(max(redis_writers(settings), members // 2 + 1 if runs_sentinel else 1))


def redis_cluster(settings: str, members: int) -> WriteQuorum:
    """Return all members if some shard has no replica to spare, and otherwise a majority.

    The whole cluster stops when a hash slot is not served.

    Source: Redis documentation, "Scale with Redis Cluster".
    """
    if members < 2 * MIN_REDIS_SHARDS or "0" in _values(settings, "cluster.replicas"):
        return WriteQuorum(members)
    writers = redis_writers(settings)
    if members < (writers + 1) * MIN_REDIS_SHARDS:  # some shard has no replica to spare
        return WriteQuorum(members)
    doubt = "the number of shards is not visible, so one may have no replica to spare" if writers > 1 else ""
    return WriteQuorum(members // 2 + 1, doubt, members)


def elasticsearch(settings: str, members: int) -> WriteQuorum:
    """Return a majority, unless the nodes are not eligible as master.

    Source: Elastic documentation, "Node roles".
    """
    roles = "".join(_values(settings, "node.roles", r"[\w,\[\]\"' ]*"))
    has_no_role = re.search(r"(?im)node[._]roles(=|: *\[ *\])$", settings)
    has_other_roles = has_no_role or (re.search(r"data|ingest", roles) and not re.search(r"master|manager", roles))
    return WriteQuorum(1 if has_other_roles or _values(settings, "node.master", "false") else members // 2 + 1)


def kafka_brokers(brokers: int, spare_replicas: int, *, rack_aware: bool) -> int:
    """Return how many brokers must run so that no partition loses more than its `spare_replicas`."""
    brokers_per_replica = ceil(brokers / ASSUMED_RACKS) if rack_aware else 1
    return max(1, brokers - max(0, spare_replicas) * brokers_per_replica)


def kafka(settings: str, members: int) -> WriteQuorum:
    """Return the brokers that keep `min.insync.replicas` of each partition, and a majority of KRaft controllers.

    Only the topic of consumer offsets is certain to follow the brokers' settings. The default replication factor, and
    the lower of two contradicting values, only raise a doubt.

    Source: Apache Kafka documentation, "Broker Configs" and "KRaft".
    """
    roles = "".join(_values(settings, "process.roles", r"[a-z, ]*")).lower()
    voters = members // 2 + 1 if "controller" in roles else 1
    if "controller" in roles and "broker" not in roles:
        return WriteQuorum(voters)
    default_factors = _values(settings, "default.replication.factor")
    offsets_factors = _values(settings, "offsets.topic.replication.factor")
    in_sync = [int(value) for value in _values(settings, "min.insync.replicas")] or [1]
    rack_aware = bool(_values(settings, "broker.rack", r"\S"))
    most_copies = min(members, max(map(int, offsets_factors), default=members))
    required = max(voters, kafka_brokers(members, most_copies - min(in_sync), rack_aware=rack_aware))
    if not default_factors:
        doubt = "no default.replication.factor is visible, so a topic may have only one copy"
        return WriteQuorum(required, doubt, members)
    fewest_copies = min(members, *map(int, default_factors + offsets_factors))
    at_most = kafka_brokers(members, fewest_copies - max(in_sync), rack_aware=rack_aware)
    return WriteQuorum(required, TOPIC_DOUBT if at_most > required else "", at_most)


RULES: Mapping[str, Callable[[str, int], WriteQuorum]] = {
    rule.__name__: rule for rule in (majority, any_member, patroni, redis_sentinel, redis_cluster, elasticsearch, kafka)
}
"""The rules that a product's file can name."""
