"""Finds changes in the parts of a repository that an audit skips without reporting a gap.

These parts are Kustomize components that no overlay uses, and Helm values schemas that refer to another document. Many
repositories have them, so their presence in the base is accepted. A change that adds something to them is reported,
because the audit would not see its effect.
"""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from pathlib import Path

from evenkeel.audit.regressions.base_tree import BaseTree
from evenkeel.audit.regressions.unaudited import affects_services
from evenkeel.base.result.base_comparison import Difference, SourceLine, unevaluated
from evenkeel.base.wording import relative_path
from evenkeel.sources import kustomize, sandbox, values_schema
from evenkeel.sources.kustomize.kustomization import FILE_NAMES
from evenkeel.sources.model import Environment, Overlay, SourceError
from evenkeel.sources.repository import Repository


def unused_components(
    tree: BaseTree, paths: Sequence[Path], environments: Sequence[Environment]
) -> Iterator[Difference]:
    """Yield a difference for each Kustomize component below `paths` that gains an object but is in no overlay.

    The audit skips such a component, but it may still be deployed, because Kustomize can build a component by itself.
    """
    layers = (
        layer
        for environment in environments
        for document in environment.documents.values()
        for layer in document.layers
    )
    used = {layer.directory for layer in layers if isinstance(layer, Overlay)}
    checkout, base = Repository(tree.work_tree), Repository(tree.root)
    changed = {path for file in tree.changed_files for path in (file, *file.parents)}
    audited = [Path(os.path.realpath(path)) for path in paths]
    for file in sorted(tree.work_tree / name for name in tree.listed if name.endswith(FILE_NAMES)):
        directory = file.parent
        is_unused = directory not in used and any(map(file.is_relative_to, audited))
        if not is_unused or file.name not in FILE_NAMES or not kustomize.is_component(checkout, directory):
            continue
        if changed.isdisjoint({file, *kustomize.inputs(checkout, directory)}):
            continue
        if added := _contents(checkout, directory) - _contents(base, tree.counterpart(directory)):
            message = f"adds {min(added)}, but is not audited: no overlay uses this component"
            remedy = "list it in the `components` of an overlay, or make it a Kustomization"
            yield _difference(tree, file, message, remedy)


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
    read = {path for environment in environments for path in environment.read_paths}
    for file in sorted(path / values_schema.FILE_NAME for path in read if os.path.isdir(path)):
        content = _schema(tree.work_tree, file)
        before = _schema(tree.root, tree.counterpart(file)) if content else b""
        if content != before and values_schema.refers_elsewhere(content):
            message = "refers to a document that is not read, so Helm may reject the chart's values"
            remedy = "copy what its `$ref` or `$schema` names into the schema"
            yield _difference(tree, file, message, remedy, fails=not values_schema.refers_elsewhere(before))


def _schema(root: Path, file: Path) -> bytes:
    try:
        return sandbox.Quota().read(file, root)
    except OSError, SourceError:  # there is none, or its chart is a gap
        return b""


def _difference(tree: BaseTree, file: Path, predicate: str, remedy: str, *, fails: bool = True) -> Difference:
    name = relative_path(str(file))
    source = SourceLine(file=name, line=1, edit="changed" if file in tree.changed_files else "unchanged")
    return unevaluated(name, f"{name} {predicate}", source, remedy, fails=fails)
