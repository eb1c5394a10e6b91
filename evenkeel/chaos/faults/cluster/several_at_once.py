"""F-29: several nodes fail, together or one after another.

With a pair, the controller manager that would detect the failed worker can fail with it. Rebooting the workers in turn
is what an operating system upgrade does.
"""

from __future__ import annotations

import msgspec

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults import components, node_failures
from evenkeel.chaos.faults.disruption import FaultDisruption
from evenkeel.chaos.faults.etcd import etcd
from evenkeel.chaos.faults.fault import Evidence, Fault, Persistence, Timing
from evenkeel.chaos.faults.fault_checks import During, SingleLeader
from evenkeel.chaos.faults.observation import Observation
from evenkeel.chaos.faults.observers import Steps, Until
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.node_replacement import VictimNodes
from evenkeel.chaos.history.observer import NODES
from evenkeel.chaos.result import Check, checked
from evenkeel.chaos.safety.blast_radius import Effect, Footprint
from evenkeel.chaos.safety.etcd_quorum import require_etcd_quorum
from evenkeel.chaos.safety.preflight import Permission, Refusal, require_surviving_nodes
from evenkeel.chaos.safety.rollback import Rollback
from evenkeel.kube.clusters.cluster import Capability
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import RestError

PAIR_VARIANT = "pair"
ROLLING_VARIANT = "rolling"
REBOOT_TIMEOUT_S = 90.0
MANAGED_REBOOT_TIMEOUT_S = 600.0  # a node group may replace the machine
FAILURE_DETECTION_DELAY_S = 3.0  # a failed node can go undetected this long, and the cluster looks healthy meanwhile


def require_spare_nodes(context: ExperimentContext, victim: Victim) -> list[Refusal]:
    if victim.variant == PAIR_VARIANT:
        return node_failures.require_spare_nodes(context, victim)
    cluster_state = context.cluster_state()
    safeguards = (require_etcd_quorum, require_surviving_nodes)
    return [refusal for node in victim.nodes for require in safeguards for refusal in require(cluster_state, [node])]


def footprints(context: ExperimentContext, victim: Victim) -> list[Footprint]:
    if victim.variant == PAIR_VARIANT:
        return node_failures.power_footprints(context, victim)
    return [Footprint(nodes=[node], effect=Effect.STOPPED) for node in victim.nodes]


def one_at_a_time(observation: Observation) -> Check:
    down: set[str] = set()
    most_down: set[str] = set()
    for change in observation.after_injection:
        kind, _, node = change.key.partition("/")
        if kind != "node" or node not in observation.victim.nodes:
            continue
        # A deleted node never becomes Ready; the injection waits for its replacement.
        if change.new in ("Ready", None):
            down.discard(node)
        else:
            down.add(node)
        most_down = max(most_down, set(down), key=len)
    if len(most_down) > 1:
        return checked("one-at-a-time", False, f"{', '.join(sorted(most_down))} were not Ready at the same time")
    return checked("one-at-a-time", True, "at most one of the rebooted nodes was not Ready at any time")


def _is_rolling(observation: Observation) -> bool:
    return observation.victim.variant == ROLLING_VARIANT


class SeveralAtOnce(Fault):
    """Several nodes fail, at once or in turn.

    The target `pair` powers off two nodes together: the control-plane node of etcd's leader and the busiest worker. The
    target `rolling` reboots every worker, one after another, each when the cluster is healthy again.
    """

    id = "F-29"
    title = "lose several nodes"
    variants = {
        PAIR_VARIANT: "the node of etcd's leader and the worker that runs most pods of the application, at once",
        ROLLING_VARIANT: "every worker is rebooted, one after another, each when the cluster is healthy again",
    }
    application_variants = tuple(variants)
    control_plane_variants = (PAIR_VARIANT,)
    requirements = Requirements(
        capabilities={Capability.NODE_POWER},
        components=(components.two_workers,),
        variant_components={PAIR_VARIANT: (components.etcd_pods,)},
        permissions=(*node_failures.CONTROL_PLANE_PERMISSIONS, Permission("list", "pods")),
    )
    disruption = FaultDisruption(safeguards=(require_spare_nodes,), footprints=footprints)
    timing = Timing(observe_s=(10, 460), healthy_within_s=240)
    observers = (
        Steps(node_failures.untimed_failure_steps),
        Until(lambda observation: _is_rolling(observation) or node_failures.all_nodes_became_not_ready(observation)),
    )
    checks = (
        SingleLeader(),
        During(lambda observation: [one_at_a_time(observation)] if _is_rolling(observation) else [], pollers=(NODES,)),
    )
    persistence = Persistence(
        lambda context, victim: victim.variant != PAIR_VARIANT or node_failures.are_off(context, victim),
        lambda context, victim: victim.variant == PAIR_VARIANT and not context.cluster.can_keep_nodes_off,
    )

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        if variant == PAIR_VARIANT:
            leader = etcd.leadership(context).leader
            worker = node_failures.busiest_worker(context).name
            pair = node_failures.nodes_with_leaders(context, [leader, worker], leader, "Nodes")
            return msgspec.structs.replace(node_failures.with_lost_replica_count(context, pair), variant=variant)
        nodes = tuple(sorted(node.name for node in context.nodes() if node.is_worker and not node.is_virtual))
        return Victim("Nodes", ", ".join(nodes), nodes=nodes, reason="one after the other", variant=variant)

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        if victim.variant == PAIR_VARIANT:
            node_failures.power_off(context, victim)
            return
        for node in victim.nodes:
            _reboot_and_wait(context, node)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        return node_failures.boot_ids(context, victim)

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback:
        return node_failures.power_on_rollback(context, victim)


def _reboot_and_wait(context: ExperimentContext, node: str) -> None:
    """Reboot a node, and wait until it or its replacement is in service. Raises `ClusterError` after a timeout."""
    containers = _container_ids(context, node)
    rebooted = VictimNodes(context.nodes(), [node])
    context.cluster.reboot(node)
    node_failures.wait_until_healthy(
        lambda: context.health_problems() or rebooted.poll(context) or _stale_status(context, node, containers),
        MANAGED_REBOOT_TIMEOUT_S if context.is_control_plane_hidden else REBOOT_TIMEOUT_S,
        FAILURE_DETECTION_DELAY_S,
        f"the reboot of {node}",
    )


def _container_ids(context: ExperimentContext, node: str) -> set[str]:
    pods = context.rest.items("/api/v1/pods", Pod, {"fieldSelector": f"spec.nodeName={node}"})
    return {
        status.container_id
        for pod in pods
        if not pod.finished
        for status in pod.status.container_statuses or ()
        if status.container_id
    }


def _stale_status(context: ExperimentContext, node: str, old_containers: set[str]) -> list[str]:
    try:
        stale = old_containers & _container_ids(context, node)
    except RestError as error:
        return [str(error)]
    return [f"{node} has not reported since its reboot"] if stale else []
