"""The building blocks of rules that relate several fields.

A rule gets one part of a manifest without its nulls and wrongly typed values, and yields errors whose paths start at
that part. Any field may be absent or malformed, which is reported elsewhere.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Iterator
from fractions import Fraction
from typing import Any

from evenkeel.kube import quantities
from evenkeel.kube.objects.base import FieldError
from evenkeel.kube.validation import formats
from evenkeel.kube.validation.formats import Check

Part = dict[str, Any]
Errors = Iterator[FieldError]
Rule = Callable[[Part], Iterable[FieldError]]

EMPTY: Part = {}
"""Stands for an absent part. It is never changed."""


def missing(path: str, hint: str = "") -> FieldError:
    """Return the error for a field that is needed and absent."""
    return FieldError(path, f"is missing{hint and ': '}{hint}", incomplete=True)


def checked(path: str, value: Any, check: Check) -> Errors:
    """Yield an error if `value` is present and fails the check."""
    if value is not None and (message := check(value)):
        yield FieldError(path, message, value)


def exactly_one(part: Part, *fields: str) -> Errors:
    """Yield an error unless the part has exactly one of the fields."""
    count = len(part.keys() & fields)
    if count != 1:
        yield FieldError("", f"needs exactly one of {', '.join(fields)}", incomplete=not count)


def forbidden(part: Part, reason: str, *fields: str) -> Errors:
    """Yield an error for each of the fields that is set. `reason` completes "may not be set"."""
    for field in fields:
        if part.get(field) not in (None, "", []):
            yield FieldError(field, f"may not be set {reason}")


def unique(part: Part, field: str, key: str, identity: Callable[[Part], Hashable] | None = None) -> Errors:
    """Yield an error for each entry of a list that repeats the `key` of an earlier one, or its `identity` if given."""
    seen = set()
    for index, entry in enumerate(part.get(field, ())):
        if value := entry.get(key):
            if (identifier := identity(entry) if identity else value) in seen:
                yield FieldError(f"{field}[{index}].{key}", "is used twice", value)
            seen.add(identifier)


def distinct(part: Part, field: str) -> Errors:
    """Yield an error if a list of strings has a value twice."""
    values = part.get(field, ())
    if len(set(values)) < len(values):
        yield FieldError(field, "has a value twice")


def labels_and_annotations(part: Part) -> Errors:
    """Yield the errors in the metadata of an object or a pod template."""
    metadata = part.get("metadata", EMPTY)
    for key, value in metadata.get("labels", EMPTY).items():
        if message := formats.qualified_name(key):
            yield FieldError(f"metadata.labels[{key}]", message, key)
        elif message := formats.label_value(value):
            yield FieldError(f"metadata.labels[{key}]", message, value)
    for key in metadata.get("annotations", EMPTY):
        yield from checked(f"metadata.annotations[{key}]", key, formats.annotation_key)


def amounts(part: Part, field: str) -> dict[str, Fraction]:
    """Return the quantities in a map by resource."""
    return {name: quantities.quantity(value) for name, value in part.get(field, EMPTY).items()}
