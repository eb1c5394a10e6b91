"""Renders what a Flux HelmRelease installs.

Source: Flux documentation, "HelmRelease" and "HelmChart".
"""

from __future__ import annotations

import hashlib
import os
from pathlib import Path

from evenkeel.kube.unstructured import mapping, mappings, parse_embedded_yaml, text, texts
from evenkeel.sources import charts, helm, kustomize, plain
from evenkeel.sources.gitops.flux_kustomization import apply_common_fields, patch_fields
from evenkeel.sources.gitops.flux_sources import find_source, source_directory
from evenkeel.sources.gitops.flux_values import Values, merge, read_values
from evenkeel.sources.gitops.installer import Context, Installer
from evenkeel.sources.ignore_rules import IgnoreRules, needs_ignored
from evenkeel.sources.model import Document, HelmValues, Manifest, Rendered, SourceError
from evenkeel.sources.repository import Repository

_MAX_RELEASE_NAME_CHARACTERS = 53
_HASH_CHARACTERS = 12
_RENDERED = ("templates", "crds", "charts")


def install(release: Document, context: Context) -> list[Rendered]:
    """Return the objects of a HelmRelease, and a gap beside them if some of its values can't be known.

    Raises:
        SourceError: The chart is not available.
    """
    spec = mapping(release.content, "spec")
    values = read_values(release, context)
    chart, defaults = _locate_chart(release, context)
    values.layers[:0] = defaults
    try:
        rendered = _render(release, chart, values, context.repository)
    except SourceError as error:
        # A chart often rejects a release only because the unknown values are missing, so they are named first.
        rendered = Rendered(gaps=[release.gap("; ".join([*values.unknown[:1], str(error)]))], inputs={chart})
    else:
        rendered.gaps += [release.gap(reason) for reason in values.unknown[:1]]
    return [apply_common_fields(rendered, spec)]


def release_name(release: Document) -> str:
    """Return the name of the Helm release, which defaults to `[targetNamespace-]name` and is shortened with a hash."""
    spec = mapping(release.content, "spec")
    name = text(spec, "releaseName") or "-".join(filter(None, [text(spec, "targetNamespace"), release.name]))
    if len(name) <= _MAX_RELEASE_NAME_CHARACTERS:
        return name
    digest = hashlib.sha256(name.encode()).hexdigest()[:_HASH_CHARACTERS]
    return f"{name[: _MAX_RELEASE_NAME_CHARACTERS - _HASH_CHARACTERS - 1]}-{digest}"


def _render(release: Document, chart: Path, values: Values, repository: Repository) -> Rendered:
    spec = mapping(release.content, "spec")
    helm_release = helm.Release(
        release_name(release),
        chart,
        namespace=text(spec, "targetNamespace") or release.namespace,
        values=tuple(values.layers),
        set_values=tuple(values.set_values),
        set_string_values=tuple(values.set_string_values),
        installed_by=release.location,
        editable=HelmValues(release.location, chart, ("spec", "values")),
        by_version=_is_by_version(spec),
        skip_crds=text(spec, "install.crds") == "Skip" or text(spec, "install.skipCRDs") == "true",
    )
    rendered = helm.render(repository, helm_release)
    for post_renderer in mappings(spec, "postRenderers"):
        if fields := patch_fields(mapping(post_renderer, "kustomize")):
            rendered = kustomize.transform(repository, rendered, fields)
    return rendered


def _is_by_version(spec: Manifest) -> bool:
    """Return whether an edit of the chart takes effect only once the chart has a new version.

    That is so even for a chart in Git, unless `reconcileStrategy` is `Revision` or the chart is an ExternalArtifact.
    """
    is_published = text(spec, "chart.spec.sourceRef.kind") == "HelmRepository"
    follows_files = text(spec, "chart.spec.reconcileStrategy") == "Revision" and not is_published
    return not follows_files and text(spec, "chartRef.kind") != "ExternalArtifact"


def _locate_chart(release: Document, context: Context) -> tuple[Path, list[Manifest]]:
    """Return the chart of a release, and the values that its `valuesFiles` put in place of the chart's defaults."""
    reference = mapping(release.content, "spec.chartRef")
    if not reference:
        return _locate_from_spec(mapping(release.content, "spec.chart.spec"), release, context)
    if text(reference, "kind") == "ExternalArtifact":
        chart, rules = source_directory(reference, release, ".", context)
        _require_files(context.repository, rules, chart, [])
        return chart, []
    source = find_source(reference, release.namespace, context)
    spec = mapping(source.content, "spec")
    if source.kind == "HelmChart":
        return _locate_from_spec(spec, source, context)
    url, _, name = text(spec, "url").rstrip("/").rpartition("/")
    version = text(spec, "ref.semver") or text(spec, "ref.tag").partition("@")[0]
    if not version and text(spec, "ref.digest"):
        raise SourceError("its OCIRepository names the chart only by a digest; add the tag to spec.ref")
    return charts.locate(context.repository, url, name, version.replace("_", "+")), []


def _locate_from_spec(spec: Manifest, owner: Document, context: Context) -> tuple[Path, list[Manifest]]:
    """Return the chart that a HelmChart spec names, and the merged values of its `valuesFiles`, if it has any.

    These files replace the chart's values.yaml, so the result sets each default that they lack to null.
    """
    reference = mapping(spec, "sourceRef")
    repository = context.repository
    names = [*filter(None, [text(spec, "valuesFile")]), *texts(spec, "valuesFiles")]
    if text(reference, "kind") == "HelmRepository":
        url = text(find_source(reference, owner.namespace, context).content, "spec.url")
        chart = charts.locate(repository, url, text(spec, "chart"), text(spec, "version"))
        files_root = Repository(chart.resolve())
    else:
        chart, rules = source_directory(reference, owner, text(spec, "chart"), context)
        _require_files(repository, rules, chart, [repository.root / name.lstrip("/") for name in names])
        files_root = repository
    files = [files_root.resolve(files_root.root, name.lstrip("/")) for name in names]
    if spec.get("ignoreMissingValuesFiles") is True:
        files = [file for file in files if file.exists()]
    if not files:
        return chart, []
    values: Manifest = {}
    for file in files:
        values = merge(values, _read_values_file(files_root, file))
    defaults = _read_values_file(files_root, chart / "values.yaml") if (chart / "values.yaml").exists() else {}
    return chart, [_without_defaults(values, defaults)]


def _require_files(repository: Repository, rules: IgnoreRules, chart: Path, values_files: list[Path]) -> None:
    """Raise `SourceError` if Flux does not get a file that the chart's objects may depend on."""
    below = (Path(parent, name) for top in _RENDERED for parent, _, names in os.walk(chart / top) for name in names)
    own = [chart / "Chart.yaml", chart / "values.yaml"] if os.path.isdir(chart) else [chart]
    for file in (*own, *values_files, *sorted(below)):
        if file.suffix != ".md" and os.path.exists(file) and rules.ignores(file):
            raise SourceError(needs_ignored(repository, file))


def _read_values_file(repository: Repository, file: Path) -> Manifest:
    content = plain.read_text(repository, file)
    documents = parse_embedded_yaml(f"{content}\n---\n")  # An empty file then has a document, unlike an invalid one.
    if not documents or not isinstance(documents[0], dict | None):
        raise SourceError(f"{repository.label(file)} is not a valid file of Helm values; correct it")
    return mapping(documents[0])


def _without_defaults(values: Manifest, defaults: Manifest) -> Manifest:
    """Return `values` with a null for each default that they lack, which makes Helm delete that default."""
    result = dict.fromkeys(defaults) | values
    for key, value in values.items():
        if isinstance(value, dict) and isinstance(defaults.get(key), dict):
            result[key] = _without_defaults(value, defaults[key])
    return result


INSTALLERS: dict[tuple[str, str], Installer] = {("helm.toolkit.fluxcd.io", "HelmRelease"): install}
