"""Capacity: the other nodes can take the pods of a failed node, and no tenant can use up that reserve."""

from __future__ import annotations

from evenkeel.audit.fixtures import Expect, Profile, Snapshot, Workloads, control
from evenkeel.kube.objects.cluster import ConfigMap, Node
from evenkeel.kube.objects.operations import KarpenterNodePool
from evenkeel.kube.objects.policy import LimitRange, ResourceQuota
from evenkeel.kube.snapshot.namespace_coverage import NO_NAMESPACE
from evenkeel.model.simulation.builders.model import build_model
from evenkeel.model.simulation.capacity import unschedulable_pods


@control(
    "SYS-21",
    "The pods of any one node fit on the others",
    severity="high",
    needs_nodes=True,
    live=True,
    reason="The pods of a failed node are replaced only if other nodes have free capacity for them: otherwise they "
    "stay Pending.",
    remedy="Add a node, lower requests that are higher than the real use, or relax node selectors and anti-affinity.",
)
def test_pods_of_any_node_fit_on_the_others(snapshot: Snapshot, profile: Profile, expect: Expect) -> None:
    """For each node that accepts pods, its pods are scheduled on the other nodes, largest requests first, with the
    scheduler's filters and without preemption. Pods that cannot move are left out: static and DaemonSet pods, and those
    with a local volume. If some pods are left over, a better packing may still exist.
    """
    snapshot.require_cluster()  # pods of every namespace take capacity
    nodes = [node for node in snapshot.list_objects(Node) if node.ready and not node.spec.unschedulable]
    cluster = build_model(snapshot, profile).cluster
    for node in nodes:
        unschedulable = [
            pod.qualified_name for pod in unschedulable_pods(cluster.state, cluster.state.nodes[node.name])
        ]
        examples = ", ".join(unschedulable[:5]) + (
            f" and {len(unschedulable) - 5} more" if len(unschedulable) > 5 else ""
        )
        message = f"if this node fails, {len(unschedulable)} of its pods fit on no other node: {examples}"
        expect(node, not unschedulable, message, path="pods", value=unschedulable)


@control(
    "SYS-35",
    "Nodes can be added on demand",
    severity="low",
    advice=True,
    live=True,
    reason="When a workload scales out beyond the nodes there are, its pods stay Pending until someone adds a node by "
    "hand.",
    remedy="Run Cluster Autoscaler or Karpenter, turn on the provider's node-pool autoscaling, or waive this control "
    "if the number of machines is fixed.",
)
def test_node_autoscaler_is_installed(
    workloads: Workloads, snapshot: Snapshot, profile: Profile, expect: Expect
) -> None:
    """The cluster must have a running Deployment named cluster-autoscaler, its status ConfigMap, or a Karpenter
    NodePool. The provider of a managed control plane may add nodes without any of these. In that case the result is
    unknown, unless the policy has a statement about it.
    """
    running = any(
        "cluster-autoscaler" in workload.name and workload.effective_replicas > 0
        for workload in workloads.in_all_namespaces()
    )
    status_config_map = snapshot.get_object(ConfigMap, "kube-system", "cluster-autoscaler-status")
    has_autoscaler = running or status_config_map or snapshot.list_objects(KarpenterNodePool)
    statement = profile.statements.get("SYS-35")
    missing = "neither Cluster Autoscaler nor Karpenter is installed"
    if not has_autoscaler and (statement or profile.control_plane == "hidden"):
        expect.attested("cluster", statement, f"{missing}, but the provider may add nodes by itself")
    else:
        expect("cluster", has_autoscaler, missing, path="nodes")


@control(
    "SYS-38",
    "Tenants are isolated: every namespace has a quota and limits",
    severity="medium",
    advice=True,
    reason="A namespace without a quota can use up the resources that other namespaces need to replace failed pods.",
    remedy="Give each namespace a ResourceQuota and a LimitRange; where the policy asks for pools, a nodeSelector "
    "or required node affinity, with a taint on the pool.",
)
def test_namespaces_have_quota_and_limit_range(
    workloads: Workloads, snapshot: Snapshot, profile: Profile, expect: Expect
) -> None:
    """Each namespace in scope that has a workload must have a ResourceQuota and a LimitRange, except the system
    namespaces (`scope.system`). If the policy sets `tenants_have_node_pools`, each workload except DaemonSets must
    also have a nodeSelector or a required node affinity. For manifests without a namespace, a missing object is
    only advice, because the target namespace may have it.
    """
    tenants = workloads.in_tenant_namespaces()
    # A workload is `unplaced` if its manifest names no namespace, so that it may be applied to any.
    explicit_namespaces = {workload.namespace for workload in tenants if not workload.unplaced}
    for namespace in sorted({workload.namespace for workload in tenants}):
        missing_kinds = []
        for kind in (ResourceQuota, LimitRange):
            objects = snapshot.list_in_namespace(kind, namespace)
            name = kind.__name__
            if namespace in explicit_namespaces or objects:
                expect(f"Namespace {namespace}", objects, f"has no {name}", path=name)
            else:
                missing_kinds.append(name)
        if missing_kinds:
            missing = " or ".join(missing_kinds)
            message = f"have no {missing}; check that the namespace that they are applied to has its own"
            expect(NO_NAMESPACE, False, message, minor=True)
    if not profile.tenants_have_node_pools:
        return
    for workload in tenants:
        if workload.kind != "DaemonSet":
            affinity = workload.spec.affinity.node_affinity
            is_pinned = workload.spec.node_selector or (affinity is not None and affinity.required is not None)
            path = f"{workload.spec_path}.nodeSelector"
            expect(workload, is_pinned, "has neither a nodeSelector nor a required node affinity", path=path)
