"""The documentation of `evenkeel.yaml`: its JSON Schema and its reference page, both generated from `Profile`.

python -m evenkeel.base.profile.reference docs/reference
"""

from __future__ import annotations

import ast
import inspect
import json
import sys
from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path
from typing import Any

import msgspec

from evenkeel.base.profile.fields import Profile
from evenkeel.base.profile.section import Section
from evenkeel.base.timing import durations

SCHEMA_FILE = "evenkeel.schema.json"
PAGE_FILE = "policy-keys.md"
_INTRODUCTION = f"""\
# Keys of evenkeel.yaml

[Declare what matters](../how-to/policy.md) introduces the file. This page and the [JSON Schema]({SCHEMA_FILE}) are
generated. The defaults are those before a [built-in profile](profiles.md) is applied.
"""
_TYPE_LABELS = {"number": "number", "integer": "int", "boolean": "bool"}


def json_schema() -> dict[str, Any]:
    """Return the JSON Schema (draft 2020-12) of `evenkeel.yaml`. Its definitions are in the order of first use."""
    schemas = msgspec.json.schema_components([Profile])[1]
    sections = {section.__name__: section for section in _subclasses(Section)}
    definitions: dict[str, Any] = {}
    pending = [Profile.__name__]
    for name in pending:
        definitions[name] = _documented(schemas[name], sections[name]) if name in sections else schemas[name]
        pending += [
            referenced for referenced in dict.fromkeys(_references(definitions[name])) if referenced not in pending
        ]
    root = definitions.pop(Profile.__name__) | {"title": "evenkeel.yaml"}
    return {"$schema": "https://json-schema.org/draft/2020-12/schema", **root, "$defs": definitions}


def markdown() -> str:
    """Return the content of the reference page."""
    schema = json_schema()
    sections = (f"\n## {name}\n{_table(section)}" for name, section in schema["$defs"].items())
    return _INTRODUCTION + _table(schema) + "".join(sections)


def files() -> dict[str, str]:
    """Return the text of the generated files, by name."""
    return {SCHEMA_FILE: json.dumps(json_schema(), indent=2) + "\n", PAGE_FILE: markdown()}


def _subclasses(parent: type[Section]) -> Iterator[type[Section]]:
    for child in parent.__subclasses__():
        if child.__module__.startswith(f"{__package__}."):
            yield child
            yield from _subclasses(child)


def _documented(schema: dict[str, Any], section: type[Section]) -> dict[str, Any]:
    """Return a section's schema without its derived fields, and with the docstrings added as descriptions."""
    docstrings = dict(pair for base in reversed(section.__mro__) if issubclass(base, Section) for pair in _docs(base))
    properties = {
        name: _with_durations(name, _without_nested_default(field))
        | ({"description": docstrings[name]} if name in docstrings else {})
        for name, field in schema["properties"].items()
        if name not in section.DERIVED
    }
    return schema | {"description": " ".join(inspect.cleandoc(section.__doc__ or "").split()), "properties": properties}


def _with_durations(name: str, field: dict[str, Any]) -> dict[str, Any]:
    """Return the schema of a field, with a duration as an alternative wherever `numbers` reads one as seconds."""
    if name == "budgets" and "additionalProperties" in field:
        return field | {"additionalProperties": _with_durations(name, field["additionalProperties"])}
    if name != "budgets" and not name.endswith("_s"):
        return field
    default = {"default": field["default"]} if "default" in field else {}
    options = field.get("anyOf") or [{key: value for key, value in field.items() if key != "default"}]
    return {"anyOf": [*options, {"type": "string", "pattern": durations.PATTERN}], **default}


def _without_nested_default(field: dict[str, Any]) -> dict[str, Any]:
    return {"$ref": field["$ref"]} if "$ref" in field else field


def _docs(section: type) -> Iterator[tuple[str, str]]:
    """Yield each field that a docstring follows. Python does not keep these, so they are read from the source."""
    (definition,) = ast.parse(inspect.getsource(section)).body
    assert isinstance(definition, ast.ClassDef)
    for pair in pairwise(definition.body):
        match pair:
            case ast.AnnAssign(target=ast.Name(id=name)), ast.Expr(value=ast.Constant(value=str(text))):
                yield name, " ".join(text.split())


def _references(node: Any) -> Iterator[str]:
    if isinstance(node, dict):
        yield from [node["$ref"].rpartition("/")[2]] if "$ref" in node else _references(list(node.values()))
    elif isinstance(node, list):
        for child in node:
            yield from _references(child)


def _table(section: dict[str, Any]) -> str:
    lines = ["", section["description"], "", "| Key | Type | Default | Meaning |", "| --- | --- | --- | --- |"]
    for name, field in section["properties"].items():
        default = "" if field.get("default") in (None, "", [], (), {}) else f"`{json.dumps(field['default'])}`"
        cells = (f"`{name}`", _type(field), "required" if name in section["required"] else default)
        lines.append(f"| {' | '.join(cells)} | {field.get('description', '')} |")
    return "\n".join(lines) + "\n"


def _type(field: dict[str, Any]) -> str:
    if "$ref" in field:
        name = next(_references(field))
        return f"[{name}](#{name.lower()})"
    if "anyOf" in field:
        return " or ".join(_type(option) for option in field["anyOf"] if option.get("type") != "null")
    if "enum" in field:
        return ", ".join(f"`{value}`" for value in field["enum"])
    if field["type"] == "array":
        return f"list of {_type(field['items'])}"
    if field["type"] == "object":
        return f"map to {_type(field['additionalProperties'])}"
    return str(field.get("format") or _TYPE_LABELS.get(field["type"], field["type"]))


if __name__ == "__main__":
    for file_name, text in files().items():
        Path(sys.argv[1], file_name).write_text(text, encoding="utf-8")
