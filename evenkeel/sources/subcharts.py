"""Assembles a chart and its dependencies into the files that Helm gets, as `helm dependency build` would."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from evenkeel.base.inputs import bounded_file
from evenkeel.kube import unstructured
from evenkeel.sources import chart_files, charts, sandbox, semver, values_schema
from evenkeel.sources.chart_files import ChartFiles
from evenkeel.sources.model import SourceError
from evenkeel.sources.repository import Repository

PLACEHOLDER_KIND = "EvenkeelMissingDependency"
"""The kind of the one object in the chart that replaces a missing dependency. Helm prints it if that is enabled."""
_MAX_DEPTH = 10


@dataclass(frozen=True)
class MissingDependency:
    """A dependency that was not found. `file` declares it, and is None if that is outside the repository."""

    name: str
    reason: str
    file: Path | None


@dataclass
class AssembledChart:
    """A chart with all its subcharts unpacked.

    `files` are by their path below `chart/`. `directories` has the directory in the repository of each chart, by the
    prefix of its templates in Helm, such as `shop/charts/redis`. A placeholder is named by its index in `missing`.
    `kubernetes_versions` is the range in the chart's `kubeVersion`.
    """

    files: dict[str, bytes] = field(default_factory=dict)
    directories: dict[str, Path] = field(default_factory=dict)
    missing: list[MissingDependency] = field(default_factory=list)
    unreadable: list[Path] = field(default_factory=list)
    is_library: bool = False
    kubernetes_versions: str = ""


def assemble(repository: Repository, path: Path) -> AssembledChart:
    """Return the chart in a directory or archive of the repository or the chart cache.

    Raises:
        SourceError: The chart can't be read, or is too large.
    """
    assembler = _Assembler(repository)
    chart = assembler.read(path)
    metadata = chart_files.metadata(chart.contents)
    # Helm never sees a library, so its type must be read as Helm would, with merge keys and tags.
    documents = unstructured.parse_embedded_yaml(bounded_file.decode(chart.contents["Chart.yaml"], "replace"))
    assembler.result.is_library = bool(documents) and unstructured.text(documents[0], "type") == "library"
    assembler.result.kubernetes_versions = str(metadata.get("kubeVersion", ""))
    if not assembler.result.is_library:
        assembler.add(chart, "chart", [str(metadata.get("name"))])
    return assembler.result


@dataclass
class _Assembler:
    repository: Repository
    result: AssembledChart = field(default_factory=AssembledChart)
    quota: sandbox.Quota = field(default_factory=sandbox.Quota)

    def read(self, path: Path) -> ChartFiles:
        if not Repository(charts.cache_directory()).contains(path):
            return chart_files.read(self.repository, path, self.quota)
        return ChartFiles(chart_files.read(Repository(path.resolve()), path, self.quota).contents)

    def add(self, chart: ChartFiles, target: str, prefixes: list[str]) -> None:
        """Add the files of a chart to the result at the path `target`, and then its subcharts, recursively.

        The subcharts are those bundled in `charts/`, and the declared dependencies that are not bundled. `prefixes` are
        the paths by which Helm names the chart's templates, such as `shop/charts/redis`, with one for each alias.
        """
        if target.count("/charts/") > _MAX_DEPTH:
            raise SourceError(f"charts depend on each other more than {_MAX_DEPTH} levels deep; remove the cycle")
        self.result.unreadable += chart.unreadable
        if chart.directory:
            self.result.directories |= dict.fromkeys(prefixes, chart.directory)
        for name, content in chart.contents.items():
            # Some file systems ignore case, and would merge `Charts` with `charts`.
            if name.casefold() == values_schema.FILE_NAME:
                self.result.files[f"{target}/{name}"] = values_schema.self_contained(content)
            elif not name.casefold().startswith("charts/"):
                self.result.files[f"{target}/{name}"] = content
        dependencies = _dependencies(chart, "requirements.yaml", "Chart.yaml")
        subcharts = [(chart_files.metadata(subchart.contents), subchart) for subchart in self._bundled(chart)]
        bundled_names = [metadata.get("name") for metadata, _ in subcharts]
        wanted = {(dependency["name"], dependency.get("version")): dependency for dependency in dependencies}
        for dependency in wanted.values():
            if dependency["name"] not in bundled_names:
                subchart = self._resolve(chart, dependency)
                subcharts.append((chart_files.metadata(subchart.contents), subchart))
        for index, (metadata, subchart) in enumerate(subcharts):
            name = str(metadata.get("name"))
            aliases = {name} | {entry.get("alias") or name for entry in dependencies if entry["name"] == name}
            subchart_prefixes = [f"{prefix}/charts/{alias}" for prefix in prefixes for alias in aliases]
            for _ in subchart_prefixes:  # Helm renders a subchart once for each alias
                self.quota.charge()
            self.add(subchart, f"{target}/charts/{index}", subchart_prefixes)

    def _bundled(self, chart: ChartFiles) -> Iterator[ChartFiles]:
        """Yield the charts in `charts/`. Source: Helm documentation, "Managing Dependencies manually"."""
        folders: dict[str, dict[str, bytes]] = {}
        for path, content in chart.contents.items():
            if not path.startswith("charts/") or path.startswith(("charts/_", "charts/.")):
                continue
            entry, _, name = path.removeprefix("charts/").partition("/")
            if name:
                folders.setdefault(entry, {})[name] = content
            elif entry.endswith(".tgz"):
                yield chart_files.unpack(content, self.quota)
        for entry, contents in folders.items():
            yield ChartFiles(contents, chart.directory / "charts" / entry if chart.directory else None)

    def _resolve(self, parent: ChartFiles, dependency: dict[str, str]) -> ChartFiles:
        """Return the chart of a dependency that is not bundled.

        If it is not found, it is recorded as missing, and a placeholder chart is returned. Helm prints the
        placeholder's one object only if the dependency is enabled, so a disabled one causes no gap.
        """
        name, url, constraint = dependency["name"], dependency.get("repository", ""), dependency.get("version", "")
        try:
            if not url.startswith("file://"):
                return self.read(charts.locate(self.repository, url, name, _locked(parent, name, constraint)))
            if parent.directory is None:
                raise SourceError("a packaged chart lacks a file:// dependency; package it again")
            return self.read(self.repository.resolve(parent.directory, url.removeprefix("file://")))
        except sandbox.InputLimitError:
            raise
        except SourceError as error:
            file = parent.directory / "Chart.yaml" if parent.directory else None
            self.result.missing.append(MissingDependency(name, str(error), file))
        metadata = {"apiVersion": "v2", "name": name, "version": semver.example(constraint)}
        index = len(self.result.missing) - 1
        template = f"apiVersion: v1\nkind: {PLACEHOLDER_KIND}\nmetadata:\n  name: '{index}'\n"
        return ChartFiles({"Chart.yaml": sandbox.encode(metadata), "templates/missing.yaml": template.encode()})


def _dependencies(chart: ChartFiles, *file_names: str) -> list[dict[str, str]]:
    """Return the text fields of the dependencies in the first of the files that lists any."""
    for file_name in file_names:
        listed = chart_files.metadata(chart.contents, file_name).get("dependencies")
        if listed and isinstance(listed, list):
            entries = [entry for entry in listed if isinstance(entry, dict) and isinstance(entry.get("name"), str)]
            return [{key: value for key, value in entry.items() if isinstance(value, str)} for entry in entries]
    return []


def _locked(chart: ChartFiles, name: str, constraint: str) -> str:
    """Return the version of a dependency in the lock file if that is up to date, otherwise `constraint`."""
    for entry in _dependencies(chart, "Chart.lock", "requirements.lock"):
        if entry["name"] == name and semver.satisfies(entry.get("version", ""), constraint):
            return entry.get("version", "")
    return constraint
