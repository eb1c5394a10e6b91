"""Helmfiles. They can run programs, so they are rendered only if the user allows it, and are a gap otherwise."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path

from evenkeel.base.profile.environments import DeclaredSource
from evenkeel.base.result.coverage import CoverageGap
from evenkeel.sources.formats.source import Source
from evenkeel.sources.helmfile.outline import DIRECTORY, Outline, is_helmfile, read_outline
from evenkeel.sources.model import Rendered, SourceError
from evenkeel.sources.repository import Repository
lazy from evenkeel.sources.helmfile import releases

KIND = "Helmfile"
NOT_ALLOWED = "a Helmfile can run programs and read the environment; if you trust it, pass --allow-helmfile"


def find_sources(repository: Repository, directory: Path, file_names: Sequence[str]) -> Iterator[Source]:
    """Yield each Helmfile of the directory, once for each of its environments if it may be rendered."""
    files = (directory / name for name in file_names)
    paths = [directory] if directory.name == DIRECTORY else [file for file in files if is_helmfile(repository, file)]
    for path in paths:
        outline = read_outline(repository, path)
        named = [name for name in outline.environments if name != releases.DEFAULT_ENVIRONMENT]
        for variant in ["", *named] if repository.options.allow_helmfile else [""]:
            yield Source(
                path,
                KIND,
                partial(_render, repository, path, variant, outline),
                frozenset(outline.states),
                owns_directory=path == directory,
                variant=variant,
                installs_charts=True,
                declared=DeclaredSource(helmfile=repository.label(path), environment=variant),
            )


def _render(repository: Repository, path: Path, variant: str, outline: Outline) -> Rendered:
    """Render the Helmfile's environment `variant`, or its default one. Return a gap if that is forbidden or fails.

    The gap comes with the Helmfile's charts and values files as inputs, so that they are not audited by themselves.
    """
    environment = variant or releases.DEFAULT_ENVIRONMENT
    reason = NOT_ALLOWED
    if repository.options.allow_helmfile:
        # helmfile accepts `default` even if only other environments are declared. A failure is then not a gap.
        is_undeclared_default = not variant and bool(outline.environments) and environment not in outline.environments
        try:
            rendered = releases.render(repository, path, environment, outline)
        except SourceError as error:
            if is_undeclared_default:
                return Rendered()
            reason = str(error)
        else:
            return Rendered() if is_undeclared_default and not rendered.documents else rendered
    name = f"{KIND} {repository.label(path)}" + (f" ({variant})" if variant else "")
    gap = CoverageGap(name=name, reason=reason, file=str(path))
    return Rendered(gaps=[gap], inputs=outline.charts | outline.values)


def _declared(repository: Repository, path: Path, declared: DeclaredSource) -> Source:
    outline = read_outline(repository, path)
    render = partial(_render, repository, path, declared.environment or releases.DEFAULT_ENVIRONMENT, outline)
    return Source(path, KIND, render, frozenset(outline.states), installs_charts=True)


DECLARED = {"helmfile": _declared}
