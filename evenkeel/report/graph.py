"""The dependency graph of the HTML report: which services and edges are drawn, and each scenario's blast radius."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from evenkeel.base.result.matrix import Cell, Dependency, Effect, Matrix, Row, Scenario, Strength
from evenkeel.base.result.measurement import estimate_for_target
from evenkeel.report import matrix
from evenkeel.report.graph_layout import Layout, Link, lay_out

MAX_SERVICES = 120  # drawn without a filter
MAX_EDGES = 400
MAX_FILTERABLE_SERVICES = 2000  # in the page, for the filter to draw
MAX_FILTERABLE_EDGES = 8000
MAX_PROBES = 30  # nodes or zones per scenario
MAX_SHARED_EDGES = 6  # a shared service such as DNS gets a count instead of more edges than this
MAX_LABEL_LENGTH = 21  # characters

Appearance = tuple[str, str]
"""The CSS classes and the text of a box."""


@dataclass(frozen=True)
class Box:
    """A service. `impacts` is JSON: by scenario, its appearance for the `worst` case, each target and the `others`."""

    name: str
    label: str
    note: str
    entry_point: bool
    impacts: str


@dataclass(frozen=True)
class Edge:
    """A dependency, with the indexes of its two boxes. `path` is empty if it is listed but not drawn."""

    source: int
    target: int
    dependency: Dependency
    path: str
    to_hub: bool


@dataclass(frozen=True)
class Graph:
    """Everything that the template draws. `targets` has the nodes or zones that can be chosen for each scenario."""

    boxes: Sequence[Box]
    edges: Sequence[Edge]
    layout: Layout
    targets: Mapping[Scenario, Sequence[str]]
    initial_scenario: Scenario | None
    omitted_services: int
    omitted_edges: int


def build(failure_matrix: Matrix | None) -> Graph | None:
    """Return the graph, or None if no service has a dependency.

    The size is bounded in two steps. The page lists as many services and dependencies as its filter can handle, and
    only the first of those are drawn without a filter. A hub is a shared service, such as DNS, that so many others need
    that its box shows their number instead of their edges.
    """
    rows = matrix.worst_first(failure_matrix.rows if failure_matrix is not None else [])
    dependencies = [(row.name, needed) for row in rows for needed in row.depends_on if needed.service != row.name]
    if not dependencies:
        return None
    by_name = {row.name: row for row in rows}
    index_of = {name: index for index, name in enumerate(_select_services(by_name))}
    dependents = Counter(needed.service for _, needed in dependencies)
    hubs = {row.name for row in rows if row.shared and dependents[row.name] > MAX_SHARED_EDGES}
    between_listed = [
        (name, needed) for name, needed in dependencies if name in index_of and needed.service in index_of
    ]
    between_listed.sort(key=lambda pair: (pair[1].service in hubs, pair[1].strength is Strength.SOFT))
    listed_dependencies = between_listed[:MAX_FILTERABLE_EDGES]
    links = [Link(name, needed.service, needed.strength) for name, needed in listed_dependencies]
    drawn_names = list(index_of)[:MAX_SERVICES]
    between_drawn = [link for link in links if max(index_of[link.source], index_of[link.target]) < MAX_SERVICES]
    drawn_links = between_drawn[:MAX_EDGES]
    layout = lay_out(drawn_names, [link for link in drawn_links if link.target not in hubs])
    listed_rows = [by_name[name] for name in index_of if name in by_name]
    targets = {scenario: _harmful_targets(listed_rows, scenario) for scenario in matrix.columns(listed_rows)}
    failures = Counter(cell.scenario for row in listed_rows for cell in row.cells if cell.fails and cell.is_outage)
    return Graph(
        boxes=[_box(name, by_name.get(name), dependents[name] if name in hubs else 0, targets) for name in index_of],
        edges=[
            Edge(index_of[link.source], index_of[link.target], needed, layout.paths.get(link, ""), link.target in hubs)
            for link, (_, needed) in zip(links, listed_dependencies, strict=True)
        ],
        layout=layout,
        targets=targets,
        initial_scenario=max(targets, key=lambda scenario: failures[scenario], default=None),
        omitted_services=len(by_name.keys() - set(drawn_names)),
        omitted_edges=len(dependencies) - len(drawn_links),
    )


def _select_services(by_name: Mapping[str, Row]) -> list[str]:
    """Return the names of the services that the page lists, the most important first.

    Shared services come first, then those that have or are a dependency. Among equals, failing services and then entry
    points are preferred. Each service is followed by all that it needs, directly or indirectly.
    """
    needed = {dependency.service for row in by_name.values() for dependency in row.depends_on}

    def priority(row: Row) -> tuple[bool, bool, bool, bool]:
        fails = bool(row.down_reason) or any(cell.fails for cell in row.cells)
        return not row.shared, not (row.depends_on or row.name in needed), not fails, not row.entry_point

    selected: dict[str, None] = {}
    pending = [row.name for row in sorted(by_name.values(), key=priority)][::-1]  # a stack
    while pending and len(selected) < MAX_FILTERABLE_SERVICES:
        name = pending.pop()
        if name not in selected:
            selected[name] = None
            pending += [dependency.service for dependency in by_name[name].depends_on] if name in by_name else []
    return list(selected)


def _harmful_targets(rows: Sequence[Row], scenario: Scenario) -> list[str]:
    """Return the nodes or zones that affect the most services, sorted by name."""
    cells = [cell for row in rows for cell in row.cells if cell.scenario is scenario]
    affected = Counter(target for cell in cells for target in cell.by_target or ())
    return sorted(target for target, _ in affected.most_common(MAX_PROBES))


def _box(name: str, row: Row | None, dependents: int, targets: Mapping[Scenario, Sequence[str]]) -> Box:
    """Return the box of a service, with its appearance in each scenario. `row` is None if it was not audited.

    `dependents` is 0 unless the box shows how many services need it, instead of its namespace.
    """
    namespace, _, label = name.rpartition("/")
    if row is None:
        return Box(name, _shorten(label), "not audited", entry_point=False, impacts="{}")
    if row.down_reason:
        down = (f"e-stuck {'waived' if row.waived else 'over'}", "DOWN")
        impacts = {scenario.value: {"worst": down, "others": down} for scenario in targets}
    else:
        impacts = {cell.scenario.value: _appearances(cell, targets[cell.scenario]) for cell in row.cells}
    note = f"{dependents:,} need it" if dependents else namespace
    return Box(name, _shorten(label), _shorten(note), row.entry_point, json.dumps(impacts, separators=(",", ":")))


def _appearances(cell: Cell, targets: Sequence[str]) -> dict[str, Appearance]:
    """Return how a service's box looks in one scenario, for each choice among `targets`, the nodes or zones.

    The key "worst" is for the worst case. A target that is known to affect the service has its index as its key, and
    "others" is for all remaining targets.
    """
    worst = _appearance(cell)
    if not targets:
        return {"worst": worst}
    estimate = cell.estimate
    if estimate.by_target is not None:
        others = ("e-ok", "ok")
    elif estimate.effect in (Effect.OK, Effect.UNKNOWN):
        others = _appearance(estimate)
    else:
        others = ("e-unknown", f"up to {matrix.format_effect(estimate)}")  # only the worst case is recorded
    appearances = {"worst": worst, "others": others}
    for index, target in enumerate(targets):
        if cell.measured is not None and target == cell.worst_case_target:
            appearances[str(index)] = worst
        elif target in (estimate.by_target or ()):
            appearances[str(index)] = _appearance(estimate_for_target(cell, target))
    return appearances


def _appearance(cell: Cell) -> Appearance:
    label = "STUCK, serves" if cell.blocked and not cell.possible else matrix.format_cell(cell)
    return matrix.css_classes(cell), label


def _shorten(text: str) -> str:
    """Cut the middle out of a long name, because similar names often differ only at their end."""
    if len(text) <= MAX_LABEL_LENGTH:
        return text
    half = MAX_LABEL_LENGTH // 2
    return f"{text[:half]}…{text[-half:]}"
