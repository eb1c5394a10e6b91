"""Reads the `environments` of a policy, and chooses among them before anything is rendered."""

from __future__ import annotations

import os
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from evenkeel.base import profile as profiles
from evenkeel.base.inputs import work_tree
from evenkeel.base.profile import policy_file
from evenkeel.base.profile.environments import DeclaredEnvironment, DeclaredSource
from evenkeel.base.profile.fields import Source
from evenkeel.sources import kustomize
from evenkeel.sources.formats import files
from evenkeel.sources.kustomize.kustomization import FILE_NAMES
from evenkeel.sources.model import SourceError
from evenkeel.sources.repository import RenderOptions, Repository
from evenkeel.sources.root import open_repository


@dataclass(frozen=True)
class Declaration:
    """Normalized environments by name, with paths relative to the root of `repository`, and where they are written."""

    repository: Repository
    environments: Mapping[str, DeclaredEnvironment]
    policy: Source = field(default_factory=Source)

    def only(self, names: Collection[str]) -> Declaration:
        """Return a declaration with only the named environments, in their original order."""
        return replace(
            self, environments={name: environment for name, environment in self.environments.items() if name in names}
        )

    def names_within(self, paths: Sequence[Path]) -> list[str]:
        """Return the environments that have a source at or below one of the paths."""
        places = [work_tree.locate(directory_if_definition(path)) for path in paths]
        if self.repository.root in places:
            return list(self.environments)
        return [
            name
            for name, environment in self.environments.items()
            if any(
                (self.repository.root / source.paths[0]).is_relative_to(place)
                for source in environment.sources
                for place in places
            )
        ]

    def check_covers(self, paths: Sequence[Path]) -> None:
        """If several paths are audited, raise `SourceError` for one without a declared source. It would be ignored."""
        for path in paths if len(paths) > 1 else ():
            if not self.names_within([path]):
                raise SourceError(f"{path} has no source of an environment; declare it, or audit it by itself")

    def has(self, source: DeclaredSource) -> bool:
        """Return whether the repository has all that a source names."""
        return not any(self._problems(source))

    def check(self) -> None:
        """Raise `SourceError` if a declared source is missing from the repository.

        This is an error and not a gap, because with a gap every change to the environment would pass the audit.
        """
        for name, environment in self.environments.items():
            for problem in (message for source in environment.sources for message in self._problems(source)):
                place = self.policy.place(f"environments.{name}")
                raise SourceError(f"{place}: environment {name}: {problem}; if it has moved, change this declaration")

    def _problems(self, source: DeclaredSource) -> Iterator[str]:
        """Yield a message for each path of a source that is missing, outside the repository, or of the wrong type."""
        for name in (*source.paths, *source.values):
            if not self.repository.contains(self.repository.root / name):
                yield f"{name} is outside the repository"
            elif not os.path.exists(self.repository.root / name):
                yield f"{name} does not exist"
        path = self.repository.root / source.paths[0]
        if source.kustomize and not kustomize.has_kustomization(path):
            yield f"{source.kustomize} has no kustomization"
        if source.chart and path.is_dir() and not os.path.exists(path / "Chart.yaml"):
            yield f"{source.chart} has no Chart.yaml"
        # The input of a tool that Evenkeel can't render needs no manifests. It becomes a gap later.
        if not self.repository.contains(path) or files.unrenderable(self.repository, source):
            return
        if source.files and not any(files.applied(self.repository, path, recursive=source.recursive)):
            yield f"{source.files} has no manifests{'' if source.recursive else ' (`recursive` adds subdirectories)'}"


def directory_if_definition(path: Path) -> Path:
    """Return the directory of a kustomization file or a Chart.yaml, and any other path unchanged."""
    return path.parent if path.name in (*FILE_NAMES, "Chart.yaml") else path


def find(paths: Sequence[Path], options: RenderOptions, policy: str = "") -> Declaration | None:
    """Return the declaration of the policy for these paths, or None if there is none. `policy` is `--policy`.

    Raises:
        ProfileError: The policy is invalid.
        OSError: The paths contradict `options.root`.
    """
    file = policy_file.find(policy, paths)
    return read(file, repository_of(file, paths, options)) if file else None


def repository_of(policy: Path, paths: Sequence[Path], options: RenderOptions) -> Repository:
    """Return the repository that a policy describes.

    It is found from the policy's directory if the audited paths are in that directory and `--root` is not given.
    Without Git, that directory then usually becomes the root. Otherwise it is found from the first path.
    """
    directory = work_tree.locate(policy.parent)
    is_above_paths = any(candidate.parent == directory for candidate in policy_file.candidates(paths))
    return open_repository(directory if is_above_paths and not options.root else paths[0], options)


def directory_of(policy: Path, repository: Repository) -> Path:
    """Return the directory to which a policy's paths are relative: its own, or the root if it is outside."""
    directory = work_tree.locate(policy.parent)
    return directory if directory.is_relative_to(repository.root) else repository.root


def read(policy: Path, repository: Repository) -> Declaration | None:
    """Return the declaration in a policy, or None if it has none. Raises `ProfileError` if the file is invalid."""
    profile = profiles.load(policy=policy)
    directory = directory_of(policy, repository)
    environments = {
        name: environment.normalized(lambda path: os.path.relpath(directory / path, repository.root))
        for name, environment in profile.environments.items()
    }
    return Declaration(repository, environments, profile.source) if environments else None
