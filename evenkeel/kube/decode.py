"""From plain data to projected objects, saying exactly what could not be read."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any, TypeVar

import msgspec

from evenkeel.kube import loose
from evenkeel.kube.applied import LAST_APPLIED, compared
from evenkeel.kube.objects.base import Kind, Object

T = TypeVar("T", bound=Object)


class Problem(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """Something that was there and could not be read."""

    message: str
    object: str = ""  # kind and name as far as they are known
    kind: str = ""  # empty when not even the kind is known
    namespace: str = ""  # empty when it names none
    file: str = ""
    line: int = 0
    patch: bool = False  # of another manifest: not wrong, only not whole

    @property
    def reference(self) -> str:
        return self.object or self.kind or "manifest"

    def __str__(self) -> str:
        place = f"{self.file}:{self.line}" if self.line else self.file
        return ": ".join(part for part in (place, self.object, self.message) if part)


def one(kind: Kind, raw: dict[str, Any]) -> Object:
    """One object. Raises `msgspec.ValidationError` with the path of the first field of a wrong type."""
    try:
        return settled(kind, msgspec.convert(raw, kind.model))
    except msgspec.ValidationError:
        return settled(kind, msgspec.convert(_without_nulls(raw), kind.model))


def _without_nulls(value: Any) -> Any:
    """To the API server `replicas: null` is an absent field."""
    if isinstance(value, dict):
        return {k: _without_nulls(v) for k, v in value.items() if v is not None}
    if isinstance(value, list):
        return [_without_nulls(v) for v in value if v is not None]
    return value


def settled(kind: Kind, found: Object) -> Object:
    """What is true of every object once read: it knows its kind, and has lost the copy of its manifest. Only whoever
    reads a manifest says from which file: a name that came with the object would be opened to find a finding's line.
    """
    found.kind = kind.name
    if found.file:
        found.file = ""
    if not found.api_version:
        found.api_version = f"{kind.group}/{kind.versions[0]}" if kind.group else kind.versions[0]
    metadata = found.metadata
    if metadata.annotations and (content := metadata.annotations.pop(LAST_APPLIED, "")):
        metadata.applied = None if kind.metadata_only else compared(found, content)
    found.unplaced = kind.namespaced and not metadata.namespace
    if kind.namespaced:
        metadata.namespace = metadata.namespace or "default"
    else:
        metadata.namespace = ""
    return found


def problem(kind: str, raw: dict[str, Any], error: msgspec.ValidationError, file: str = "", line: int = 0) -> Problem:
    """Of an object with a field of a wrong type."""
    namespace = loose.text(raw, "metadata.namespace")
    return Problem(kind=kind, namespace=namespace, object=title(raw), message=explain(error), file=file, line=line)


def title(raw: dict[str, Any]) -> str:
    """How an object that can't be read is named: from whatever it has of kind, namespace and name."""
    metadata = raw.get("metadata")
    metadata = metadata if isinstance(metadata, dict) else {}
    path = "/".join(str(part) for part in (metadata.get("namespace"), metadata.get("name")) if part)
    return f"{raw.get('kind')} {path}".rstrip()


def explain(error: msgspec.ValidationError) -> str:
    """msgspec's message in the words of a manifest: `spec.replicas: expected int, got str`."""
    text, _, path = str(error).partition(" - at `$")
    text = text.replace("`", "").replace("Expected", "expected").replace("Object", "the object")
    path = path.rstrip("`").lstrip(".")
    return f"{path}: {text}" if path else text


def each(kind: Kind, raws: Iterable[bytes | msgspec.Raw], report: Callable[[Problem], None]) -> list[Object]:
    """Objects decoded one by one: the slow way, taken when a page as a whole does not decode, or of a saved file."""
    found: list[Object] = []
    decoder = msgspec.json.Decoder(kind.model)
    for raw in raws:
        try:
            found.append(settled(kind, decoder.decode(raw)))
            continue
        except msgspec.ValidationError:
            pass  # perhaps only a null
        plain = msgspec.json.decode(raw)
        plain.setdefault("kind", kind.name)
        try:
            found.append(one(kind, plain))
        except msgspec.ValidationError as error:
            report(problem(kind.name, plain, error))
    return found
