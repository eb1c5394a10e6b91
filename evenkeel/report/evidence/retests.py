"""Pairs each failure in a series of runs with the later run that passed."""

from __future__ import annotations

from collections.abc import Iterable

from msgspec import Struct

from evenkeel.base.result.model import Run, Verdict
from evenkeel.report import points
from evenkeel.report.points import Kind, TrackedSubject


class Failure(Struct, kw_only=True):
    """A fault or control that failed in one run, or in several runs without a pass between them."""

    subject: TrackedSubject
    title: str
    runs: list[Run] = []
    retest: Run | None = None  # the next run in which it passed


def failures(runs: Iterable[Run]) -> list[Failure]:
    """Return the faults and controls that failed in `runs`, in chronological order, each with its retest if any.

    A failure stays open, and collects each further run in which the same fault or control fails, until a run passes it
    or gives only advice. That run is its retest. If it fails again afterwards, that is a new failure.
    """
    all_failures: list[Failure] = []
    still_open: dict[TrackedSubject, Failure] = {}
    for run in sorted(runs, key=lambda run: run.started):
        for point in points.extract(run):
            if point.subject.kind not in (Kind.FAULT, Kind.CONTROL):
                continue
            if point.verdict is Verdict.FAIL:
                if point.subject not in still_open:
                    still_open[point.subject] = Failure(subject=point.subject, title=point.title)
                    all_failures.append(still_open[point.subject])
                still_open[point.subject].runs.append(run)
            elif point.verdict in (Verdict.PASS, Verdict.ADVICE) and point.subject in still_open:
                still_open.pop(point.subject).retest = run
        # A failed pytest test is recorded as a control, but a passed one only in `passed_tests`. A file that could not
        # be collected passes its retest when one of its tests passes.
        for name in {*run.passed_tests, *(test.partition("::")[0] for test in run.passed_tests)}:
            failure = still_open.get(TrackedSubject(Kind.CONTROL, name))
            if failure is not None and failure.runs[-1] is not run:
                still_open.pop(failure.subject).retest = run
    return all_failures
