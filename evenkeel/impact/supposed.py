"""What a change would do to the failure matrix before anybody makes it: `evenkeel audit --if "shop/web replicas=3"`."""

from __future__ import annotations

import copy
import re
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any

import msgspec
import yaml

from evenkeel.audit.application.eviction import DEFAULT_S
from evenkeel.audit.system.capacity import load, requests
from evenkeel.impact.world import UNREACHABLE
from evenkeel.inputs import bounded_yaml
from evenkeel.kube import decode
from evenkeel.kube.kinds import by_api
from evenkeel.kube.kubernetes_yaml import documents
from evenkeel.kube.objects.base import Object, OwnerReference
from evenkeel.kube.objects.pod import Pod, PodStatus, Toleration
from evenkeel.snapshot.snapshot import Snapshot
from evenkeel.snapshot.views.workloads import REPLICATED, Workload, all_workloads

Change = Mapping[str, Any]
_SAID = re.compile(r"(?P<namespace>[\w.-]+)/(?P<name>[\w.-]+)(?P<fields>( +[\w.]+=\S+)+)")
_ADMITTED = [
    Toleration(key=key, operator="Exists", effect="NoExecute", toleration_seconds=int(DEFAULT_S))
    for key in ("node.kubernetes.io/not-ready", UNREACHABLE)
]
"""What the API server adds to pods that say nothing about it."""


class SupposeError(ValueError):
    """The change can't be understood, or its object is not there; the text says why."""


def parse(text: str) -> list[Change]:
    """What differs, as objects with nothing else in them: `NAMESPACE/WORKLOAD FIELD=VALUE …`, or a file of patches and
    new objects. Raises `SupposeError`.
    """
    said = _SAID.fullmatch(text.strip())
    if said is None:
        return _patches(Path(text))
    change: dict[str, Any] = {"metadata": {"namespace": said["namespace"], "name": said["name"]}}
    for word in said["fields"].split():
        path, _, value = word.partition("=")
        *parents, last = ("spec.replicas" if path == "replicas" else path).split(".")
        at = change
        for parent in parents:
            at = at.setdefault(parent, {})
        at[last] = yaml.safe_load(value)
    return [change]


def _patches(file: Path) -> list[Change]:
    try:
        found: list[Change] = [raw for raw, _ in documents(file.read_text(), 1) if isinstance(raw, dict)]
    except OSError as error:
        raise SupposeError(
            f"{file}: neither a change such as 'shop/web replicas=3' nor a file that can be read ({error.strerror})"
        ) from error
    except yaml.YAMLError as error:
        raise SupposeError(bounded_yaml.broken(file, error)) from error
    if not found or not all(raw.get("kind") and isinstance(raw.get("metadata"), dict) for raw in found):
        raise SupposeError(f"{file}: every object needs apiVersion, kind and metadata")
    return found


def after(snapshot: Snapshot, changes: Iterable[Change]) -> Snapshot:
    """A copy in which they are made, with the pods that their workloads would then have. Raises `SupposeError`."""
    objects: dict[type[Object], list[Object]] = {model: list(found) for model, found in snapshot.objects.items()}
    changed = {id(_make(change, objects)) for change in changes}
    if snapshot.live:
        for workload in _like(snapshot, objects).derive(all_workloads):
            if workload.replicated and id(workload.object) in changed:
                _settle(workload, snapshot, objects)
    return _like(snapshot, objects)


def _like(snapshot: Snapshot, objects: Mapping[type[Object], Sequence[Object]]) -> Snapshot:
    return Snapshot(
        objects,
        source=snapshot.source,
        taken=snapshot.taken,
        unreadable=snapshot.unreadable,
        problems=snapshot.problems,
        cluster=snapshot.cluster,
    )


def _make(change: Change, objects: dict[type[Object], list[Object]]) -> Object:
    """Changes the object that is meant, or adds it. Returns it as it is then."""
    metadata = change["metadata"]
    namespace, name = metadata.get("namespace") or "default", metadata.get("name")
    kind = None
    if "kind" in change:
        kind = by_api(str(change.get("apiVersion", "")), str(change["kind"]))
        if kind is None:
            raise SupposeError(f"no loss depends on a {change['kind']} of {change.get('apiVersion')}")
    for model in [kind.model] if kind is not None else REPLICATED:
        for number, found in enumerate(objects.get(model, ())):
            if found.name == name and (found.namespace or "default") == namespace:
                objects[model][number] = _merged(found, change)
                return objects[model][number]
    if kind is None:
        raise SupposeError(f"there is no workload {namespace}/{name}")
    try:
        added = decode.one(kind, dict(change))
    except msgspec.ValidationError as error:
        raise SupposeError(f"{kind.name} {namespace}/{name}: {decode.explain(error)}") from error
    objects.setdefault(kind.model, []).append(added)
    return added


def _merged(found: Object, change: Change) -> Object:
    before = msgspec.to_builtins(found)
    try:
        made = msgspec.convert(_merge(before, change), type(found))
    except msgspec.ValidationError as error:
        raise SupposeError(f"{found.reference}: {decode.explain(error)}") from error
    if msgspec.to_builtins(made) == before:
        raise SupposeError(f"{found.reference} has that already, or no loss depends on such a field")
    return made


def _merge(old: Any, new: Any) -> Any:
    """As `kubectl patch` does: objects field by field, lists of named things by name, all else as a whole."""
    if isinstance(old, dict) and isinstance(new, Mapping):
        joined = {**old, **{key: _merge(old.get(key), value) for key, value in new.items()}}
        return {key: value for key, value in joined.items() if value is not None}
    lists = isinstance(old, list) and isinstance(new, list)
    if lists and all(isinstance(each, dict) and "name" in each for each in [*old, *new]):
        named = {each["name"]: each for each in old}
        return list(_merge(named, {each["name"]: each for each in new}).values())
    return new


def _settle(workload: Workload, snapshot: Snapshot, objects: dict[type[Object], list[Object]]) -> None:
    """Makes the pods of a workload anew: each on the node that has the fewest of them in its zone and on itself, as the
    scheduler prefers it. One that fits nowhere is not Ready.
    """
    old = [pod for pod in workload.pods if not pod.static]
    gone = set(map(id, old))
    objects[Pod] = [pod for pod in objects[Pod] if id(pod) not in gone]
    rooms = _like(snapshot, objects).derive(load).rooms.values()
    status = next((pod.status for pod in old if pod.ready), PodStatus())
    on: Counter[str] = Counter()
    for number in range(workload.effective_replicas):
        pod = Pod(api_version="v1", kind="Pod", spec=copy.deepcopy(workload.spec), status=status)
        pod.spec.tolerations = [*(workload.spec.tolerations or ()), *_ADMITTED]  # the first that matches decides
        pod.metadata.name, pod.metadata.namespace = f"{workload.name}-{number}", workload.namespace
        pod.metadata.labels = dict(workload.pod_labels)
        pod.metadata.owner_references = [OwnerReference(kind=workload.kind, name=workload.name, controller=True)]
        needs = requests(pod)
        if free := [room for room in rooms if room.takes(pod, needs)]:
            room = min(free, key=lambda each: (on[f"zone {each.node.zone}"], on[each.node.name], -each.memory))
            room.put(pod, needs)
            on.update([f"zone {room.node.zone}", room.node.name])
            pod.spec.node_name = room.node.name
        else:
            pod.status = PodStatus(phase="Pending")
        objects[Pod].append(pod)
