"""Loads untrusted YAML within limits on length, depth and alias expansion. PyYAML has no such limits.

Length and depth are checked before parsing, because tens of thousands of levels crash the process. Alias expansion
("billion laughs") is checked before Python values are constructed.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import yaml

from evenkeel.base.inputs import bounded_file, json_stream
from evenkeel.base.inputs.limits import MAX_MANIFESTS_MIB, MAX_YAML_DOCUMENT_ENTRIES, MIB

MAX_DEPTH = 200
"""The maximum nesting depth. Built-in Kubernetes objects have about 20 levels, schemas of custom resources 60."""
MAX_ALIAS_EXPANSION = 20
"""The maximum factor by which aliases may enlarge a document."""
_Loader: Any = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
_TOO_DEEP = f"the YAML is nested more than {MAX_DEPTH} levels deep"
_DEEP_INDENT = f"[ \\-?:]{{{MAX_DEPTH}}}"
_DEEP_FIRST_LINE = re.compile(_DEEP_INDENT)
_DEEP_LATER_LINE = re.compile(f"\n{_DEEP_INDENT}")  # separate patterns: a search that starts with a literal is fast
_RARE_LINE_BREAKS = re.compile("[\r\x85\u2028\u2029]")
_NULL_TAG = "tag:yaml.org,2002:null"
JSON_LENGTH_FACTOR = 10
"""The factor by which JSON may be longer than YAML. Its parser needs no more memory than the values."""


class YamlLimitError(yaml.YAMLError):
    """A document exceeds a limit, which the message names."""


class JsonError(yaml.MarkedYAMLError):
    """A file that is named as JSON is not, although it may be YAML."""


def require_json(name: str, text: str) -> None:
    """Raise `yaml.YAMLError` if a file's name ends in .json, and its text is not one or several JSON values."""
    if not name.lower().endswith(".json"):
        return
    check_json(text)
    try:
        for _ in json_stream.json_values(text):
            pass
    except json.JSONDecodeError as error:
        mark = yaml.Mark(name, error.pos, error.lineno - 1, error.colno - 1, None, 0)
        raise JsonError(problem=error.msg, problem_mark=mark) from None


def language_of(error: yaml.YAMLError) -> str:
    """Return "JSON" or "YAML"."""
    return "JSON" if isinstance(error, JsonError) else "YAML"


def count_entries(text: str) -> int:
    """Return the number of lines, commas and opening brackets, with which the cost of parsing grows."""
    return sum(map(text.count, "\n,[{"))


def check_json(text: str) -> None:
    """Check the length of a JSON document before it is parsed.

    Raises:
        YamlLimitError: The document is too long.
    """
    _check_length(text, MAX_YAML_DOCUMENT_ENTRIES.value * JSON_LENGTH_FACTOR)


def _check_length(text: str, max_entries: int) -> None:
    if count_entries(text) > max_entries:
        raise YamlLimitError(str(MAX_YAML_DOCUMENT_ENTRIES.exceeded("a YAML document has more than")))


def check(text: str) -> None:
    """Check the length and depth of a YAML document before it is parsed.

    Raises:
        YamlLimitError: The document is too long or too deeply nested.
    """
    brackets = text.count("[") + text.count("{")
    _check_length(text, MAX_YAML_DOCUMENT_ENTRIES.value)
    # Deep nesting needs many brackets or deep indentation; most documents have neither.
    if brackets > MAX_DEPTH or _may_be_deeply_indented(text):
        _check_depth(text)


def _may_be_deeply_indented(text: str) -> bool:
    """Return whether a line may be indented by as many columns as the maximum depth."""
    if _DEEP_FIRST_LINE.match(text) or _DEEP_LATER_LINE.search(text) or "\r" in text:
        return True
    return not text.isascii() and _RARE_LINE_BREAKS.search(text) is not None


def _check_depth(text: str) -> None:
    depth = 0
    try:
        for event in yaml.parse(text, Loader=_Loader):
            if isinstance(event, yaml.CollectionStartEvent):
                depth += 1
                if depth > MAX_DEPTH:
                    raise YamlLimitError(_TOO_DEEP)
            elif isinstance(event, yaml.CollectionEndEvent):
                depth -= 1
    except yaml.MarkedYAMLError as error:  # the loader stops at the same place, and reports any other error
        if error.problem == "exceeded maximum nesting depth":  # libyaml's scanner reads ahead, and has its own limit
            raise YamlLimitError(_TOO_DEEP) from None


def check_aliases(node: Any) -> None:
    """Check a parsed YAML node before Python values are constructed from it.

    Raises:
        YamlLimitError: Aliases enlarge the document too much, or are recursive.
    """
    for own_size in (_one_value, _characters):  # many small values cost as much memory as one long string
        sizes: dict[int, tuple[int, int]] = {}
        if _expanded_size(node, own_size, sizes) > MAX_ALIAS_EXPANSION * sum(own for own, _ in sizes.values()):
            raise YamlLimitError(
                f"YAML aliases make the document more than {MAX_ALIAS_EXPANSION} times as large as it is written"
            )


def _one_value(node: Any) -> int:
    return 1


def _characters(node: Any) -> int:
    return 1 + (len(node.value) if isinstance(node, yaml.ScalarNode) else 0)


def _expanded_size(node: Any, own_size: Callable[[Any], int], sizes: dict[int, tuple[int, int]]) -> int:
    """Return the size of a node with all aliases expanded.

    `sizes` has the own and the expanded size of each node that was seen. The latter is 0 for one in progress.
    """
    if id(node) in sizes:
        if not sizes[id(node)][1]:
            raise YamlLimitError("a YAML anchor contains itself")
        return sizes[id(node)][1]
    own = own_size(node)
    sizes[id(node)] = own, 0
    if isinstance(node, yaml.MappingNode):
        children = [child for pair in node.value for child in pair]
    else:
        children = node.value if isinstance(node, yaml.SequenceNode) else []
    sizes[id(node)] = own, own + sum(_expanded_size(child, own_size, sizes) for child in children)
    return sizes[id(node)][1]


def load_file(path: Path) -> Any:
    """Return the only YAML document of a file that the user named, or None. The file may be a pipe.

    Raises:
        yaml.YAMLError: The file is too large, is not Unicode, or is rejected by `load`.
        OSError: The file can't be read.
    """
    return load(read_file(path))


def read_file(path: Path) -> str:
    """Return the text of a YAML file that the user named. It raises like `load_file`."""
    content = bounded_file.read(path, MAX_MANIFESTS_MIB.value * MIB)
    if content is None:
        raise YamlLimitError(str(MAX_MANIFESTS_MIB.exceeded("the file is larger than")))
    try:
        text = bounded_file.decode(content)
    except UnicodeDecodeError as error:
        raise yaml.YAMLError(str(error)) from error
    require_json(path.name, text)
    return text


def format_error(path: Path, error: yaml.YAMLError) -> str:
    """Return a YAML error as a message of the form `FILE:LINE: broken YAML: …`."""
    mark = getattr(error, "problem_mark", None)
    place = f"{path}:{mark.line + 1}" if mark else str(path)
    return f"{place}: broken {language_of(error)}: {describe_error(error)}"


def describe_error(error: yaml.YAMLError) -> str:
    """Describe an error without quoting a value, which may be a secret."""
    message = str(getattr(error, "problem", None) or error)
    if message.startswith("could not determine a constructor"):
        return "a value begins with `!`; put it in quotes"
    if message.startswith("found undefined alias"):
        return "a value begins with `*`, but there is no such anchor; put it in quotes"
    if message.startswith(("invalid literal for", "could not convert string")):
        return "a value does not match its tag; remove the tag"
    return message


def load(text: str, prepare: Callable[[yaml.Node], None] | None = None) -> Any:
    """Return the only document of `text`, or None. Empty documents are skipped. `prepare` may edit its nodes.

    Raises:
        yaml.YAMLError: The text is invalid or too large, or a part of it would be ignored: a second document, or the
            first of two values with the same key.
    """
    check(text)
    loader = _Loader(text)
    try:
        nodes = []
        while loader.check_node():
            if (node := loader.get_node()).tag != _NULL_TAG:
                nodes.append(node)
        if not nodes:
            return None
        if len(nodes) > 1:
            raise yaml.MarkedYAMLError(problem="the file has more than one document", problem_mark=nodes[1].start_mark)
        check_aliases(nodes[0])
        _check_keys(nodes[0])
        if prepare is not None:
            prepare(nodes[0])
        return loader.construct_document(nodes[0])
    finally:
        loader.dispose()


def key_lines(text: str) -> dict[str, int]:
    """Return the line, from 1, of each key and list item of a document that `load` accepts: `waivers.0.owner`."""
    return {key: line for node in yaml.compose_all(text, Loader=_Loader) for key, line in _key_lines(node, "")}


def _key_lines(node: Any, prefix: str) -> Iterator[tuple[str, int]]:
    children = []
    if isinstance(node, yaml.MappingNode):
        children = [(key.value, key, value) for key, value in node.value]
    elif isinstance(node, yaml.SequenceNode):
        children = [(index, item, item) for index, item in enumerate(node.value)]
    for name, start, child in children:
        yield f"{prefix}{name}", start.start_mark.line + 1
        yield from _key_lines(child, f"{prefix}{name}.")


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
