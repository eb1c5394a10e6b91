"""The chart of a load test: requests, responses, latency, pods and CPU over time."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence

import msgspec
from markupsafe import Markup

from evenkeel.base.result.loads import Load, Point, Series
from evenkeel.report import wording
from evenkeel.report.axis import Linear, bars_path, line_path, log_fraction, ticks
from evenkeel.report.page import render_fragment

PLOT_LEFT_X = 118.0
PLOT_RIGHT_X = 880.0  # edges of the plot area; the scale is on its left, the totals on its right
TOP_MARGIN = 46.0
PANEL_GAP = 26.0
HEADING_HEIGHT = 34.0  # above each service, if there are several
MIN_LATENCY_S = 0.001  # lower end of the latency scale


class Panel(msgspec.Struct):
    """One plot of the chart. Y coordinates are relative to its top edge."""

    points: Sequence[Point]
    x: Linear
    name: str
    height: float
    y_max: float
    tick_values: Sequence[float]
    results: list[str]
    logarithmic: bool = False
    shapes: list[tuple[str, str, str]] = []  # style, path, title

    def y(self, value: float) -> float:
        """Return the y coordinate of `value`."""
        share = log_fraction(value, MIN_LATENCY_S, self.y_max) if self.logarithmic else min(value / self.y_max, 1.0)
        return self.height * (1 - share)

    def scale(self) -> list[tuple[float, str]]:
        """Return the y coordinate and label of each tick."""
        format_tick: Callable[[float], str] = wording.duration if self.logarithmic else "{:g}".format
        return [(self.y(tick), format_tick(tick)) for tick in self.tick_values if 0 <= tick <= self.y_max]

    def draw(
        self, css: str, value: Callable[[Point], float | None], *, filled: bool = False, smooth: bool = False
    ) -> None:
        """Add a line or a filled area with the CSS class `css` that shows `value` for each point."""
        samples = [(point.t_s, value(point)) for point in self.points]
        spans = [(self.x.at(t), self.x.at(t + 1), None if v is None else self.y(v)) for t, v in samples]
        self.shapes.append((css, line_path(spans, base=self.height if filled else None, smooth=smooth), ""))


def draw(load: Load) -> Markup:
    """Return the chart as an SVG element; empty if nothing was recorded."""
    shown = [series for series in load.series if series.points]
    if not shown:
        return Markup()
    x = Linear(min(s.points[0].t_s for s in shown), max(s.points[-1].t_s for s in shown) + 1, PLOT_LEFT_X, PLOT_RIGHT_X)
    top = TOP_MARGIN
    heads = []
    panels = []
    for series in shown:
        if len(shown) > 1:
            heads.append((top + 10, series.name))
            top += HEADING_HEIGHT
        for build_panel in (_requests_panel, _latency_panel, _pods_panel, _cpu_panel):
            if panel := build_panel(series, x):
                panels.append((top, panel))
                top += panel.height + PANEL_GAP
    return render_fragment("_curves.svg.j2", load=load, x=x, heads=heads, panels=panels, bottom=top - PANEL_GAP)


def _requests_panel(series: Series, x: Linear) -> Panel | None:
    points = series.points
    y_max = max(max(p.intended_rps, p.ok + p.failed) for p in points)
    if not y_max:
        return None
    failed = sum(p.failed for p in points)
    total = sum(p.ok + p.failed for p in points)
    results = [f"{total:,}", "requests", f"{failed:,} failed"]
    y_max = _round_up(y_max)
    panel = Panel(points, x, "requests per second", 92.0, y_max, ticks(0, y_max, 3), results)
    panel.draw("c-ok", lambda p: p.ok, filled=True, smooth=True)
    if failed:  # stacked on the successful ones, with a minimum height
        boxes = [(x.at(p.t_s), x.at(p.t_s + 1), panel.y(p.ok + p.failed), panel.y(p.ok)) for p in points if p.failed]
        path = bars_path((left, right, min(top, bottom - 3), bottom) for left, right, top, bottom in boxes)
        panel.shapes.append(("t-failed", path, wording.count(failed, "failed request")))
    panel.draw("c-intended", lambda p: p.intended_rps)
    return panel


def _latency_panel(series: Series, x: Linear) -> Panel | None:
    points = series.points
    slowest = max((p.p99_s for p in points if p.p99_s is not None), default=None)
    if slowest is None:
        return None
    power = math.ceil(math.log10(max(slowest, 0.01)))
    tick_values = [10.0**n for n in range(-3, power + 1)]
    results = [wording.duration(max(p.p95_s for p in points if p.p95_s is not None)), "highest p95"]
    panel = Panel(points, x, "latency", 84.0, tick_values[-1], tick_values, results, logarithmic=True)
    panel.draw("c-p50", lambda p: p.p50_s, filled=True, smooth=True)
    panel.draw("c-p95", lambda p: p.p95_s, smooth=True)
    panel.draw("c-p99", lambda p: p.p99_s, smooth=True)
    if series.latency_target_s is not None:
        target = f"target {wording.duration(series.latency_target_s)}"
        panel.draw("c-target", lambda _: series.latency_target_s)
        panel.results.append(target)
    return panel


def _pods_panel(series: Series, x: Linear) -> Panel | None:
    """Return the plot of the Ready, existing and desired pods over time, or None if they were not recorded."""
    with_replicas = [p for p in series.points if p.desired_replicas is not None]
    if not with_replicas:
        return None
    y_max = max(max(p.desired_replicas or 0, p.pods or 0, p.ready or 0) for p in with_replicas) + 1.0
    ready = [p.ready for p in with_replicas if p.ready is not None]
    results = [f"{min(ready)} to {max(ready)}", "pods Ready"]
    tick_values = [t for t in ticks(0, y_max, 4) if t == round(t)]
    panel = Panel(series.points, x, "pods", 76.0, y_max, tick_values, results)
    panel.draw("c-ready", lambda p: p.ready, filled=True)
    panel.draw("c-pods", lambda p: p.pods)
    panel.draw("c-desired", lambda p: p.desired_replicas)
    return panel


def _cpu_panel(series: Series, x: Linear) -> Panel | None:
    used = max((p.cores for p in series.points if p.cores is not None), default=0.0)
    if used <= 0:
        return None
    y_max = _round_up(used * 1000)
    results = [f"{used * 1000:.0f} m", "all pods"]
    panel = Panel(series.points, x, "CPU, millicores", 56.0, y_max, ticks(0, y_max, 3), results)
    panel.draw("c-cores", lambda p: p.cores and p.cores * 1000, filled=True)
    panel.draw("c-busiest", lambda p: p.busiest_pod_cores and p.busiest_pod_cores * 1000)
    return panel


def _round_up(value: float) -> float:
    """Return a round number that is at least 2% above `value`."""
    power = 10.0 ** math.floor(math.log10(value))
    return next(power * m for m in (1, 1.5, 2, 3, 5, 7.5, 10, 20) if power * m >= value * 1.02)
