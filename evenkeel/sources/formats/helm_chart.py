"""Helm charts that no GitOps resource or kustomization installs."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path

import yaml

from evenkeel.base.profile.environments import DeclaredSource
from evenkeel.kube import unstructured
from evenkeel.kube.kubernetes_yaml import load_documents
from evenkeel.kube.snapshot.manifests import FILE_SUFFIXES
from evenkeel.sources import helm, plain, subcharts, unresolved
from evenkeel.sources.directory_names import is_for_linting, is_pre_production, names_environment, side_directory
from evenkeel.sources.formats.source import Source
from evenkeel.sources.model import HelmValues, Location, Manifest, Rendered, SourceError
from evenkeel.sources.repository import Repository

KIND = "chart"
_VARIANT_FILE = re.compile(r"values[-._](?P<suffix>[\w.-]+)|(?P<prefix>[\w.-]+)[-._]values")
_CHART_FILES = ("Chart.yaml", "values.yaml", "values.schema.json")
_VARIANT_DIRECTORIES = ("values", "env", "envs", "environments")
_MAX_RELEASE_NAME_LENGTH = 53


def find_sources(repository: Repository, directory: Path, file_names: Sequence[str]) -> Iterator[Source]:
    """Yield the chart with the user's values files, or else with its defaults and with each values file beside it.

    The user's `--set` applies on top of each. A variant is the name of such a file, like `prod` for `values-prod.yaml`.
    If a variant may be for production, the defaults need not be complete, and a failure to render them is ignored.
    """
    if "Chart.yaml" not in file_names:
        return

    def chart(render_with: Callable[..., Rendered], files: Sequence[Path], variant: str = "") -> Source:
        values = tuple(map(repository.label, filter(repository.contains, files)))
        declared = DeclaredSource(chart=repository.label(directory), values=values)
        render_it = partial(render_with, repository, directory, files)
        inputs = frozenset(files if variant else ())
        return Source(directory, KIND, render_it, inputs, owns_directory=True, variant=variant, declared=declared)

    if repository.options.values:
        yield chart(_render_or_advise, [file.resolve() for file in repository.options.values])
        return
    variants: dict[str, Path] = {}
    for variant, file in _variant_files(repository, directory, file_names):
        variants[file.relative_to(directory).as_posix() if variant in variants else variant] = file
    may_have_production_values = not all(is_for_linting(variant) or is_pre_production(variant) for variant in variants)
    yield chart(_render_defaults if may_have_production_values else _render_or_advise, [])
    for variant, file in variants.items():
        yield chart(_render_or_advise, [file], variant)


def _declared(repository: Repository, chart: Path, declared: DeclaredSource) -> Source:
    inputs = frozenset({chart, *_declared_values(repository, declared)})
    return Source(chart, KIND, partial(_render_declared, repository, declared), inputs)


DECLARED = {"chart": _declared}


def declared_release(repository: Repository, declared: DeclaredSource) -> helm.Release:
    """Return the release of a declared chart. Raises `SourceError` if one of its files can't be read."""
    chart = repository.resolve(repository.root, declared.paths[0])
    release = _release(repository, chart, _declared_values(repository, declared), declared.release)
    escaped = {key: re.sub(r"[\\,]", r"\\\g<0>", unstructured.text(value)) for key, value in declared.set.items()}
    assignments = [f"{key}={value}" for key, value in escaped.items()]
    return replace(release, namespace=declared.namespace, set_values=(*assignments, *release.set_values))


def _declared_values(repository: Repository, declared: DeclaredSource) -> list[Path]:
    files = [repository.resolve(repository.root, name) for name in declared.values]
    return files + [file.resolve() for file in repository.options.values]


def _render_declared(repository: Repository, declared: DeclaredSource) -> Rendered:
    try:
        return _render(repository, declared_release(repository, declared), _declared_values(repository, declared))
    except helm.TemplateError as error:
        missing = f"`set: {{{error.missing_value}: VALUE}}`" if error.missing_value else "them with `values` or `set`"
        raise SourceError(f"{error}; if your deployment passes more values, declare {missing}") from None


def _variant_files(repository: Repository, directory: Path, file_names: Sequence[str]) -> Iterator[tuple[str, Path]]:
    """Yield each alternative values file of a chart, with the name of its variant: `prod` for `values-prod.yaml`.

    A file beside Chart.yaml counts if it is named like a values file or an environment, or if most of its keys are
    among the chart's defaults. Every YAML or JSON file in a subdirectory such as `values` or `envs` counts too.
    """
    default_keys = _top_level_keys(repository, directory / "values.yaml")
    for name in file_names:
        if not name.lower().endswith(FILE_SUFFIXES) or name in _CHART_FILES:
            continue
        keys = _top_level_keys(repository, directory / name)
        is_json_schema = "$schema" in keys or keys >= {"type", "properties"} or keys >= {"required", "properties"}
        if is_json_schema:
            continue
        if match := _VARIANT_FILE.fullmatch(Path(name).stem):
            yield match["suffix"] or match["prefix"], directory / name
        elif names_environment([Path(name).stem]) or _overrides_defaults(keys, default_keys):
            yield Path(name).stem, directory / name
    for folder in (directory / name for name in _VARIANT_DIRECTORIES):
        for file in plain.manifest_files(folder, recursive=True) if repository.contains(folder) else ():
            relative = file.relative_to(folder).with_suffix("").as_posix()
            yield re.sub(r"^values[-._]|[-._/]values$", "", relative), file


def may_override(repository: Repository, chart: Path, file: Path) -> bool:
    """Return whether most keys of a file are among the defaults of a chart."""
    return _overrides_defaults(_top_level_keys(repository, file), _top_level_keys(repository, chart / "values.yaml"))


def _top_level_keys(repository: Repository, file: Path) -> set[str]:
    with suppress(SourceError):
        return {key for document in _read_values(repository, file) for key in document}
    return set()


def _overrides_defaults(keys: set[str], default_keys: set[str]) -> bool:
    """Return whether a file with these keys is values for the chart, and not a manifest or encrypted."""
    return keys.isdisjoint({"apiVersion", "sops"}) and 2 * len(keys & default_keys) > len(keys)


def _render_defaults(repository: Repository, chart: Path, files: Sequence[Path]) -> Rendered:
    """Render a chart's defaults, or nothing if that fails. The caller knows that other values are deployed."""
    try:
        return render(repository, chart, files)
    except SourceError:
        return Rendered()


def _render_or_advise(repository: Repository, chart: Path, files: Sequence[Path]) -> Rendered:
    """Render a chart, or say how to pass what it lacks. Many need values that only the job that deploys them sets."""
    try:
        return render(repository, chart, files)
    except SourceError as error:
        subchart_directories = _subcharts_elsewhere(repository, chart)
        # These subcharts are passed on as inputs, so they are not audited by themselves. The reason lists them all, so
        # that a change which adds one to a failing chart shows up as a new gap.
        left_out = (
            f"; also not evaluated: its subcharts {', '.join(map(repository.label, subchart_directories))}"
            if subchart_directories
            else ""
        )
        raise SourceError(f"{error}{_advice(error, files)}{left_out}", subchart_directories) from None


def _subcharts_elsewhere(repository: Repository, chart: Path) -> list[Path]:
    """Return the directories of the chart's subcharts that are outside the chart's own directory.

    The result is empty for a chart in a side directory such as `examples`, because an example only demonstrates the
    chart that it depends on.
    """
    if not side_directory(Path(repository.label(chart)).parts):
        with suppress(SourceError):
            repository.check_deadline()
            directories = {
                directory.resolve() for directory in subcharts.assemble(repository, chart).directories.values()
            }
            return sorted(directory for directory in directories if not directory.is_relative_to(chart))
    return []


def _advice(error: SourceError, files: Sequence[Path]) -> str:
    if not isinstance(error, helm.TemplateError):
        return ""
    if error.missing_value:
        return f"; if your deployment sets it, add --set {error.missing_value}=VALUE"
    return f"; if it needs your values, pass them with {'--set' if files else '-f or --set'}"


def render(repository: Repository, chart: Path, files: Sequence[Path]) -> Rendered:
    """Return the objects of a chart with these values files, which apply in order, and then the user's `--set`.

    Raises:
        SourceError: A file can't be read, or the chart can't be rendered.
    """
    return _render(repository, _release(repository, chart, files), files)


def _release(repository: Repository, chart: Path, files: Sequence[Path], name: str = "") -> helm.Release:
    return helm.Release(
        name=name or _release_name(repository, chart),
        chart=chart,
        values=[layer for file in files for layer in _read_values(repository, file)],
        set_values=tuple(repository.options.set_values),
        editable=HelmValues(Location(files[-1] if files else chart / "values.yaml"), chart),
    )


def _render(repository: Repository, release: helm.Release, files: Sequence[Path]) -> Rendered:
    rendered = helm.render(repository, release)
    rendered.inputs.update(files or [release.chart / "values.yaml"])
    return rendered


def _release_name(repository: Repository, chart: Path) -> str:
    """Return the name in Chart.yaml, which unlike that of the directory is the same in every checkout."""
    metadata = next(iter(_read_values(repository, chart / "Chart.yaml")), {}) if chart.is_dir() else {}
    return as_release_name(str(metadata.get("name") or "release"))


def as_release_name(name: str) -> str:
    """Return the name with only the characters and the length that Helm allows for a release."""
    return re.sub(r"[^a-z0-9]+", "-", name.lower())[:_MAX_RELEASE_NAME_LENGTH].strip("-")


def _read_values(repository: Repository, file: Path) -> list[Manifest]:
    """Return the documents of a YAML file, which Helm merges. One that the user named may be outside the repository."""
    named_by_user = file in map(Path.resolve, repository.options.values)
    text = plain.read_text(Repository(file.parent) if named_by_user else repository, file)
    if unresolved.is_encrypted_file(text.encode()):
        raise SourceError(f"{repository.label(file)}: {unresolved.ENCRYPTED}")
    try:
        documents = [value for value, _ in load_documents(text, 1) if value]
    except yaml.YAMLError as error:
        raise SourceError(f"{repository.label(file)} is not valid YAML; `helm lint` shows where") from error
    if not all(isinstance(document, dict) for document in documents):
        raise SourceError(f"{repository.label(file)} must hold a mapping")
    return documents
