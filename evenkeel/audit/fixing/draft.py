"""Holds edits of files in memory, before they are written to the workspace.

The files on disk stay unchanged meanwhile, so the file and line that the last render gave each object remain valid.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from evenkeel.audit.fixing import generated_files, yaml_edit, yaml_style
from evenkeel.audit.fixing.model import EditError, TemplateError
from evenkeel.audit.fixing.workspace import read_if_present
from evenkeel.kube.kubernetes_yaml import split_documents
from evenkeel.kube.merging import FieldPath, value_at, with_value
from evenkeel.sources.formats import openshift_template
from evenkeel.sources.model import Document, Manifest
from evenkeel.sources.repository import Repository


@dataclass(frozen=True)
class SourceObject:
    """An object as it is written in `file`, before any overlay."""

    file: Path
    content: Manifest


@dataclass
class Draft:
    """The new text of each edited file. All methods raise `EditError` if a file can't be read or edited."""

    repository: Repository
    texts: dict[Path, str] = field(default_factory=dict)
    touched: list[Path] = field(default_factory=list)

    @contextmanager
    def transaction(self) -> Iterator[list[Path]]:
        """Yield a list that gets the files which the block edits. If the block fails, its edits are undone."""
        texts = dict(self.texts)
        self.touched = []
        try:
            yield self.touched
        except EditError:
            self.texts = texts
            raise

    def read(self, file: Path) -> str:
        """Return the current text of a file, which is empty if it does not exist."""
        return self.texts[file] if file in self.texts else self._rendered_text(file)

    def write(self, file: Path, text: str) -> None:
        """Replace the text of a file."""
        self.check_editable(file)
        self.texts[file] = text
        self.touched.append(file)

    def check_editable(self, file: Path) -> None:
        """Check that a file is in the repository and written by hand."""
        if not file.is_relative_to(self.repository.root):
            raise EditError(f"{file.name} is outside the repository")
        name = self.repository.label(file)
        if file.resolve() != file:
            raise EditError(f"{name} is a link")
        text = self._rendered_text(file)
        if source := generated_files.source(file, text, self.repository.root):
            raise EditError(f"{name} is generated; make the change in {source}")
        if re.search(r"^sops:", text, re.MULTILINE):
            raise EditError(f"{name} is signed by SOPS")

    def create(self, directory: Path, stem: str, manifest: Manifest, style: yaml_style.Style) -> Path:
        """Write an object to a new file, with a number after `stem` if that name is taken, and return the file."""
        stem = re.sub(r"[^a-z0-9-]+", "-", stem.lower())
        suffix = ".json" if style.is_json else ".yaml"
        file = directory / f"{stem}{suffix}"
        number = 1
        while file in self.texts or file.exists() or file.is_symlink():
            number += 1
            file = directory / f"{stem}-{number}{suffix}"
        self.write(file, (style.json_lines(manifest) if style.is_json else style.block(manifest)) + style.newline)
        return file

    def edit_file(self, file: Path, change: Callable[[Any], Any]) -> None:
        """Replace the data of a file that has one document, such as a values file, by `change(data)`."""
        text = self.read(file)
        self.write(file, yaml_edit.rewrite(text, change(yaml_edit.load(text))))

    def source_of(self, document: Document) -> SourceObject:
        """Return the object in a file that a rendered one comes from.

        An overlay may have added a prefix or a suffix to the name. So of several candidates, the one with the longest
        name that occurs in the rendered name is chosen. In a tie, the one in the same namespace wins.
        """
        file = document.location.file
        if self.template_of(document):
            raise TemplateError(f"{self.repository.label(file)} is an OpenShift Template, which is not edited")
        of_kind = [content for content in self._written_at(document) if content.get("kind") == document.kind]
        named = [content for content in of_kind if len(of_kind) == 1 or name_of(content) in document.name]
        if not named:
            raise EditError(
                f"{self.repository.label(file)} is a dump or a generator, not a manifest that can be edited"
            )
        named.sort(key=lambda content: value_at(content, ("metadata", "namespace")) != document.namespace)
        return SourceObject(file, max(named, key=lambda content: len(name_of(content))))

    def template_of(self, document: Document) -> Manifest | None:
        """Return the OpenShift Template that a rendered object comes from, if any."""
        written = (Document(content, document.location) for content in self._written_at(document))
        return next((candidate.content for candidate in written if openshift_template.is_template(candidate)), None)

    def edit_object(self, source: SourceObject, change: Callable[[Manifest], Manifest]) -> None:
        """Replace an object by `change(object)`."""
        pieces, index, path = self._locate(source)
        data = yaml_edit.load(pieces[index])
        pieces[index] = yaml_edit.rewrite(pieces[index], with_value(data, path, change(value_at(data, path))))
        self.write(source.file, "".join(pieces))

    def add_after(self, source: SourceObject, manifest: Manifest) -> None:
        """Add an object to the List that holds `source`, or as the next document, or as a JSON file beside it."""
        pieces, index, path_in_list = self._locate(source)
        piece = pieces[index]
        style = yaml_style.detect(piece)
        if path_in_list:
            data = yaml_edit.load(piece)
            pieces[index] = yaml_edit.rewrite(piece, {**data, "items": [*data["items"], manifest]})
        elif style.is_json:
            self.create(source.file.parent, file_stem(manifest), manifest, style)
            return
        else:
            terminator = "" if piece.endswith("\n") else style.newline
            pieces[index] = f"{piece}{terminator}---{style.newline}{style.block(manifest)}{style.newline}"
        self.write(source.file, "".join(pieces))

    def _written_at(self, document: Document) -> list[Manifest]:
        file, line = document.location.file, document.location.line
        pieces = [piece for piece, first_line in split_documents(self._rendered_text(file)) if first_line <= line]
        return [content for _, content in _objects(pieces[-1] if pieces else "")]

    def _locate(self, source: SourceObject) -> tuple[list[str], int, FieldPath]:
        """Return the documents of the file, the index of the one with the object, and the object's path in that."""
        pieces = [piece for piece, _ in split_documents(self.read(source.file))]
        for index, piece in enumerate(pieces):
            for path, content in _objects(piece) if name_of(source.content) in piece else ():
                if _identity(content) == _identity(source.content):
                    return pieces, index, path
        raise EditError(f"it was not found in {self.repository.label(source.file)}")

    def _rendered_text(self, file: Path) -> str:
        if not self.repository.contains(file):
            raise EditError(f"{file.name} is outside the repository")
        try:
            return (read_if_present(file) or b"").decode()
        except (OSError, UnicodeDecodeError) as error:
            raise EditError(f"{self.repository.label(file)} is not a UTF-8 file") from error


def name_of(manifest: Any) -> str:
    """Return the name of an object, or an empty string."""
    return str(value_at(manifest, ("metadata", "name")) or "")


def file_stem(manifest: Manifest) -> str:
    """Return the name of a file for a new object, without a suffix."""
    return f"{name_of(manifest)}-{'pdb' if manifest['kind'] == 'PodDisruptionBudget' else manifest['kind']}"


def _identity(manifest: Manifest) -> tuple[Any, ...]:
    return manifest.get("kind"), name_of(manifest), value_at(manifest, ("metadata", "namespace"))


def _objects(piece: str) -> Iterator[tuple[FieldPath, Manifest]]:
    """Yield the object in a document, or the items of a List, with their paths."""
    with suppress(EditError):
        data = yaml_edit.load(piece)
        if isinstance(data, dict) and isinstance(data.get("items"), list):
            item_type = {"kind": str(data.get("kind")).removesuffix("List")}
            items = enumerate(data["items"])
            yield from ((("items", index), item_type | item) for index, item in items if isinstance(item, dict))
        elif isinstance(data, dict):
            yield (), data
