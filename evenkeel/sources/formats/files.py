"""Declared files and directories of manifests, as `kubectl apply -f` reads them."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path

import yaml

from evenkeel.base.inputs.bounded_yaml import count_entries
from evenkeel.base.inputs.limits import MAX_YAML_ENTRIES
from evenkeel.base.profile.environments import DeclaredSource
from evenkeel.kube import unstructured
from evenkeel.kube.kubernetes_yaml import has_type_keys, may_spell_type_keys
from evenkeel.kube.snapshot.manifests import FILE_SUFFIXES
from evenkeel.sources import plain, sandbox
from evenkeel.sources.formats import submodule, unsupported
from evenkeel.sources.formats.source import Source
from evenkeel.sources.model import Rendered, SourceError
from evenkeel.sources.repository import Repository

_KIND_AND_METADATA = tuple(re.compile(rf"^{key}:", re.MULTILINE) for key in ("(kind|apiVersion)", "metadata"))


def applied(repository: Repository, path: Path, *, recursive: bool = False) -> Iterator[Path]:
    """Yield a file itself, or those files of a directory that kubectl reads and that may hold an object.

    Raises:
        LimitError: The files that must be parsed to tell are too long together.

    Source: Kubernetes documentation, "Managing Workloads", "Recursive operations on local files".
    """
    if not os.path.isdir(path):
        yield path
        return
    unreadable: list[OSError] = []
    found: list[Path] = []
    for parent, folders, names in os.walk(path, onerror=unreadable.append):
        folders[:] = sorted(name for name in folders if recursive and name != ".git")
        found += (Path(parent, name) for name in sorted(names) if name.endswith(FILE_SUFFIXES))
    parsed_entries = 0
    for file in found:
        with suppress(SourceError, yaml.YAMLError):  # such a file becomes a gap
            text = plain.read_text(repository, file)
            is_obvious_manifest = all(key.search(text) for key in _KIND_AND_METADATA)
            if not is_obvious_manifest:  # it is parsed only if a search of its text can't rule out an object
                if not may_spell_type_keys(text):
                    continue
                if (parsed_entries := parsed_entries + count_entries(text)) > MAX_YAML_ENTRIES.value:
                    raise MAX_YAML_ENTRIES.exceeded("the manifests together have more than")
                if not has_type_keys(text):
                    continue
        yield file
    yield from (Path(error.filename) for error in unreadable)  # each becomes a gap


def unrenderable(repository: Repository, declared: DeclaredSource) -> Source | None:
    """Return the source, which is only a gap, if `files` names the input of another tool or an empty submodule."""
    path = repository.root / declared.paths[0]
    if not declared.files or declared.substitute or not repository.contains(path):
        return None
    if os.path.isdir(path):
        return next(submodule.find_sources(repository, path, ()), None)
    return next(unsupported.find_sources(repository, path.parent, [path.name]), None)


def _declared(repository: Repository, path: Path, declared: DeclaredSource) -> Source:
    if source := unrenderable(repository, declared):
        return replace(source, inputs=frozenset({path}))
    files = list(applied(repository, path, recursive=declared.recursive))
    return Source(path, "files", partial(_render, repository, files, declared.substitute), frozenset(files))


def _render(repository: Repository, files: list[Path], values: Mapping[str, object]) -> Rendered:
    """Return the objects in the files, after replacing the placeholders that the declaration's `values` name.

    A key replaces `${KEY}` and `$KEY`. If no file has either of them, it replaces the bare text of the key instead.
    """
    texts, rendered = plain.read_texts(repository, files)
    quota = sandbox.Quota()
    for key, value in values.items():
        variable = re.compile(rf"\$\{{{re.escape(key)}\}}|\${re.escape(key)}\b")
        literal = re.compile(rf"\b{re.escape(key)}\b" if key[:1].isalnum() and key[-1].isalnum() else re.escape(key))
        placeholder = variable if any(map(variable.search, texts.values())) else literal
        for file, text in texts.items():
            pieces = placeholder.split(text)
            quota.grow(len(pieces) * len(unstructured.text(value)))
            texts[file] = unstructured.text(value).join(pieces)
    rendered.extend(plain.parse_texts(repository, texts))
    if not rendered.documents and not rendered.gaps:
        raise SourceError(
            "it has no manifest; declare it as `values` of its chart, or declare what your job renders from it"
        )
    return rendered


DECLARED = {"files": _declared}
