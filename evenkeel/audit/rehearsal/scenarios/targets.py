"""Looks up the targets of a disruption in the local cluster."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import TypeVar

from evenkeel.audit.rehearsal.api import RehearsalError
from evenkeel.audit.rehearsal.state import ClusterState
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.pod import Pod

T = TypeVar("T", bound=Object)


def find(state: ClusterState, model: type[T], names: Sequence[str]) -> list[T]:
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
