"""Looks up and deletes the targets of a disruption in the local cluster."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from contextlib import suppress

from evenkeel.audit.rehearsal.api import PARALLEL_REQUESTS, ApiError, RehearsalError, path
from evenkeel.audit.rehearsal.control_plane import ControlPlane
from evenkeel.audit.rehearsal.state import ClusterState
from evenkeel.base.timing.waiting import map_in_threads
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.pod import Pod


def find[T: Object](state: ClusterState, model: type[T], names: Sequence[str]) -> list[T]:
    """Return the objects with these names, each given as `name` or `namespace/name`.

    Raises:
        RehearsalError: One of them does not exist.
    """
    objects = []
    for qualified_name in names:
        namespace, _, name = qualified_name.rpartition("/")
        obj = state.get(model, namespace, name)
        if obj is None:
            raise RehearsalError(f"{model.__name__} {qualified_name} does not exist in the copy")
        objects.append(obj)
    return objects


def pods_on(state: ClusterState, nodes: Collection[str]) -> list[Pod]:
    """Return the pods that are bound to one of the named nodes."""
    return [pod for pod in state.list(Pod) if pod.spec.node_name in nodes]


def delete_pods(plane: ControlPlane, pods: Sequence[Pod], grace_s: int) -> None:
    """Delete those of the pods that still exist, with this grace period."""

    def delete(pod: Pod) -> None:
        options = {"gracePeriodSeconds": grace_s, "preconditions": {"uid": pod.metadata.uid}}
        with suppress(ApiError):  # it is gone already
            plane.api.request("DELETE", path("Pod", *pod.key), options)

    map_in_threads(delete, pods, PARALLEL_REQUESTS)
