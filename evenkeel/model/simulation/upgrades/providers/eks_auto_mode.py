"""The node pools of EKS Auto Mode, which is Karpenter with other defaults. No node lives longer than 21 days.

Source: Amazon EKS documentation, "Create a Node Pool for EKS Auto Mode".
"""

from __future__ import annotations

from functools import partial

from evenkeel.model.scheduling.state import NodeInfo
from evenkeel.model.simulation.cloud import KARPENTER_NODE_POOL
from evenkeel.model.simulation.upgrades.providers import karpenter
from evenkeel.model.simulation.upgrades.strategy import Provider

AUTO_MODE = karpenter.Distribution(
    "EKS Auto Mode", 'EKS documentation, "Create a Node Pool"', termination_grace_period="24h", always_expires=True
)


def _pool_of(node: NodeInfo) -> str | None:
    return node.labels.get(KARPENTER_NODE_POOL) if node.labels.get("eks.amazonaws.com/compute-type") == "auto" else None


PROVIDER = Provider(rank=10, pool_of=_pool_of, strategy=partial(karpenter.strategy, distribution=AUTO_MODE))
