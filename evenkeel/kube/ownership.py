"""Finds the team or person that an object's metadata names as its owner."""

from __future__ import annotations

from typing import Any

from evenkeel.base.confidentiality import redact
from evenkeel.kube.objects.cluster import Namespace
from evenkeel.kube.snapshot.snapshot import Snapshot

OWNER_KEYS = ("owner", "team")


def owner(subject: Any, label: str = "") -> str:
    """Return the owner of an object or workload, or an empty string if none is named.

    The owner is the value of the label or annotation named `label`. If no `label` is given, the first one named `owner`
    or `team` is used, with any prefix (`a8r.io/owner`).
    """
    metadata = (getattr(subject, "annotations", None) or {}) | (getattr(subject, "labels", None) or {})
    if label:
        return redact.text(str(metadata.get(label, "")))
    for key, value in metadata.items():
        if key.endswith(OWNER_KEYS) and key.rpartition("/")[2] in OWNER_KEYS:
            return redact.text(str(value))
    return ""


class Ownership:
    """The owners of a snapshot's objects. One that names none has that of its Namespace."""

    def __init__(self, snapshot: Snapshot | None, label: str) -> None:
        self._label = label
        namespaces = snapshot.objects.get(Namespace, ()) if snapshot is not None else ()
        self._by_namespace = {namespace.name: owner(namespace, label) for namespace in namespaces}

    def of(self, subject: Any) -> str:
        """Return the owner of an object or workload, or an empty string."""
        return owner(subject, self._label) or self._by_namespace.get(getattr(subject, "namespace", ""), "")
