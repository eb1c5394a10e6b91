"""Keeps a node failure whose pods were evicted early from looking milder than it is.

To save time, Evenkeel may delete the pods of a failed node before their tolerations end. `skipped_s` is the waiting
time that this has saved.
"""

from __future__ import annotations

from msgspec.structs import replace

from evenkeel.base.result.impact import MIN_FAILED_REQUESTS, NEGLIGIBLE_OUTAGE_S
from evenkeel.chaos.history.history import History
from evenkeel.chaos.result import PASS, UNKNOWN, Check, RequestResult, parse_timestamp

CHECK_NAME = "early-eviction"


def checks(history: History) -> list[Check]:
    skipped_s = history.times.skipped_s
    message = f"the pods were evicted {skipped_s:.0f} s early; the limits of the later steps count those seconds"
    return [Check(name=CHECK_NAME, verdict=PASS, message=message, affects_verdict=False)] if skipped_s else []


def allow_for(history: History, request: RequestResult) -> RequestResult:
    """Return the request's result, marked as cut short if it had an outage after an early eviction.

    The early replacement of the pods may have ended that outage, so its length is only a lower bound. A pass then
    becomes unknown.
    """
    if not history.times.skipped_s or request.kind.startswith("api-"):
        return request
    evicted, ended = map(history.clock.to_unix_time, (history.times.evicted_early, history.times.rollback_started))
    windows = [
        window
        for window in request.outage_windows
        if evicted < parse_timestamp(window.end) and parse_timestamp(window.start) < ended
    ]
    if sum(window.failed for window in windows) < MIN_FAILED_REQUESTS:
        return request
    if parse_timestamp(windows[-1].end) - parse_timestamp(windows[0].start) <= NEGLIGIBLE_OUTAGE_S:
        return request
    if request.verdict == PASS:
        reason = f"it failed after an early eviction, and might have for {history.times.skipped_s:.0f} s more"
        request = replace(request, verdict=UNKNOWN, reason=reason)
    return replace(request, cut_short=True)
