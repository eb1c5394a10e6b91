"""Renders what a Flux Kustomization applies.

A suspended one is rendered too, because its workloads keep running.

Source: Flux documentation, "Kustomization".
"""

from __future__ import annotations

import json
import os
from dataclasses import replace
from pathlib import Path

from evenkeel.kube.unstructured import mapping, mappings, text, texts
from evenkeel.sources import kustomize
from evenkeel.sources.gitops.flux_sources import source_directory
from evenkeel.sources.gitops.flux_substitution import read_variables, substitute
from evenkeel.sources.gitops.installer import Context, Installer
from evenkeel.sources.ignore_rules import needs_ignored
from evenkeel.sources.kustomize.kustomization import find_file
from evenkeel.sources.model import Document, Manifest, Rendered, SourceError

_GROUP = "kustomize.toolkit.fluxcd.io"
_SKIPPING = {f"{_GROUP}/reconcile": "disabled", f"{_GROUP}/ssa": "ignore"}


def install(kustomization: Document, context: Context) -> list[Rendered]:
    """Return the objects that a Kustomization builds, with their variables substituted.

    Raises:
        SourceError: Its source is not this repository, or the build fails.
    """
    spec = mapping(kustomization.content, "spec")
    directory, rules = source_directory(mapping(spec, "sourceRef"), kustomization, text(spec, "path"), context)
    if not context.final:
        # Unless this is the last attempt, raise before the slow build if a ConfigMap or Secret with variables is not
        # rendered yet. The caller retries later.
        read_variables(kustomization, context)
    built = kustomize.build(context.repository, directory, _overrides(spec, directory) or None, rules.ignores)
    files = (find_file(path) or path for path in {directory, *built.inputs} - built.ignored)
    if needed := {file for file in files if os.path.isfile(file) and rules.ignores(file)}:
        gap = kustomization.gap(needs_ignored(context.repository, min(needed)))
        return [Rendered(gaps=[gap], inputs=built.inputs, ignored=built.ignored | needed)]
    # The variables may be among the built objects: many repositories apply that ConfigMap by hand only the first time.
    variables = read_variables(kustomization, replace(context, documents=[*built.documents, *context.documents]))
    return [replace(_without_skipped(apply_common_fields(substitute(built, variables), spec)), ignored=built.ignored)]


def _without_skipped(rendered: Rendered) -> Rendered:
    """Replace each object that a label or annotation tells Flux not to apply with a gap.

    The cluster may lack such an object, or have another version of it.
    """
    result = replace(rendered, documents=[], gaps=list(rendered.gaps))
    for document in rendered.documents:
        marks = (
            key_and_value
            for field in ("labels", "annotations")
            for key_and_value in mapping(document.content, f"metadata.{field}").items()
        )
        if key := next((key for key, value in marks if _SKIPPING.get(key) == text(value).lower()), None):
            # `gap` stands for all that a Flux resource would install, and `own_gap` only for the object itself.
            gap = document.gap if document.group.endswith(".toolkit.fluxcd.io") else document.own_gap
            result.gaps.append(gap(f"Flux does not apply it, because of {key}; audit the cluster"))
        else:
            result.documents.append(document)
    return result


def with_bootstrap_variables(context: Context) -> list[Document]:
    """Return the context's documents, with the bootstrap's variables substituted into the Flux Kustomizations.

    This is only done if the path of a Kustomization contains a variable. The bootstrap Kustomization applies the
    directory that holds it, so its variables also apply to the other Kustomizations in that directory.
    """
    bootstrap = context.find("Kustomization", "flux-system", "flux-system")
    paths = (text(document.content, "spec.path") for document in context.documents if document.group == _GROUP)
    if bootstrap is None or not any("${" in path for path in paths):
        return list(context.documents)
    try:
        (rendered,) = install(bootstrap, context)
    except SourceError:  # It becomes a gap when the bootstrap is followed.
        return list(context.documents)
    applied = {
        (document.group, document.reference): document for document in rendered.documents if document.group == _GROUP
    }
    return [applied.get((document.group, document.reference), document) for document in context.documents]


def patch_fields(spec: Manifest) -> Manifest:
    """Return the kustomization fields for the patches and images of a Kustomization or of a post-renderer."""
    patches = [
        *({"patch": json.dumps(patch)} for patch in mappings(spec, "patchesStrategicMerge")),
        *mappings(spec, "patches"),
        *(patch | {"patch": json.dumps(patch.get("patch"))} for patch in mappings(spec, "patchesJson6902")),
    ]
    fields = {"patches": patches, "images": mappings(spec, "images")}
    return {name: value for name, value in fields.items() if value}


def apply_common_fields(rendered: Rendered, spec: Manifest) -> Rendered:
    """Return `rendered` with the `commonMetadata` and the `kubeConfig` of a Kustomization or HelmRelease applied."""
    destination = text(spec, "kubeConfig.secretRef.name") or text(spec, "kubeConfig.configMapRef.name")
    documents = [_with_metadata(document, mapping(spec, "commonMetadata")) for document in rendered.documents]
    return replace(rendered, documents=documents, destination=destination)


def _with_metadata(document: Document, common: Manifest) -> Document:
    metadata = mapping(document.content, "metadata")
    fields = [field for field in ("labels", "annotations") if mapping(common, field)]
    merged = {field: mapping(metadata, field) | mapping(common, field) for field in fields}
    return replace(document, content=document.content | {"metadata": metadata | merged}) if merged else document


def _overrides(spec: Manifest, directory: Path) -> Manifest:
    components = texts(spec, "components")
    if spec.get("ignoreMissingComponents") is True:
        components = [component for component in components if (directory / component).exists()]
    fields = {
        "namespace": text(spec, "targetNamespace"),
        "namePrefix": text(spec, "namePrefix"),
        "nameSuffix": text(spec, "nameSuffix"),
        "components": components,
    }
    return {name: value for name, value in fields.items() if value} | patch_fields(spec)


INSTALLERS: dict[tuple[str, str], Installer] = {(_GROUP, "Kustomization"): install}
