"""Converts a discovered environment into a declaration for the policy that renders the same objects."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import cache
from pathlib import Path

from evenkeel.base.profile.environments import DeclaredEnvironment, DeclaredSource
from evenkeel.sources.declared.declaration import Declaration
from evenkeel.sources.formats import files, helm_chart
from evenkeel.sources.grouping import Group
from evenkeel.sources.parts import Part
from evenkeel.sources.repository import Repository


def declare(group: Group, paths: Sequence[Path]) -> DeclaredEnvironment | None:
    """Return the normalized declaration of a group that was found in `paths`, or None if it has no source.

    A group is a discovered environment, and its parts are its charts, kustomizations and directories of manifests. If
    GitOps resources install the group, only its entry point is declared: the parts from which rendering started.
    """
    parts = group.entry_point or group.parts
    manifests = {*group.borrowed_files, *(file for part in parts if part.plain for file in _files_of(part))}
    sources = (*(part.declared for part in parts if part.declared), *_covering(parts[0].repository, manifests, paths))
    sources += tuple(_releases(parts))
    # What can't be rendered is declared too, so that it stays a gap until the user replaces or removes it.
    unrendered = (part for part in parts if part.is_of_another_tool and not (part.declared or part.chart))
    unrendered_sources = (
        DeclaredSource(files=part.repository.label(part.path), recursive=part.path.is_dir()) for part in unrendered
    )
    sources += tuple(
        source
        for source in unrendered_sources
        if source not in sources and Declaration(parts[0].repository, {}).has(source)
    )
    if not sources:
        return None
    return DeclaredEnvironment(
        sources=sources, destination=group.destination, skip=group.skipped, namespaces=group.namespaces
    )


def _releases(parts: Sequence[Part]) -> Iterator[DeclaredSource]:
    """Yield a declared chart for each part that is a values file which fits one chart, but which nothing applies.

    If other parts use the same chart, the release is named after the values file and its directory.
    """
    for part in parts:
        if part.chart is not None:
            chart, values = map(part.repository.label, (part.chart, part.path))
            is_only_use_of_chart = sum(part.chart in (other.chart, other.path) for other in parts) == 1
            name = helm_chart.as_release_name(f"{part.path.parent.name}-{part.path.stem}")
            yield DeclaredSource(chart=chart, values=(values,), release="" if is_only_use_of_chart else name)


def _files_of(part: Part) -> set[Path]:
    names = [*(obj.file for obj in part.objects), *(gap.file for gap in part.rendered.gaps)]
    return set(map(Path, [*names, *(problem.file for problem in part.problems)]))


def _covering(repository: Repository, manifests: set[Path], paths: Sequence[Path]) -> Iterator[DeclaredSource]:
    """Yield the fewest declared sources that cover exactly the files in `manifests`.

    A directory is preferred to a list of files, because it also covers files that are added later. For each file, the
    choice is the outermost directory tree that has manifests in several directories, or else the file's own directory,
    or else the file. A directory must be within `paths`, and must hold no other manifests.
    """

    @cache
    def holds_only_these(directory: Path, *, recursive: bool) -> bool:
        is_within_paths = any(map(directory.is_relative_to, paths))
        return is_within_paths and all(
            file in manifests for file in files.applied(repository, directory, recursive=recursive)
        )

    remaining = set(manifests)
    for file in sorted(manifests):
        if file not in remaining:
            continue
        above = [parent for parent in reversed(file.parents) if repository.root in parent.parents]
        trees = (
            parent for parent in above if _branches(parent, remaining) and holds_only_these(parent, recursive=True)
        )
        tree = next(trees, None)
        path = tree or (file.parent if holds_only_these(file.parent, recursive=False) else file)
        covered = set(files.applied(repository, path, recursive=bool(tree)))
        if file not in covered:  # kubectl would skip the file when it applies the directory
            path, tree, covered = file, None, {file}
        remaining -= covered
        yield DeclaredSource(files=repository.label(path), recursive=bool(tree))


def _branches(directory: Path, manifests: set[Path]) -> bool:
    """Return whether the manifests below the directory are spread over several of its subdirectories.

    Manifests that are directly in the directory count as one more subdirectory.
    """
    below = [file.parent for file in manifests if file.is_relative_to(directory)]
    return len({file.relative_to(directory).parts[:1] for file in below}) > 1
