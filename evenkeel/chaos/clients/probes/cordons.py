"""Asks the scheduler whether a node is cordoned, for an account that may not read nodes.

A trial pod is created that requires both that node and a label that no node has, so the pod never runs. The scheduler
checks cordons and taints before labels, and reports the first check that fails. Its message therefore shows whether the
node is cordoned.

Source: Kubernetes documentation, "Scheduler Configuration", section "Scheduling plugins".
"""

from __future__ import annotations

import secrets
from collections.abc import Iterable

import msgspec

from evenkeel.base import progress
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.clients.probes import client, placements
from evenkeel.chaos.clients.probes.client import Client
from evenkeel.chaos.context.experiment_context import ExperimentContext, may_need_its_node
from evenkeel.chaos.safety import safety_session
from evenkeel.chaos.safety.preflight import Refusal
from evenkeel.kube import admission
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import RestError, resource_path

TIMEOUT_S = 5.0
POLL_S = 0.1
ABSENT_LABEL = "evenkeel.dev/no-such-node"
CLOSED = ("were unschedulable", "untolerated taint")


def refusals(context: ExperimentContext, pods: Iterable[Pod]) -> list[Refusal]:
    """Return a refusal for each cordoned or tainted node that may be the only place for a pod's replacement.

    Only a run that is confined to a namespace is checked here, because other runs have already read the nodes. The
    check creates a pod, so it is also skipped until the run holds its Lease.
    """
    if not (context.cluster.confined_to and safety_session.holds_lease(context.cluster)):
        return []
    refused = []
    pod_by_node = {pod.spec.node_name: pod for pod in pods if may_need_its_node(pod)}
    for node, pod in pod_by_node.items():
        try:
            reason = _scheduler_response(context, pod)
        except RestError as error:
            progress.report(f"node {node} may be cordoned, and leave the successor of {pod.name} Pending: {error}")
            continue
        if any(phrase in reason for phrase in CLOSED):
            observed = f"cordoned or tainted, and the replacement of pod {pod.name} may fit on no other node"
            refused.append(Refusal(f"Node {node}", observed, "wait until its maintenance has ended"))
    return refused


def _scheduler_response(context: ExperimentContext, pod: Pod) -> str:
    """Return why a trial pod with the tolerations of `pod` does not fit on its node. Raises `RestError`."""
    if not (candidates := placements.candidates(context, ())):
        raise RestError("no pod of the application can be the model for a trial pod")
    run, namespace = f"cordon-{secrets.token_hex(3)}", candidates[0].namespace
    trial = Client(context.rest, run, candidates[0], [])
    manifest = trial.admitted_pod(lasts_s=0)
    terms = [{"matchFields": [{"key": "metadata.name", "operator": "In", "values": [pod.spec.node_name]}]}]
    manifest["spec"] |= {
        "nodeName": "",
        "nodeSelector": {ABSENT_LABEL: "true"},
        "affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}}},
        "tolerations": msgspec.to_builtins(pod.spec.tolerations),
    }
    with safety_session.for_cluster(context.cluster).holding(client.removals(context.cluster, run, [], namespace)):
        context.rest.post(resource_path("pods", namespace), manifest, timeout_s=admission.TIMEOUT_S)
        for _ in attempts(TIMEOUT_S, POLL_S):
            current = trial.read_pod()
            for condition in (current and current.status.conditions) or ():
                if condition.type == "PodScheduled":
                    return condition.message
    raise RestError(f"the scheduler did not respond to a trial pod within {TIMEOUT_S:.0f} s")
