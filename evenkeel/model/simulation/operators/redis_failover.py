"""Spotahome's RedisFailover: a primary with replicas, and Sentinels in pods of their own.

Clients either ask the Sentinels (rfs-NAME), or use a Service that follows the role label (rfrm-NAME). If the Sentinels
have no quorum, the operator promotes a replica itself.

Source: the README and the defaults of spotahome/redis-operator.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from evenkeel.kube import unstructured
from evenkeel.kube.node_matching import HOSTNAME_LABEL
from evenkeel.kube.objects.base import CustomResource
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.model.simulation import operands
from evenkeel.model.simulation.adapters import Operator, ResourceKind
from evenkeel.model.simulation.controllers.statefulset import StatefulSetController
from evenkeel.model.simulation.elections import LeaderElection
from evenkeel.model.simulation.leader_labels import LeaderLabel
from evenkeel.model.simulation.model import Owner
from evenkeel.model.simulation.operands import Manifest, Operands
from evenkeel.model.software import write_quorums
from evenkeel.model.software.catalogue import ELECTIONS

ROLE_LABEL = "redisfailovers-role"
DEFAULT_REPLICAS = 3
DEFAULT_DOWN_AFTER_S = 5.0
RESYNC_S = 30.0
"""The longest time until the operator moves the role label to a new primary."""


class RedisFailover(StatefulSetController):
    """Manages the Redis servers of a RedisFailover."""

    def election(self, owner: Owner) -> LeaderElection | None:
        if owner.replicas < 2:
            return None
        match = re.search(r"down-after-milliseconds\s+(\d{1,9})", _custom_config(owner, "sentinel"))
        timeout_s = int(match[1]) / 1000 if match else DEFAULT_DOWN_AFTER_S
        required = min(owner.replicas, write_quorums.redis_writers(_custom_config(owner, "redis")))
        return LeaderElection(ELECTIONS["redis"], timeout_s, owner.replicas, required, rerouting_s=RESYNC_S)

    def needs(self, owner: Owner, other: Owner) -> bool:
        return (operands.component(owner), operands.component(other)) == ("sentinel", "redis")


def _custom_config(owner: Owner, component: str) -> str:
    return "\n".join(unstructured.texts(owner.resource_spec, f"{component}.customConfig"))


def _labels(failover: CustomResource, component: str) -> dict[str, str]:
    return {
        "app.kubernetes.io/name": failover.name,
        "app.kubernetes.io/part-of": "redis-failover",
        operands.COMPONENT_LABEL: component,
    }


def _replicas(failover: CustomResource, component: str) -> int:
    return operands.count(failover.spec, f"{component}.replicas", 0) or DEFAULT_REPLICAS


def _template(failover: CustomResource, component: str, port: int) -> Manifest:
    section = unstructured.mapping(failover.spec, component)
    labels = _labels(failover, component)
    term = {"labelSelector": {"matchLabels": labels}, "topologyKey": HOSTNAME_LABEL}
    preferred = {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 100, "podAffinityTerm": term}]}
    container = {"name": component, "resources": section.get("resources") or {}}
    settings = {"affinity": {"podAntiAffinity": preferred}} | section
    return operands.pod_template(failover.labels | labels, settings, container, port)


def _prefixed(prefix: str, operand: Manifest) -> Manifest:
    return operand | {"metadata": operand["metadata"] | {"name": f"{prefix}-{operand['metadata']['name']}"}}


def _describe(failover: CustomResource, snapshot: Snapshot) -> Iterator[Manifest]:
    if failover.spec.get("bootstrapNode"):
        raise Unreadable(f"{failover.reference} follows a primary elsewhere")
    replicas = _replicas(failover, "redis")
    claim = unstructured.mapping(failover.spec, "redis.storage.persistentVolumeClaim.spec") or None
    yield _prefixed("rfr", operands.members(failover, replicas, _template(failover, "redis", 6379), claim))
    for prefix, role in {"rfrm": "master", "rfrs": "slave"}.items():
        yield _prefixed(prefix, operands.service(failover, "", _labels(failover, "redis") | {ROLE_LABEL: role}, 6379))

    sentinels = {"replicas": _replicas(failover, "sentinel"), "template": _template(failover, "sentinel", 26379)}
    yield _prefixed("rfs", operands.manifest(failover, "apps/v1", "Deployment", sentinels))
    yield _prefixed("rfs", operands.service(failover, "", _labels(failover, "sentinel"), 26379))

    min_available = 2 if replicas > 2 else 1  # the operator derives both budgets from the number of Redis servers
    for prefix, component in {"rfr": "redis", "rfs": "sentinel"}.items():
        if unstructured.text(failover.spec, f"{component}.disablePodDisruptionBudget") != "true":
            yield _prefixed(prefix, operands.budget(failover, "", _labels(failover, component), min_available))


def _role_labels(_name: str, ordinal: int) -> dict[str, str]:
    return {ROLE_LABEL: "slave" if ordinal else "master"}


_FAILOVER = ResourceKind(
    "databases.spotahome.com",
    "RedisFailover",
    RedisFailover(),
    Operands(_describe, pod_labels=_role_labels),
    service_names=("rfs-{}", "rfrm-{}", "rfrs-{}"),
)
OPERATOR = Operator("Spotahome Redis Operator", [_FAILOVER], LeaderLabel("redisfailovers-role", ("master",)))
