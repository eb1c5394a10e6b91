"""The reports of a conformance run: one page for a reader, and a small file for machines."""

from __future__ import annotations

from itertools import groupby

import msgspec

from evenkeel.base.result import ha_core
from evenkeel.base.result.model import Run
from evenkeel.report import conformance_wording, overwriting, page


def render(run: Run) -> dict[str, bytes]:
    """Return the content of both files by their names."""
    report = run.conformance
    assert report is not None
    html = page.render_page(
        "conformance.html.j2",
        ("colours.css", "evidence.css", "conformance.css"),
        run=run,
        report=report,
        groups=[(group, list(tests)) for group, tests in groupby(report.tests, key=lambda test: test.group)],
        clauses=[(each, [test.id for test in report.tests if each.name in test.bears_on]) for each in ha_core.CLAUSES],
        wording=conformance_wording,
    )
    for_reader, for_machines = overwriting.CONFORMANCE
    return {for_reader.name: html.encode(), for_machines.name: msgspec.json.format(msgspec.json.encode(report)) + b"\n"}
