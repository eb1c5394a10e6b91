"""Builds kustomizations with the real `kustomize` program.

The repository is untrusted, so Kustomize never reads it directly. `kustomization` parses the kustomization file, and
`staging` copies everything that the file refers to into a separate tree, including `remote` resources and rendered
`helm_charts`. `building` then runs `kustomize build` on that tree, and traces each object back to its source file.

Read `build` in this file first, and then `staging.py`.
"""

from __future__ import annotations

import os
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from evenkeel.sources import plain
from evenkeel.sources.kustomize import building, helm_charts, kustomization, staging
from evenkeel.sources.kustomize.kustomization import Kustomization
from evenkeel.sources.model import Manifest, Rendered, SourceError
from evenkeel.sources.repository import Repository

_IGNORED_BY_FLUX = (".git", ".github", ".circleci", ".gitlab-ci.yml", ".travis.yml", ".drone.yml", ".sops.yaml")
"""Other hidden files are applied. Source: Flux documentation, "GitRepository", "Default exclusions"."""


def has_kustomization(directory: Path) -> bool:
    """Return whether a directory has a kustomization file."""
    return kustomization.find_file(directory) is not None


def is_component(repository: Repository, directory: Path) -> bool:
    """Return whether a directory holds a Component, which is meant to be a part of another kustomization."""
    try:
        return kustomization.read(repository, directory).fields.get("kind") == "Component"
    except SourceError:
        return False


def inputs(repository: Repository, directory: Path) -> set[Path]:
    """Return the files and directories of the repository that a kustomization refers to, directly or through others.

    The directory itself is not among them, unless it includes itself. No program is run, and nothing is raised.
    """
    found: set[Path] = set()
    pending = [directory]
    while pending:
        current = pending.pop()
        for entry in _references(repository, current):
            with suppress(SourceError):
                path = repository.resolve(current, entry)
                if path not in found and os.path.exists(path):
                    found.add(path)
                    pending += [path] if has_kustomization(path) else []
    return found


def files(repository: Repository, directory: Path) -> set[Path]:
    """Return a kustomization and its `inputs`, with each directory replaced by its kustomization file if it has one."""
    return {kustomization.find_file(path) or path for path in (directory, *inputs(repository, directory))}


def build(
    repository: Repository,
    directory: Path,
    overrides: Manifest | None = None,
    ignores: Callable[[Path], bool] = lambda file: False,
) -> Rendered:
    """Return the objects of a kustomization, with `overrides` added to its fields.

    A directory without a kustomization gets one as in Flux: its manifests and kustomizations at any depth. A base,
    resource, chart or generator that can't be rendered is a gap. Files that Flux `ignores` are not searched.

    Raises:
        SourceError: The kustomization can't be built, or lacks a patch, component or transformer.
    """
    directory = repository.resolve(directory, ".")
    if has_kustomization(directory):
        source, scanned = kustomization.read(repository, directory), Rendered()
    else:
        source, scanned = _generate(repository, directory, ignores)
    source = replace(source, fields=kustomization.with_overrides(source.fields, overrides or {}))
    rendered = building.build(
        repository, staging.stage(source, staging.Scope(repository, building.build), scanned.documents)
    )
    rendered.extend(replace(scanned, documents=[]))
    return rendered


def unedited(repository: Repository, directory: Path) -> Rendered:
    """Return the objects that a kustomization includes as they are written, and its gaps. Kustomize is not run.

    Raises:
        SourceError: The kustomization is invalid, or lacks a patch, component or transformer.
    """
    tree = staging.stage(kustomization.read(repository, directory), staging.Scope(repository, building.build))
    rendered = Rendered(gaps=tree.result.gaps)
    for path, content in tree.resource_files().items():
        rendered.extend(
            plain.parse_text(repository, tree.origins[path].location.file, content.decode(errors="replace"))
        )
    return rendered


def transform(repository: Repository, rendered: Rendered, fields: Manifest) -> Rendered:
    """Return the documents of one release after the inline patches and other fields of a kustomization.

    Raises:
        SourceError: Kustomize failed.
    """
    if not rendered.documents:
        return rendered
    source = Kustomization(repository.root, rendered.documents[0].location.file, kustomization.normalize(fields))
    tree = staging.stage(source, staging.Scope(repository, building.build), rendered.documents)
    built = building.build(repository, tree)
    # The build has added the temporary kustomization as the last layer, which is no place that a user could edit.
    install_only = {document.reference for document in rendered.documents if document.is_install_only}
    documents = [
        replace(
            document,
            layers=document.layers[:-1],
            release=rendered.documents[0].release,
            is_install_only=document.reference in install_only,
        )
        for document in built.documents
    ]
    return replace(rendered, documents=documents, gaps=rendered.gaps + built.gaps, inputs=set(rendered.inputs))


def _generate(
    repository: Repository, directory: Path, ignores: Callable[[Path], bool]
) -> tuple[Kustomization, Rendered]:
    """Return a kustomization of the kustomizations below a directory, and the manifests outside those.

    Source: Flux documentation, "Kustomization", "Generating a kustomization.yaml file".
    """
    if not os.path.isdir(directory):
        raise SourceError(f"{repository.label(directory)} is not a directory of the repository; correct the path")
    resources = []
    scanned = Rendered()
    for parent, folders, names in os.walk(directory):
        visible = sorted(Path(parent, name) for name in folders if name not in _IGNORED_BY_FLUX)
        bases = [folder for folder in visible if (file := kustomization.find_file(folder)) and not ignores(file)]
        resources += [f"./{folder.relative_to(directory)}" for folder in bases]
        folders[:] = [folder.name for folder in visible if folder not in bases]
        for file in (Path(parent, name) for name in sorted(names)):
            if file.name.endswith((".yaml", ".yml")) and file.name not in _IGNORED_BY_FLUX:
                scanned.extend(
                    Rendered(inputs={file}, ignored={file}) if ignores(file) else plain.read_file(repository, file)
                )
    return Kustomization(directory, directory, {"resources": resources}), scanned


def _references(repository: Repository, directory: Path) -> list[str]:
    """Return the paths that one kustomization names, as far as it can be read."""
    paths: list[str] = []
    with suppress(SourceError):
        source = kustomization.read(repository, directory)
        for name in ("resources", "components", *kustomization.PLUGIN_FIELDS):
            paths += kustomization.texts(source.fields, name)
        # Nothing is renamed here: the callbacks only collect the paths.
        kustomization.rename_files(source.fields, paths.append, paths.append)
        for chart in helm_charts.declared(source):
            paths += helm_charts.local_paths(source, chart)
        for name in kustomization.PLUGIN_FIELDS:
            for entry in kustomization.texts(source.fields, name):
                paths += _plugin_references(repository, directory, entry)
    return [path for path in paths if not kustomization.is_inline(path) and not kustomization.is_remote(path)]


def _plugin_references(repository: Repository, directory: Path, entry: str) -> list[str]:
    """Return the files that a generator's or transformer's configuration names. The callbacks only collect them."""
    paths: list[str] = []
    with suppress(SourceError):
        text = entry if kustomization.is_inline(entry) else plain.read_text(repository, directory / entry)
        for config in kustomization.parse(text, ""):
            kustomization.rename_plugin_files(config, paths.append, paths.append)
    return paths
