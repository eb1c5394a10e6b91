"""Reads YAML and JSON files that need no rendering."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Mapping
from functools import partial
from pathlib import Path
from typing import Any

import yaml

from evenkeel.base.inputs import bounded_file
from evenkeel.base.inputs.limits import MAX_MANIFESTS_MIB, MIB
from evenkeel.base.result.coverage import CoverageGap
from evenkeel.kube.decode import Problem
from evenkeel.kube.kubernetes_yaml import load_documents, split_documents
from evenkeel.kube.snapshot.manifests import FILE_SUFFIXES, check_length, json_problem, yaml_problem
from evenkeel.kube.validation.type_fields import is_mistaken_for_list, is_untyped_object
from evenkeel.sources.model import Document, Location, Manifest, Rendered, SourceError
from evenkeel.sources.repository import Repository

KIND = "directory"


def read_text(repository: Repository, file: Path) -> str:
    """Return the text of a file of the repository.

    Raises:
        SourceError: The file is outside the repository, unreadable or too large.
    """
    name = partial(repository.label, file)
    if not repository.contains(file):
        raise SourceError(f"{name()} links to a file outside the repository; if you trust it, widen --root")
    try:
        content = bounded_file.read_regular_file(file, MAX_MANIFESTS_MIB.value * MIB, repository.root)
        if content is None:
            raise SourceError(str(MAX_MANIFESTS_MIB.exceeded(f"{name()} is larger than")))
        return bounded_file.decode(content).replace("\r\n", "\n")
    except (OSError, UnicodeDecodeError) as error:
        raise SourceError(f"{name()} could not be read: {getattr(error, 'strerror', None) or error}") from error


def read_file(repository: Repository, file: Path) -> Rendered:
    """Return the objects in a file. Other documents are ignored, and each one that can't be read is a gap."""
    try:
        return parse_text(repository, file, read_text(repository, file))
    except SourceError as error:
        return _unreadable(repository, file, error)


def _unreadable(repository: Repository, file: Path, error: SourceError) -> Rendered:
    return Rendered(gaps=[CoverageGap(name=repository.label(file), reason=str(error), file=str(file))], inputs={file})


def read_texts(repository: Repository, files: Iterable[Path]) -> tuple[dict[Path, str], Rendered]:
    """Return the text of each file, and the gaps for those that can't be read.

    Raises:
        LimitError: The files together are too large.
    """
    texts: dict[Path, str] = {}
    unreadable, size = Rendered(), 0
    for file in files:
        try:
            texts[file] = read_text(repository, file)
        except SourceError as error:
            unreadable.extend(_unreadable(repository, file, error))
        if (size := size + len(texts.get(file, ""))) > MAX_MANIFESTS_MIB.value * MIB:
            raise MAX_MANIFESTS_MIB.exceeded("the manifests together are larger than")
    return texts, unreadable


def parse_texts(repository: Repository, texts: Mapping[Path, str]) -> Rendered:
    """Return the objects in the texts of several files, like `read_file`.

    Raises:
        LimitError: The texts together are too long.
        SourceError: The time for the repository is up.
    """
    repository.check_deadline()
    check_length(texts.values())
    rendered = Rendered()
    for file, text in texts.items():
        rendered.extend(parse_text(repository, file, text))
    return rendered


def parse_text(repository: Repository, file: Path, text: str) -> Rendered:
    """Return the objects in the text of a file, like `read_file`."""
    rendered = Rendered(inputs={file})
    if problem := json_problem(str(file), text):
        rendered.gaps.append(_invalid(repository, file, problem))
        return rendered
    for piece, first_line in split_documents(text, 1):
        try:
            for value, line in load_documents(piece, first_line):
                rendered.documents += [Document(manifest, Location(file, line)) for manifest in manifests_in(value)]
        except yaml.YAMLError as error:
            rendered.gaps.append(_invalid(repository, file, yaml_problem(error, str(file), piece, first_line)))
    return rendered


def _invalid(repository: Repository, file: Path, problem: Problem) -> CoverageGap:
    name = repository.label(file)
    return CoverageGap(name=name, reason=problem.message, file=str(file), line=problem.line, invalid=True)


def manifests_in(value: Any) -> Iterator[Manifest]:
    """Yield a parsed document if it is an object, or its items if it has any: kubectl takes that for a List."""
    if not isinstance(value, dict) or not all(isinstance(value.get(key), str) for key in ("apiVersion", "kind")):
        if is_untyped_object(value):  # which is reported when it is decoded
            yield value | {key: "" for key in ("apiVersion", "kind") if not isinstance(value.get(key), str)}
        return
    if not isinstance(value.get("items"), list):
        yield value
        return
    if is_mistaken_for_list(value):
        yield value  # which is reported when it is decoded
    item_kind = value["kind"].removesuffix("List")
    type_fields = {"apiVersion": value["apiVersion"], "kind": item_kind} if item_kind else {}
    for item in value["items"]:
        if isinstance(item, dict):
            yield from manifests_in(type_fields | item)


def manifest_files(directory: Path, *, recursive: bool) -> Iterator[Path]:
    """Yield the YAML and JSON files in a directory, in order. Hidden files and linked directories are skipped."""
    for parent, folders, names in os.walk(directory):
        folders[:] = sorted(name for name in folders if recursive and not name.startswith("."))
        yield from (Path(parent, name) for name in sorted(names) if name.endswith(FILE_SUFFIXES) and name[0] != ".")
