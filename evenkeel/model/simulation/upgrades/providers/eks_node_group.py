"""The managed node groups of Amazon EKS. A drain of over 15 minutes fails the update, unless that is forced.

Source: Amazon EKS documentation, "Understand each phase of node updates".
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from evenkeel.base.wording import join_truncated
from evenkeel.kube import unstructured
from evenkeel.kube.node_matching import CORDON_TAINT, tolerates
from evenkeel.model.simulation.model import Cluster
from evenkeel.model.simulation.timeline import AtDeadline, Deadline
from evenkeel.model.simulation.upgrades.strategy import Caveat, Pool, Provider, Strategy, described_taints, owner_names
from evenkeel.model.simulation.upgrades.surge import Surge

SOURCE = 'EKS documentation, "Understand each phase of node updates"'
DRAIN_TIMEOUT_S = 900.0
DEREGISTRATION_S = 60.0  # between the drain and the termination of a node
MAX_PARALLEL = 100
NEW_NODES_PER_ZONE = 2


def _strategy(pool: Pool, _: Cluster) -> Strategy:
    settings = pool.settings
    parallel = min(MAX_PARALLEL, max(1, pool.count_of(settings.max_unavailable, 1, "max_unavailable")))
    is_forced = pool.setting(settings.force, False, "force")
    is_minimal = settings.strategy == "minimal"  # it terminates old nodes before it launches new ones
    zones = {node.zone for node in pool.nodes}
    return Surge(
        pool=pool.name,
        name="EKS",
        nodes=pool.nodes,
        parallel=parallel,
        surge=0 if is_minimal else max(parallel, NEW_NODES_PER_ZONE * len(zones)),
        unavailable=parallel if is_minimal else 0,
        soak_s=DEREGISTRATION_S,
        cordons_all=not is_minimal,
        deadline=Deadline("EKS", DRAIN_TIMEOUT_S, AtDeadline.DELETE if is_forced else AtDeadline.GIVE_UP),
        node_start_s=settings.node_start_s,
        assumed=pool.assumed(SOURCE),
        caveats=() if is_forced else _returning_pods(pool),
    )


def _returning_pods(pool: Pool) -> tuple[Caveat, ...]:
    """Return a caveat if pods tolerate a cordon. They may return to their drained node, and then the update fails."""
    owners = frozenset(pod.owner for pod in pool.evictable_pods if tolerates(pod.info.spec.tolerations, CORDON_TAINT))
    text = f"{owner_names(owners)} tolerates a cordon, and EKS fails the update if a pod returns to its drained node"
    return (Caveat(text, owners),) if owners else ()


def _read_description(document: Mapping[str, Any]) -> tuple[str, Mapping[str, Any]] | None:
    """Read the output of `aws eks describe-nodegroup`."""
    if not (name := unstructured.text(document, "nodegroup.nodegroupName")):
        return None
    if issues := [
        unstructured.text(issue, "code") for issue in unstructured.mappings(document, "nodegroup.health.issues")
    ]:
        raise ValueError(f"node group {name} has health issues ({join_truncated(issues)}); repair it before an update")
    update = unstructured.mapping(document, "nodegroup.updateConfig")
    percentage = update.get("maxUnavailablePercentage")
    return name, {
        "max_unavailable": f"{percentage}%" if percentage else update.get("maxUnavailable"),
        "strategy": "minimal" if update.get("updateStrategy") == "MINIMAL" else "surge",
        "labels": unstructured.mapping(document, "nodegroup.labels"),
        "taints": described_taints(document, "nodegroup.taints"),
    }


PROVIDER = Provider(
    rank=30,
    pool_of=lambda node: node.labels.get("eks.amazonaws.com/nodegroup"),
    strategy=_strategy,
    settings=("strategy: surge", "strategy: minimal", "max_unavailable", "force", "labels", "taints", "node_start_s"),
    read_description=_read_description,
)
