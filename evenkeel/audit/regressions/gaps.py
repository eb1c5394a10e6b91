"""Compares the gaps before and after a change. A gap is a part of the input that could not be evaluated."""

from __future__ import annotations

import os
import re
from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from pathlib import Path

from evenkeel.audit.regressions.base_tree import BaseTree
from evenkeel.audit.regressions.changed_lines import ChangedLine
from evenkeel.audit.regressions.object_edits import ObjectEdits
from evenkeel.base.result.base_comparison import Difference, SourceLine, unevaluated
from evenkeel.base.result.coverage import GENERATED_KINDS, CoverageGap
from evenkeel.base.result.model import Run
from evenkeel.base.wording import relative_path
from evenkeel.sources import kustomize
from evenkeel.sources.model import Environment, Overlay
from evenkeel.sources.repository import Repository

_DIRECTORY_FILES = ("Chart.yaml", "kustomization.yaml", "kustomization.yml")  # they stand for their directories
_VERSION = re.compile(r"(?<=[/=@_-])(v?\d+(\.\d+){1,2}(?!\.?\d)|[0-9a-f]{40})")
_OBJECT = re.compile(r"[A-Z]\w+ \S+")
_NAME = re.compile(r"^metadata:(?s:.*?)\bname:\s*[\"']?([\w.-]+)", re.MULTILINE)


def all_gaps(environment: Environment, run: Run, tree: BaseTree) -> list[CoverageGap]:
    """Return the parts of the input that were not rendered, decoded or simulated, with absolute work tree paths."""
    gaps = [
        *((gap.name, gap.reason, gap.file, gap.line, gap.kinds) for gap in environment.snapshot.gaps),
        *(
            (problem.object, problem.message, problem.file, problem.line, ())
            for problem in environment.snapshot.problems
        ),
    ]
    if run.matrix and run.matrix.estimate_failed and not environment.snapshot.problems:
        gaps.append(("the failure matrix", run.matrix.reason, "", 0, ()))
    return [
        CoverageGap(name=name or relative_path(path), reason=reason, file=path, line=line, kinds=kinds)
        for name, reason, file, line, kinds in gaps
        for path in [str(tree.in_work_tree(Path(file))) if file else ""]
    ]


def split_by_age(
    old_gaps: Sequence[CoverageGap], gaps: Sequence[CoverageGap], moved: Collection[str] = ()
) -> tuple[list[CoverageGap], list[CoverageGap]]:
    """Return the gaps that are new, and those that the base has too.

    The `moved` paths are ignored in the comparison, so that moving a source does not make its gaps new.
    """
    remaining = Counter(_key(gap, moved) for gap in old_gaps)
    new: list[CoverageGap] = []
    known: list[CoverageGap] = []
    for gap in gaps:
        remaining[_key(gap, moved)] -= 1
        (new if remaining[_key(gap, moved)] < 0 else known).append(gap)
    return new, known


def moved_sources(old: Environment | None, new: Environment, tree: BaseTree) -> set[str]:
    """Return the paths that only one of the two sides declares, and both names of each directory that was moved."""
    moved = {*old.source_paths} ^ {*new.source_paths} if old and new.is_declared else set()
    for path, former in tree.moved_files.items():
        while path.name == former.name and tree.work_tree not in (path.parent, former.parent):
            path, former = path.parent, former.parent
        moved |= {directory.relative_to(tree.work_tree).as_posix() for directory in (path, former)}
    return moved


def of_unknown_age(gaps: Sequence[CoverageGap], environment: Environment, tree: BaseTree) -> list[CoverageGap]:
    """Return the gaps in valid files that a job has rendered. No commit shows whether the base has them too."""
    valid = {(gap.name, gap.reason) for gap in environment.snapshot.gaps if gap.line and not gap.invalid}
    return [gap for gap in gaps if (gap.name, gap.reason) in valid and tree.is_generated(Path(gap.file))]


def new_gap(gap: CoverageGap, lines: Sequence[ChangedLine]) -> Difference:
    """Return the failure for a gap that the base does not have."""
    return _difference(gap, next(_changed_lines(gap, lines), None), "can't be evaluated", fails=True)


def edited_gaps(
    known: Sequence[CoverageGap], lines: Sequence[ChangedLine], edits: ObjectEdits, tree: BaseTree, *, strict: bool
) -> Iterator[Difference]:
    """Yield a difference for each gap that the base has too and that the change edits.

    It fails if the gap is a whole chart or overlay of the repository, or if `strict` is set.
    """
    lines = [line for line in lines if line.file not in tree.moved_files]
    # If an overlay was edited but no rendered object changed, the edit is taken to be for a gap that it includes.
    overlays = _changed_overlays(edits.environments[1], lines, tree) if known and edits.is_empty else {}
    for gap in known:
        through_overlay = overlays.get(Path(gap.file)) if gap.kinds != GENERATED_KINDS else None
        line = next(_changed_lines(gap, lines), through_overlay)
        if line or edits.is_edited(gap.name):
            yield _difference(gap, line, "was changed, but can't be evaluated", fails=strict or _is_own_source(gap))


def _is_own_source(gap: CoverageGap) -> bool:
    """Return whether a gap is the directory of a chart or overlay. Other gaps are at a file."""
    return any(os.path.isfile(Path(gap.file, name)) for name in _DIRECTORY_FILES) if gap.file else False


def _key(gap: CoverageGap, moved: Collection[str]) -> tuple[str, ...]:
    """Return a key by which a gap is recognized before and after a change.

    It ignores line and column numbers, the `moved` paths, and the order of the words in the reason, which Helm varies.
    It also ignores versions in the name, so that upgrading something that is not fetched does not make a new gap.
    """
    reason = re.sub(r"(?<=:)\d+|(?<=line )\d+|(?<=column )\d+", "", gap.reason)
    name = gap.name
    for path in sorted(moved, key=len, reverse=True):
        name, reason = (re.sub(rf"(?<![\w./-]){re.escape(path)}(?![\w.-])", "", text) for text in (name, reason))
    return _VERSION.sub("", name), ",".join(gap.kinds), *sorted(re.findall(r"\w+", reason))


def _changed_overlays(
    environment: Environment, lines: Sequence[ChangedLine], tree: BaseTree
) -> dict[Path, ChangedLine]:
    """Map each file that an edited overlay of the environment includes to a changed line of that overlay."""
    layers = (layer for document in environment.documents.values() for layer in document.layers)
    first_lines = {line.file: line for line in reversed(lines)}
    changed: dict[Path, ChangedLine] = {}
    for directory in {layer.directory for layer in layers if isinstance(layer, Overlay)}:
        if beside := [line for file, line in first_lines.items() if file.parent == directory]:
            files = kustomize.files(Repository(tree.work_tree), directory)
            changed |= {file: line for line in beside if line.file in files for file in files}
    return changed


def _changed_lines(gap: CoverageGap, lines: Sequence[ChangedLine]) -> Iterator[ChangedLine]:
    """Yield the changed lines in the files of a gap. Those in a file that its reason names come first."""
    if not gap.file:
        return
    if gap.kinds == GENERATED_KINDS:  # only one file of a ConfigMap or Secret generator is unread, and names the gap
        yield from (line for line in lines if line.file.as_posix().endswith(f"/{gap.name}"))
        return
    path = Path(gap.file)
    scope = path.parent if path.name in _DIRECTORY_FILES else path
    related = [line for line in lines if line.file.is_relative_to(scope)]
    if related and gap.line and scope == path and _OBJECT.fullmatch(gap.name):
        yield from _lines_of_object(gap.line, related)
    else:
        yield from sorted(related, key=lambda line: (line.file.name not in gap.reason, abs(line.number - gap.line)))


def _lines_of_object(number: int, lines: Sequence[ChangedLine]) -> Iterator[ChangedLine]:
    """Yield those of a file's changed lines that may concern the object at line `number`.

    Those in its own YAML document come first, and then those in a document that it may refer to by name.
    """
    current = lines[0].current
    own = _document(current, number - 1)
    inside = [line for line in lines if line.number - 1 in own]
    yield from sorted(inside, key=lambda line: (line.number < number, abs(line.number - number)))
    words = set(re.findall(r"[\w.-]+", "\n".join(current[own.start : own.stop])))
    # Take one changed line from each old and each new document.
    for line in {(line.is_added, line.document_start): line for line in lines}.values():
        document = _document(line.lines, line.index)
        names = set(_NAME.findall("\n".join(line.lines[document.start : document.stop]))[:1])
        if not names or names & words:
            yield line


def _document(lines: Sequence[str], index: int) -> range:
    """Return the indices of the YAML document around `index`, with the separator before it."""
    index = min(index, len(lines) - 1)
    start = next((at for at in range(index, -1, -1) if lines[at].startswith("---")), 0)
    return range(start, next((at for at in range(index + 1, len(lines)) if lines[at].startswith("---")), len(lines)))


def _difference(gap: CoverageGap, line: ChangedLine | None, predicate: str, *, fails: bool) -> Difference:
    own_line = SourceLine(file=relative_path(gap.file), line=gap.line or 1) if gap.file else None
    source = line.source if line else own_line
    return unevaluated(gap.name, f"{gap.name} {predicate}: {gap.reason}", source, fails=fails)
