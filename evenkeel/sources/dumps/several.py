"""Keeps dumps apart from each other, and from the manifests of a repository that holds them."""

from __future__ import annotations

import os
from collections.abc import Sequence
from pathlib import Path

from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.sources.dumps import detection
from evenkeel.sources.dumps.reading import read_dump, read_files


def by_cluster(paths: Sequence[Path], dump: Snapshot, name: str) -> dict[str, Snapshot]:
    """Return the dump under `name`, or if it mixes several clusters, one dump per cluster under its relative path.

    A mixed dump is split by `paths`, or by the entries of the directory if that is the only path. It stays whole unless
    that gives at least two dumps, which together hold all of its files.
    """
    if not any(problem.of_two_clusters for problem in dump.problems):
        return {name: dump}
    if len(paths) == 1 and paths[0].is_dir():
        paths = sorted(path for path in paths[0].iterdir() if not path.is_symlink())
    files = {Path(obj.file) for objects in dump.objects.values() for obj in objects}
    top = os.path.commonpath([path.absolute() for path in paths]) if len(paths) > 1 else ""
    dumps = {path: own_dump for path in paths if top and (own_dump := read_dump([path])) is not None}
    if len(dumps) < 2 or any(dumps.keys().isdisjoint((file, *file.parents)) for file in files):
        return {name: dump}
    return {os.path.relpath(path, top): own_dump for path, own_dump in dumps.items()}


def dump_files(files: Sequence[Path], top: Path) -> set[Path]:
    """Return those files of a repository that are a part of a dump, and therefore no manifests.

    Raises:
        LimitError: A file is too large, or there are too many objects.
    """
    exported = detection.exported_files(files, top)
    return set() if read_files(exported, None, "") is None else set(exported.objects)
