"""The documentation of run.json: its JSON Schema and docs/reference/run-json.md, both generated from the structs.

python -m evenkeel.report.reference > docs/reference/run-json.md
"""

from __future__ import annotations

import sys
from typing import Any

import msgspec

from evenkeel.base.result import model
from evenkeel.report import table

INTRODUCTION = """\
# run.json

All results of a run are in one file: `reports/runs/<id>/run.json`. Every report is made from this file alone,
so it can be rendered again at any time (`evenkeel report show RUN -o html`). It is replaced atomically during the run,
so it is never half written. A selected control that has not been evaluated yet is listed as `unknown`.

- Times are ISO 8601 in UTC, durations and latencies seconds as floats.
- `state` is `running` until the run ends. If the run's process no longer exists, the run was killed.
- Verdicts are `pass`, `fail`, `unknown`, `waived`, `advice` and `not-applicable`. What was not evaluated is never
  `pass`. `advice`: there are findings, but no scenario that must be survived depends on them.
- Readers must ignore fields that they don't know: new ones may be added to `evenkeel.run/v1`, but none is changed or
  removed.
- `history` and `samples` name files beside run.json with one record per probe. No report needs them.

This page is generated from `evenkeel/base/result/model.py`. It describes the types that most scripts read.
`evenkeel report schema` prints the JSON Schema, which describes every field of every type.
"""
DESCRIBED_TYPES = (
    *("Run", "Control", "Finding", "Verdict", "Matrix", "Row", "Cell", "Scenario", "Effect", "Basis"),
    *("PlanResult", "Weakness", "WeaknessKind"),
)
JSON_TYPE_LABELS = {"number": "float", "integer": "int", "boolean": "bool", "": "any JSON"}
PUBLISHED_NAMES = {"PlannedTest": "Subject", "RequestResult": "Target"}  # of definitions in the schema


def json_schema() -> str:
    """Return the JSON Schema (draft 2020-12) of run.json."""
    schema = {
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "title": model.SCHEMA,
        **msgspec.json.schema(model.Run),
    }
    text = msgspec.json.format(msgspec.json.encode(schema), indent=2).decode()
    for name, published in PUBLISHED_NAMES.items():
        text = text.replace(f'"{name}"', f'"{published}"').replace(f'/{name}"', f'/{published}"')
    return text + "\n"


def markdown() -> str:
    """Return the content of docs/reference/run-json.md."""
    _, components = msgspec.json.schema_components([model.Run])
    return INTRODUCTION + "".join(_section(name, components[name]) for name in DESCRIBED_TYPES)


def _section(name: str, schema: dict[str, Any]) -> str:
    heading = f"\n## {name}\n\n{schema['description']}\n\n"
    if "enum" in schema:
        return f"{heading}One of {', '.join(f'`{value}`' for value in schema['enum'])}.\n"
    rows = [_row(f"`{field}`", part) for field, part in schema["properties"].items()]
    return heading + "\n".join([*table.markdown(["field", "type", "meaning"], rows, 3), ""])


def _row(field: str, schema: dict[str, Any]) -> list[str]:
    described = next((option for option in [schema, *schema.get("anyOf", [])] if "description" in option), schema)
    meaning = described.get("description", "")
    if examples := schema.get("examples"):
        meaning += ("; " if meaning else "") + "for example " + ", ".join(f"`{example}`" for example in examples)
    return [field, _type(schema), meaning.replace("|", r"\|")]


def _type(schema: dict[str, Any]) -> str:
    if "$ref" in schema:
        name = str(schema["$ref"]).rsplit("/", 1)[1]
        return f"[{name}](#{name.lower()})" if name in DESCRIBED_TYPES else name
    if "anyOf" in schema:
        return " or ".join(_type(option) for option in schema["anyOf"])
    if "enum" in schema:
        return " or ".join(f"`{value}`" for value in schema["enum"])
    if schema.get("type") == "array":
        return f"list of {_type(schema.get('items') or {})}"
    kind: str = schema.get("type", "")
    return JSON_TYPE_LABELS.get(kind, kind)


if __name__ == "__main__":
    sys.stdout.write(markdown())
