"""Reads a snapshot from manifests in files, directories or standard input: multi-document YAML, JSON and Lists."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any, BinaryIO

import msgspec
import yaml

from evenkeel.base.inputs import bounded_file, bounded_yaml
from evenkeel.base.inputs.limits import MAX_MANIFESTS_MIB, MAX_OBJECTS, MAX_YAML_ENTRIES, MIB
from evenkeel.kube import decode, unstructured
from evenkeel.kube.decode import Problem
from evenkeel.kube.kinds import by_api, by_key, by_model, key
from evenkeel.kube.kubernetes_yaml import load_documents, may_spell_type_keys, split_documents
from evenkeel.kube.objects.base import Object
from evenkeel.kube.snapshot import (
    admission_policies,
    custom_scalers,
    field_lines,
    gc_pause,
    kustomize,
    processes,
    rejected_objects,
    unknown_kinds,
)
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.validation.manifest import validate
from evenkeel.kube.validation.type_fields import is_mistaken_for_list, is_untyped_object

FILE_SUFFIXES = (".yaml", ".yml", ".json")
STDIN_PATH = "-"
STDIN_NAME = "standard input"
CHARACTERS_PER_BATCH = 1_000_000
"""The amount of text that justifies a worker process. Parsing it takes about a fifth of a second."""

SourceText = tuple[str, str, int]  # the text, its file name, and its first line number


class Reader:
    """Collects objects from several sources. Whatever can't be read is recorded as a `Problem` and skipped."""

    def __init__(self) -> None:
        self.objects: dict[type[Object], list[Object]] = {}
        self.other_objects: list[Object] = []
        self.problems: list[Problem] = []
        self._remaining_bytes = MAX_MANIFESTS_MIB.value * MIB

    def read_file(self, path: Path, root: Path | None = None) -> str | None:
        """Return a file's text, or record a problem and return None if it can't be read.

        Raises:
            LimitError: The manifests exceed the total size limit.
        """
        try:
            content = bounded_file.read_regular_file(path, self._remaining_bytes, root)
            # None means that the file is larger than the remaining bytes. Counting one byte more raises the error.
            self._count_bytes(self._remaining_bytes + 1 if content is None else len(content))
            return bounded_file.decode(content or b"").replace("\r\n", "\n")
        except (OSError, UnicodeDecodeError) as error:
            self.problems.append(Problem(file=str(path), message=f"could not be read: {error}"))
            return None

    def read_stream(self, source: BinaryIO) -> str:
        """Return all text of a stream.

        Raises:
            LimitError: The manifests exceed the total size limit.
            OSError: It is not Unicode.
        """
        content = source.read(self._remaining_bytes + 1)
        self._count_bytes(len(content))
        try:
            return bounded_file.decode(content).replace("\r\n", "\n")
        except UnicodeDecodeError as error:
            raise OSError(f"{STDIN_NAME} could not be read: {error}; send it as UTF-8") from error

    def _count_bytes(self, size: int) -> None:
        self._remaining_bytes -= size
        if self._remaining_bytes < 0:
            raise MAX_MANIFESTS_MIB.exceeded("the manifests together are larger than")

    def check_object_limit(self) -> None:
        """Check the number of objects and problems collected so far.

        Raises:
            LimitError: There are too many.
        """
        count = sum(len(objects) for objects in self.objects.values()) + len(self.other_objects) + len(self.problems)
        if count > MAX_OBJECTS.value:
            raise MAX_OBJECTS.exceeded("the manifests together have more than")

    def add_texts(self, batch: list[SourceText]) -> None:
        """Add the objects of each text in a batch."""
        for text, name, first in batch:
            self.add_text(text, name, first)

    def add_text(self, text: str, name: str, first: int = 1) -> None:
        """Add the objects in `text`, which starts at line `first` of the file `name`. Invalid documents are skipped."""
        if name.endswith(".json"):
            try:
                bounded_yaml.check_json(text)
                self.add_document(msgspec.json.decode(text), name, 1)
                return
            except bounded_yaml.YamlLimitError as error:
                self.problems.append(yaml_problem(error, name, text, first))
                return
            except msgspec.DecodeError, RecursionError:
                pass  # several documents, or no JSON
        if problem := json_problem(name, text):
            self.problems.append(problem)
            return
        for piece, line in split_documents(text, first):
            try:
                for raw, start_line in load_documents(piece, line):
                    self.add_document(raw, name, start_line)
            except yaml.YAMLError as error:
                self.problems.append(yaml_problem(error, name, piece, line))
            except RecursionError:
                self.problems.append(Problem(file=name, line=line, message="nested too deeply to be read"))

    def add_document(self, raw: Any, file: str, line: int) -> None:
        """Add one object, or the items of a List. Other documents, such as Helm values, are ignored.

        Whatever the API server would reject in an object is stored in its `errors`. An object that can't be decoded, or
        that kubectl would not apply, is recorded in `problems` instead.
        """
        api_version = unstructured.get_nested(raw, "apiVersion")
        kind_name = unstructured.get_nested(raw, "kind")
        if not (isinstance(api_version, str) and api_version and isinstance(kind_name, str) and kind_name):
            if is_untyped_object(raw):
                self.problems.append(Problem(file=file, line=line, message="an object lacks `apiVersion` or `kind`"))
            return
        if is_mistaken_for_list(raw):
            message = (
                f"a {kind_name} has `items`, so kubectl takes it for a List and does not apply it; remove that field"
            )
            self.problems.append(Problem(file=file, line=line, message=message))
            return
        if isinstance(raw.get("items"), list):  # kubectl takes this for a List, whatever its kind
            type_fields = (
                {"apiVersion": api_version, "kind": kind_name.removesuffix("List")} if kind_name != "List" else {}
            )
            for entry in raw["items"]:
                if isinstance(entry, dict):
                    self.add_document({**type_fields, **entry}, file, line)
            return
        kind = by_api(api_version, kind_name)
        try:
            if kind is None:
                # Only the metadata of an unknown kind is kept. The `mark_` functions therefore save in annotations
                # whether its spec scales a workload, runs pods, or is a policy that adds spread rules or budgets.
                other = msgspec.convert(raw, Object)
                decode.drop_internal_fields(other)
                other.file, other.line = file, line
                if not custom_scalers.mark_if_it_scales(other, raw.get("spec")):
                    unknown_kinds.mark_if_it_runs_pods(other, raw.get("spec"))
                admission_policies.mark_additions(other, raw.get("spec"))
                other.errors = validate(raw) or None
                self.other_objects.append(other)
                return
            obj = decode.from_dict(kind, raw)
        except msgspec.ValidationError as error:
            self.problems.append(decode.validation_problem(kind_name, raw, error, file, line))
            return
        obj.file = file
        obj.line = line
        obj.errors = validate(raw) or None
        self.objects.setdefault(kind.model, []).append(obj)


def _manifest_files(path: Path) -> Iterator[Path]:
    if path.is_file():
        yield path
    elif not path.exists():
        raise FileNotFoundError(f"{path}: no such file or directory")
    elif not path.is_dir():
        raise OSError(f"{path}: neither a file nor a directory; to read from a pipe, give - as the path")
    else:
        for root, folders, names in os.walk(path):
            folders[:] = sorted(name for name in folders if not name.startswith("."))
            for name in sorted(names):
                file = Path(root, name)
                if file.suffix in FILE_SUFFIXES and not name.startswith(".") and file.is_file():
                    yield file


def json_problem(file: str, text: str) -> Problem | None:
    """Return the problem of a .json file that is not JSON, unless it holds no object, as a tool's settings don't."""
    try:
        bounded_yaml.require_json(file, text)
    except yaml.YAMLError as error:
        return yaml_problem(error, file, "", 1) if may_spell_type_keys(text) else None
    return None


def yaml_problem(error: yaml.YAMLError, file: str, text: str, first: int) -> Problem:
    """Return the problem for a YAML error in `text`, which starts at line `first` of `file`."""
    if isinstance(error, bounded_yaml.YamlLimitError):
        return Problem(file=file, line=first, message=f"not read: {error}")
    mark = getattr(error, "problem_mark", None) or getattr(error, "context_mark", None)
    message = bounded_yaml.describe_error(error).splitlines()[0]
    if "{{" in text:
        message += " (a Helm template? render it first: helm template …)"
    return Problem(
        file=file,
        line=mark.line + first if mark else first,
        message=f"broken {bounded_yaml.language_of(error)}: {message}",
    )


def read(paths: Iterable[str | Path], stdin: BinaryIO | None = None, root: Path | None = None) -> Snapshot:
    """Read a snapshot from files and directories. The path `-` means standard input.

    `root` is the root of their repository, within which symbolic links are followed. Large inputs are parsed in worker
    processes. Kustomize patches are recorded as problems, not as objects.

    Raises:
        OSError: A path does not exist, or is neither a file nor a directory.
        LimitError: The manifests exceed a limit.
    """
    with gc_pause.paused():
        reader = Reader()
        texts: list[SourceText] = []
        for path in paths:
            if str(path) == STDIN_PATH:
                text = reader.read_stream(stdin or sys.stdin.buffer)
                field_lines.register_text(STDIN_NAME, text)
                texts.append((text, STDIN_NAME, 1))
            else:
                contents = ((reader.read_file(file, root), str(file)) for file in _manifest_files(Path(path)))
                texts.extend((text, name, 1) for text, name in contents if text is not None)
        check_length(text for text, name, _ in texts if not name.endswith(".json"))
        batches = list(_batches(texts))
        if len(batches) == 1:
            reader.add_texts(batches[0])
            reader.check_object_limit()
        for packed in processes.parallel_map(_pack, batches) if len(batches) > 1 else ():
            _unpack(reader, packed)
            reader.check_object_limit()
        reader.problems += kustomize.remove_patches(reader.objects)
    return snapshot(reader)


def check_length(texts: Iterable[str]) -> None:
    """Raise `LimitError` if parsing these YAML texts would take too long."""
    if sum(map(bounded_yaml.count_entries, texts)) > MAX_YAML_ENTRIES.value:
        raise MAX_YAML_ENTRIES.exceeded("the manifests together have more than")


def snapshot(reader: Reader) -> Snapshot:
    """Return a snapshot of what the reader has collected.

    Autoscalers and disruption budgets that the API server would reject keep only their metadata and errors.
    """
    reader.other_objects += rejected_objects.withhold(reader.objects)
    return Snapshot(reader.objects, source="manifests", problems=reader.problems, other_objects=reader.other_objects)


def _batches(texts: Iterable[SourceText]) -> Iterator[list[SourceText]]:
    """Group texts into batches of about `CHARACTERS_PER_BATCH`, splitting large ones between documents."""
    batch: list[SourceText] = []
    size = 0
    for text, name, first in texts:
        parts = (
            [(text, first)]
            if len(text) < CHARACTERS_PER_BATCH or name.endswith(".json")
            else split_documents(text, first)
        )
        for part, line in parts:
            batch.append((part, name, line))
            size += len(part)
            if size >= CHARACTERS_PER_BATCH:
                yield batch
                batch = []
                size = 0
    if batch:
        yield batch


class _Packed(msgspec.Struct):
    """The result of a worker process, with each kind's objects serialized as MessagePack."""

    objects: dict[str, bytes]
    other_objects: bytes
    problems: list[Problem]


def _pack(batch: list[SourceText]) -> _Packed:
    reader = Reader()
    with gc_pause.paused():
        reader.add_texts(batch)
    encode = msgspec.msgpack.Encoder().encode
    objects = {key(by_model(model)): encode(items) for model, items in reader.objects.items()}
    return _Packed(objects, encode(reader.other_objects), reader.problems)


def _unpack(reader: Reader, packed: _Packed) -> None:
    for name, content in packed.objects.items():
        kind = by_key(name)
        assert kind is not None
        model: Any = kind.model
        reader.objects.setdefault(model, []).extend(msgspec.msgpack.decode(content, type=list[model]))
    reader.other_objects += msgspec.msgpack.decode(packed.other_objects, type=list[Object])
    reader.problems += packed.problems
