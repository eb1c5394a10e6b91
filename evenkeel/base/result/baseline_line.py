"""The line that accepts a weakness in the baseline. Reports show it, and they may not import the profile."""

from __future__ import annotations

from datetime import date

import yaml

from evenkeel.base.result.plan import Weakness

DEBT_DAYS = 90
"""How long a new entry of the baseline is valid."""


def baseline_line(weakness: Weakness, expires: date) -> str:
    """Return the line to add below `findings:` in the baseline, indented like those that `evenkeel init` writes."""
    entry = {"control": weakness.kind.value, "object": weakness.workload, "field": weakness.dependency}
    values = {key: value for key, value in entry.items() if value or key != "field"} | {"expires": expires}
    return f"  - {yaml.safe_dump(values, default_flow_style=True, sort_keys=False, width=float('inf')).strip()}"
