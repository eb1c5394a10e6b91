"""Decodes unstructured data into typed objects, and reports exactly what could not be decoded."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from typing import Any

import msgspec

from evenkeel.kube import unstructured
from evenkeel.kube.last_applied import LAST_APPLIED, compare_with_last_applied
from evenkeel.kube.objects.base import INTERNAL_PREFIX, Kind, Object
from evenkeel.kube.placeholders import is_placeholder


class Problem(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """An object or document that exists but could not be read or decoded."""

    message: str
    object: str = ""  # kind and name as far as they are known
    kind: str = ""  # empty when not even the kind is known
    namespace: str = ""  # empty when it names none
    file: str = ""
    line: int = 0
    patch: bool = False  # a Kustomize patch: valid, but not a complete object
    placeholder: bool = False  # the invalid field is a `${variable}`, which is replaced before the object is applied
    not_dumped: bool = False  # left out of a cluster dump
    of_two_clusters: bool = False  # a dump has it twice, with different uids

    @property
    def reference(self) -> str:
        """The most specific name known for the object, for use in reports."""
        return self.object or self.kind or "manifest"

    def __str__(self) -> str:
        place = f"{self.file}:{self.line}" if self.line else self.file
        return ": ".join(part for part in (place, self.object, self.message) if part)


def from_dict(kind: Kind, raw: dict[str, Any]) -> Object:
    """Convert a mapping to a normalized object of this kind.

    Raises:
        msgspec.ValidationError: A field has the wrong type. The message gives its path.
    """
    try:
        obj = msgspec.convert(raw, kind.model)
    except msgspec.ValidationError:
        obj = msgspec.convert(_without_nulls(raw), kind.model)
    obj.metadata.applied = None  # input must not set this; `normalize` derives it from the last-applied annotation
    return normalize(kind, obj)


def _without_nulls(value: Any) -> Any:
    """Remove null values recursively. The API server treats `replicas: null` as an absent field."""
    if isinstance(value, dict):
        return {k: _without_nulls(v) for k, v in value.items() if v is not None}
    if isinstance(value, list):
        return [_without_nulls(v) for v in value if v is not None]
    return value


def normalize(kind: Kind, obj: Object) -> Object:
    """Fill in the object's kind, API version and namespace, and replace its last-applied annotation by a diff.

    The object is changed in place and returned, without what `drop_internal_fields` removes. A namespaced object that
    names no namespace is put into `default` and marked as `unplaced`.
    """
    obj.kind = kind.name
    drop_internal_fields(obj)
    if not obj.api_version:
        obj.api_version = f"{kind.group}/{kind.versions[0]}" if kind.group else kind.versions[0]
    metadata = obj.metadata
    if metadata.annotations and (content := metadata.annotations.pop(LAST_APPLIED, "")):
        metadata.applied = None if kind.metadata_only else compare_with_last_applied(obj, content)
    obj.unplaced = kind.namespaced and not metadata.namespace
    if kind.namespaced:
        metadata.namespace = metadata.namespace or "default"
    else:
        metadata.namespace = ""
    return obj


def drop_internal_fields(obj: Object) -> None:
    """Remove what only Evenkeel may set from an object of the input.

    A forged annotation would pass for a derived fact, and a forged `file` would be opened to find a finding's line.
    """
    obj.file = ""
    obj.unplaced = False
    obj.errors = None
    for entries in filter(None, (obj.metadata.labels, obj.metadata.annotations)):
        for key in [key for key in entries if key.startswith(INTERNAL_PREFIX)]:
            del entries[key]


def validation_problem(
    kind: str, raw: dict[str, Any], error: msgspec.ValidationError, file: str = "", line: int = 0
) -> Problem:
    """Return the `Problem` for an object with a wrongly typed field."""
    namespace = unstructured.text(raw, "metadata.namespace")
    return Problem(
        kind=kind,
        namespace=namespace,
        object=object_reference(raw),
        message=format_validation_error(error),
        file=file,
        line=line,
        placeholder=is_placeholder(_invalid_value(raw, error)),
    )


def _invalid_value(raw: dict[str, Any], error: msgspec.ValidationError) -> Any:
    """Return the value at the path in msgspec's error, such as `$.spec.ports[0].port`, or None."""
    value: Any = raw
    for key, index in re.findall(r"\.(\w+)|\[(\d+)\]", str(error).partition(" - at `$")[2]):
        has_index = index and isinstance(value, list) and int(index) < len(value)
        value = value[int(index)] if has_index else unstructured.get_nested(value, key or index)
    return value


def object_reference(raw: dict[str, Any]) -> str:
    """Return `Kind namespace/name` for an object that can't be decoded, omitting the parts that are missing."""
    metadata = raw.get("metadata")
    metadata = metadata if isinstance(metadata, dict) else {}
    path = "/".join(str(part) for part in (metadata.get("namespace"), metadata.get("name")) if part)
    return f"{raw.get('kind')} {path}".rstrip()


def format_validation_error(error: msgspec.ValidationError) -> str:
    """Return msgspec's error in terms of the manifest, such as `spec.replicas: expected int, got str`."""
    text, _, path = str(error).partition(" - at `$")
    text = text.replace("`", "").replace("Expected", "expected").replace("Object", "the object")
    path = path.rstrip("`").lstrip(".")
    return f"{path}: {text}" if path else text


def decode_each(
    kind: Kind, documents: Iterable[bytes | msgspec.Raw], report: Callable[[Problem], None]
) -> list[Object]:
    """Decode JSON objects one at a time, and call `report` for each invalid one.

    This slower path is used for saved snapshots, and for a page that does not decode as a whole.
    """
    objects: list[Object] = []
    decoder = msgspec.json.Decoder(kind.model)
    for raw in documents:
        try:
            objects.append(normalize(kind, decoder.decode(raw)))
            continue
        except msgspec.ValidationError:
            pass  # the cause may be a null field, which `from_dict` removes below
        data = msgspec.json.decode(raw)
        data.setdefault("kind", kind.name)
        try:
            objects.append(from_dict(kind, data))
        except msgspec.ValidationError as error:
            report(validation_problem(kind.name, data, error))
    return objects
