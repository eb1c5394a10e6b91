"""Finds the lines in which the work tree differs from the base."""

from __future__ import annotations

from bisect import bisect_left
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from difflib import SequenceMatcher
from functools import partial
from itertools import accumulate, pairwise
from pathlib import Path
from typing import Literal

from evenkeel.audit.regressions.base_tree import BaseTree
from evenkeel.base.inputs import bounded_file
from evenkeel.base.inputs.limits import MIB
from evenkeel.base.result.base_comparison import SourceLine
from evenkeel.base.wording import relative_path
from evenkeel.sources.repository import Repository

_SUFFIXES = (".yaml", ".yml", ".json", ".tpl", ".gotmpl", ".env", ".properties", "sonnet", ".cue", ".tf", "tomization")
_MAX_COMPARED_LINE_PAIRS = 40_000


@dataclass(frozen=True)
class ChangedLine:
    """A line that was added or deleted. It is `lines[index]` in the new or the old text of `file`.

    `file` is in the work tree, where `number` is the line, or the one before a deletion. `current` is the new text.
    """

    file: Path
    lines: list[str]
    index: int
    number: int
    is_added: bool
    edit: Literal["changed", "lines deleted", "file deleted"]
    current: list[str]
    document_start: int  # the index of the last `---` up to this line, or 0

    @property
    def text(self) -> str:
        """The line without its comment."""
        return f" {self.lines[self.index]}".partition(" #")[0][1:]

    @property
    def source(self) -> SourceLine:
        """The place to show to the user."""
        return SourceLine(file=relative_path(str(self.file)), line=self.number, edit=self.edit)


def find_changed_lines(tree: BaseTree) -> list[ChangedLine]:
    """Return the changed lines of the files that may hold manifests, templates or values, without comments."""
    changed: list[ChangedLine] = []
    for name in (file.relative_to(tree.work_tree) for file in tree.changed_files if file.name.endswith(_SUFFIXES)):
        old, new = _read_lines(tree.root, name), _read_lines(tree.work_tree, name)
        if old != new:
            changed += [line for line in _compare(tree.work_tree / name, old, new) if line.text.strip(" -")]
    return changed


def _read_lines(root: Path, name: Path) -> list[str]:
    try:
        content = bounded_file.read_regular_file(root / name, MIB) if Repository(root).contains(root / name) else None
    except OSError:
        return []
    return bounded_file.decode(content, "backslashreplace").replace("\r\n", "\n").split("\n") if content else []


def _compare(file: Path, old: list[str], new: list[str]) -> Iterator[ChangedLine]:
    deletion: Literal["lines deleted", "file deleted"] = "lines deleted" if file.exists() else "file deleted"
    old_starts, new_starts = _document_starts(old), _document_starts(new)
    line = partial(ChangedLine, file, current=new)
    for deleted, added in _hunks(old, new):
        for index in added:
            yield line(new, index, index + 1, is_added=True, edit="changed", document_start=new_starts[index])
        for index in deleted:
            # Point to the new line that replaces this one, or else to the last line before the deletion.
            number = min(added.start + index - deleted.start + 1, added.stop) or 1
            yield line(
                old,
                index,
                number,
                is_added=False,
                edit="changed" if added else deletion,
                document_start=old_starts[index],
            )


def _document_starts(lines: list[str]) -> list[int]:
    return list(accumulate((index if line.startswith("---") else 0 for index, line in enumerate(lines)), max))


def _hunks(old: list[str], new: list[str]) -> Iterator[tuple[range, range]]:
    """Yield, for each place where the texts differ, the indices of the deleted `old` and the added `new` lines.

    `difflib` can take cubic time, so long texts are first split at anchors, which are lines that occur once in each.
    Each stretch between two anchors is trimmed of the equal lines at its ends, and then compared. A stretch that is
    still too long counts as replaced.
    """
    anchors = _anchors(old, new) if len(old) * len(new) > _MAX_COMPARED_LINE_PAIRS else []
    for (old_start, new_start), (old_end, new_end) in pairwise([(-1, -1), *anchors, (len(old), len(new))]):
        deleted, added = range(old_start + 1, old_end), range(new_start + 1, new_end)
        while deleted and added and old[deleted[0]] == new[added[0]]:
            deleted, added = deleted[1:], added[1:]
        while deleted and added and old[deleted[-1]] == new[added[-1]]:
            deleted, added = deleted[:-1], added[:-1]
        if not deleted or not added or len(deleted) * len(added) > _MAX_COMPARED_LINE_PAIRS:
            yield deleted, added
            continue
        matcher = SequenceMatcher(None, [old[at] for at in deleted], [new[at] for at in added], autojunk=False)
        for operation, old_from, old_to, new_from, new_to in matcher.get_opcodes():
            if operation != "equal":
                yield deleted[old_from:old_to], added[new_from:new_to]


def _anchors(old: list[str], new: list[str]) -> list[tuple[int, int]]:
    """Return the (old, new) indices of lines that occur once in each text, as in a patience diff.

    The result is the longest sequence of such lines that has the same order in both texts.
    """
    in_old, in_new = Counter(old), Counter(new)
    new_index = {line: index for index, line in enumerate(new) if in_old[line] == in_new[line] == 1}
    ends: list[tuple[int, int]] = []  # for each length, the last pair of the sequence that ends earliest in `new`
    previous: dict[tuple[int, int], list[tuple[int, int]]] = {}  # the pair before each in its sequence, if there is one
    for pair in ((index, new_index[line]) for index, line in enumerate(old) if line in new_index):
        length = bisect_left(ends, pair[1], key=lambda end: end[1])
        previous[pair] = ends[max(0, length - 1) : length]
        ends[length : length + 1] = [pair]
    longest = ends[-1:]
    while longest and previous[longest[-1]]:
        longest += previous[longest[-1]]
    return longest[::-1]
