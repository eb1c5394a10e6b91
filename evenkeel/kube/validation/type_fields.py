"""Detects a misspelt `apiVersion` or `kind`.

Without this check, a built-in object with such a mistake would be treated as a custom resource, or would not be
recognized as a Kubernetes object at all.

Source: Kubernetes documentation, "Objects In Kubernetes", section "Required fields".
"""

from __future__ import annotations

import re
from difflib import get_close_matches
from functools import cache
from typing import Any

from evenkeel.kube.objects.base import FieldError
from evenkeel.kube.placeholders import is_placeholder
from evenkeel.kube.unstructured import get_nested
from evenkeel.kube.validation.schema import schema

_KIND_NAME = re.compile(r"[A-Z][A-Za-z0-9]*")
_SIMILARITY = 0.85
_FORMER_GROUPS = ("extensions",)  # APP-33 says when it was removed


@cache
def _kinds_by_version() -> dict[str, list[str]]:
    kinds: dict[str, list[str]] = {}
    for version, _, kind in (key.partition(" ") for key in schema().kinds):
        kinds.setdefault(version, []).append(kind)
    return kinds


def _versions_of(kind: str) -> list[str]:
    return [version for version, kinds in _kinds_by_version().items() if kind in kinds]


def is_untyped_object(raw: Any) -> bool:
    """Return whether a document is meant as a built-in object, but its `apiVersion` or `kind` is absent or no text."""
    if not get_nested(raw, "metadata.name") or "spec" not in raw:
        return False
    version, kind = (value if isinstance(value := raw.get(key), str) else "" for key in ("apiVersion", "kind"))
    if version and kind:
        return False
    # At most one of the two is set. It must name a built-in type, unless the document has a pod template.
    has_pods = bool(version or kind) and bool(get_nested(raw, "spec.template.spec.containers"))
    return has_pods or version in _kinds_by_version() or bool(_versions_of(kind))


def is_mistaken_for_list(raw: dict[str, Any]) -> bool:
    """Return whether an object is never applied, because kubectl takes whatever has `items`, even null, for a List."""
    return "items" in raw and not raw["kind"].endswith("List") and bool(get_nested(raw, "metadata.name"))


@cache
def misspelling(version: str, kind: str) -> FieldError | None:
    """Return an error if an `apiVersion` and `kind` that are not in the schema look like a misspelt built-in type.

    Return None if the type may instead be a custom resource, newer than the schema, or removed from Kubernetes.
    """
    if is_placeholder(version) or is_placeholder(kind):
        return None
    if version in _kinds_by_version():
        by_lower_case = {name.lower(): name for name in _kinds_by_version()[version]}
        # New kinds are often named by adding a word to an old one, such as ResourceClaimTemplate.
        candidates = [name for name in by_lower_case if len(kind) - len(name) <= 2]
        if similar := get_close_matches(kind.lower(), candidates, 1, _SIMILARITY):
            return FieldError("kind", f"is not a kind of {version}: did you mean {by_lower_case[similar[0]]}?", kind)
        return None if _KIND_NAME.fullmatch(kind) else FieldError("kind", f"is not a kind of {version}", kind)
    # The version is unknown. That is a mistake only if the kind is built in, and the group is neither a built-in one
    # nor a valid name for a group of custom resources.
    group = version.rpartition("/")[0]
    known_groups = {*_FORMER_GROUPS, *(api_version.rpartition("/")[0] for api_version in _kinds_by_version())}
    is_custom = "." in group and group == group.strip().lower() and "/" not in group
    if group in known_groups or is_custom or not (served := _versions_of(kind)):
        return None
    return FieldError("apiVersion", f"is not served by Kubernetes: use {served[-1]}", version)
