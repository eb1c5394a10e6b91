"""Models two features of cloud clusters: spot instances, and nodes that are provisioned on demand.

`assume_worst()` stands for something that may go either way. It is true only in the pessimistic runs of a simulation.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence

from evenkeel.kube.node_matching import HOSTNAME_LABEL
from evenkeel.model.scheduling import scheduler
from evenkeel.model.scheduling.pods import Pod, parse_resources
from evenkeel.model.scheduling.state import NodeInfo
from evenkeel.model.simulation.engine import Process, Simulation
from evenkeel.model.simulation.model import Autoscaler, SimulatedPod, pods_on
from evenkeel.model.simulation.node_groups import possible_groups
from evenkeel.model.simulation.node_templates import copy_of, successor, variant_of
from evenkeel.model.simulation.timings import NODE_PROVISIONING_S

CLOUD_PROVIDERS = frozenset(
    {"aws", "azure", "gce", "digitalocean", "hcloud", "ibm", "linode", "openstack", "scaleway", "vultr", "alicloud"}
)
"""The schemes in `spec.providerID` of clouds whose controller deletes the Node of a terminated instance."""
KARPENTER_CAPACITY_TYPE = "karpenter.sh/capacity-type"
KARPENTER_NODE_POOL = "karpenter.sh/nodepool"
SPOT_LABELS = {
    KARPENTER_CAPACITY_TYPE: "spot",
    "eks.amazonaws.com/capacityType": "spot",
    "cloud.google.com/gke-spot": "true",
    "cloud.google.com/gke-preemptible": "true",
    "cloud.google.com/gke-provisioning": "spot",
    "kubernetes.azure.com/scalesetpriority": "spot",
    "kubernetes.azure.com/priority": "spot",
    "node.kubernetes.io/lifecycle": "spot",
    "lifecycle": "ec2spot",
    "node-role.kubernetes.io/spot-worker": "true",
    "spotinst.io/node-lifecycle": "spot",
    "scheduling.cast.ai/spot": "true",
    "oci.oraclecloud.com/oke-is-preemptible": "true",
    "machine.openshift.io/interruptible-instance": "",
}
"""The labels by which providers and node managers mark an instance that can be reclaimed at any time."""


def is_cloud_instance(node: NodeInfo) -> bool:
    """Return whether a cloud provider runs the node."""
    return node.node.spec.provider_id.partition("://")[0] in CLOUD_PROVIDERS


def is_spot(node: NodeInfo) -> bool:
    """Return whether the node is a spot or preemptible instance."""
    return any(key in node.labels and node.labels[key].lower() == value for key, value in SPOT_LABELS.items())


def provision(simulation: Simulation, like: NodeInfo) -> NodeInfo:
    """Add and return a new node like `like`, on which copies of its DaemonSet and static pods already take up room."""
    node = copy_of(like, f"new-node-{len(simulation.state.nodes)}", {})
    simulation.state.add_node(node)
    for pod in pods_on(like):
        if not simulation.controller_for(pod.owner).evictable:
            simulation.state.bind(Pod(pod.name, pod.info), node)
    return node


def autoscale(simulation: Simulation, autoscaler: Autoscaler) -> Process:
    """Add a node for each unschedulable pod that would fit on a new node like an existing one.

    The process waits until the autoscaler runs and there are unschedulable pods that it has not considered yet. After
    the time that it takes to provision a node, each pod that still fits nowhere gets a copy of the first node that is
    within the autoscaler's limits, has room for the pod, and belongs to a group that can grow.

    Source: Kubernetes documentation, "Node Autoscaling".
    """
    considered: set[SimulatedPod] = set()
    added: list[NodeInfo] = []

    def has_work() -> bool:
        running = autoscaler.backend is None or simulation.endpoints.is_up(autoscaler.backend)
        return running and not considered.issuperset(simulation.queue.unschedulable)

    while (yield has_work):
        pods = [pod for pod in simulation.queue.unschedulable if pod not in considered]
        considered.update(pods)
        yield simulation.sleep(NODE_PROVISIONING_S)
        if autoscaler.backend is not None and not simulation.endpoints.is_up(autoscaler.backend):
            considered.difference_update(pods)  # its own pod was lost meanwhile
            continue
        templates = list(filter(simulation.can_provision, _node_templates(simulation, autoscaler)))
        for pod in pods:
            if pod not in simulation.queue.unschedulable or simulation.schedule(pod):
                continue
            affordable = (node for node in templates if _within_limits(node, added, autoscaler))
            fitting = (node for node in affordable if _would_fit(simulation, pod, node))
            template = next((node for node in fitting if _group_can_grow(simulation, node, added, autoscaler)), None)
            if template is not None:
                added.append(template)
                simulation.timeline.added_nodes.append(provision(simulation, template).name)
                simulation.schedule(pod)


def pool_can_grow(simulation: Simulation, like: NodeInfo, removed: Iterable[NodeInfo]) -> bool:
    """Return whether the limits of the node's Karpenter NodePool leave room for one more like it.

    That room may have been there from the start, or have been freed by the pool's `removed` nodes.
    """
    autoscaler = simulation.cluster.autoscaler
    if autoscaler is None or _within_limits(like, (), autoscaler):
        return True
    added = [node for name in simulation.timeline.added_nodes if (node := simulation.state.nodes.get(name))]
    return _within_limits(like, added, autoscaler, removed)


def _within_limits(
    template: NodeInfo, added: Sequence[NodeInfo], autoscaler: Autoscaler, removed: Iterable[NodeInfo] = ()
) -> bool:
    """Return whether the template's Karpenter NodePool may grow by it, after nodes were added and removed."""
    pool = template.labels.get(KARPENTER_NODE_POOL, "")
    if not (headroom := autoscaler.pool_headroom.get(pool)):
        return True
    nodes = [template, *(node for node in added if node.labels.get(KARPENTER_NODE_POOL) == pool)]
    taken, freed = pool_usage(nodes), pool_usage(removed)
    return all(taken[name] - freed[name] <= amount for name, amount in headroom.items())


def pool_usage(nodes: Iterable[NodeInfo]) -> Counter[str]:
    """Return what the nodes count against the limits of a NodePool: their number, and their capacity."""
    usage: Counter[str] = Counter()
    for node in nodes:
        usage.update({"nodes": 1} | node.allocatable | parse_resources(node.node.status.capacity))
    return usage


def _group_can_grow(
    simulation: Simulation, template: NodeInfo, added: Sequence[NodeInfo], autoscaler: Autoscaler
) -> bool:
    """Return whether the template's node group is below its maximum size, after the nodes that were added already."""
    groups = possible_groups(template, autoscaler.groups)
    if not groups:
        return True
    added_count = sum(possible_groups(node, autoscaler.groups) == groups for node in added)
    if added_count < min(group.headroom for group in groups):
        return True
    # It is uncertain whether the node is in one of the groups with room, and whether the cloud replaces a failed node
    # of a full group. The group therefore grows further only in the optimistic runs.
    failed_count = sum(possible_groups(node, autoscaler.groups) == groups for node in simulation.failed_nodes)
    return added_count < failed_count + sum(group.headroom for group in groups) and not simulation.assume_worst()


def _would_fit(simulation: Simulation, pod: SimulatedPod, template: NodeInfo) -> bool:
    with simulation.state.transaction():
        return scheduler.fits(pod.info, provision(simulation, template), simulation.state)


def _node_templates(simulation: Simulation, autoscaler: Autoscaler) -> Iterator[NodeInfo]:
    """Yield one worker node of each group with equal labels, and its on-demand twin where Karpenter may launch one."""
    groups = {
        frozenset(label for label in node.labels.items() if label[0] != HOSTNAME_LABEL): node
        for node in simulation.state.nodes.values()
        if node.node.ready and not node.node.control_plane
    }
    for old in groups.values():
        pool = simulation.cluster.karpenter_pools.get(old.labels.get(KARPENTER_NODE_POOL, ""))
        node = old if pool is None else successor(old, pool.spec)
        yield node
        if is_spot(node) and node.labels.get(KARPENTER_NODE_POOL) in autoscaler.on_demand_pools:
            yield variant_of(node, {KARPENTER_CAPACITY_TYPE: "on-demand"})
