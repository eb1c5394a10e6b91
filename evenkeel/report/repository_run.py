"""Combines the runs of a repository's environments into the one run that `evenkeel audit --output json` prints."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from evenkeel.base.result.coverage import Coverage
from evenkeel.base.result.matrix import Matrix, Row, WhatIf
from evenkeel.base.result.model import Cluster, Control, Finding, Run, Summary, Verdict, VerdictCounts
from evenkeel.base.result.verdict import VERDICTS
from evenkeel.report import environments

_NOT_IN_GATE = "it was evaluated only in environments that do not gate"


def combine(runs: Sequence[Run], exit_code: int) -> Run:
    """Return one run with the findings and rows of all environments, and the exit code of the command.

    The verdicts, the coverage and the problems are those of the environments that gate, which means that their failures
    fail the audit. The other environments are only reported.
    """
    first, last = runs[0], runs[-1]
    if len(runs) == 1 and first.cluster.gates and first.summary.exit_code == exit_code:
        return first
    gating = [run for run in runs if run.cluster.gates]
    by_id: dict[str, list[tuple[Run, Control]]] = defaultdict(list)
    for run in runs:
        for control in run.controls:
            by_id[control.id].append((run, control))
    controls = list(map(_combine_control, by_id.values()))
    verdict = environments.overall_verdict(runs)
    if exit_code and verdict is Verdict.PASS:  # an environment could not be audited at all
        verdict = Verdict.UNKNOWN
    whole = Cluster(
        name=first.cluster.name,
        provider=first.cluster.provider,
        gates=bool(gating),
        part=first.cluster.part,
        declared=first.cluster.declared,
        outside=first.cluster.outside,
    )
    return replace(
        first,
        state=last.state,
        finished=last.finished,
        cluster=whole if len(runs) > 1 else first.cluster,
        environments=[environment for run in runs for environment in run.environments],
        controls=controls,
        passed_tests=[name for name in first.passed_tests if all(name in run.passed_tests for run in runs)],
        matrix=_combine_matrices(runs),
        coverage=_combine_coverages([run.coverage for run in gating if run.coverage is not None]),
        diff_from_earlier=None if len(runs) > 1 else first.diff_from_earlier,
        problems=list(dict.fromkeys(problem for run in gating for problem in run.problems)),
        summary=Summary(
            controls=VerdictCounts.from_verdicts(control.verdict for control in controls),
            verdict=verdict,
            exit_code=exit_code,
        ),
    )


def _in_environment[Fact: (Finding, Row)](facts: Iterable[Fact], run: Run) -> list[Fact]:
    return [replace(fact, environment=run.cluster.environment, report_only=not run.cluster.gates) for fact in facts]


def _combine_control(results: Sequence[tuple[Run, Control]]) -> Control:
    """Return the worst result of one control in the environments that gate, with the findings of all."""
    gating = [control for run, control in results if run.cluster.gates]
    result_if_none_gates = replace(results[0][1], verdict=Verdict.NOT_APPLICABLE, reason=_NOT_IN_GATE)
    checked: Counter[str] = Counter()
    for control in gating:
        checked.update(control.checked)
    return replace(
        min(gating, key=lambda control: VERDICTS.index(control.verdict), default=result_if_none_gates),
        findings=[finding for run, control in results for finding in _in_environment(control.findings, run)],
        checked=dict(checked),
        duration_s=sum(control.duration_s for _, control in results),
    )


def _combine_matrices(runs: Sequence[Run]) -> Matrix | None:
    matrices = [(run, run.matrix) for run in runs if run.matrix is not None]
    if not matrices:
        return None
    rows = [row for run, matrix in matrices for row in _in_environment(matrix.rows, run)]
    return Matrix(
        rows=rows,
        assumed_defaults=list(dict.fromkeys(line for _, matrix in matrices for line in matrix.assumed_defaults)),
        reason="" if rows else matrices[0][1].reason,
        outside_part=sum(matrix.outside_part for _, matrix in matrices),
        without_owner=sum(matrix.without_owner for _, matrix in matrices),
        evaluated=all(matrix.evaluated for _, matrix in matrices),
        what_if=_combine_what_ifs([(run, matrix.what_if) for run, matrix in matrices if matrix.what_if is not None]),
    )


def _combine_what_ifs(what_ifs: Sequence[tuple[Run, WhatIf]]) -> WhatIf | None:
    if not what_ifs:
        return None
    _, first = what_ifs[0]
    rows = [row for run, what_if in what_ifs for row in _in_environment(what_if.rows, run)]
    return replace(first, rows=rows, reason="" if rows else first.reason)


def _combine_coverages(coverages: Sequence[Coverage]) -> Coverage:
    return Coverage(
        workloads=sum(coverage.workloads for coverage in coverages),
        unknown_workloads=sum(coverage.unknown_workloads for coverage in coverages),
        scaled_to_zero=sum(coverage.scaled_to_zero for coverage in coverages),
        chart_defaults=sum(coverage.chart_defaults for coverage in coverages),
        out_of_scope=sum(coverage.out_of_scope for coverage in coverages),
        gaps=list(dict.fromkeys(gap for coverage in coverages for gap in coverage.gaps)),
    )
