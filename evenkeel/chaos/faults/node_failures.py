"""The shared parts of faults that hit whole nodes: victim selection, safeguards, power control and recovery steps."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import cache, partial

import msgspec

from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts, run_concurrently
from evenkeel.chaos.context.aim import NamedNode, NamedZone
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults import elections, replacements
from evenkeel.chaos.faults.disruption import FaultDisruption
from evenkeel.chaos.faults.etcd import etcd
from evenkeel.chaos.faults.fault import Evidence, Persistence, all_changed
from evenkeel.chaos.faults.observation import Observation
from evenkeel.chaos.faults.victim import NotApplicableError, NoVictimError, Victim
from evenkeel.chaos.history.recovery_step import RecoveryStep
from evenkeel.chaos.safety.blast_radius import Effect, Footprint, read_pods
from evenkeel.chaos.safety.etcd_quorum import require_etcd_quorum
from evenkeel.chaos.safety.preflight import Refusal, require_surviving_nodes
from evenkeel.chaos.safety.rollback import Rollback, rollback, rollback_action
from evenkeel.kube.cached import CachedList
from evenkeel.kube.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import resource_path

WORKER_VARIANT = {"worker": "the worker that runs most pods of the application"}
CONTROL_PLANE_PERMISSIONS = (etcd.PERMISSION, elections.PERMISSION)
"""The permissions that are needed to find out which leaders run on a control-plane node."""


def busiest_worker(context: ExperimentContext) -> Victim:
    """Return the worker with most Ready pods of the application. A virtual node is the last choice."""
    hosts = [pod.spec.node_name for pod in context.app_pods() if pod.ready]
    # A run that is confined to one namespace does not read nodes, so every host counts as a worker.
    nodes = [] if context.cluster.confined_to else context.nodes()
    workers = set(hosts) if context.cluster.confined_to else {node.name for node in nodes if node.is_worker}
    virtual = {node.name for node in nodes if node.is_virtual}
    pod_counts = Counter(host for host in hosts if host in workers)
    if not pod_counts:
        raise NoVictimError(f"no worker runs a Ready pod of {context.app}; name another application with --app")
    node = min(pod_counts, key=lambda node: (node in virtual, -pod_counts[node], node))
    return with_lost_replica_count(context, Victim("Node", node, nodes=(node,)))


def pods_of_worker(context: ExperimentContext, namespace: str) -> Callable[[], list[Pod]]:
    """Return a function that polls a namespace's pods on the `busiest_worker`.

    Polling begins before the victim is chosen, so the victim's node is added in case the pods have moved since.
    """
    expected: tuple[str, ...] = ()
    with suppress(NoVictimError):  # the selection reports it
        expected = busiest_worker(context).nodes

    @cache
    def on(node: str) -> CachedList[Pod]:
        return CachedList(
            context.rest, resource_path("pods", namespace), Pod, {"fieldSelector": f"spec.nodeName={node}"}
        )

    return lambda: [pod for node in sorted({*expected, *context.node_list.followed}) for pod in on(node).read()]


def chosen_node(context: ExperimentContext) -> Victim:
    if isinstance(context.on, NamedNode):
        return with_lost_replica_count(context, Victim("Node", context.on.name, nodes=(context.on.name,)))
    return busiest_worker(context)


def failing_node(context: ExperimentContext) -> Victim:
    """Return the `chosen_node`. If the test named the node, `leader_of` lists the components whose leaders it runs."""
    victim = chosen_node(context)
    led = elections.components_led_from(context, victim.node) if context.on is not None else ()
    return msgspec.structs.replace(victim, leader_of=tuple(led))


def named_with_leaders(context: ExperimentContext, on: NamedNode | NamedZone, kind: str) -> Victim:
    """Return the victim for a named node or zone, with its role in etcd. Raises `EtcdUnavailableError`."""
    victim = nodes_with_leaders(context, on.nodes(context.cluster), etcd_leader(context), kind, on.name)
    victim = with_lost_replica_count(context, victim)
    return with_virtual_nodes_spared(context, victim, on.name) if isinstance(on, NamedZone) else victim


def etcd_leader(context: ExperimentContext) -> str:
    """Return the node of etcd's leader; none if the control plane is hidden. Raises `EtcdUnavailableError`."""
    return "" if context.is_control_plane_hidden else etcd.leadership(context).leader


def with_virtual_nodes_spared(context: ExperimentContext, victim: Victim, zone: str) -> Victim:
    """Return the victim without the zone's virtual nodes.

    Raises `NotApplicableError` if one of them runs a pod in an application's namespace, because that pod would survive
    a fault that claims to take its zone.
    """
    virtual = {node.name for node in context.nodes() if node.zone == zone and node.is_virtual}
    if not virtual:
        return victim
    namespaces = sorted({app.namespace for app in context.applications})
    for pod in (pod for namespace in namespaces for pod in read_pods(context.rest, namespace)):
        if pod.spec.node_name in virtual and pod.ready:
            raise NotApplicableError(
                f"Pod {pod.namespace}/{pod.name} would survive the loss of zone {zone}, because its node "
                f"{pod.spec.node_name} is virtual; use pod-kill or node-drain"
            )
    if not (machines := tuple(node for node in victim.nodes if node not in virtual)):
        raise NotApplicableError(f"zone {zone} has only virtual nodes; name another zone")
    reason = ", ".join(filter(None, (victim.reason, f"spares {len(virtual)} virtual node(s)")))
    return msgspec.structs.replace(victim, nodes=machines, reason=reason)


def is_control_plane(context: ExperimentContext, name: str) -> bool:
    return any(node.control_plane for node in context.nodes() if node.name == name)


def nodes_with_leaders(
    context: ExperimentContext, nodes: Sequence[str], etcd_leader: str, kind: str = "Node", name: str = ""
) -> Victim:
    led = [component for node in nodes for component in elections.components_led_from(context, node)]
    roles = [] if context.is_control_plane_hidden else ["leads etcd" if etcd_leader in nodes else "follows in etcd"]
    roles += [f"leads {component}" for component in led]
    return Victim(kind, name or ", ".join(nodes), nodes=tuple(nodes), reason=", ".join(roles), leader_of=tuple(led))


def control_plane_node(context: ExperimentContext, *, leads_etcd: bool) -> Victim:
    """Return the node of etcd's leader if `leads_etcd` is true, and otherwise the first other control-plane node.

    Raises:
        NoVictimError: There is no such node.
        EtcdUnavailableError: No etcd member knows a leader.
    """
    leader = etcd.leadership(context).leader
    names = context.cluster.control_planes()
    candidates = [name for name in names if (name == leader) == leads_etcd]
    if not candidates:
        raise NoVictimError(
            f"no control-plane node has the etcd role that --target asks for: etcd is led by {leader!r}, "
            f"and the control-plane nodes of {context.cluster.name} are {names}; choose another --target"
        )
    return nodes_with_leaders(context, candidates[:1], leader)


def with_lost_replica_count(context: ExperimentContext, victim: Victim) -> Victim:
    ready = [pod for pod in context.app_pods() if pod.ready]
    count = sum(pod.spec.node_name in victim.nodes for pod in ready)
    share = f"runs {count} of {len(ready)} Ready pods of {context.app}" if context.app else ""
    return msgspec.structs.replace(victim, replicas=count, reason=", ".join(filter(None, (victim.reason, share))))


def require_spare_nodes(context: ExperimentContext, victim: Victim) -> list[Refusal]:
    cluster_state = context.cluster_state()
    return [*require_etcd_quorum(cluster_state, victim.nodes), *require_surviving_nodes(cluster_state, victim.nodes)]


def node_footprints(context: ExperimentContext, victim: Victim, effect: Effect = Effect.DELETED) -> list[Footprint]:
    """Return one footprint with all pods on the victim's nodes. Kubernetes deletes them if a node stays NotReady."""
    return [Footprint(nodes=list(victim.nodes), effect=effect)]


power_footprints = partial(node_footprints, effect=Effect.STOPPED)
NODE_DISRUPTION = FaultDisruption(safeguards=(require_spare_nodes,), footprints=node_footprints)
POWER_DISRUPTION = FaultDisruption(safeguards=(require_spare_nodes,), footprints=power_footprints)


def boot_ids(context: ExperimentContext, victim: Victim) -> Evidence:
    return {f"boot id of {node}": context.cluster.boot_id(node) or "off" for node in victim.nodes}


def are_off(context: ExperimentContext, victim: Victim) -> bool:
    """A machine that its cloud has replaced or repaired counts too, because that is a recovery."""
    cluster = context.cluster
    return all(not cluster.boot_id(node) or cluster.is_gone(node) or cluster.is_repaired(node) for node in victim.nodes)


POWERED_OFF = Persistence(are_off, ends_by_itself=lambda context, victim: not context.cluster.can_keep_nodes_off)


def have_rebooted(before: Evidence, after: Evidence) -> bool:
    """Return whether `boot_ids` shows that every node has booted again, and is not merely off."""
    return all_changed(before, after) and "off" not in after.values()


def power_off(context: ExperimentContext, victim: Victim) -> None:
    run_concurrently(context.cluster.power_off, victim.nodes)


def power_on_rollback(context: ExperimentContext, victim: Victim) -> Rollback:
    text = f"switch {', '.join(victim.nodes)} on again"
    return rollback(power_on, text, context.cluster, {"nodes": list(victim.nodes)})


@rollback_action("power-on-nodes")
def power_on(cluster: Cluster, nodes: Sequence[str]) -> None:
    """Power on each of the nodes that is off. Every node is tried, and the first error is raised afterwards."""
    run_concurrently(cluster.power_on, nodes)


def readiness_steps(observation: Observation) -> list[RecoveryStep]:
    """Return two optional steps for each of the victim's nodes: when it became NotReady, and when Ready again."""
    steps = []
    for node in sorted(observation.victim.nodes):
        not_ready = observation.first_time(f"node/{node}", lambda state: state != "Ready")
        ready = observation.first_time(f"node/{node}", lambda state: state == "Ready", since=not_ready)
        steps.append(RecoveryStep("detected", not_ready, "node-not-ready", f"node {node} is not Ready", node=node))
        steps.append(RecoveryStep("recovered", ready, "node-ready", f"node {node} is Ready again", node=node))
    return steps


def failure_steps(observation: Observation, *, timed: bool = True) -> list[RecoveryStep]:
    """`timed` says whether the replacement of the victim's replicas has a time limit."""
    replaced = replacements.replacement_steps(observation, required=observation.victim.replicas > 0, timed=timed)
    return [*elections.takeover_steps(observation), *readiness_steps(observation), *replaced]


def untimed_failure_steps(observation: Observation) -> list[RecoveryStep]:
    return failure_steps(observation, timed=False)


def all_nodes_became_not_ready(observation: Observation) -> bool:
    """If the leading controller manager failed with the victim, this holds only after another one has taken over."""
    return all(step.at is not None for step in readiness_steps(observation) if step.kind == "detected")


def wait_until_healthy(
    find_problems: Callable[[], Sequence[str]], timeout_s: float, settle_s: float, after: str
) -> None:
    """Wait until `find_problems` has returned nothing for `settle_s`, or raise a `ClusterError` that names `after`."""
    healthy_since: float | None = None
    problems: Sequence[str] = ()
    for _ in attempts(timeout_s, every_s=0.2):
        problems = find_problems()
        healthy_since = None if problems else healthy_since or clock.now()
        if healthy_since is not None and clock.now() - healthy_since >= settle_s:
            return
    reason = "; ".join(problems) or "it was healthy only briefly"
    raise ClusterError(
        f"the cluster is not healthy {timeout_s:.0f} s after {after}: {reason}; "
        "check its nodes and the pods in kube-system"
    )
