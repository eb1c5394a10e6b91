"""Render the Markdown page that reports the accuracy of the failure matrix."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

import msgspec

from benchmarks.predicted.evaluation import CellResult, ScenarioRun
from benchmarks.predicted.services import SERVICES
from evenkeel.base.result.matrix import Effect, Scenario
from evenkeel.report import matrix as words

CELL_ACCURACY_GOAL, DURATION_ACCURACY_GOAL = 0.95, 0.90  # the required fractions of right cells and durations

HEADER = """\
# Accuracy of the failure matrix

`benchmarks/predictions.py` runs differently configured services in the lab, probes all of them, and causes each
scenario. Each cell shows the estimate for the pod, node or zone that was hit, from a snapshot taken just before the
fault, followed by the measurement. The services run in groups, one per command, because the lab's nodes share one
machine.

A **bold** cell is wrong: the outcome differed, or the duration was off by more than a factor of two. An estimate with
`?` is also right if the outcome was milder, but for a caller only if that of the service at the end of its chain was
too. `–` was not tested, and `not measured` counts as wrong. The goals are {cells:.0%} correct outcomes, and
{seconds:.0%} of durations within a factor of two.
"""


class Record(msgspec.Struct, kw_only=True):
    """The scenario runs on one lab, and the name of the snapshot taken before each."""

    when: str
    command: str
    timings: str
    kubernetes: str
    machine: str
    lost: list[ScenarioRun] = []
    snapshots: list[str] = []


class Total(msgspec.Struct, frozen=True, kw_only=True):
    """The numbers of cells that were tested and right, and of durations that were comparable and within tolerance."""

    cells: int
    right: int
    timed: int
    near: int

    @property
    def good(self) -> bool:
        return (
            self.cells > 0
            and self.right >= CELL_ACCURACY_GOAL * self.cells
            and self.near >= DURATION_ACCURACY_GOAL * self.timed
        )


class Run(msgspec.Struct, kw_only=True):
    """The results of all records that have the same timings."""

    records: list[Record]
    cells: list[CellResult]

    @property
    def total(self) -> Total:
        timed = [result for result in self.cells if result.timed]
        right = sum(result.right for result in self.cells)
        return Total(cells=len(self.cells), right=right, timed=len(timed), near=sum(result.near for result in timed))


def page(runs: Sequence[Run]) -> str:
    return "\n".join([HEADER.format(cells=CELL_ACCURACY_GOAL, seconds=DURATION_ACCURACY_GOAL), *map(_section, runs)])


def _section(run: Run) -> str:
    record = run.records[0]
    total = run.total
    table = {(result.service, result.cell.scenario): result for result in run.cells}
    scenarios = [scenario for scenario in Scenario if any(result.cell.scenario is scenario for result in run.cells)]
    names = list(dict.fromkeys(result.service for result in run.cells))
    right = f"{total.right} of {total.cells} cells are right ({_percent(total.right, total.cells)})"
    near = f"{total.near} of {total.timed} durations are ({_percent(total.near, total.timed)})"
    impacts = [result for result in run.cells if result.cell.effect is not Effect.OK]
    lines = [
        f"## With {record.timings} timings",
        "",
        f"{record.when}, Kubernetes {record.kubernetes}, {record.machine}:",
        "",
        *(f"    {entry.command}" for entry in run.records),
        "",
        f"**{right}, {near}.**",
        f"Estimates of `ok` that were wrong: {sum(result.false_ok for result in run.cells)}.",
        f"Other estimates that were right: {sum(result.right for result in impacts)} of {len(impacts)},",
        f"including {sum(result.right and not result.exact for result in impacts)} with a milder outcome.",
        f"Not measured: {sum(not result.measured for result in run.cells)}.",
        "",
        f"| service | {' | '.join(scenario.label for scenario in scenarios)} |",
        f"| --- | {' | '.join('---' for _ in scenarios)} |",
        *(_row(name, [table.get((name, scenario)) for scenario in scenarios]) for name in _ordered(names)),
        "",
    ]
    return "\n".join(lines)


def _percent(part: int, whole: int) -> str:
    return f"{part / whole:.0%}" if whole else "none"


def _ordered(names: Iterable[str]) -> list[str]:
    """Sort the names as in `SERVICES`, with unknown ones last."""
    order = list(SERVICES)
    return sorted(names, key=lambda name: order.index(name) if name in order else len(order))


def _row(name: str, cells: Sequence[CellResult | None]) -> str:
    label = f"**{name}**: {SERVICES[name][0]}" if name in SERVICES else f"**{name}**"
    return f"| {label} | {' | '.join('–' if result is None else _cell(result) for result in cells)} |"


def _cell(result: CellResult) -> str:
    text = f"{words.format_cell(result.cell)}; {format_impact(result)}"
    return f"**{text}**" if result.wrong else text


def format_impact(result: CellResult) -> str:
    """Return the measured impact in the wording of the matrix."""
    impact = result.seen
    match impact.effect:
        case Effect.UNKNOWN:
            return "not measured"
        case Effect.OK:
            return "was ok"
        case Effect.STUCK:
            return "was STUCK"
        case Effect.PART:
            return f"was {impact.share:.0%} fail {impact.seconds:.1f} s"
    return f"was OUT {impact.seconds:.1f} s"


def line(result: CellResult) -> str:
    """Return a result as one line for the terminal."""
    sign = "WRONG" if result.wrong else "right"
    return f"{sign} {result.service} {result.cell.scenario}: {words.format_cell(result.cell)}; {format_impact(result)}"
