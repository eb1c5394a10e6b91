"""Formats a fleet as one matrix that counts the services that each scenario takes down."""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.cli.fleet_audits import ClusterResult, ServiceCounts
from evenkeel.report import table
from evenkeel.result.matrix import Scenario
from evenkeel.wording import one_line


def render(results: Sequence[ClusterResult]) -> str:
    """Return one row per cluster, most services at risk first, followed by the clusters without a result."""
    audited = sorted((result for result in results if not result.error), key=_worst_first)
    unknown = sorted((result for result in results if result.error), key=lambda result: result.cluster)
    scenarios = [scenario for scenario in Scenario if any(scenario in result.by_scenario for result in audited)]
    header = ["cluster", "services", "down now", *scenarios, "audited"]
    rows = [
        [
            one_line(result.cluster),
            f"{result.services:,}",
            f"{result.services_down:,}",
            *(format_counts(result.by_scenario.get(column)) for column in scenarios),
            _audit_time(result),
        ]
        for result in audited
    ]
    lines = [headline(results), "", *(table.plain(header, rows, len(header)) if audited else [])]
    lines += [""] if audited and unknown else []
    lines += [f"{one_line(result.cluster)}: unknown: {one_line(result.error)}" for result in unknown]
    return "\n".join(lines)


def headline(results: Sequence[ClusterResult]) -> str:
    """Summarize in how many clusters a failure takes services down, and how many have no result."""
    audited = [result for result in results if not result.error]
    if not audited:
        return "No cluster has a result."
    at_risk = sum(any(services.certain for services in result.by_scenario.values()) for result in audited)
    sentence = (
        f"In {at_risk:,} of {len(audited):,} clusters a single failure takes services down for longer than allowed."
    )
    missing = len(results) - len(audited)
    return sentence + (f" No result for {missing:,} more." if missing else "")


def format_counts(services: ServiceCounts | None) -> str:
    """Format a cell as "12", "12 + 3?", "3?", "ok" or "?", or as a dash if the scenario does not apply."""
    if services is None:
        return "–"
    counts = [f"{services.certain:,}"] if services.certain else []
    counts += [f"{services.possible:,}?"] if services.possible else []
    return " + ".join(counts) or ("?" if services.unknown else "ok")


def _audit_time(result: ClusterResult) -> str:
    return result.started[:16].replace("T", " ")


def _worst_first(result: ClusterResult) -> tuple[int, int, str]:
    return (-result.services_down, -sum(services.certain for services in result.by_scenario.values()), result.cluster)
