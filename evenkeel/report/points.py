"""Extracts the results that are tracked across runs: matrix cells, faults, recovery times, controls and findings.

Each of these is a subject, and its result in one run is a point.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from enum import StrEnum
from pathlib import PurePosixPath
from statistics import mean

from msgspec import Struct, structs

from evenkeel.base.result.matrix import Cell, Effect, Scenario
from evenkeel.base.result.model import TESTS_LAYER, Control, Experiment, Finding, Run, Verdict
from evenkeel.base.result.plan import Omission, PlanResult
from evenkeel.base.result.verdict import VERDICTS
from evenkeel.report import changes, comparison, matrix

DOWN_NOW_SCENARIO = "now"  # a pseudo-scenario: whether the service is down without any disruption
_CONCLUSIVE = (Verdict.PASS, Verdict.FAIL, Verdict.WAIVED)


class Kind(StrEnum):
    """The kind of result that is tracked across runs."""

    SCENARIO = "loss"
    FAULT = "fault"
    RECOVERY = "recovery"
    CONTROL = "control"
    FINDING = "finding"


class TrackedSubject(Struct, frozen=True, order=True, gc=False, cache_hash=True):
    """The identity of a tracked result, which is stable across runs.

    Examples of `name` and `part`: `shop/cart` and `node`; `F-10 master-power-cut` and `api-write out`; `APP-01` and an
    object with its field.
    """

    kind: Kind
    name: str
    part: str = ""


class SubjectResult(Struct, frozen=True, kw_only=True, omit_defaults=True, gc=False):
    """The result for one subject in one run. `title` is for display; `budget_s` is the limit of a recovery time."""

    subject: TrackedSubject
    verdict: Verdict
    seconds: float | None = None
    budget_s: float | None = None
    title: str = ""
    is_estimate: bool = False
    workloads: tuple[str, ...] = ()  # what it is about
    is_explained: bool = False  # a weakness or a pytest test has the same failure, and says more about it
    # A failure is no longer reported once it is fixed. So it counts as passed in a run that does not have it, but has a
    # result that `retests` one of the things that it was `tested_by`.
    tested_by: tuple[str, ...] = ()
    retests: tuple[str, ...] = ()


def extract(run: Run) -> list[SubjectResult]:
    """Return the data points of a run, in order. Of several points for one subject, the worst is kept."""
    by_subject: dict[TrackedSubject, SubjectResult] = {}
    tests = (*_control_points(run), *_passed_test_points(run))
    for point in (*_matrix_points(run), *_fault_points(run), *_weakness_points(run), *tests):
        previous = by_subject.get(point.subject)
        if previous is None or VERDICTS.index(point.verdict) < VERDICTS.index(previous.verdict):
            by_subject[point.subject] = point
    return list(by_subject.values())


def merge(runs: Iterable[Sequence[SubjectResult]]) -> list[SubjectResult]:
    """Merge the points of several runs, given oldest first: the latest of each subject, with mean recovery times."""
    by_subject: dict[TrackedSubject, SubjectResult] = {}
    times: dict[TrackedSubject, list[float]] = defaultdict(list)
    for run in runs:
        retested = retests_of(run)
        for subject in [subject for subject, point in by_subject.items() if not retested.isdisjoint(point.tested_by)]:
            del by_subject[subject]  # added again below if this run still has the finding
        for point in run:
            if not conceals(point, by_subject.get(point.subject)):
                by_subject[point.subject] = point
            if point.subject.kind is Kind.RECOVERY and point.seconds is not None:
                times[point.subject].append(point.seconds)
    for subject, seconds in times.items():
        by_subject[subject] = structs.replace(by_subject[subject], seconds=mean(seconds))
    return list(by_subject.values())


def retests_of(run: Iterable[SubjectResult]) -> set[str]:
    """Return everything that the points of one run have tested."""
    return {name for point in run for name in point.retests}


def conceals(point: SubjectResult, earlier: SubjectResult | None) -> bool:
    """Return whether `point` is only an estimate that passes, after a measurement that failed. That is no retest."""
    is_open = earlier is not None and not earlier.is_estimate and earlier.verdict is Verdict.FAIL
    return is_open and point.is_estimate and point.verdict is Verdict.PASS


def _matrix_points(run: Run) -> Iterator[SubjectResult]:
    """Yield a point for each cell, and one for each service that says whether it is down now."""
    if run.matrix is None:
        return
    # If the matrix did not count for the run's verdict, an outage over the limit is no failure here either.
    violation = Verdict.FAIL if run.matrix.evaluated else Verdict.UNKNOWN
    for row in run.matrix.rows:
        down = violation if row.down_reason else Verdict.PASS
        yield SubjectResult(
            subject=TrackedSubject(Kind.SCENARIO, row.name, DOWN_NOW_SCENARIO),
            verdict=Verdict.WAIVED if row.waived else down,
            title=row.down_reason,
        )
        for cell in row.cells:
            yield SubjectResult(
                subject=TrackedSubject(Kind.SCENARIO, row.name, cell.scenario.value),
                verdict=violation if cell.fails else _verdict_unless_failed(cell),
                seconds=cell.seconds,
                title=matrix.format_cell(cell),
                is_estimate=cell.measured is None,
            )


def _verdict_unless_failed(cell: Cell) -> Verdict:
    if cell.effect is Effect.UNKNOWN:
        return Verdict.UNKNOWN
    return Verdict.WAIVED if cell.exceeds_limit else Verdict.PASS


def _fault_points(run: Run) -> Iterator[SubjectResult]:
    """Yield the verdict of each experiment, and then the mean of each outage and recovery time of each fault.

    The times always have the verdict `pass`, because the history judges them by their trend.
    """
    times: dict[TrackedSubject, list[float]] = defaultdict(list)
    limits_s: dict[TrackedSubject, float | None] = {}
    to_fix = [weakness for weakness in (run.plan.weaknesses if run.plan else ()) if not weakness.accepted_by]
    explained = {index for weakness in to_fix for index in weakness.experiments}
    failed_tests = {control.id for control in run.controls if control.verdict is Verdict.FAIL}
    services = _measured_services(run.plan) if run.plan else []  # only a plan looks for weaknesses
    for index, experiment in enumerate(run.experiments):
        name = changes.identity(experiment)
        is_retest = experiment.verdict in _CONCLUSIVE and not experiment.stop_reason
        yield SubjectResult(
            subject=TrackedSubject(Kind.FAULT, name),
            verdict=experiment.verdict,
            title=experiment.title,
            workloads=_workloads_of([experiment]),
            is_explained=index in explained or experiment.test in failed_tests,
            retests=tuple(_test_on(name, service) for service in services if is_retest),
        )
        if not experiment.proof.proven:
            continue  # the measurements cannot be attributed to an unverified fault
        if experiment.verdict is Verdict.WAIVED:
            continue  # the length of an accepted outage is no regression
        for (kind, label), timing in comparison.timings(experiment, run).items():
            if timing.cut_short:
                continue  # it shows when the fault was rolled back, not how long a recovery takes
            if kind != "step" and timing.seconds is not None and timing.verdict is not Verdict.UNKNOWN:
                subject = TrackedSubject(Kind.RECOVERY, name, label)
                times[subject].append(timing.seconds)
                limits_s[subject] = timing.budget_s
    for subject, seconds in times.items():
        yield SubjectResult(subject=subject, verdict=Verdict.PASS, seconds=mean(seconds), budget_s=limits_s[subject])


def _measured_services(plan: PlanResult) -> list[str]:
    """Return the services whose tests all have a result. A fault can pass with too few requests to show a weakness."""
    in_doubt = {each.test.service for each in plan.untested if each.omission is Omission.NOT_MEASURED}
    in_doubt |= {each.test.service for each in plan.tested if each.verdict is Verdict.UNKNOWN}
    return sorted({each.test.service for each in plan.tested} - in_doubt)


def _weakness_points(run: Run) -> Iterator[SubjectResult]:
    """A weakness is tested by the fault that first revealed it, and by its generated test."""
    if run.plan is None:
        return
    for weakness in (*run.plan.weaknesses, *run.plan.unconfirmed):
        verdict = Verdict.WAIVED if weakness.accepted_by else Verdict.FAIL
        faults = [
            _test_on(changes.identity(experiment), weakness.service)
            for index, experiment in enumerate(run.experiments)
            if index in weakness.experiments
        ]
        yield SubjectResult(
            subject=TrackedSubject(
                Kind.FINDING, weakness.kind.value, f"{weakness.workload} {weakness.dependency}".strip()
            ),
            verdict=verdict if weakness in run.plan.weaknesses else Verdict.UNKNOWN,
            title=weakness.evidence,
            workloads=(weakness.workload,),
            tested_by=(*faults[:1], _test_on(PurePosixPath(weakness.test_file).stem, weakness.workload)),
        )


def _passed_test_points(run: Run) -> Iterator[SubjectResult]:
    """Yield the user's pytest tests that passed. Those that failed are among the controls."""
    faults = defaultdict(list)
    for experiment in run.experiments:
        faults[experiment.test].append(experiment)
    for name in run.passed_tests:
        is_measured = all(fault.verdict is Verdict.PASS for fault in faults[name])
        workloads = _workloads_of(faults[name]) if is_measured else ()
        function = name.rpartition("::")[2]
        yield SubjectResult(
            subject=TrackedSubject(Kind.CONTROL, name),
            verdict=Verdict.PASS,
            retests=(
                name,
                name.partition("::")[0],
                *(_test_on(function, each) for each in workloads),
            ),
        )


def _workloads_of(experiments: Iterable[Experiment]) -> tuple[str, ...]:
    """Return the workloads that the experiments tested or probed."""
    names = (
        name for each in experiments for name in (each.application, *(request.application for request in each.targets))
    )
    return tuple(dict.fromkeys(filter(None, names)))


def _test_on(test: str, subject: str) -> str:
    """Identify a fault or a generated test together with what it tests. A test's name may lack the namespace."""
    return f"{test} on {subject}"


def _control_points(run: Run) -> Iterator[SubjectResult]:
    for control in run.controls:
        is_test = control.layer == TESTS_LAYER  # or a file of tests that could not be collected
        yield SubjectResult(
            subject=TrackedSubject(Kind.CONTROL, control.id),
            verdict=control.verdict,
            title=control.title,
            workloads=_workloads_of(each for each in run.experiments if each.test == control.id) if is_test else (),
            tested_by=(control.id,) if is_test else (),
            retests=() if is_test or control.verdict is Verdict.UNKNOWN else (control.id,),
        )
        if control.verdict is Verdict.UNKNOWN:
            continue
        for finding in control.findings:
            if not finding.advice:
                yield SubjectResult(
                    subject=_finding_subject(control, finding),
                    verdict=Verdict.WAIVED if finding.waiver else Verdict.FAIL,
                    title=finding.message,
                    workloads=(finding.object,),
                    tested_by=(control.id,),
                )


def _finding_subject(control: Control, finding: Finding) -> TrackedSubject:
    return TrackedSubject(Kind.FINDING, control.id, f"{finding.object} {finding.path}".strip())


class WaiverSummary(Struct, frozen=True, order=True, kw_only=True):
    """A waiver of one control, with the number of findings that it covers."""

    expires: str  # empty: never
    control: str
    title: str
    owner: str
    justification: str
    findings: int


def waivers(run: Run) -> list[WaiverSummary]:
    """Return the waivers that were applied in a run, sorted by expiry date."""
    covered = Counter((c.id, c.title, f.waiver) for c in run.controls for f in c.findings if f.waiver is not None)
    return sorted(
        WaiverSummary(
            expires="" if waiver.expires.startswith("9999") else waiver.expires,
            control=control,
            title=title,
            owner=waiver.owner,
            justification=waiver.justification + (f" ({waiver.ticket})" if waiver.ticket else ""),
            findings=findings,
        )
        for (control, title, waiver), findings in covered.items()
    )


def owners(run: Run) -> dict[TrackedSubject, str]:
    """Return the owner of each finding and matrix cell, according to the objects' labels and annotations."""
    by_subject = {
        _finding_subject(control, finding): finding.owner for control in run.controls for finding in control.findings
    }
    for row in run.matrix.rows if run.matrix else ():
        by_subject |= {
            TrackedSubject(Kind.SCENARIO, row.name, part): row.owner for part in (DOWN_NOW_SCENARIO, *Scenario)
        }
    return by_subject
