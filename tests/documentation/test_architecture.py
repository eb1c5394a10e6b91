"""The two walkthroughs of the architecture page stay short, and name files and symbols that exist."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
MAX_STEPS = 12
STEP = re.compile(r"^\d+\. `([^`]+)`,\s+`([^`]+)`", re.MULTILINE)


def walkthroughs() -> dict[str, list[tuple[str, str]]]:
    """Return the steps of each walkthrough by its heading, as pairs of a file and a symbol."""
    text = (ROOT / "docs" / "explanation" / "architecture.md").read_text()
    sections = {section.partition("\n")[0]: section for section in text.split("\n## ")}
    return {title: steps for title, section in sections.items() if (steps := STEP.findall(section))}


def test_there_are_two_walkthroughs() -> None:
    assert len(walkthroughs()) == 2


@pytest.mark.parametrize("title", walkthroughs())
def test_a_walkthrough_is_short_and_its_symbols_exist(title: str) -> None:
    steps = walkthroughs()[title]
    assert 8 <= len(steps) <= MAX_STEPS
    for file, symbol in steps:
        assert re.search(rf"\b{re.escape(symbol)}\b", (ROOT / file).read_text()), f"{file} has no {symbol}"
