"""Searches a directory for charts, kustomizations and plain manifests, without rendering them."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

from evenkeel.base.extensions import collect
from evenkeel.base.inputs import bounded_file
from evenkeel.base.inputs.limits import MIB
from evenkeel.kube.snapshot.kustomize import KUSTOMIZATION_FILES
from evenkeel.kube.snapshot.manifests import FILE_SUFFIXES
from evenkeel.sources import beside_chart, formats, plain, unused_files
from evenkeel.sources.directory_names import is_pre_production, is_production, names_environment, side_directory
from evenkeel.sources.formats.source import Source
from evenkeel.sources.formats.unsupported import has_only_placeholders
from evenkeel.sources.model import Rendered, SourceError
from evenkeel.sources.repository import Repository
from evenkeel.sources.tool_directories import is_tool_directory

_DEFINITION_FILES = (*KUSTOMIZATION_FILES, "Chart.yaml")
_TYPE_FIELD = re.compile(rb"""(apiVersion|kind)["']?\s*:""")
_OUTER_API_VERSION = re.compile(rb"""(^|[{,]\s*)["']?apiVersion["']?\s*:""", re.IGNORECASE | re.MULTILINE)
_MAX_SNIFFED_BYTES = MIB
_CHART_DIRECTORIES = ("templates", "charts", "crds")  # Helm renders them with the chart


_FORMATS: list[Callable[[Repository, Path, Sequence[str]], Iterator[Source]]] = collect(formats, "find_sources")


@dataclass
class Inventory:
    """What a path holds: the sources that no other one uses, and the YAML and JSON files that no source uses.

    `files` are read as manifests, and `other_files` are not.
    """

    sources: list[Source] = field(default_factory=list)
    files: list[Path] = field(default_factory=list)
    other_files: list[Path] = field(default_factory=list)

    def extend(self, other: Inventory) -> None:
        """Add what another path holds. What both hold is kept once."""
        known = {(source.path, source.variant) for source in self.sources}
        self.sources += [source for source in other.sources if (source.path, source.variant) not in known]
        self.files = list(dict.fromkeys([*self.files, *other.files]))
        self.other_files = list(dict.fromkeys([*self.other_files, *other.other_files]))


def search(repository: Repository, path: Path) -> Inventory:
    """Return what the file or directory `path` holds. A kustomization file or Chart.yaml stands for its directory.

    Raises:
        OSError: The path is neither a file nor a directory.
    """
    if path.is_dir():
        return _without_used(_walk(repository, path.resolve()), path.resolve())
    if not path.exists():
        raise FileNotFoundError(f"{path}: no such file or directory")
    if not path.is_file():
        raise OSError(f"{path}: neither a file nor a directory; to read from a pipe, use -")
    directory = path.parent.resolve()
    if path.name in _DEFINITION_FILES:
        return Inventory(_sources_in(repository, directory, [path.name]))
    file = directory / path.name
    own = [
        source
        for source in _sources_in(repository, directory, [path.name])
        if source.path == file and file in source.inputs
    ]
    return Inventory(own) if own else Inventory(files=[file])


def _sources_in(repository: Repository, directory: Path, file_names: Sequence[str]) -> list[Source]:
    return [source for find_sources in _FORMATS for source in find_sources(repository, directory, file_names)]


def _walk(repository: Repository, top: Path) -> Inventory:
    """Return all sources and all YAML and JSON files below `top`, including those that another source uses.

    The files in and below a chart's directory are the chart's data, which its templates may read. They count as
    manifests only if the chart does not seem to read them. A subdirectory with its own Chart.yaml or kustomization is
    searched as usual. A link that is not followed becomes a source that fails to render, and thus a gap.
    """
    inventory = Inventory()

    def fail(error: OSError) -> None:
        raise error  # a directory that is skipped in silence could hold anything

    chart_of_directory: dict[Path, Path] = {}  # for the directories that hold a chart's data
    for parent, folders, names in os.walk(top, onerror=fail):
        directory = Path(parent)
        file_names = sorted(names)
        is_chart_data = directory in chart_of_directory and not any(name in _DEFINITION_FILES for name in names)
        sources = [] if is_chart_data else _sources_in(repository, directory, file_names)
        inventory.sources += sources
        is_chart = any(source.owns_directory for source in sources)
        if is_chart:
            folders[:] = [name for name in folders if name not in _CHART_DIRECTORIES]
            inventory.files += beside_chart.manifests(repository, directory, directory, file_names)
            inventory.sources += beside_chart.templates(repository, directory, directory, file_names)
            chart_of_directory[directory] = directory
            inventory.other_files += beside_chart.encrypted_files(repository, directory, names)
            file_names = []  # all are accounted for
            # Below a chart at the root of a repository, the subdirectories are the rest of that repository.
            is_chart_data = not os.path.exists(Path(parent, ".git"))
        if is_chart_data:
            chart = chart_of_directory[directory]
            chart_of_directory.update((Path(parent, name), chart) for name in folders)
            manifests = beside_chart.manifests(repository, chart, directory, file_names)
            files = (Path(parent, name) for name in file_names if name.lower().endswith(FILE_SUFFIXES))
            inventory.files += manifests
            inventory.sources += beside_chart.templates(repository, chart, directory, file_names)
            inventory.other_files += [file for file in files if file not in manifests]
            file_names = []  # all are accounted for
        folders[:] = sorted(name for name in folders if not is_tool_directory(Path(parent, name)))
        for folder in (Path(parent, name) for name in folders):
            if folder.is_symlink() and not Path(os.path.realpath(folder)).is_relative_to(top):
                inventory.sources.append(Source(folder, "link", _refuse_link))
        inventory.files += filter(partial(has_only_placeholders, repository), map(directory.joinpath, file_names))
        for file in (Path(parent, name) for name in file_names if name.lower().endswith(FILE_SUFFIXES)):
            if not repository.contains(file):
                inventory.sources.append(Source(file, "file", partial(plain.read_file, repository, file)))  # a gap
            elif file.name not in _DEFINITION_FILES:
                (inventory.files if _may_hold_objects(repository, file, top) else inventory.other_files).append(file)
    return inventory


def _refuse_link() -> Rendered:
    raise SourceError("a link leaves the audited directory and is not followed; audit a directory that holds both")


def _may_hold_objects(repository: Repository, file: Path, top: Path) -> bool:
    """Return whether the file may be a manifest, so that its syntax errors are worth reporting.

    It may if it has a key `apiVersion` or `kind`, or is too large or unreadable to tell. A file with YAML tags for
    another program, such as CloudFormation's `!Ref`, is excluded.
    """
    try:
        content = bounded_file.read_regular_file(file, _MAX_SNIFFED_BYTES) if file.is_file() else b""
    except OSError:
        return True
    # Hidden files need an unindented `apiVersion`, because CI settings often have a key `kind` and are no valid YAML.
    is_hidden = any(name.startswith(".") for name in file.relative_to(top).parts)
    type_field = _OUTER_API_VERSION if is_hidden else _TYPE_FIELD
    if content is not None and not type_field.search(content.replace(b"\0", b"")):  # also in UTF-16
        return False
    return (content is not None and b"!" not in content) or not unused_files.is_for_another_program(repository, file)


def _without_used(inventory: Inventory, top: Path) -> Inventory:
    """Return the inventory without the sources and files that are deployed only through another source.

    Examples are the bases and the resource files of a kustomization. Kustomizations that use each other stay, so that
    the cycle is reported.
    """
    users: dict[Path, list[Source]] = {}
    for source in inventory.sources:
        for path in source.inputs:
            users.setdefault(path, []).append(source)
    kept = {s for s in inventory.sources if not any(_replaces(user, s, top) for user in users.get(s.path, ()))}
    # A Helmfile is the source that `installs_charts`. It is removed only if a Helmfile that is kept includes it.
    in_kept_helmfiles = {path for source in kept if source.installs_charts for path in source.inputs}
    return Inventory(
        [s for s in inventory.sources if s in kept or (s.installs_charts and s.path not in in_kept_helmfiles)],
        [file for file in inventory.files if file not in users],
        [file for file in inventory.other_files if file not in users],
    )


def _replaces(user: Source, base: Source, top: Path) -> bool:
    """Return whether `base`, which `user` includes, is deployed only through `user` and needs no audit of its own.

    That is the usual case. `base` also stands alone if the two include each other, if it is an environment beside
    `user`, if pre-production extends production, or if an example extends what the project ships.
    """
    base_segments, user_segments = base.path.relative_to(top).parts, user.path.relative_to(top).parts
    if user.path in base.inputs:
        return False
    if base.kind != user.kind or user.installs_charts:
        return True
    if user.path.parent == base.path.parent and names_environment(base.path.parts):
        return False
    if is_production("/".join(base_segments)) and is_pre_production("/".join(user_segments)):
        return False
    return bool(side_directory(base_segments)) or not side_directory(user_segments)
