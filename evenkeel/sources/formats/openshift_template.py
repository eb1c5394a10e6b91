"""OpenShift Templates, processed with the default values of their parameters.

Source: OpenShift documentation, "Using templates", section "Writing template parameters".
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

import msgspec

from evenkeel.base.profile.environments import DeclaredSource
from evenkeel.kube.merging import FieldPath, value_at
from evenkeel.kube.snapshot.manifests import FILE_SUFFIXES
from evenkeel.kube.unstructured import mapping, mappings, text
from evenkeel.sources import plain, sandbox
from evenkeel.sources.formats.source import Source
from evenkeel.sources.model import Document, Manifest, Rendered, SourceError
from evenkeel.sources.repository import Repository

KIND = "OpenShift Template"
_KIND_FIELD = re.compile(r"""\bkind"?: *["']?Template\b""")
_PARAMETER = re.compile(r"\$\{(\w+)\}")
_TYPED_PARAMETER = re.compile(r"\$\{\{(\w+)\}\}")
_API_VERSIONS = {
    "BuildConfig": "build.openshift.io/v1",
    "DeploymentConfig": "apps.openshift.io/v1",
    "ImageStream": "image.openshift.io/v1",
    "Route": "route.openshift.io/v1",
    "Template": "template.openshift.io/v1",
}
"""The kinds that older templates have in the core group, with the API version that `oc process` gives them."""


def find_sources(repository: Repository, directory: Path, file_names: Sequence[str]) -> Iterator[Source]:
    """Yield each file of the directory that holds a Template."""
    for file in (directory / name for name in file_names if name.endswith(FILE_SUFFIXES)):
        with suppress(SourceError):
            content = plain.read_text(repository, file)
            documents = plain.parse_text(repository, file, content).documents if _KIND_FIELD.search(content) else []
            if any(map(is_template, documents)):
                yield _declared(repository, file, DeclaredSource(openshift_template=repository.label(file)))


def is_template(document: Document) -> bool:
    """Return whether a document is an OpenShift Template."""
    return document.kind == "Template" and document.group in ("", "template.openshift.io")


def parameter_at(template: Manifest, document: Document, path: FieldPath) -> str:
    """Return the name of the parameter that is the whole value of a field in one of the template's objects, or ""."""
    for item in mappings(template, "objects"):
        processed = _process(template | {"objects": [item]}, sandbox.Quota(), {})
        if any(
            (manifest["kind"], text(manifest, "metadata.name")) == (document.kind, document.name)
            for manifest in processed
        ):
            value = str(value_at(item, path))
            match = _TYPED_PARAMETER.fullmatch(value) or _PARAMETER.fullmatch(value)
            return match[1] if match else ""
    return ""


def _declared(repository: Repository, file: Path, declared: DeclaredSource) -> Source:
    return Source(file, KIND, partial(_render, repository, file, declared.set), frozenset({file}), declared=declared)


DECLARED = {"openshift_template": _declared}


def _render(repository: Repository, file: Path, given: Mapping[str, object]) -> Rendered:
    rendered = plain.read_file(repository, file)
    quota = sandbox.Quota()
    rendered.documents = [
        replace(document, content=content)
        for document in rendered.documents
        for content in (_process(document.content, quota, given) if is_template(document) else [document.content])
    ]
    return rendered


def _process(template: Manifest, quota: sandbox.Quota, given: Mapping[str, object]) -> Iterator[Manifest]:
    """Yield the objects of a template as `oc process` would, with the `given` parameters overriding the defaults.

    A parameter without a value stays an unknown `${variable}`. An empty default counts as a value only if the parameter
    is neither required nor generated.
    """
    values = {
        text(parameter, "name"): text(parameter, "value")
        for parameter in mappings(template, "parameters")
        if text(parameter, "value")
        or ("value" in parameter and not (parameter.get("required") or "generate" in parameter))
    }
    values |= {name: text(value) for name, value in given.items()}
    labels = _substitute(mapping(template, "labels"), values, quota)
    for item in mappings(template, "objects"):
        for manifest in plain.manifests_in(_substitute(item, values, quota)):
            metadata = mapping(manifest, "metadata")
            if "${" not in text(item, "metadata.namespace"):  # a fixed namespace is dropped
                metadata.pop("namespace", None)
            if labels:
                metadata["labels"] = mapping(metadata, "labels") | labels
            if manifest["apiVersion"] == "v1":
                manifest["apiVersion"] = _API_VERSIONS.get(manifest["kind"], "v1")
            yield manifest


def _substitute(value: Any, values: Mapping[str, str], quota: sandbox.Quota) -> Any:
    """Return `value` with each `${NAME}` replaced at any depth. A whole `${{NAME}}` is parsed as JSON if possible."""

    def expand(match: re.Match[str]) -> str:
        result = values.get(match[1], f"${{{match[1]}}}")
        quota.grow(len(result))
        return result

    if isinstance(value, dict):
        return {_PARAMETER.sub(expand, str(key)): _substitute(item, values, quota) for key, item in value.items()}
    if isinstance(value, list):
        return [_substitute(item, values, quota) for item in value]
    if not isinstance(value, str):
        return value
    if typed := _TYPED_PARAMETER.fullmatch(value):
        with suppress(msgspec.DecodeError, RecursionError):
            return msgspec.json.decode(expand(typed))
        return expand(typed)
    return _PARAMETER.sub(expand, value)
