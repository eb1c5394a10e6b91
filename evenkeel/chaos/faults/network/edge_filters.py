"""The shared parts of faults on edges: victim selection, packet filters, evidence and the rollback.

The filters are installed in the caller's pods, so other clients can still use the dependency. Their counters show
whether the caller used the dependency during the fault.
"""

from __future__ import annotations

import secrets
from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack
from functools import partial

from evenkeel.base.result.dependency_outcomes import Impairment
from evenkeel.chaos.context.edges import EDGE_FORMAT, Address, ResolvedEdge
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.disruption import FaultDisruption
from evenkeel.chaos.faults.fault import Evidence, Persistence, Timing
from evenkeel.chaos.faults.network import edge_resolution
from evenkeel.chaos.faults.network.edge_escapes import EdgeEscapes
from evenkeel.chaos.faults.node_files import shell
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.victim import NoVictimError, Victim
from evenkeel.chaos.history.probe import LONG_TIMEOUT
from evenkeel.chaos.safety.blast_radius import Effect, Footprint
from evenkeel.chaos.safety.preflight import Permission
from evenkeel.chaos.safety.rollback import Rollback, rollback, rollback_action
from evenkeel.kube.clusters.cluster import Capability, Cluster
from evenkeel.kube.clusters.nodes import pod_filter
from evenkeel.kube.clusters.nodes.pod_filter import Destination, Groups, PodState

TIMER_NAME = "edge"
FILTERED_PODS = "pods with a filter"


def why_not_applicable(context: ExperimentContext) -> str:
    return "" if context.edges else f"no edge was named: give --edge {EDGE_FORMAT}"


def caller_footprints(context: ExperimentContext, victim: Victim) -> list[Footprint]:
    """All pods of a caller fail if it can't work without its dependency."""
    return [
        Footprint(uids=victim.uids, namespace=namespace, effect=Effect.UNRESPONSIVE)
        for namespace in caller_namespaces(victim)
    ]


def caller_namespaces(victim: Victim) -> list[str]:
    """Return the namespaces of the callers. The fault changes nothing in the namespaces of the dependencies."""
    return sorted({edge.caller.namespace for edge in victim.edges})


def are_filtered(context: ExperimentContext, victim: Victim) -> bool:
    # `hit_packets` has one counter for each filtered edge, so it is empty only if the pod has no filter.
    return all(state.hit_packets for state in read_states(context, victim).values())


def read_states(context: ExperimentContext, victim: Victim) -> dict[str, PodState]:
    states: dict[str, PodState] = {}
    for node, pods in _groups_by_node(victim).items():
        states |= pod_filter.parse_states(shell(context.cluster, node, pod_filter.state_script(pods, victim.tag)))
    return states


def why_no_effect(victim: Victim, after: Evidence) -> tuple[str, bool]:
    """Return a message that names the edges on which the filters hit no packet, and whether they hit any."""
    hit = {_call_of(edge) for edge in victim.edges if after[evidence_name(edge)]}
    missed = ", ".join(str(edge) for edge in victim.edges if _call_of(edge) not in hit)
    advice = "send a request that makes the caller use the dependency while the fault is in place"
    return missed and f"has hit no packet of {missed}: {advice}", bool(hit)


def _call_of(edge: ResolvedEdge) -> tuple[object, object]:
    """IP addresses with the same port count as one dependency, because a caller may use only one address of a host."""
    if isinstance(edge.dependency, Address) and edge_resolution.is_ip_address(edge.dependency.host):
        return edge.caller, edge.dependency.port
    return edge.caller, edge.dependency


PERSISTENCE = Persistence(are_filtered, escapes=partial(EdgeEscapes, read_states), why_no_effect=why_no_effect)
REQUIREMENTS = Requirements(
    capabilities={Capability.NODE_EXEC},
    # A dependency may be in any namespace.
    permissions=(
        Permission("get", "services"),
        Permission("list", "services"),
        Permission("list", "endpointslices", "discovery.k8s.io"),
    ),
    why_not_applicable=why_not_applicable,
    edges=True,
)
DISRUPTION = FaultDisruption(
    footprints=caller_footprints, namespaces=caller_namespaces, stopped_probes={"app", LONG_TIMEOUT}, only_pods=True
)
# With 12 s of observation, a request that is sent in the first two seconds can reach its long timeout while the fault
# is still in place. A client that keeps doubling its back-off while it is blocked for 15 s tries again within 30 s.
TIMING = Timing(observe_s=(12, 13), healthy_within_s=30, verify_timeout_s=12)


def select(context: ExperimentContext, impairment: Impairment) -> Victim:
    edges = tuple(edge_resolution.resolve(context, edge, impairment) for edge in context.edges)
    pods = {pod.uid: pod for edge in edges for pod in edge.pods}
    nodes = tuple(sorted({pod.node for pod in pods.values()}))
    require_tools(context, nodes)
    kind = "Edge" if len(edges) == 1 else "Edges"
    return Victim(
        kind, ", ".join(map(str, edges)), nodes=nodes, uids=tuple(pods), edges=edges, tag=secrets.token_hex(4)
    )


def require_tools(context: ExperimentContext, nodes: Sequence[str]) -> None:
    """Raise `NoVictimError` if a node lacks a program that the packet filters need. A dry run checks nothing."""
    if context.cluster.dry_run:
        return
    for node in nodes:
        if missing := shell(context.cluster, node, pod_filter.MISSING_TOOLS_SCRIPT).split():
            packages = ", ".join(pod_filter.TOOLS[tool] for tool in missing)
            raise NoVictimError(
                f"node {node} has no {', '.join(missing)}, so a pod's packets can't be filtered: install {packages}"
            )


def inject(context: ExperimentContext, victim: Victim, script: Callable[[Mapping[str, Groups], str], str]) -> None:
    """Install the filter that `script` returns on each node, after starting the node's own rollback timer."""
    for node, pods in _groups_by_node(victim).items():
        rollback_script = pod_filter.rollback_script(pods, victim.tag)
        context.cluster.change_node(node, TIMER_NAME + victim.tag, script(pods, victim.tag), rollback_script)


def reset_connections(context: ExperimentContext, victim: Victim) -> None:
    """Make the filters reject packets instead of dropping them, and reset open connections. Raises `ClusterError`."""
    for node, pods in _groups_by_node(victim).items():
        shell(context.cluster, node, pod_filter.reset_script(pods, victim.tag))


def hit_packets(states: Mapping[str, PodState], number: int) -> int:
    return sum(state.hit_packets.get(number, 0) for state in states.values())


def evidence(context: ExperimentContext, victim: Victim) -> Evidence:
    states = read_states(context, victim)
    hits = {evidence_name(edge): hit_packets(states, number) for number, edge in enumerate(victim.edges)}
    return {FILTERED_PODS: sum(bool(state.hit_packets) for state in states.values()), **hits}


def evidence_name(edge: ResolvedEdge) -> str:
    return f"packets hit on {edge}"


def removal(context: ExperimentContext, victim: Victim) -> Rollback:
    pods = {node: list(groups) for node, groups in _groups_by_node(victim).items()}
    text = (
        f"remove the packet filters from the pods of {', '.join(sorted({str(edge.caller) for edge in victim.edges}))}"
    )
    return rollback(remove_filters, text, context.cluster, {"pods": pods, "tag": victim.tag})


@rollback_action("remove-edge-filters")
def remove_filters(cluster: Cluster, pods: Mapping[str, Sequence[str]], tag: str = "") -> None:
    """Remove the filters from pods. `pods` has the pods' UIDs by node. Every node is tried, even if one fails."""
    with ExitStack() as stack:
        for node, uids in pods.items():
            stack.callback(cluster.restore_node, node, TIMER_NAME + tag, pod_filter.rollback_script(uids, tag))


def _groups_by_node(victim: Victim) -> dict[str, dict[str, dict[int, Sequence[Destination]]]]:
    """Return the destinations by node, pod UID and index of the edge."""
    nodes: dict[str, dict[str, dict[int, Sequence[Destination]]]] = defaultdict(lambda: defaultdict(dict))
    for number, edge in enumerate(victim.edges):
        for pod in edge.pods:
            nodes[pod.node][pod.uid][number] = edge.destinations
    return nodes
