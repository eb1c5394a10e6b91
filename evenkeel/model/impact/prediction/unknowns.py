"""Lists what a prediction could not read or does not model. Each entry rules out the verdict `pass`."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence

from evenkeel.base.confidentiality import redact
from evenkeel.base.result.matrix import Scenario
from evenkeel.base.wording import join_truncated
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.control_plane import ETCD
from evenkeel.model.impact.prediction.targets import ALL_POOLS
from evenkeel.model.scheduling.state import NodeInfo
from evenkeel.model.simulation.builders.pods import NODE_BOUND_KINDS
from evenkeel.model.simulation.model import Cluster, SimulatedPod
from evenkeel.model.simulation.registry import controller_for
from evenkeel.model.simulation.timeline import Timeline
from evenkeel.model.simulation.upgrades import pools

MAX_OVERDUE_S = 60.0  # a pod counts as stuck if it still exists this long after its grace period


def unread_objects(scenario: Scenario, cluster: Cluster, snapshot: Snapshot) -> Iterator[str]:
    """Yield a sentence for each part of the cluster that matters to the scenario and was not read."""
    if snapshot.namespace:
        yield (
            f"only namespace {snapshot.namespace} was read: other pods on the nodes, free capacity, DNS and the "
            "control plane are not known"
        )
    elif cluster.unknown_admission:
        yield f"replacement pods may be refused or find no node: {cluster.unknown_admission}"
    if scenario.traits.maintenance and cluster.unknown_budgets:
        yield f"PodDisruptionBudgets may block the drain: {cluster.unknown_budgets}"
    for problem in snapshot.problems:
        yield redact.text(str(problem))


def hidden_control_plane(scenario: Scenario, nodes: Sequence[NodeInfo], cluster: Cluster) -> Iterator[str]:
    """Yield a sentence if the failure may hit a control plane whose components are not visible."""
    may_be_hit = scenario is Scenario.ZONE or any(node.node.control_plane for node in nodes)
    if may_be_hit and not scenario.traits.maintenance and not cluster.control_plane:
        yield "the control plane is not visible and may fail too; if a provider runs it, use --profile managed"
    external = [host for host in cluster.control_plane.get(ETCD, ()) if host not in cluster.state.nodes]
    if scenario is Scenario.ZONE and external:
        yield f"etcd runs outside the cluster, at {', '.join(external)}, and may lose its quorum with this zone"


def unmodelled_workloads(timeline: Timeline, pods: Iterable[SimulatedPod]) -> Iterator[str]:
    """Yield a sentence for each displaced workload whose replacement is not modelled, with or without a Service.

    `pods` are those on the disrupted nodes.
    """
    displaced = [pod for pod in pods if controller_for(pod.owner).evictable]
    displaced += [move.pod for move in timeline.moves]
    for owner in dict.fromkeys(pod.owner for pod in displaced):
        if reason := timeline.unknown_operators.get(owner):
            yield f"{owner.reference}: {reason}"
        elif owner.unmodelled:
            yield f"{owner.reference}: {owner.unmodelled}"


def nodes_left_out(upgraded: Collection[str], cluster: Cluster) -> Iterator[str]:
    """Yield a sentence for each upgraded pool that has nodes which are not Ready, as they may hold up the upgrade."""
    for pool, names in pools.unready_nodes(cluster).items():
        if pool in upgraded or ALL_POOLS in upgraded:
            yield f"node pool {pool} has nodes that are not Ready, and may hold up the upgrade: {join_truncated(names)}"


def stuck_pods(nodes: Collection[str], snapshot: Snapshot) -> Iterator[str]:
    """Yield a sentence if pods on the nodes are terminating and may never end. A drain waits for them."""
    names = [
        "/".join(pod.key)
        for pod in snapshot.list_objects(Pod)
        if (overdue_s := snapshot.age_s(pod.metadata.deletion_timestamp)) is not None
        and (pod.metadata.finalizers or overdue_s > MAX_OVERDUE_S)
        and pod.spec.node_name in nodes
        and not (pod.controller and pod.controller.kind in NODE_BOUND_KINDS)
    ]
    if names:
        yield (
            f"a drain waits for pods that may be stuck in Terminating: {join_truncated(sorted(names))}; "
            "check their finalizers and their nodes first"
        )
