"""Changes an object in a kustomization: in its `replicas`, in one of its patches, or with a new file."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

from evenkeel.audit.fixing import yaml_edit, yaml_style
from evenkeel.audit.fixing.draft import Draft, file_stem, name_of
from evenkeel.audit.fixing.model import EditError
from evenkeel.kube import merging
from evenkeel.kube.kubernetes_yaml import split_documents
from evenkeel.kube.merging import FieldPath, value_at, with_value
from evenkeel.sources.kustomize import kustomization
from evenkeel.sources.model import Manifest

_REPLICAS = ("spec", "replicas")


@dataclass(frozen=True)
class Target:
    """An object as a kustomization receives it. Kustomize also finds it by the other `names` that it has had."""

    content: Manifest
    names: frozenset[str]


@dataclass(frozen=True)
class _Patch:
    """A patch that applies to nothing but the target: an object, or a list of JSON patch operations."""

    data: Any
    replace: Callable[[Any], None]


@dataclass(frozen=True)
class OverlayEditor:
    """Edits the kustomization in `file` for one object. All methods raise `EditError` if that is not possible.

    A `body` is a strategic merge patch without the type and name of the object.
    """

    draft: Draft
    file: Path
    target: Target

    def sets(self, body: Manifest) -> bool:
        """Return whether the kustomization sets a field of `body`, so that a change further in would have no effect."""
        if value_at(body, _REPLICAS) is not None and self._replicas_index() is not None:
            return True
        return any(_overlaps(patch.data, body) for patch in self._patches())

    def patch(self, body: Manifest) -> None:
        """Make the kustomization apply `body` to the object, by editing what it already has if possible.

        The first choice is the `replicas` entry or the last patch that already sets a field of `body`. The second is
        the object's last strategic merge patch. Otherwise a new patch file is added.
        """
        replicas = value_at(body, _REPLICAS)
        if replicas is not None and (index := self._replicas_index()) is not None:
            self.draft.edit_file(self.file, lambda fields: with_value(fields, ("replicas", index, "count"), replicas))
            return
        patches = list(self._patches())
        setter = next((patch for patch in reversed(patches) if _overlaps(patch.data, body)), None)
        if setter is not None and isinstance(setter.data, list):  # a JSON patch
            setter.replace(_with_operations(setter.data, body))
        elif existing := setter or next((patch for patch in reversed(patches) if isinstance(patch.data, dict)), None):
            existing.replace(merging.combine(existing.data, body))
        elif self._entries("patchesStrategicMerge") and not self._entries("patches"):
            self._append("patchesStrategicMerge", self._create_patch(body).name)
        else:
            self.add_last_patch(body)

    def add_last_patch(self, body: Manifest) -> None:
        """Add a patch that is applied after the components and the other strategic merge patches."""
        self._append("patches", {"path": self._create_patch(body).name})

    def add_resource(self, manifest: Manifest, beside: Path) -> None:
        """Write a new object to a file, and add that file to the kustomization's `resources`.

        The file goes next to `beside` if that directory belongs to this kustomization, and otherwise next to the
        kustomization itself.
        """
        is_own = beside.is_relative_to(self.file.parent) and kustomization.find_file(beside.parent) in (None, self.file)
        directory = beside.parent if is_own else self.file.parent
        file = self.draft.create(directory, file_stem(manifest), manifest, self._style())
        is_dotted = any(str(entry).startswith("./") for entry in self._entries("resources"))
        self._append("resources", ("./" if is_dotted else "") + file.relative_to(self.file.parent).as_posix())

    def _create_patch(self, body: Manifest) -> Path:
        content = self.target.content
        metadata = {key: value for key, value in content["metadata"].items() if key in ("name", "namespace")}
        manifest = {"apiVersion": content["apiVersion"], "kind": content["kind"], "metadata": metadata, **body}
        stem = f"{name_of(content)}-{content['kind']}-patch"
        return self.draft.create(self.file.parent, stem, manifest, self._style())

    def _style(self) -> yaml_style.Style:
        style = yaml_style.detect(self.draft.read(self.file))
        return yaml_style.Style(dash_indent=style.dash_indent, newline=style.newline)

    def _entries(self, name: str) -> list[Any]:
        entries = value_at(yaml_edit.load(self.draft.read(self.file)), (name,))
        return entries if isinstance(entries, list) else []

    def _append(self, name: str, entry: Any) -> None:
        entries = [*self._entries(name), entry]
        self.draft.edit_file(self.file, lambda fields: with_value(fields, (name,), entries))

    def _replicas_index(self) -> int | None:
        entries = enumerate(self._entries("replicas"))
        return next((index for index, entry in entries if str(value_at(entry, ("name",))) in self.target.names), None)

    def _patches(self) -> Iterator[_Patch]:
        """Yield the patches of the object in the order in which Kustomize applies them."""
        for index, entry in enumerate(self._entries("patchesStrategicMerge")):
            is_inline = kustomization.is_inline(str(entry))
            yield from self._read(str(entry), ("patchesStrategicMerge", index) if is_inline else (), None)
        for name in ("patches", "patchesJson6902"):
            for index, entry in enumerate(self._entries(name)):
                if isinstance(entry, dict):
                    path = (name, index, "patch") if entry.get("patch") else ()
                    yield from self._read(str(entry.get("patch") or entry.get("path")), path, entry.get("target"))

    def _read(self, entry: str, inline_at: FieldPath, selector: Any) -> Iterator[_Patch]:
        """Yield the target object's patches in one entry of the kustomization, each with a function that rewrites it.

        `entry` is the name of a patch file. For an inline patch, it is the text of the patch instead, and `inline_at`
        is its field path in the kustomization. `selector` is the entry's `target` field, if it has one. Without it,
        each patch names its object itself. Files outside the kustomization's directory are skipped.
        """
        if selector and not self._is_target(value_at(selector, ("kind",)), selector):
            return
        file = (self.file.parent / entry).resolve() if not inline_at else self.file
        pieces = [piece for piece, _ in split_documents(entry if inline_at else self.draft.read(file))]

        def replace(index: int, data: Any) -> None:
            text = "".join([*pieces[:index], yaml_edit.rewrite(pieces[index], data), *pieces[index + 1 :]])
            if inline_at:
                self.draft.edit_file(file, lambda fields: with_value(fields, inline_at, text))
            else:
                self.draft.write(file, text)

        if not file.is_relative_to(self.file.parent):
            return  # other overlays may use it
        for index, piece in enumerate(pieces):
            with suppress(EditError):
                data = yaml_edit.load(piece)
                if data and (selector or self._is_target(value_at(data, ("kind",)), value_at(data, ("metadata",)))):
                    yield _Patch(data, partial(replace, index))

    def _is_target(self, kind: Any, metadata: Any) -> bool:
        namespace = value_at(metadata, ("namespace",))
        own_namespace = value_at(self.target.content, ("metadata", "namespace"))
        is_named = str(value_at(metadata, ("name",))) in self.target.names
        return (
            kind == self.target.content["kind"]
            and is_named
            and (not own_namespace or namespace in (None, own_namespace))
        )


def _overlaps(data: Any, body: Manifest) -> bool:
    if isinstance(data, list):
        return _with_operations(data, body) != data
    return merging.overlaps(data, body)


def _with_operations(operations: list[Any], body: Manifest) -> list[Any]:
    """Return JSON patch operations, where those that set a field of `body` have its value. Source: RFC 6902."""
    updated = []
    for operation in operations:
        steps = str(value_at(operation, ("path",))).split("/")[1:]
        value = value_at(body, tuple(step.replace("~1", "/").replace("~0", "~") for step in steps))
        sets_field = value is not None and value_at(operation, ("op",)) in ("add", "replace")
        updated.append(
            {**operation, "value": merging.merge(operation.get("value"), value)} if sets_field else operation
        )
    return updated
