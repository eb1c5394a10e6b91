"""Finds the chart that a URL, a name and a version range refer to."""

from __future__ import annotations

import os
import re
import tempfile
from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import lru_cache
from pathlib import Path
from urllib.parse import urlsplit

from evenkeel.artifacts.cache import cache_root, key
from evenkeel.base.inputs import programs
from evenkeel.kube.unstructured import mappings
from evenkeel.sources import chart_files, redaction, sandbox, semver
from evenkeel.sources.model import SourceError
from evenkeel.sources.repository import Repository

NOT_FETCHED = "the chart is neither in the repository nor in the cache; allow downloads with --fetch"
AMBIGUOUS = "the repository's chart differs from the cached download; use --fetch, or an empty EVENKEEL_CACHE"
_NAME = re.compile(r"\w[\w.-]*(/\w[\w.-]*)*")
_HIGHEST_VERSION = "999999.0.0"
_LOOPBACK_HOSTS = ("localhost", "127.0.0.1", "::1")


def cache_directory() -> Path:
    """Return the directory of downloaded and unpacked charts."""
    return cache_root().resolve() / "charts"


def locate(repository: Repository, url: str, name: str, version_constraint: str) -> Path:
    """Return the directory of the newest chart in a version range. An empty range means any release.

    `url` is an http(s) chart repository, or the oci:// path that `name` is below. With `options.fetch` the chart is
    downloaded, unless the cache has the exact version, and otherwise it is looked for in the cache. Only if that fails
    does a chart of the repository stand in for it, and only for a range with an upper bound: nothing records where such
    a chart is from, and any unrelated one of that name would be in an open range.

    Raises:
        SourceError: The chart was not found. Without `options.fetch`, the message is `NOT_FETCHED`, or
            `AMBIGUOUS` if the cache and the repository disagree.
    """
    if not _NAME.fullmatch(name):
        raise SourceError("the name of the chart is not valid; correct it")
    is_bounded = not semver.satisfies(_HIGHEST_VERSION, version_constraint)
    vendored = _newest(_vendored(repository, name.rpartition("/")[2]), version_constraint) if is_bounded else None
    try:
        published = _published(repository, url.rstrip("/"), name, version_constraint)
    except SourceError:
        if vendored is None:
            raise
        return _as_directory(vendored)
    # If the two differ, neither is safe to use: the cached chart would hide an edit of the repository's chart, and the
    # repository's chart may not be the one that is deployed.
    if (
        vendored
        and not repository.options.fetch
        and _content(repository, vendored) != _content(Repository(published), published)
    ):
        raise SourceError(AMBIGUOUS)
    return published


def _content(boundary: Repository, chart: Path) -> tuple[object, ...]:
    """Return the files of a chart, without what packaging rewrites or downloads."""
    files = chart_files.read(boundary, chart, sandbox.Quota()).contents
    dependencies = mappings(chart_files.metadata(files), "dependencies")
    return (
        {name: content for name, content in files.items() if not name.startswith(("Chart.", "charts/"))},
        [{key: value for key, value in dependency.items() if value} for dependency in dependencies],
    )


def _published(repository: Repository, url: str, name: str, version_constraint: str) -> Path:
    """Return the newest cached chart in the range. With `--fetch`, download it unless the exact version is cached."""
    downloads = cache_directory() / key([f"{url}/{name}"])
    cached = [(path.name, path) for path in downloads.glob("[!.]*")]
    if repository.options.fetch:
        exact = [path for version, path in cached if version.lstrip("v") == version_constraint.lstrip("v")]
        return exact[0] if exact else _download(url, name, version_constraint, downloads)
    found = _newest(cached, version_constraint)
    if found is None:
        raise SourceError(NOT_FETCHED)
    return found


def _newest(candidates: Iterable[tuple[str, Path]], constraint: str) -> Path | None:
    matching = [(version, path) for version, path in candidates if semver.satisfies(version, constraint)]
    return max(matching, key=lambda match: semver.order(match[0]) or ())[1] if matching else None


def _vendored(repository: Repository, name: str) -> Iterator[tuple[str, Path]]:
    """Yield the version and path of each chart called `name` in the repository, as a directory or an archive."""
    for path in _chart_paths(repository.root):
        if not repository.contains(path):
            continue
        if path.name != "Chart.yaml":
            yield from _archive_version(path, name)
            continue
        with suppress(OSError):
            content = sandbox.Quota().read(path)
            chart = chart_files.metadata({path.name: content}) if name.encode() in content else {}
            if chart.get("name") == name and not _wraps(chart, name):
                yield str(chart.get("version")), path.parent


def _wraps(chart: dict[str, object], name: str) -> bool:
    """Return whether a chart depends on the wanted one. Such a wrapper often has the same name and version."""
    dependencies = chart.get("dependencies")
    listed = dependencies if isinstance(dependencies, list) else []
    return any(isinstance(dependency, dict) and dependency.get("name") == name for dependency in listed)


@lru_cache(maxsize=8)
def _chart_paths(root: Path) -> list[Path]:
    """Return every Chart.yaml and archive. Only the paths are cached, because files are edited between renders."""
    paths: list[Path] = []
    for parent, folders, names in os.walk(root):
        folders[:] = sorted(name for name in folders if not name.startswith(".") and name != "node_modules")
        paths += [Path(parent, name) for name in sorted(names) if name == "Chart.yaml" or name.endswith(".tgz")]
    return paths


def _archive_version(archive: Path, name: str) -> Iterator[tuple[str, Path]]:
    version = archive.stem.removeprefix(f"{name}-")
    if version != archive.stem and semver.order(version):
        yield version, archive


def _as_directory(chart: Path) -> Path:
    if chart.is_dir():
        return chart
    try:
        archive = sandbox.Quota().read(chart)
    except OSError as error:
        raise SourceError(f"{chart.name} could not be read: {error.strerror}") from error
    destination = cache_directory() / "unpacked" / key([archive])
    if not destination.is_dir():
        _store(chart_files.unpack(archive, sandbox.Quota()), destination)
    return destination


@lru_cache(maxsize=1024)  # many releases use one chart, and each download reads the whole index
def _download(url: str, name: str, constraint: str, downloads: Path) -> Path:
    """Download a chart with `helm pull`, unpack it into `downloads/VERSION`, and return that directory."""
    if not url.startswith(("http://", "https://", "oci://")):
        raise SourceError("only http, https and oci chart repositories can be fetched; give the repository's URL")
    is_registry = url.startswith("oci://")
    arguments = ["pull", f"--version={constraint}"]
    if is_registry and _is_loopback(url):
        arguments.append("--plain-http")
    arguments += [f"{url}/{name}"] if is_registry else [f"--repo={url}", name]
    with programs.workspace() as directory:
        try:
            sandbox.run("helm", arguments, directory, network=True)
        except sandbox.ProgramError as error:
            cause = redaction.one_line(error.stderr.rpartition("Error: ")[2])
            raise SourceError(f"helm could not download the chart {name}: {cause}") from error
        quota = sandbox.Quota()
        archive = next((quota.read(file) for file in directory.iterdir() if file.is_file()), b"")
    chart = chart_files.unpack(archive, quota)
    version = str(chart_files.metadata(chart.contents).get("version"))
    if semver.order(version) is None:
        raise SourceError(f"the downloaded chart {name} has no valid version; check its repository")
    _store(chart, downloads / version)
    return downloads / version


def _is_loopback(url: str) -> bool:
    """Return whether a registry is on this machine. Container tools then use plain HTTP."""
    try:
        return urlsplit(url).hostname in _LOOPBACK_HOSTS
    except ValueError:
        return False


def _store(chart: chart_files.ChartFiles, destination: Path) -> None:
    """Create a cache entry atomically. One that exists stays, because another thread may be reading it."""
    try:
        destination.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(prefix=".", dir=destination.parent) as temporary:
            staging = Path(temporary, "chart")
            sandbox.write_files(staging, chart.contents)
            staging.rename(destination)
    except OSError as error:
        if not destination.is_dir():
            raise SourceError(f"the cache can't be written ({error.strerror}); set EVENKEEL_CACHE") from error
