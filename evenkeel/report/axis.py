"""Axes and SVG path helpers for the charts."""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from typing import Any

import msgspec

Span = tuple[float, float, float | None]
"""A horizontal segment as (left, right, height). The height is None where it is unknown."""


class Linear(msgspec.Struct, frozen=True):
    """A linear scale from the values `first`…`last` to the coordinates `left`…`right`."""

    first: float
    last: float
    left: float
    right: float

    def at(self, value: float) -> float:
        """Return the coordinate of `value`, clamped to the scale."""
        share = (value - self.first) / ((self.last - self.first) or 1.0)
        return self.left + min(max(share, 0.0), 1.0) * (self.right - self.left)


def log_fraction(value: float, lowest: float, highest: float) -> float:
    """Return the position of `value` on a logarithmic scale, from 0 at `lowest` to 1 at `highest`, clamped."""
    if value <= lowest:
        return 0.0
    return min(math.log(value / lowest) / math.log(highest / lowest), 1.0)


def ticks(first: float, last: float, max_steps: int) -> list[float]:
    """Return round numbers from `first` to `last`, at most `max_steps` steps of 1, 2 or 5 times a power of ten."""
    span = last - first
    if span <= 0 or max_steps < 1:
        return []
    power = 10.0 ** math.floor(math.log10(span / max_steps))
    step = next(power * m for m in (1, 2, 5, 10, 20) if span / (power * m) <= max_steps)
    return [n * step for n in range(math.ceil(first / step - 1e-9), math.floor(last / step + 1e-9) + 1)]


def spread_labels(preferred: Sequence[float], gap: float, left: float, right: float) -> list[float]:
    """Return label positions near the ascending `preferred` ones, at least `gap` apart, within `left`…`right`.

    If the labels do not fit, they overlap evenly.
    """
    if len(preferred) > 1:
        gap = min(gap, (right - left) / (len(preferred) - 1))
    positions: list[float] = []
    for position in preferred:
        positions.append(max(position, positions[-1] + gap if positions else left))
    for k in reversed(range(len(positions))):
        positions[k] = min(positions[k], right)
        right = positions[k] - gap
    return positions


def position_markers(events: Sequence[Any], x: Linear) -> Iterable[tuple[float, Any]]:
    """Pair each event with the x coordinate of its numbered marker."""
    return zip(spread_labels([x.at(event.t_s) for event in events], 21, x.left, x.right), events, strict=True)


def format_coord(value: float) -> str:
    """Format a coordinate with at most one decimal."""
    return f"{value:.1f}".removesuffix(".0")


def line_path(spans: Iterable[Span], *, base: float | None = None, smooth: bool = False) -> str:
    """Return an SVG path along `spans`, stepped or `smooth`, with gaps where the height is unknown.

    With `base`, the path is an area that is closed at that y coordinate.
    """
    segments: list[list[tuple[float, float, float]]] = []
    end = -math.inf
    for left, right, y in spans:
        if y is not None:
            if left - end > 1:
                segments.append([])
            segments[-1].append((left, right, y))
            end = right
    commands = []
    for segment in segments:
        left, _, height = segment[0]
        commands.append(
            f"M{format_coord(left)} {format_coord(height)}"
            if base is None
            else f"M{format_coord(left)} {format_coord(base)}V{format_coord(height)}"
        )
        for left, right, y in segment:
            if smooth:
                commands.append(f"L{format_coord((left + right) / 2)} {format_coord(y)}")
            elif format_coord(y) != format_coord(height):
                commands.append(f"H{format_coord(left)}V{format_coord(y)}")
                height = y
        commands.append(f"H{format_coord(segment[-1][1])}" + ("" if base is None else f"V{format_coord(base)}Z"))
    return "".join(commands)


def bars_path(boxes: Iterable[tuple[float, float, float, float]]) -> str:
    """Return an SVG path of rectangles given as (left, right, top, bottom). Each is at least 2 units wide."""
    return "".join(
        f"M{format_coord(left)} {format_coord(bottom)}V{format_coord(top)}"
        f"H{format_coord(max(right, left + 2))}V{format_coord(bottom)}Z"
        for left, right, top, bottom in boxes
    )
