"""Runs `kustomize build` on a staged tree, and finds the source of each object.

A staged tree is a copy of a kustomization and its inputs in numbered directories, of which `0` is the one to build. An
edit is anything that changes objects, such as a patch, a replica count or a replacement.
"""

from __future__ import annotations

import re
import time
from contextlib import suppress
from typing import Any

from evenkeel.base.inputs.limits import RENDER_TIMEOUT_S
from evenkeel.kube.unstructured import get_nested
from evenkeel.sources import helm, plain, sandbox
from evenkeel.sources.kustomize import failures, kustomization, schemas
from evenkeel.sources.kustomize.staging import Origin, Tree
from evenkeel.sources.model import Document, HelmValues, Manifest, Rendered, SourceError
from evenkeel.sources.repository import Repository

_ORIGIN_ANNOTATION = "config.kubernetes.io/origin"
_ORIGIN_PATH = re.compile(r"^(?:path|configuredIn): (?:\.\./(\d+)/)?(\S+)$", re.MULTILINE)


def build(repository: Repository, tree: Tree) -> Rendered:
    """Return the objects of a tree, with its gaps and inputs. A base that fails is a gap.

    Raises:
        SourceError: The kustomization itself can't be built, or its objects depend on the origin annotation.
    """
    manifests = _run(repository, tree, with_origins=True)
    # Evenkeel adds the origin annotation to trace objects, but a selector or a replacement could read it and give
    # another result than the user's own build. If an edit may mention annotations, compare with a build without it.
    if tree.edits_may_name("annotation"):
        expected = _run(repository, tree, with_origins=False)
        if _without_origins(manifests) != _without_origins(expected):
            label = repository.label(tree.origins["0/kustomization.yaml"].location.file)
            raise SourceError(f"the objects of {label} depend on {_ORIGIN_ANNOTATION}; select them by something else")
    documents: list[Document] = []
    for manifest in manifests:
        origin = _take_origin(tree, manifest) or _guess_origin(tree, manifest)
        is_from_chart = any(isinstance(layer, HelmValues) for layer in origin.layers)
        document = Document(manifest, origin.location, origin.layers, origin.duplicate_keys)
        # Hooks are built too, because patches may name them.
        documents += helm.installed([document]) if is_from_chart else [document]
    return Rendered(documents, tree.result.gaps, tree.result.inputs)


def _without_origins(value: Any) -> Any:
    """Return a copy without the origin annotation, also where a patch has copied an object's annotations."""
    if isinstance(value, list):
        return [_without_origins(item) for item in value]
    if not isinstance(value, dict):
        return value
    copy = {key: _without_origins(item) for key, item in value.items()}
    if isinstance(copy.get("annotations"), dict):
        copy["annotations"].pop(_ORIGIN_ANNOTATION, None)
    return {key: item for key, item in copy.items() if item or key != "annotations"}


def _run(repository: Repository, tree: Tree, *, with_origins: bool) -> list[Manifest]:
    """Run `kustomize build` and return the objects. After a failure, remove its cause from `tree` and try again.

    Two things can be removed: an edit whose object is missing because of an earlier gap, and a base that fails, which
    becomes a gap. Any other failure raises `SourceError`.
    """
    options = {"buildMetadata": ["originAnnotations"]} if with_origins else {}
    repository.check_deadline()
    deadline = time.monotonic() + RENDER_TIMEOUT_S.value
    while time.monotonic() < deadline:
        files = {
            f"{name}/kustomization.yaml": sandbox.encode(fields | options)
            for name, fields in tree.kustomizations.items()
        }
        try:
            output = sandbox.render("kustomize", ["build", "0"], schemas.files_without_schemas(tree) | files)
        except sandbox.ProgramError as error:
            failure = failures.Failure.parse(error.stderr)
        else:
            values = kustomization.parse(output, "the output of kustomize")
            return [manifest for value in values for manifest in plain.manifests_in(value)]
        reason_for_missing_objects = failures.why_objects_are_missing(tree, failure.directory)
        # Unless objects were left out, an edit that lacks its object is a mistake in the repository.
        if reason_for_missing_objects and failures.remove_dangling_edit(tree, failure):
            continue
        if not failures.remove_base(repository, tree, failure):
            cause = failure.explain(repository, tree)
            # A replacement or a variable may need an object that was left out.
            is_consequence = reason_for_missing_objects and re.search(
                r"nothing selected|cannot be mapped|no matches", cause
            )
            raise SourceError(reason_for_missing_objects if is_consequence else cause)
    raise SourceError(str(RENDER_TIMEOUT_S.exceeded("kustomize took more than")))


def _take_origin(tree: Tree, manifest: Manifest) -> Origin | None:
    """Remove the origin annotation from an object, and return what it refers to."""
    annotations = get_nested(manifest, "metadata.annotations")
    if not isinstance(annotations, dict):
        return None
    text = str(annotations.pop(_ORIGIN_ANNOTATION, ""))
    # A transformer that erases the annotation is then recorded as the origin.
    match = None if "Transformer" in text else _ORIGIN_PATH.search(text)
    if not annotations:
        del manifest["metadata"]["annotations"]
    return tree.origins.get(f"{match[1] or 0}/{match[2]}") if match else None


def _guess_origin(tree: Tree, manifest: Manifest) -> Origin:
    """Return the origin of an object whose annotations a patch has replaced.

    An overlay may add a prefix or suffix, so the candidates are the resources of the same kind whose name is contained
    in the object's name. The longest name wins. After a tie, or without a candidate, the origin is the top
    kustomization.
    """
    name = str(get_nested(manifest, "metadata.name"))
    by_length: dict[int, list[Origin]] = {}
    for directory, fields in tree.kustomizations.items():
        for path in (f"{directory}/{entry}" for entry in fields.get("resources", [])):
            content = tree.files.get(path, b"")
            if manifest["kind"].encode() not in content:
                continue
            with suppress(SourceError):
                for value in kustomization.parse(content.decode(errors="replace"), path):
                    for resource in plain.manifests_in(value):
                        original_name = str(get_nested(resource, "metadata.name"))
                        if resource["kind"] == manifest["kind"] and original_name in name:
                            by_length.setdefault(len(original_name), []).append(tree.origins[path])
    candidates = by_length[max(by_length)] if by_length else []
    return candidates[0] if len(candidates) == 1 else tree.origins["0/kustomization.yaml"]
