"""Accessors for unstructured data, such as the spec of a custom resource. A wrong type is treated as absent.

`path` is a dotted field path such as `a.b.c`. An empty path means the value itself.
"""

from __future__ import annotations

import re
from datetime import UTC, datetime
from typing import Any

import yaml

from evenkeel.kube import kubernetes_yaml

_INTEGER = re.compile(r"\s*-?[0-9]{1,40}\s*")


def get_nested(value: Any, path: str = "") -> Any:
    """Return the value at a dotted `path`, or None if it does not exist."""
    for part in path.split(".") if path else ():
        if not isinstance(value, dict):
            return None
        value = value.get(part)
    return value


def mapping(value: Any, path: str = "") -> dict[str, Any]:
    """Return the mapping at `path`, or an empty one."""
    nested = get_nested(value, path)
    return nested if isinstance(nested, dict) else {}


def quantities(value: Any, path: str = "") -> dict[str, str | int | float]:
    """Return the entries of the mapping at `path` that could be resource quantities."""
    return {name: amount for name, amount in mapping(value, path).items() if isinstance(amount, str | int | float)}


def mappings(value: Any, path: str = "") -> list[dict[str, Any]]:
    """Return the mappings in the list at `path`, in order."""
    nested = get_nested(value, path)
    return [item for item in nested if isinstance(item, dict)] if isinstance(nested, list) else []


def text(value: Any, path: str = "") -> str:
    """Return the scalar at `path` as a string, or an empty string if there is no scalar."""
    nested = get_nested(value, path)
    if isinstance(nested, str):
        return nested
    if isinstance(nested, bool):
        return "true" if nested else "false"
    return str(nested) if isinstance(nested, int | float) else ""


def texts(value: Any, path: str = "") -> list[str]:
    """Return the strings in the list at `path`, in order."""
    nested = get_nested(value, path)
    return [item for item in nested if isinstance(item, str)] if isinstance(nested, list) else []


def integer(value: Any, path: str = "", default: int = 0) -> int:
    """Return the integer at `path`, which may be written as a string, or `default`."""
    nested = get_nested(value, path)
    if isinstance(nested, bool):
        return default
    if isinstance(nested, int):
        return nested
    if isinstance(nested, str) and _INTEGER.fullmatch(nested):
        return int(nested)
    return default


def condition(status: Any, kind: str) -> dict[str, Any]:
    """Return the status condition whose type is `kind`, or an empty mapping."""
    return next((entry for entry in mappings(status, "conditions") if entry.get("type") == kind), {})


def parse_embedded_yaml(content: str) -> list[Any]:
    """Return the documents of YAML that is embedded in an object, or an empty list if it is invalid."""
    try:
        return [value for value, _ in kubernetes_yaml.load_documents(content)]
    except yaml.YAMLError, RecursionError:
        return []


def parse_time(text: object) -> datetime | None:
    """Parse a Kubernetes timestamp (RFC 3339) into UTC, or return None if it is absent or invalid."""
    if not isinstance(text, str):
        return None
    try:
        parsed = datetime.fromisoformat(text)
    except ValueError:
        return None
    return parsed.replace(tzinfo=UTC) if parsed.tzinfo is None else parsed.astimezone(UTC)
