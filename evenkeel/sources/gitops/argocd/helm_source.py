"""Renders a source that is a chart.

Source: Argo CD documentation, "Helm" and "Multiple Sources for an Application".
"""

from __future__ import annotations

import os
import re
from dataclasses import replace
from pathlib import Path

from evenkeel.kube.unstructured import mapping, mappings, text, texts
from evenkeel.sources import helm, plain
from evenkeel.sources.gitops.argocd import checkout
from evenkeel.sources.gitops.argocd.documents import parse_mappings
from evenkeel.sources.gitops.argocd.source import Source, is_chart
from evenkeel.sources.model import HelmValues, Location, Manifest, Rendered, SourceError
from evenkeel.sources.repository import Repository

_UNESCAPED_COMMA = re.compile(r"(?<!\\),")


def render(source: Source) -> Rendered:
    """Return the objects of the chart, with `valueFiles`, then `valuesObject` or `values`, then the parameters.

    Raises:
        SourceError: A file is not available, or the chart can't be rendered.
    """
    options = mapping(source.fields, "helm")
    application = source.application
    files = _values_files(source, options)
    values = [layer for file in files for layer in parse_mappings(_read(source, file), source.repository.label(file))]
    parameters = mappings(options, "parameters")
    release = helm.Release(
        text(options, "releaseName") or application.name,
        source.directory,
        namespace=text(options, "namespace") or text(application.content, "spec.destination.namespace"),
        values=values + _inline_values(options),
        set_values=[_assignment(source, entry) for entry in parameters if not entry.get("forceString")],
        set_string_values=[
            *(_assignment(source, entry) for entry in parameters if entry.get("forceString")),
            *(_file_assignment(source, entry) for entry in mappings(options, "fileParameters")),
        ],
        installed_by=application.location,
        editable=_editable(source, options, files),
        by_version=is_chart(source.fields),
        kube_version=text(options, "kubeVersion"),
        api_versions=texts(options, "apiVersions"),
        skip_crds=options.get("skipCrds") is True,
    )
    rendered = helm.render(source.repository, release)
    rendered.inputs.update(files)
    # Every sync applies what an installation would.
    rendered.documents = [replace(document, is_install_only=False) for document in rendered.documents]
    return rendered


def _inline_values(options: Manifest) -> list[Manifest]:
    """Return `valuesObject` or else `values`. The two are not merged."""
    if isinstance(options.get("valuesObject"), dict):
        return [options["valuesObject"]]
    if not isinstance(options.get("values") or "", str):
        raise SourceError("its `helm.values` is not a string; rename it to `valuesObject`")
    return parse_mappings(text(options, "values"), "its `helm.values`")


def _values_files(source: Source, options: Manifest) -> list[Path]:
    files: list[Path] = []
    for entry in texts(options, "valueFiles"):
        path = _resolve(source, entry)
        found = [path] if os.path.lexists(path) else _glob(source, path)
        if not found and options.get("ignoreMissingValueFiles") is not True:
            raise SourceError(f"its values file {entry} does not exist; correct the path")
        files += found
    return files


def _glob(source: Source, pattern: Path) -> list[Path]:
    if not source.repository.contains(pattern):
        return []
    root = source.repository.root
    if "**" in str(pattern):
        raise SourceError("`**` in `helm.valueFiles` is not evaluated; list the files")
    return sorted(root.glob(str(pattern.relative_to(root))))


def _resolve(source: Source, entry: str) -> Path:
    """Return the path of a file that is relative to the chart, to the root (`/a`) or to another source (`$ref/a`)."""
    if "://" in entry:
        raise SourceError("it takes values from a URL, which is not fetched; copy them into the repository")
    prefix, _, rest = entry.partition("/")
    for other in mappings(source.application.content, "spec.sources"):
        if text(other, "ref") and prefix == f"${text(other, 'ref')}":
            return _resolve_reference(source, text(other, "repoURL"), source.expand(rest))
    if prefix.startswith("$") and "ARGOCD_" not in prefix:
        raise SourceError(f"no source has the `ref` for {prefix}; add one")
    files_root = _files_root(source, source.directory)
    path = source.expand(entry)
    return files_root.resolve(files_root.root if path.startswith("/") else source.directory, path.lstrip("/"))


def _resolve_reference(source: Source, url: str, path: str) -> Path:
    """Return the file at `path` in the `ref` source at `url`. Raise `SourceError` if that is another repository.

    The URL of the chart's own source is accepted as it is. Any other URL is checked with the nearest path that exists,
    because an optional values file may be absent.
    """
    repository = source.repository
    target = repository.resolve(repository.root, path.lstrip("/"))
    if url != text(source.fields, "repoURL"):
        existing = next(candidate for candidate in (target, *target.parents) if os.path.exists(candidate))
        checkout.locate(repository, url, repository.label(existing))
    return target


def _files_root(source: Source, path: Path) -> Repository:
    """Return the tree that `path` must stay in: the repository, or the directory of a chart in the cache."""
    is_cached = not source.repository.contains(source.directory) and path.is_relative_to(source.directory)
    return Repository(source.directory) if is_cached else source.repository


def _read(source: Source, file: Path) -> str:
    return plain.read_text(_files_root(source, file), file)


def _assignment(source: Source, parameter: Manifest) -> str:
    value = source.expand(text(parameter, "value"))
    is_list = value.startswith("{") and value.endswith("}")
    return text(parameter, "name") + "=" + (value if is_list else _UNESCAPED_COMMA.sub(r"\\,", value))


def _file_assignment(source: Source, parameter: Manifest) -> str:
    content = _read(source, _resolve(source, text(parameter, "path")))
    return text(parameter, "name") + "=" + re.sub(r"[\\,{]", r"\\\g<0>", content)


def _editable(source: Source, options: Manifest, files: list[Path]) -> HelmValues | None:
    """Return the place in the repository where a fix can set the chart's values, or None if there is none.

    The first choice is the Application's existing inline values. The second is the last values file in the repository,
    which may be the chart's own values.yaml. The third is new inline values. Inline values can't be edited if the
    Application itself is rendered from a chart.
    """
    application = source.application
    field_path = source.field_path
    if any(
        owner.get("kind") == "ApplicationSet" for owner in mappings(application.content, "metadata.ownerReferences")
    ):
        field_path = ("spec", "template", *field_path)
    key = "values" if options.get("values") and "valuesObject" not in options else "valuesObject"
    inline = HelmValues(application.location, source.directory, (*field_path, "helm", key))
    is_from_chart = any(isinstance(layer, HelmValues) for layer in application.layers)
    if key in options and not is_from_chart:
        return inline
    for file in reversed([source.directory / "values.yaml", *files]):
        if source.repository.contains(file) and os.path.isfile(file):
            return HelmValues(Location(file), source.directory)
    return None if is_from_chart else inline
