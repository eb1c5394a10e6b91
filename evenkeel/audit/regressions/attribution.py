"""Finds the changed line that causes a difference.

Neither Helm nor Kustomize reports which line set a field. Changed lines are therefore ranked by whether their file is
an input of the object, and by how much they resemble the field that changed. The result only decides which line a
message points to, and never affects a verdict.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from heapq import nlargest
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from evenkeel.audit.regressions.base_tree import BaseTree
from evenkeel.audit.regressions.changed_lines import ChangedLine
from evenkeel.audit.regressions.object_edits import ObjectEdit, ObjectEdits
from evenkeel.base.result.base_comparison import Difference, SourceLine
from evenkeel.base.wording import relative_path
from evenkeel.kube.unstructured import text
from evenkeel.sources import kustomize
from evenkeel.sources.model import HelmValues, Overlay
from evenkeel.sources.repository import Repository

_SHORT_NAMES = {"PodDisruptionBudget": ("pdb", "budget"), "HorizontalPodAutoscaler": ("hpa", "autoscal")}
_MAX_CONTEXT_LINES = 200
_MAX_CANDIDATES = 500  # whose context is read


@dataclass
class _Inputs:
    """The files and charts of the work tree that produce an object.

    `documents` has the file and line of the object's own YAML document, before (False) and after (True) the change.
    """

    files: set[Path] = field(default_factory=set)
    charts: set[Path] = field(default_factory=set)
    documents: dict[bool, tuple[Path, int]] = field(default_factory=dict)

    def include(self, line: ChangedLine) -> bool:
        in_chart = any(line.file.is_relative_to(chart / "templates") for chart in self.charts)
        return in_chart or line.file in self.files or self.is_own(line)

    def is_own(self, line: ChangedLine) -> bool:
        file, start = self.documents.get(line.is_added, (None, 0))
        return line.file == file and line.document_start < start <= line.index + 1


def attribute(difference: Difference, edits: ObjectEdits, lines: Sequence[ChangedLine], tree: BaseTree) -> Difference:
    """Return `difference` with the edit of an object that most likely causes it, and with the line to point to.

    That is the changed line that best fits the edit. If there is none, the difference keeps the line that it has, or
    else gets the place where the edited object, or one of its own objects, is defined.
    """
    edit = edits.likeliest(difference)
    if edit is not None and (line := _likeliest_line(edit, _inputs(edit.reference, edits, tree), lines)):
        return replace(difference, edit=edit.describe(), source=line.source)
    references = [edit.reference] if edit else []
    before, after = edits.objects
    objects = [side[name] for name in references + difference.objects for side in (after, before) if name in side]
    sources = (SourceLine(file=relative_path(str(tree.in_work_tree(Path(o.file)))), line=o.line or 1) for o in objects)
    return replace(difference, edit=edit.describe() if edit else "", source=difference.source or next(sources, None))


def _inputs(reference: str, edits: ObjectEdits, tree: BaseTree) -> _Inputs:
    """Return the files that produce an object, in the base and in the work tree, as paths in the work tree."""
    inputs = _Inputs()
    sides = zip((False, True), (tree.root, tree.work_tree), edits.environments, edits.objects, strict=True)
    for is_new, root, environment, objects in sides:
        if environment is None or reference not in objects:
            continue
        own_file = tree.in_work_tree(Path(objects[reference].file))
        inputs.documents[is_new] = own_file, objects[reference].line
        document = environment.documents.get(reference)
        for layer in document.layers if document else ():
            files = {tree.in_work_tree(path) for path in _layer_files(Repository(root), layer)}
            # An overlay lists the object's own file too, but in that file only the object's own document is an input.
            inputs.files |= files - {own_file} if isinstance(layer, Overlay) else files
            inputs.charts |= {tree.in_work_tree(layer.chart)} if isinstance(layer, HelmValues) else set()
    return inputs


def _layer_files(repository: Repository, layer: HelmValues | Overlay) -> Iterator[Path]:
    if isinstance(layer, HelmValues):
        yield from (layer.location.file, layer.chart / "values.yaml", layer.chart / "Chart.yaml")
    else:
        yield from kustomize.files(repository, layer.directory)


def _likeliest_line(edit: ObjectEdit, inputs: _Inputs, lines: Sequence[ChangedLine]) -> ChangedLine | None:
    """Return the changed line that most likely caused the `edit` of an object, or None if no line is related to it.

    Lines that resemble the edit rank first, and among them those in the object's inputs. The other criteria break ties.
    """
    words = _words(edit, inputs)
    ranked = []
    for line in nlargest(
        _MAX_CANDIDATES, lines, key=lambda candidate: (inputs.include(candidate), _resemblance(edit, words, candidate))
    ):
        resemblance = _resemblance(edit, words, line)
        is_input = inputs.include(line)
        if resemblance or is_input:
            context = _context(line)
            resemblance += any(word in context for word in words)
            name_matches = sum(word in context for word in re.findall(r"[a-z0-9]+", edit.reference.rpartition("/")[2]))
            is_own = inputs.is_own(line) and not edit.path
            ranked.append(((resemblance > 0, is_input, is_own, resemblance, name_matches, line.is_added), line))
    return max(ranked, key=lambda pair: pair[0])[1] if ranked else None


def _words(edit: ObjectEdit, inputs: _Inputs) -> list[str]:
    """Return what a line that makes this edit may contain, in lower case."""
    if edit.path:
        return [edit.path[-1].lower().removesuffix("s") or "s"]  # `replicas` is often set by `replicaCount`
    kind = edit.reference.partition(" ")[0]
    file_names = [file.name.lower() for file, _ in inputs.documents.values()]
    return [kind.lower(), *_SHORT_NAMES.get(kind, ()), *file_names]


def _resemblance(edit: ObjectEdit, words: Sequence[str], line: ChangedLine) -> int:
    """Return a score for a changed line: 2 if it has the edit's value, and 2 more if it has one of the `words`."""
    value: Any = edit.new if line.is_added else edit.old
    content = line.text.lower()
    has_value = bool(text(value)) and text(value).lower() in re.findall(r"(?<=[:=])\s*[\"']?([^\s\"',}\]]+)", content)
    if not edit.path and line.is_added == (edit.new is None):
        # An added line can remove an object, as `enabled: false` does, and a deleted line can add one. It scores less.
        return int(any(word in content for word in words))
    return 2 * has_value + 2 * any(word in content for word in words)


def _context(line: ChangedLine) -> str:
    """Return the line with the keys that enclose it, and the nearest lines before it that name an object or a field."""
    context = [line.text]
    indent = _indent(line.text)
    wanted = {"name", "path"}
    for earlier in reversed(line.lines[max(0, line.index - _MAX_CONTEXT_LINES) : line.index]):
        if earlier.startswith("---"):
            break
        key = earlier.strip(" -").partition(":")[0]
        if earlier.strip() and (_indent(earlier) < indent or key in wanted):
            context.append(earlier)
            indent = min(indent, _indent(earlier))
            wanted.discard(key)
    return " ".join(context).lower()


def _indent(line: str) -> int:
    return len(line) - len(line.lstrip(" -"))
