"""Keeps dumps apart from each other, and from the manifests of a repository that holds them."""

from __future__ import annotations

import os
from collections.abc import Sequence
from pathlib import Path

from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.sources.dumps import detection
from evenkeel.sources.dumps.reading import read_dump, read_files


def by_cluster(paths: Sequence[Path], dump: Snapshot, name: str) -> dict[str, Snapshot]:
    """Return the dump of `paths` under `name`, or one for each path or subdirectory if they show different clusters."""
    if not any(problem.of_two_clusters for problem in dump.problems):
        return {name: dump}
    if len(paths) == 1 and paths[0].is_dir():
        paths = sorted(path for path in paths[0].iterdir() if not path.is_symlink())
    files = {Path(obj.file) for objects in dump.objects.values() for obj in objects}
    top = os.path.commonpath([path.absolute() for path in paths]) if len(paths) > 1 else ""
    dumps = {path: part for path in paths if top and (part := read_dump([path])) is not None}
    if len(dumps) < 2 or any(dumps.keys().isdisjoint((file, *file.parents)) for file in files):
        return {name: dump}
    return {os.path.relpath(path, top): part for path, part in dumps.items()}


def dumps_among(files: Sequence[Path], top: Path) -> tuple[dict[str, Snapshot], set[Path]]:
    """Return the dumps that some files of a repository form, by their path from `top`, and the files that they use.

    Raises:
        LimitError: A file is too large, or there are too many objects.
    """
    exported = detection.exported_files(files, top)
    dump = read_files(exported, None, "")
    if dump is None:
        return {}, set()
    used = list(exported.objects)
    name = os.path.relpath(os.path.commonpath(used), top)
    dump.cluster["name"] = name = "dump" if name == "." else name
    return by_cluster(used, dump, name), set(used)
