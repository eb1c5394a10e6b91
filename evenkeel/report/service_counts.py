"""Counts the services of a failure matrix, so that a workload with several rows is counted once.

For example, a database may have one Service for its primary and one for its standbys. Those rows count as one service,
which is affected if any of its rows is.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable

import msgspec

from evenkeel.base.result.matrix import Cell, Effect, Row, Scenario


class ServiceCounts(msgspec.Struct):
    """The number of services whose cell for one scenario exceeds its limit.

    `possible` counts the cells that may do so, `waived` those that a waiver covers, and `unknown` the services whose
    impact is unknown.
    """

    certain: int = 0
    possible: int = 0
    unknown: int = 0
    waived: int = 0


def group_by_service(rows: Iterable[Row]) -> list[list[Row]]:
    """Return the rows of each service: those that are served by the same workloads.

    A row for several workloads that all have rows of their own, such as a primary and its replicas, joins the first.
    """
    rows = list(rows)
    with_own_row = {row.workloads[0] for row in rows if len(row.workloads) == 1}
    services: dict[object, list[Row]] = defaultdict(list)
    for row in rows:
        workloads = row.workloads[:1] if with_own_row.issuperset(row.workloads) else row.workloads
        services[frozenset(workloads) or row.name].append(row)
    return list(services.values())


def application_services(rows: Iterable[Row]) -> list[list[Row]]:
    """Return the rows of each service, without shared components and gaps."""
    return group_by_service(row for row in rows if not row.shared and not row.gap)


def evaluated_services(rows: Iterable[Row]) -> list[list[Row]]:
    """Return the application services of which something is known."""
    return [
        service
        for service in application_services(rows)
        if any({cell.effect for cell in row.cells} != {Effect.UNKNOWN} for row in service)
    ]


def count_services(rows: Iterable[Row], condition: Callable[[Cell], bool]) -> int:
    """Return the number of application services that have a cell which meets the condition."""
    services = application_services(rows)
    return sum(any(condition(cell) for row in service for cell in row.cells) for service in services)


def count_by_scenario(rows: Iterable[Row]) -> dict[Scenario, ServiceCounts]:
    """Return the counts for each scenario that applies to one of the rows."""
    by_scenario: dict[Scenario, ServiceCounts] = defaultdict(ServiceCounts)
    for service in group_by_service(rows):
        cells: dict[Scenario, list[Cell]] = defaultdict(list)
        for cell in (cell for row in service for cell in row.cells):
            cells[cell.scenario].append(cell)
        for scenario, of_scenario in cells.items():
            _add_service(by_scenario[scenario], of_scenario)
    return dict(by_scenario)


def _add_service(counts: ServiceCounts, cells: list[Cell]) -> None:
    if any(cell.fails and not cell.possible for cell in cells):
        counts.certain += 1
    elif any(cell.fails for cell in cells):
        counts.possible += 1
    elif any(cell.effect is Effect.UNKNOWN for cell in cells):
        counts.unknown += 1
    elif any(cell.waived for cell in cells):
        counts.waived += 1


def format_counts(services: ServiceCounts | None, zero: str = "ok") -> str:
    """Format a cell as "12", "12 + 3?", "3?", "?", "waived" or `zero`, or as a dash if the scenario does not apply."""
    if services is None:
        return "–"
    counts = [f"{services.certain:,}"] if services.certain else []
    counts += [f"{services.possible:,}?"] if services.possible else []
    return " + ".join(counts) or ("?" if services.unknown else "waived" if services.waived else zero)
