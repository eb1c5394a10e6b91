"""F-06: nobody looks after a worker's containers any more. No client may notice: neither when the kubelet stops, nor
when the pods are replaced because the node seems dead, nor when it comes back and ends the ones that were replaced."""

from __future__ import annotations

import time

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import replacements
from evenkeel.chaos.faults.fault import Evidence, Observation, Victim
from evenkeel.chaos.faults.workers import NodesHit, busiest
from evenkeel.clusters.cluster import Capability, Cluster
from evenkeel.kube.rest import RestError, name
from evenkeel.safety.preflight import Permission
from evenkeel.safety.undo import Undo, rollback, undoes
from evenkeel.snapshot.views.leases import HEARTBEATS

SERVICES = {"kubelet": "kubelet", "runtime": "containerd"}
ANSWER_S = 10.0


class KubeletStop(NodesHit):
    """A worker's kubelet or container runtime stops.

    Its containers go on running, and no client may notice. Target kubelet stops the kubelet, target runtime the
    container runtime.
    """

    id = "F-06"
    title = "stop a node's agent"
    targets = {
        "kubelet": "the kubelet of the worker that runs most pods of the application",
        "runtime": "that worker's container runtime",
    }
    observe_s = (15, 90)
    soaks = True
    needs = {Capability.NODE_SERVICES}
    permissions = (Permission("get", "nodes/proxy"), Permission("get", "leases", "coordination.k8s.io", HEARTBEATS))
    proof_within_s = 120.0

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        """Counts no replicas: what was not lost need not be replaced."""
        worker = busiest(context)
        return Victim("Service", SERVICES[target], node=worker.name, why=f"of {worker.name}, which {worker.why}")

    def rollback(self, context: ExperimentContext, victim: Victim) -> Undo:
        text = f"start {victim.name} of {victim.node} again"
        return rollback(start_service, text, context.cluster, {"node": victim.node, "service": victim.name})

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        """A kubelet that runs renews its node's Lease; one whose runtime is gone can't say which pods run."""
        if victim.name == SERVICES["kubelet"]:
            return {f"Lease {HEARTBEATS}/{victim.node}": _renewing(context, victim.node)}
        return {f"running pods of {victim.node}": _lists_pods(context, victim.node)}

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        context.cluster.stop_service(victim.node, victim.name)

    def over(self, seen: Observation) -> bool:
        """When the pods of the node that seems dead are replaced."""
        return replacements.RESTORED in replacements.happened(seen)


def _renewing(context: ExperimentContext, node: str) -> str:
    """Whether the node's Lease is renewed: looked at twice, half its duration apart, while a kubelet renews it after a
    quarter. Raises `RestError`."""
    try:
        before = context.lease(node, HEARTBEATS)
        time.sleep((before.spec.lease_duration_seconds or 40) / 2)
        after = context.lease(node, HEARTBEATS)
    except RestError as error:
        if error.status != 404 or any(one.name == node for one in context.nodes()):
            raise
        return "was deleted with its node"
    return "stands still" if after.spec.renew_time == before.spec.renew_time else "is renewed"


def _lists_pods(context: ExperimentContext, node: str) -> str:
    """Whether the kubelet gets an answer from its runtime. Raises `RestError` when the kubelet can't be asked."""
    try:
        context.rest.request("GET", f"/api/v1/nodes/{name(node)}/proxy/runningpods/", timeout_s=ANSWER_S)
    except RestError as error:
        if error.status == 500:  # the kubelet itself answered
            return "unknown to its kubelet"
        raise
    return "known"


@undoes
def start_service(cluster: Cluster, node: str, service: str) -> None:
    """Start a service of a node; running already is fine. A node that is off is left to whoever switched it off."""
    cluster.start_service(node, service)
