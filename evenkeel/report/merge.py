"""Merges several runs of one cluster into one run with a single report."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from evenkeel.base.result.matrix import Matrix
from evenkeel.base.result.measurement import with_measurements
from evenkeel.base.result.model import Control, Experiment, Run, State, Verdict
from evenkeel.base.result.plan import PlanResult, Weakness
from evenkeel.base.result.services import best_by_name
from evenkeel.base.result.verdict import VERDICTS, exit_code_of_parts, summarize
from evenkeel.base.wording import join_truncated

_SOURCES_OF_FACTS = ("measured_dependencies", "prometheus")


class JoinError(Exception):
    """The runs cannot be joined."""


def join(parts: Sequence[Run], name: str) -> Run:
    """Merge `parts` into one run with the id `name`. A control that was evaluated repeatedly gets its worst verdict.

    Raises:
        JoinError: The runs differ in cluster, profile or timings.
    """
    parts = sorted(parts, key=lambda run: run.started)
    last = parts[-1]
    for part in parts:
        if (part.cluster.provider, part.cluster.label) != (last.cluster.provider, last.cluster.label):
            raise JoinError(
                f"cannot join runs from different clusters: {part.id} ({part.cluster.label}), "
                f"{last.id} ({last.cluster.label}); name runs of one cluster"
            )
        if different := _different_settings(part, last):
            raise JoinError(
                f"cannot join runs with different profiles or timings: {part.id} and {last.id} differ in "
                f"{join_truncated(different)}; "
                "repeat one with the settings of the other"
            )
    finish_times = [part.finished for part in parts]
    experiments = [result for part in parts for result in part.experiments]
    run = replace(
        last,
        id=name,
        state=State.FINISHED if all(part.state is State.FINISHED for part in parts) else State.INTERRUPTED,
        started=parts[0].started,
        finished=None if None in finish_times else max(filter(None, finish_times)),
        strict=any(part.strict for part in parts),
        controls=_merge_controls(control for part in parts for control in part.controls),
        passed_tests=list(dict.fromkeys(name for part in parts for name in part.passed_tests)),
        inventory={name: settings for part in parts for name, settings in part.inventory.items()},
        experiments=experiments,
        plan=_merge_plans(parts),
        loads=[result for part in parts for result in part.loads],
        matrix=_merge_matrices([part.matrix for part in parts if part.matrix is not None], experiments),
        coverage=next((part.coverage for part in parts if part.coverage and not part.coverage.complete), last.coverage),
        conformance=None,  # only one whole run can show it
        diff_from_earlier=None,
        private_text=", ".join(dict.fromkeys(part.private_text for part in parts if part.private_text)),
        problems=list(dict.fromkeys(problem for part in parts for problem in part.problems)),
    )
    codes = [code for part in parts if (code := part.summary.exit_code) is not None]
    summarize(run, exit_code_of_parts(codes) if len(codes) == len(parts) else None)
    return run


def _different_settings(first: Run, second: Run) -> list[str]:
    """Return the names of the settings that could give the two runs different verdicts on the same measurement."""
    one, other = ({**run.profile.values, "name": run.profile.name, "timings": run.timings} for run in (first, second))
    return [name for name in one | other if name not in _SOURCES_OF_FACTS and one.get(name) != other.get(name)]


def _merge_plans(parts: Sequence[Run]) -> PlanResult | None:
    """Return everything that the plans tested and found. A test that one of them ran is no longer left out."""
    plans = []
    offset = 0
    for part in parts:
        if part.plan is not None:
            plans.append(_with_offset(part.plan, offset))
        offset += len(part.experiments)
    if not plans:
        return None
    tested = [result for plan in plans for result in plan.tested]
    with_result = {result.test for result in tested if result.verdict is not Verdict.UNKNOWN}
    return PlanResult(
        tested=tested,
        untested=list(dict.fromkeys(each for plan in plans for each in plan.untested if each.test not in with_result)),
        gaps=list(dict.fromkeys(gap for plan in plans for gap in plan.gaps)),
        services=best_by_name(service for plan in plans for service in plan.services),
        weaknesses=[weakness for plan in plans for weakness in plan.weaknesses],
        unconfirmed=[weakness for plan in plans for weakness in plan.unconfirmed],
        notes=list(dict.fromkeys(note for plan in plans for note in plan.notes)),
        left_broken=list(dict.fromkeys(note for plan in plans for note in plan.left_broken)),
    )


def _with_offset(plan: PlanResult, offset: int) -> PlanResult:
    """Return the plan for a run that has `offset` other experiments before its own."""

    def moved(weaknesses: Iterable[Weakness]) -> list[Weakness]:
        return [replace(each, experiments=[index + offset for index in each.experiments]) for each in weaknesses]

    return replace(plan, weaknesses=moved(plan.weaknesses), unconfirmed=moved(plan.unconfirmed))


def _merge_controls(controls: Iterable[Control]) -> list[Control]:
    by_id: dict[str, Control] = {}
    for control in controls:
        by_id[control.id] = _merge_pair(by_id[control.id], control) if control.id in by_id else control
    return list(by_id.values())


def _merge_pair(first: Control, second: Control) -> Control:
    """Return the control with the worse verdict, with the findings of both."""
    worse, better = sorted((first, second), key=lambda control: VERDICTS.index(control.verdict))
    return replace(
        worse,
        findings=[*worse.findings, *(finding for finding in better.findings if finding not in worse.findings)],
        checked={kind: max(c.checked.get(kind, 0) for c in (first, second)) for kind in first.checked | second.checked},
        duration_s=first.duration_s + second.duration_s,
    )


def _merge_matrices(parts: Sequence[Matrix], experiments: Sequence[Experiment]) -> Matrix | None:
    """Return a matrix with the most recent row of every service, preferring rows that counted for a verdict."""
    if not parts:
        return None
    rows = {row.name: row for part in sorted(parts, key=lambda part: part.evaluated) for row in part.rows}
    assumed = dict.fromkeys(assumption for part in parts for assumption in part.assumed_defaults)
    merged = Matrix(
        rows=list(rows.values()),
        assumed_defaults=list(assumed),
        reason="" if rows else parts[-1].reason,
        evaluated=any(part.evaluated for part in parts),
    )
    return with_measurements(merged, experiments)
