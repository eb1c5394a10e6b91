"""Renders the releases of one environment of a Helmfile.

The helmfile program evaluates the Helmfile's templates and values. Evenkeel then renders most releases itself, as it
does for Flux and Argo CD. This way, a failing release does not affect the others, charts come from the same cache, and
each object can be traced to its template.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial, reduce
from pathlib import Path
from typing import Any

from evenkeel.base.result.coverage import CoverageGap
from evenkeel.kube.unstructured import get_nested, mapping, mappings, parse_embedded_yaml, text, texts
from evenkeel.sources import charts, helm, plain, unresolved
from evenkeel.sources.gitops.flux_values import merge
from evenkeel.sources.helmfile.outline import Outline
from evenkeel.sources.helmfile.program import Helmfile, open_helmfile
from evenkeel.sources.model import HelmValues, Location, Manifest, Rendered, SourceError
from evenkeel.sources.repository import Repository
from evenkeel.sources.threads import in_parallel

DEFAULT_ENVIRONMENT = "default"
_SOURCE_COMMENT = re.compile(r"^---\n#  Source: (.+)\n", re.MULTILINE)
_CHANGES_TO_CHART = (
    *("dependencies", "forceNamespace", "jsonPatches", "strategicMergePatches", "transformers"),
    *("postRenderer", "apiVersions", "kubeVersion"),
)
"""The fields of a release, a Helmfile or its defaults with which only `helmfile template` gives the right objects."""
_REMOTE_VALUE = re.compile(r"(secret)?ref\+\w+://\S*")


@dataclass(frozen=True)
class _Release:
    """The evaluated `fields` of a release, and the evaluated Helmfile, `state`, from `file` in the repository."""

    fields: Manifest
    state: Manifest
    file: Path

    @property
    def namespace(self) -> str:
        return text(self.state, "namespace") or text(self.fields, "namespace")

    @property
    def is_installed(self) -> bool:
        condition = text(self.fields, "condition")
        is_disabled = bool(condition) and get_nested(self.state, f"renderedvalues.{condition}") is False
        return self.fields.get("installed") is not False and not is_disabled


def render(repository: Repository, path: Path, environment: str, outline: Outline) -> Rendered:
    """Return the objects of the installed releases. One that can't be rendered is a gap.

    Raises:
        SourceError: helmfile can't evaluate the Helmfile for this environment.
    """
    result = Rendered()
    with open_helmfile(repository, path, environment) as helmfile:
        try:
            releases = _build(helmfile)
        except SourceError:
            releases = _build_separately(helmfile, path, result)
        for rendered in in_parallel(partial(_render_release, helmfile), releases):
            result.extend(rendered)
    # Inputs are not audited by themselves. That suits the chart of a failed release too: its defaults are not deployed.
    if result.gaps:
        result.inputs |= outline.charts | outline.values
    # A values file inside a chart is an input only if it is really applied. Otherwise it is audited by itself.
    in_charts = {file for file in outline.values if not result.inputs.isdisjoint(file.parents)}
    result.inputs |= outline.values - {file for file in in_charts if not _is_applied(repository, file, releases)}
    declared = {name for release in releases for name in mapping(release.state, "environments")}
    for name in sorted(declared - {DEFAULT_ENVIRONMENT, *outline.environments}):
        reason = f"a template generates its name; run `helmfile -e {name} template | evenkeel audit -`"
        result.gaps.append(CoverageGap(name=f"environment {name}", reason=reason, file=str(path)))
    return result


def _is_applied(repository: Repository, file: Path, releases: Sequence[_Release]) -> bool:
    """Return whether a file holds the values of a release or of the Helmfile's environment.

    The contents are compared, because helmfile prints values without the path of their file.
    """
    layers = [layer for release in releases for layer in mappings(release.fields, "values")]
    keys = {key for release in releases for key in mapping(release.state, "renderedvalues")}
    with suppress(SourceError):
        documents = parse_embedded_yaml(plain.read_text(repository, file))
        return all(
            document in layers or keys.issuperset(document) for document in documents if isinstance(document, dict)
        )
    return False


def _build(helmfile: Helmfile, *options: str) -> list[_Release]:
    """Return the installed releases that `helmfile build` prints. It prints one evaluated state for each Helmfile."""
    _, *pieces = _SOURCE_COMMENT.split(helmfile.run(*options, "build", "--embed-values"))
    releases = []
    for source, content in zip(pieces[::2], pieces[1::2], strict=True):
        state = next(iter(parse_embedded_yaml(content)), None)
        if not isinstance(state, dict):
            raise SourceError("the output of `helmfile build` could not be read; run it by hand to see why")
        releases += [_Release(fields, state, helmfile.original(Path(source))) for fields in mappings(state, "releases")]
    return [release for release in releases if release.is_installed]


def _build_separately(helmfile: Helmfile, path: Path, result: Rendered) -> list[_Release]:
    """Return the releases that can be evaluated by themselves, and add a gap to `result` for each other one."""

    def build(entry: Manifest) -> list[_Release]:
        try:
            return _build(helmfile, _selector(entry))
        except SourceError as error:
            failures[_selector(entry)] = _gap(text(entry, "name"), text(entry, "namespace"), Location(path), str(error))
            return []

    listed = parse_embedded_yaml(helmfile.run("list", "--skip-charts", "--output=json"))
    entries = {
        _selector(release): release for output in listed for release in mappings(output) if release.get("installed")
    }
    failures: dict[str, CoverageGap] = {}
    built = in_parallel(build, (entry for entry in entries.values() if entry.get("enabled")))
    result.gaps += [failures[selector] for selector in sorted(failures)]
    if not failures and not any(built):
        return _build(helmfile)  # it raises the error, which is not that of a release
    return [release for releases in built for release in releases]


def _selector(release: Manifest) -> str:
    return "--selector=" + ",".join(f"{key}={text(release, key)}" for key in ("name", "namespace") if release.get(key))


def _gap(name: str, namespace: str, location: Location, reason: str) -> CoverageGap:
    return CoverageGap(
        name=f"release {namespace}/{name}" if namespace else f"release {name}",
        reason=reason,
        file=str(location.file),
        line=location.line,
    )


def _render_release(helmfile: Helmfile, release: _Release) -> Rendered:
    """Return the objects of one release, with a gap if it can't be rendered or depends on unknown values.

    Evenkeel runs Helm itself where it can. It runs `helmfile template` instead if helmfile has to make the chart,
    changes the chart or its output, or passes further values or options to Helm.
    """
    repository, fields = helmfile.repository, release.fields
    name = text(fields, "name")
    location = _location(repository, release)
    layers = [_without_remote(layer) for key in ("values", "secrets") for layer in mappings(fields, key)]
    assigned = [*mappings(fields, "set"), *mappings(fields, "setString")]
    # The keys of the values, including the last key of each `set`, tell whether an unknown one affects availability.
    assigned_by_last_key = [
        {text(assignment, "name").rpartition(".")[2]: _without_remote(assignment.get("value"))}
        for assignment in assigned
    ]
    result = Rendered()
    merged: Manifest = reduce(merge, [*layers, *assigned_by_last_key], {})
    gap_reasons = [unresolved.REASON] if unresolved.has_undecidable_values(merged) else []
    try:
        chart = _locate_chart(helmfile, release)
        result.inputs |= {chart} if chart and repository.contains(chart) else set()
        settings = (fields, release.state, mapping(release.state, "helmDefaults"))
        changes_chart = any(setting.get(key) for setting in settings for key in _CHANGES_TO_CHART)
        has_helm_options = any(assignment.get("file") for assignment in assigned) or any(
            argument.startswith(("--set", "--values", "-f", "--post-renderer"))
            for argument in texts(release.state, "helmDefaults.args")
        )
        if chart is None or changes_chart or has_helm_options:
            result.extend(_template(helmfile, release, location, chart))
        else:
            helm_release = helm.Release(
                name,
                chart,
                release.namespace,
                values=layers,
                set_values=list(_assignments(fields, "set")),
                set_string_values=list(_assignments(fields, "setString")),
                installed_by=location,
                editable=_editable(repository, release, location, chart),
                by_version=not os.path.isdir(release.file.parent / text(fields, "chart")),
            )
            result.extend(helm.render(repository, helm_release))
    except SourceError as error:
        gap_reasons.append(str(error))
    if gap_reasons:
        result.gaps.append(_gap(name, release.namespace, location, "; ".join(gap_reasons)))
    return result


def _locate_chart(helmfile: Helmfile, release: _Release) -> Path | None:
    """Return the directory or archive of a release's chart, or None if helmfile has to make the chart.

    The release names an OCI URL, `ALIAS/NAME` in one of the Helmfile's `repositories`, or a local path. A local
    directory takes precedence over an alias. helmfile makes a chart from any other URL, such as that of a Git
    repository, and from a directory of manifests or a kustomization.
    """
    repository = helmfile.repository
    reference, version = text(release.fields, "chart"), text(release.fields, "version")
    if reference.startswith("oci://"):
        url, _, name = reference.rpartition("/")
        name, _, tag = name.partition("@")[0].partition(":")
        return charts.locate(repository, url, name, version or tag)
    if "://" in reference or "::" in reference:
        return None
    alias, _, name = reference.partition("/")
    chart_repository = next(
        (candidate for candidate in mappings(release.state, "repositories") if text(candidate, "name") == alias), None
    )
    if chart_repository is not None and not os.path.isdir(release.file.parent / reference):
        url = text(chart_repository, "url")
        return charts.locate(
            repository, f"oci://{url}" if chart_repository.get("oci") and "://" not in url else url, name, version
        )
    path = helmfile.original(helmfile.copy / repository.label(release.file.parent) / reference)
    if not os.path.exists(path):
        raise SourceError("its chart is neither in the repository nor in one of `repositories`; correct its name")
    return path if os.path.isfile(path) or os.path.isfile(path / "Chart.yaml") else None


def _template(helmfile: Helmfile, release: _Release, location: Location, chart: Path | None) -> Rendered:
    """Return the objects as `helmfile template` prints them. They are located at the release."""
    offline = [] if helmfile.repository.options.fetch else ["--skip-deps"]
    output = helmfile.run(_selector(release.fields), "template", "--skip-tests", *offline)
    parsed = plain.parse_text(helmfile.repository, location.file, output)
    if parsed.gaps:
        raise SourceError("helmfile printed broken YAML; run `helmfile template` to see where")
    layers = (HelmValues(location, chart or location.file, is_generated=True),)
    documents = [replace(document, location=location, layers=layers) for document in parsed.documents]
    rendered = Rendered(helm.in_namespace(helm.installed(documents), release.namespace))
    with suppress(SourceError):
        directory = helmfile.repository.resolve(release.file.parent, text(release.fields, "chart"))
        rendered.inputs = {directory, *plain.manifest_files(directory, recursive=True)} if chart is None else set()
    return rendered


def _assignments(fields: Manifest, key: str) -> Iterator[str]:
    for entry in mappings(fields, key):
        items = [re.sub(r"([,{}])", r"\\\1", _without_remote(item)) for item in texts(entry, "values")]
        value = re.sub(r"([,{}])", r"\\\1", _without_remote(text(entry, "value")))
        if value or items:  # helmfile ignores an empty value
            yield f"{text(entry, 'name')}={value or '{' + ','.join(items) + '}'}"


def _without_remote(value: Any) -> Any:
    """Replace each reference to a secret store, such as `ref+vault://…`, with an unknown variable."""
    if isinstance(value, dict):
        return {key: _without_remote(item) for key, item in value.items()}
    if isinstance(value, list):
        return list(map(_without_remote, value))
    return _REMOTE_VALUE.sub("${remote}", value) if isinstance(value, str) else value


def _location(repository: Repository, release: _Release) -> Location:
    pattern = rf"""^[ -]+name: *["']?{re.escape(text(release.fields, "name"))}["']? *$"""
    with suppress(SourceError):
        content = plain.read_text(repository, release.file)
        if match := re.compile(pattern, re.MULTILINE).search(content, max(0, content.find("releases:"))):
            return Location(release.file, content.count("\n", 0, match.start()) + 1)
    return Location(release.file)


def _editable(repository: Repository, release: _Release, location: Location, chart: Path) -> HelmValues:
    """Return where a fix can set the release's values: the last entry of its `values`, which is a mapping or a file.

    If there is no such entry, or the Helmfile has templates, the result is marked as generated and can't be edited.
    """
    with suppress(SourceError):
        content = plain.read_text(repository, release.file)
        documents = parse_embedded_yaml(content) if "{{" not in content else []
        entries = mappings(documents[0], "releases") if len(documents) == 1 else []
        own = [index for index, entry in enumerate(entries) if text(entry, "name") == text(release.fields, "name")]
        values = entries[own[0]].get("values") if len(own) == 1 else None
        if isinstance(values, list) and values and isinstance(values[-1], dict):
            return HelmValues(Location(release.file), chart, ("releases", own[0], "values", len(values) - 1))
        if isinstance(values, list) and values and str(values[-1]).endswith((".yaml", ".yml")):
            file = repository.resolve(release.file.parent, str(values[-1]))
            if os.path.isfile(file):
                return HelmValues(Location(file), chart)
    return HelmValues(location, chart, is_generated=True)
