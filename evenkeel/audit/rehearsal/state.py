"""The objects of the local cluster, kept up to date by watches."""

from __future__ import annotations

from collections.abc import Callable
from threading import RLock, Thread
from typing import Any, cast

import msgspec

from evenkeel.audit.rehearsal import canary
from evenkeel.audit.rehearsal.api import Api, RehearsalError
from evenkeel.kube.objects.base import ListMetadata, Object
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.policy import PodDisruptionBudget, ResourceQuota
from evenkeel.kube.objects.workload import DaemonSet, Deployment, ReplicaSet, ReplicationController, StatefulSet

WorkloadObject = Deployment | StatefulSet | DaemonSet | ReplicaSet | ReplicationController
WORKLOAD_MODELS: tuple[type[WorkloadObject], ...] = (
    Deployment,
    StatefulSet,
    DaemonSet,
    ReplicaSet,
    ReplicationController,
)
_WATCHED_MODELS: tuple[type[Object], ...] = (Pod, Node, PodDisruptionBudget, ResourceQuota, *WORKLOAD_MODELS)


class _Event(msgspec.Struct):
    type: str
    object: msgspec.Raw


class _Versioned(msgspec.Struct):
    metadata: ListMetadata


class ClusterState:
    """The pods, nodes, workloads, budgets and quotas of one API server. Its watches end when that server does.

    `changes` counts the events so far, except the canary's. `pod_listener` is called, while `lock` is held, with each
    changed pod and whether it is gone, in the order in which the API server stored the changes.
    """

    def __init__(self, api: Api) -> None:
        self.api = api
        self.lock = RLock()
        self.changes = 0
        self.pod_listener: Callable[[Pod, bool], None] | None = None
        self.canaries: dict[str, Pod] = {}  # by uid
        self._objects: dict[type[Object], dict[tuple[str, str], Object]] = {model: {} for model in _WATCHED_MODELS}
        self._failure = ""
        for model in _WATCHED_MODELS:
            listed = api.list(model)
            for obj in listed.items:
                self._store(obj, deleted=False)
            Thread(target=self._follow, args=(model, listed.metadata.resource_version), daemon=True).start()

    def list[T: Object](self, model: type[T]) -> tuple[T, ...]:
        """Return the objects of a watched kind."""
        with self.lock:
            return cast("tuple[T, ...]", tuple(self._objects[model].values()))

    def get[T: Object](self, model: type[T], namespace: str, name: str) -> T | None:
        """Return the named object of a watched kind, or None."""
        return cast("T | None", self._objects[model].get((namespace, name)))

    def workloads(self) -> tuple[WorkloadObject, ...]:
        """Return the objects of all `WORKLOAD_MODELS`."""
        return tuple(workload for model in WORKLOAD_MODELS for workload in self.list(model))

    def workload_reference(self, pod: Pod) -> str:
        """Return the pod's top-level owner, such as `Deployment shop/web`, or the pod itself if it has none."""
        owner = pod.controller
        if owner is None or pod.static:
            return pod.reference
        replica_set = self.get(ReplicaSet, pod.namespace, owner.name) if owner.kind == "ReplicaSet" else None
        if replica_set is not None:
            owner = replica_set.controller or owner
        return f"{owner.kind} {pod.namespace}/{owner.name}"

    def check(self) -> None:
        """Raise `RehearsalError` if a watch has failed, because changes may have been missed."""
        if self._failure:
            raise RehearsalError(self._failure)

    def _follow(self, model: type[Object], resource_version: str) -> None:
        try:
            while True:  # the server may end a watch at any time
                for line in self.api.watch(model.__name__, resource_version):
                    event = msgspec.json.decode(line, type=_Event)
                    if event.type == "ERROR":
                        raise RehearsalError(f"the watch of {model.__name__} objects failed: {line.decode().strip()}")
                    resource_version = msgspec.json.decode(event.object, type=_Versioned).metadata.resource_version
                    if event.type != "BOOKMARK":
                        self._store(msgspec.json.decode(event.object, type=model), deleted=event.type == "DELETED")
        except Exception as error:  # reported by `check`, in the thread that relies on this watch
            self._failure = str(error) or type(error).__name__

    def _store(self, obj: Object, *, deleted: bool) -> None:
        """Apply a watch event, count it if it is a real change, and notify `pod_listener`.

        The canary, a pod that is replaced only to test whether the controllers have caught up, is stored separately.
        """
        obj.kind = type(obj).__name__  # the items of a list have none
        with self.lock:
            if obj.namespace == canary.NAME:
                if isinstance(obj, Pod):
                    _update(self.canaries, obj.metadata.uid, obj, deleted=deleted)
                return
            previous = self._objects[type(obj)].get(obj.key)
            _update(self._objects[type(obj)], obj.key, obj, deleted=deleted)
            if deleted or previous is None or _essence(previous) != _essence(obj):
                self.changes += 1
            if isinstance(obj, Pod) and self.pod_listener is not None:
                self.pod_listener(obj, deleted)


def _update(objects: dict[Any, Any], key: object, obj: Object, *, deleted: bool) -> None:
    if deleted:
        objects.pop(key, None)
    else:
        objects[key] = obj


def _essence(obj: Object) -> object:
    """Return the part of an object in which a difference means that the cluster is still changing."""
    if isinstance(obj, DaemonSet):
        return obj.metadata.generation, obj.status
    if isinstance(obj, Deployment | StatefulSet | ReplicaSet | ReplicationController):
        # A controller that can't create a pod rewrites its condition on every attempt.
        return obj.metadata.generation, msgspec.structs.replace(obj.status, conditions=None)
    return obj
