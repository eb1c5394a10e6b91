"""Reading the specs of custom objects, whose shapes nobody vouches for: a wrong type reads as nothing."""

from __future__ import annotations

import re
from datetime import UTC, datetime
from typing import Any

import yaml

from evenkeel.kube import kubernetes_yaml

_WHOLE = re.compile(r"\s*-?[0-9]{1,40}\s*")


def at(value: Any, path: str = "") -> Any:
    """What stands at `a.b.c`; None where there is no such place. Without a path the value itself."""
    for part in path.split(".") if path else ():
        if not isinstance(value, dict):
            return None
        value = value.get(part)
    return value


def mapping(value: Any, path: str = "") -> dict[str, Any]:
    found = at(value, path)
    return found if isinstance(found, dict) else {}


def mappings(value: Any, path: str = "") -> list[dict[str, Any]]:
    """The mappings in a list, in their order."""
    found = at(value, path)
    return [each for each in found if isinstance(each, dict)] if isinstance(found, list) else []


def text(value: Any, path: str = "") -> str:
    """Numbers as their digits; "" for anything that is no scalar."""
    found = at(value, path)
    if isinstance(found, str):
        return found
    if isinstance(found, bool):
        return "true" if found else "false"
    return str(found) if isinstance(found, int | float) else ""


def texts(value: Any, path: str = "") -> list[str]:
    found = at(value, path)
    return [each for each in found if isinstance(each, str)] if isinstance(found, list) else []


def whole(value: Any, path: str = "", default: int = 0) -> int:
    """A number, also one written as text."""
    found = at(value, path)
    if isinstance(found, bool):
        return default
    if isinstance(found, int):
        return found
    if isinstance(found, str) and _WHOLE.fullmatch(found):
        return int(found)
    return default


def condition(status: Any, kind: str) -> dict[str, Any]:
    """The condition of a type; empty when there is none."""
    return next((each for each in mappings(status, "conditions") if each.get("type") == kind), {})


def yaml_in(content: str) -> list[Any]:
    """The documents of YAML within an object; none for what is no YAML."""
    try:
        return [value for value, _ in kubernetes_yaml.documents(content)]
    except (yaml.YAMLError, RecursionError):
        return []


def moment(text: object) -> datetime | None:
    """A Kubernetes time (RFC 3339) in UTC; None for none, or for nonsense."""
    if not isinstance(text, str):
        return None
    try:
        found = datetime.fromisoformat(text)
    except ValueError:
        return None
    return found.replace(tzinfo=UTC) if found.tzinfo is None else found.astimezone(UTC)
