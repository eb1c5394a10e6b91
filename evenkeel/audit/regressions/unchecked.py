"""Finds what a change adds to the parts of a repository that an audit leaves out without a gap.

Many repositories have such parts, and they are harmless in the base. A change must not be able to hide in one.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from pathlib import Path

from evenkeel.audit.regressions.base_tree import BaseTree
from evenkeel.audit.regressions.unaudited import affects_services
from evenkeel.base.result.base_comparison import Difference, SourceLine
from evenkeel.base.result.cell_comparison import Direction
from evenkeel.base.wording import relative_path
from evenkeel.sources import kustomize, sandbox, values_schema
from evenkeel.sources.model import Environment, Overlay, SourceError
from evenkeel.sources.repository import Repository


def unused_components(tree: BaseTree, environments: Sequence[Environment]) -> Iterator[Difference]:
    """Yield the Kustomize components that gain an object, but that no overlay uses. Kustomize builds one alone too."""
    layers = (layer for each in environments for document in each.documents.values() for layer in document.layers)
    used = {layer.directory for layer in layers if isinstance(layer, Overlay)}
    checkout, base = Repository(tree.work_tree), Repository(tree.root)
    changed = {path for file in tree.changed_files for path in (file, *file.parents)}
    for directory in sorted(_read_paths(environments) - used):
        file = kustomize.kustomization.find_file(directory)
        if file is None or not kustomize.is_component(checkout, directory):
            continue
        if changed.isdisjoint({file, *kustomize.inputs(checkout, directory)}):
            continue
        if added := _contents(checkout, directory) - _contents(base, tree.counterpart(directory)):
            message = f"adds {min(added)}, but is not audited: no overlay uses this component"
            yield _difference(file, message, "list it in the `components` of an overlay, or make it a Kustomization")


def _contents(repository: Repository, directory: Path) -> set[str]:
    """Return the names of what a component adds: the objects that an audit evaluates, and what may hold some."""
    if not kustomize.has_kustomization(directory):
        return set()
    for render in (kustomize.build, kustomize.unedited):  # most components edit objects that they do not include
        try:
            rendered = render(repository, directory)
        except SourceError:
            continue
        objects = {document.reference for document in rendered.documents if affects_services(document)}
        return objects | {gap.name for gap in rendered.gaps if not gap.kinds}
    return {"something that can't be rendered"}


def unenforced_schemas(tree: BaseTree, environments: Sequence[Environment]) -> Iterator[Difference]:
    """Yield the changed values schemas that refer to another document. One that did not in the base fails."""
    for file in sorted(path / values_schema.FILE_NAME for path in _read_paths(environments)):
        earlier = tree.counterpart(file)
        content = _schema(tree.work_tree, file)
        if values_schema.refers_elsewhere(content) and content != (before := _schema(tree.root, earlier)):
            message = "refers to a document that is not read, so Helm may reject the chart's values"
            remedy = "copy what its `$ref` or `$schema` names into the schema"
            yield _difference(file, message, remedy, fails=not values_schema.refers_elsewhere(before))


def _schema(root: Path, file: Path) -> bytes:
    try:
        return sandbox.Quota().read(file, root)
    except (OSError, SourceError):  # there is none, or its chart is a gap
        return b""


def _read_paths(environments: Sequence[Environment]) -> set[Path]:
    return {path for environment in environments for path in environment.read_paths}


def _difference(file: Path, predicate: str, remedy: str, *, fails: bool = True) -> Difference:
    name = relative_path(str(file))
    return Difference(
        kind="gap",
        direction=Direction.UNKNOWN,
        fails=fails,
        subject=name,
        message=f"{name} {predicate}",
        remedy=remedy,
        source=SourceLine(file=name, line=1),
    )
