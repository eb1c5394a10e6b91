"""Finds the directory of this repository that a Flux source and a path refer to."""

from __future__ import annotations

import os
import posixpath
from pathlib import Path

from evenkeel.kube.unstructured import mapping, mappings, text
from evenkeel.sources.gitops.installer import Context, MissingReferenceError
from evenkeel.sources.ignore_rules import IgnoreRules
from evenkeel.sources.model import Document, Manifest, SourceError
from evenkeel.sources.origins import explain_other_repository, is_this_repository, project_path, remote_urls
from evenkeel.sources.repository import Repository

_BOOTSTRAP_NAME = "flux-system"
BOOTSTRAP_FILE = "gotk-sync.yaml"


def find_source(reference: Manifest, namespace: str, context: Context) -> Document:
    """Return the object that a `sourceRef` or `chartRef` in `namespace` names.

    Raises:
        MissingReferenceError: It has not been rendered.
    """
    source = _find(reference, namespace, context)
    if source is None:
        raise _missing(reference)
    return source


def source_directory(reference: Manifest, owner: Document, path: str, context: Context) -> tuple[Path, IgnoreRules]:
    """Return the existing directory or file at `path` in the source that a `reference` of `owner` names, and its rules.

    The files of the checkout are used, whichever branch or tag the source follows.

    Raises:
        SourceError: The source is another repository or is missing, or the path does not exist.
    """
    path = posixpath.normpath(path.lstrip("/") or ".")
    namespace = owner.namespace
    if text(reference, "kind") == "ExternalArtifact":
        reference, namespace, path = _artifact_origin(reference, namespace, path, context)
    depth = len(Path(path).parts)
    if text(reference, "kind") == "OCIRepository":
        path = _path_in_repository(path, owner, context.repository)
    source = _find(reference, namespace, context)
    if source is None:
        _require_implied_source(reference, path, context)
    elif not _is_local(source, path, context):
        url = text(source.content, "spec.url")
        name = f"{source.kind} {project_path(url) or source.name}"
        raise SourceError(explain_other_repository(context.repository, url, path, name))
    elif _overlaps_include(source, path):
        raise SourceError(f"{source.reference} includes files of another repository; audit the combined files")
    directory = context.repository.resolve(context.repository.root, path)
    if not os.path.exists(directory):
        raise SourceError("its path does not exist; correct it, or give the repository's root with --root")
    root = context.repository.root.joinpath(*Path(path).parts[: -depth or None])
    return directory, IgnoreRules(context.repository, root, source.content if source else {})


def _find(reference: Manifest, namespace: str, context: Context) -> Document | None:
    return context.find(text(reference, "kind"), text(reference, "namespace") or namespace, text(reference, "name"))


def _missing(reference: Manifest) -> MissingReferenceError:
    source = text(reference, "kind") or "source"
    return MissingReferenceError(f"its {source} is not in the input; audit the directory that also defines it")


def _path_in_repository(path: str, owner: Document, repository: Repository) -> str:
    """Return where a path of an OCI artifact is in the repository. The artifact may be built from any directory."""
    directories = filter(repository.contains, reversed(owner.location.file.parents))
    matches = (folder / path for folder in directories if os.path.exists(folder / path))
    return path if path == "." else next(map(repository.label, matches), path)


def _require_implied_source(reference: Manifest, path: str, context: Context) -> None:
    """Raise `SourceError` unless a source that no manifest defines can be taken to be this repository.

    Such a source may be created by a tool such as the Flux Operator. The GitRepository `flux-system` is accepted,
    unless `path` is missing here and this repository is used under another source name. Any other Git or OCI source is
    accepted if `path` exists here and is distinctive. Unless it is called `flux-system`, that happens only on the last
    attempt (`context.final`), because its manifest may yet be rendered.
    """
    kind = text(reference, "kind")
    is_bootstrap = text(reference, "name") == _BOOTSTRAP_NAME
    if kind == "GitRepository" and is_bootstrap:
        if not os.path.exists(context.repository.root / path) and _has_another_source_name(context):
            raise SourceError(f"comes from another repository, GitRepository {_BOOTSTRAP_NAME}; audit it there")
        return
    may_be_local = kind in {"GitRepository", "OCIRepository"} and path != "." and (is_bootstrap or context.final)
    if not (may_be_local and is_this_repository(context.repository, "", path)):
        raise _missing(reference)


def _has_another_source_name(context: Context) -> bool:
    """Return whether a Kustomization takes a path of this repository from a source that is not the bootstrap's."""
    return any(
        text(document.content, "spec.sourceRef.name") != _BOOTSTRAP_NAME
        and is_this_repository(context.repository, "", text(document.content, "spec.path"))
        for document in context.documents
        if document.kind == "Kustomization"
    )


def _is_local(source: Document, path: str, context: Context) -> bool:
    """Return whether `path` in a Flux source is in the repository that is being audited.

    The URL and the path decide. The bootstrap source, `flux-system`, normally names this repository, so it is further
    evidence if it has been rendered.
    """
    repository = context.repository
    url = text(source.content, "spec.url")
    # An artifact may be built from any directory, so its root need not be that of the repository.
    if source.kind == "Bucket" or (source.kind == "OCIRepository" and path == "."):
        return False
    bootstrap = context.find(source.kind, _BOOTSTRAP_NAME, _BOOTSTRAP_NAME)
    if bootstrap is None:
        return is_this_repository(repository, url, path)
    if project_path(text(bootstrap.content, "spec.url")) != project_path(url):
        # The source differs from the bootstrap's repository, so only a matching Git remote shows it to be this one.
        return bool(remote_urls(repository)) and is_this_repository(repository, url, path)
    # `flux bootstrap` commits this file to the repository that it names, which may since have been forked or renamed.
    if bootstrap.location.file.name == BOOTSTRAP_FILE:
        return True
    return is_this_repository(repository, url, path) or is_this_repository(repository, "", path)


def _overlaps_include(source: Document, path: str) -> bool:
    includes = mappings(source.content, "spec.include")
    targets = [Path(text(include, "toPath") or text(include, "repository.name")) for include in includes]
    return any(target.is_relative_to(path) or Path(path).is_relative_to(target) for target in targets)


def _artifact_origin(reference: Manifest, namespace: str, path: str, context: Context) -> tuple[Manifest, str, str]:
    """Return the source, its namespace and the path that an ArtifactGenerator copies to `path` in an artifact."""
    namespace = text(reference, "namespace") or namespace
    for generator in context.documents:
        if generator.kind != "ArtifactGenerator" or generator.namespace not in {namespace, ""}:
            continue
        spec = mapping(generator.content, "spec")
        sources = {f"@{text(source, 'alias')}": source for source in mappings(spec, "sources")}
        for artifact in mappings(spec, "artifacts"):
            if text(artifact, "name") == text(reference, "name"):
                alias, _, origin = _copied_from(mappings(artifact, "copy"), Path(path)).partition("/")
                return sources.get(alias, {}), namespace, origin or "."
    raise _missing(reference)


def _copied_from(operations: list[Manifest], path: Path) -> str:
    """Return the path, such as `@alias/apps/web`, from which the copy operations fill `path` in an artifact.

    Raise `SourceError` unless exactly one operation touches `path`, and that one copies a whole, unfiltered directory.
    """
    origins = []
    for operation in operations:
        target = Path(text(operation, "to").removeprefix("@artifact").lstrip("/"))
        pattern = text(operation, "from")
        if path.is_relative_to(target) and pattern.endswith("/**") and not operation.get("exclude"):
            origins.append((Path(pattern.removesuffix("/**")) / path.relative_to(target)).as_posix())
        elif pattern.endswith("/") and path in {target, target / Path(pattern).name} and not operation.get("exclude"):
            origins.append(pattern.rstrip("/"))
        elif path.is_relative_to(target) or target.is_relative_to(path):
            origins.append("")  # it touches the path, but in a way that has no single origin
    if len(origins) != 1 or not origins[0]:
        raise SourceError("its ArtifactGenerator combines or filters files; audit the files of the artifact")
    return origins[0]
