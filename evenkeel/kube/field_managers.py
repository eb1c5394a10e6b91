"""Finds the field managers that have set a field of an object.

Source: Kubernetes documentation, "Server-Side Apply", on field management.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Any

EVENKEEL = "evenkeel"
PYTHON_CLIENT = "OpenAPI-Generator"  # the official client, which Chaos Toolkit uses
AUTOSCALERS = frozenset({"kube-controller-manager", "keda"})  # KEDA scales to and from zero itself

Entry = Mapping[str, Any]


def entries(manifest: Mapping[str, Any]) -> list[Entry]:
    """Return the object's `managedFields`, without those of its status."""
    return [entry for entry in manifest["metadata"].get("managedFields", ()) if entry.get("subresource") != "status"]


def owners(managed: Sequence[Entry], field: Sequence[str]) -> set[str]:
    """Return the managers of `field` or of a part of it, or else those of the atomic map that contains it."""
    exact, enclosing = set(), set()
    for entry in managed:
        owned = entry.get("fieldsV1")
        for name in field:
            # A parent that is listed without children is atomic: its manager owns everything in it.
            if owned == {}:
                enclosing.add(entry.get("manager", ""))
            owned = (owned or {}).get(f"f:{name}")
        if owned is not None:
            exact.add(entry.get("manager", ""))
    return exact or enclosing


def is_set_by_others(manifest: Mapping[str, Any], field: Sequence[str], own: Collection[str]) -> bool:
    """Return whether `field` has a manager that is not one of `own`."""
    return bool(owners(entries(manifest), field).difference(own))
