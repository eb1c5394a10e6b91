"""What the observer's looks say of a fault: the steps of the recovery, and whether they came in time."""

from __future__ import annotations

import msgspec

from evenkeel.chaos.checks import recoveries
from evenkeel.chaos.experiment_run import ExperimentRun
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Check, Phase, checked
from evenkeel.clusters.cluster import ClusterError


def phases(run: ExperimentRun) -> list[Phase]:
    """Which component detected the fault, which acted, and what works again."""
    return [
        Phase(
            kind=step.kind,
            at=run.clock.text(step.at),
            since_injection_s=round(step.at - run.injected, 3),
            event=step.event,
            subject=step.subject,
            node=step.node,
            what=step.what,
        )
        for step in dict.fromkeys(run.fault.steps(run.observed))
        if step.at is not None
    ]


def checks(run: ExperimentRun) -> list[Check]:
    """Times with a budget beside the outages, such as takeovers, and the fault's own claims. Where the observation was
    cut short, what was not seen may have happened later: that is unknown. A step that came too late still fails."""
    found = [*_budgeted(run), *claimed(run)]
    if not run.cut_short:
        return found
    early = "the experiment ended too early to wait for it"
    return [_doubted(check, early) if check.verdict == FAIL and check.seconds is None else check for check in found]


def _budgeted(run: ExperimentRun) -> list[Check]:
    found = []
    for step in run.fault.steps(run.observed):
        if not step.looks:
            continue
        budget_s = run.profile.budget(run.fault.id, step.name)
        sight, until = run.observer.sight(step.looks), run.observer.until
        check = recoveries.judge(step, budget_s, sight, run.injected, until)
        by_default = run.profile.budget_by_default(run.fault.id, step.name)
        if check.verdict == FAIL and check.budget_s is not None and by_default:
            check = msgspec.structs.replace(check, message=f"{check.message} ({by_default})")
        if check.verdict == PASS and run.entry is not None and recoveries.follows_rollback(step, run.healing):
            check = _doubted(check, "only after the rollback, so it is not known whether the cluster does it alone")
        found.append(check)
    return found


def claimed(run: ExperimentRun) -> list[Check]:
    """The fault's own checks on what was observed. Where part of it could not be read none has passed; a failure stays
    a failure."""
    try:
        claims = run.fault.claims(run.observed)
    except ClusterError as error:
        return [checked("claims", None, f"the effects of {run.fault.id} could not be read: {error}")]
    until = min(run.observer.until, run.healing)
    kinds = run.fault.claims_by or run.observer.kinds if claims else ()
    blind = "; ".join(filter(None, (run.observer.sight(kind).blind(run.injected, until) for kind in kinds)))
    doubt = f"not all of it was observed: {blind}"
    return [_doubted(check, doubt) if check.verdict == PASS and blind else check for check in claims]


def _doubted(check: Check, why: str) -> Check:
    return msgspec.structs.replace(check, verdict=UNKNOWN, message=f"{check.message}; {why}")
