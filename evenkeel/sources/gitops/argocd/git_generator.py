"""Generates parameters from the directories or files of the repository.

Source: Argo CD documentation, "Git Generator" and "Git File Generator Globbing".
"""

from __future__ import annotations

import os
import posixpath
from collections.abc import Callable, Iterator
from fnmatch import fnmatchcase
from itertools import takewhile
from pathlib import Path

from evenkeel.kube.unstructured import mappings, text
from evenkeel.sources import plain
from evenkeel.sources.gitops.argocd import checkout
from evenkeel.sources.gitops.argocd.directory_source import walk_files
from evenkeel.sources.gitops.argocd.documents import parse
from evenkeel.sources.gitops.argocd.parameters import Generation, check_count
from evenkeel.sources.gitops.argocd.templates import normalize
from evenkeel.sources.model import Manifest, SourceError
from evenkeel.sources.repository import Repository


def generate(fields: Manifest, generation: Generation) -> list[Manifest]:
    """Return a set of parameters for each matching directory, or for each entry of each matching file.

    Raises:
        SourceError: The generator reads another repository, or a file is invalid.
    """
    repository = generation.context.repository
    if directories := mappings(fields, "directories"):
        paths = _select(repository, text(fields, "repoURL"), directories, _walk_directories, _matches_directory)
        parameter_sets = [_path_parameters(fields, generation, path) for path in paths]
    else:
        paths = _select(repository, text(fields, "repoURL"), mappings(fields, "files"), _walk_files, _matches_file)
        parameter_sets = [parameters for path in paths for parameters in _file_parameters(fields, generation, path)]
    if not checkout.is_checked_out(repository, text(fields, "revision")):
        generation.add_gap(checkout.OTHER_REVISION)
    return parameter_sets


def _select(
    repository: Repository,
    url: str,
    entries: list[Manifest],
    walk: Callable[[Path], Iterator[Path]],
    matches: Callable[[str, str], bool],
) -> list[str]:
    """Return the sorted paths that an entry includes and none excludes."""
    excluded = [text(entry, "path") for entry in entries if entry.get("exclude") is True]
    selected: set[str] = set()
    for pattern in (text(entry, "path") for entry in entries if entry.get("exclude") is not True):
        start = repository.resolve(repository.root, _fixed_prefix(pattern))
        found = [path for path in map(repository.label, walk(start)) if matches(path, pattern)]
        # `locate` raises if `url` is another repository. It needs an existing path to tell, so it gets the first match,
        # or else the nearest existing directory at or above the start of the pattern.
        existing = next(path for path in (start, *start.parents) if os.path.exists(path))
        checkout.locate(repository, url, found[0] if found and start != repository.root else repository.label(existing))
        selected.update(path for path in found if not any(matches(path, other) for other in excluded))
    check_count(len(selected))
    return sorted(selected)


def _fixed_prefix(pattern: str) -> str:
    return "/".join(takewhile(lambda segment: not set(segment) & set("*?["), pattern.lstrip("/").split("/")))


def _walk_directories(start: Path) -> Iterator[Path]:
    for parent, folders, _ in os.walk(start):
        folders[:] = sorted(name for name in folders if not name.startswith("."))
        yield Path(parent)


def _walk_files(start: Path) -> Iterator[Path]:
    return iter([start]) if os.path.isfile(start) else walk_files(start, recursive=True)


def _matches_directory(path: str, pattern: str) -> bool:
    """Match like Go's `path.Match`, in which neither `*` nor `**` matches a slash."""
    segments, patterns = path.split("/"), pattern.replace("[^", "[!").split("/")
    return path != "." and len(segments) == len(patterns) and all(map(fnmatchcase, segments, patterns, strict=True))


def _matches_file(path: str, pattern: str) -> bool:
    """Match like a pathspec of Git, in which `*` also matches a slash. That is Argo CD's default."""
    pattern = posixpath.normpath(pattern)
    return fnmatchcase(path, pattern) or path.startswith(f"{pattern}/")


def _file_parameters(fields: Manifest, generation: Generation, path: str) -> list[Manifest]:
    repository = generation.context.repository
    generation.result.inputs.add(repository.root / path)
    content: object = next(iter(parse(plain.read_text(repository, repository.root / path), path)), {})
    entries = content if isinstance(content, list) else [content]
    if not all(isinstance(entry, dict) for entry in entries):
        raise SourceError(f"{path} is neither a mapping nor a list of mappings; correct it")
    directory, filename = posixpath.split(path)
    path_parameters = _path_parameters(fields, generation, directory or ".", filename)
    return [generation.shaped(entry) | path_parameters for entry in entries if isinstance(entry, dict)]


def _path_parameters(fields: Manifest, generation: Generation, directory: str, filename: str = "") -> Manifest:
    """Return the `path` parameters of a match: nested for Go templates, and otherwise flat, as in `path.basename`."""
    segments = directory.split("/")
    names = {"basename": segments[-1]} | ({"filename": filename} if filename else {})
    names |= {f"{key}Normalized": normalize(name) for key, name in names.items()}
    prefix = text(fields, "pathParamPrefix")
    if generation.go_template:
        nested = {"path": {"path": directory, "segments": segments, **names}}
        return {prefix: nested} if prefix else nested
    key = f"{prefix}.path" if prefix else "path"
    indexed = {f"{key}[{index}]": segment for index, segment in enumerate(segments)}
    return {key: directory} | generation.shaped({key: names}) | indexed
