"""The page that says how right the matrix was."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

import msgspec

from benchmarks.predicted.judging import Judged, Lost
from benchmarks.predicted.services import SERVICES
from evenkeel.report import matrix as words
from evenkeel.result.matrix import Effect, Scenario

CELLS, SECONDS = 0.95, 0.90  # what is aimed at

HEAD = """\
# How right the failure matrix is

Made by `benchmarks/predictions.py`: services that are each built differently run on the lab, all are probed at once,
and each loss is caused. A cell has the estimate, made from the cluster as it was right before, and what was measured.
**Bold** is wrong: something else happened than was said, or the seconds differ by more than a factor of two. `–` was
not tested, `not measured` counts as wrong. Aims: {cells:.0%} of the cells right, {seconds:.0%} of the seconds within a
factor of two.
"""


class Record(msgspec.Struct, kw_only=True):
    """What was measured on one lab, and the snapshot before each loss."""

    when: str
    command: str
    timings: str
    kubernetes: str
    machine: str
    lost: list[Lost] = []
    snapshots: list[str] = []


class Total(msgspec.Struct, frozen=True, kw_only=True):
    """How many cells were tested, and are right; of how many the seconds can be compared, and are near."""

    cells: int
    right: int
    timed: int
    near: int

    @property
    def good(self) -> bool:
        return self.cells > 0 and self.right >= CELLS * self.cells and self.near >= SECONDS * self.timed


class Run(msgspec.Struct, kw_only=True):
    """All with the same timings."""

    records: list[Record]
    cells: list[Judged]

    @property
    def total(self) -> Total:
        timed = [one for one in self.cells if one.timed]
        right = sum(one.right for one in self.cells)
        return Total(cells=len(self.cells), right=right, timed=len(timed), near=sum(one.near for one in timed))


def page(runs: Sequence[Run]) -> str:
    return "\n".join([HEAD.format(cells=CELLS, seconds=SECONDS), *map(_section, runs)])


def _section(run: Run) -> str:
    record, total = run.records[0], run.total
    table = {(one.service, one.cell.loss): one for one in run.cells}
    losses = [loss for loss in Scenario if any(one.cell.loss is loss for one in run.cells)]
    names = list(dict.fromkeys(one.service for one in run.cells))
    right = f"{total.right} of {total.cells} cells are right ({_percent(total.right, total.cells)})"
    near = f"{total.near} of {total.timed} times are ({_percent(total.near, total.timed)})"
    lines = [
        f"## With {record.timings} timings",
        "",
        f"{record.when}, Kubernetes {record.kubernetes}, {record.machine}:",
        "",
        *(f"    {each.command}" for each in run.records),
        "",
        f"**{right}, {near}.**",
        "",
        f"| service | {' | '.join(losses)} |",
        f"| --- | {' | '.join('---' for _ in losses)} |",
        *(_row(name, [table.get((name, loss)) for loss in losses]) for name in _ordered(names)),
        "",
    ]
    return "\n".join(lines)


def _percent(part: int, whole: int) -> str:
    return f"{part / whole:.0%}" if whole else "none"


def _ordered(names: Iterable[str]) -> list[str]:
    """As in the table of services; the others last."""
    known = list(SERVICES)
    return sorted(names, key=lambda name: known.index(name) if name in known else len(known))


def _row(name: str, cells: Sequence[Judged | None]) -> str:
    about = f"**{name}**: {SERVICES[name][0]}" if name in SERVICES else f"**{name}**"
    return f"| {about} | {' | '.join('–' if one is None else _cell(one) for one in cells)} |"


def _cell(one: Judged) -> str:
    text = f"{words.cell(one.cell)}; {measured(one)}"
    wrong = not one.right or (one.timed and not one.near)
    return f"**{text}**" if wrong else text


def measured(one: Judged) -> str:
    """What was seen, in the words of the matrix."""
    found = one.seen
    match found.effect:
        case Effect.UNKNOWN:
            return "not measured"
        case Effect.OK:
            return "was ok"
        case Effect.STUCK:
            return "was STUCK"
        case Effect.PART:
            return f"was {found.share:.0%} fail {found.seconds:.1f} s"
    return f"was OUT {found.seconds:.1f} s"


def line(one: Judged) -> str:
    """For a terminal."""
    sign = "right" if one.right and (one.near or not one.timed) else "WRONG"
    return f"{sign} {one.service} {one.cell.loss}: {words.cell(one.cell)}; {measured(one)}"
