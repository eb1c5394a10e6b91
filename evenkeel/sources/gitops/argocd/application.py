"""Renders what an Argo CD Application installs.

Source: Argo CD documentation, "Application Specification Reference", "Tool Detection" and "Resource Hooks".
"""

from __future__ import annotations

import os
from collections.abc import Callable
from dataclasses import replace

from evenkeel.kube.unstructured import mapping, mappings, text
from evenkeel.sources import capabilities, helm, kustomize
from evenkeel.sources.gitops.argocd import checkout, directory_source, helm_source, kustomize_source
from evenkeel.sources.gitops.argocd.clusters import destination_name
from evenkeel.sources.gitops.argocd.documents import without_empty
from evenkeel.sources.gitops.argocd.source import Source, is_chart, open_source
from evenkeel.sources.gitops.installer import Context
from evenkeel.sources.model import Document, Manifest, Rendered, SourceError
from evenkeel.sources.repository import Repository

_TOOLS = {"helm": helm_source.render, "kustomize": kustomize_source.render, "directory": directory_source.render}
_SYNC_HOOKS = frozenset({"PreSync", "Sync", "PostSync"})

FieldPath = tuple[str | int, ...]


def install(application: Document, context: Context) -> list[Rendered]:
    """Return the objects of all sources of an Application. A source that can't be rendered is a gap.

    Raises:
        SourceError: It has no source, or its destination is not known.
    """
    destination = mapping(application.content, "spec.destination")
    result = Rendered(destination=destination_name(destination, context))
    sources = _sources(application)
    for field_path, fields in sources.items():
        is_reference_only = "ref" in fields and not text(fields, "path") and not is_chart(fields)
        if not is_reference_only:
            result.extend(_render(context.repository, application, field_path, fields))
    revisions = [text(fields, "targetRevision") for fields in sources.values() if not is_chart(fields)]
    if result.documents and not all(checkout.is_checked_out(context.repository, name) for name in revisions):
        result.gaps.append(application.gap(checkout.OTHER_REVISION))
    namespace = text(destination, "namespace")
    installed = [_in_namespace(document, namespace) for document in helm.installed(filter(_stays, result.documents))]
    # If several sources have the same object, the last one counts.
    result.documents = list({(d.group, d.reference if d.name else id(d)): d for d in installed}.values())
    return [result]


def _sources(application: Document) -> dict[FieldPath, Manifest]:
    if sources := mappings(application.content, "spec.sources"):
        return {("spec", "sources", index): fields for index, fields in enumerate(sources)}
    for path in ("spec.sourceHydrator.drySource", "spec.source"):
        if fields := mapping(application.content, path):
            return {tuple(path.split(".")): fields}
    raise SourceError("it has no source; add `spec.source`")


def _render(repository: Repository, application: Document, field_path: FieldPath, fields: Manifest) -> Rendered:
    """Render one source of an Application, or return a gap.

    A chart or kustomization that fails still counts as an input, so that it is not audited again by itself.
    """
    failed = Rendered()
    try:
        source = open_source(repository, application, field_path, fields)
        render = _detect_tool(source)
        if render is not directory_source.render:
            failed.inputs.add(source.directory)
        return render(source)
    except SourceError as error:
        failed.gaps.append(application.gap(str(error)))
        return failed


def _detect_tool(source: Source) -> Callable[[Source], Rendered]:
    if source.fields.get("plugin") is not None:
        raise SourceError("a config management plugin renders it, and no plugin is run; pipe its output to the audit")
    explicit = [name for name in _TOOLS if without_empty(mapping(source.fields, name))]
    if len(explicit) > 1:
        raise SourceError(f"its source has options for both {explicit[0]} and {explicit[1]}; remove one")
    if explicit:
        return _TOOLS[explicit[0]]
    if kustomize.has_kustomization(source.directory):
        return kustomize_source.render
    return helm_source.render if os.path.isfile(source.directory / "Chart.yaml") else directory_source.render


def _stays(document: Document) -> bool:
    """Return whether an object is in use after a sync. A hook is, unless it runs to completion or is deleted."""
    annotations = mapping(document.content, "metadata.annotations")
    hooks = {hook.strip() for hook in text(annotations.get("argocd.argoproj.io/hook")).split(",")} - {""}
    if not hooks:
        return True
    is_deleted = "HookSucceeded" in text(annotations.get("argocd.argoproj.io/hook-delete-policy"))
    return bool(hooks & _SYNC_HOOKS) and not is_deleted and document.kind not in ("Pod", "Job")


def _in_namespace(document: Document, namespace: str) -> Document:
    if not namespace or document.namespace or capabilities.is_cluster_scoped(document.kind):
        return document
    metadata = mapping(document.content, "metadata") | {"namespace": namespace}
    return replace(document, content=document.content | {"metadata": metadata})
