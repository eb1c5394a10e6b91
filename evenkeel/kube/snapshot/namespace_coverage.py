"""Decides which namespaces a set of manifests describes. A chart describes its own namespaces, but not the others."""

from __future__ import annotations

from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.rbac import Role, RoleBinding
from evenkeel.kube.snapshot.snapshot import Snapshot

NO_NAMESPACE = "manifests without a namespace"
RBAC_KINDS = (Role, RoleBinding)
"""Charts create these in namespaces that they don't otherwise describe, such as kube-system."""


def _described_namespaces(snapshot: Snapshot) -> frozenset[str]:
    # Bypasses `Snapshot.list_objects`: these kinds are not evaluated, so they must not be recorded as read.
    described = (objects for model, objects in snapshot.objects.items() if model not in RBAC_KINDS)
    namespaces = {obj.namespace for objects in described for obj in objects}
    return frozenset(namespaces | {other.namespace or "default" for other in snapshot.other_objects} - {""})


def covers_namespace(snapshot: Snapshot, namespace: str) -> bool:
    """Return whether an object that the snapshot lacks in this namespace really does not exist.

    That is always true for a cluster. For manifests, it is true if they have any object there other than RBAC.
    """
    return snapshot.live or namespace in snapshot.derive(_described_namespaces)


def covers_kind(snapshot: Snapshot, model: type[Object], namespace: str) -> bool:
    """Return whether an object of a shared kind, such as a Gateway, that the snapshot lacks really does not exist.

    Such objects are often installed apart from what refers to them. For manifests, the result is therefore true only if
    they have another object of that kind in the namespace.
    """
    return snapshot.live or bool(snapshot.list_in_namespace(model, namespace))
