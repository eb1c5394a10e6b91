"""Determines which pods the actions of a user's Chaos Toolkit experiment can hit."""

from __future__ import annotations

import math
import re
from collections.abc import Iterable, Mapping
from typing import Any

from evenkeel.chaos.context.application import DEPLOYMENT, STATEFUL_SET, Application, pods_of
from evenkeel.chaos.faults.changes.footprint import deletes_volumes_when_scaled
from evenkeel.chaos.faults.disruption import rollout_effect
from evenkeel.chaos.faults.files.activities import Activity, is_namespace_name, variable_names
from evenkeel.chaos.safety import overlap
from evenkeel.chaos.safety.blast_radius import Effect, Footprint, read_pods
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.rest import Rest, resource_path
from evenkeel.kube.snapshot.views.rollout import deployment_bounds

SCALE_ACTIONS = {
    "scale_deployment": "deployments",
    "scale_statefulset": "statefulsets",
    "scale_microservice": "deployments",
}
CORDON_ACTIONS = frozenset({"cordon_node", "drain_nodes"})
SELF_HEALING_ACTIONS = frozenset({"terminate_pods", "rollout_deployment", "uncordon_node"})
"""The actions of chaostoolkit-kubernetes that need no rollback, because controllers replace the pods."""

Arguments = Mapping[str, Any]


def is_bounded(activity: Activity) -> bool:
    """Return whether Evenkeel knows the action, and all its arguments before the run."""
    known = CORDON_ACTIONS | SCALE_ACTIONS.keys() | SELF_HEALING_ACTIONS
    return activity.function in known and not variable_names(activity.arguments)


def footprints(rest: Rest, activities: Iterable[Activity]) -> list[Footprint]:
    """Return the footprints of activities that change something.

    Those that take pods away share one, because Chaos Toolkit does not wait for a recovery between them. Raises
    `ClusterError` if an effect is unknown, or if the activities cordon or drain every worker.
    """
    removing_pods = []
    surging = []  # the rollouts and scale-ups, which have footprints of their own
    cordoned: set[str] = set()
    for activity in activities:
        if (part := footprint(rest, activity)).max_pods > 0:
            removing_pods.append(part)
        elif part.uids and activity.function != "terminate_pods":
            surging.append(part)
        if activity.function == "cordon_node":
            cordoned.update(node.name for node in selected_nodes(rest, activity.arguments))
    namespaces = {part.namespace for part in removing_pods}
    combined = Footprint(
        nodes={node for part in removing_pods for node in part.nodes},
        uids={uid for part in removing_pods for uid in part.uids},
        namespace=namespaces.pop() if len(namespaces) == 1 else "",
        max_pods=sum(part.max_pods for part in removing_pods),
        max_nodes=sum(min(part.max_nodes, len(part.nodes)) for part in removing_pods),
        effect=Effect.STOPPED if {part.effect for part in removing_pods} == {Effect.STOPPED} else Effect.DELETED,
        once=all(part.once for part in removing_pods),
    )
    if cordoned:
        nodes = rest.items("/api/v1/nodes", Node)
        workers = [node for node in nodes if node.is_worker] or nodes
        if combined.covers_nodes({node.name for node in workers} - cordoned):
            raise ClusterError("the file cordons every worker node, so no pod of the cluster could be replaced")
    return [combined, *surging] if removing_pods else surging


def footprint(rest: Rest, activity: Activity) -> Footprint:
    try:
        return _footprint(rest, activity.function, activity.arguments)
    except (KeyError, TypeError, ValueError, OverflowError, re.error) as error:
        raise ClusterError(f"can't tell which pods {activity.name!r} affects: {error}") from error


def require_safe_deletion(rest: Rest, activity: Activity) -> None:
    """Raise `ClusterError` if an activity may force-delete a pod whose successor shares its volume or identity."""
    if activity.function == "terminate_pods" and is_bounded(activity):
        selected = footprint(rest, activity)
        pods = list(filter(selected.includes, read_pods(rest, selected.namespace)))
        # Even without a grace period of zero in the call, the deletion is forced if the call uses the pod's own grace
        # period (-1), and that is zero.
        if not activity.force_deletes_in:
            pods = [pod for pod in pods if pod.spec.grace_seconds == 0 and activity.arguments["grace_period"] == -1]
    else:
        # A wildcard or a variable may stand for any namespace. The empty name reads the pods of all of them.
        namespaces = {name if is_namespace_name(name) else "" for name in activity.force_deletes_in}
        pods = [pod for namespace in sorted(namespaces) for pod in read_pods(rest, namespace)]
    for pod in pods:
        if shared := overlap.shared_with_successor(pod):
            raise ClusterError(
                f"refused: {activity.name!r} may force-delete Pod {pod.namespace}/{pod.name}, whose successor would "
                f"start while it still uses {', '.join(shared)}; delete pods with a grace period of at least "
                f"{overlap.MIN_SAFE_GRACE_S} s instead"
            )


def require_kept_volumes(rest: Rest, activity: Activity) -> None:
    """Raise `ClusterError` if an activity may scale down a StatefulSet that deletes the volumes of removed pods."""
    if activity.function != "scale_statefulset":
        return
    namespace, name, replicas = (str(activity.arguments.get(key)) for key in ("ns", "name", "replicas"))
    path = (
        resource_path("apps/v1/statefulsets", namespace)
        if is_namespace_name(namespace)
        else "/apis/apps/v1/statefulsets"
    )
    for workload in filter(deletes_volumes_when_scaled, rest.items(path, dict)):
        may_be_named = name == workload["metadata"]["name"] or variable_names(name)
        if may_be_named and not (replicas.isdigit() and int(replicas) >= workload["spec"]["replicas"]):
            raise ClusterError(
                f"refused: {activity.name!r} may scale down StatefulSet {workload['metadata']['name']}, which deletes "
                "the volumes of the removed pods; set whenScaled to Retain"
            )


def selected_nodes(rest: Rest, arguments: Arguments) -> list[Node]:
    nodes = rest.items("/api/v1/nodes", Node, {"labelSelector": arguments.get("label_selector") or ""})
    return [node for node in nodes if arguments.get("name") in (None, "", node.name)]


def workload_path(action: str, arguments: Arguments) -> str:
    kind = SCALE_ACTIONS.get(action, "deployments")
    return resource_path(f"apps/v1/{kind}", str(arguments["ns"]), str(arguments["name"]))


def _footprint(rest: Rest, action: str, arguments: Arguments) -> Footprint:
    if names := variable_names(arguments):
        raise ValueError(f"the value of {', '.join(names)} is known only when it runs")
    if action in ("cordon_node", "uncordon_node"):
        return Footprint(max_pods=0)
    if action == "terminate_pods":
        return _terminated(rest, arguments)
    if action == "drain_nodes":
        count = math.inf if arguments["count"] is None else max(int(arguments["count"]), 0)
        return Footprint(nodes=[node.name for node in selected_nodes(rest, arguments)], max_nodes=count)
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
    return Footprint(uids=uids, namespace=namespace, max_pods=count, once=True)


def _resized(rest: Rest, action: str, arguments: Arguments) -> Footprint:
    namespace = str(arguments["ns"])
    path = workload_path(action, arguments)
    workload = rest.get(path, Deployment)  # a StatefulSet has its selector in the same place
    app = Application(STATEFUL_SET if action == "scale_statefulset" else DEPLOYMENT, namespace, str(arguments["name"]))
    uids = {pod.metadata.uid for pod in pods_of(rest, app, workload.spec.selector)}
    if action in SCALE_ACTIONS:
        removed = len(uids) - int(arguments["replicas"])
        return Footprint(uids=uids if removed else (), namespace=namespace, max_pods=max(removed, 0), once=True)
    unavailable = deployment_bounds(workload, len(uids)).unavailable
    return Footprint(uids=uids, namespace=namespace, max_pods=unavailable, effect=rollout_effect(workload))
