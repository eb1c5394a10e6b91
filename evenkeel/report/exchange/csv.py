"""A CSV table with one row for each matrix cell, fault, recovery time, control, finding and service."""

from __future__ import annotations

import csv
from io import StringIO

from evenkeel.base.result.model import Run
from evenkeel.report import points, wording

HEADER = ("run", "started", "cluster", "kind", "name", "part", "verdict", "seconds", "what", "owner")


def render(run: Run) -> str:
    """Return the run as CSV (RFC 4180)."""
    out = StringIO()
    writer = csv.writer(out)
    writer.writerow(HEADER)
    owners = points.owners(run)
    for point in points.extract(run):
        subject = point.subject
        texts = (
            run.id,
            run.started,
            run.cluster.label,
            subject.kind.value,
            subject.name,
            subject.part,
            point.verdict.value,
        )
        seconds = "" if point.seconds is None else f"{point.seconds:.6g}"
        writer.writerow(
            [*map(escape_cell, texts), seconds, escape_cell(point.title), escape_cell(owners.get(subject, ""))]
        )
    for service in run.services:
        texts = (run.id, run.started, run.cluster.label, "service", service.name, service.evidence, service.verdict)
        writer.writerow([*map(escape_cell, texts), "", escape_cell(service.detail), ""])
    return out.getvalue()


def escape_cell(text: str) -> str:
    """Return `text` on one line, quoted so that a spreadsheet does not interpret it as a formula."""
    line = wording.one_line(text)
    return f"'{line}" if line.startswith(("=", "+", "-", "@")) else line
