"""Compares an object with its last-applied configuration, field by field.

kubectl and Argo CD store the applied manifest in an annotation, including any passwords in it. It is therefore compared
as soon as the object is read, and only the differences are kept: paths, and the values of fields that can't hold a
secret. Only fields that the manifest sets and that some control reads are compared, so fields added by the API server,
controllers or other field managers are ignored.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from functools import cache
from typing import Any

import msgspec

from evenkeel.kube.objects.base import Difference, LastApplied, Object, may_hold_secrets
from evenkeel.kube.quantities import InvalidValueError, quantity
from evenkeel.kube.unstructured import get_nested, mapping

LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"
IGNORED_FIELDS = frozenset({"metadata", "status", "file", "line", "apiVersion", "kind"})
"""Top-level fields that are not compared. Labels and annotations are compared separately."""
SERVER_ASSIGNED_FIELDS = frozenset({"status", "caBundle", "clusterIP"})
"""Fields for which a manifest may hold a placeholder that the cluster fills in."""
LIST_MERGE_KEYS = ("name", "containerPort", "port", "mountPath", "ip", "key", "topologyKey", "type")
"""Fields that identify a list entry. The first one that an entry has is used."""
EMPTY_VALUES: tuple[Any, ...] = (None, "", [], {})
MAX_TEXT_LENGTH = 200  # characters that are shown of a string
MAX_LIST_LENGTH = 20  # longer lists are not shown


def compare_with_last_applied(obj: Object, content: str) -> LastApplied:
    """Compare an object with `content`, its last-applied annotation. An invalid annotation gives no differences."""
    try:
        manifest = msgspec.json.decode(content)
    except msgspec.DecodeError, RecursionError:
        return LastApplied()
    if not isinstance(manifest, dict):
        return LastApplied()
    replicas = get_nested(manifest, "spec.replicas")
    differences: list[Difference] = []
    if manifest.get("apiVersion") == obj.api_version:  # another version has another shape
        compared_fields = {key: value for key, value in manifest.items() if key not in IGNORED_FIELDS}
        with suppress(RecursionError):
            differences += _differences(mapping(manifest, "metadata.labels"), obj.labels, "metadata.labels")
            differences += _differences(
                mapping(manifest, "metadata.annotations"), obj.annotations, "metadata.annotations", show_values=False
            )
            differences += _differences(compared_fields, obj, "")
    return LastApplied(replicas=replicas if isinstance(replicas, int) else None, differences=differences or None)


def _differences(applied: Any, actual: Any, path: str, *, show_values: bool = True) -> Iterator[Difference]:
    """Yield the differences between a part of the manifest, `applied`, and the same part of the object, `actual`.

    Only what the manifest sets is compared. `show_values` means that this part can hold no secret, so a difference may
    include the values.
    """
    if isinstance(applied, dict) and isinstance(actual, msgspec.Struct):
        fields = _fields_by_api_name(type(actual))
        for key, value in applied.items():
            may_be_placeholder = key in SERVER_ASSIGNED_FIELDS and value != "None"  # `clusterIP: None` is a real value
            if key in fields and value not in EMPTY_VALUES and not may_be_placeholder:
                name, safe_to_show = fields[key]
                yield from _differences(
                    value, getattr(actual, name), f"{path}.{key}".lstrip("."), show_values=safe_to_show
                )
    elif isinstance(applied, dict) and isinstance(actual, dict):
        for key, value in applied.items():
            if not _equivalent(value, actual.get(key)):
                yield _difference(f"{path}[{key}]", value, actual.get(key), show_values)
    elif isinstance(applied, list) and isinstance(actual, list) and actual and isinstance(actual[0], msgspec.Struct):
        yield from _list_differences(applied, actual, path)
    elif not _equivalent(applied, actual):
        yield _difference(path, applied, actual, show_values)


@cache
def _fields_by_api_name(model: type[msgspec.Struct]) -> dict[str, tuple[str, bool]]:
    """Map each API field name to its attribute name and whether its value is safe to show."""
    return {f.encode_name: (f.name, not may_hold_secrets(f.type)) for f in msgspec.structs.fields(model)}


def _list_differences(applied: list[Any], actual: list[msgspec.Struct], path: str) -> Iterator[Difference]:
    """Compare two lists, pairing entries by merge key if they have one and by position otherwise.

    A merge key is a field that identifies an entry, such as `name`. If several entries share a key, such as a UDP and a
    TCP port, the most similar one is used. Additional entries in the object are a difference only if none of its
    entries has a merge key.
    """
    fields = _fields_by_api_name(type(actual[0]))
    keys = [key for key in LIST_MERGE_KEYS if key in fields]
    for index, applied_entry in enumerate(applied):
        key = next((key for key in keys if isinstance(applied_entry, dict) and applied_entry.get(key)), None)
        if key is None:
            name = f"{path}[{index}]"
            matches = actual[index : index + 1]
        else:
            name = f"{path}[{applied_entry[key]}]"
            matches = [entry for entry in actual if str(getattr(entry, fields[key][0])) == str(applied_entry[key])]
        candidates = [list(_differences(applied_entry, entry, name)) for entry in matches]
        yield from min(candidates, key=len, default=[_difference(name, applied_entry, None, False)])
    if len(actual) > len(applied) and not any(getattr(entry, fields[key][0]) for entry in actual for key in keys):
        yield _difference(path, applied, actual, False)


def _difference(path: str, applied: Any, actual: Any, show_values: bool) -> Difference:
    return Difference(path=path, applied=_displayable(applied, show_values), found=_displayable(actual, show_values))


def _displayable(value: Any, show_values: bool) -> Any:
    """Return the value if it may be shown, else None. Numbers always may, strings if `show_values`, mappings never."""
    if isinstance(value, list) and len(value) <= MAX_LIST_LENGTH:
        parts = [_displayable(item, show_values) for item in value]
        return None if None in parts else parts
    if isinstance(value, str) and show_values:
        return value if len(value) <= MAX_TEXT_LENGTH else f"{value[:MAX_TEXT_LENGTH]}…"
    return value if isinstance(value, int | float) else None


def _equivalent(applied: Any, actual: Any) -> bool:
    """Return whether two values are equal or are the same quantity (the API server writes 1000m as 1)."""
    if applied == actual:
        return True
    if isinstance(applied, dict) and isinstance(actual, dict):
        return all(value is None or _equivalent(value, actual.get(key)) for key, value in applied.items())
    if isinstance(applied, list) and isinstance(actual, list):
        return len(applied) == len(actual) and all(_equivalent(a, b) for a, b in zip(applied, actual, strict=True))
    if isinstance(applied, str | int | float) and isinstance(actual, str | int | float):
        try:
            return not isinstance(applied, bool) and quantity(applied) == quantity(actual)
        except InvalidValueError:
            return False
    return False
