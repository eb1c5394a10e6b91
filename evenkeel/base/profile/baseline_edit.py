"""Removes and reduces entries in the text of a baseline. The user's comments, order and layout stay."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import Any

import msgspec
import yaml

from evenkeel.base.inputs import yaml_comments
from evenkeel.base.profile import baseline
from evenkeel.base.profile.baseline import Baseline, Entry
from evenkeel.base.profile.reading import parse

_REDUCED = ("count", "down", "impact")  # the fields that pruning may change


def pruned_text(text: str, before: Baseline, after: Baseline) -> str:
    """Return `text`, which holds `before`, with the entries of `after`. Those are some of its own, in their order.

    Where entries share a line or an anchor, the file is written anew, and its comments come first.
    """
    edited = _edit_lines(text, before, after)
    with suppress(yaml.YAMLError, ValueError):
        if msgspec.convert(parse(edited), Baseline, strict=False) == after:
            return edited
    return yaml_comments.carry_over(text, baseline.render(after))


def _edit_lines(text: str, before: Baseline, after: Baseline) -> str:
    lines, comments = text.split("\n"), yaml_comments.find(text)
    replacements: dict[int, list[str]] = {}
    root = next(node for node in yaml.compose_all(text, yaml.SafeLoader) if isinstance(node, yaml.MappingNode))
    for key, section in root.value:
        if not isinstance(section, yaml.SequenceNode) or getattr(before, key.value) == getattr(after, key.value):
            continue
        for node, (old, new) in zip(
            section.value, _pairs(getattr(before, key.value), getattr(after, key.value)), strict=True
        ):
            if new == old:
                continue
            span = range(node.start_mark.line, _last_line(node) + 1)
            dash = lines[span.start][: node.start_mark.column]
            indent = dash.partition("-")[0]
            own = [comments[line] for line in span if line in comments]
            last = [] if new is None else ["  ".join([dash + baseline.flow_style(new), *own[-1:]])]
            replacements |= {line: [] for line in span}
            replacements[span.start] = [indent + comment for comment in (own[:-1] if last else own)] + last
        if not getattr(after, key.value):
            line = key.start_mark.line
            replacements[line] = [lines[line].rstrip("\r").replace(":", ": []", 1)]
    end = "\r" if "\r\n" in text else ""
    return "\n".join(
        new
        for number, line in enumerate(lines)
        for new in ([f"{own}{end}" for own in replacements[number]] if number in replacements else [line])
    )


def _pairs(before: Sequence[Entry], after: Sequence[Entry]) -> Iterator[tuple[Entry, Entry | None]]:
    """Yield each entry of `before` with what is left of it."""
    left = list(reversed(after))
    for entry in before:
        yield entry, left.pop() if left and _identity(left[-1]) == _identity(entry) else None


def _identity(entry: Entry) -> dict[str, Any]:
    return {name: value for name, value in msgspec.structs.asdict(entry).items() if name not in _REDUCED}


def _last_line(node: Any) -> int:
    """Return the last line with content. The end of a block lies after the comments that follow it."""
    if isinstance(node, yaml.ScalarNode) or node.flow_style:
        return int(node.end_mark.line - (node.end_mark.column == 0))
    return _last_line(node.value[-1][1] if isinstance(node, yaml.MappingNode) else node.value[-1])
