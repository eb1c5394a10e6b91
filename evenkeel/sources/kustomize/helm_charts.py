"""Renders the `helmCharts` of a kustomization with Evenkeel's own call of Helm.

Source: the Kustomize reference, "HelmChartInflationGenerator".
"""

from __future__ import annotations

import os
from pathlib import Path

from evenkeel.kube.unstructured import text
from evenkeel.sources import charts, helm, plain
from evenkeel.sources.kustomize.kustomization import Kustomization, entries, is_remote, only_known, parse, texts
from evenkeel.sources.model import HelmValues, Location, Manifest, Rendered, SourceError
from evenkeel.sources.repository import Repository

_FIELDS = (
    *("name", "version", "repo", "releaseName", "namespace"),
    *("valuesFile", "valuesInline", "valuesMerge", "additionalValuesFiles", "includeCRDs", "skipHooks", "skipTests"),
    *("apiVersions", "kubeVersion", "nameTemplate", "debug", "devel"),
)


def declared(kustomization: Kustomization) -> list[Manifest]:
    """Return the entries of `helmCharts`.

    Raises:
        SourceError: The field is invalid.
    """
    return [only_known(entry, _FIELDS) for entry in entries(kustomization.fields, "helmCharts")]


def local_paths(kustomization: Kustomization, entry: Manifest) -> list[str]:
    """Return the relative paths of the chart of an entry and of its values files."""
    return [_chart_path(kustomization, entry), *_values_paths(entry)]


def render(repository: Repository, kustomization: Kustomization, index: int, namespace: str) -> Rendered:
    """Return the objects of the `helmCharts` entry at `index`. `namespace` is the one that the kustomizations set.

    Values apply in the order `valuesFile`, `valuesInline`, `additionalValuesFiles`, and later ones win. With
    `valuesMerge: replace`, the inline values replace `valuesFile`. With `valuesMerge: merge`, they come first.

    Raises:
        SourceError: The chart can't be found or rendered.
    """
    entry = declared(kustomization)[index]
    chart = _locate(repository, kustomization, entry)
    if any(is_remote(path) for path in _values_paths(entry)):
        raise SourceError("a values file of a chart is a URL; copy it into the repository")
    files = [repository.resolve(kustomization.directory, path) for path in _values_paths(entry)]
    values = [_read_values(repository, file) for file in files]
    if inline := entry.get("valuesInline"):
        main_count = 1 if entry.get("valuesFile") else 0  # `values` begins with the main file, if there is one
        if entry.get("valuesMerge") == "replace":
            values[:main_count] = [inline]
        elif entry.get("valuesMerge") == "merge":  # the file wins, and by default that is the chart's own
            defaults = [] if main_count else [_read_values(Repository(chart.resolve()), chart / "values.yaml")]
            values = [inline, *defaults, *values]
        else:
            values.insert(main_count, inline)
    # `editable` is where a fix would set a value: the inline values, or the last file if that overrides them.
    editable = HelmValues(kustomization.location_of(), chart, ("helmCharts", index, "valuesInline"))
    if files and (entry.get("additionalValuesFiles") or not inline):
        editable = HelmValues(Location(files[-1]), chart)
    release = helm.Release(
        name=str(entry.get("releaseName") or "release-name"),
        chart=chart,
        namespace=str(entry.get("namespace") or namespace),
        values=values,
        installed_by=kustomization.location_of(f"name: {entry.get('name')}"),
        editable=editable,
        kube_version=text(entry, "kubeVersion"),
        api_versions=texts(entry, "apiVersions"),
        by_version=chart != repository.resolve(kustomization.directory, _chart_path(kustomization, entry)),
    )
    rendered = helm.template(repository, release, include_crds=bool(entry.get("includeCRDs")))
    for document in list(rendered.documents):
        events = helm.hook_events(document.content)
        if (entry.get("skipHooks") and events) or (entry.get("skipTests") and events & {"test", "test-success"}):
            rendered.documents.remove(document)
    rendered.inputs.update(files)
    return rendered


def _chart_path(kustomization: Kustomization, entry: Manifest) -> str:
    options = only_known(kustomization.fields.get("helmGlobals") or {}, ["chartHome", "configHome"])
    home = options.get("chartHome") or "charts"
    name = entry.get("name")
    if entry.get("repo") and entry.get("version"):
        return f"{home}/{name}-{entry['version']}/{name}"
    return f"{home}/{name}"


def _values_paths(entry: Manifest) -> list[str]:
    main_file = [str(entry["valuesFile"])] if entry.get("valuesFile") else []
    return main_file + texts(entry, "additionalValuesFiles")


def _locate(repository: Repository, kustomization: Kustomization, entry: Manifest) -> Path:
    directory = repository.resolve(kustomization.directory, _chart_path(kustomization, entry))
    if os.path.isdir(directory) or not entry.get("repo"):
        return directory
    return charts.locate(repository, str(entry["repo"]), str(entry.get("name")), str(entry.get("version") or ""))


def _read_values(repository: Repository, file: Path) -> Manifest:
    documents = parse(plain.read_text(repository, file), repository.label(file))
    if len(documents) > 1 or not all(isinstance(document, dict) for document in documents):
        raise SourceError(f"{repository.label(file)} should hold one mapping of values; correct it")
    return documents[0] if documents else {}
