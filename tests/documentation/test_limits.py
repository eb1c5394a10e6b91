"""The reference page lists every input limit with its default."""

from __future__ import annotations

import re
from pathlib import Path

from evenkeel.base.inputs import limits

PAGE = Path(__file__).resolve().parents[2] / "docs" / "reference" / "limits.md"


def test_every_limit_is_in_the_table_with_its_default() -> None:
    rows = re.findall(r"^\| `(EVENKEEL_\w+)` \| (\d+) \|", PAGE.read_text(), re.MULTILINE)
    defined = [value for value in vars(limits).values() if isinstance(value, limits.Limit)]
    assert {name: int(default) for name, default in rows} == {limit.variable: limit.default for limit in defined}
