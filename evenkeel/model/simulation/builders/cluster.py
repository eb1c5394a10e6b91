"""Assembles the cluster that a simulation starts from.

A backend is the set of pods behind the same Services. An owner is the top-level object that manages some pods. Its
`unmodelled` field says what the simulation does not understand about them.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress

from evenkeel.base.profile import Profile
from evenkeel.base.result.reasons import Reason, ReasonCode
from evenkeel.kube import selectors, unstructured
from evenkeel.kube.matching import LabelIndex
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.cluster import ConfigMap, Namespace, Node, Taint
from evenkeel.kube.objects.extension import MutatingWebhookConfiguration, ValidatingWebhookConfiguration, Webhook
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.operations import KarpenterNodeClaim, KarpenterNodePool
from evenkeel.kube.objects.pod import Pod, Requirement
from evenkeel.kube.objects.policy import LimitRange, PodDisruptionBudget, PriorityClass, ResourceQuota, RuntimeClass
from evenkeel.kube.objects.storage import CSINode, PersistentVolume, PersistentVolumeClaim
from evenkeel.kube.objects.workload import ReplicaSet
from evenkeel.kube.snapshot.snapshot import NotApplicable, Snapshot, Unreadable
from evenkeel.kube.snapshot.views import control_plane
from evenkeel.kube.snapshot.views.services import Services
from evenkeel.model.dependencies.graph import build_graph
from evenkeel.model.scheduling import scheduler
from evenkeel.model.scheduling.pods import PodInfo, ResourceList, parse_resources
from evenkeel.model.scheduling.state import ClusterState, NodeInfo
from evenkeel.model.simulation.builders import synthetic
from evenkeel.model.simulation.builders.backends import build_backends
from evenkeel.model.simulation.builders.budgets import attach_budgets
from evenkeel.model.simulation.builders.dependencies import link_backends
from evenkeel.model.simulation.builders.loads import attach_loads
from evenkeel.model.simulation.builders.pods import PodFactory, live_owners
from evenkeel.model.simulation.builders.reading import list_if_readable, why_unreadable
from evenkeel.model.simulation.cloud import KARPENTER_CAPACITY_TYPE, KARPENTER_NODE_POOL, pool_usage
from evenkeel.model.simulation.model import AdmissionWebhook, Autoscaler, Backend, Cluster, Owner, SimulatedPod
from evenkeel.model.simulation.node_groups import STATUS_CONFIG_MAP, parse_status
from evenkeel.model.simulation.quotas import REPLICA_SET_COUNT, Quota
from evenkeel.model.simulation.timings import read_timings

WEBHOOK_KINDS = (MutatingWebhookConfiguration, ValidatingWebhookConfiguration)
ADMISSION_KINDS = (
    ResourceQuota,
    PriorityClass,
    PersistentVolumeClaim,
    PersistentVolume,
    *WEBHOOK_KINDS,
    LimitRange,
    Namespace,
)
"""The kinds that decide whether a new pod is admitted and can be scheduled."""
_REQUESTS = {
    "pods": [("CREATE", "", "pods"), ("CREATE", "", "pods/binding")],
    "pods/eviction": [("CREATE", "", "pods/eviction")],
    "rollout": [("DELETE", "", "pods"), ("CREATE", "apps", "replicasets"), ("UPDATE", "apps", "deployments")],
}
"""The API requests (operation, group, resource) that a new pod, an eviction and the start of a rollout need."""
SPARE_NODES = 8
"""How many nodes are made up, beside those that the pods name, if the nodes cannot be read."""
MIN_PODS_OF_ONLY_NODE = 3
"""If a dump without nodes has this many pods and all are on one node, the cluster probably has no other."""
NOT_READY_TAINT = Taint(key="node.kubernetes.io/not-ready", effect="NoSchedule")


def build_clusters(snapshot: Snapshot, profile: Profile) -> list[Cluster]:
    """Return the cluster of a live or saved snapshot, or one cluster for each placement of manifests, worst first.

    Raises:
        Unreadable: The pods, workloads or Services could not be read.
    """
    factory = PodFactory(snapshot, profile)
    if snapshot.live:
        return [_assemble(snapshot, profile, *read_placement(factory))]
    return [
        _assemble(snapshot, profile, *synthetic.place_manifests(factory, arrangement))
        for arrangement in synthetic.Arrangement
    ]


def read_placement(factory: PodFactory) -> tuple[ClusterState, list[Owner]]:
    """Return the nodes of a cluster with their pods, and the pods' owners. Nodes that were not read are made up.

    Raises:
        Unreadable: The pods or workloads could not be read.
    """
    snapshot = factory.snapshot
    pods = [pod for pod in snapshot.list_objects(Pod) if pod.spec.node_name and not pod.finished]
    nodes = {node.name: NodeInfo(node) for node in list_if_readable(snapshot, Node)}
    for node in nodes.values():
        if not node.node.ready:  # the node lifecycle controller may not have tainted it yet
            node.taints.append(NOT_READY_TAINT)
    for csi_node in list_if_readable(snapshot, CSINode):
        if csi_node.name in nodes:
            nodes[csi_node.name].volume_limits = csi_node.volume_limits
    missing = {pod.spec.node_name for pod in pods} - nodes.keys()
    if missing and not nodes:  # no node was read, so make up those that the pods name, and spare ones to move to
        is_one_node = snapshot.source == "dump" and len(missing) == 1 and len(pods) >= MIN_PODS_OF_ONLY_NODE
        spares = [] if is_one_node else [f"another-node-{number}" for number in range(1, SPARE_NODES + 1)]
        keys = synthetic.topology_keys(pod.spec for pod in pods)
        nodes = {name: synthetic.synthetic_node(name, name, keys) for name in (*sorted(missing), *spares)}
    else:  # these nodes were deleted, or were created after the nodes had been listed
        nodes |= {name: synthetic.synthetic_node(name, "", ()) for name in sorted(missing)}
        for name in missing:
            nodes[name].taints.append(NOT_READY_TAINT)
    state = ClusterState(nodes.values())
    owners, simulated = live_owners(factory, nodes)
    for pod in pods:
        if id(pod) in simulated:  # pods that are terminating now will be gone before anything else happens
            state.bind(simulated[id(pod)], nodes[pod.spec.node_name])
    return state, owners


def _assemble(snapshot: Snapshot, profile: Profile, state: ClusterState, owners: list[Owner]) -> Cluster:
    """Return the cluster for pods that are already placed on nodes, with their backends, budgets and dependencies.

    Each `unknown_` value is the reason why that part of the cluster could not be read, or None if it is known.
    """
    pods = [pod for owner in owners for pod in owner.pods]
    index = LabelIndex((pod.info.namespace, pod.info.labels, pod) for pod in pods)
    backends = build_backends(snapshot, profile, owners, index)
    attach_budgets(snapshot, index)
    attach_loads(snapshot, backends)
    unknown_nodes = why_unreadable(snapshot, Node)
    unknown_capacity = snapshot.unread_namespaces or unknown_nodes
    if snapshot.live and not unknown_nodes and not snapshot.list_objects(Node):
        unknown_nodes = unknown_capacity = Reason(ReasonCode.UNREADABLE, "the snapshot has no nodes")
    components = _control_plane(snapshot, profile)
    return Cluster(
        state,
        read_timings(snapshot, profile),
        owners,
        backends,
        from_manifests=not snapshot.live,
        managed=profile.control_plane == "hidden" or (snapshot.live and not components),
        pod_count=len(pods),
        links=link_backends(snapshot, profile, snapshot.derive(build_graph, profile), backends, owners),
        pending_pods=[] if unknown_capacity else list(_pending_pods(pods, state)),
        quotas=_quotas(snapshot, pods),
        webhooks=[hook for hook in _webhooks(snapshot, profile, backends) if not hook.backend.is_prerequisite],
        control_plane=components,
        autoscaler=_autoscaler(snapshot, state, backends),
        node_pools=profile.node_pools,
        karpenter_pools={pool.name: pool for pool in list_if_readable(snapshot, KarpenterNodePool)},
        node_grace_periods={
            unstructured.text(claim.status, "nodeName"): unstructured.text(claim.spec, "terminationGracePeriod")
            for claim in list_if_readable(snapshot, KarpenterNodeClaim)
        },
        unknown_admission=unknown_capacity or why_unreadable(snapshot, *_admission_kinds(pods)),
        unknown_budgets=why_unreadable(snapshot, PodDisruptionBudget),
        unknown_nodes=unknown_nodes,
        has_load=any(backend.pods_for_load > 1 for backend in backends),
    )


def _admission_kinds(pods: Sequence[SimulatedPod]) -> Iterator[type[Object]]:
    """Yield the kinds without which it is not known whether these pods could be replaced."""
    yield from ADMISSION_KINDS
    if any(pod.info.spec.runtime_class_name for pod in pods):
        yield RuntimeClass
    if any(claim.driver for pod in pods for claim in pod.info.claims):
        yield CSINode


def _pending_pods(pods: Sequence[SimulatedPod], state: ClusterState) -> Iterator[SimulatedPod]:
    """Yield the Pending pods that fit on no node, except those of DaemonSets.

    If a Pending pod fits in the model, the real scheduler applies a constraint that the model lacks. Its owner is then
    marked as not modelled.
    """
    fits: dict[PodInfo, bool] = {}
    for pod in pods:
        if pod.node is not None or pod.owner.kind == "DaemonSet":
            continue
        if pod.info not in fits:
            fits[pod.info] = any(scheduler.feasible_nodes(pod.info, state))
        if fits[pod.info]:
            reason = f"Pod {pod.qualified_name} is Pending for a reason that is not modelled"
            pod.owner.unmodelled = pod.owner.unmodelled or reason
        else:
            yield pod


def _quotas(snapshot: Snapshot, pods: Sequence[SimulatedPod]) -> Mapping[str, list[Quota]]:
    """Return the quotas by namespace, each charged with the existing pods and ReplicaSets and its reported usage."""
    resources = list_if_readable(snapshot, ResourceQuota)
    pods_by_namespace = defaultdict(list)
    for pod in pods if resources else ():
        pods_by_namespace[pod.info.namespace].append(pod.info)
    defaults_known = LimitRange not in snapshot.unreadable
    quotas = defaultdict(list)
    for resource in resources:
        quota = Quota(resource, pods_by_namespace[resource.namespace], defaults_known=defaults_known)
        if REPLICA_SET_COUNT in quota.free:
            quota.free[REPLICA_SET_COUNT] -= len(snapshot.list_in_namespace(ReplicaSet, resource.namespace))
        if snapshot.live:
            quota.charge_reported_usage(resource)
        quotas[resource.namespace].append(quota)
    return dict(quotas)


def _webhooks(snapshot: Snapshot, profile: Profile, backends: Sequence[Backend]) -> Iterator[AdmissionWebhook]:
    """Yield the webhooks that fail closed, run in the cluster, and intercept requests that replace pods."""
    by_service = {service.key: backend for backend in backends for service in backend.services}
    for configuration in (item for kind in WEBHOOK_KINDS for item in list_if_readable(snapshot, kind)):
        for webhook in configuration.webhooks or ():
            service = webhook.client_config.service
            steps = frozenset(
                step for step, requests in _REQUESTS.items() if any(_intercepts(webhook, *r) for r in requests)
            )
            if service is None or not steps or webhook.failure_policy != "Fail":
                continue
            if backend := by_service.get(service.key) or _backend_without_pods(
                Services(snapshot, profile), *service.key
            ):
                yield AdmissionWebhook(configuration.reference, webhook, backend, steps)


def _backend_without_pods(services: Services, namespace: str, name: str) -> Backend | None:
    """Return a backend that is down if the cluster is known to have no pod for this Service, or else None."""
    snapshot = services.snapshot
    if not snapshot.live or snapshot.namespace or not snapshot.has_namespace(namespace):
        return None
    service = snapshot.get_object(Service, namespace, name)
    if service is not None and (not service.spec.selector or services.pods(service)):
        return None
    return Backend(f"Service {namespace}/{name}", (), (), ())


def _intercepts(webhook: Webhook, operation: str, group: str, resource: str) -> bool:
    parent, _, subresource = resource.partition("/")
    patterns = {resource, "*/*", f"{parent}/*", f"*/{subresource}" if subresource else "*"}
    return any(
        patterns.intersection(rule.resources or ())
        and {group, "*"}.intersection(rule.api_groups or ())
        and {operation, "*"}.intersection(rule.operations or ())
        and rule.scope != "Cluster"
        for rule in webhook.rules or ()
    )


def _control_plane(snapshot: Snapshot, profile: Profile) -> dict[str, list[str]]:
    """Return the nodes of the Ready instances of each component that the replacement of pods depends on."""
    view = control_plane.ControlPlane(snapshot, profile)
    components = (control_plane.API_SERVER, control_plane.CONTROLLER_MANAGER, control_plane.SCHEDULER)
    with suppress(Unreadable, NotApplicable):
        nodes = {name: [pod.spec.node_name for pod in view.pods(name) if pod.ready] for name in components}
        etcd = view.etcd_members
        return {control_plane.ETCD: [*etcd.nodes, *etcd.external], **nodes}
    with suppress(Unreadable, NotApplicable):  # such as k3s, whose components are not pods and whose etcd is stacked
        return {control_plane.ETCD: [node.name for node in view.nodes if node.ready]}
    return {}


def _autoscaler(snapshot: Snapshot, state: ClusterState, backends: Sequence[Backend]) -> Autoscaler | None:
    """Return the cluster's node autoscaler, or None if there is no sign of one.

    It is Karpenter if there are NodePools. It is Cluster Autoscaler if its status ConfigMap or its workload exists. The
    result is always None for manifests and for a snapshot of a single namespace.
    """
    if not snapshot.live or snapshot.namespace:
        return None

    def backend_named(name: str) -> Backend | None:
        return next((b for b in backends if any(name in w.name and w.replicas for w in b.workloads)), None)

    if pools := list_if_readable(snapshot, KarpenterNodePool):
        on_demand = frozenset(pool.name for pool in pools if _allows_on_demand(pool))
        headroom = {pool.name: _headroom(pool, state) for pool in pools}
        return Autoscaler("Karpenter", backend_named("karpenter"), headroom, on_demand)
    backend = backend_named("cluster-autoscaler")
    status = next((item for item in list_if_readable(snapshot, ConfigMap) if item.key == STATUS_CONFIG_MAP), None)
    if status is not None:
        return Autoscaler("Cluster Autoscaler", backend, groups=parse_status((status.data or {}).get("status", "")))
    return None if backend is None else Autoscaler("Cluster Autoscaler", backend)


def _headroom(pool: KarpenterNodePool, state: ClusterState) -> ResourceList:
    """Return what is left of the NodePool's limits. Where its status does not say what is used, its nodes do."""
    used = pool_usage(node for node in state.nodes.values() if node.labels.get(KARPENTER_NODE_POOL) == pool.name)
    reported = parse_resources(unstructured.quantities(pool.status, "resources"))
    limits = parse_resources(unstructured.quantities(pool.spec, "limits"))
    return {resource: limit - reported.get(resource, used[resource]) for resource, limit in limits.items()}


def _allows_on_demand(pool: KarpenterNodePool) -> bool:
    requirements = [
        Requirement(
            key=KARPENTER_CAPACITY_TYPE,
            operator=unstructured.text(item, "operator"),
            values=unstructured.texts(item, "values"),
        )
        for item in unstructured.mappings(pool.spec, "template.spec.requirements")
        if item.get("key") == KARPENTER_CAPACITY_TYPE
    ]
    return all(selectors.matches_requirement(item, {KARPENTER_CAPACITY_TYPE: "on-demand"}) for item in requirements)
