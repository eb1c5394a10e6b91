"""Makes up nodes for manifests, and places their pods on them.

Manifests do not say where pods will run. Two placements are simulated: the most concentrated one that is plausible,
and the one that the scheduler prefers on an empty cluster.
"""

from __future__ import annotations

import copy
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from enum import Enum, auto
from itertools import product

from msgspec import structs

from evenkeel.kube.node_matching import HOSTNAME_LABEL, ZONE_LABEL, pinned_labels, pinned_node
from evenkeel.kube.objects.base import Condition, Metadata, OwnerReference
from evenkeel.kube.objects.cluster import ZONE_LABELS, Node, NodeStatus
from evenkeel.kube.objects.pod import Pod, PodSpec
from evenkeel.kube.objects.storage import ClaimSpec
from evenkeel.kube.objects.workload import StatefulSet, pod_ordinals
from evenkeel.kube.snapshot.views.services import POD_INDEX_LABEL, POD_NAME_LABEL
from evenkeel.kube.snapshot.views.workloads import Workload, all_workloads, is_hook
from evenkeel.model.scheduling import scheduler
from evenkeel.model.scheduling.fixed_labels import fixed_labels
from evenkeel.model.scheduling.placement import with_daemonset_tolerations
from evenkeel.model.scheduling.pods import PodInfo, Term
from evenkeel.model.scheduling.spread import single_domain, spread_rules
from evenkeel.model.scheduling.state import DEFAULT_MAX_PODS, ClusterState, NodeInfo
from evenkeel.model.simulation.builders import pod_security
from evenkeel.model.simulation.builders.admission_defaults import with_admission_defaults
from evenkeel.model.simulation.builders.custom_resources import operator_labels
from evenkeel.model.simulation.builders.pods import PodFactory, claim_names, unmodelled_field, workload_owner
from evenkeel.model.simulation.cloud import KARPENTER_CAPACITY_TYPE, SPOT_LABELS
from evenkeel.model.simulation.model import Owner, SimulatedPod

ZONES = ("a", "b", "c")
ON_DEMAND = "on-demand"
SPOT = "spot"
MAX_SIMULATED_REPLICAS = 100
"""A workload with more replicas is simulated with this many. Its PodDisruptionBudgets count all of them."""
DAEMONSET_PODS = 2  # stands for any number of nodes
LARGE_NODE = {"cpu": 96_000, "memory": 768 * 2**30}
"""The assumed upper bound on what one workload gets of a node, in millicores and bytes."""
MAX_PODS_DESPITE_DEFAULT_SPREAD = 10
"""The assumed upper bound on the pods of a workload that share a node although the scheduler prefers to spread them.

The default constraints only score nodes, so a few pods do share one when the others are full or new.

Source: Kubernetes documentation, "Pod Topology Spread Constraints", section "Built-in default constraints".
"""
REVISION_LABELS = {"Deployment": "pod-template-hash", "StatefulSet": "controller-revision-hash"}
"""The label, by workload kind, whose value is unique to the pods of one revision.

Source: Kubernetes documentation, "Well-Known Labels, Annotations and Taints".
"""


class Arrangement(Enum):
    """How pods are placed where their rules leave a choice."""

    PACKED = auto()
    SPREAD = auto()


def desired_replicas(workload: Workload) -> int:
    """Return the number of pods that a workload has at least. A DaemonSet counts as `DAEMONSET_PODS`."""
    return DAEMONSET_PODS if workload.kind == "DaemonSet" else workload.effective_replicas


def synthetic_node(name: str, zone: str, topology_keys: Iterable[str], pool: str = "") -> NodeInfo:
    """Return a node that has a value for each topology key: its zone for zones and regions, and else its name.

    Without a `pool`, it matches every node selector.
    """
    labels = {
        key: zone if "zone" in key or "region" in key else name for key in {HOSTNAME_LABEL, ZONE_LABEL, *topology_keys}
    }
    labels[KARPENTER_CAPACITY_TYPE] = pool
    status = NodeStatus(conditions=[Condition(type="Ready", status="True")])
    node = Node(kind="Node", metadata=Metadata(name=name, labels=labels), status=status)
    return NodeInfo(node, synthetic=True, labels_known=bool(pool))


def _with_fixed_labels(workload: Workload) -> PodSpec:
    """Return the pod spec so that its replicas share a zone, and each other label, that is fixed for them.

    A made-up node has a value of its own for every label, so a rule over a fixed one would spread the pods. Such a rule
    gets the label of the made-up pool instead, which is the same on all of the pods' nodes.
    """
    fixed = fixed_labels(workload) if workload.effective_replicas > 1 else {}
    if not fixed or HOSTNAME_LABEL in fixed:
        return workload.spec
    spec = workload.spec
    terms = [rule.term for rule in spread_rules(workload) if single_domain(rule, workload)]
    if terms := [term for term in terms if term.topology_key not in ZONE_LABELS]:
        spec, terms = copy.deepcopy((spec, terms))  # the copied terms are those of the copied spec
        for term in terms:
            term.topology_key = KARPENTER_CAPACITY_TYPE
    zones = {key: fixed[key].value for key in ZONE_LABELS if key in fixed}
    return structs.replace(spec, node_selector=zones | (spec.node_selector or {}))


def _for_synthetic_nodes(spec: PodSpec, hosts: Sequence[str], zones: Sequence[str]) -> PodSpec:
    """Return the spec with only those node constraints that matter for failures: one node, one zone, or spot nodes.

    `hosts` and `zones` list every real node and zone that any pod is pinned to. The position in the list selects the
    made-up node or zone. There are only three made-up zones, so further real ones share them.
    """
    on_spot = any(SPOT_LABELS.get(key) == value.lower() for key, value in pinned_labels(spec).items())
    pool = SPOT if on_spot else ON_DEMAND
    selector = {KARPENTER_CAPACITY_TYPE: pool}
    if zone := _pinned_zone(spec):
        selector[ZONE_LABEL] = ZONES[zones.index(zone) % len(ZONES)]
    if host := _pinned_host(spec):
        selector[HOSTNAME_LABEL] = _node_name(pool, selector.get(ZONE_LABEL, ZONES[0]), 1 + hosts.index(host))
    return structs.replace(spec, node_selector=selector, affinity=structs.replace(spec.affinity, node_affinity=None))


def _pinned_host(spec: PodSpec) -> str:
    return spec.node_name or pinned_node(spec)


def _pinned_zone(spec: PodSpec) -> str:
    pins = pinned_labels(spec)
    return next((pins[label] for label in ZONE_LABELS if label in pins), "")


def _node_name(pool: str, zone: str, number: int) -> str:
    return f"{pool}-{zone}-{number}"


def topology_keys(specs: Iterable[PodSpec]) -> set[str]:
    """Return the node labels that the pods' spread constraints and affinity terms refer to."""
    keys: set[str] = set()
    for spec in specs:
        keys.update(constraint.topology_key for constraint in spec.topology_spread_constraints or ())
        for affinity in filter(None, (spec.affinity.pod_affinity, spec.affinity.pod_anti_affinity)):
            keys.update(term.topology_key for term in affinity.required or ())
            keys.update(weighted.pod_affinity_term.topology_key for weighted in affinity.preferred or ())
    return keys


def place_manifests(factory: PodFactory, arrangement: Arrangement) -> tuple[ClusterState, list[Owner]]:
    """Return made-up nodes in three zones with the pods that the manifests would create, and the pods' owners.

    Each workload and each bare Pod gives a template, which is its owner, its pod labels and its pod spec. The specs are
    adapted to the made-up nodes, enough nodes are created for the largest workload, and the pods are then placed one
    owner at a time.

    Raises:
        Unreadable: The workloads could not be read.
    """
    snapshot = factory.snapshot
    templates = [
        (
            workload_owner(workload, min(MAX_SIMULATED_REPLICAS, replicas)),
            workload.pod_labels,
            _with_fixed_labels(workload),
        )
        for workload in snapshot.derive(all_workloads)
        if (replicas := desired_replicas(workload)) > 0
    ]
    for pod in snapshot.list_objects(Pod):
        if is_hook(pod):
            continue
        owner = Owner(pod.namespace, "Pod", pod.name, replicas=1, unmodelled=unmodelled_field(pod.spec, "spec"))
        if REVISION_LABELS["Deployment"] in pod.labels:  # an export of a cluster, without owner references
            owner.operator = OwnerReference(kind="ReplicaSet", name=pod.name.rpartition("-")[0])
        owner.operator = pod.controller or owner.operator
        templates.append((owner, pod.labels, pod.spec))
    for owner, _, spec in templates:
        rejection = "" if owner.operator else pod_security.rejection(spec, factory.namespace_labels(owner.namespace))
        if rejection:
            owner.unmodelled = owner.unmodelled or f"its pods are rejected unless a webhook changes them: {rejection}"
    templates = [
        (owner, labels, with_admission_defaults(spec, owner.namespace, snapshot)) for owner, labels, spec in templates
    ]
    hosts = sorted({_pinned_host(spec) for _, _, spec in templates} - {""})
    zones = sorted({_pinned_zone(spec) for _, _, spec in templates} - {""})
    templates = [(owner, labels, _for_synthetic_nodes(spec, hosts, zones)) for owner, labels, spec in templates]
    pools = sorted({ON_DEMAND, *((spec.node_selector or {})[KARPENTER_CAPACITY_TYPE] for _, _, spec in templates)})
    keys = topology_keys(spec for _, _, spec in templates)
    # One zone can hold all pods of a workload on separate nodes, and one more for a drain or a rollout.
    zone_size = 1 + max(1, len(hosts), *(owner.replicas for owner, _, _ in templates))
    state = ClusterState(
        synthetic_node(_node_name(pool, zone, number), zone, keys, pool)
        for pool, zone, number in product(pools, ZONES, range(1, zone_size + 1))
    )
    templates.sort(key=lambda template: _placement_order(template[2]))
    nodes_by_service: dict[str, list[NodeInfo]] = defaultdict(list)
    for owner, labels, spec in templates:
        services = [service.reference for service in owner.workload.services] if owner.workload is not None else []
        # These are the nodes of the pods that are already behind one of this owner's Services.
        peers = max((nodes_by_service[service] for service in services), key=len, default=[])
        owner.pods = list(_place_pods(factory, state, arrangement, owner, labels, spec, peers))
        for service in services:
            nodes_by_service[service] += [pod.node for pod in owner.pods if pod.node is not None]
    return state, [owner for owner, _, _ in templates]


def _placement_order(spec: PodSpec) -> tuple[bool, bool, bool]:
    """Return a sort key that puts pods after those that they follow, and after those with less choice."""
    return spec.affinity.pod_affinity is not None, not _pinned_host(spec), not _pinned_zone(spec)


def _place_pods(
    factory: PodFactory,
    state: ClusterState,
    arrangement: Arrangement,
    owner: Owner,
    labels: Mapping[str, str],
    spec: PodSpec,
    peers: Sequence[NodeInfo],
) -> Iterator[SimulatedPod]:
    """Create the owner's pods, bind each one to a node in `state`, and yield it.

    A pod goes to the node to which one of its claims is already attached, and otherwise to the node that `_choose_node`
    picks. `peers` has the node of each pod that other workloads have behind the same Service.
    """
    if owner.kind in REVISION_LABELS:
        labels = {**labels, REVISION_LABELS[owner.kind]: owner.name}
    if owner.kind == "DaemonSet":
        spec = with_daemonset_tolerations(spec)
    info = factory.new_pod(owner, labels, spec, (), None)
    lifecycle = factory.lifecycle(owner, info, ())
    used: list[NodeInfo] = []
    for ordinal in pod_ordinals(owner.workload.object if owner.workload else None, owner.replicas):
        name = owner.name if owner.kind == "Pod" else f"{owner.name}-{ordinal}"
        claim_specs = _claim_specs(owner, spec, name)
        node = _node_with_claim(factory, state, owner, claim_specs) or _choose_node(
            info, state, arrangement, owner, used, peers
        )
        used.append(node)
        claims = tuple(
            factory.volumes.claim(owner.namespace, claim, node, template) for claim, template in claim_specs.items()
        )
        placed = info
        if claims or owner.kind == "DaemonSet" or spec.node_name:
            placed = factory.new_pod(owner, labels, spec, claims, node)
        if owner.kind == "StatefulSet":
            placed = replace(placed, labels={**labels, POD_NAME_LABEL: name, POD_INDEX_LABEL: str(ordinal)})
        if role := operator_labels(owner.operator, ordinal):
            placed = replace(placed, labels={**placed.labels, **role})
        pod = SimulatedPod(
            name, placed, node=node, ready=True, owner=owner, lifecycle=lifecycle, replacement_info=placed
        )
        state.bind(pod, node)
        yield pod


def _claim_specs(owner: Owner, spec: PodSpec, pod_name: str) -> dict[str, ClaimSpec | None]:
    """Return the names of the pod's claims, each with the template from which it is created, if any."""
    workload = owner.workload
    if workload is None or not isinstance(workload.object, StatefulSet):
        return dict.fromkeys(claim_names(spec))
    shared = claim_names(PodSpec(volumes=[volume for _, volume in workload.volumes]))
    templates = workload.object.spec.volume_claim_templates or ()
    return dict.fromkeys(shared) | {f"{template.name}-{pod_name}": template.spec for template in templates}


def _node_with_claim(
    factory: PodFactory, state: ClusterState, owner: Owner, claim_specs: Mapping[str, ClaimSpec | None]
) -> NodeInfo | None:
    """Return the node to which one of the ReadWriteOnce claims is attached already: the pod can only run there."""
    for name, template in claim_specs.items():
        claim = factory.volumes.claim(owner.namespace, name, None, template)
        if (
            (claim.single_node or claim.node_local)
            and owner.kind != "DaemonSet"
            and (users := state.pods_with_claim(claim))
        ):
            return users[0][1]
    return None


def _choose_node(
    pod: PodInfo,
    state: ClusterState,
    arrangement: Arrangement,
    owner: Owner,
    used: list[NodeInfo],
    peers: Sequence[NodeInfo],
) -> NodeInfo:
    """Return the node for the owner's next pod.

    `used` has the nodes of the owner's earlier pods, and `peers` has those of other pods behind the same Service. The
    candidates are first ordered by the arrangement: SPREAD alternates between zones and avoids the peers, and PACKED
    stays close to them. Nodes that already have as many of these pods as is plausible come last. Of the nodes that the
    scheduler accepts, the first one with the fewest violations of preferred separation is chosen.

    If the scheduler accepts none, the owner is marked as not modelled, and its pod is placed as if there were more
    zones.
    """
    nodes = list(scheduler.candidate_nodes(pod, state))
    if owner.kind == "DaemonSet":
        return nodes[0] if pod.spec.node_name else _round_robin(nodes, len(used))[0]
    if arrangement is Arrangement.SPREAD and not pod.spec.node_name:
        nodes = _round_robin(nodes, len(used))
        nodes.sort(key=lambda node: node in peers)
    elif peers:
        nodes.sort(key=lambda node: (node is not peers[0], node.zone != peers[0].zone))
    if len(used) >= (limit := _plausible_pods_per_node(pod)):
        pods_by_node = Counter(used)
        nodes.sort(key=lambda node: pods_by_node[node] >= limit)  # a required affinity still wins
    neighbours = [
        (term.topology_key, node.labels[term.topology_key])
        for term in _preferred_separation(pod)
        for _, node in state.bound_pods(term)
    ]
    best = None
    for node in filter(scheduler.Filters(pod, state).accept, nodes):
        crowding = sum(node.labels[key] == value for key, value in neighbours)
        if best is None or crowding < best[0]:
            best = crowding, node
        if not crowding:
            break
    if best is not None:
        return best[1]
    owner.misplaced = True
    owner.unmodelled = owner.unmodelled or (
        "its affinity or topology spread needs more than three zones, or pods that these manifests don't have"
    )
    return next((node for node in nodes if node not in used), nodes[0])


def _plausible_pods_per_node(pod: PodInfo) -> int:
    """Return how many such pods may share a node, at least one. Constraints of its own replace the default ones."""
    limits = [size // request for resource, size in LARGE_NODE.items() if (request := pod.requests.get(resource))]
    limits.append(DEFAULT_MAX_PODS if pod.spec.topology_spread_constraints else MAX_PODS_DESPITE_DEFAULT_SPREAD)
    return max(1, min(limits))


def _round_robin(nodes: list[NodeInfo], turn: int) -> list[NodeInfo]:
    """Rotate the nodes, which are sorted by zone, so that each `turn` begins in the next zone.

    After every zone has had a turn, the next round begins at the second node of each zone, and so on.
    """
    zone_count = len({node.zone for node in nodes})
    position, zone = divmod(turn, zone_count)
    start = zone * len(nodes) // zone_count + position
    return nodes[start:] + nodes[:start]


def _preferred_separation(pod: PodInfo) -> Iterator[Term]:
    """Yield the soft rules that keep the pod away from others. They are assumed to be followed."""
    for weighted in pod.spec.affinity.pod_anti_affinity.preferred or ():
        yield pod.resolve(weighted.pod_affinity_term)
    if pod.spec.topology_spread_constraints:
        yield from (term for _, term in pod.preferred_spread)
