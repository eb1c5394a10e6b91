"""The chart of a fault: each target's probes in 250 ms buckets, the fault period and the recovery steps."""

from __future__ import annotations

import re

import msgspec
from markupsafe import Markup

from evenkeel.base.result.model import Experiment, RequestResult, Run
from evenkeel.report import wording
from evenkeel.report.axis import Linear, bars_path, line_path, log_fraction
from evenkeel.report.page import concatenate_assets, render_fragment

PLOT_LEFT_X = 150.0
PLOT_RIGHT_X = 862.0  # edges of the plot area; counts are on its left, results on its right
LANE_HEIGHT = 34.0
MIN_LATENCY_S = 0.001  # the ends of the latency scale
MAX_LATENCY_S = 10.0
BUCKET_S = 0.25
MAX_TIME_MARGIN_S = 5.0  # the most that is shown before the injection and after the last event


class Event(msgspec.Struct, frozen=True, kw_only=True):
    """An event of an experiment. `t_s` is in seconds since the injection."""

    t_s: float
    kind: str  # injected or began, proven, detected, acted, recovered, healed, healthy
    what: str


def events(experiment: Experiment) -> list[Event]:
    """Return the experiment's events in chronological order. The chart numbers them in this order, from 1."""
    e = experiment
    milestones = [
        ("injected" if e.observed is None else "began", e.injected, e.title or e.name),
        ("proven", e.proven, e.proof.what),
        ("ended", None if e.observed is None else e.finished, ""),
        ("healed", e.healed, "the fault was rolled back"),
        ("healthy", e.healthy, "the cluster is healthy again"),
    ]
    timeline = [
        Event(t_s=offset_s, kind=kind, what=what)
        for kind, at, what in milestones
        if (offset_s := wording.elapsed(e.injected, at)) is not None
    ]
    timeline += [Event(t_s=p.since_injection_s, kind=p.kind, what=p.what) for p in e.phases]
    return sorted(timeline, key=lambda event: event.t_s)


def draw(experiment: Experiment) -> Markup:
    """Return the chart as an SVG element; empty if nothing was injected or probed."""
    lanes = [request for request in experiment.targets if request.timeline]
    if experiment.injected is None or not lanes:
        return Markup()
    timeline_events = events(experiment)
    first = max(min(request.timeline[0].t_s for request in lanes), -MAX_TIME_MARGIN_S)
    last = min(
        max(request.timeline[-1].t_s for request in lanes) + BUCKET_S, timeline_events[-1].t_s + MAX_TIME_MARGIN_S
    )
    x = Linear(first, max(last, first + 1.0), PLOT_LEFT_X, PLOT_RIGHT_X)
    drawn = [(request, _latency_path(request, x), _failures_path(request, x)) for request in lanes]
    return render_fragment("_timeline.svg.j2", e=experiment, lanes=drawn, events=timeline_events, x=x)


def _latency_path(request: RequestResult, x: Linear) -> str:
    """Return an SVG area with the slowest successful probe of each bucket, and gaps where none succeeded."""
    return line_path(
        (
            (
                x.at(b.t_s),
                x.at(b.t_s + BUCKET_S),
                round(LANE_HEIGHT - 2 - (LANE_HEIGHT - 5) * log_fraction(slowest, MIN_LATENCY_S, MAX_LATENCY_S)),
            )
            for b in request.timeline
            if b.ok and (slowest := b.max_latency_s) is not None and x.first <= b.t_s < x.last
        ),
        base=LANE_HEIGHT,
    )


def _failures_path(request: RequestResult, x: Linear) -> str:
    """Return an SVG path with a bar for each bucket, as high as its share of failed probes."""
    return bars_path(
        (
            x.at(b.t_s),
            x.at(b.t_s + BUCKET_S),
            LANE_HEIGHT - (LANE_HEIGHT - 2) * b.failed / (b.ok + b.failed),
            LANE_HEIGHT,
        )
        for b in request.timeline
        if b.failed and x.first <= b.t_s < x.last
    )


def render(run: Run) -> dict[str, bytes]:
    """Return a standalone SVG file for each injected fault, by file name, for documents and attachments.

    The files follow the viewer's light or dark colour scheme.
    """
    style = concatenate_assets(("colours.css", "timeline.css"))
    files = {}
    for number, experiment in enumerate(run.experiments, start=1):
        if chart := draw(experiment):
            name = re.sub(r"[^A-Za-z0-9]+", "-", f"{experiment.fault} {experiment.name}").strip("-").lower()
            document = render_fragment(
                "fault.svg.j2", e=experiment, run=run, picture=chart, events=events(experiment), style=style
            )
            files[f"{number:02}-{name[:60]}.svg"] = document.encode()
    return files
