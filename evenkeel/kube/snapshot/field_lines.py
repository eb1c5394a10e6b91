"""Finds the line number of a field in a manifest. It runs only for findings, so it does not slow down reading."""

from __future__ import annotations

import re
import sys
from bisect import bisect_right
from collections.abc import Iterator
from functools import lru_cache
from pathlib import Path
from typing import Any, NamedTuple

import yaml

from evenkeel.base.inputs import bounded_file, bounded_yaml
from evenkeel.kube.kubernetes_yaml import new_loader, split_documents

LIST_ENTRY_KEYS = ("name", "key", "type", "topologyKey", "containerPort", "port")
"""The fields that can identify a list entry in a path, instead of its index."""
_PATH_SEGMENT = re.compile(r"\[([^\[\]]*)\]|([^.\[\]\s]+)")
_AFFINITY_SUFFIX = "DuringSchedulingIgnoredDuringExecution"  # paths say `required` and `preferred`
_registered_texts: dict[str, str] = {}

MAX_CACHED_FIELDS = 4_000_000
"""The number of field positions that are cached, which takes up to 200 MB."""


class FieldIndex(NamedTuple):
    """The positions of the fields of one document.

    `lines` maps each path to its line offset within the document. `indexed_paths` maps a path with a named list entry,
    or `(Kind namespace/name)` for an item of a List, to the path with its numeric index.
    """

    lines: dict[str, int]
    indexed_paths: dict[str, str]


class _IndexCache(dict[tuple[str, int], FieldIndex]):
    """Field indexes by file and first line, without eviction.

    Every control visits the documents in the same order, so an LRU cache would evict each one just before its reuse.
    """

    fields = 0

    def add(self, document: tuple[str, int], index: FieldIndex) -> None:
        if self.fields < MAX_CACHED_FIELDS:
            self[document] = index
            self.fields += len(index.lines)


_index_cache = _IndexCache()


def register_text(file: str, text: str) -> None:
    """Keep the text of a source that can't be read twice, such as standard input, under the name `file`."""
    _registered_texts[file] = text
    _documents.cache_clear()  # they may hold an earlier text with this name
    _lines.cache_clear()
    _build_index.cache_clear()
    for document in [key for key in _index_cache if key[0] == file]:
        _index_cache.fields -= len(_index_cache.pop(document).lines)


def field_line(file: str, start_line: int, path: str, reference: str = "") -> int:
    """Return the line of the field at `path` in the document that starts at `start_line`.

    For a missing field, the result is the line of its nearest existing parent, or else `start_line`. In a List,
    `reference` (`Kind namespace/name`) selects the item.
    """
    lines, indexed_paths = _cached_index(file, start_line)
    current = indexed_paths.get(f"({reference})", "")
    # Each segment of the path is either an `[entry]`, which is a list entry or a key of a map, or a `field`. Paths
    # shorten the names of affinity fields to `required` and `preferred`, so the long name is tried too.
    for entry, field in _PATH_SEGMENT.findall(path.split(" ")[0]):
        candidates = (
            (f"{current}[{entry}]", _join_path(current, entry))
            if entry
            else (_join_path(current, field), _join_path(current, field + _AFFINITY_SUFFIX))
        )
        match = next((candidate for candidate in candidates if candidate in lines or candidate in indexed_paths), None)
        if match is None:
            break
        current = indexed_paths.get(match, match)
    return start_line + lines.get(current, 0)


def _join_path(parent: str, field: str) -> str:
    return f"{parent}.{field}" if parent else field


def _cached_index(file: str, start_line: int) -> FieldIndex:
    index = _index_cache.get((file, start_line))
    if index is None:
        index = _build_index(file, start_line)
        _index_cache.add((file, start_line), index)
    return index


@lru_cache(maxsize=4)
def _build_index(file: str, start_line: int) -> FieldIndex:
    """Index one document. The index is empty if the document can't be read any more or exceeds a limit."""
    try:
        text, first_line = _text_at(file, start_line)
        bounded_yaml.check(text)
        loader = new_loader(text)
        try:
            while loader.check_node():
                node = loader.get_node()
                if node.start_mark.line + first_line == start_line:
                    # Nested YAML aliases (`*name`) could make the walk below take exponential time.
                    if "*" in text:
                        bounded_yaml.check_aliases(node)
                    index = FieldIndex({}, dict(_list_items(node)))
                    _walk(node, "", node.start_mark.line, index)
                    return index
        finally:
            loader.dispose()
    except OSError, UnicodeDecodeError, yaml.YAMLError, IndexError, RecursionError:
        pass
    return FieldIndex({}, {})


def _text_at(file: str, line: int) -> tuple[str, int]:
    """Return the text to parse for the object that starts at `line`, and the number of that text's first line.

    If the object is an item of a List, as `kubectl get` prints it, only that item is cut out, so that it can be parsed
    alone. Otherwise the text is the whole document that contains the line.
    """
    starts, texts = _documents(file)
    position = bisect_right(starts, line) - 1
    text = texts[position]
    offset = line - starts[position]
    if offset < 2 and not text.startswith("["):  # fast path: no item starts so early
        return text, starts[position]
    lines = _lines(text)
    if lines[offset].startswith("- "):  # a YAML item, which ends before the next unindented line
        end = next((index for index in range(offset + 1, len(lines)) if lines[index][:1].strip()), len(lines))
        return "\n".join([f" {lines[offset][1:]}", *lines[offset + 1 : end]]), line
    if lines[offset].strip() == "{":  # a JSON item, which ends at the brace with the same indentation
        closing = lines[offset].replace("{", "}")
        end = next((index for index in range(offset, len(lines)) if lines[index].startswith(closing)), offset)
        return "\n".join([*lines[offset:end], closing]), line
    return text, starts[position]


@lru_cache(maxsize=4)
def _lines(text: str) -> list[str]:
    return text.split("\n")


@lru_cache(maxsize=4)
def _documents(file: str) -> tuple[list[int], list[str]]:
    """Return the first line numbers and the texts of a file's documents."""
    text = _registered_texts[file] if file in _registered_texts else bounded_file.read_text(Path(file))
    documents = list(split_documents(text))
    return [first for _, first in documents], [part for part, _ in documents]


def _walk(node: Any, path: str, first_line: int, index: FieldIndex) -> None:
    """Add all fields below `node` to the index. Paths are interned, because many documents share them."""
    if isinstance(node, yaml.MappingNode):
        for key, value in node.value:
            if isinstance(key, yaml.ScalarNode):
                child_path = sys.intern(_join_path(path, key.value))
                index.lines[child_path] = key.start_mark.line - first_line
                _walk(value, child_path, first_line, index)
    elif isinstance(node, yaml.SequenceNode):
        for position, value in enumerate(node.value):
            child_path = sys.intern(f"{path}[{position}]")
            index.lines[child_path] = value.start_mark.line - first_line
            fields = _scalars(value)
            name = next((fields[key_field] for key_field in LIST_ENTRY_KEYS if key_field in fields), "")
            if name and not name.isdigit():
                index.indexed_paths[f"{path}[{name}]"] = child_path
            _walk(value, child_path, first_line, index)


def _scalars(node: Any) -> dict[str, str]:
    if not isinstance(node, yaml.MappingNode):
        return {}
    return {
        k.value: v.value for k, v in node.value if isinstance(k, yaml.ScalarNode) and isinstance(v, yaml.ScalarNode)
    }


def _list_items(node: Any) -> Iterator[tuple[str, str]]:
    """Yield `(Kind name)` and `(Kind namespace/name)` for each item of a List, both with the item's path."""
    pairs = node.value if isinstance(node, yaml.MappingNode) else ()
    fields = {key.value: value for key, value in pairs if isinstance(key, yaml.ScalarNode)}
    items = fields.get("items")
    if not isinstance(items, yaml.SequenceNode):
        return
    item_kind = fields["kind"].value.removesuffix("List") if "kind" in fields else ""
    for position, item in enumerate(items.value):
        if not isinstance(item, yaml.MappingNode):
            continue
        metadata = next((value for key, value in item.value if key.value == "metadata"), None)
        names = _scalars(metadata)
        kind = _scalars(item).get("kind", item_kind)
        name = names.get("name") or names.get("generateName", "")
        yield f"({kind} {name})", f"items[{position}]"
        yield f"({kind} {names.get('namespace') or 'default'}/{name})", f"items[{position}]"
