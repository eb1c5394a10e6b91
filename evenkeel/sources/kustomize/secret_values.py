"""Finds the values of Secrets in the input of a build, so that they can be removed from an error message."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from evenkeel.kube.unstructured import mappings, texts
from evenkeel.sources.kustomize import kustomization
from evenkeel.sources.kustomize.staging import Tree
from evenkeel.sources.model import Manifest, SourceError

_MAY_CONCERN_SECRET = re.compile(r"Secret|stringData|/data\b")
_VALUE_KEYS = ("data", "stringData", "value")  # the last is that of a JSON patch


def find(tree: Tree) -> Iterator[Any]:
    """Yield the data of secret generators, of Secrets, and of the patches that may change a Secret."""
    for directory, fields in tree.kustomizations.items():
        for generator in mappings(fields, "secretGenerator"):
            yield from _of_generator(tree, directory, generator)
    for path, content in tree.files.items():
        text = content.decode(errors="replace")
        if _MAY_CONCERN_SECRET.search(text):
            yield from _of_file(tree, path.partition("/")[0], text)


def _of_generator(tree: Tree, directory: str, generator: Manifest) -> Iterator[Any]:
    lines = [str(literal) for literal in generator.get("literals") or ()]
    for entry in (*texts(generator, "files"), *texts(generator, "envs"), str(generator.get("env"))):
        lines += tree.files.get(f"{directory}/{entry.rpartition('=')[2]}", b"").decode(errors="replace").splitlines()
    yield from ([line, line.partition("=")[2]] for line in lines)


def _of_file(tree: Tree, directory: str, text: str) -> Iterator[Any]:
    try:
        documents = kustomization.parse(text, "")
    except SourceError:
        yield [line.partition(":")[2] or line for line in text.splitlines()]
        return
    for document in documents:
        if isinstance(document, dict) and document.get("kind") == "SecretGenerator":
            yield from _of_generator(tree, directory, document)
        yield from _below_value_keys(document)


def _below_value_keys(value: Any) -> Iterator[Any]:
    if isinstance(value, dict):
        for key, item in value.items():
            yield from [item] if key in _VALUE_KEYS else _below_value_keys(item)
    elif isinstance(value, list):
        for item in value:
            yield from _below_value_keys(item)
