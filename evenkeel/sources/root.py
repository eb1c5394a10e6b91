"""Finds the root of the repository that holds a path. Nothing outside it is read."""

from __future__ import annotations

import os
from collections.abc import Iterable
from pathlib import Path

from evenkeel.base.inputs import work_tree
from evenkeel.sources import kustomize
from evenkeel.sources.repository import RenderOptions, Repository


def check_links(paths: Iterable[Path], options: RenderOptions) -> None:
    """Check the paths that the user named before anything is read. Each is resolved later, which hides its links.

    Raises:
        LinkError: An input, a values file or `options.root` leaves its work tree through a link.
    """
    trusted = work_tree.resolve(options.root) if options.root else None
    for path in (*paths, *options.values):
        work_tree.resolve(path, trusted)


def open_repository(path: Path, options: RenderOptions) -> Repository:
    """Return the repository that holds the file or directory `path`.

    Its root is `options.root`, or the git work tree. Without either, it is the directory itself, widened to the bases
    of its kustomization, because a user who names an overlay expects it to be built.

    Raises:
        OSError: `options.root` does not contain `path`.
    """
    directory = path.resolve() if path.is_dir() else path.parent.resolve()
    if options.root is None:
        return Repository(_find_root(directory), options)
    if not directory.is_relative_to(options.root.resolve()):
        raise OSError(f"{path} is not below --root {options.root}")
    return Repository(options.root.resolve(), options)


def _find_root(directory: Path) -> Path:
    """Return the root of the checkout, or else the directory that holds `directory` and its kustomization's bases.

    Bases are looked for only a few levels up, and never from the root of the file system.
    """
    if root := work_tree.find_root(directory):
        return root
    if not kustomize.has_kustomization(directory):
        return directory
    widest = [directory, *directory.parents[:-1]][: work_tree.MAX_LEVELS_WITHOUT_GIT + 1][-1]
    bases = filter(kustomize.has_kustomization, kustomize.inputs(Repository(widest), directory))
    return Path(os.path.commonpath([directory, *bases]))
