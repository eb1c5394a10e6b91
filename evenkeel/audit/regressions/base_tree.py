"""The temporary copy of the merge base, its environments, and the files in which the work tree differs from it."""

from __future__ import annotations

import hashlib
import os
import shutil
import tempfile
from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path

from evenkeel.base.inputs import bounded_file
from evenkeel.base.inputs import work_tree as work_trees
from evenkeel.base.inputs.git_history import History, find_checkout, git_directories, open_history
from evenkeel.kube.snapshot.manifests import FILE_SUFFIXES
from evenkeel.sources.environments import discover
from evenkeel.sources.model import Environment, SourceError
from evenkeel.sources.repository import RenderOptions, Repository


@dataclass(frozen=True)
class BaseTree:
    """The files of the merge base `commit` at `root`, beside the checkout at `work_tree`.

    `head` has the files of the base's newest commit, and `scratch` is a temporary directory. `listed` are the relative
    paths of the checkout that Git tracks or does not ignore.
    """

    work_tree: Path
    root: Path
    commit: str
    head: Path
    scratch: Path
    listed: frozenset[str]

    def counterpart(self, path: Path) -> Path:
        """Return the path in the merge base for one in the checkout. Any other path is only made absolute."""
        return self._below(self.root, path)

    def at_head(self, path: Path) -> Path:
        """Return the path in the base's newest commit for one in the checkout, like `counterpart`."""
        return self._below(self.head, path)

    def _below(self, root: Path, path: Path) -> Path:
        path = work_trees.locate(path)
        return root / path.relative_to(self.work_tree) if path.is_relative_to(self.work_tree) else path

    @cached_property
    def changed_files(self) -> list[Path]:
        """The files that were added, edited or deleted since the merge base, as sorted paths in the checkout."""
        names = {*map(Path, self.listed), *_file_names(self.root)}
        for directory in [name for name in names if os.path.isfile(self.work_tree / name / ".git")]:  # submodules
            names.update(directory / name for name in _file_names(self.work_tree / directory))
        changed = (name for name in names if _digest(self.root / name) != _digest(self.work_tree / name))
        return sorted(self.work_tree / name for name in changed)

    @cached_property
    def moved_files(self) -> dict[Path, Path]:
        """The former path of each file that was moved without an edit, by its path now. Both are in the checkout."""
        deleted: dict[tuple[str, bytes | None], list[Path]] = defaultdict(list)
        for file in (file for file in self.changed_files if not os.path.lexists(file)):
            deleted[file.name, _digest(self.counterpart(file))].append(file)
        added = (file for file in self.changed_files if not os.path.lexists(self.counterpart(file)))
        return {
            file: former.pop(0) for file in added if deleted and (former := deleted.get((file.name, _digest(file))))
        }

    def in_work_tree(self, path: Path) -> Path:
        """Return the path in the checkout for one in the base. Any other path is only resolved."""
        if path.is_relative_to(self.root):
            return self.work_tree / path.relative_to(self.root)
        return path.resolve()

    def is_generated(self, file: Path) -> bool:
        """Return whether a job may have rendered this file: Git ignores it, so no commit shows what it was."""
        if file.suffix not in FILE_SUFFIXES or not file.is_relative_to(self.work_tree) or not os.path.isfile(file):
            return False
        is_listed = file.relative_to(self.work_tree).as_posix() in self.listed
        return not is_listed and not os.path.lexists(self.counterpart(file))

    def discover(self, paths: Sequence[Path], options: RenderOptions) -> list[Environment]:
        """Return the environments that these paths of the checkout had in the base. A path that is new has none.

        The baseline file is not applied to them (`has_debt`), so their audits show all failures of the base.

        Raises:
            OSError: The base can't be read.
            LimitError: It exceeds a limit.
        """
        base = Repository(self.root)
        base_paths = [path for path in map(self.counterpart, paths) if base.contains(path) and path.exists()]
        if not base_paths:
            return []
        options = self.options_in_base(options)
        if not any(next(path.rglob("Chart.yaml"), None) or path.is_file() for path in base_paths):
            options = replace(options, values=(), set_values=())  # the chart is new
        return [replace(environment, has_debt=False) for environment in discover(base_paths, options)]

    def options_in_base(self, options: RenderOptions) -> RenderOptions:
        """Return the options with the base's root and values files. A file that is new is left out."""
        base = Repository(self.root)
        root = self.counterpart(options.root) if options.root else self.root
        values = [
            file
            for file in map(self.counterpart, options.values)
            if file.exists() and (base.contains(file) or not file.is_relative_to(self.root))
        ]
        return replace(options, root=root if base.contains(root) else self.root, values=tuple(values))


@contextmanager
def export_merge_base(paths: Sequence[Path], reference: str) -> Iterator[BaseTree]:
    """Yield the merge base of HEAD and `reference` in the checkout that holds `paths`, and remove it afterwards.

    Raises:
        SourceError: The paths are not in one checkout.
        OSError: The checkout lacks the merge base, or the copy can't be written.
    """
    work_tree, *others = {_checkout(path) for path in paths}
    if others:
        raise SourceError("--base needs paths in one Git checkout; audit each checkout by itself")
    with open_history(work_tree) as history, tempfile.TemporaryDirectory(prefix="evenkeel-base-") as temporary:
        scratch = Path(temporary).resolve()
        commit, head = history.merge_base(reference), history.commit(reference)
        roots = {revision: _export(history, revision, scratch) for revision in {commit, head}}
        tree = BaseTree(work_tree, roots[commit], commit, roots[head], scratch, frozenset(history.work_tree_files()))
        _copy_built_dependencies(tree, {entry.path for entry in history.entries("HEAD")})
        yield tree


def _checkout(path: Path) -> Path:
    if checkout := find_checkout(path):
        return checkout
    raise SourceError(f"{path} is not in a Git checkout, so it has no history; leave out --base")


def _export(history: History, commit: str, directory: Path) -> Path:
    # The copy gets the checkout's directory name, remotes and refs, because those show which Flux and Argo CD resources
    # refer to this repository.
    root = directory / commit[:12] / (history.work_tree.name or "root")
    history.export(commit, root)
    (root / ".git").write_text(f"gitdir: {git_directories(history.work_tree)[0]}\n")
    return root


def _file_names(root: Path) -> Iterator[Path]:
    for parent, _, names in os.walk(root):
        yield from (Path(parent, name).relative_to(root) for name in names if name != ".git")


def _digest(file: Path) -> bytes | None:
    try:
        with bounded_file.open_regular_file(file) as content:
            return hashlib.file_digest(content, "sha256").digest()
    except OSError:  # A link that leaves the checkout is not followed, but it is still a change.
        return os.fsencode(file.readlink()) if os.path.islink(file) else None


def _copy_built_dependencies(tree: BaseTree, tracked: set[str]) -> None:
    """Copy the untracked archives that `helm dependency build` left in the checkout into the same charts of the base.

    Otherwise, everything that they install would count as new.
    """
    base, checkout = Repository(tree.root), Repository(tree.work_tree)
    for chart_file in list(tree.root.rglob("Chart.yaml")):
        for archive in tree.in_work_tree(chart_file.parent).glob("charts/*.tgz"):
            copy = chart_file.parent / "charts" / archive.name
            is_built = checkout.label(archive) not in tracked and checkout.contains(archive) and archive.is_file()
            if is_built and base.contains(copy) and not copy.exists():
                copy.parent.mkdir(exist_ok=True)
                shutil.copyfile(archive, copy)
