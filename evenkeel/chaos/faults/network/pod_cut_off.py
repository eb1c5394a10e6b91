"""F-52: a packet filter in one pod's network namespace drops everything that enters or leaves it."""

from __future__ import annotations

import dataclasses

from evenkeel.chaos.context.aim import NamedPod
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults import pod_deletion
from evenkeel.chaos.faults.disruption import victim_footprints
from evenkeel.chaos.faults.fault import Evidence, Fault, Persistence
from evenkeel.chaos.faults.network import edge_filters
from evenkeel.chaos.faults.node_files import shell
from evenkeel.chaos.faults.pods import app_pods, unresponsive
from evenkeel.chaos.faults.victim import NoVictimError, Victim
from evenkeel.chaos.safety.blast_radius import Effect, Footprint
from evenkeel.chaos.safety.rollback import Rollback, rollback, rollback_action
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.clusters.nodes import pod_filter, timer

DELETED_VARIANT = "deleted"
DISCARD_PORT = 9  # any port would do, because a refusal is a response too


def is_cut_off(context: ExperimentContext, victim: Victim) -> bool:
    """Return whether the pod still has the rules for both directions, or has no process left."""
    listing = shell(context.cluster, victim.node, pod_filter.cut_off_state_script(victim.uid))
    # The listing is empty if the pod is gone. A missing rule counts 0, and `evidence` has made both rules drop packets.
    return not listing or all(pod_filter.parse_dropped(listing).values())


def _footprints(context: ExperimentContext, victim: Victim) -> list[Footprint]:
    return victim_footprints(
        context, victim, Effect.DELETED if victim.variant == DELETED_VARIANT else Effect.UNRESPONSIVE
    )


class PodCutOff(Fault):
    """A pod of the application is cut off from the network.

    Its processes keep running, but all packets to and from it are dropped, including those of established connections
    and of the kubelet's probes. Clients must soon be served by the other pods. A pod with `hostNetwork` is refused.
    """

    id = "F-52"
    title = "cut a pod off from the network"
    variants = {
        "any": "a Ready pod of the application",
        DELETED_VARIANT: "a Ready pod that is then deleted, so that its connections die as with its node",
    }
    application_variants = tuple(variants)
    aims = (NamedPod,)
    requirements = dataclasses.replace(unresponsive.REQUIREMENTS, permissions=pod_deletion.APP_PERMISSIONS)
    disruption = dataclasses.replace(unresponsive.DISRUPTION, footprints=_footprints)
    timing = unresponsive.TIMING
    observers = unresponsive.OBSERVERS
    persistence = Persistence(is_cut_off)

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        pod = app_pods.leaders_first(context)[0]
        victim = Victim.from_pods(pod, addresses=(pod.status.pod_ip, pod.status.host_ip), variant=variant)
        if pod.spec.host_network:
            raise NoVictimError(
                f"{victim} has hostNetwork, so it can't be cut off without its node; use partition or process-freeze"
            )
        edge_filters.require_tools(context, victim.nodes)
        return victim

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        uid = victim.uid
        context.cluster.change_node(
            victim.node, _timer_name(uid), pod_filter.cut_off_script(uid), pod_filter.reconnect_script(uid)
        )
        if victim.variant == DELETED_VARIANT:
            pod_deletion.delete_pods(context, victim)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        """Send packets in both directions between the pod and its node, and return how many the filter has dropped."""
        if victim.variant == DELETED_VARIANT:  # `inject` deletes the pod only after its filter is in place
            return pod_deletion.pod_uids(context, victim)
        pod_ip, node_ip = victim.addresses
        script = f"""\
({pod_filter.in_pod_script(victim.uid, timer.datagram_script(node_ip, DISCARD_PORT))})
{timer.connection_script(pod_ip, DISCARD_PORT)}
status=$?
({pod_filter.cut_off_state_script(victim.uid)})
exit $status"""
        result = context.cluster.exec(victim.node, ["sh", "-c", script])
        dropped = pod_filter.parse_dropped(result.stdout)
        return {
            "a connection from its node times out": result.returncode == timer.TIMEOUT_EXIT_CODE,
            **{f"{direction} packets dropped": count for direction, count in dropped.items()},
        }

    def verify(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        return bool(after) and all(after.values()) and after != before

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback:
        text = f"reconnect {victim.namespace}/{victim.name} to the network"
        return rollback(reconnect, text, context.cluster, {"node": victim.node, "uid": victim.uid})


@rollback_action("reconnect-pod")
def reconnect(cluster: Cluster, node: str, uid: str) -> None:
    cluster.restore_node(node, _timer_name(uid), pod_filter.reconnect_script(uid))


def _timer_name(uid: str) -> str:
    return f"cut-{pod_filter.checked_uid(uid)}"
