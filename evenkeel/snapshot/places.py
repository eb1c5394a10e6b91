"""Where in a manifest a field stands. Worked out only for what is wrong: reading the manifests costs nothing more."""

from __future__ import annotations

import re
import sys
from bisect import bisect_right
from collections.abc import Iterator
from functools import lru_cache
from pathlib import Path
from typing import Any, NamedTuple

import yaml

from evenkeel.inputs import bounded_yaml
from evenkeel.kube.kubernetes_yaml import Loader, pieces

NAMES = ("name", "key", "type", "topologyKey", "containerPort", "port")
"""What an entry of a list is called by in a path, where it isn't counted."""
_STEP = re.compile(r"\[([^\[\]]*)\]|([^.\[\]\s]+)")
_SHORT = "DuringSchedulingIgnoredDuringExecution"  # paths say `required` and `preferred`
_kept: dict[str, str] = {}

MOST_FIELDS = 4_000_000
"""That are remembered, in up to 200 MB."""


class Fields(NamedTuple):
    """Of one document. `lines` are those of its fields, by path, counted from the document's first. `numbered` has the
    path of an entry of a list by its number: by the path with its name, and by `(Kind namespace/name)` in a List.
    """

    lines: dict[str, int]
    numbered: dict[str, str]


class _Remembered(dict[tuple[str, int], Fields]):
    """Documents by file and first line. Each control asks for all of them in the same order: a cache that forgets the
    oldest would forget each just before it is needed again.
    """

    fields = 0

    def add(self, document: tuple[str, int], found: Fields) -> None:
        if self.fields < MOST_FIELDS:
            self[document] = found
            self.fields += len(found.lines)


_remembered = _Remembered()


def keep(file: str, text: str) -> None:
    """Text that can't be read a second time: standard input."""
    _kept[file] = text
    _documents.cache_clear()  # of another text by the same name
    _read.cache_clear()
    for document in [each for each in _remembered if each[0] == file]:
        _remembered.fields -= len(_remembered.pop(document).lines)


def line(file: str, begins: int, path: str, reference: str = "") -> int:
    """The line of a field, or of its nearest parent that is there, in the document that begins at line `begins`. In a
    List `reference` (`Kind namespace/name`) says whose field it is. `begins` itself where nothing more can be told.
    """
    lines, numbered = _fields(file, begins)
    here = numbered.get(f"({reference})", "")
    for entry, field in _STEP.findall(path.split(" ")[0]):
        places = (
            (f"{here}[{entry}]", _under(here, entry)) if entry else (_under(here, field), _under(here, field + _SHORT))
        )
        place = next((each for each in places if each in lines or each in numbered), None)
        if place is None:
            break
        here = numbered.get(place, place)
    return begins + lines.get(here, 0)


def _under(parent: str, field: str) -> str:
    return f"{parent}.{field}" if parent else field


def _fields(file: str, begins: int) -> Fields:
    found = _remembered.get((file, begins))
    if found is None:
        found = _read(file, begins)
        _remembered.add((file, begins), found)
    return found


@lru_cache(maxsize=4)
def _read(file: str, begins: int) -> Fields:
    """Of one document; empty where it can't be read any more, or is beyond a limit."""
    try:
        starts, texts = _documents(file)
        at = bisect_right(starts, begins) - 1
        text = texts[at]
        bounded_yaml.check(text)
        loader = Loader(text)
        try:
            while loader.check_node():
                node = loader.get_node()
                if node.start_mark.line + starts[at] == begins:
                    if "*" in text:
                        bounded_yaml.check_aliases(node)
                    found = Fields({}, dict(_members(node)))
                    _walk(node, "", node.start_mark.line, found)
                    return found
        finally:
            loader.dispose()
    except (OSError, UnicodeDecodeError, yaml.YAMLError, IndexError, RecursionError):
        pass
    return Fields({}, {})


@lru_cache(maxsize=4)
def _documents(file: str) -> tuple[list[int], list[str]]:
    """The documents of a file, with the line that each begins at."""
    text = _kept[file] if file in _kept else Path(file).read_text(encoding="utf-8")
    found = list(pieces(text))
    return [first for _, first in found], [part for part, _ in found]


def _walk(node: Any, path: str, first: int, found: Fields) -> None:
    """Adds everything in a node. Paths are the same in many documents, and kept once."""
    if isinstance(node, yaml.MappingNode):
        for key, value in node.value:
            if isinstance(key, yaml.ScalarNode):
                place = sys.intern(_under(path, key.value))
                found.lines[place] = key.start_mark.line - first
                _walk(value, place, first, found)
    elif isinstance(node, yaml.SequenceNode):
        for number, value in enumerate(node.value):
            place = sys.intern(f"{path}[{number}]")
            found.lines[place] = value.start_mark.line - first
            fields = _scalars(value)
            name = next((fields[each] for each in NAMES if each in fields), "")
            if name and not name.isdigit():
                found.numbered[f"{path}[{name}]"] = place
            _walk(value, place, first, found)


def _scalars(node: Any) -> dict[str, str]:
    if not isinstance(node, yaml.MappingNode):
        return {}
    return {
        k.value: v.value for k, v in node.value if isinstance(k, yaml.ScalarNode) and isinstance(v, yaml.ScalarNode)
    }


def _members(node: Any) -> Iterator[tuple[str, str]]:
    """The objects of a List, by their references."""
    fields = {key.value: value for key, value in node.value} if isinstance(node, yaml.MappingNode) else {}
    items = fields.get("items")
    if not isinstance(items, yaml.SequenceNode):
        return
    listed = fields["kind"].value.removesuffix("List") if "kind" in fields else ""
    for number, each in enumerate(items.value):
        if not isinstance(each, yaml.MappingNode):
            continue
        metadata = next((value for key, value in each.value if key.value == "metadata"), None)
        names, kind = _scalars(metadata), _scalars(each).get("kind", listed)
        name = names.get("name") or names.get("generateName", "")
        yield f"({kind} {name})", f"items[{number}]"
        yield f"({kind} {names.get('namespace') or 'default'}/{name})", f"items[{number}]"
