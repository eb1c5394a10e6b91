"""What the observer's looks say of a fault: the steps of the recovery, and whether they came in time."""

from __future__ import annotations

import msgspec

from evenkeel.chaos.checks import recoveries
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Check, Phase, checked
from evenkeel.chaos.trial import Trial
from evenkeel.clusters.cluster import ClusterError


def phases(trial: Trial) -> list[Phase]:
    """Which component detected the fault, which acted, and what works again."""
    return [
        Phase(
            kind=step.kind,
            at=trial.clock.text(step.at),
            since_injection_s=round(step.at - trial.injected, 3),
            event=step.event,
            subject=step.subject,
            node=step.node,
            what=step.what,
        )
        for step in dict.fromkeys(trial.fault.steps(trial.observed))
        if step.at is not None
    ]


def checks(trial: Trial) -> list[Check]:
    """Times with a budget beside the outages, such as takeovers, and the fault's own claims. Where the observation was
    cut short, what was not seen may have happened later: that is unknown. A step that came too late still fails."""
    found = [*_budgeted(trial), *claimed(trial)]
    if not trial.cut_short:
        return found
    early = "the experiment ended too early to wait for it"
    return [_doubted(check, early) if check.verdict == FAIL and check.seconds is None else check for check in found]


def _budgeted(trial: Trial) -> list[Check]:
    found = []
    for step in trial.fault.steps(trial.observed):
        if not step.looks:
            continue
        budget_s = trial.profile.budget(trial.fault.id, step.name)
        sight, until = trial.observer.sight(step.looks), trial.observer.until
        check = recoveries.judge(step, budget_s, sight, trial.injected, until)
        by_default = trial.profile.budget_by_default(trial.fault.id, step.name)
        if check.verdict == FAIL and check.budget_s is not None and by_default:
            check = msgspec.structs.replace(check, message=f"{check.message} ({by_default})")
        if check.verdict == PASS and trial.entry is not None and recoveries.follows_rollback(step, trial.healing):
            check = _doubted(check, "only after the rollback, so it is not known whether the cluster does it alone")
        found.append(check)
    return found


def claimed(trial: Trial) -> list[Check]:
    """The fault's own checks on what was observed. Where part of it could not be read none has passed; a failure stays
    a failure."""
    try:
        claims = trial.fault.claims(trial.observed)
    except ClusterError as error:
        return [checked("claims", None, f"the effects of {trial.fault.id} could not be read: {error}")]
    until = min(trial.observer.until, trial.healing)
    kinds = trial.fault.claims_by or trial.observer.kinds if claims else ()
    blind = "; ".join(filter(None, (trial.observer.sight(kind).blind(trial.injected, until) for kind in kinds)))
    doubt = f"not all of it was observed: {blind}"
    return [_doubted(check, doubt) if check.verdict == PASS and blind else check for check in claims]


def _doubted(check: Check, why: str) -> Check:
    return msgspec.structs.replace(check, verdict=UNKNOWN, message=f"{check.message}; {why}")
