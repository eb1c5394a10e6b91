"""Determines which pods the actions of a user's Chaos Toolkit experiment can hit."""

from __future__ import annotations

import math
import re
from collections.abc import Iterable, Mapping
from typing import Any

from evenkeel.chaos.custom_activities import Activity, variable_names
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


def footprints(rest: Rest, activities: Iterable[Activity]) -> list[Footprint]:
    """Return the combined footprint of activities that change something.

    They count as simultaneous, because Chaos Toolkit does not wait for a recovery between them.

    Raises:
        ClusterError: The effect of an activity is not known, or the cluster could not be read.
    """
    parts = []
    for activity in activities:
        try:
            part = _footprint(rest, activity.function, activity.arguments)
        except (KeyError, TypeError, ValueError, OverflowError, re.error) as error:
            raise ClusterError(f"can't tell which pods {activity.name!r} affects: {error}") from error
        if part.max_pods > 0:
            parts.append(part)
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
    if names := variable_names(arguments):
        raise ValueError(f"the value of {', '.join(names)} is known only when it runs")
    if action in ("cordon_node", "uncordon_node"):
        return Footprint(max_pods=0)
    if action == "terminate_pods":
        return _terminated(rest, arguments)
    if action == "drain_nodes":
        nodes = rest.items("/api/v1/nodes", Node, {"labelSelector": arguments.get("label_selector") or ""})
        return Footprint(nodes=[node.name for node in nodes if arguments.get("name") in (None, "", node.name)])
    if action in SCALE_ACTIONS or action == "rollout_deployment":
        return _resized(rest, action, arguments)
    raise ValueError("Evenkeel does not know what it does")


def _terminated(rest: Rest, arguments: Arguments) -> Footprint:
    namespace = str(arguments["ns"])
    pods = rest.items(resource_path("pods", namespace), Pod, {"labelSelector": arguments.get("label_selector") or ""})
    uids = {pod.metadata.uid for pod in pods if re.search(arguments.get("name_pattern") or "", pod.name)}
    count = float(arguments["qty"])
    if arguments.get("all"):
        count = len(uids)
    elif arguments.get("mode") == "percentage":
        count = math.ceil(count * len(uids) / 100)
    return Footprint(uids=uids, namespace=namespace, max_pods=count)


def _resized(rest: Rest, action: str, arguments: Arguments) -> Footprint:
    namespace = str(arguments["ns"])
    path = resource_path(f"apps/v1/{SCALE_ACTIONS.get(action, 'deployments')}", namespace, str(arguments["name"]))
    workload = rest.get(path, Deployment)  # a StatefulSet has its selector in the same place
    pods = rest.items(resource_path("pods", namespace), Pod)
    uids = {pod.metadata.uid for pod in pods if matches(workload.spec.selector, pod.labels)}
    if action in SCALE_ACTIONS:
        count = len(uids) - int(arguments["replicas"])
    else:
        count = deployment_bounds(workload, len(uids)).unavailable
    return Footprint(uids=uids, namespace=namespace, max_pods=count)
