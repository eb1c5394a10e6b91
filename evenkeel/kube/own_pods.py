"""Applies the policy's `pods` to the pods that Evenkeel starts. Every such manifest passes through `adapt`."""

from __future__ import annotations

import copy
from collections.abc import Mapping
from typing import Any

import msgspec

from evenkeel.base.profile.pods import PodSettings
from evenkeel.kube import admission
from evenkeel.kube.node_matching import OS_LABEL
from evenkeel.kube.quantities import quantity
from evenkeel.kube.rest import Rest, RestError
from evenkeel.kube.unstructured import mapping, mappings

Manifest = dict[str, Any]

DEFAULT_USER = 65534
# Words in a rejection, and the keys that may satisfy its rule.
_KEYS_BY_WORD = {
    "label": ("labels",),
    "annotation": ("annotations",),
    "registr": ("registry",),
    "image": ("registry",),
    "pullsecret": ("pull_secrets",),
    "runas": ("run_as_user",),
    "limit": ("requests", "limits"),
    "requests": ("requests",),
    "priority": ("priority_class",),
    "nodeselector": ("node_selector",),
    "toleration": ("tolerations",),
}


def adapt(manifest: Mapping[str, Any], settings: PodSettings) -> Manifest:
    """Return a copy of a Pod or workload with the settings, or of any other object as it is.

    What the manifest states itself is kept, except for the registry and the user.
    """
    adapted = copy.deepcopy(dict(manifest))
    if not (pod := _pod_of(adapted)):
        return adapted
    for metadata in (adapted.setdefault("metadata", {}), pod.setdefault("metadata", {})):
        for key, values in (("labels", settings.labels), ("annotations", settings.annotations)):
            if values:
                metadata[key] = {**values, **mapping(metadata, key)}
    spec = pod["spec"]
    containers = [*mappings(spec, "initContainers"), *spec["containers"]]
    for container in containers:
        container["image"] = mirrored(container["image"], settings)
        _fill_resources(container, settings)
    if not any(mapping(container, "securityContext").get("privileged") for container in containers):
        _restrict(spec, containers, settings.run_as_user)
    _place(spec, settings)
    _extend(spec, "imagePullSecrets", [{"name": name} for name in settings.pull_secrets])
    return adapted


def mirrored(image: str, settings: PodSettings) -> str:
    """Return the name of an image in the policy's mirror. `image` must begin with its registry."""
    registry, _, path = image.partition("/")
    mirror = settings.registry.get(registry) if isinstance(settings.registry, Mapping) else settings.registry
    return f"{mirror}/{path}" if mirror else image


def on_victim(settings: PodSettings) -> PodSettings:
    """Return the settings for a pod whose node is given, and whose kubelet would reject another node's selector."""
    return msgspec.structs.replace(settings, node_selector={})


def dry_run(rest: Rest, namespace: str, manifest: Mapping[str, Any]) -> None:
    """Raise `RestError` if admission would reject an adapted Pod, or the pods of a workload.

    A controller only retries, so the rejection would otherwise show as a timeout. Nothing is learned if this account
    may not create pods itself.
    """
    if not (pod := _pod_of(manifest)):
        return
    metadata = {key: mapping(pod, f"metadata.{key}") for key in ("labels", "annotations")} | {"generateName": "trial-"}
    spec = {key: value for key, value in pod["spec"].items() if key != "serviceAccountName"}  # it may not exist yet
    try:
        admission.dry_run(rest, namespace, {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})
    except RestError as error:
        if admission.is_unauthorized(error):
            return
        if not admission.is_rejection(error) or admission.EXCEEDED_QUOTA in str(error):
            raise
        raise RestError(
            f"the cluster rejects Evenkeel's pod: {error}. To go on, {advice(error)}", error.status
        ) from error


def advice(problem: object) -> str:
    """Return what to do about a rejected pod, with the keys that the rejection seems to be about."""
    text = str(problem).lower()
    keys = dict.fromkeys(f"`pods.{key}`" for word, keys in _KEYS_BY_WORD.items() if word in text for key in keys)
    what = ", ".join(keys) or "what the pod needs under `pods`"
    return f"set {what} in a policy that you name with --policy"


def _pod_of(manifest: Mapping[str, Any]) -> Any:
    """Return the part of a manifest that has a pod's metadata and spec, or None."""
    parts = (manifest, mapping(manifest, "spec.template"), mapping(manifest, "spec.jobTemplate.spec.template"))
    return next((part for part in parts if mappings(part, "spec.containers")), None)


def _fill_resources(container: Manifest, settings: PodSettings) -> None:
    """A request never exceeds the container's own limit, and a limit is never below the request."""
    if not settings.requests:
        return
    resources = container.setdefault("resources", {})
    requests, limits = resources.setdefault("requests", {}), resources.setdefault("limits", {})
    for name, request in settings.requests.items():
        requests.setdefault(name, min(request, limits.get(name, request), key=quantity))
    for name, limit in settings.limits.items():
        limits.setdefault(name, max(limit, requests[name], key=quantity))


def _restrict(spec: Manifest, containers: list[Manifest], user: int) -> None:
    """Source: Kubernetes documentation, "Pod Security Standards", whose restricted profile the pod then meets."""
    security = spec.setdefault("securityContext", {"runAsUser": DEFAULT_USER})
    security |= {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}}
    if user:
        security |= {"runAsUser": user, "runAsGroup": user}
    for container in containers:
        unprivileged = {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}
        container["securityContext"] = mapping(container, "securityContext") | unprivileged


def _place(spec: Manifest, settings: PodSettings) -> None:
    if settings.priority_class:
        spec["priorityClassName"] = settings.priority_class
    if settings.node_selector:
        spec["nodeSelector"] = {**settings.node_selector, **mapping(spec, "nodeSelector")}
    tolerations = map(msgspec.structs.asdict, settings.tolerations)
    _extend(spec, "tolerations", [{key: value for key, value in each.items() if value} for each in tolerations])
    if not spec.get("nodeName"):  # Windows nodes need not have a taint
        terms = [{"matchExpressions": [{"key": OS_LABEL, "operator": "In", "values": ["linux"]}]}]
        spec.setdefault("affinity", {}).setdefault("nodeAffinity", node_affinity(terms))


def node_affinity(terms: list[Manifest]) -> Manifest:
    return {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}}


def affinity_to(node: str) -> Manifest:
    """Return the affinity that allows only this node. No new node can meet it, so no autoscaler adds one."""
    terms = [{"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]}]
    return {"nodeAffinity": node_affinity(terms)}


def _extend(spec: Manifest, key: str, entries: list[Manifest]) -> None:
    present = mappings(spec, key)
    if new := [entry for entry in entries if entry not in present]:
        spec[key] = [*present, *new]
