"""Writes new YAML in the style of an existing document."""

from __future__ import annotations

import io
import json
import re
from collections import Counter
from dataclasses import dataclass
from typing import Any

from ruamel.yaml import YAML
from ruamel.yaml.scalarstring import DoubleQuotedScalarString, LiteralScalarString

from evenkeel.audit.fixing import yaml_nodes

_PLAIN_STRING = re.compile(r"(?!(y|n|yes|no|on|off|true|false|null)$)[a-z/][\w./-]*", re.IGNORECASE)


@dataclass(frozen=True)
class Style:
    """The columns by which a nested mapping and the dash of a nested list are indented, and the line break."""

    mapping_indent: int = 2
    dash_indent: int = 2
    newline: str = "\n"
    is_json: bool = False

    def block(self, value: Any, indent: int = 0) -> str:
        """Return a mapping or a list in block style, without a final line break."""
        dumper = YAML(typ="rt", pure=True)
        dumper.width = 4096
        dumper.indent(mapping=self.mapping_indent, sequence=self.dash_indent + 2, offset=self.dash_indent)
        output = io.StringIO()
        dumper.dump(_quoted(value), output)
        lines = output.getvalue().removesuffix("\n").split("\n")
        margin = self.dash_indent if isinstance(value, list) else 0
        return self.newline.join(" " * indent + line[margin:] if line else "" for line in lines)

    def inline(self, value: Any) -> str:
        """Return a value on one line."""
        if isinstance(value, dict):
            return "{" + ", ".join(f"{self.inline(k)}: {self.inline(v)}" for k, v in value.items()) + "}"
        if isinstance(value, list):
            return "[" + ", ".join(map(self.inline, value)) + "]"
        is_plain = isinstance(value, str) and not self.is_json and _PLAIN_STRING.fullmatch(value)
        return str(value) if is_plain else json.dumps(value)

    def json_lines(self, value: Any, indent: int = 0) -> str:
        """Return a value as indented JSON, whose first line continues a line that is indented by `indent`."""
        return json.dumps(value, indent=self.mapping_indent).replace("\n", self.newline + " " * indent)


def detect(text: str) -> Style:
    """Return the style that most of the first document in `text` has."""
    root = yaml_nodes.parse(text)
    newline = "\r\n" if "\r\n" in text else "\n"
    if root is None:
        return Style(newline=newline)
    if re.match(r'\[?\s*{\s*"', text[root.start : root.end]):
        first_indent = re.search(r'\n( +)["{]', text)
        return Style(len(first_indent[1]) if first_indent else 2, newline=newline, is_json=True)
    indents: dict[str, Counter[int]] = {"mapping": Counter(), "sequence": Counter()}
    for parent in (node for node in root.walk() if node.kind == "mapping"):
        for key, value in parent.pairs:
            if value.is_block:
                indents[value.kind][entry_column(text, value) - yaml_nodes.column(text, key.start)] += 1
    mapping_indent, dash_indent = (max(counts, key=counts.__getitem__, default=2) for counts in indents.values())
    return Style(mapping_indent, dash_indent, newline)


def entry_column(text: str, node: yaml_nodes.YamlNode) -> int:
    """Return the column of the keys or dashes of a collection in block style."""
    first = node.children[0].start
    if node.kind == "mapping":
        return yaml_nodes.column(text, first)
    dash = node.start if text[node.start] == "-" else text.rfind("-", 0, first)  # an anchor may come first
    return yaml_nodes.column(text, dash)


def _quoted(value: Any) -> Any:
    """Quote the strings that are plain in YAML 1.2, but that Kubernetes, with YAML 1.1, would read as another type."""
    if isinstance(value, dict):
        return {_quoted(key): _quoted(item) for key, item in value.items()}
    if isinstance(value, list):
        return [_quoted(item) for item in value]
    if not isinstance(value, str) or _PLAIN_STRING.fullmatch(value):
        return value
    if "\n" in value:
        return LiteralScalarString(value)
    return DoubleQuotedScalarString(value) if re.fullmatch(r"[\w.:+~-]*", value) else value
