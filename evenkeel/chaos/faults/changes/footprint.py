"""Determines which pods a patch, or its rollback, can take out of service."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable
from operator import attrgetter
from typing import Any, NamedTuple

import msgspec

from evenkeel.chaos.context.application import Application, Workload, pods_of
from evenkeel.chaos.context.experiment_context import ExperimentContext, desired_replicas
from evenkeel.chaos.faults.changes.edit import Edit, Manifest, fields
from evenkeel.chaos.faults.disruption import rollout_effect
from evenkeel.chaos.faults.pods.revisions import rollout_bounds
from evenkeel.chaos.safety.blast_radius import LIST_TIMEOUT_S, Effect, Footprint, belongs_to_job
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.merging import value_at
from evenkeel.kube.node_matching import matches_node_affinity, toleration_matches
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.cluster import Node, Taint
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.pod import Pod, PodSpec, PodTemplate
from evenkeel.kube.objects.workload import DaemonSet, Deployment, StatefulSet
from evenkeel.kube.rest import resource_path
from evenkeel.kube.selectors import matches_map

_METADATA = {"metadata.labels", "metadata.annotations"}
_ROLLOUT = {"spec.template", "spec.strategy", "spec.updateStrategy", "spec.paused"}
_SETTINGS = {"spec.minReadySeconds", "spec.progressDeadlineSeconds", "spec.revisionHistoryLimit"}


def footprints(context: ExperimentContext, before: Manifest, after: Manifest) -> list[Footprint]:
    """Return the pods that are hit when an object changes from `before` to `after`, and back.

    Raises:
        ClusterError: The effect of a changed field is not known, or the cluster could not be read.
    """
    changed = {".".join(field[:2]) for field in fields(Edit.between(before, after).forward)}
    rule = _RULES.get((before["apiVersion"], before["kind"]))
    unknown = changed - rule.known_fields if rule else changed
    if rule is None or unknown:
        raise ClusterError(f"can't tell which pods depend on {', '.join(sorted(unknown))} of this {before['kind']}")
    hit = rule.footprint(context, msgspec.convert(before, rule.model), msgspec.convert(after, rule.model), changed)
    # A rollout that only surges takes no pod out of service. Its footprint is still returned, because an extra pod
    # may be a second writer of a volume.
    return [hit] if hit.uids and (hit.max_pods > 0 or changed & {"spec.template", "spec.replicas"}) else []


def _of_pods(pods: Iterable[Pod], namespace: str = "", max_pods: float = math.inf) -> Footprint:
    return Footprint(uids={pod.metadata.uid for pod in pods}, namespace=namespace, max_pods=max_pods)


def _of_workload(context: ExperimentContext, old: Workload, new: Workload, changed: set[str]) -> Footprint:
    """Return the workload's pods, with the number that scaling or a rollout can take out of service at once."""
    own = pods_of(context.rest, Application(type(old).__name__, old.namespace, old.name), old.spec.selector)
    pods = [pod for pod in own if not pod.metadata.deletion_timestamp]
    if "spec.template" in changed and _leaves_a_service(context, old.namespace, old.spec.template, new.spec.template):
        return _of_pods(pods, old.namespace)
    still_serving = min(desired_replicas(old), desired_replicas(new))
    if changed & _ROLLOUT:  # the rollback is a rollout too, with the old strategy
        still_serving -= max(rollout_bounds(workload).unavailable for workload in (old, new))
    hit = _of_pods(pods, old.namespace, desired_replicas(old) - still_serving if still_serving > 0 else math.inf)
    removed = desired_replicas(old) - desired_replicas(new)
    effect = Effect.DELETED if removed else rollout_effect(old, new)
    return msgspec.structs.replace(hit, scaled_down_by=max(removed, 0), effect=effect, once=not changed & _ROLLOUT)


def _of_daemon_set(context: ExperimentContext, old: DaemonSet, new: DaemonSet, changed: set[str]) -> Footprint:
    """Return the footprint of a rolling update. Raises `ClusterError` if the DaemonSet may lose all of its pods.

    The pods of a DaemonSet may serve their nodes without a Service, so the effect of losing all of them is unknown.
    """
    placement = attrgetter("node_name", "node_selector", "affinity", "tolerations")
    hit = _of_workload(context, old, new, changed)
    if hit.max_pods == math.inf or placement(old.spec.template.spec) != placement(new.spec.template.spec):
        raise ClusterError("the DaemonSet may lose all of its pods, and it is not known what depends on them")
    return hit


def _leaves_a_service(context: ExperimentContext, namespace: str, old: PodTemplate, new: PodTemplate) -> bool:
    """Return whether pods of the new template would no longer serve a Service port that the old pods serve.

    Such pods still become Ready, so the rollout goes on until the Service has lost all of the workload's pods.
    """
    return any(
        _served_ports(service, old.metadata.labels, old.spec) - _served_ports(service, new.metadata.labels, new.spec)
        for service in context.rest.items(resource_path("services", namespace), Service)
    )


def _served_ports(service: Service, labels: dict[str, str] | None, spec: PodSpec) -> set[int | str | None]:
    """Return the target ports that such a pod would serve. A Service without ports has the single port None."""
    if not matches_map(service.spec.selector, labels or {}):
        return set()
    containers = [*(spec.containers or ()), *(spec.init_containers or ())]
    names = {port.name for container in containers for port in container.ports or ()}
    targets = [port.target_port for port in service.spec.ports or ()] or [None]
    return {target for target in targets if not isinstance(target, str) or target in names}


def _of_service(context: ExperimentContext, old: Service, new: Service, changed: set[str]) -> Footprint:
    """Return the Ready pods that serve a port of the Service for which the new selector would select no pod."""
    if not (old.spec.selector and new.spec.selector):
        raise ClusterError("can't tell which endpoints a Service has without a selector")
    pods = [pod for pod in context.rest.items(resource_path("pods", old.namespace), Pod) if pod.ready]
    # A pod of a Job, or one that another fault has hit, may look Ready, but can't take over a port.
    serving = [pod for pod in pods if not (belongs_to_job(pod) or context.is_lost_to_others(pod))]
    ports_still_served = {port for pod in serving for port in _served_ports(new, pod.labels, pod.spec)}
    unselected = (pod for pod in pods if _served_ports(old, pod.labels, pod.spec) - ports_still_served)
    return msgspec.structs.replace(_of_pods(unselected, old.namespace), effect=Effect.NONE)


def _of_node(context: ExperimentContext, old: Node, new: Node, changed: set[str]) -> Footprint:
    """Return the pods that a NoExecute taint evicts, and those whose DaemonSet no longer selects the node."""
    others = [node for node in context.cluster_state().nodes if node.name != old.name]
    if old.schedulable and not new.schedulable and not any(node.ready and node.schedulable for node in others):
        raise ClusterError("no schedulable node would be left, so no pod of the cluster could be replaced")
    # A taint that the patch removes comes back with the rollback, when other pods may have moved to the node.
    old_taints = [taint for taint in old.spec.taints or () if taint.effect == "NoExecute"]
    new_taints = [taint for taint in new.spec.taints or () if taint.effect == "NoExecute"]
    if any(taint not in new_taints for taint in old_taints):
        raise ClusterError("can't tell which pods will be evicted when the rollback restores the NoExecute taint")
    daemon_sets = context.rest.items("/apis/apps/v1/daemonsets", DaemonSet) if "metadata.labels" in changed else []
    leaving = {
        daemon_set.key for daemon_set in daemon_sets if not matches_node_affinity(new, daemon_set.spec.template.spec)
    }
    query = {"fieldSelector": f"spec.nodeName={old.name}"}
    return _of_pods(
        pod
        for pod in context.rest.items("/api/v1/pods", Pod, query, timeout_s=LIST_TIMEOUT_S)
        if any(_evicts(taint, pod) for taint in new_taints)
        or (pod.controller and pod.controller.kind == "DaemonSet" and (pod.namespace, pod.controller.name) in leaving)
    )


def _evicts(taint: Taint, pod: Pod) -> bool:
    """Return whether a NoExecute taint evicts the pod.

    A toleration with `tolerationSeconds` does not protect the pod, because a test's block may last longer than that.

    Source: Kubernetes documentation, "Taints and Tolerations".
    """
    toleration = next(
        (candidate for candidate in pod.spec.tolerations or () if toleration_matches(candidate, taint)), None
    )
    return toleration is None or toleration.toleration_seconds is not None


def _of_pod(context: ExperimentContext, old: Pod, new: Pod, changed: set[str]) -> Footprint:
    return _of_pods([old], old.namespace)


class _Rule(NamedTuple):
    """How to find the footprint for one kind of object. The effect of fields outside `known_fields` is unknown."""

    model: type[Object]
    known_fields: set[str]
    footprint: Callable[[ExperimentContext, Any, Any, set[str]], Footprint]


_WORKLOAD = {"spec.replicas", *_ROLLOUT, *_SETTINGS, *_METADATA}
_RULES = {
    ("apps/v1", "Deployment"): _Rule(Deployment, _WORKLOAD, _of_workload),
    ("apps/v1", "StatefulSet"): _Rule(StatefulSet, _WORKLOAD, _of_workload),
    ("apps/v1", "DaemonSet"): _Rule(DaemonSet, _WORKLOAD, _of_daemon_set),
    ("v1", "Service"): _Rule(Service, {"spec.selector"}, _of_service),
    ("v1", "Node"): _Rule(Node, {"spec.unschedulable", "spec.taints", "metadata.labels"}, _of_node),
    ("policy/v1", "PodDisruptionBudget"): _Rule(  # it stops no pod; a drain reads it for its own footprint
        Object, {"spec.minAvailable", "spec.maxUnavailable"}, lambda *_: Footprint()
    ),
    ("v1", "Pod"): _Rule(Pod, {"spec.containers", *_METADATA}, _of_pod),
}


def deletes_volumes_when_scaled(workload: Manifest) -> bool:
    """Return whether scaling down deletes the volumes of the removed pods, which no rollback brings back.

    Source: Kubernetes documentation, "StatefulSets", on the retention of PersistentVolumeClaims.
    """
    return bool(value_at(workload, ("spec", "persistentVolumeClaimRetentionPolicy", "whenScaled")) == "Delete")
