"""Finds the position of each node of a YAML document in its text."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import lru_cache
from typing import Any

from ruamel.yaml import YAML, events
from ruamel.yaml.error import YAMLError

from evenkeel.audit.fixing.model import EditError


@dataclass
class YamlNode:
    """A node from the offset `start` up to `end`, without the comments and blank lines that follow it.

    `kind` is "mapping", "sequence", "scalar" or "alias". `style` is "flow" for a collection in brackets, and the
    quote or block indicator of a scalar. The `children` of a mapping are its keys and values in turn.
    """

    kind: str
    start: int
    end: int
    style: str = ""
    text: str = ""
    children: list[YamlNode] = field(default_factory=list)

    @property
    def pairs(self) -> list[tuple[YamlNode, YamlNode]]:
        """The keys and values of a mapping."""
        return list(zip(self.children[::2], self.children[1::2], strict=True))

    @property
    def is_block(self) -> bool:
        """Whether this is a collection without brackets."""
        return bool(self.children) and self.style != "flow"

    def walk(self) -> Iterator[YamlNode]:
        """Yield this node and all below it."""
        yield self
        for child in self.children:
            yield from child.walk()


@lru_cache(maxsize=1)  # an edit needs the same nodes to find its place and to detect the style
def parse(text: str) -> YamlNode | None:
    """Return the root of the first document, or None if the text has only comments.

    Raises:
        EditError: The text is not valid YAML.
    """
    stream = iter(YAML(typ="rt", pure=True).parse(text))
    try:
        first = next((event for event in stream if isinstance(event, events.NodeEvent)), None)
        root = _build(text, first, stream) if first is not None else None
    except YAMLError as error:
        raise EditError("its YAML can't be edited without losing its layout") from error
    return root if root is not None and root.end > root.start else None


def _build(text: str, event: Any, stream: Iterator[Any]) -> YamlNode:
    """Return the node that starts with the parser's `event`. The events of its children are taken from `stream`."""
    start, end = event.start_mark.index, event.end_mark.index
    if isinstance(event, events.AliasEvent):
        return YamlNode("alias", start, end)
    if isinstance(event, events.ScalarEvent):
        return YamlNode("scalar", start, start + len(text[start:end].rstrip()), event.style or "", event.value)
    kind = "mapping" if isinstance(event, events.MappingStartEvent) else "sequence"
    node = YamlNode(kind, start, end, "flow" if event.flow_style else "")
    while not isinstance(event := next(stream), events.CollectionEndEvent):
        child = _build(text, event, stream)
        if child.start == child.end and kind == "mapping" and len(node.children) % 2:
            child.start = child.end = text.find(":", node.children[-1].end) + 1  # an empty value: after the colon
        node.children.append(child)
    node.end = node.children[-1].end if node.is_block else event.end_mark.index
    return node


def line_start(text: str, offset: int) -> int:
    """Return the offset at which the line with `offset` starts."""
    return text.rfind("\n", 0, offset) + 1


def line_end(text: str, offset: int) -> int:
    """Return the offset of the line break that ends the line with `offset`, or the length of the text."""
    end = text.find("\n", offset)
    if end < 0:
        return len(text)
    return end - 1 if text[end - 1 : end] == "\r" else end


def column(text: str, offset: int) -> int:
    """Return the column of `offset`, counted from 0."""
    return offset - line_start(text, offset)
