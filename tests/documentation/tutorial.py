"""Reads the steps of a tutorial: the files that the reader saves, and the commands in its `sh` blocks."""

from __future__ import annotations

import re
from dataclasses import dataclass
from pathlib import Path

PAGES = Path(__file__).parents[2] / "docs" / "tutorial"
_STEP = re.compile(r"(?:[Ss]ave this as `(?P<name>\S+)`:\n\n```\w+|```sh)\n(?P<text>.+?)```", re.DOTALL)


@dataclass(frozen=True)
class File:
    name: str
    text: str

    def save(self, directory: Path) -> None:
        path = directory / self.name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(self.text)


@dataclass(frozen=True)
class Command:
    line: str
    outcome: str  # the comment after the command, such as "3 passed"


def steps(page: str) -> list[File | Command]:
    """Return the steps of a page, in the order in which the reader takes them."""
    found: list[File | Command] = []
    for block in _STEP.finditer((PAGES / page).read_text()):
        if block["name"]:
            found.append(File(block["name"], block["text"]))
            continue
        for line in block["text"].splitlines():
            command, _, outcome = line.partition("  # ")
            found.append(Command(command, outcome))
    return found


def files(page: str) -> dict[str, str]:
    """Return the first version of each file that the reader saves, by the file's name."""
    first_versions: dict[str, str] = {}
    for step in steps(page):
        if isinstance(step, File):
            first_versions.setdefault(step.name, step.text)
    return first_versions
