"""The page about one's own cluster names every limit, with the default that it has."""

from __future__ import annotations

import re
from pathlib import Path

from evenkeel.inputs import limits

PAGE = Path(__file__).resolve().parents[2] / "docs" / "guide" / "your-cluster.md"


def test_every_limit_is_in_the_table_with_its_default() -> None:
    rows = re.findall(r"^\| `(EVENKEEL_\w+)` \| (\d+) \|", PAGE.read_text(), re.MULTILINE)
    known = [each for each in vars(limits).values() if isinstance(each, limits.Limit)]
    assert {name: int(default) for name, default in rows} == {each.variable: each.default for each in known}
