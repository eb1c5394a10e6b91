"""Changes the data of a YAML or JSON document by replacing as little of its text as possible.

Dumping a document again would also change its indentation, long lines and spacing, even in ruamel.yaml's round-trip
mode. So that library only locates the nodes and formats what is new.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any, NamedTuple

import yaml

from evenkeel.audit.fixing import yaml_nodes, yaml_style
from evenkeel.audit.fixing.model import EditError
from evenkeel.audit.fixing.yaml_nodes import YamlNode, column, line_end, line_start
from evenkeel.kube.kubernetes_yaml import load_documents

_LEADING_KEYS = ("replicas", "minReplicas")  # by convention, these come before the long parts of a spec
_BYTE_ORDER_MARK = "\ufeff"


class _Splice(NamedTuple):
    start: int
    end: int
    text: str


def load(text: str) -> Any:
    """Return the data of a single document, which is None if it is empty.

    Raises:
        EditError: The text is not valid YAML, or holds several documents.
    """
    try:
        values = [value for value, _ in load_documents(text) if value is not None]
    except yaml.YAMLError as error:
        raise EditError("its YAML can't be edited without losing its layout") from error
    if len(values) > 1:
        raise EditError("its file holds several documents where one was expected")
    return values[0] if values else None


def rewrite(text: str, new: Any) -> str:
    """Return the text of a single document, edited to hold the data `new`. Unchanged data keeps its original text.

    Raises:
        EditError: That would replace a variable, or change something else through an anchor.
    """
    if text.startswith(_BYTE_ORDER_MARK):
        return _BYTE_ORDER_MARK + rewrite(text[1:], new)
    root = yaml_nodes.parse(text)
    style = yaml_style.detect(text)
    if root is None:
        separator = style.newline if text and not text.endswith("\n") else ""
        return text + separator + style.block(new) + style.newline
    splices = list(_Editor(text, style).update(root, None, load(text), new))
    # Of several insertions at one offset, that of the innermost node was made first and must stay first.
    splices.sort(key=lambda replacement: replacement.start)
    for splice in reversed(splices):
        text = text[: splice.start] + splice.text + text[splice.end :]
    if load(text) != new:
        raise EditError("the edit would change something else too, such as the aliases of a YAML anchor")
    return text


@dataclass(frozen=True)
class _Editor:
    """Computes the splices (replacements of text) for one document.

    A `key` argument is the key of the node if its parent is a mapping in block style, and None otherwise.
    """

    text: str
    style: yaml_style.Style

    def update(self, node: YamlNode, key: YamlNode | None, old: Any, new: Any) -> Iterator[_Splice]:
        """Yield the splices that change the data at `node` from `old` to `new`, entry by entry where possible."""
        if old == new:
            return
        if node.children and isinstance(old, dict) and isinstance(new, dict) and self._can_update(node, old, new):
            yield from self._update_mapping(node, old, new)
        elif node.children and isinstance(old, list) and isinstance(new, list) and len(new) >= len(old):
            for child, old_item, new_item in zip(node.children, old, new, strict=False):
                yield from self.update(child, None, old_item, new_item)
            yield from self._append(node, new[len(old) :])
        elif node.style == "|" and isinstance(new, str):
            yield self._replace_literal(node, new)
        elif isinstance(old, str) and (re.search(r"\$[{(]|{{|^\$\w|^__\w+__$", old) or _stands_for_number(old, new)):
            raise EditError("a variable sets that field; change its value")
        else:
            yield from self._replace(node, key, new)

    def _can_update(self, node: YamlNode, old: dict[Any, Any], new: dict[Any, Any]) -> bool:
        """Return whether each key that has to go is on lines of its own."""
        removable = {key.text for key, _ in node.pairs if node.is_block and self._starts_line(key)}
        return bool(new) and old.keys() - new.keys() <= removable

    def _starts_line(self, node: YamlNode) -> bool:
        return not self.text[line_start(self.text, node.start) : node.start].strip()

    def _update_mapping(self, node: YamlNode, old: dict[Any, Any], new: dict[Any, Any]) -> Iterator[_Splice]:
        """Yield the splices (replacements of text) that turn the mapping at `node` from `old` into `new`.

        Existing keys are updated or removed in place. New keys are appended, except for `_LEADING_KEYS`, which go first
        where the layout allows. A key that the mapping inherits through `<<` is written only if its value changes.
        """
        written = {key.text for key, _ in node.pairs}
        added = {name: new[name] for name in new if str(name) not in written and (name, new[name]) not in old.items()}
        first_key = node.children[0]
        for name in _LEADING_KEYS:
            if name in added and node.is_block and self._starts_line(first_key) and first_key.text != "<<":
                yield self._insert_before(first_key, {name: added.pop(name)})
        for key, value in node.pairs:
            if key.text in old and key.text in new:
                yield from self.update(value, key if node.is_block else None, old[key.text], new[key.text])
            elif key.text in old:
                yield self._remove_lines(line_start(self.text, key.start), self._last_line_end(value))
        yield from self._append(node, added)

    def _remove_lines(self, start: int, end: int) -> _Splice:
        """Remove lines with the line break before them, so that something can still be appended at `end`."""
        if start == 0:
            return _Splice(0, end + len(self.style.newline), "")
        return _Splice(line_end(self.text, start - 1), end, "")

    def _insert_before(self, key: YamlNode, entries: dict[str, Any]) -> _Splice:
        """Insert entries before a key, and before the comments that describe it."""
        start = line_start(self.text, key.start)
        while start and self.text[line_start(self.text, start - 1) : start].lstrip().startswith("#"):
            start = line_start(self.text, start - 1)
        return _Splice(start, start, self.style.block(entries, column(self.text, key.start)) + self.style.newline)

    def _last_line_end(self, node: YamlNode) -> int:
        return line_end(self.text, node.end)

    def _append(self, node: YamlNode, entries: dict[Any, Any] | list[Any]) -> Iterator[_Splice]:
        """Yield the splices (replacements of text) that add `entries` at the end of a mapping or list, in its style.

        In block style, they follow the last entry and any comments that are indented below it. In brackets, each gets a
        line of its own if the last entry has one.
        """
        if not entries:
            return
        if node.is_block:
            indent = yaml_style.entry_column(self.text, node)
            nested_comments = re.compile(rf"(\r?\n {{{indent + 1},}}#[^\r\n]*)*").match(
                self.text, self._last_line_end(node)
            )
            end = nested_comments.end() if nested_comments else node.end
            yield _Splice(end, end, self.style.newline + self.style.block(entries, indent))
            return
        last = node.children[-2 if node.kind == "mapping" else -1]  # the last key, or the last item
        on_own_line = self._starts_line(last)
        margin = self.text[line_start(self.text, last.start) : last.start]
        separator = "," + (self.style.newline + margin if on_own_line else " ")
        prefixes = [f"{self.style.inline(name)}: " if isinstance(entries, dict) else "" for name in entries]
        for prefix, value in zip(prefixes, entries.values() if isinstance(entries, dict) else entries, strict=True):
            as_lines = self.style.is_json and on_own_line
            formatted = self.style.json_lines(value, len(margin)) if as_lines else self.style.inline(value)
            yield _Splice(node.children[-1].end, node.children[-1].end, separator + prefix + formatted)

    def _replace_literal(self, node: YamlNode, new: str) -> _Splice:
        """Return the splice that replaces the lines of a `|` string, and keeps their indentation."""
        start = line_end(self.text, node.start)
        first_line = re.search(r"\n( *)\S", self.text[start : node.end])
        if first_line is None:
            raise EditError("its YAML can't be edited without losing its layout")
        lines = (first_line[1] + line if line else "" for line in new.rstrip("\n").split("\n"))
        return _Splice(start, self._last_line_end(node), "".join(self.style.newline + line for line in lines))

    def _replace(self, node: YamlNode, key: YamlNode | None, new: Any) -> Iterator[_Splice]:
        """Yield the splices (replacements of text) that replace the whole value at `node` with `new`.

        Under a `key`, a mapping or list with entries is written as an indented block, unless the old value had entries
        in brackets. Anything else is written inline, and a string keeps the old value's quotes where that is simple.
        """
        is_collection = isinstance(new, dict | list) and bool(new)
        after_colon = self.text.find(":", key.end) + 1 if key is not None else node.start
        has_entries_in_brackets = node.style == "flow" and bool(node.children)
        if key is not None and is_collection and not has_entries_in_brackets:
            nested = self.style.mapping_indent if isinstance(new, dict) else self.style.dash_indent
            end = self._last_line_end(node)
            yield _Splice(after_colon, node.end, "")
            yield _Splice(end, end, self.style.newline + self.style.block(new, column(self.text, key.start) + nested))
        elif key is not None and (node.is_block or node.start == node.end):  # no value follows on the key's line
            yield _Splice(after_colon, node.end, " " + self.style.inline(new))
        elif node.style == "'" and isinstance(new, str) and "\n" not in new:
            yield _Splice(node.start, node.end, "'" + new.replace("'", "''") + "'")
        else:
            anchor = re.match(r"&\S+ +", self.text[node.start : node.end])
            text = (
                f'"{new}"' if node.style == '"' and isinstance(new, str) and new.isalnum() else self.style.inline(new)
            )
            yield _Splice(node.start + (anchor.end() if anchor else 0), node.end, text)


def _stands_for_number(old: str, new: object) -> bool:
    """Return whether a word is where a number belongs, as only a placeholder can be."""
    return type(new) is int and any(map(str.isalpha, old))
