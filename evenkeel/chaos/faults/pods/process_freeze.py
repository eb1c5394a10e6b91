"""F-51: every process of one pod gets SIGSTOP. The kernel keeps its connections open, and even accepts new ones."""

from __future__ import annotations

from collections import Counter

from evenkeel.chaos.context.aim import NamedPod
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.fault import Evidence, Fault, Persistence
from evenkeel.chaos.faults.node_files import shell
from evenkeel.chaos.faults.pods import app_pods, unresponsive
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.safety.rollback import Rollback, rollback, rollback_action
from evenkeel.kube.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.clusters.nodes import freezing, pod_filter


def is_frozen(context: ExperimentContext, victim: Victim) -> bool:
    """Return whether none of the frozen processes runs again. A process that the kubelet has killed does not run."""
    states = _process_states(context, victim)
    return bool(states) and not states["running"]


class ProcessFreeze(Fault):
    """A pod of the application hangs.

    All its processes stop, and its connections stay open. Clients must soon be served by the other pods. If a liveness
    probe fails, the kubelet restarts the container, which then runs normally.
    """

    id = "F-51"
    title = "freeze a pod's processes"
    variants = {"any": "a Ready pod of the application"}
    application_variants = tuple(variants)
    aims = (NamedPod,)
    requirements = unresponsive.REQUIREMENTS
    disruption = unresponsive.DISRUPTION
    timing = unresponsive.TIMING
    observers = unresponsive.OBSERVERS
    persistence = Persistence(is_frozen)

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        return Victim.from_pods(app_pods.ready_pods(context)[0])

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        ids = list(unresponsive.running_containers(unresponsive.current_pod(context, victim)).values())
        if not ids or not all(ids):  # an empty id would match every process of the node
            raise ClusterError(f"{victim} does not report its running containers; wait for its kubelet")
        name = timer_name(victim.uid)
        context.cluster.change_node(
            victim.node, name, freezing.freeze_script(name, ids), freezing.rollback_script(name)
        )

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        states = _process_states(context, victim)
        return {"stopped processes": states["stopped"], "processes that still run": states["running"]}

    def verify(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        return after["stopped processes"] > before["stopped processes"] and not after["processes that still run"]

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback:
        text = f"let the processes of {victim.namespace}/{victim.name} continue"
        return rollback(thaw, text, context.cluster, {"node": victim.node, "uid": victim.uid})


@rollback_action("thaw-pod")
def thaw(cluster: Cluster, node: str, uid: str) -> None:
    name = timer_name(uid)
    cluster.restore_node(node, name, freezing.rollback_script(name))


def _process_states(context: ExperimentContext, victim: Victim) -> Counter[str]:
    return Counter(shell(context.cluster, victim.node, freezing.state_script(timer_name(victim.uid))).split())


def timer_name(uid: str) -> str:
    return f"freeze-{pod_filter.checked_uid(uid)}"
