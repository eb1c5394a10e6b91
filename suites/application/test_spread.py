"""Spread: replicas run on different nodes and in different zones."""

from __future__ import annotations

from evenkeel.audit import redundancy
from evenkeel.audit.application.rollout import rollout
from evenkeel.audit.application.spread import Rule, one_a_node, rules
from evenkeel.audit.nouns import Expect, Nodes, Profile, Snapshot, Workload, Workloads, control
from evenkeel.kube.quantities import Malformed
from evenkeel.snapshot.snapshot import Unreadable
from evenkeel.snapshot.views.placement import Placement, placement


@control(
    "APP-17",
    "The Ready replicas of every service are on at least two nodes",
    severity="high",
    advice=True,
    live=True,
    reason="All replicas on one node are lost when that node fails.",
    remedy="Add topologySpreadConstraints (or podAntiAffinity) on kubernetes.io/hostname, then restart the rollout.",
    source="S0-11",
)
def test_ready_on_two_nodes(workloads: Workloads, profile: Profile, expect: Expect) -> None:
    """For every workload that asks for two or more replicas: the nodes of its Ready pods, found through the owner
    chain, are at least the profile's `min_nodes_per_service`. APP-02 reports workloads without any Ready pod.
    """
    for workload in workloads.serving():
        if workload.replicas >= 2 and workload.ready_pods:
            redundancy.apart(workload, workload.ready_pods, profile, expect)


@control(
    "APP-18",
    "The Ready replicas of every service are in at least two zones, where the cluster has zones",
    severity="medium",
    advice=True,
    live=True,
    reason="A power, network or provider failure can take down a whole zone, with all replicas in it.",
    remedy="Add a topologySpreadConstraint on topology.kubernetes.io/zone, then restart the rollout.",
    source="S4-13",
)
def test_ready_in_two_zones(workloads: Workloads, nodes: Nodes, profile: Profile, expect: Expect) -> None:
    """Where nodes that accept ordinary pods, Ready or not, are in several zones: the zones of the Ready pods of every
    workload that asks for two or more replicas are at least the profile's `min_zones`, or as many as there are zones or
    replicas. Unknown where too few zones are known because a pod's node has no zone label.
    """
    zone_of = {node.name: node.zone for node in nodes.all()}
    zones = {node.zone for node in nodes.all() if node.schedulable and node.zone}
    wanted = min(profile.min_zones, len(zones))
    if wanted < 2:
        expect.not_applicable(f"the nodes are in {len(zones)} zone(s), wanted {profile.min_zones}: see SYS-20")
    for workload in workloads.serving():
        ready = workload.ready_pods
        if workload.replicas >= 2 and ready:
            found = {zone_of.get(pod.spec.node_name, "") for pod in ready}
            named = sorted(found - {""})
            enough = len(named) >= min(wanted, workload.replicas)
            if not enough and "" in found:
                expect.uncertain(workload, "some of its pods are on nodes without a zone label")
            else:
                message = f"{len(ready)} Ready pod(s), all in {', '.join(named)}"
                expect(workload, enough, message, path="pods.spec.nodeName", value=named)


@control(
    "APP-19",
    "Replicas have rules that spread them over nodes, and that can still be met when a node is lost",
    severity="medium",
    advice=True,
    reason="Without a rule the scheduler may put all replicas on one node. With a rule that is too strict, the "
    "replacement for a lost replica stays Pending, or a rollout never ends.",
    remedy="Use topologySpreadConstraints on kubernetes.io/hostname and topology.kubernetes.io/zone, ScheduleAnyway or "
    "with nodeTaintsPolicy Honor; use required anti-affinity only with fewer replicas than nodes.",
    source="S0-11; Kubernetes: Pod Topology Spread Constraints",
)
def test_spread_declared(workloads: Workloads, snapshot: Snapshot, expect: Expect) -> None:
    """Every workload of two or more replicas has a topology spread constraint or a pod anti-affinity, hard or soft,
    that selects its own pods; pods that use the same host port need no rule, since they can't share a node. Where nodes
    can be seen, each hard rule is tried with the loss of the node that matters most: there must still be room for all
    replicas of a Deployment, and for a majority of a StatefulSet, whose members wait for their node. For DoNotSchedule,
    lost, cordoned and tainted nodes still count as empty ones, unless nodeTaintsPolicy is Honor. A Deployment with
    maxUnavailable 0 needs room for one more pod than it has replicas. Node selectors and affinity must allow at least
    two nodes.
    """
    for workload in workloads.serving():
        if workload.effective_replicas < 2:
            continue
        found, path = list(rules(workload)), "spec.template.spec.topologySpreadConstraints"
        if any(rule.own for rule in found) or one_a_node(workload):
            expect(workload, True)
        else:
            message = "its spread rules don't select its own pods" if found else "no rule spreads its pods over nodes"
            expect(workload, False, message, path=path, value=[rule.value for rule in found] or None)
        hard = [rule for rule in found if rule.own and rule.hard]
        bound = workload.spec.node_selector or workload.spec.affinity.node_affinity
        if snapshot.live and (hard or bound):
            try:
                where = snapshot.derive(placement)
            except Unreadable as error:
                expect.uncertain(workload, str(error))
                continue
            if bound and len(where.nodes) > 1:
                names = [node.name for node in where.usable(workload.spec)]
                few = f"only {len(names)} Ready node(s): {', '.join(names) or 'none'}"
                message = f"its node selector and affinity allow {few}"
                expect(workload, len(names) >= 2, message, path="spec.template.spec.nodeSelector", value=names)
            for rule in hard:
                wrong = _wrong(rule, workload, where)
                expect(workload, not wrong, f"{rule} {wrong}", path=rule.path, value=rule.value)


def _wrong(rule: Rule, workload: Workload, where: Placement) -> str:
    """Why a hard rule leaves pods Pending when a node is lost or the workload is updated; "" when it doesn't."""
    room, replicas = rule.room(workload, where), max(workload.effective_replicas, workload.replicas)
    needed = replicas // 2 + 1 if workload.kind == "StatefulSet" else replicas
    if room.after_loss is not None and room.after_loss < needed:
        of = "" if needed == replicas else f" (a majority of {replicas})"
        return f"allows only {room.after_loss} pods when a node is lost; {needed} are needed{of}"
    try:
        plan = rollout(workload)
    except Malformed:
        return ""  # APP-09's
    surges = plan is not None and not plan.wrong and plan.unavailable == 0 and plan.surge > 0
    if rule.old_ones and surges and room.now is not None and room.now < replicas + 1:
        return f"allows only {room.now} pods, but an update with maxUnavailable 0 needs {replicas + 1}"
    return ""
