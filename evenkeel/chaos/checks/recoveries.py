"""Check takeovers, replacements and restarts against their time limits, by when the observer first saw them.

If the observer could not read the cluster at the time, the check is unknown, because the step may have happened in
time.
"""

from __future__ import annotations

from collections.abc import Iterable

from msgspec.structs import replace

from evenkeel.base.profile import Profile
from evenkeel.chaos.clients.outages import MAX_IGNORED_GAP_S
from evenkeel.chaos.history.fault_times import WallClock
from evenkeel.chaos.history.history import History
from evenkeel.chaos.history.poll_history import MAX_POLL_GAP_S, PollHistory
from evenkeel.chaos.history.recovery_step import RecoveryStep
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Check, Phase, Verdict

PHASE_ORDER = ("detected", "acted", "recovered")


def phases(steps: Iterable[RecoveryStep], injected: float, clock: WallClock) -> list[Phase]:
    """Return the steps that were seen, in order of time. Those from the same poll are in causal order."""
    seen = [
        Phase(
            kind=step.kind,
            at=clock.format_timestamp(step.at),
            since_injection_s=round(step.at - injected, 3),
            event=step.event,
            subject=step.component,
            node=step.node,
            what=step.description,
        )
        for step in dict.fromkeys(steps)
        if step.at is not None
    ]
    return sorted(seen, key=lambda phase: (phase.since_injection_s, PHASE_ORDER.index(phase.kind)))


def checks(history: History, policy: Profile) -> list[Check]:
    # Only a required step has a `poller`, which names the polls that can show it.
    step_checks = [_check(history, policy, step) for step in history.cluster.steps if step.poller]
    return allow_for_early_end(step_checks) if history.cut_short else step_checks


def _check(history: History, policy: Profile, step: RecoveryStep) -> Check:
    """Check one recovery step, such as a leader's takeover, against the policy's time limit.

    The seconds that an early eviction has skipped are added to the step's duration. A step that the cluster must take
    by itself is unknown if it came only after the rollback.
    """
    fault, cluster, times = history.experiment.fault, history.cluster, history.times
    since = times.injected if step.since is None else step.since
    if step.at is not None and (skipped_s := times.skipped_between(since, step.at)):
        description = f"counting the {skipped_s:.0f} s that were skipped, {step.description}"
        step = replace(step, since=since - skipped_s, description=description)
    check = evaluate(
        step, policy.budget(fault, step.name), cluster.polls_of(step.poller), times.injected, cluster.until
    )
    # If the policy has no limit for this step, the message names the default setting that was applied.
    if check.verdict == FAIL and step.timed and (setting := policy.budget_by_default(fault, step.name)):
        return replace(check, message=f"{check.message} ({setting})")
    if check.verdict == PASS and history.has_rollback and follows_rollback(step, times.rollback_started):
        return as_unknown(check, "only after the rollback, so it is not known whether the cluster does it alone")
    return check


def allow_for_early_end(observed: Iterable[Check]) -> list[Check]:
    """A step that was not seen becomes unknown, because it may have come later.

    A step that was seen too late still fails.
    """
    early = "the experiment ended too early to wait for it"
    return [
        as_unknown(check, early) if check.verdict == FAIL and check.seconds is None else check for check in observed
    ]


def as_unknown(check: Check, reason: str) -> Check:
    return replace(check, verdict=UNKNOWN, message=f"{check.message}; {reason}")


def evaluate(step: RecoveryStep, limit_s: float, history: PollHistory, injected: float, until: float) -> Check:
    """Check that a recovery step happened within `limit_s` seconds.

    `history` has the polls that can show the step, from before `injected` to `until` (monotonic times). A step passes
    if it exceeds the limit by no more than the resolution of the measurement.
    """
    limit = limit_s if step.timed else None
    if step.at is None:
        seconds = None
        verdict, message = _evaluate_missing(step, limit, history, injected, until)
    else:
        seconds = round(max(0.0, step.at - (injected if step.since is None else step.since)), 3)
        verdict, message = _evaluate_observed(step.at, seconds, limit, history, until)
        message = f"{step.description} after {seconds:.2f} s{message}"
    return Check(
        name=step.name, subject=step.component, verdict=verdict, message=message, seconds=seconds, budget_s=limit
    )


def follows_rollback(step: RecoveryStep, rollback_at: float) -> bool:
    """Return whether a step that the cluster must take unaided came after the rollback began (monotonic clock).

    A step's limit may be longer than the fault lasts, so the rollback can help it pass. For example, pods that come
    back with their node have not been replaced.
    """
    unaided = step.timed and step.name in ("replacement-ready", "takeover")
    return unaided and step.at is not None and step.at > rollback_at


def _evaluate_observed(
    at: float, seconds: float, limit: float | None, history: PollHistory, until: float
) -> tuple[Verdict, str]:
    """A late step is unknown if the polls had a gap before it, in which the step may have happened in time."""
    if limit is None:
        return PASS, ""
    message = f" ± {MAX_IGNORED_GAP_S:g}, limit {limit:g} s"
    if seconds - MAX_IGNORED_GAP_S <= limit:
        return PASS, message
    previous_poll = history.last_success(at - 0.001)  # the poll before the one that showed the step
    unread_s = 0.0 if previous_poll is None else at - previous_poll
    if unread_s <= 2 * MAX_IGNORED_GAP_S or seconds - unread_s > limit:
        return FAIL, message
    gap = f"{history.kind} could not be read in the {unread_s:.1f} s before that"
    return UNKNOWN, f"{message}; {gap}{history.last_error_suffix(until)}"


def _evaluate_missing(
    step: RecoveryStep, limit: float | None, history: PollHistory, injected: float, until: float
) -> tuple[Verdict, str]:
    last = history.last_success(until)
    if last is None:
        gap = f"{history.kind} could never be read{history.last_error_suffix(until)}"
    elif step.transient:
        # The state may have begun and ended between two polls, so any gap in the polls can hide it.
        gap = history.describe_gap(injected, until)
    elif injected < last and (until - last <= MAX_POLL_GAP_S or (limit is not None and last - injected > limit)):
        # The state would have lasted, and the last poll came near the end or after the time limit. So the step
        # certainly did not happen in time.
        gap = ""
    else:
        gap = f"{history.kind} were last read {last - injected:.1f} s after the injection"
        gap += history.last_error_suffix(until)
    message = f"not seen: {step.description}"
    return (UNKNOWN, f"{message}, but {gap}") if gap else (FAIL, message)
