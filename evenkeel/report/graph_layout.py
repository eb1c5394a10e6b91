"""Places a directed graph in columns, so that edges run from left to right and pass between the boxes.

Source: Sugiyama, Tagawa and Toda, "Methods for Visual Understanding of Hierarchical System Structures" (1981).
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field
from itertools import pairwise
from statistics import fmean
from typing import NamedTuple

BOX_WIDTH = 184  # all lengths are CSS pixels
BOX_HEIGHT = 50
COLUMN_GAP = 52
ROW_GAP = 10
LANE_HEIGHT = 8  # for an edge that passes through a column
COMPONENT_GAP = 22
MIN_GRID_COLUMNS = 5  # for the boxes without edges
ORDERING_SWEEPS = 4


class Link(NamedTuple):
    """A directed edge. Links with the same `target` and `style` share their lanes."""

    source: str
    target: str
    style: str


class _Slot(NamedTuple):
    """A place in a column: the box `name`, or with a `style` a lane that leads to it."""

    column: int
    name: str
    style: str = ""

    @property
    def height(self) -> int:
        return LANE_HEIGHT if self.style else BOX_HEIGHT + ROW_GAP


@dataclass
class Layout:
    """The top left corner of each box, the SVG path of each link, and the size of the drawing.

    A path begins at the link's target, so that the dashes of links that share a lane coincide and do not look solid.
    """

    corners: dict[str, tuple[int, int]] = field(default_factory=dict)
    paths: dict[Link, str] = field(default_factory=dict)
    width: int = 0
    height: int = 0


def lay_out(names: Sequence[str], links: Sequence[Link]) -> Layout:
    """Place the connected components one below the other, followed by a grid of the boxes without edges.

    Links must join two different `names`. Cycles are allowed; a link that closes one runs from right to left.
    """
    layout = Layout()
    for component in _components(names, links):
        _add_component(layout, component, [link for link in links if link.source in component])
    columns = max(MIN_GRID_COLUMNS, layout.width // (BOX_WIDTH + ROW_GAP))
    top = layout.height
    for number, name in enumerate([name for name in names if name not in layout.corners]):
        row, column = divmod(number, columns)
        _add_box(layout, name, column * (BOX_WIDTH + ROW_GAP), top + row * (BOX_HEIGHT + ROW_GAP))
    return layout


def _add_box(layout: Layout, name: str, x: int, y: int) -> None:
    layout.corners[name] = x, y
    layout.width = max(layout.width, x + BOX_WIDTH)
    layout.height = max(layout.height, y + BOX_HEIGHT)


def _components(names: Sequence[str], links: Sequence[Link]) -> list[list[str]]:
    """Return the connected components of at least two boxes, in the order of `names`."""
    component_of = {name: number for number, name in enumerate(names)}
    for link in links:
        kept, merged = sorted((component_of[link.source], component_of[link.target]))
        component_of = {name: kept if number == merged else number for name, number in component_of.items()}
    members = defaultdict(list)
    for name in names:
        members[component_of[name]].append(name)
    return [component for component in members.values() if len(component) > 1]


def _add_component(layout: Layout, names: Sequence[str], links: Sequence[Link]) -> None:
    """Add the boxes and paths of one connected component below what `layout` already has.

    A slot is a box or, if it has a `style`, a lane in which a link crosses a column. The slots of each column are
    spread evenly over the height of the tallest column.
    """
    column_of = _assign_columns(names, links)
    routes = {link: _route(link, column_of) for link in links}
    columns = _order_columns([_Slot(column_of[name], name) for name in names], list(routes.values()))
    height = max(sum(slot.height for slot in column) for column in columns)
    top = layout.height
    middle_of = {}
    for column in columns:
        spacing = (height - sum(slot.height for slot in column)) / len(column)
        y = float(top)
        for slot in column:
            middle_of[slot] = round(y + (slot.height + spacing) / 2)
            y += slot.height + spacing
            if not slot.style:
                _add_box(layout, slot.name, _left(slot), middle_of[slot] - BOX_HEIGHT // 2)
    layout.paths |= {link: _path(route[::-1], middle_of) for link, route in routes.items()}
    layout.height = top + height + COMPONENT_GAP


def _assign_columns(names: Sequence[str], links: Sequence[Link]) -> dict[str, int]:
    """Return the length of the longest path to each box, with the links that close cycles reversed."""
    targets = {name: [link.target for link in links if link.source == name] for name in names}
    visited: set[str] = set()
    finished: list[str] = []

    def visit(name: str) -> None:
        if name not in visited:
            visited.add(name)
            for target in targets[name]:
                visit(target)
            finished.append(name)

    for name in names:
        visit(name)
    # Reversing the order in which a depth-first search finishes sorts the boxes topologically, apart from cycles.
    position = {name: number for number, name in enumerate(reversed(finished))}
    pairs = [sorted((link.source, link.target), key=position.__getitem__) for link in links]
    column_of = dict.fromkeys(names, 0)
    for left, right in sorted(pairs, key=lambda pair: position[pair[0]]):
        column_of[right] = max(column_of[right], column_of[left] + 1)
    return column_of


def _route(link: Link, column_of: dict[str, int]) -> list[_Slot]:
    """Return the slots that a link passes: its source, a lane in each column in between, and its target."""
    first = column_of[link.source]
    last = column_of[link.target]
    step = 1 if last > first else -1
    lanes = [_Slot(column, link.target, link.style) for column in range(first + step, last, step)]
    return [_Slot(first, link.source), *lanes, _Slot(last, link.target)]


def _order_columns(boxes: Sequence[_Slot], routes: Sequence[Sequence[_Slot]]) -> list[list[_Slot]]:
    """Return the slots of each column, sorted by the mean position of their neighbours to avoid crossings."""
    neighbours = defaultdict(list)
    for route in routes:
        for first, second in pairwise(route):
            neighbours[first].append(second)
            neighbours[second].append(first)
    columns: list[list[_Slot]] = [[] for _ in range(max(box.column for box in boxes) + 1)]
    for slot in dict.fromkeys([*boxes, *neighbours]):
        columns[slot.column].append(slot)
    for _ in range(ORDERING_SWEEPS):
        for fixed, free in (*pairwise(reversed(columns)), *pairwise(columns)):
            _sort_by_neighbours(free, fixed, neighbours)
    return columns


def _sort_by_neighbours(free: list[_Slot], fixed: Sequence[_Slot], neighbours: dict[_Slot, list[_Slot]]) -> None:
    """Sort the column `free` by the mean position of each slot's neighbours in the column `fixed`.

    Positions run from 0 to 1, so that columns of different lengths compare. A slot without neighbours keeps its own.
    """
    position = {slot: (number + 0.5) / len(fixed) for number, slot in enumerate(fixed)}
    wanted = {}
    for number, slot in enumerate(free):
        positions = [position[neighbour] for neighbour in neighbours[slot] if neighbour in position]
        wanted[slot] = fmean(positions) if positions else (number + 0.5) / len(free)
    free.sort(key=wanted.__getitem__)


def _left(slot: _Slot) -> int:
    return slot.column * (BOX_WIDTH + COLUMN_GAP)


def _path(route: Sequence[_Slot], middle_of: dict[_Slot, int]) -> str:
    """Return an SVG path that curves through the gaps between the columns and runs straight through the lanes."""
    rightwards = route[-1].column > route[0].column
    entry, departure = (0, BOX_WIDTH) if rightwards else (BOX_WIDTH, 0)
    offset = LANE_HEIGHT // 2 if rightwards else 0  # keeps the two edges of a mutual dependency apart
    commands = [f"M{_left(route[0]) + departure} {middle_of[route[0]] + offset}"]
    for start, end in pairwise(route):
        start_y = middle_of[start] + offset
        end_y = middle_of[end] + offset
        end_x = _left(end) + entry
        bend_x = (_left(start) + departure + end_x) // 2
        commands.append(f"C{bend_x} {start_y} {bend_x} {end_y} {end_x} {end_y}")
        if end.style:
            commands.append(f"H{_left(end) + departure}")
    return "".join(commands)
