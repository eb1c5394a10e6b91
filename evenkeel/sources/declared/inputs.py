"""Finds, without rendering, the files that a declared environment may read, and the files that no environment reads."""

from __future__ import annotations

import os
import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from pathlib import Path

from evenkeel.base.inputs import bounded_file
from evenkeel.base.inputs.limits import MIB
from evenkeel.base.profile.environments import DeclaredEnvironment, DeclaredSource
from evenkeel.kube.snapshot.manifests import FILE_SUFFIXES
from evenkeel.sources import kustomize, plain, subcharts
from evenkeel.sources.formats import files
from evenkeel.sources.kustomize.kustomization import FILE_NAMES, is_remote
from evenkeel.sources.model import Environment, SourceError
from evenkeel.sources.reconcile import mentions_installer
from evenkeel.sources.repository import Repository
from evenkeel.sources.tool_directories import is_tool_directory

_TYPE_FIELDS = tuple(re.compile(rb'(^|[{,]\s*)"?%b"?:' % key, re.MULTILINE) for key in (b"apiVersion", b"kind"))


def possible_inputs(repository: Repository, environment: DeclaredEnvironment) -> set[Path]:
    """Return the files and directories that rendering the environment may read. The environment must be normalized.

    The result is the whole repository if the inputs can only be found by rendering, as for GitOps resources and
    Helmfiles.
    """
    try:
        places = {place for source in environment.sources for place in _places(repository, source)}
    except SourceError:
        return {repository.root}
    outermost = [place for place in places if places.isdisjoint(place.parents)]
    if repository.root in places or any(_leads_elsewhere(repository, entry) for entry in entries(outermost)):
        return {repository.root}
    return places


def is_within(path: Path, places: set[Path] | frozenset[Path]) -> bool:
    """Return whether a path is one of the places, or below one."""
    return not places.isdisjoint((path, *path.parents))


def _places(repository: Repository, source: DeclaredSource) -> Iterator[Path]:
    """Yield the paths that one source may read. The root stands for any path, if only rendering could tell which."""
    path, *values = (repository.resolve(repository.root, name) for name in (*source.paths, *source.values))
    yield from (path, *values)
    if source.helmfile or source.flux or files.unrenderable(repository, source):
        yield repository.root
    elif source.kustomize:
        yield from kustomize.inputs(repository, path)
    elif source.chart:
        yield from filter(repository.contains, map(Path.resolve, repository.options.values))
        chart = subcharts.assemble(repository, path)
        yield from map(Path.resolve, chart.directories.values())
        if any(mentions_installer(content.decode(errors="replace")) for content in chart.files.values()):
            yield repository.root


def entries(places: Iterable[Path]) -> Iterator[Path]:
    """Yield the places and all below them."""
    for place in places:
        yield place
        for parent, folders, names in os.walk(place):
            yield from (Path(parent, name) for name in (*folders, *names))


def _leads_elsewhere(repository: Repository, path: Path) -> bool:
    """Return whether rendering a path may read other files of the repository that can't be listed in advance.

    That is so for a link, and for a file with a GitOps resource, a chart for Kustomize, or a remote base to fetch.
    """
    with suppress(SourceError):
        text = plain.read_text(repository, path)
        if mentions_installer(text) or "helmChart" in text or "HelmChartInflation" in text:
            return True
        if (
            repository.options.fetch
            and path.name in FILE_NAMES
            and any(map(is_remote, re.findall(r"\w[\w.:/@?=-]+", text)))
        ):
            return True  # what is fetched may hold GitOps resources
    return path.is_symlink()


def was_read(file: Path, read: Collection[Path]) -> bool:
    """Return whether a file is in `read`, or defines or belongs to a chart or overlay whose directory is in `read`."""
    charts = (folder.parent for folder in file.parents if folder.name in ("templates", "crds"))
    is_definition = file.name in (*FILE_NAMES, "Chart.yaml") and file.parent in read
    return file in read or is_definition or any(chart in read and (chart / "Chart.yaml").exists() for chart in charts)


def outside(repository: Repository, environments: Sequence[Environment]) -> list[str]:
    """Return the manifests, charts and overlays that none of the environments reads, relative to the root.

    A directory of which nothing is read is listed instead of its files. Links that leave the repository are listed too.
    This raises nothing, because such files must not affect a verdict.
    """
    read = {path for environment in environments for path in environment.inputs}
    in_use = {repository.root, *read, *(parent for path in read for parent in path.parents)}
    found: set[Path] = set()
    with suppress(OSError, RecursionError):
        for parent, folders, names in os.walk(repository.root):
            folders[:] = [name for name in folders if not is_tool_directory(Path(parent, name))]
            links = (Path(parent, name) for name in (*folders, *names) if Path(parent, name).is_symlink())
            found.update(link for link in links if link not in read and not repository.contains(link))
            for file in (Path(parent, name) for name in names if name.lower().endswith(FILE_SUFFIXES)):
                if not is_within(file, found) and not was_read(file, read) and _is_deployable(repository, file):
                    from_the_top = (*reversed(file.parents), file)
                    outermost_unused = next(path for path in from_the_top if _is_unused(path, in_use))
                    found.add(outermost_unused)
    return sorted(map(repository.label, found))


def _is_unused(path: Path, in_use: set[Path]) -> bool:
    return path not in in_use and path.parent in in_use


def _is_deployable(repository: Repository, file: Path) -> bool:
    if file.name in (*FILE_NAMES, "Chart.yaml"):
        return True
    with suppress(OSError):
        content = bounded_file.read_regular_file(file, 8 * MIB, repository.root) or b""
        return all(field.search(content) for field in _TYPE_FIELDS)
    return False
