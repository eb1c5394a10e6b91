"""The node groups of Cluster Autoscaler, and how far each can still grow."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import NamedTuple

from evenkeel.model.scheduling.state import NodeInfo

STATUS_CONFIG_MAP = ("kube-system", "cluster-autoscaler-status")
POOL_LABELS = (
    "eks.amazonaws.com/nodegroup",
    "alpha.eksctl.io/nodegroup-name",
    "cloud.google.com/gke-nodepool",
    "kubernetes.azure.com/agentpool",
    "kops.k8s.io/instancegroup",
)
"""The node labels whose value is part of the name of the node's group."""
_GROUP_NAME = re.compile(r"^[ -]*[Nn]ame: +(\S+)", re.MULTILINE)
_TARGET_SIZE = re.compile(r"cloudProviderTarget[=:] ?(\d{1,9})")
_MAX_SIZE = re.compile(r"maxSize[=:] ?(\d{1,9})")


class NodeGroup(NamedTuple):
    """A node group, with the number of nodes that it is below its maximum size."""

    name: str
    headroom: int


def parse_status(status: str) -> list[NodeGroup]:
    """Return the groups in Cluster Autoscaler's status, which is YAML or, in older versions, plain text."""
    parts = _GROUP_NAME.split(status)
    groups = []
    for name, details in zip(parts[1::2], parts[2::2], strict=True):
        target = _TARGET_SIZE.search(details)
        maximum = _MAX_SIZE.search(details)
        if target and maximum:
            groups.append(NodeGroup(name, max(0, int(maximum[1]) - int(target[1]))))
    return groups


def possible_groups(node: NodeInfo, groups: Sequence[NodeGroup]) -> Sequence[NodeGroup]:
    """Return the groups that the node may belong to: those named after its pool, or else all."""
    pools = [node.labels[label] for label in POOL_LABELS if node.labels.get(label)]
    return [group for group in groups if any(pool in group.name for pool in pools)] or groups
