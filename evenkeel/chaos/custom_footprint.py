"""Determines which pods the actions of a user's Chaos Toolkit experiment can hit."""

from __future__ import annotations

import math
import re
from collections.abc import Iterable, Mapping
from typing import Any

from evenkeel.chaos.safety.blast_radius import Footprint
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.rest import Rest, resource_path
from evenkeel.kube.selectors import matches
from evenkeel.kube.snapshot.views.rollout import deployment_bounds

SCALE_ACTIONS = {
    "scale_deployment": "deployments",
    "scale_statefulset": "statefulsets",
    "scale_microservice": "deployments",
}

Arguments = Mapping[str, Any]


def footprints(rest: Rest, actions: Iterable[tuple[str, Arguments]]) -> list[Footprint]:
    """Return the combined footprint of chaostoolkit-kubernetes actions, given by function name and arguments.

    The actions count as simultaneous, because Chaos Toolkit does not wait for a recovery between them.

    Raises:
        ClusterError: The effect of an action is not known, or the cluster could not be read.
    """
    parts = []
    for action, arguments in actions:
        if "${" in str(arguments):
            raise ClusterError(
                f"can't tell which pods action {action} affects: "
                "its arguments contain variables that are resolved only when it runs"
            )
        if action in ("cordon_node", "uncordon_node"):
            continue
        try:
            parts.append(_footprint(rest, action, arguments))
        except (KeyError, TypeError, ValueError, re.error) as error:
            raise ClusterError(
                f"can't tell which pods action {action} affects: its arguments can't be parsed: {error}"
            ) from error
    if not parts:
        return []
    namespaces = {part.namespace for part in parts}
    combined = Footprint(
        nodes={node for part in parts for node in part.nodes},
        uids={uid for part in parts for uid in part.uids},
        namespace=namespaces.pop() if len(namespaces) == 1 else "",
        max_pods=sum(part.max_pods for part in parts),
    )
    return [combined]


def _footprint(rest: Rest, action: str, arguments: Arguments) -> Footprint:
    if action == "terminate_pods":
        return _terminated(rest, arguments)
    if action == "drain_nodes":
        nodes = rest.items("/api/v1/nodes", Node, {"labelSelector": arguments.get("label_selector") or ""})
        return Footprint(nodes=[node.name for node in nodes if arguments.get("name") in (None, "", node.name)])
    if action in SCALE_ACTIONS or action == "rollout_deployment":
        return _resized(rest, action, arguments)
    raise ClusterError(f"Evenkeel does not know which pods the experiment's action {action} affects")


def _terminated(rest: Rest, arguments: Arguments) -> Footprint:
    namespace = arguments.get("ns", "default")
    pods = rest.items(resource_path("pods", namespace), Pod, {"labelSelector": arguments.get("label_selector") or ""})
    uids = {pod.metadata.uid for pod in pods if re.search(arguments.get("name_pattern") or "", pod.name)}
    count = int(arguments.get("qty", 1))
    if arguments.get("all"):
        count = len(uids)
    elif arguments.get("mode") == "percentage":
        count = math.ceil(count * len(uids) / 100)
    return Footprint(uids=uids, namespace=namespace, max_pods=count)


def _resized(rest: Rest, action: str, arguments: Arguments) -> Footprint:
    namespace = arguments.get("ns", "default")
    path = resource_path(f"apps/v1/{SCALE_ACTIONS.get(action, 'deployments')}", namespace, arguments["name"])
    workload = rest.get(path, Deployment)  # a StatefulSet has its selector in the same place
    pods = rest.items(resource_path("pods", namespace), Pod)
    uids = {pod.metadata.uid for pod in pods if matches(workload.spec.selector, pod.labels)}
    if action in SCALE_ACTIONS:
        count = max(0, len(uids) - int(arguments["replicas"]))
    else:
        count = deployment_bounds(workload, len(uids)).unavailable
    return Footprint(uids=uids, namespace=namespace, max_pods=count)
