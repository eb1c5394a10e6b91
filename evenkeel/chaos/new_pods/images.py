"""Finds out which images a new pod would run, and whether a node would take it, without running its program.

A trial pod has the workload's images and node constraints, but neither its labels nor its volumes. Its command is a
file that is no program, so its containers end as soon as the kubelet has pulled their images and reported the digests.
"""

from __future__ import annotations

import copy
from collections.abc import Iterable, Sequence

import msgspec

from evenkeel.base.timing.waiting import attempts, run_concurrently
from evenkeel.chaos.clients.probes import pod_manifest
from evenkeel.chaos.context.application import DAEMON_SET
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.new_pods import configuration, trial_pod
from evenkeel.chaos.new_pods.obstacle import Cause, Obstacle
from evenkeel.chaos.new_pods.replacement import Manifest, Replacement
from evenkeel.kube import own_pods
from evenkeel.kube.objects.pod import Container, ContainerStatus, Pod
from evenkeel.kube.objects.policy import LimitRange
from evenkeel.kube.rest import resource_path
from evenkeel.kube.unstructured import mapping, mappings

PULL_TIMEOUT_S = 300.0
PULL_FAILURES = ("ErrImageNeverPull", "ImagePullBackOff", "InvalidImageName")
_POD_FIELDS = (
    *("securityContext", "serviceAccountName", "imagePullSecrets", "runtimeClassName", "os"),
    *("tolerations", "nodeSelector", "schedulerName"),
)
_CONTAINER_FIELDS = ("name", "image", "imagePullPolicy", "securityContext")
_NO_PROGRAM = {"path": "none", "mode": 0o555, "fieldRef": {"fieldPath": "metadata.name"}}
_REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"


def statuses(pod: Pod) -> list[ContainerStatus]:
    return [*(pod.status.init_container_statuses or ()), *(pod.status.container_statuses or ())]


def _digests(pod: Pod) -> dict[str, str]:
    return {status.name: status.image_id.rpartition(":")[2] for status in statuses(pod) if status.image_id}


def differences(new: Pod, old: Sequence[Pod], containers: Iterable[Container]) -> list[str]:
    """Describe each of the `containers` whose image in `new` has another digest than in one of the `old` pods."""
    digests = _digests(new)
    return [
        f"the image of container {container.name} has changed"
        for container in containers
        if (digest := digests.get(container.name))
        if any(_digests(pod).get(container.name, digest) != digest for pod in old)
    ]


def changed(replacement: Replacement, new: Pod) -> list[str]:
    """An injected sidecar is not compared, because it is not the workload's to release."""
    return differences(new, replacement.old, (container for _, container in replacement.pod.spec.all_containers))


def unreleased(replacement: Replacement, changes: Sequence[str]) -> Obstacle:
    observed = configuration.after(changes, "a new pod would release that other digest")
    return replacement.obstacle(Cause.OTHER_IMAGE, observed, "release it yourself, or pin the running image by digest")


def obstacle(context: ExperimentContext, replacement: Replacement) -> Obstacle | None:
    """Try the node of the old pod, and another one. Raises what `trial_pod.created` raises."""
    old = replacement.old[0]
    is_per_node = old.controller is not None and old.controller.kind == DAEMON_SET
    places = [old.spec.node_name] if is_per_node else [old.spec.node_name, ""]
    tried = run_concurrently(lambda node: _pull(context, replacement, node), places)
    for pod in filter(None, tried.values()):
        if changes := changed(replacement, pod):
            return unreleased(replacement, changes)
        if failure := _pull_failure(pod):
            observed = f"node {pod.spec.node_name} does not get its image: {failure}"
            is_elsewhere = pod.spec.node_name != old.spec.node_name
            return replacement.obstacle(Cause.UNCHECKED if is_elsewhere else Cause.CRASHES, observed)
    is_tied = is_per_node or old.spec.has_claim  # its volume may be local
    candidates = [tried[old.spec.node_name]] if is_tied else list(tried.values())
    if all(refusals := [_scheduler_refusal(pod) for pod in candidates]):
        observed = f"the replacement of pod {old.name} may fit on no node: {refusals[0]}"
        return replacement.obstacle(Cause.UNSCHEDULABLE, observed, "see to its node selector, affinity and tolerations")
    is_pinned = all("@" in container.image for _, container in replacement.pod.spec.all_containers)
    if is_pinned or any(pod and _has_pulled(pod) for pod in tried.values()):
        return None
    observed = "its image may have changed, and the pod that would show that was not admitted or did not start"
    return replacement.obstacle(Cause.UNCHECKED, observed, "make room for a small pod, or pin the image by digest")


def _pull(context: ExperimentContext, replacement: Replacement, node: str) -> Pod | None:
    with trial_pod.created(context, _manifest(context, replacement, node)) as name:
        pod = None
        for _ in attempts(PULL_TIMEOUT_S, trial_pod.POLL_S) if name else ():
            context.checkpoint()
            pod = context.pod(replacement.namespace, name)
            if pod is None or trial_pod.has_no_node(pod) or pod.finished or _has_pulled(pod) or _pull_failure(pod):
                break
        return pod


def _has_pulled(pod: Pod) -> bool:
    return _digests(pod).keys() >= {container.name for container in pod.spec.containers or ()}


def _pull_failure(pod: Pod) -> str:
    waiting = ((status.name, status.state.waiting.reason) for status in statuses(pod) if status.state.waiting)
    return next((f"container {name} is in {reason}" for name, reason in waiting if reason in PULL_FAILURES), "")


def _scheduler_refusal(pod: Pod | None) -> str:
    """A lack of room does not count, because the old pod leaves its own."""
    condition = pod.status.condition("PodScheduled") if pod else None
    message = condition.message if condition and condition.reason == "Unschedulable" else ""
    return "" if "Insufficient" in message or "Too many pods" in message else message.partition(" preemption:")[0]


def _manifest(context: ExperimentContext, replacement: Replacement, node: str) -> Manifest:
    """Without a `node`, the pod prefers one that runs no pod of the workload."""
    template = replacement.manifest["spec"]
    limit_ranges = context.rest.readable_items(resource_path("limitranges", replacement.namespace), LimitRange)
    inert = {
        "command": [f"/evenkeel/{_NO_PROGRAM['path']}"],
        "volumeMounts": [{"name": "evenkeel", "mountPath": "/evenkeel", "readOnly": True}],
        "resources": pod_manifest.resources_within([each for one in limit_ranges for each in one.spec.limits or ()]),
    }
    spec: Manifest = {key: template[key] for key in _POD_FIELDS if key in template}
    spec |= {
        "containers": [
            {key: container[key] for key in _CONTAINER_FIELDS if key in container} | inert
            for container in (*mappings(template, "initContainers"), *template["containers"])
        ],
        "volumes": [{"name": "evenkeel", "downwardAPI": {"items": [_NO_PROGRAM]}}],
        "restartPolicy": "Never",
        "terminationGracePeriodSeconds": 0,
        "automountServiceAccountToken": False,
        "affinity": copy.deepcopy(mapping(template, "affinity")) | {"podAntiAffinity": {}},
    }
    if replacement.controller.get("kind") == DAEMON_SET:  # its controller adds these
        spec["tolerations"] = msgspec.to_builtins(replacement.old[0].spec.tolerations)
    failed = context.other_faults.nodes if context.other_faults else ()
    if fields := [*trial_pod.match_fields("In", [node] if node else []), *trial_pod.match_fields("NotIn", failed)]:
        terms = mappings(spec["affinity"], f"nodeAffinity.{_REQUIRED}.nodeSelectorTerms") or [{}]
        narrowed = [term | {"matchFields": [*mappings(term, "matchFields"), *fields]} for term in terms]
        spec["affinity"]["nodeAffinity"] = own_pods.node_affinity(narrowed)
    if not node:
        trial_pod.prefer_other_nodes(spec, replacement.old)
    settings = context.cluster.pods, context.cluster.probe_pods
    metadata = {
        "namespace": replacement.namespace,
        "labels": {key: value for each in settings for key, value in each.labels.items()},
        "annotations": {key: value for each in settings for key, value in each.annotations.items()},
    }
    return replacement.manifest | {"metadata": metadata, "spec": spec}
