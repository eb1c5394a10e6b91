"""Compares two runs: the failure matrix, the controls, and the outages and recovery times of each fault.

Only typed fields of run.json are used, never messages. Faults are matched by their identity, in execution
order. Events are matched by name, component and node role.
"""

from __future__ import annotations

import itertools
import math
from collections import defaultdict
from collections.abc import Iterator, Sequence

from msgspec import Struct, field

from evenkeel.base.result.model import Change, Check, Experiment, Run, Verdict
from evenkeel.report import changes, matrix
from evenkeel.report.changes import ControlChange, FindingChange

DURATION_KINDS = ("outage", "time", "step")
NOT_RUN = "not run"
NOT_SEEN = "not seen"


class Timing(Struct, frozen=True, kw_only=True):
    """A duration measured in one run. `seconds` is None if it was not observed or not part of the run."""

    seconds: float | None = None
    error_s: float = 0.0
    budget_s: float | None = None
    verdict: Verdict | None = None  # None: there is no limit
    cut_short: bool = False  # `seconds` is a lower bound
    missing_reason: str = field(default="", name="missing")


class Row(Struct, frozen=True, kw_only=True):
    """The same duration in both runs. `budget_s` is its limit in either run's profile."""

    kind: str  # "outage", "time", "step"
    label: str = field(name="what")
    budget_s: float | None
    durations: tuple[Timing, Timing] = field(name="figures")


class FaultComparison(Struct, frozen=True, kw_only=True):
    """The verdicts and durations of one fault in both runs."""

    fault: str
    name: str
    title: str
    application: str
    verdicts: tuple[Verdict | None, Verdict | None]
    rows: list[Row]


class CellChange(Change, frozen=True, kw_only=True):
    """A changed cell of the failure matrix. `values` has its text in the two runs, such as "OUT 6 min" and "ok"."""

    values: tuple[str, str]


class Comparison(Struct, frozen=True, kw_only=True):
    """The differences between two runs. `budget_s` is the policy's default limit for an outage, in seconds."""

    labels: tuple[str, str]
    runs: tuple[str, str]
    started: tuple[str, str]
    budget_s: float | None
    scenario_changes: list[CellChange] = field(name="losses")
    control_counts: tuple[int, int] = field(name="judged_controls")
    shared_controls: int
    controls: list[ControlChange]
    findings: list[FindingChange]
    faults: list[FaultComparison]

    @property
    def all_durations(self) -> Iterator[tuple[FaultComparison, Row]]:
        """Every compared duration, with its fault."""
        return ((fault, row) for fault in self.faults for row in fault.rows)

    def evaluated(self, side: int) -> list[tuple[FaultComparison, Row]]:
        """Return the durations that passed or failed their limit in run `side` (0 or 1)."""
        return [pair for pair in self.all_durations if pair[1].durations[side].verdict in (Verdict.PASS, Verdict.FAIL)]

    def over_limit(self, side: int) -> list[tuple[FaultComparison, Row]]:
        """Return the durations that exceeded their limit in run `side` (0 or 1)."""
        return [(fault, row) for fault, row in self.evaluated(side) if row.durations[side].verdict is Verdict.FAIL]

    def over_default_limit(self) -> list[tuple[FaultComparison, Row]]:
        """Return the durations that exceed `budget_s` in either run, regardless of their own limit."""
        limit = math.inf if self.budget_s is None else self.budget_s
        return [
            pair for pair in self.all_durations if any((f.seconds or 0) - f.error_s > limit for f in pair[1].durations)
        ]


def compare(old_run: Run, new_run: Run, names: tuple[str, str] = ("", "")) -> Comparison:
    """Return the differences between `old_run` and `new_run`.

    The runs are labelled by the first of these that tells them apart: their timings, their `names`, their ids.
    """
    pairs = _pairs(old_run.experiments, new_run.experiments)
    limit_s = old_run.profile.values.get("recovery_budget_s", new_run.profile.values.get("recovery_budget_s"))
    ids = (old_run.id, new_run.id)
    labels = next((pair for pair in ((old_run.timings, new_run.timings), names) if len(set(pair) - {""}) == 2), ids)
    return Comparison(
        labels=labels,
        runs=ids,
        started=(old_run.started, new_run.started),
        budget_s=None if limit_s is None else float(limit_s),
        scenario_changes=list(_cell_changes(old_run, new_run)),
        control_counts=(len(old_run.controls), len(new_run.controls)),
        shared_controls=changes.count_shared_controls(old_run, new_run),
        controls=changes.control_changes(old_run, new_run),
        findings=changes.finding_changes(old_run, new_run),
        faults=[_compare_fault(pair, (old_run, new_run)) for pair in pairs],
    )


def _cell_changes(old_run: Run, new_run: Run) -> Iterator[CellChange]:
    """Yield each changed cell with its text in both runs. A change of a whole service reads "up" or "down"."""
    rows_per_run = [{row.name: row for row in run.matrix.rows} if run.matrix else {} for run in (old_run, new_run)]
    for change in changes.matrix_changes(old_run, new_run):
        before, after = (
            matrix.format_cell(matrix.cells(row, [change.scenario])[0])
            if change.scenario
            else "down"
            if row.down_reason
            else "up"
            for row in (rows_by_name[change.service] for rows_by_name in rows_per_run)
        )
        yield CellChange(service=change.service, scenario=change.scenario, worse=change.worse, values=(before, after))


Pair = tuple[Experiment | None, Experiment | None]


def _pairs(old_experiments: Sequence[Experiment], new_experiments: Sequence[Experiment]) -> list[Pair]:
    before = _numbered(old_experiments)
    after = _numbered(new_experiments)
    return [(before.get(key), after.get(key)) for key in sorted(before | after, key=lambda key: key[0])]


def _numbered(experiments: Sequence[Experiment]) -> dict[tuple[str, str, int], Experiment]:
    """Index experiments by fault id, identity and repetition number."""
    count: dict[str, Iterator[int]] = defaultdict(itertools.count)
    return {(e.fault, (name := changes.identity(e)), next(count[name])): e for e in experiments}


def _compare_fault(pair: Pair, runs: tuple[Run, Run]) -> FaultComparison:
    experiment = next(e for e in pair if e is not None)
    old_timings, new_timings = ({} if e is None else timings(e, run) for e, run in zip(pair, runs, strict=True))
    missing = [Timing(missing_reason=NOT_RUN if e is None else NOT_SEEN) for e in pair]
    rows = []
    for kind, label in sorted(old_timings | new_timings, key=lambda key: DURATION_KINDS.index(key[0])):
        both = old_timings.get((kind, label), missing[0]), new_timings.get((kind, label), missing[1])
        limit_s = both[0].budget_s if both[1].budget_s is None else both[1].budget_s
        rows.append(Row(kind=kind, label=label, budget_s=limit_s, durations=both))
    return FaultComparison(
        fault=experiment.fault,
        name=experiment.name,
        title=experiment.title or experiment.name,
        application=experiment.application,
        verdicts=(pair[0].verdict if pair[0] else None, pair[1].verdict if pair[1] else None),
        rows=rows,
    )


def timings(experiment: Experiment, run: Run) -> dict[tuple[str, str], Timing]:
    """Return all durations of an experiment, keyed by kind and by a label that is stable across runs.

    The kind is "outage" for a probed target that has a limit, "time" for a timed check, and "step" for an event of the
    recovery.
    """
    if experiment.injected is None:
        return {}
    by_key = {
        ("outage", f"{t.name} out"): Timing(
            seconds=t.affected_s,
            error_s=t.error_bar_s,
            budget_s=t.budget_s,
            verdict=t.verdict,
            cut_short=t.cut_short,
        )
        for t in experiment.targets
        if t.budget_s is not None
    }
    for check in sorted(experiment.checks, key=_completion_time):  # of several with one name, the last wins
        if check.seconds is not None or check.budget_s is not None:
            by_key["time", check.name + _component_suffix(check.subject)] = Timing(
                seconds=check.seconds,
                budget_s=check.budget_s,
                verdict=check.verdict if check.budget_s is not None else None,
                missing_reason="" if check.seconds is not None else NOT_SEEN,
            )
    steps = sorted(_steps(experiment, run).items(), key=lambda item: item[1])
    return by_key | {("step", label): Timing(seconds=offset_s) for label, offset_s in steps}


def _completion_time(check: Check) -> float:
    return math.inf if check.seconds is None else check.seconds


def _component_suffix(component: str) -> str:
    return f" of {component}" if component else ""


def _steps(experiment: Experiment, run: Run) -> dict[str, float]:
    """Return the time of the first detection, the first action and the last recovery of each event.

    Nodes are identified by role, because their names differ between runs.
    """
    roles = {node.name: node.role for node in run.cluster.nodes}
    offsets_s: dict[str, float] = {}
    for phase in experiment.phases:
        role = roles.get(phase.node)
        step = f"{phase.kind}: {phase.event}{_component_suffix(phase.subject)}" + (f" ({role})" if role else "")
        choose = max if phase.kind == "recovered" else min
        offsets_s[step] = choose(phase.since_injection_s, offsets_s.get(step, phase.since_injection_s))
    return offsets_s
