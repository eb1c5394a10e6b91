"""Renders the chart's values as a Markdown table, from values.schema.json and values.yaml.

Run `python deploy/helm/table.py` to update the table in deploy/helm/evenkeel/README.md.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

CHART = Path(__file__).parent / "evenkeel"
README = CHART / "README.md"
TABLE_HEADER = "| value | default | meaning |\n| --- | --- | --- |\n"


def rows(schema: dict[str, Any], values: dict[str, Any], prefix: str = "") -> Iterator[str]:
    """Yield a table row for each value that has a description."""
    for name, definition in schema["properties"].items():
        if "properties" in definition:
            yield from rows(definition, values[name], f"{prefix}{name}.")
        elif "description" in definition:
            default = json.dumps(values[name], ensure_ascii=False) if values[name] not in ("", [], {}) else ""
            default_cell = f"`{default}`" if default else ""
            yield f"| `{prefix}{name}` | {default_cell} | {definition['description']} |\n"


def table() -> str:
    """Return the whole table, with its header."""
    schema = json.loads((CHART / "values.schema.json").read_text())
    return TABLE_HEADER + "".join(rows(schema, yaml.safe_load((CHART / "values.yaml").read_text())))


def updated_readme() -> str:
    """Return the text of README.md with an up-to-date table."""
    before, _, rest = README.read_text().partition(TABLE_HEADER)
    return before + table() + "\n" + rest.partition("\n\n")[2]


if __name__ == "__main__":
    README.write_text(updated_readme())
