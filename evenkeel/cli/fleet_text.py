"""Formats a fleet as one matrix that counts the services over their limit in each scenario."""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.base.result.matrix import MATRIX_CONTROL, Scenario
from evenkeel.base.result.model import Verdict
from evenkeel.base.wording import one_line
from evenkeel.cli.fleet_audits import ClusterResult
from evenkeel.report import table
from evenkeel.report.service_counts import format_counts


def render(results: Sequence[ClusterResult]) -> str:
    """Return one row per cluster, most services at risk first, followed by the clusters without a result."""
    audited = sorted((result for result in results if not result.error), key=_worst_first)
    unknown = sorted((result for result in results if result.error), key=lambda result: result.cluster)
    scenarios = [scenario for scenario in Scenario if any(scenario in result.by_scenario for result in audited)]
    header = ["cluster", "services", "down now", *(scenario.label for scenario in scenarios), "audited"]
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
    """Summarize in how many clusters services exceed their limit, and count what else decides the exit code."""
    audited = [result for result in results if not result.error]
    if not audited:
        return "No cluster has a result."
    evaluated = [result for result in audited if result.evaluated]
    at_risk = sum(map(_exceeds_limit, evaluated))
    unknown = sum(any(services.unknown for services in result.by_scenario.values()) for result in evaluated)
    failed = sum(result.verdict is Verdict.FAIL for result in audited)
    left_out = len(audited) - len(evaluated)
    missing = len(results) - len(audited)
    sentences = [
        (len(evaluated), f"In {at_risk:,} of {len(evaluated):,} clusters services exceed their outage limits."),
        (unknown, f"Some cells are unknown in {unknown:,}."),
        (left_out, f"The verdict of {left_out:,} leaves out the matrix: {MATRIX_CONTROL} did not run."),
        (failed > at_risk, f"Controls failed in {failed:,}."),
        (missing, f"No result for {missing:,} more."),
    ]
    return "\n".join(sentence for applies, sentence in sentences if applies)


def _exceeds_limit(result: ClusterResult) -> bool:
    counts = result.by_scenario.values()
    return bool(result.services_down) or any(services.certain or services.possible for services in counts)


def _audit_time(result: ClusterResult) -> str:
    return result.started[:16].replace("T", " ")


def _worst_first(result: ClusterResult) -> tuple[int, int, str]:
    return (-result.services_down, -sum(services.certain for services in result.by_scenario.values()), result.cluster)
