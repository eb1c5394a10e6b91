"""Check takeovers, replacements and restarts against their budgets, by when the observer first saw them.

If the observer could not read the cluster at the time, the check is unknown: the step may have happened, or in time.
The message then says for how long the cluster could not be read, and the last error.
"""

from __future__ import annotations

from evenkeel.chaos.faults.fault import Step
from evenkeel.chaos.observing.sight import BLIND_S, Sight
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Check, Verdict
from evenkeel.prober.outage import RESOLUTION_S


def judge(step: Step, budget_s: float, sight: Sight, injected: float, until: float) -> Check:
    """`sight`: the looks that show it, from before `injected` to `until`, readings of their clock. What may have been
    in time, as far as two looks can tell, was in time. Pure."""
    budget = budget_s if step.judged else None
    if step.at is None:
        seconds = None
        verdict, said = _not_seen(step, budget, sight, injected, until)
    else:
        seconds = round(max(0.0, step.at - (injected if step.since is None else step.since)), 3)
        verdict, said = _seen(step.at, seconds, budget, sight, until)
        said = f"{step.what} after {seconds:.2f} s{said}"
    return Check(name=step.name, subject=step.subject, verdict=verdict, message=said, seconds=seconds, budget_s=budget)


def follows_rollback(step: Step, rollback_at: float) -> bool:
    """Return whether a step that the cluster must take unaided came after the rollback began (monotonic clock).

    A limit may be longer than its fault lasts. Pods that come back with their node were not replaced.
    """
    unaided = step.judged and step.name in ("replacement-ready", "takeover")
    return unaided and step.at is not None and step.at > rollback_at


def _seen(at: float, seconds: float, budget: float | None, sight: Sight, until: float) -> tuple[Verdict, str]:
    if budget is None:
        return PASS, ""
    said = f" ± {RESOLUTION_S:g}, budget {budget:g} s"
    if seconds - RESOLUTION_S <= budget:
        return PASS, said
    before = sight.last(at - 0.001)  # the look before the one that showed it
    unread = 0.0 if before is None else at - before
    if unread <= 2 * RESOLUTION_S or seconds - unread > budget:
        return FAIL, said
    return UNKNOWN, f"{said}; {sight.what} could not be read in the {unread:.1f} s before that{sight.because(until)}"


def _not_seen(step: Step, budget: float | None, sight: Sight, injected: float, until: float) -> tuple[Verdict, str]:
    last = sight.last(until)
    if last is None:
        blind = f"{sight.what} could never be read{sight.because(until)}"
    elif step.passes:
        blind = sight.blind(injected, until)
    elif injected < last and (until - last <= BLIND_S or (budget is not None and last - injected > budget)):
        blind = ""  # what lasts would have been seen by then, or was too late already
    else:
        blind = f"{sight.what} were last read {last - injected:.1f} s after the injection{sight.because(until)}"
    said = f"not seen: {step.what}"
    return (UNKNOWN, f"{said}, but {blind}") if blind else (FAIL, said)
