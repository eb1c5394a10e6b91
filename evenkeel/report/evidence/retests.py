"""Pairs each failure in a series of runs with the later run that passed."""

from __future__ import annotations

from collections.abc import Iterable

from msgspec import Struct

from evenkeel.base.result.model import Run
from evenkeel.report import points
from evenkeel.report.points import Kind, TrackedSubject
from evenkeel.report.trends import Trend, compute_trends


class Failure(Struct, kw_only=True):
    """A control, fault, weakness or test that failed in one run, or in several runs without a pass between them."""

    subject: TrackedSubject
    title: str
    first: Run
    last: Run
    retest: Run | None  # the next run in which it passed


def failures(runs: Iterable[Run]) -> list[Failure]:
    """Return the failures of `runs` as the history has them, in chronological order.

    A control stands for its findings, and a weakness for the faults that revealed it.
    """
    ordered = sorted(runs, key=lambda run: run.started)
    controls = {control.id for run in ordered for control in run.controls}

    def is_listed(trend: Trend) -> bool:
        is_weakness = trend.subject.kind is Kind.FINDING and trend.subject.name not in controls
        return is_weakness or trend.subject.kind in (Kind.CONTROL, Kind.FAULT)

    found = [
        Failure(
            subject=trend.subject,
            title=point.title,
            first=ordered[failure.first],
            last=ordered[failure.last],
            retest=None if failure.fixed is None else ordered[failure.fixed],
        )
        for trend in filter(is_listed, compute_trends([points.extract(run) for run in ordered]))
        for failure in trend.failures
        if (point := trend.history[failure.last]) and not point.is_explained
    ]
    return sorted(found, key=lambda failure: failure.first.started)
