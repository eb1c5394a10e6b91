"""ELA-09: the node autoscaler, if there is one, adds a node for unschedulable pods."""

from __future__ import annotations

from typing import Any

from evenkeel.chaos.load.context import LoadContext, NotApplicableError
from evenkeel.chaos.load.evaluation import Evaluation
from evenkeel.chaos.load.load_block import LoadTestError
from evenkeel.chaos.load.recording import LoadRecording
from evenkeel.chaos.load.scenario import LoadScenario
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.quantities import quantity
from evenkeel.kube.rest import Rest, resource_path

SERVICE = "filler"
NODE_CPU_SHARE = 0.6  # of a node's CPU that each pod requests, so that two never fit on one node
READY_TIMEOUT_S = 600.0
AUTOSCALER_PATHS = (
    "/apis/karpenter.sh/v1/nodepools",
    "/api/v1/namespaces/kube-system/configmaps/cluster-autoscaler-status",
)
"""API paths that show that a node autoscaler is installed: Karpenter's API, and cluster-autoscaler's status."""


class NodeScaling(LoadScenario):
    name = "node-scaling"
    title = "A node is added for a pod that fits on no other"
    controls = ("ELA-09",)
    variants = {"one-too-many": "pods as large as a node, one more than there are nodes"}
    estimated_duration_s = 300

    def run(self, context: LoadContext) -> None:
        if all(context.rest.find(path, Object) is None for path in AUTOSCALER_PATHS):
            raise NotApplicableError(
                "no node autoscaler was found in the cluster (neither Karpenter nor cluster-autoscaler); "
                "this test needs one"
            )
        before = _workers(context.rest)
        context.values["nodes-before"] = len(before)
        size = max((quantity((node.status.allocatable or {}).get("cpu", 0)) for node in before), default=0)
        pods = len(before) + 1
        context.apply(*context.manifest(SERVICE, replicas=pods, cpu=f"{float(size) * NODE_CPU_SHARE * 1000:.0f}m"))
        service = context.workload(SERVICE)
        context.watch(service)
        context.wait("a pod is unschedulable", lambda: _has_unschedulable_pod(context), 60)
        context.mark("load", "a pod is unschedulable")
        try:
            context.wait_ready(service, pods, READY_TIMEOUT_S)
            context.mark("recovered", "every pod is Ready")
        except LoadTestError:
            context.mark("ended", f"timed out after {READY_TIMEOUT_S:.0f} s")
        context.values["nodes-after"] = len(_workers(context.rest))

    def evaluate(self, recording: LoadRecording, evaluation: Evaluation) -> None:
        added = recording.values["nodes-after"] - recording.values["nodes-before"]
        evaluation.add_figure("nodes-added", f"{added:.0f} node(s) more than before", added, 1, at_least=True)
        start = recording.span[0]
        ready = recording.mark_time("recovered")
        evaluation.add_duration("pod-ready", "the unschedulable pod was Ready", start, ready, 300)


def _workers(rest: Rest) -> list[Node]:
    nodes = rest.items("/api/v1/nodes", Node)
    return [node for node in nodes if node.ready and not node.control_plane and not node.spec.unschedulable]


def _has_unschedulable_pod(context: LoadContext) -> bool:
    pods: dict[str, Any] = context.rest.get(resource_path("pods", context.namespace), dict)
    conditions = [condition for pod in pods["items"] for condition in pod["status"].get("conditions", ())]
    return any(condition.get("reason") == "Unschedulable" for condition in conditions)
