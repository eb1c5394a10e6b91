"""Decides whether the nodes that a fault hit are back, were replaced, or are missing.

A cloud does not repair a node: its node group terminates the instance and starts another. A cluster in which every
remaining Node is Ready has therefore not necessarily recovered.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from dataclasses import dataclass, field

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.result import FAIL, PASS, Check
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.objects.cluster import Node

CHECK_NAME = "node-replacement"

# Providers name the label alike: eks.amazonaws.com/nodegroup, cloud.google.com/gke-nodepool, karpenter.sh/nodepool,
# kubernetes.azure.com/agentpool, kops.k8s.io/instancegroup. The role `worker` is left out: it is often added by hand.
_POOL_LABEL = re.compile(
    r"(pool|(node|instance|scaling)-?group|provisioner)(-name|-id)?$"
    r"|^node-role\.kubernetes\.io/(?!(worker|master|control-plane)$)"
    r"|^kubernetes\.io/os$"
)


def same_pool(node: Node, other: Node) -> bool:
    return node.role == other.role and _pool_labels(node) == _pool_labels(other)


def _pool_labels(node: Node) -> dict[str, str]:
    return {key: value for key, value in node.labels.items() if _POOL_LABEL.search(key)}


def _same_machine(node: Node, other: Node) -> bool:
    if node.spec.provider_id and other.spec.provider_id:
        return node.spec.provider_id == other.spec.provider_id
    return node.name == other.name


def _boot(node: Node) -> tuple[str, str]:
    """Return a value that changes when the Node object is recreated or its machine reboots."""
    return node.metadata.uid, node.status.node_info.boot_id


def _taints(node: Node) -> set[tuple[str, str]]:
    return {(taint.key, taint.value) for taint in node.spec.taints or () if taint.effect != "PreferNoSchedule"}


def _can_replace(new: Node, old: Node) -> bool:
    in_service = new.ready and not new.spec.unschedulable and not new.metadata.deletion_timestamp
    return in_service and same_pool(new, old) and _taints(new) <= _taints(old)


def lost_nodes(
    before: Sequence[Node], now: Sequence[Node], victims: Collection[str], terminated: Collection[str] = ()
) -> list[tuple[Node, Node | None]]:
    """Return each of the `victims` whose machine has left the cluster, with its replacement or None.

    A replacement is a Ready node of the same pool that was not in `before`, and it replaces only one node.
    `terminated` names the victims whose instances are known to be gone: their Nodes can still look Ready.
    """

    def is_original(node: Node, old: Node) -> bool:
        # A managed instance group of Google Cloud recreates an instance with the same provider id.
        recreated = old.name in terminated and _boot(node) != _boot(old)
        return _same_machine(node, old) and not recreated

    def is_lost(old: Node) -> bool:
        remaining = (node for node in now if not node.metadata.deletion_timestamp)
        return old.name in terminated or not any(is_original(node, old) for node in remaining)

    names = {node.name for node in before}
    joined = [node for node in now if not any(is_original(node, old) for old in before)]
    lost = []
    for old in before:
        if old.name not in victims or not is_lost(old):
            continue
        # A new machine under an old name replaces the node of that name and no other.
        candidates = [node for node in joined if node.name == old.name]
        candidates += [node for node in joined if node.name not in names]
        replacement = next((node for node in candidates if _can_replace(node, old)), None)
        if replacement is not None:
            joined.remove(replacement)
        lost.append((old, replacement))
    return lost


@dataclass
class VictimNodes:
    """Follows the nodes that one fault hit. Without `victims` it reads nothing."""

    before: Sequence[Node] = ()  # all nodes, just before the injection
    victims: Sequence[str] = ()
    must_return: bool = True  # False after a drain: an autoscaler is right to remove an empty node
    lost: list[tuple[Node, Node | None]] = field(default_factory=list)  # as of the last poll
    _terminated: list[str] | None = None

    def poll(self, context: ExperimentContext) -> list[str]:
        if not self.victims:
            return []
        try:
            if self._terminated is None and self.must_return:
                self._terminated = [name for name in self.victims if context.cluster.is_terminated(name)]
            self.lost = lost_nodes(self.before, context.nodes(), self.victims, self._terminated or ())
        except ClusterError as error:
            return [str(error)]
        return [check.message for check in self.checks() if check.verdict == FAIL]

    def checks(self) -> list[Check]:
        return [self._check(old, new) for old, new in self.lost]

    def _check(self, old: Node, new: Node | None) -> Check:
        if new is not None:
            verdict = PASS
            outcome = f"was replaced by {_describe(new)}, which is Ready"
        elif self.must_return:
            verdict = FAIL
            outcome = "is gone, and no Ready node of its role and pool has replaced it"
        else:
            verdict = PASS
            outcome = "was removed from the cluster and not replaced"
        return Check(name=CHECK_NAME, subject=old.name, verdict=verdict, message=f"node {_describe(old)} {outcome}")


def _describe(node: Node) -> str:
    instance = node.spec.provider_id.rpartition("/")[2]
    return node.name if instance in ("", node.name) else f"{node.name} (instance {instance})"
