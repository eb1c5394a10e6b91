"""The node pools of Azure Kubernetes Service. A drain that outlasts its timeout stops the upgrade.

Source: AKS documentation, "Configure rolling upgrades for AKS node pools".
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from evenkeel.kube import unstructured
from evenkeel.model.simulation.cloud import is_spot
from evenkeel.model.simulation.model import Cluster
from evenkeel.model.simulation.node_templates import AKS_NODE_POOL
from evenkeel.model.simulation.timeline import AtDeadline, Deadline
from evenkeel.model.simulation.upgrades.strategy import Caveat, Pool, Provider, Strategy
from evenkeel.model.simulation.upgrades.surge import Surge

SOURCE = 'AKS documentation, "Configure rolling upgrades"'


def _strategy(pool: Pool, _: Cluster) -> Strategy:
    if any(map(is_spot, pool.nodes)):
        return _spot_strategy(pool)
    settings = pool.settings
    unavailable = pool.count(settings.max_unavailable or 0)
    surge = pool.count_of(settings.max_surge, 0 if unavailable else "10%", "max_surge")
    surge = surge if surge or unavailable else 1
    timeout_s = pool.setting(settings.drain_timeout_s, 1800, "drain_timeout_s")
    return Surge(
        pool=pool.name,
        name="AKS",
        nodes=pool.nodes,
        parallel=surge + unavailable,
        surge=surge,
        unavailable=unavailable,
        soak_s=settings.soak_s or 0,
        deadline=Deadline("AKS", timeout_s, AtDeadline.DELETE if settings.force else AtDeadline.GIVE_UP),
        node_start_s=settings.node_start_s,
        assumed=pool.assumed(SOURCE),
    )


def _spot_strategy(pool: Pool) -> Strategy:
    """A Spot pool gets no surge nodes and no drain. Source: AKS documentation, "Add an Azure Spot node pool"."""
    text = (
        f"AKS upgrades the Spot pool {pool.name} without a drain, so no budget holds; see `--spot` for the worst case"
    )
    return Surge(
        pool=pool.name,
        name="AKS",
        nodes=pool.nodes,
        surge=0,
        unavailable=1,
        deadline=Deadline("AKS", 0, AtDeadline.DELETE),
        node_start_s=pool.settings.node_start_s,
        caveats=(Caveat(text, frozenset(pod.owner for pod in pool.evictable_pods)),),
    )


def _read_description(document: Mapping[str, Any]) -> tuple[str, Mapping[str, Any]] | None:
    """Read the output of `az aks nodepool show`, which has null for a default."""
    if "vmSize" not in document or not (name := unstructured.text(document, "name")):
        return None
    if document.get("provisioningState") == "Failed":
        raise ValueError(f"the last operation on node pool {name} has failed; repair it before an upgrade")
    if document.get("upgradeStrategy") not in (None, "Rolling"):
        raise ValueError(f"node pool {name} is not upgraded by Rolling, and other AKS strategies are not modelled")
    upgrade = unstructured.mapping(document, "upgradeSettings")
    timeout, soak = (unstructured.integer(upgrade, f"{key}InMinutes") for key in ("drainTimeout", "nodeSoakDuration"))
    return name, {
        "max_surge": upgrade.get("maxSurge") or None,
        "max_unavailable": upgrade.get("maxUnavailable") or None,
        "drain_timeout_s": 60 * timeout or None,
        "soak_s": 60 * soak,
        "labels": unstructured.mapping(document, "nodeLabels"),
        "taints": unstructured.texts(document, "nodeTaints") or None,
    }


PROVIDER = Provider(
    rank=30,
    pool_of=lambda node: node.labels.get(AKS_NODE_POOL),
    strategy=_strategy,
    settings=(
        *("strategy: surge", "max_surge", "max_unavailable", "drain_timeout_s", "force", "soak_s"),
        *("labels", "taints", "node_start_s"),
    ),
    read_description=_read_description,
)
