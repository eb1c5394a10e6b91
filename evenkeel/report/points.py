"""What one run says about each thing that has a history: losses, faults, recoveries, controls and findings."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from enum import StrEnum
from statistics import mean

from msgspec import Struct, structs

from evenkeel.report import comparison, matrix
from evenkeel.report.wording import VERDICTS
from evenkeel.result.matrix import Cell, Effect, Scenario
from evenkeel.result.model import Control, Experiment, Finding, Run, Verdict

NOW = "now"  # in the place of a loss: whether a service is down without any


class Kind(StrEnum):
    """What has a history."""

    LOSS = "loss"
    FAULT = "fault"
    RECOVERY = "recovery"
    CONTROL = "control"
    FINDING = "finding"


class Thing(Struct, frozen=True, order=True):
    """The same in every run: `shop/cart` and `node`, `F-10 master-power-cut` and `api-write out`, `APP-01` and an
    object with its field."""

    kind: Kind
    name: str
    part: str = ""


class Point(Struct, frozen=True, kw_only=True):
    """One thing in one run. `title` is for people; `budget_s`: how long a recovery may take."""

    thing: Thing
    verdict: Verdict
    seconds: float | None = None
    budget_s: float | None = None
    title: str = ""


def of(run: Run) -> list[Point]:
    """In the order of the run. Of several points for one thing the worst counts."""
    found: dict[Thing, Point] = {}
    for point in (*_losses(run), *_faults(run), *_controls(run.controls)):
        known = found.get(point.thing)
        if known is None or VERDICTS.index(point.verdict) < VERDICTS.index(known.verdict):
            found[point.thing] = point
    return list(found.values())


def together(runs: Iterable[Sequence[Point]]) -> list[Point]:
    """Several runs as if they were one, oldest first: what was said last of each thing, the mean of each recovery."""
    found: dict[Thing, Point] = {}
    times: dict[Thing, list[float]] = defaultdict(list)
    for run in runs:
        judged = {p.thing.name for p in run if p.thing.kind is Kind.CONTROL and p.verdict is not Verdict.UNKNOWN}
        for thing in [thing for thing in found if thing.kind is Kind.FINDING and thing.name in judged]:
            del found[thing]  # it is there again if this run has it too
        for point in run:
            found[point.thing] = point
            if point.thing.kind is Kind.RECOVERY and point.seconds is not None:
                times[point.thing].append(point.seconds)
    for thing, seconds in times.items():
        found[thing] = structs.replace(found[thing], seconds=mean(seconds))
    return list(found.values())


def _losses(run: Run) -> Iterator[Point]:
    for row in run.matrix.rows if run.matrix else ():
        down = Verdict.FAIL if row.down else Verdict.PASS
        yield Point(thing=Thing(Kind.LOSS, row.name, NOW), verdict=down, title=row.down)
        for cell in row.cells:
            thing = Thing(Kind.LOSS, row.name, cell.loss.value)
            yield Point(thing=thing, verdict=_survived(cell), seconds=cell.seconds, title=matrix.cell(cell))


def _survived(cell: Cell) -> Verdict:
    if cell.effect is Effect.UNKNOWN:
        return Verdict.UNKNOWN
    return Verdict.FAIL if cell.over else Verdict.PASS


def fault(experiment: Experiment) -> str:
    """What a fault is called in every run."""
    return " ".join(filter(None, (experiment.fault, experiment.name, experiment.variant)))


def _faults(run: Run) -> Iterator[Point]:
    times: dict[Thing, list[float]] = defaultdict(list)
    budgets: dict[Thing, float | None] = {}
    for experiment in run.experiments:
        name = fault(experiment)
        yield Point(thing=Thing(Kind.FAULT, name), verdict=experiment.verdict, title=experiment.title)
        if not experiment.proof.proven:
            continue  # what was measured is the recovery from something else, or from nothing
        for (kind, what), figure in comparison.figures(experiment, run).items():
            if figure.cut_short:
                continue  # it shows when the fault was rolled back, not how long a recovery takes
            if kind != "step" and figure.seconds is not None and figure.verdict is not Verdict.UNKNOWN:
                thing = Thing(Kind.RECOVERY, name, what)
                times[thing].append(figure.seconds)
                budgets[thing] = figure.budget_s
    for thing, seconds in times.items():
        yield Point(thing=thing, verdict=Verdict.PASS, seconds=mean(seconds), budget_s=budgets[thing])


def _controls(controls: Iterable[Control]) -> Iterator[Point]:
    for control in controls:
        yield Point(thing=Thing(Kind.CONTROL, control.id), verdict=control.verdict, title=control.title)
        if control.verdict is Verdict.UNKNOWN:
            continue
        for finding in control.findings:
            if not finding.advice:
                yield Point(
                    thing=_finding(control, finding),
                    verdict=Verdict.WAIVED if finding.waiver else Verdict.FAIL,
                    title=finding.message,
                )


def _finding(control: Control, finding: Finding) -> Thing:
    return Thing(Kind.FINDING, control.id, f"{finding.object} {finding.path}".strip())


class Waived(Struct, frozen=True, order=True, kw_only=True):
    """A known weakness that somebody answers for, and how many findings it covers."""

    expires: str  # empty: never
    control: str
    title: str
    owner: str
    justification: str
    findings: int


def waived(run: Run) -> list[Waived]:
    """What ends first comes first."""
    covered = Counter((c.id, c.title, f.waiver) for c in run.controls for f in c.findings if f.waiver is not None)
    return sorted(
        Waived(
            expires="" if waiver.expires.startswith("9999") else waiver.expires,
            control=control,
            title=title,
            owner=waiver.owner,
            justification=waiver.justification + (f" ({waiver.ticket})" if waiver.ticket else ""),
            findings=findings,
        )
        for (control, title, waiver), findings in covered.items()
    )


def owners(run: Run) -> dict[Thing, str]:
    """Who answers for what is found, as far as the objects' labels and annotations say."""
    found = {_finding(control, each): each.owner for control in run.controls for each in control.findings}
    for row in run.matrix.rows if run.matrix else ():
        found |= {Thing(Kind.LOSS, row.name, part): row.owner for part in (NOW, *Scenario)}
    return found
