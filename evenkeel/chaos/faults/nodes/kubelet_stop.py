"""F-06: a worker's kubelet or container runtime stops while its containers keep running.

Clients must not be affected by the stop, by the replacement of the pods once the node is NotReady, or by the
termination of the old pods when the kubelet returns.
"""

from __future__ import annotations

from evenkeel.base.timing import clock
from evenkeel.chaos.context.aim import NamedNode
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults import node_failures, replacements
from evenkeel.chaos.faults.fault import Evidence, Fault, Persistence, Timing
from evenkeel.chaos.faults.observation import Observation
from evenkeel.chaos.faults.observers import Steps, Until
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.safety.preflight import Permission
from evenkeel.chaos.safety.rollback import Rollback, rollback, rollback_action
from evenkeel.kube.clusters.cluster import Capability, Cluster
from evenkeel.kube.rest import RestError, quote_name
from evenkeel.kube.snapshot.views.leases import NODE_LEASE_NAMESPACE

SYSTEMD_UNIT_BY_VARIANT = {"kubelet": "kubelet", "runtime": "containerd"}
KUBELET_TIMEOUT_S = 10.0


def pods_replaced(observation: Observation) -> bool:
    """If a test has named a node that runs no pod of the application, that node only has to become NotReady."""
    if observation.victim.spares_application:
        return node_failures.all_nodes_became_not_ready(observation)
    return replacements.REPLICAS_RESTORED_EVENT in replacements.event_times(observation)


class KubeletStop(Fault):
    """A worker's kubelet or container runtime stops.

    Its containers keep running, and clients must not be affected. The target `kubelet` stops the kubelet, and the
    target `runtime` stops the container runtime.
    """

    id = "F-06"
    title = "stop a node's agent"
    variants = {
        "kubelet": "the kubelet of the worker that runs most pods of the application",
        "runtime": "that worker's container runtime",
    }
    application_variants = tuple(variants)
    aims = (NamedNode,)
    requirements = Requirements(
        capabilities={Capability.NODE_SERVICES},
        permissions=(
            Permission("get", "nodes/proxy"),
            Permission("get", "leases", "coordination.k8s.io", NODE_LEASE_NAMESPACE),
        ),
    )
    disruption = node_failures.NODE_DISRUPTION
    timing = Timing(observe_s=(15, 90), verify_timeout_s=120.0)
    observers = (Steps(node_failures.failure_steps), Until(pods_replaced))
    persistence = Persistence()

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        """Return the systemd unit to stop on the chosen node."""
        worker = node_failures.chosen_node(context)
        return Victim(
            "Service",  # a systemd unit, not a Kubernetes Service
            SYSTEMD_UNIT_BY_VARIANT[variant],
            nodes=worker.nodes,
            spares_application=not worker.replicas,
            reason=f"of {worker.name}, which {worker.reason}" if worker.reason else f"of {worker.name}",
        )

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        context.cluster.stop_service(victim.node, victim.name)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        if victim.name == SYSTEMD_UNIT_BY_VARIANT["kubelet"]:
            return {f"Lease {NODE_LEASE_NAMESPACE}/{victim.node}": _lease_state(context, victim.node)}
        return {f"running pods of {victim.node}": _runtime_state(context, victim.node)}

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback:
        text = f"start {victim.name} of {victim.node} again"
        return rollback(start_service, text, context.cluster, {"node": victim.node, "service": victim.name})


def _lease_state(context: ExperimentContext, node: str) -> str:
    """Read the Lease twice, half of its duration apart. A running kubelet renews it after a quarter of its duration."""
    try:
        before = context.lease(node, NODE_LEASE_NAMESPACE)
        clock.sleep((before.spec.lease_duration_seconds or 40) / 2)
        after = context.lease(node, NODE_LEASE_NAMESPACE)
    except RestError as error:
        if error.status != 404 or any(listed.name == node for listed in context.nodes()):
            raise
        return "was deleted with its node"
    return "is not renewed" if after.spec.renew_time == before.spec.renew_time else "is renewed"


def _runtime_state(context: ExperimentContext, node: str) -> str:
    try:
        context.rest.request("GET", f"/api/v1/nodes/{quote_name(node)}/proxy/runningpods/", timeout_s=KUBELET_TIMEOUT_S)
    except RestError as error:
        if error.status == 500:  # the kubelet itself responded
            return "unknown to its kubelet"
        raise
    return "known"


@rollback_action("start-node-service")
def start_service(cluster: Cluster, node: str, service: str) -> None:
    cluster.start_service(node, service)
