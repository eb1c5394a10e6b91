"""Merges several runs of one cluster into one run with a single report."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

import msgspec

from evenkeel.base.result.matrix import Matrix
from evenkeel.base.result.measurement import with_measurements
from evenkeel.base.result.model import Control, Experiment, Run, State
from evenkeel.base.result.verdict import VERDICTS, exit_code_of_parts, summarize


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
        if (part.profile, part.timings) != (last.profile, last.timings):
            raise JoinError(
                f"cannot join runs with different profiles or timings: {part.id}, {last.id}; "
                "repeat one with the settings of the other"
            )
    finish_times = [part.finished for part in parts]
    experiments = [result for part in parts for result in part.experiments]
    run = msgspec.structs.replace(
        last,
        id=name,
        state=State.FINISHED if all(part.state is State.FINISHED for part in parts) else State.INTERRUPTED,
        started=parts[0].started,
        finished=None if None in finish_times else max(filter(None, finish_times)),
        strict=any(part.strict for part in parts),
        controls=_merge_controls(control for part in parts for control in part.controls),
        passed_tests=list(dict.fromkeys(name for part in parts for name in part.passed_tests)),
        experiments=experiments,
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


def _merge_controls(controls: Iterable[Control]) -> list[Control]:
    by_id: dict[str, Control] = {}
    for control in controls:
        by_id[control.id] = _merge_pair(by_id[control.id], control) if control.id in by_id else control
    return list(by_id.values())


def _merge_pair(first: Control, second: Control) -> Control:
    """Return the control with the worse verdict, with the findings of both."""
    worse, better = sorted((first, second), key=lambda control: VERDICTS.index(control.verdict))
    return msgspec.structs.replace(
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
