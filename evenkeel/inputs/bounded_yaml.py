"""YAML that can't take the machine: its parser has no limits of its own.

How long and how deep it is, is looked at before it is parsed: some ten thousand levels end the process. How large its
aliases make it ("billion laughs") is looked at before values are made of it.
"""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import yaml

from evenkeel.inputs import bounded_file
from evenkeel.inputs.limits import DOCUMENT_ENTRIES, FILES_MIB, MIB

DEEPEST = 200
"""Levels. Kubernetes' own objects have about twenty, schemas of custom resources sixty."""
LARGEST_BY_ALIASES = 20
"""How many times as large as it is written aliases may make a document."""
_Loader: Any = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
_FAR = f"[ \\-?:]{{{DEEPEST}}}"
_BEGINS_FAR, _FAR_RIGHT = re.compile(_FAR), re.compile(f"\n{_FAR}")  # apart: a search for one character is fast
_OTHER_ENDS = re.compile("[\r\x85\u2028\u2029]")  # of lines, for YAML; they are rare
_NULL = "tag:yaml.org,2002:null"
JSON_TIMES = 10
"""How many times as long JSON may be: its parser needs no more memory than the values."""


class TooMuchError(yaml.YAMLError):
    """A document beyond a limit, which the text names."""


def check_json(text: str) -> None:
    """Before parsing. Raises `TooMuchError`."""
    _check_length(text, text.count("[") + text.count("{"), DOCUMENT_ENTRIES.value * JSON_TIMES)


def _check_length(text: str, opened: int, most: int) -> None:
    if opened + text.count("\n") + text.count(",") > most:
        raise TooMuchError(str(DOCUMENT_ENTRIES.passed("a document of more than")))


def check(text: str) -> None:
    """Before parsing. Raises `TooMuchError`."""
    opened = text.count("[") + text.count("{")
    _check_length(text, opened, DOCUMENT_ENTRIES.value)
    # Only where there are so many brackets, or a line begins so far to the right, can it be as deep.
    if opened > DEEPEST or _far_right(text):
        _check_depth(text)


def _far_right(text: str) -> bool:
    """Whether a line may begin so far to the right."""
    if _BEGINS_FAR.match(text) or _FAR_RIGHT.search(text) or "\r" in text:
        return True
    return not text.isascii() and _OTHER_ENDS.search(text) is not None


def _check_depth(text: str) -> None:
    depth = 0
    try:
        for event in yaml.parse(text, Loader=_Loader):
            if isinstance(event, yaml.CollectionStartEvent):
                depth += 1
                if depth > DEEPEST:
                    raise TooMuchError(f"nested more than {DEEPEST} levels deep")
            elif isinstance(event, yaml.CollectionEndEvent):
                depth -= 1
    except yaml.MarkedYAMLError:
        return  # said by whoever reads it, who comes no further


def check_aliases(node: Any) -> None:
    """Before values are made of a document with aliases. Raises `TooMuchError`."""
    sizes: dict[int, int] = {}
    whole = _size(node, sizes)
    if whole > LARGEST_BY_ALIASES * len(sizes):
        raise TooMuchError(f"aliases make it more than {LARGEST_BY_ALIASES} times as large as it is written")


def _size(node: Any, sizes: dict[int, int]) -> int:
    """Values in a node with every alias written out. `sizes` has them by node, 0 for one that isn't done."""
    known = sizes.get(id(node))
    if known is not None:
        if not known:
            raise TooMuchError("an anchor contains itself")
        return known
    sizes[id(node)] = 0
    if isinstance(node, yaml.MappingNode):
        inside = sum(_size(key, sizes) + _size(value, sizes) for key, value in node.value)
    elif isinstance(node, yaml.SequenceNode):
        inside = sum(_size(each, sizes) for each in node.value)
    else:
        inside = 0
    sizes[id(node)] = inside + 1
    return inside + 1


def load_file(path: Path) -> Any:
    """Likewise of a file that the user names, which may be a pipe. Raises OSError too."""
    content = bounded_file.read(path, FILES_MIB.value * MIB)
    if content is None:
        raise TooMuchError(str(FILES_MIB.passed("longer than")))
    try:
        return load(content.decode())
    except UnicodeDecodeError as error:
        raise yaml.YAMLError(str(error)) from error


def broken(path: Path, error: yaml.YAMLError) -> str:
    """What is wrong in a file, and in which line, as `FILE:LINE: broken YAML: …`."""
    mark = getattr(error, "problem_mark", None)
    place = f"{path}:{mark.line + 1}" if mark else str(path)
    return f"{place}: broken YAML: {problem(error)}"


def problem(error: yaml.YAMLError) -> str:
    """Describe an error without quoting a value, which may be a secret."""
    message = str(getattr(error, "problem", None) or error)
    if message.startswith("could not determine a constructor"):
        return "a value begins with `!`; put it in quotes"
    return message


def load(text: str) -> Any:
    """Return the only document of `text`, or None. Empty documents are skipped.

    Raises:
        yaml.YAMLError: The text is invalid or too large, or a part of it would be ignored: a second document, or the
            first of two values with the same key.
    """
    check(text)
    loader = _Loader(text)
    try:
        nodes = []
        while loader.check_node():
            if (node := loader.get_node()).tag != _NULL:
                nodes.append(node)
        if not nodes:
            return None
        if len(nodes) > 1:
            raise yaml.MarkedYAMLError(problem="it has more than one document", problem_mark=nodes[1].start_mark)
        check_aliases(nodes[0])
        _check_keys(nodes[0])
        return loader.construct_document(nodes[0])
    finally:
        loader.dispose()


def _check_keys(node: Any) -> None:
    if isinstance(node, yaml.SequenceNode):
        for item in node.value:
            _check_keys(item)
    elif isinstance(node, yaml.MappingNode):
        seen = set()
        for key, value in node.value:
            if isinstance(key, yaml.ScalarNode) and key.value != "<<":
                if key.value in seen:
                    raise yaml.MarkedYAMLError(problem=f"duplicate key {key.value!r}", problem_mark=key.start_mark)
                seen.add(key.value)
            _check_keys(value)
