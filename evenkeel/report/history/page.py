"""Renders a cluster's history as one self-contained HTML page without scripts."""

from __future__ import annotations

from itertools import pairwise
from statistics import median

from evenkeel.base.confidentiality.own_files import Signature
from evenkeel.report import page
from evenkeel.report.history import wording
from evenkeel.report.history.series import History
from evenkeel.report.trends import Trend

MAX_ROWS = 100  # per list
SIGNATURE = Signature(rb"\A<!doctype html>\n(<.*>\n){4,8}<title>History of [^<]*</title>\n<style>/\* The colours of ")


def render(history: History) -> str:
    """Return the page. The output is deterministic."""
    services, scenarios = history.matrix()
    return page.render_page(
        "history.html.j2",
        ("colours.css", "history.css"),
        history=history,
        services=services,
        scenarios=scenarios,
        wording=wording,
        median_segments=median_segments,
        max_rows=MAX_ROWS,
    )


def median_segments(trend: Trend) -> list[tuple[int, int, float]]:
    """Return (first run, last run, median seconds) for the runs before and after the trend's shift."""
    boundaries = [0, *([trend.shift.first_run_index] if trend.shift is not None else []), len(trend.history)]
    segments = []
    for first, end in pairwise(boundaries):
        seconds = [point.seconds for point in trend.history[first:end] if point and point.seconds is not None]
        if seconds:
            segments.append((first, end - 1, median(seconds)))
    return segments
