"""Applies patches to unstructured objects, and compares such objects."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from difflib import SequenceMatcher
from itertools import product
from typing import Any

FieldPath = tuple[str | int, ...]


def merge(old: Any, patch: Any) -> Any:
    """Return `old` after a strategic merge patch. Containers and spread constraints merge, and null removes a field.

    Source: Kubernetes documentation, "Update API Objects in Place Using kubectl patch".
    """
    return _merge(old, patch, keep_null=False)


def combine(first: Any, second: Any) -> Any:
    """Return one patch, or one set of Helm values, with the effect of both. Unlike `merge`, this keeps nulls."""
    return _merge(first, second, keep_null=True)


def _merge(old: Any, patch: Any, field: str = "", *, keep_null: bool) -> Any:
    """Return `old` with `patch` applied. `field` is the name of the field that holds both values.

    Mappings are merged key by key, and a null removes its key unless `keep_null` is set. Lists are merged item by item
    if all items have a `name`, or a `topologyKey` for spread constraints. Any other value is replaced by the patch.
    """
    if isinstance(patch, dict):
        merged = dict(old) if isinstance(old, dict) else {}
        for name, value in patch.items():
            if value is None and not keep_null:
                merged.pop(name, None)
            else:
                merged[name] = _merge(merged.get(name), value, name, keep_null=keep_null)
        return merged
    key = "topologyKey" if field == "topologySpreadConstraints" else "name"
    if not isinstance(old, list) or not isinstance(patch, list) or not _all_have(key, [*old, *patch]):
        return patch
    patches = {item[key]: item for item in patch}
    items = [_merge(item, patches.pop(item[key], {}), keep_null=keep_null) for item in old]
    return [*items, *patches.values()]


def _all_have(key: str, items: Sequence[Any]) -> bool:
    return all(isinstance(item, dict) and isinstance(item.get(key), str) for item in items)


def value_at(value: Any, path: FieldPath) -> Any:
    """Return the value at `path`, or None if there is none."""
    for step in path:
        if isinstance(value, dict):
            value = value.get(step)
        elif isinstance(value, list) and isinstance(step, int) and step < len(value):
            value = value[step]
        else:
            return None
    return value


def with_value(value: Any, path: FieldPath, new: Any) -> Any:
    """Return a copy of `value` with `new` at `path`. Missing mappings are created, but list items must exist."""
    if not path:
        return new
    step, rest = path[0], path[1:]
    if isinstance(value, list):
        return [with_value(item, rest, new) if index == step else item for index, item in enumerate(value)]
    mapping = value if isinstance(value, dict) else {}
    return {**mapping, step: with_value(mapping.get(step), rest, new)}


def without(value: Any, removed: Collection[FieldPath], path: FieldPath = ()) -> Any:
    """Return a copy of `value` without the `removed` fields. Paths start at the object, which has `value` at `path`."""
    if isinstance(value, dict):
        return {k: without(v, removed, (*path, k)) for k, v in value.items() if (*path, k) not in removed}
    if isinstance(value, list):
        return [without(item, removed, (*path, index)) for index, item in enumerate(value)]
    return value


def changed_paths(old: Any, new: Any, path: FieldPath = ()) -> Iterator[FieldPath]:
    """Yield the path of each field that differs. A list whose length differs counts as one field."""
    if old == new:
        return
    if isinstance(old, dict | None) and isinstance(new, dict | None) and (old or new):
        for name in {**(old or {}), **(new or {})}:
            yield from changed_paths((old or {}).get(name), (new or {}).get(name), (*path, name))
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for index, (old_item, new_item) in enumerate(zip(old, new, strict=True)):
            yield from changed_paths(old_item, new_item, (*path, index))
    else:
        yield path


def overlaps(first: Any, second: Any) -> bool:
    """Return whether two patches set the same field."""
    if isinstance(first, dict) and isinstance(second, dict):
        return any(overlaps(first[name], second[name]) for name in first.keys() & second.keys())
    if isinstance(first, list) and isinstance(second, list) and _all_have("name", [*first, *second]):
        by_name = [
            {item["name"]: {k: v for k, v in item.items() if k != "name"} for item in p} for p in (first, second)
        ]
        return overlaps(*by_name)
    return True


def undone(old: Any, new: Any, now: Any, sets: Collection[FieldPath] = (), path: FieldPath = ()) -> Any:
    """Return `now` without the change from `old` to `new`. Whatever has been changed since then is kept.

    This is a three-way merge, in which None is a missing field. `path` is the position of the values in the whole
    object, and `sets` has the paths of the lists whose order does not matter. Each type has its own rule:

    - Mappings are merged key by key, and lists of items with unique names are merged name by name.
    - If a list is in `sets`, or the change has only appended objects to it, the added items are removed, and the
      removed ones are put back.
    - A text is merged by its lines, and a list of strings by its items.
    - Any other value that has been changed again stays as it is `now`.
    """
    if now == new:
        return old
    # A value that is missing now was removed by somebody else, and stays removed. There are two exceptions: a set,
    # which is merged as an empty list, and a mapping from which the change itself removed all fields.
    only_removed = isinstance(new, dict) and all(value is None for value in new.values())
    was_removed_since = now is None and path not in sets and not only_removed
    if old == new or was_removed_since:
        return now
    if all(isinstance(value, dict | None) for value in (old, new, now)):
        old, new, now = old or {}, new or {}, now or {}
        values = {key: undone(old.get(key), new.get(key), now.get(key), sets, (*path, key)) for key in now | old}
        return {key: value for key, value in values.items() if value is not None} or None
    if all(isinstance(value, list | None) for value in (old, new, now)):
        old, new, now = old or [], new or [], now or []
        if all(map(_has_unique_names, (old, new, now))):
            return _undone_by_name(*({item["name"]: item for item in items} for items in (old, new, now))) or None
        is_appended = new[: len(old)] == old and all(isinstance(item, dict) for item in new)
        if path in sets or is_appended:
            kept = [item for item in now if item in old or item not in new]
            restored = [item for item in old if item not in new and item not in now]
            return (kept + restored) or None
        if all(isinstance(item, str) for item in (*old, *new, *now)):
            return _undone_lines(old, new, now) or None
    if all(isinstance(value, str) for value in (old, new, now)):
        return "".join(_undone_lines(*(text.splitlines(keepends=True) for text in (old, new, now))))
    return now


def _undone_by_name(old: dict[Any, Any], new: dict[Any, Any], now: dict[Any, Any]) -> list[Any]:
    """Return the result of `undone` for three lists, each given as a mapping from name to item.

    The old order is restored, unless items have been added, removed or moved since the change.
    """
    order = old | now if list(now) == list(new) else now | old
    items = [undone(old.get(name), new.get(name), now.get(name)) for name in order]
    # If one side added or removed an item and the other changed it, the merge leaves a fragment without a name. Such an
    # item stays as it is now.
    items = [item if not item or "name" in item else now.get(name) for name, item in zip(order, items, strict=True)]
    return list(filter(None, items))


def _undone_lines(old: list[str], new: list[str], now: list[str]) -> list[str]:
    """Return `now` with the edits from `old` to `new` reverted, or unchanged if later edits touch the same lines.

    Both `old` and `now` are compared with `new`. Each hunk is a range of lines in `new`, with its replacement.
    """

    def hunks(other: list[str]) -> list[tuple[int, int, list[str]]]:
        opcodes = SequenceMatcher(None, new, other).get_opcodes()
        return [(start, end, other[first:last]) for tag, start, end, first, last in opcodes if tag != "equal"]

    reverts, later_edits = hunks(old), hunks(now)
    for (start, end, _), (other_start, other_end, _) in product(reverts, later_edits):
        if (other_start < end and start < other_end) or other_start <= start == end <= other_end:
            return now
    merged = list(new)
    for start, end, lines in sorted([*reverts, *later_edits], reverse=True):
        merged[start:end] = lines
    return merged


def _has_unique_names(items: Sequence[Any]) -> bool:
    return _all_have("name", items) and len({item["name"] for item in items}) == len(items)
