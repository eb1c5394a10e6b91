"""Spread: replicas run on different nodes and in different zones."""

from __future__ import annotations

from evenkeel.audit.fixtures import Expect, Nodes, Profile, Snapshot, Workload, Workloads, control
from evenkeel.kube.objects.pod import PodAffinityTerm
from evenkeel.kube.quantities import InvalidValueError
from evenkeel.kube.snapshot.admission_policies import Addition, policy_that_may_add
from evenkeel.kube.snapshot.snapshot import Unreadable
from evenkeel.kube.snapshot.views.ports import uses_host_port
from evenkeel.kube.snapshot.views.rollout import rollout_bounds
from evenkeel.model.scheduling.placement import Placement, placement
from evenkeel.model.scheduling.spread import SpreadRule, is_kept_on_one_node, single_domain, spread_rules


@control(
    "APP-18",
    "The Ready replicas of every service are in at least two zones, where the cluster has zones",
    severity="medium",
    needs_nodes=True,
    advice=True,
    live=True,
    reason="A power, network or provider failure can take down a whole zone, with all replicas in it.",
    remedy="Add a topologySpreadConstraint on topology.kubernetes.io/zone, then restart the rollout.",
)
def test_ready_replicas_are_in_two_zones(workloads: Workloads, nodes: Nodes, profile: Profile, expect: Expect) -> None:
    """This control applies if the nodes that accept ordinary pods, Ready or not, are in several zones. For every
    workload with two or more desired replicas, its Ready pods must be in at least the policy's `min_zones` zones, or
    in as many as there are zones or replicas. The result is unknown if too few zones are known because a pod's node has
    no zone label.
    """
    zone_by_node = {node.name: node.zone for node in nodes.all()}
    zones = {node.zone for node in nodes.all() if node.schedulable and node.zone}
    required = min(profile.min_zones, len(zones))
    if required < 2:
        expect.not_applicable(
            f"spreading over zones is not checked: the nodes are in {len(zones)} zone(s), "
            f"and the policy requires {profile.min_zones} (see SYS-20)"
        )
    for workload in workloads.replicated_nonzero():
        ready = workload.ready_pods
        if workload.replicas >= 2 and ready:
            pod_zones = {zone_by_node.get(pod.spec.node_name, "") for pod in ready}
            zone_names = sorted(pod_zones - {""})
            enough = len(zone_names) >= min(required, workload.replicas)
            if not enough and "" in pod_zones:
                expect.uncertain(workload, "some of its pods are on nodes without a zone label")
            else:
                message = f"{len(ready)} Ready pod(s) all run in zone(s) {', '.join(zone_names)}"
                expect(workload, enough, message, path="pods.spec.nodeName", value=zone_names)


@control(
    "APP-19",
    "Replicas have rules that spread them over nodes, and that can still be met when a node is lost",
    severity="medium",
    needs_nodes=True,
    advice=True,
    reason="Without a rule the scheduler may put all replicas on one node. With a rule that is too strict, the "
    "replacement for a lost replica stays Pending, or a rollout never ends.",
    remedy="Use topologySpreadConstraints on kubernetes.io/hostname and topology.kubernetes.io/zone, ScheduleAnyway or "
    "with nodeTaintsPolicy Honor; use required anti-affinity only with fewer replicas than nodes.",
    source="Kubernetes: Pod Topology Spread Constraints",
)
def test_spread_rules_exist_and_can_be_met(workloads: Workloads, snapshot: Snapshot, expect: Expect) -> None:
    """Every workload with two or more replicas must have a topology spread constraint or a pod anti-affinity, required
    or preferred, that selects its own pods. A rule does not count if a node selector, a required node affinity or a
    volume allows only one value of its label. Pods that use the same host port need no rule, because they can't share a
    node. If nodes are known, each required rule is evaluated for the worst failure of one node. All replicas of a
    Deployment must still be schedulable, but only a majority of a StatefulSet's replicas, because its members wait for
    their node. For DoNotSchedule, failed, cordoned and tainted nodes still count as empty domains, unless
    nodeTaintsPolicy is Honor. A Deployment with maxUnavailable 0 must be able to schedule one more pod than it has
    replicas. Node selectors and affinity must allow at least two nodes, and no required pod affinity may keep the pods
    together.
    """
    for workload in workloads.replicated_nonzero():
        if workload.effective_replicas < 2:
            continue
        rules = list(spread_rules(workload))
        own_rules = [rule for rule in rules if rule.selects_own_pods]
        confined = [(rule, label) for rule in own_rules if (label := single_domain(rule, workload))]
        path = "spec.template.spec.topologySpreadConstraints"
        exclusive = [pair for pair in confined if pair[0].required and isinstance(pair[0].term, PodAffinityTerm)]
        if exclusive and not snapshot.live:  # on a cluster, the nodes show it below
            rule, label = exclusive[0]
            message = f"{rule} lets only one pod run: {label.fixed_by} allows only one value of that label"
            expect(workload, False, message, path=rule.path, value=rule.value, broken=True)
        elif is_kept_on_one_node(workload):
            message = "a required podAffinity keeps its pods on one node; remove it once they need no common volume"
            expect(workload, False, message, path=f"{workload.spec_path}.affinity.podAffinity")
        elif len(confined) < len(own_rules) or uses_host_port(workload):
            expect(workload, True)
        elif confined:
            rule, label = confined[0]
            message = f"{rule} spreads nothing: {label.fixed_by} allows only one value of that label"
            expect(workload, False, message, path=rule.path, value=rule.value)
        elif policy := policy_that_may_add(snapshot, Addition.SPREAD, workload.kind, workload.namespace):
            expect.uncertain(workload, f"{policy} may add a rule that spreads its pods")
        else:
            message = "its spread rules don't select its own pods" if rules else "no rule spreads its pods over nodes"
            expect(workload, False, message, path=path, value=[rule.value for rule in rules] or None)
        required_rules = [rule for rule in own_rules if rule.required]
        restricts_nodes = workload.spec.node_selector or workload.spec.affinity.node_affinity
        if snapshot.live and (required_rules or restricts_nodes):
            try:
                node_placement = snapshot.derive(placement)
            except Unreadable as error:
                expect.uncertain(workload, str(error), error.reason.code)
                continue
            if restricts_nodes and len(node_placement.nodes) > 1:
                names = [node.name for node in node_placement.eligible_nodes(workload.spec)]
                detail = f"only {len(names)} Ready node(s): {', '.join(names) or 'none'}"
                message = f"its node selector and affinity allow {detail}"
                expect(workload, len(names) >= 2, message, path="spec.template.spec.nodeSelector", value=names)
            for rule in required_rules:
                problem = _spread_problem(rule, workload, node_placement)
                expect(workload, not problem, f"{rule} {problem}", path=rule.path, value=rule.value)


def _spread_problem(rule: SpreadRule, workload: Workload, node_placement: Placement) -> str:
    """Return why a required rule leaves pods Pending after a node failure or during an update, or "" if it doesn't."""
    capacity = rule.max_schedulable_pods(workload, node_placement)
    replicas = max(workload.effective_replicas, workload.replicas)
    # The members of a StatefulSet wait for their failed node, so only a majority of them must fit on the others.
    needed = replicas // 2 + 1 if workload.kind == "StatefulSet" else replicas
    if capacity.after_node_failure is not None and capacity.after_node_failure < needed:
        majority_note = "" if needed == replicas else f" (a majority of {replicas})"
        return f"allows only {capacity.after_node_failure} pods when a node is lost; {needed} are needed{majority_note}"
    try:
        rollout = rollout_bounds(workload)
    except InvalidValueError:
        return ""  # APP-09 reports it
    surges = rollout is not None and not rollout.problem and rollout.unavailable == 0 and rollout.surge > 0
    # Such an update starts a new pod before it stops an old one, so a rule that counts both needs room for one more.
    if rule.counts_old_revisions and surges and capacity.now is not None and capacity.now < replicas + 1:
        return f"allows only {capacity.now} pods, but an update with maxUnavailable 0 needs {replicas + 1}"
    return ""
