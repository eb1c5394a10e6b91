"""Writes down what discovery has found, as the declaration that renders the same objects."""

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
    """Return the normalized declaration of a group that was found in `paths`, or None if it has no source."""
    parts = group.entry_point or group.parts
    manifests = {*group.borrowed_files, *(file for part in parts if part.plain for file in _files_of(part))}
    sources = (*(part.declared for part in parts if part.declared), *_covering(parts[0].repository, manifests, paths))
    sources += tuple(_releases(parts))
    # What can't be rendered is declared too, so that it stays a gap until the user replaces or removes it.
    unrendered = (part for part in parts if part.is_of_another_tool and not (part.declared or part.chart))
    named = (
        DeclaredSource(files=part.repository.label(part.path), recursive=part.path.is_dir()) for part in unrendered
    )
    sources += tuple(each for each in named if each not in sources and Declaration(parts[0].repository, {}).has(each))
    if not sources:
        return None
    return DeclaredEnvironment(
        sources=sources, destination=group.destination, skip=group.skipped, namespaces=group.namespaces
    )


def _releases(parts: Sequence[Part]) -> Iterator[DeclaredSource]:
    """Yield a release for each values file that nothing applies. Several of one chart are named after their files."""
    for part in parts:
        if part.chart is not None:
            chart, values = map(part.repository.label, (part.chart, part.path))
            is_alone = sum(part.chart in (other.chart, other.path) for other in parts) == 1
            name = helm_chart.as_release_name(f"{part.path.parent.name}-{part.path.stem}")
            yield DeclaredSource(chart=chart, values=(values,), release="" if is_alone else name)


def _files_of(part: Part) -> set[Path]:
    names = [*(each.file for each in part.objects), *(each.file for each in part.rendered.gaps)]
    return set(map(Path, [*names, *(each.file for each in part.problems)]))


def _covering(repository: Repository, manifests: set[Path], paths: Sequence[Path]) -> Iterator[DeclaredSource]:
    """Yield the fewest sources for exactly these files. Unlike a list of files, a directory covers new ones too."""

    @cache
    def holds_only_these(directory: Path, *, recursive: bool) -> bool:
        is_named = any(map(directory.is_relative_to, paths))
        return is_named and all(file in manifests for file in files.applied(repository, directory, recursive=recursive))

    remaining = set(manifests)
    for file in sorted(manifests):
        if file not in remaining:
            continue
        above = [each for each in reversed(file.parents) if repository.root in each.parents]
        trees = (each for each in above if _branches(each, remaining) and holds_only_these(each, recursive=True))
        tree = next(trees, None)
        path = tree or (file.parent if holds_only_these(file.parent, recursive=False) else file)
        if file not in (covered := set(files.applied(repository, path, recursive=bool(tree)))):  # kubectl skips it
            path, tree, covered = file, None, {file}
        remaining -= covered
        yield DeclaredSource(files=repository.label(path), recursive=bool(tree))


def _branches(directory: Path, manifests: set[Path]) -> bool:
    """Return whether this is the deepest directory that holds several directories of the manifests."""
    below = [file.parent for file in manifests if file.is_relative_to(directory)]
    return len({each.relative_to(directory).parts[:1] for each in below}) > 1
