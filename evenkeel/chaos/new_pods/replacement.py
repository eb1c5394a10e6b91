"""The pod that a controller would create in place of a running one, and whether the cluster would admit it."""

from __future__ import annotations

import copy
import math
from collections.abc import Iterable, Iterator, Sequence
from http import HTTPStatus
from typing import Any

import msgspec

from evenkeel.chaos.new_pods import configuration
from evenkeel.chaos.new_pods.configuration import Source
from evenkeel.chaos.new_pods.obstacle import MAKE_THEM_WORK, RESTART_THEM, Cause, Obstacle
from evenkeel.chaos.safety.irreversible import workload_name
from evenkeel.kube import admission
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.policy import ResourceQuota
from evenkeel.kube.quantities import quantity
from evenkeel.kube.rest import Rest, RestError, resource_path
from evenkeel.kube.unstructured import mapping, mappings, quantities

Manifest = dict[str, Any]

_WITH_TEMPLATE = ("ReplicaSet", "StatefulSet", "DaemonSet")


class Replacement(msgspec.Struct, frozen=True):
    """The successor of the first of `old`, which are the Ready pods of one workload."""

    old: Sequence[Pod]
    manifest: Manifest
    running: Manifest  # the metadata of that first pod
    controller: Manifest  # empty if it has no template, so that `manifest` is only a copy of the running pod

    @classmethod
    def read(cls, rest: Rest, old: Sequence[Pod]) -> Replacement:
        """Raises `RestError`."""
        pod = old[0]
        running = rest.get(resource_path("pods", pod.namespace, pod.name), Manifest)
        controller: Manifest = {}
        if (owner := pod.controller) and owner.kind in _WITH_TEMPLATE and owner.api_version == "apps/v1":
            path = resource_path(f"apps/v1/{owner.kind.lower()}s", pod.namespace, owner.name)
            controller = rest.find(path, Manifest) or {}
        template = mapping(controller, "spec.template") or running
        spec = copy.deepcopy(template["spec"])
        if not controller:
            spec = {key: value for key, value in spec.items() if key not in ("nodeName", "ephemeralContainers")}
        claims = {claim["metadata"]["name"] for claim in mappings(controller, "spec.volumeClaimTemplates")}
        if claims:
            own = [volume for volume in mappings(running, "spec.volumes") if volume["name"] in claims]
            spec["volumes"] = [*own, *(volume for volume in mappings(spec, "volumes") if volume["name"] not in claims)]
        metadata: Manifest = {key: mapping(template, f"metadata.{key}") for key in ("labels", "annotations")}
        metadata["namespace"] = pod.namespace
        manifest = {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}
        return cls(old, manifest, running["metadata"], controller)

    @property
    def namespace(self) -> str:
        return self.old[0].namespace

    @property
    def pod(self) -> Pod:
        return msgspec.convert(self.manifest, Pod)

    def changes(self, sources: Iterable[Source]) -> list[str]:
        return configuration.changes(sources, self.old, configuration.version_of(self.running))

    def obstacle(self, cause: Cause, observed: str, remedy: str = MAKE_THEM_WORK) -> Obstacle:
        return Obstacle(workload_name(self.old[0]), observed, remedy, cause)


def admission_obstacle(rest: Rest, replacement: Replacement) -> Obstacle | None:
    """Create the pod in a server-side dry run, with its owner, as admission rules see it. Raises `RestError`.

    The obstacle is only a doubt if the admitted pod differs from the running ones.
    """
    old = replacement.old[0]
    # Only whoever may update the owner's finalizers may block its deletion.
    owners = [each | {"blockOwnerDeletion": False} for each in mappings(replacement.running, "ownerReferences")]
    identity = {"generateName": f"{old.name[:40]}x", "ownerReferences": owners}
    metadata = replacement.manifest["metadata"] | identity
    try:
        admitted = admission.dry_run_once(rest, old.namespace, replacement.manifest | {"metadata": metadata})
    except RestError as error:
        if admission.EXCEEDED_QUOTA in str(error):  # the last check of all, which still counts the old pod
            return _overdrawn_quota(rest, replacement, str(error))
        is_webhook_down = error.status == HTTPStatus.INTERNAL_SERVER_ERROR and "failed calling webhook" in str(error)
        if admission.is_unauthorized(error) or not (admission.is_rejection(error) or is_webhook_down):
            raise
        if not replacement.controller:
            remedy = "see that its operator's pods are admitted"
            return replacement.obstacle(Cause.UNCHECKED, f"a copy of pod {old.name} is not admitted: {error}", remedy)
        return replacement.obstacle(Cause.REJECTED, f"no new pod is admitted: {error}")
    if added := list(_additions(replacement, msgspec.convert(admitted, Pod))):
        observed = f"a new pod would have {' and '.join(added)}, which the running pods don't have"
        return replacement.obstacle(Cause.CHANGED_CONFIGURATION, observed, RESTART_THEM)
    return None


def _additions(replacement: Replacement, admitted: Pod) -> Iterator[str]:
    """Describe the containers that a webhook adds, and the memory limits that are lower than those of a running pod.

    A LimitRange or a webhook may lower a limit, and the running pod may have been resized.
    """
    declared, running = _memory_limits(replacement.pod), [_memory_limits(pod) for pod in replacement.old]
    for name, limit in _memory_limits(admitted).items():
        if name not in running[0] and name not in declared:
            yield name
        elif any(limit < limits.get(name, 0) for limits in running):
            yield f"a lower memory limit for {name}"


def _memory_limits(pod: Pod) -> dict[str, float]:
    resources = {f"the container {each.name}": each.resources for _, each in pod.spec.all_containers}
    limits = {
        name: (each.limits or {}).get("memory") for name, each in (resources | {"the pod": pod.spec.resources}).items()
    }
    return {name: float(quantity(limit)) if limit else math.inf for name, limit in limits.items()}


def _overdrawn_quota(rest: Rest, replacement: Replacement, message: str) -> Obstacle | None:
    """A full quota has room once the old pod is gone, but one that was lowered below its usage has not."""
    requested = {each.partition("=")[0] for each in message.partition("requested: ")[2].partition(", ")[0].split(",")}
    for quota in rest.items(resource_path("resourcequotas", replacement.namespace), ResourceQuota):
        used = quantities(quota.status, "used")
        for name, hard in quantities(quota.status, "hard").items():
            if name in requested and quantity(used.get(name, 0)) > quantity(hard):
                observed = f"ResourceQuota {quota.name} has no room for a new pod: {name} is {used[name]} of {hard}"
                return replacement.obstacle(Cause.OVER_QUOTA, observed)
    return None
