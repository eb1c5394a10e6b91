"""The words for the result of a conformance run, which the terminal and the page share."""

from __future__ import annotations

from evenkeel.base.result import ha_core
from evenkeel.base.result.conformance import Conformance, ConformanceFigure, Status

NOT_THE_CORES = "This result is not the core's, because the run was looser"
_COUNTED = {
    Status.PASSED: "passed",
    Status.FAILED: "failed",
    Status.INCOMPLETE: "incomplete",
    Status.PROVIDER: "left to the provider",
}


def totals(report: Conformance) -> str:
    """Return a sentence such as "HA core, version 1: 20 passed, 1 failed"."""
    counts = (f"{len(tests)} {word}" for status, word in _COUNTED.items() if (tests := report.with_status(status)))
    return f"{report.core}, version {report.version}: {', '.join(counts)}."


def headline(report: Conformance) -> str:
    """Return the result with its totals, and why it is not the core's if that is so."""
    looser = f" {NOT_THE_CORES}: {'; '.join(report.deviations)}." if report.deviations else ""
    return f"{report.result.value.capitalize()}. {totals(report)}{looser}"


def label(figure: ConformanceFigure) -> str:
    return ha_core.FIGURES.get(figure.name, figure.name)


def measured(figure: ConformanceFigure) -> str:
    if figure.timed_out:
        return f"over {amount(figure.name, figure.limit)}"
    return "not measured" if figure.measured is None else amount(figure.name, figure.measured)


def limit(figure: ConformanceFigure) -> str:
    return f"{'at least' if figure.is_minimum else 'at most'} {amount(figure.name, figure.limit)}"


def amount(name: str, value: float) -> str:
    return f"{value:g} s" if name.endswith("_s") else f"{value:g}"
