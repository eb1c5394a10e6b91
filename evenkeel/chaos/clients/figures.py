"""Computes the figures that a test asserts on, such as a client's success rate, latency and longest outage.

Each figure is a pure function of the client's call history. If the history can't show a figure, the function raises
`NotMeasuredError`, whose message says what to change in the test.

A fault is *lifted* when its rollback begins, if it keeps disrupting until then, as a freeze does. A call is *released*
if it hung until that moment and then succeeded. Such a success is due to the rollback, and not to the application.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Sequence
from itertools import accumulate, pairwise
from statistics import fmean, median

from msgspec import Struct
from msgspec.structs import replace

from evenkeel.chaos.clients.outages import SUCCESS_THRESHOLD, compute_outage
from evenkeel.chaos.clients.traffic import outages
from evenkeel.chaos.history import path_gaps
from evenkeel.chaos.history.calls import RESOLUTION_S, Call, CallHistory, by_name
from evenkeel.chaos.history.fault_times import FaultTimes
from evenkeel.chaos.history.latency import quantile
from evenkeel.chaos.history.poll_history import NEVER

JITTER_S = 0.25  # how long a busy machine may delay a call
STEADY_S = 2.0  # how long calls must keep succeeding, because some calls succeed even during a partial outage
# The share of failures during a fault may be this many times the share in the whole span before `success_rate` treats
# the rate as diluted. With a factor of 2, a success rate of 0.5 or less never counts as diluted.
MAX_DILUTION = 2
RECOVERY_HINT = "call eventually(client.succeeding, within_s=...) within the fault's block"
MORE_CALLS_HINT = "make more calls a second, or let the block last longer"


class NotMeasuredError(Exception):
    """The history does not show a figure."""


class Span(Struct, frozen=True):
    """The part of a client's history that a figure covers. In `in_effect`, the fault was certainly in place."""

    history: CallHistory
    start: float
    end: float
    in_effect: tuple[float, float] = (-NEVER, NEVER)
    faults: Sequence[FaultTimes] = ()  # the faults whose effect the calls must have sampled


def span_of(history: CallHistory, fault: FaultTimes | None = None) -> Span:
    """Return the span of the whole history or, given a `fault`, the span in which it may have affected the client.

    Raises `NotMeasuredError` if the fault was not proven, or if the client did not run throughout the fault.
    """
    if fault is None:
        return Span(history, history.start, history.end, faults=history.faults)
    if fault.proven == NEVER:
        raise NotMeasuredError("the fault has not started, or was not proven")
    last_step = max(at for at in (fault.proven, fault.rollback_finished, fault.healthy) if at < NEVER)
    if history.start > fault.injected or history.end < last_step:
        raise NotMeasuredError(
            "the client did not run throughout the fault; "
            "put its block around the fault's, or read its figures without during()"
        )
    end = min(fault.effects_ended, history.end)
    return Span(history, fault.injected, end, (fault.proven, fault.rollback_started), [fault])


def errors(span: Span) -> dict[str, int]:
    """Return how often each error occurred, the most frequent first.

    Finding no error raises `NotMeasuredError` if calls still hung when a fault was lifted, because they might have
    failed without the rollback.
    """
    _require_no_stall(span.history, span.start, span.end)
    found = Counter(call.error for call in _representative_calls(span) if call.error)
    if not found:
        _require_own_recovery(span)
    return dict(found.most_common())


def succeeded(span: Span) -> int:
    """Return the number of successful calls that began and ended within `span.in_effect`.

    The result is 0 only if a call failed or waited much longer than usual. Otherwise the client made too few calls to
    tell, and `NotMeasuredError` is raised.
    """
    start, end = span.in_effect
    calls = [call for call in _calls(span) if call.end >= start and call.start <= end]
    if count := sum(not call.error and start <= call.start and call.end <= end for call in calls):
        return count
    _require_no_stall(span.history, max(start, span.start), min(end, span.end))
    usual_s = median([call.duration_s for call in span.history.between(-NEVER, span.start)] or [NEVER])
    long_wait_s = 2 * usual_s + JITTER_S
    if not any(call.error or min(call.end, end) - max(call.start, start) > long_wait_s for call in calls):
        raise NotMeasuredError(f"no call began and ended while the fault was in place; {MORE_CALLS_HINT}")
    return 0


def success_rate(span: Span) -> float:
    """Return the share (0 to 1) of the calls that succeeded. A released call counts as a failure.

    The calls that were due while another call hung count as failures too. Otherwise a service that hangs for half of
    the time would seem to fail hardly any call.

    If an outage ended only because the fault was rolled back, the rate depends on how long the client ran before and
    after the fault. `NotMeasuredError` is raised if that time dilutes the share of failures by more than
    `MAX_DILUTION`.
    """
    _require_no_stall(span.history, span.start, span.end)
    weighted, released = _weighted_calls(span), _released_calls(span)
    rate = _rate(weighted, released)
    for fault in _lifted_faults(span):
        within = [
            (call, weight) for call, weight in weighted if fault.injected <= call.end and call.start < fault.lifted
        ]
        if within and 1 - _rate(within, released) > MAX_DILUTION * (1 - rate):
            _require_own_recovery(replace(span, faults=[fault]), f"{RECOVERY_HINT}, or let that block last longer")
    return rate


def _rate(weighted: Sequence[tuple[Call, int]], released: Collection[Call]) -> float:
    return sum(call.ok and call not in released for call, _ in weighted) / sum(weight for _, weight in weighted)


def latency_s(span: Span, share: float) -> float:
    """Return the latency quantile `share` (0 to 1) of the successful calls, in seconds.

    The result is corrected for coordinated omission: a call that hung counts once for each call that was due meanwhile.
    A released call could have taken any time, so it counts as slower than all others. `NotMeasuredError` is raised if
    the quantile falls on a released call.
    """
    successes = [call for call, weight in _weighted_calls(span) if call.ok for _ in range(weight)]
    if not successes:
        raise NotMeasuredError(f"no call succeeded ({outages.describe_failures(_calls(span))})")
    released = _released_calls(span)
    seconds = quantile(sorted(NEVER if call in released else call.duration_s for call in successes), share)
    if seconds == NEVER:
        raise NotMeasuredError(
            f"it depends on calls that were still waiting when the fault was rolled back; {RECOVERY_HINT}"
        )
    return seconds


def max_outage_s(span: Span) -> float:
    """Return an upper bound of the longest total or partial outage, in seconds.

    An outage that continues after the span counts in full. If calls with one name failed or were slow, they are also
    measured separately, so that the successes of calls with other names don't hide their outage.
    """
    calls = _calls(span)
    _require_own_recovery(span)
    later = by_name(call for call in span.history.calls if call.start > span.end)
    longest_s = compute_outage(calls, since=span.start, until=span.end).at_most
    for name, named in by_name(calls).items():
        if any(call.error or call.duration_s > RESOLUTION_S for call in named):
            named += _until_recovery(named, later.get(name, ()))
            # The calls after the span now count too, so the relay must also have worked for them.
            _require_path(span.history, span.end, named[-1].end)
            outage = compute_outage(named, since=span.start, until=span.end)
            longest_s = max(longest_s, outage.proven_s, outage.longest + outage.error_bar)
    return longest_s


def succeeding(history: CallHistory, since: float) -> bool | None:
    """Return whether the calls from `since` on succeed steadily, or None if it is too early to tell.

    That takes no failure, at least `SUCCESS_THRESHOLD` calls and `STEADY_S` seconds. The latest calls of each name must
    have succeeded too, even if they were made before `since`.
    """
    if history.problem:
        raise NotMeasuredError(history.problem)
    recent = history.between(since, NEVER)
    if any(call.error for call in recent):
        return False
    # Calls that a slow or broken relay affected are unmeasured, so only the calls after them are evidence.
    since = max([since, *(ended for _, ended in history.unmeasured)])
    new = [call for call in recent if call.start >= since]
    if len(new) < SUCCESS_THRESHOLD or not history.is_complete(max(new[0].end, since + STEADY_S)):
        return None
    return not any(outages.is_failing(named, history.end, STEADY_S) for named in by_name(history.calls).values())


def has_sampled(history: CallHistory, fault: FaultTimes) -> bool:
    """Return whether the client has observed the fault for long enough to measure it.

    It has if `SUCCESS_THRESHOLD` calls began and ended after the fault was proven, or if so much time has passed that a
    hanging call can be told from a normal one.
    """
    starts = [call.start for call in history.calls if call.start >= fault.proven]
    if len(starts) >= SUCCESS_THRESHOLD and history.is_complete(starts[-1]):
        return True
    usual_s = median([call.duration_s for call in history.calls if call.ok] or [0.0])
    return history.end - fault.proven >= STEADY_S + SUCCESS_THRESHOLD * usual_s


def _lifted_faults(span: Span) -> list[FaultTimes]:
    return [fault for fault in span.faults if span.start < fault.lifted < span.end]


def _released_calls(span: Span) -> set[Call]:
    """Return the successful calls that hung until a fault was lifted.

    A slow call is not included if other calls took about as long and finished while the fault was in place, as they do
    under a network delay.
    """
    released: set[Call] = set()
    for fault in _lifted_faults(span):
        for calls in by_name(span.history.calls).values():
            unaided = [call.duration_s for call in calls if call.ok and fault.injected <= call.end <= fault.lifted]
            slowest_s = max(unaided, default=0.0)
            explained_s = min(slowest_s + RESOLUTION_S, 2 * slowest_s + JITTER_S)
            released.update(call for call in _waiting(calls, fault.lifted) if call.ok and call.duration_s > explained_s)
    return released


def _require_own_recovery(span: Span, hint: str = RECOVERY_HINT) -> None:
    for lifted in (fault.lifted for fault in _lifted_faults(span)):
        for name, calls in by_name(span.history.between(span.start, span.end)).items():
            is_waiting = bool(_waiting([call for call in span.history.calls if call.name == name], lifted))
            if is_waiting or outages.is_failing(calls, lifted, RESOLUTION_S):
                raise NotMeasuredError(
                    f"{name} was still {'waiting' if is_waiting else 'failing'} when the fault was rolled back; {hint}"
                )


def _waiting(calls: Sequence[Call], at: float) -> list[Call]:
    """Return the calls that were in flight at the time `at` and took unusually long."""
    usual_s = median(call.duration_s for call in calls)
    slowest_s = max((call.duration_s for call in calls if call.end <= at), default=NEVER)
    in_flight = (call for call in calls if call.start < at < call.end)
    return [
        call for call in in_flight if _is_late(call.duration_s, usual_s) or call.duration_s > 2 * slowest_s + JITTER_S
    ]


def _is_late(duration_s: float, usual_s: float) -> bool:
    return duration_s > 2 * usual_s + RESOLUTION_S


def _until_recovery(calls: Sequence[Call], later: Sequence[Call]) -> Sequence[Call]:
    """Return the `later` calls up to the end of an outage that is still open at the end of `calls`."""
    recent = list(calls[-SUCCESS_THRESHOLD:])
    for count, call in enumerate(later):
        if not any(recent_call.error for recent_call in recent):
            return later[:count]
        recent = [*recent[1:], call]
    if recent[-1].error:
        raise NotMeasuredError(
            f"the outage of {recent[-1].name} had not ended ({recent[-1].error}); "
            "wait for that within the client's block, with eventually(client.succeeding, within_s=...)"
        )
    return later


def _calls(span: Span) -> list[Call]:
    history = span.history
    if history.problem:
        raise NotMeasuredError(history.problem)
    # `ended_within` names a fault, such as a rollout, that was still under way when the client ended.
    if history.ended_within and span.end >= history.end:
        raise NotMeasuredError(
            f"the client ended too early to see the outage of {history.ended_within}; "
            "put the client's block around the fault's, or call wait_for_recovery() before the client ends"
        )
    if not history.is_complete(span.end):
        raise NotMeasuredError("a call was still in flight when the client was interrupted")
    _require_path(history, span.start, span.end)
    if calls := history.between(span.start, span.end):
        return calls
    raise NotMeasuredError(f"no call was made in those {span.end - span.start:.1f} s; {MORE_CALLS_HINT}")


def _representative_calls(span: Span) -> list[Call]:
    """Return the calls in the span, unless the client paused for so long that it may have missed a fault."""
    calls = _calls(span)
    for fault in span.faults:
        # Check two periods: from the injection until the rollback had finished, and until the cluster was healthy.
        for fault_end in (fault.rollback_finished, fault.healthy):
            start, end = max(fault.injected, span.start), min(fault_end, span.end)
            made = span.history.between(start, end)
            pause_s = _longest_pause_s(made, start, end)
            if pause_s > max(RESOLUTION_S + JITTER_S, (end - start) / 2) and all(call.ok for call in made):
                raise NotMeasuredError(
                    f"no call was made for {pause_s:.1f} of a fault's {end - start:.1f} s; {MORE_CALLS_HINT}"
                )
    return calls


def _longest_pause_s(calls: Sequence[Call], start: float, end: float) -> float:
    idle_since = accumulate((call.end for call in calls), max, initial=start)
    return max(until - since for since, until in zip(idle_since, [*(call.start for call in calls), end], strict=True))


def _weighted_calls(span: Span) -> list[tuple[Call, int]]:
    """Return each call with the number of calls that it stands for.

    A client makes no calls while it waits for a response. A failed or late call therefore stands for all the calls that
    the client would have made in that time at its normal interval.
    """
    calls = _representative_calls(span)
    usual_s = {name: median(call.duration_s for call in named) for name, named in by_name(span.history.calls).items()}

    def hung_s(call: Call, next_start: float, since: float = -NEVER) -> float:
        """Return how long a failed or late call hung between `since` and the next call, or 0 for any other call."""
        until = min(call.end, next_start)
        is_late = _is_late(until - call.start, usual_s[call.name])
        return until - max(call.start, since) if call.error or is_late else 0.0

    pairs = pairwise(span.history.calls)
    intervals = [later.start - call.start for call, later in pairs if call.ok and not hung_s(call, later.start)]
    # If the normal interval is unknown or 0, it is taken as infinite, which gives every call the weight 1.
    interval_s = fmean(intervals or [NEVER]) or NEVER
    next_starts = [*(call.start for call in calls[1:]), span.end]
    return [
        (call, max(1, round(hung_s(call, next_start, span.start) / interval_s)))
        for call, next_start in zip(calls, next_starts, strict=True)
    ]


def _require_path(history: CallHistory, start: float, end: float) -> None:
    if periods := history.unmeasured_between(start, end):
        raise NotMeasuredError(f"{path_gaps.describe(periods)}; repeat the test, or measure it with chaos.probe")


def _require_no_stall(history: CallHistory, start: float, end: float) -> None:
    for began, ended in history.stalls:
        if min(ended, end) - max(began, start) > min(JITTER_S, (end - start) / 2):
            raise NotMeasuredError(
                f"the client itself did not run for {ended - began:.1f} s, so calls were not made; "
                "give the test more CPU, or assert on max_outage_s, which includes that time"
            )
