"""Compares two runs: what a loss costs, what changed in the controls, and fault by fault outages, takeovers, and where
the time went.

Everything comes from typed fields of the two run.json files, never from their messages. Faults are matched by id and
experiment, in the order they were run; what happened in them by its name, its component and the role of its node.
"""

from __future__ import annotations

import itertools
import math
from collections import defaultdict
from collections.abc import Iterator, Sequence

from msgspec import Struct

from evenkeel.report import changes
from evenkeel.report.changes import ControlChange, FindingChange
from evenkeel.result.model import Change, Check, Experiment, Run, Verdict

KINDS = ("outage", "time", "step")
NOT_RUN, NOT_SEEN = "not run", "not seen"
NOT_RECORDED = "not recorded"  # by the version that made the run


class Figure(Struct, frozen=True, kw_only=True):
    """One measured time of one run, in seconds; None: not seen, or not part of that run."""

    seconds: float | None = None
    error_s: float = 0.0
    budget_s: float | None = None
    verdict: Verdict | None = None  # None: nobody promised anything
    cut_short: bool = False  # `seconds` is a lower bound
    missing: str = ""  # why there is no figure


class Row(Struct, frozen=True, kw_only=True):
    """One time in both runs. `budget_s` is what either run's profile allowed."""

    kind: str  # "outage", "time", "step"
    what: str
    budget_s: float | None
    figures: tuple[Figure, Figure]


class Fault(Struct, frozen=True, kw_only=True):
    """One fault in both runs."""

    fault: str
    name: str
    title: str
    verdicts: tuple[Verdict | None, Verdict | None]
    rows: list[Row]


class Comparison(Struct, frozen=True, kw_only=True):
    """Both runs. `budget_s`: the longest outage that the profile allows where it says nothing else."""

    labels: tuple[str, str]
    runs: tuple[str, str]
    started: tuple[str, str]
    budget_s: float | None
    losses: list[Change]
    judged_controls: tuple[int, int]
    controls: list[ControlChange]
    findings: list[FindingChange]
    faults: list[Fault]

    @property
    def times(self) -> Iterator[tuple[Fault, Row]]:
        return ((fault, row) for fault in self.faults for row in fault.rows)

    def judged(self, side: int) -> list[tuple[Fault, Row]]:
        """Budgets that a run (0 or 1) kept or missed."""
        return [each for each in self.times if each[1].figures[side].verdict in (Verdict.PASS, Verdict.FAIL)]

    def missed(self, side: int) -> list[tuple[Fault, Row]]:
        return [(fault, row) for fault, row in self.judged(side) if row.figures[side].verdict is Verdict.FAIL]

    def beyond(self) -> list[tuple[Fault, Row]]:
        """Times longer than `budget_s` in at least one of the runs, whatever was allowed."""
        limit = math.inf if self.budget_s is None else self.budget_s
        return [each for each in self.times if any((f.seconds or 0) - f.error_s > limit for f in each[1].figures)]


def compare(one: Run, other: Run) -> Comparison:
    """Pure."""
    pairs = _pairs(one.experiments, other.experiments)
    budget = one.profile.values.get("recovery_budget_s", other.profile.values.get("recovery_budget_s"))
    labels = (one.timings or one.id, other.timings or other.id)
    return Comparison(
        labels=labels if labels[0] != labels[1] else (one.id, other.id),
        runs=(one.id, other.id),
        started=(one.started, other.started),
        budget_s=None if budget is None else float(budget),
        losses=list(changes.of_losses(one, other)),
        judged_controls=(len(one.controls), len(other.controls)),
        controls=changes.of_controls(one, other),
        findings=changes.of_findings(one, other),
        faults=[_fault(pair, (one, other)) for pair in pairs],
    )


Pair = tuple[Experiment | None, Experiment | None]


def _pairs(one: Sequence[Experiment], other: Sequence[Experiment]) -> list[Pair]:
    before, after = _numbered(one), _numbered(other)
    return [(before.get(key), after.get(key)) for key in sorted(before | after, key=lambda key: key[0])]


def _numbered(experiments: Sequence[Experiment]) -> dict[tuple[str, str, int], Experiment]:
    """By fault and name, and which of those that have the same it is."""
    count: dict[tuple[str, str], Iterator[int]] = defaultdict(itertools.count)
    return {(e.fault, e.name, next(count[e.fault, e.name])): e for e in experiments}


def _fault(pair: Pair, runs: tuple[Run, Run]) -> Fault:
    """Files of earlier versions have no events, and don't say which component a check is about: what is missing beside
    them may have been seen.
    """
    known = next(e for e in pair if e is not None)
    one, other = ({} if e is None else figures(e, run) for e, run in zip(pair, runs, strict=True))
    unseen = NOT_SEEN if all(phase.event for e in pair if e is not None for phase in e.phases) else NOT_RECORDED
    missing = [Figure(missing=NOT_RUN if e is None else unseen) for e in pair]
    rows = []
    for kind, what in sorted(one | other, key=lambda key: KINDS.index(key[0])):
        both = one.get((kind, what), missing[0]), other.get((kind, what), missing[1])
        budget = both[0].budget_s if both[1].budget_s is None else both[1].budget_s
        rows.append(Row(kind=kind, what=what, budget_s=budget, figures=both))
    return Fault(
        fault=known.fault,
        name=known.name,
        title=known.title or known.name,
        verdicts=(pair[0].verdict if pair[0] else None, pair[1].verdict if pair[1] else None),
        rows=rows,
    )


def figures(experiment: Experiment, run: Run) -> dict[tuple[str, str], Figure]:
    """Every time that a fault's run has, by its kind and what it is the time of, which is the same in every run."""
    if experiment.injected is None:
        return {}
    found = {
        ("outage", f"{t.name} out"): Figure(
            seconds=t.affected_s,
            error_s=t.error_bar_s,
            budget_s=t.budget_s,
            verdict=t.verdict,
            cut_short=t.cut_short,
        )
        for t in experiment.targets
        if t.budget_s is not None
    }
    for check in sorted(experiment.checks, key=_lateness):  # of several with one name, the latest counts
        if check.seconds is not None or check.budget_s is not None:
            found["time", check.name + _of(check.subject)] = Figure(
                seconds=check.seconds,
                budget_s=check.budget_s,
                verdict=check.verdict if check.budget_s is not None else None,
                missing="" if check.seconds is not None else NOT_SEEN,
            )
    steps = sorted(_steps(experiment, run).items(), key=lambda item: item[1])
    return found | {("step", what): Figure(seconds=at) for what, at in steps}


def _lateness(check: Check) -> float:
    return math.inf if check.seconds is None else check.seconds


def _of(component: str) -> str:
    return f" of {component}" if component else ""


def _steps(experiment: Experiment, run: Run) -> dict[str, float]:
    """Who noticed first, who acted first, what was back last. Nodes go by their role: their names differ."""
    roles = {node.name: node.role for node in run.cluster.nodes}
    found: dict[str, float] = {}
    for phase in experiment.phases:
        if phase.event:
            role = roles.get(phase.node)
            step = f"{phase.kind}: {phase.event}{_of(phase.subject)}" + (f" ({role})" if role else "")
            choose = max if phase.kind == "recovered" else min
            found[step] = choose(phase.since_injection_s, found.get(step, phase.since_injection_s))
    return found
