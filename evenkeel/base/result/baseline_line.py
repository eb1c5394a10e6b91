"""Formats the line that a user adds to the baseline to accept a weakness.

This module is not in `evenkeel.base.profile`, because reports show the line and must not import that package.
"""

from __future__ import annotations

from datetime import date
from math import ceil, inf

import yaml

from evenkeel.base.result.cell_comparison import DEFAULT_TOLERANCE
from evenkeel.base.result.plan import Weakness

DEBT_DAYS = 90
"""How long a new entry of the baseline is valid."""
OUTAGE_JITTER_S = 10.0
"""By how much the same outage varies between measurements: one default period of a probe."""


def baseline_line(weakness: Weakness, expires: date, environment: str = "") -> str:
    """Return the line to add below `findings:` in the baseline, indented like those that `evenkeel init` writes."""
    optional = {
        "field": weakness.dependency,
        "max_outage_s": {
            name: inf if seconds is None else ceil(DEFAULT_TOLERANCE * seconds + OUTAGE_JITTER_S)
            for name, seconds in weakness.outages.items()
        },
        "environment": environment,
    }
    given = {key: value for key, value in optional.items() if value}
    line = {"control": weakness.kind.value, "object": weakness.workload, **given, "expires": expires}
    return f"  - {yaml.safe_dump(line, default_flow_style=True, sort_keys=False, width=inf).strip()}"
