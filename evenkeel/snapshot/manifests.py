"""A snapshot of manifests: files, directories, standard input; YAML of many documents, JSON, Lists."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any, TextIO

import msgspec
import yaml

from evenkeel.inputs import bounded_file, bounded_yaml
from evenkeel.inputs.limits import FILES_MIB, MIB, OBJECTS
from evenkeel.kube import decode, loose
from evenkeel.kube.decode import Problem
from evenkeel.kube.kinds import by_api, by_key, by_model, key
from evenkeel.kube.kubernetes_yaml import documents, pieces
from evenkeel.kube.objects.base import Object
from evenkeel.snapshot import gc_pause, kustomize, places, processes
from evenkeel.snapshot.snapshot import Snapshot

SUFFIXES = (".yaml", ".yml", ".json")
STDIN = "-"
BATCH = 1_000_000
"""Characters that are worth a process's while: about a fifth of a second."""

Text = tuple[str, str, int]  # what stands there, the file's name, and the line it begins at


class Reader:
    """Collects objects from one source after another; what can't be read becomes a `Problem`, the rest goes on."""

    def __init__(self) -> None:
        self.objects: dict[type[Object], list[Object]] = {}
        self.others: list[Object] = []
        self.problems: list[Problem] = []
        self._left = FILES_MIB.value * MIB  # bytes that may still be read

    def file(self, path: Path) -> str | None:
        """A file's text; None, and a problem, where it can't be read. Raises `LimitError` when that is too much."""
        try:
            content = bounded_file.read_found(path, self._left)
            self._take(self._left + 1 if content is None else len(content))
            return (content or b"").decode().replace("\r\n", "\n").replace("\r", "\n")
        except (OSError, UnicodeDecodeError) as error:
            self.problems.append(Problem(file=str(path), message=f"could not be read: {error}"))
            return None

    def stream(self, source: TextIO) -> str:
        """All that comes. Raises `LimitError` when that is too much."""
        text = source.read(self._left + 1)
        self._take(len(text))
        return text

    def _take(self, size: int) -> None:
        self._left -= size
        if self._left < 0:
            raise FILES_MIB.passed("the manifests together have more than")

    def counted(self) -> None:
        """Raises `LimitError` when there are too many objects, or too many that can't be read."""
        found = sum(len(each) for each in self.objects.values()) + len(self.others) + len(self.problems)
        if found > OBJECTS.value:
            raise OBJECTS.passed("the manifests together have more than")

    def texts(self, batch: list[Text]) -> None:
        for text, name, first in batch:
            self.text(text, name, first)

    def text(self, text: str, name: str, first: int = 1) -> None:
        """What stands in a file, or in a part of it that begins at line `first`. A broken document costs no other."""
        if name.endswith(".json"):
            try:
                bounded_yaml.check_json(text)
                self.document(msgspec.json.decode(text), name, 1)
                return
            except bounded_yaml.TooMuchError as error:
                self.problems.append(_broken(error, name, text, first))
                return
            except (msgspec.DecodeError, RecursionError):
                pass  # several documents, or no JSON: YAML is a superset and its errors have a line
        for piece, line in pieces(text, first):
            try:
                for raw, begins in documents(piece, line):
                    self.document(raw, name, begins)
            except yaml.YAMLError as error:
                self.problems.append(_broken(error, name, piece, line))
            except RecursionError:
                self.problems.append(Problem(file=name, line=line, message="nested too deeply to be read"))

    def document(self, raw: Any, file: str, line: int) -> None:
        """One document, or a List of them. Documents that are no Kubernetes objects (Helm values) are passed over."""
        api_version, name = loose.at(raw, "apiVersion"), loose.at(raw, "kind")
        if not isinstance(api_version, str) or not isinstance(name, str):
            return
        if name.endswith("List") and isinstance(raw.get("items"), list):
            item = {"apiVersion": api_version, "kind": name.removesuffix("List")} if name != "List" else {}
            for each in raw["items"]:
                if isinstance(each, dict):
                    self.document({**item, **each}, file, line)
            return
        kind = by_api(api_version, name)
        try:
            if kind is None:
                self.others.append(msgspec.convert({**raw, "file": file, "line": line}, Object))
                return
            found = decode.one(kind, raw)
        except msgspec.ValidationError as error:
            self.problems.append(decode.problem(name, raw, error, file, line))
            return
        found.file, found.line = file, line
        self.objects.setdefault(kind.model, []).append(found)


def _files(path: Path) -> Iterator[Path]:
    if path.is_file():
        yield path
    elif not path.exists():
        raise FileNotFoundError(f"{path}: no such file or directory")
    elif not path.is_dir():
        raise OSError(f"{path}: neither a file nor a directory; what comes through a pipe is read by --manifests -")
    else:
        for root, folders, names in os.walk(path):
            folders[:] = sorted(name for name in folders if not name.startswith("."))
            for name in sorted(names):
                file = Path(root, name)
                if file.suffix in SUFFIXES and not name.startswith(".") and file.is_file():
                    yield file


def _broken(error: yaml.YAMLError, file: str, text: str, first: int) -> Problem:
    if isinstance(error, bounded_yaml.TooMuchError):
        return Problem(file=file, line=first, message=f"not read: {error}")
    mark = getattr(error, "problem_mark", None) or getattr(error, "context_mark", None)
    message = str(getattr(error, "problem", None) or error).splitlines()[0]
    if "{{" in text:
        message += " (a Helm template? render it first: helm template …)"
    return Problem(file=file, line=mark.line + first if mark else first, message=f"broken YAML: {message}")


def read(paths: Iterable[str | Path], stdin: TextIO | None = None) -> Snapshot:
    """A snapshot of manifests. `-` is standard input. Raises FileNotFoundError for a path that isn't there, and
    `LimitError` for more than can be read.
    """
    with gc_pause.paused():
        reader = Reader()
        texts: list[Text] = []
        for path in paths:
            if str(path) == STDIN:
                text = reader.stream(stdin or sys.stdin)
                places.keep("standard input", text)
                texts.append((text, "standard input", 1))
            else:
                found = ((reader.file(file), str(file)) for file in _files(Path(path)))
                texts.extend((text, name, 1) for text, name in found if text is not None)
        batches = list(_batches(texts))
        if len(batches) == 1:
            reader.texts(batches[0])
        for packed in processes.over(_pack, batches) if len(batches) > 1 else ():
            _unpack(reader, packed)
            reader.counted()
        reader.problems += kustomize.patches(reader.objects)
    return snapshot(reader)


def snapshot(reader: Reader) -> Snapshot:
    return Snapshot(reader.objects, source="manifests", problems=reader.problems, others=reader.others)


def _batches(texts: Iterable[Text]) -> Iterator[list[Text]]:
    """Texts in lots of about `BATCH` characters; a larger one is cut between documents."""
    batch: list[Text] = []
    size = 0
    for text, name, first in texts:
        parts = [(text, first)] if len(text) < BATCH or name.endswith(".json") else pieces(text, first)
        for part, line in parts:
            batch.append((part, name, line))
            size += len(part)
            if size >= BATCH:
                yield batch
                batch, size = [], 0
    if batch:
        yield batch


class _Packed(msgspec.Struct):
    """What a process has read, as bytes: a list of objects for each kind."""

    objects: dict[str, bytes]
    others: bytes
    problems: list[Problem]


def _pack(batch: list[Text]) -> _Packed:
    reader = Reader()
    with gc_pause.paused():
        reader.texts(batch)
    encode = msgspec.msgpack.Encoder().encode
    objects = {key(by_model(model)): encode(found) for model, found in reader.objects.items()}
    return _Packed(objects, encode(reader.others), reader.problems)


def _unpack(reader: Reader, packed: _Packed) -> None:
    for name, content in packed.objects.items():
        kind = by_key(name)
        assert kind is not None
        model: Any = kind.model
        reader.objects.setdefault(model, []).extend(msgspec.msgpack.decode(content, type=list[model]))
    reader.others += msgspec.msgpack.decode(packed.others, type=list[Object])
    reader.problems += packed.problems
