"""Questions about the failures among some calls."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

from evenkeel.base.result.measurement import TRAFFIC_KIND
from evenkeel.base.result.model import Experiment, RequestResult
from evenkeel.chaos.clients.outages import SUCCESS_THRESHOLD, is_relapse
from evenkeel.chaos.history.calls import Call

MIN_REQUESTS = 3  # of one name during the fault


def split(requests: Sequence[Call], start: float, timeout_s: float) -> tuple[list[Call], list[Call]]:
    before: list[Call] = []
    after: list[Call] = []
    for request in requests:
        (before if min(request.end, request.start + timeout_s) < start else after).append(request)
    return before, after


def is_failing(requests: Sequence[Call], at: float, within_s: float) -> bool:
    """Return whether one of the last requests before `at` failed, or any within the `within_s` seconds before it."""
    sent = [request for request in requests if request.start <= at]
    recent = [request for request in sent if request.end > at - within_s]
    return any(request.error for request in (*sent[-SUCCESS_THRESHOLD:], *recent))


def may_relapse(requests: Sequence[Call]) -> bool:
    """Return whether a failure of the next request might count as a part of an earlier outage."""
    failed = [index for index, request in enumerate(requests) if request.error]
    return bool(failed) and is_relapse(requests[-1].start - requests[failed[-1]].start, len(requests) - 1 - failed[-1])


def describe_failures(requests: Sequence[Call]) -> str:
    """Return the most frequent errors, such as "12 × status 503"."""
    errors = Counter(request.error for request in requests if request.error)
    return ", ".join(f"{count} × {error}" for error, count in errors.most_common(3))


def disturbed(experiment: Experiment) -> list[RequestResult]:
    return [request for request in experiment.targets if request.kind == TRAFFIC_KIND and request.outage_windows]
