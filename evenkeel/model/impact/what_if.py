"""What-if analysis: applies a proposed change to a copy of the snapshot (`evenkeel audit --if`)."""

from __future__ import annotations

import copy
import re
from collections.abc import Iterable, Mapping
from pathlib import Path
from random import Random
from typing import Any

import msgspec
import yaml

from evenkeel.base.inputs import bounded_yaml
from evenkeel.base.profile import Profile
from evenkeel.kube import decode, merging
from evenkeel.kube.kinds import by_api
from evenkeel.kube.kubernetes_yaml import load_documents
from evenkeel.kube.objects.base import Object, OwnerReference
from evenkeel.kube.objects.pod import ClaimVolume, Pod, PodStatus, Toleration, Volume
from evenkeel.kube.objects.workload import StatefulSet, pod_ordinals
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.eviction import DEFAULT_TOLERATION_S, NODE_FAILURE_TAINTS
from evenkeel.kube.snapshot.views.usage import cpu_usage
from evenkeel.kube.snapshot.views.workloads import REPLICATED_KINDS, Workload, all_workloads
from evenkeel.model.scheduling import pods as scheduling_pods
from evenkeel.model.scheduling import scheduler
from evenkeel.model.simulation.builders.cluster import read_placement
from evenkeel.model.simulation.builders.pods import PodFactory, claim_names, workload_owner
from evenkeel.model.simulation.builders.synthetic import REVISION_LABELS

Change = Mapping[str, Any]
_INLINE_CHANGE = re.compile(r"(?P<namespace>[\w.-]+)/(?P<name>[\w.-]+)(?P<fields>( +[\w.]+=\S+)+)")
_DEFAULT_TOLERATIONS = [
    Toleration(key=key, operator="Exists", effect="NoExecute", toleration_seconds=int(DEFAULT_TOLERATION_S))
    for key in NODE_FAILURE_TAINTS
]
"""The tolerations that the API server adds to pods that have none for these taints.

Source: Kubernetes documentation, "Taints and Tolerations".
"""


class WhatIfError(ValueError):
    """A proposed change is invalid, or refers to an object that does not exist."""


def parse_changes(text: str) -> list[Change]:
    """Return the partial objects described by `NAMESPACE/WORKLOAD FIELD=VALUE …` or by a file of patches and objects.

    Raises:
        WhatIfError: `text` is neither an inline change nor the path of a valid YAML file.
    """
    inline = _INLINE_CHANGE.fullmatch(text.strip())
    if inline is None:
        return _read_patches(Path(text))
    change: dict[str, Any] = {"metadata": {"namespace": inline["namespace"], "name": inline["name"]}}
    for assignment in inline["fields"].split():
        path, _, value = assignment.partition("=")
        *parents, last = ("spec.replicas" if path == "replicas" else path).split(".")
        section = change
        for parent in parents:
            section = section.setdefault(parent, {})
        section[last] = yaml.safe_load(value)
    return [change]


def _read_patches(file: Path) -> list[Change]:
    try:
        text = bounded_yaml.read_file(file)
        patches: list[Change] = [raw for raw, _ in load_documents(text, 1) if isinstance(raw, dict)]
    except OSError as error:
        raise WhatIfError(
            f"{file}: neither a change such as 'shop/web replicas=3' nor a file that can be read ({error.strerror})"
        ) from error
    except yaml.YAMLError as error:
        raise WhatIfError(bounded_yaml.format_error(file, error)) from error
    if not patches or not all(raw.get("kind") and isinstance(raw.get("metadata"), dict) for raw in patches):
        raise WhatIfError(f"{file}: every object needs apiVersion, kind and metadata")
    return patches


def apply_changes(snapshot: Snapshot, changes: Iterable[Change]) -> Snapshot:
    """Return a copy of `snapshot` with the changes applied and the pods of changed workloads rescheduled.

    Raises:
        WhatIfError: A change is invalid, has no effect, or refers to a workload that does not exist.
    """
    objects: dict[type[Object], list[Object]] = {
        model: list(originals) for model, originals in snapshot.objects.items()
    }
    # This holds the `id` of each object that a change has patched or added.
    changed = {id(_apply_change(change, objects)) for change in changes}
    if not snapshot.live:  # manifests have no running pods to reschedule
        return snapshot.with_objects(objects)
    usage = snapshot.derive(cpu_usage)
    # Scale a workload up if its autoscaler was changed and now asks for more replicas than it has.
    for workload in snapshot.with_objects(objects).derive(all_workloads):
        if id(workload.autoscaler) in changed and workload.replicas < workload.effective_replicas:
            target = {"namespace": workload.namespace, "name": workload.name}
            scaled = {"apiVersion": workload.object.api_version, "kind": workload.kind, "metadata": target}
            changed.add(id(_apply_change(scaled | {"spec": {"replicas": workload.effective_replicas}}, objects)))
    for workload in snapshot.with_objects(objects).derive(all_workloads):
        if workload.replicated and id(workload.object) in changed:
            # If the workload's CPU usage is known, keep at least its current replicas, because an autoscaler keeps the
            # pods that today's load needs.
            replicas = max(workload.effective_replicas, workload.replicas if workload.reference in usage else 0)
            _reschedule_pods(workload, replicas, snapshot, objects)
    # The new pods get the load that was measured for the old ones.
    measured = [entry for sources in usage.values() for entry in sources.values()]
    return snapshot.with_objects(objects).with_usage(msgspec.structs.replace(snapshot.recorded_usage, entries=measured))


def _apply_change(change: Change, objects: dict[type[Object], list[Object]]) -> Object:
    """Patch the object that `change` refers to, or add it if it is new, and return the result."""
    metadata = change["metadata"]
    namespace = metadata.get("namespace") or "default"
    name = metadata.get("name")
    kind = None
    if "kind" in change:
        kind = by_api(str(change.get("apiVersion", "")), str(change["kind"]))
        if kind is None:
            raise WhatIfError(
                f"no failure scenario depends on a {change['kind']} of {change.get('apiVersion')}; "
                "check kind and apiVersion"
            )
    # An inline change names no kind, so it may be for any replicated workload.
    models: Iterable[type[Object]] = [kind.model] if kind is not None else REPLICATED_KINDS
    for model in models:
        for index, existing in enumerate(objects.get(model, ())):
            if existing.name == name and (existing.namespace or "default") == namespace:
                objects[model][index] = _patched(existing, change)
                return objects[model][index]
    if kind is None:
        raise WhatIfError(f"there is no workload {namespace}/{name}; check the namespace and the name")
    try:
        added = decode.from_dict(kind, dict(change))
    except msgspec.ValidationError as error:
        raise WhatIfError(f"{kind.name} {namespace}/{name}: {decode.format_validation_error(error)}") from error
    objects.setdefault(kind.model, []).append(added)
    return added


def _patched(original: Object, change: Change) -> Object:
    """Return a copy of the object with the change merged in. Raise `WhatIfError` if it is invalid or has no effect."""
    before = msgspec.to_builtins(original)
    try:
        patched = msgspec.convert(merging.merge(before, dict(change)), type(original))
    except msgspec.ValidationError as error:
        raise WhatIfError(f"{original.reference}: {decode.format_validation_error(error)}") from error
    if msgspec.to_builtins(patched) == before:
        raise WhatIfError(
            f"the change has no effect: {original.reference} has that value already, "
            "or no failure scenario depends on such a field; check the field and the value"
        )
    return patched


def _reschedule_pods(
    workload: Workload, replicas: int, snapshot: Snapshot, objects: dict[type[Object], list[Object]]
) -> None:
    """Recreate the workload's pods where the scheduler would place them. A pod that fits on no node stays Pending."""
    snapshot.require_cluster()  # pods of every namespace take capacity
    old_pods = [pod for pod in workload.pods if not pod.static]
    old_pod_ids = set(map(id, old_pods))
    objects[Pod] = [pod for pod in objects[Pod] if id(pod) not in old_pod_ids]
    factory = PodFactory(snapshot.with_objects(objects), Profile(name="what-if"))
    state, _ = read_placement(factory)
    owner = workload_owner(workload, replicas)
    # A new pod that gets a node takes the status of a Ready old pod, so that it counts as Ready too.
    status = next((pod.status for pod in old_pods if pod.ready), PodStatus())
    random = Random(0)
    for ordinal in pod_ordinals(workload.object, owner.replicas):
        pod = _new_pod(workload, ordinal)
        claims = tuple(factory.volumes.claim(pod.namespace, name, None) for name in claim_names(pod.spec))
        info = factory.new_pod(owner, pod.labels, pod.spec, claims, None)
        if node := scheduler.select_node(info, state, random).node:
            state.bind(scheduling_pods.Pod(pod.name, info), node)
            pod.spec.node_name = node.name
            pod.status = status
        objects[Pod].append(pod)


def _new_pod(workload: Workload, ordinal: int) -> Pod:
    """Return a Pending pod of the workload, as its controller and admission would create it."""
    pod = Pod(api_version="v1", kind="Pod", spec=copy.deepcopy(workload.spec))
    pod.spec.tolerations = [*(workload.spec.tolerations or ()), *_DEFAULT_TOLERATIONS]  # the first match decides
    pod.metadata.name = f"{workload.name}-{ordinal}"
    pod.metadata.namespace = workload.namespace
    pod.metadata.labels = dict(workload.pod_labels)
    if workload.kind in REVISION_LABELS:
        pod.metadata.labels[REVISION_LABELS[workload.kind]] = workload.name
    pod.metadata.owner_references = [OwnerReference(kind=workload.kind, name=workload.name, controller=True)]
    if isinstance(workload.object, StatefulSet):
        pod.spec.volumes = [volume for _, volume in workload.volumes] + [
            Volume(name=template.name, persistent_volume_claim=ClaimVolume(claim_name=f"{template.name}-{pod.name}"))
            for template in workload.object.spec.volume_claim_templates or ()
        ]
    return pod
