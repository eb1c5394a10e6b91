"""Judges each named request of a locustfile, and whether Locust itself kept working."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence

from msgspec.structs import replace

from evenkeel.base.profile import matches_any_glob
from evenkeel.base.profile.fields import MAX_LOCUST_USERS
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.checks import call_results
from evenkeel.chaos.clients.traffic import outages
from evenkeel.chaos.clients.traffic.user_traffic import CPU_HINT, OTHER_NAMES, TOO_MANY_NAMES
from evenkeel.chaos.history import path_gaps
from evenkeel.chaos.history.calls import RESOLUTION_S, Call
from evenkeel.chaos.history.locust_recording import MAX_SATURATED_TIME_FRACTION, LocustRun, Status, saturated_fraction
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Check, RequestResult
from evenkeel.model.impact.outage_limit import OutageLimit

CHECK_NAME = "locustfile"
MAX_JUDGED_S = 3600.0  # stands in for the length of a disruption that never ended
LONG_GAP_CHANCE = 0.02  # that a request pauses for longer than its limit, with the number of users that is advised


def evaluate(
    locust: LocustRun,
    period: call_results.Period,
    limit_s: float | None,
    observe_only: Sequence[str] = (),
    *,
    is_lossless: bool = False,
) -> tuple[list[RequestResult], Check]:
    """Return the result for each request name, and the check on Locust. Those in `observe_only` have no limit.

    If Locust may have missed failures, each pass becomes unknown. If Locust was overloaded, each failure does too.
    `is_lossless` is that of `OutageLimit`.
    """
    recording = locust.recording
    named = recording.by_name(locust.timeout_s)
    evaluated = {name: calls for name, calls in named.items() if not matches_any_glob(name, observe_only)}
    until = max(recording.until, period.start)
    limit = OutageLimit(limit_s, is_lossless=is_lossless)
    limits = {
        name: limit.after_failures(sum(not call.ok for call in calls)).seconds for name, calls in evaluated.items()
    }
    request_results = [
        call_results.measure(name, calls, period, until, limit_s=limits.get(name), timeout_s=locust.timeout_s)
        for name, calls in named.items()
    ]
    started = min((calls[0].start for calls in named.values() if calls), default=until)
    request_results = [
        _with_enough_users(request, len(named[request.name]) / max(until - started, 1.0), locust.users, period)
        for request in request_results
    ]
    statuses = [status for status in recording.statuses if status.at >= period.start]
    problems = _problems(locust, statuses, evaluated, limit_s)
    doubted_verdicts = {PASS} if problems else set()
    if (saturated := saturated_fraction(statuses)) > MAX_SATURATED_TIME_FRACTION:
        problems.append(f"Locust itself was the bottleneck {saturated:.0%} of the time: {CPU_HINT}")
        doubted_verdicts = {PASS, FAIL}  # an overloaded Locust may have caused the timeouts itself
    request_results = [
        replace(request, verdict=UNKNOWN, reason=f"see the check {CHECK_NAME}")
        if request.verdict in doubted_verdicts
        else request
        for request in request_results
    ]
    hosts = join_truncated(recording.hosts or ["no host"])
    summary = f"{locust.file}: {locust.users} users sent {sum(map(len, named.values()))} requests to {hosts}"
    if unmeasured := recording.unmeasured(locust.timeout_s):  # the requests count that time as having no success
        summary += f"; {path_gaps.describe(unmeasured)}"
    return request_results, Check(
        name=CHECK_NAME, verdict=UNKNOWN if problems else PASS, message="; ".join([summary, *problems])
    )


def _with_enough_users(request: RequestResult, rate: float, users: int, period: call_results.Period) -> RequestResult:
    """Name a number of users in the advice for a request that was too rare. `users` have sent it at `rate` a second.

    Users that act independently send requests as a Poisson process, whose gaps exceed a time t with the chance
    exp(-rate * t).
    """
    if request.verdict is not UNKNOWN or not rate:
        return request
    duration_s = max(1.0, min(period.end - period.start, MAX_JUDGED_S))
    gap_s = min(max(request.budget_s or 0.0, 1.0), duration_s / outages.MIN_REQUESTS)

    def is_enough(count: int) -> bool:
        raised = rate * count / users
        return raised * gap_s > 1 and raised * duration_s * math.exp(-raised * gap_s) < LONG_GAP_CHANCE

    enough = next(filter(is_enough, range((users // 10 + 1) * 10, MAX_LOCUST_USERS + 1, 10)), None)
    advice = f"run about {enough} users instead of {users}"
    if enough is None:
        advice = f"even {MAX_LOCUST_USERS} users would be too few, so give its task more weight or less waiting time"
    return replace(request, reason=request.reason.replace(call_results.MORE_USERS, advice))


def _problems(
    locust: LocustRun, statuses: Sequence[Status], evaluated: Mapping[str, Sequence[Call]], limit_s: float | None
) -> list[str]:
    recording = locust.recording
    problems = [reason] if (reason := locust.early_end or recording.error) else []
    if not statuses:
        return problems or ["Locust reported nothing during the disruption"]
    max_blocked_s = math.inf if limit_s is None else max(limit_s, locust.timeout_s)
    problems += recording.user_problems(statuses, locust.users, max_blocked_s)
    # Once there are too many request names, further requests are recorded under this single name.
    if OTHER_NAMES in evaluated:
        problems.append(TOO_MANY_NAMES)
    if limit_s is None:  # the fault is meant to cause an outage, but not one that outlasts it
        problems += [
            f"{name} still failed at the end"
            for name, calls in evaluated.items()
            if outages.is_failing(calls, recording.until, RESOLUTION_S)
        ]
    return problems
