"""Decides whether a part of the input that could not be rendered, read or decoded might contain certain objects.

The decision uses only the kinds and namespaces that the unread part declares.
"""

from __future__ import annotations

from collections.abc import Collection

from evenkeel.base.result.coverage import CoverageGap
from evenkeel.kube.decode import Problem
from evenkeel.kube.kinds import ALL_KINDS
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.workload import (
    CronJob,
    DaemonSet,
    Deployment,
    Job,
    ReplicaSet,
    ReplicationController,
    StatefulSet,
)
from evenkeel.kube.placeholders import is_placeholder

UnreadPart = Problem | CoverageGap

POD_SOURCES: tuple[type[Object], ...] = (
    *(Pod, Deployment, StatefulSet, DaemonSet, ReplicaSet, ReplicationController, Job, CronJob),
    *(kind.model for kind in ALL_KINDS if kind.creates_pods),
)
"""The kinds of objects from which a pod may come."""


def declared_kinds(part: UnreadPart) -> tuple[str, ...]:
    """Return the only kinds that the part can hold, or nothing if that is not known."""
    if isinstance(part, CoverageGap):
        return part.kinds
    return (part.kind,) if part.kind else ()


def could_hold(part: UnreadPart, kinds: Collection[str], namespaces: Collection[str] = ()) -> bool:
    """Return whether the part could hold an object of one of the `kinds`, in one of the `namespaces`.

    Without `namespaces`, the object may be anywhere, as one of a cluster-scoped kind is. Only what the part declares
    rules it out: one whose kind is not known may hold any kind, and one whose namespace is not known may be in any.
    """
    own_kinds = declared_kinds(part)
    return (not own_kinds or any(kind in kinds for kind in own_kinds)) and could_be_in(part, namespaces)


def could_be_in(part: UnreadPart, namespaces: Collection[str]) -> bool:
    """Return whether the part could hold an object in one of the `namespaces`, or without any, anywhere."""
    own_namespaces = part.namespaces if isinstance(part, CoverageGap) else (part.namespace,)
    if not _are_known(own_namespaces) or not _are_known(namespaces):
        return True
    return any(namespace in namespaces for namespace in own_namespaces)


def _are_known(namespaces: Collection[str]) -> bool:
    return bool(namespaces) and all(namespace and not is_placeholder(namespace) for namespace in namespaces)
