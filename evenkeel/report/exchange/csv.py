"""A table for spreadsheets: a row for each loss, fault, recovery, control and finding."""

from __future__ import annotations

import csv
from io import StringIO

from evenkeel.report import points, wording
from evenkeel.result.model import Run

HEAD = ("run", "started", "cluster", "kind", "name", "part", "verdict", "seconds", "what", "owner")


def render(run: Run) -> str:
    """As RFC 4180 has it, in UTF-8."""
    out = StringIO()
    writer = csv.writer(out)
    writer.writerow(HEAD)
    owners = points.owners(run)
    for point in points.of(run):
        thing = point.thing
        texts = (run.id, run.started, run.cluster.label, thing.kind.value, thing.name, thing.part, point.verdict.value)
        seconds = "" if point.seconds is None else f"{point.seconds:.6g}"
        writer.writerow([*map(cell, texts), seconds, cell(point.title), cell(owners.get(thing, ""))])
    return out.getvalue()


def cell(text: str) -> str:
    """A text that no spreadsheet takes for a formula, whatever an object is called."""
    said = wording.one_line(text)
    return f"'{said}" if said.startswith(("=", "+", "-", "@")) else said
