"""Turns the observer's results into the phases of the recovery and the checks on their timing."""

from __future__ import annotations

import msgspec

from evenkeel.chaos.checks import recoveries
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.faults.fault_checks import During, by_type
from evenkeel.chaos.faults.observers import recovery_steps
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Check, Phase, checked
from evenkeel.kube.clusters.cluster import ClusterError


def phases(run: ExperimentRun) -> list[Phase]:
    """Return the observed phases: which component detected the fault, which reacted, and what recovered."""
    return [
        Phase(
            kind=step.kind,
            at=run.clock.format_timestamp(step.at),
            since_injection_s=round(step.at - run.times.injected, 3),
            event=step.event,
            subject=step.subject,
            node=step.node,
            what=step.description,
        )
        for step in dict.fromkeys(recovery_steps(run.fault.observers, run.observed))
        if step.at is not None
    ]


def checks(run: ExperimentRun) -> list[Check]:
    """Return the checks on timed recovery steps, such as takeovers, and the fault's own checks.

    If the observation was cut short, a missing step is unknown, because it may have happened later. A late step still
    fails.
    """
    all_checks = [*_timed_checks(run), *fault_checks(run)]
    if not run.cut_short:
        return all_checks
    early = "the experiment ended too early to wait for it"
    return [
        _as_unknown(check, early) if check.verdict == FAIL and check.seconds is None else check for check in all_checks
    ]


def _timed_checks(run: ExperimentRun) -> list[Check]:
    timed = []
    for step in recovery_steps(run.fault.observers, run.observed):
        if not step.poller:
            continue
        limit_s = run.profile.budget(run.fault.id, step.name)
        history = run.observer.poll_history(step.poller)
        until = run.observer.until
        check = recoveries.evaluate(step, limit_s, history, run.times.injected, until)
        by_default = run.profile.budget_by_default(run.fault.id, step.name)
        if check.verdict == FAIL and check.budget_s is not None and by_default:
            check = msgspec.structs.replace(check, message=f"{check.message} ({by_default})")
        if (
            check.verdict == PASS
            and run.injection.journal_entry is not None
            and recoveries.follows_rollback(step, run.times.rollback_started)
        ):
            check = _as_unknown(check, "only after the rollback, so it is not known whether the cluster does it alone")
        timed.append(check)
    return timed


def fault_checks(run: ExperimentRun) -> list[Check]:
    """Return the fault's own checks. If polling had gaps, passes become unknown and failures remain."""
    return [result for check in by_type(run.fault.checks, During) for result in _evaluate(run, check)]


def _evaluate(run: ExperimentRun, check: During) -> list[Check]:
    try:
        results = check.evaluate(run.observed)
    except ClusterError as error:
        return [checked("claims", None, f"the effects of {run.fault.id} could not be read: {error}")]
    if not results:
        return []
    until = min(run.observer.until, run.times.rollback_started)
    histories = [run.observer.poll_history(poller) for poller in check.pollers or run.observer.kinds]
    gaps = "; ".join(filter(None, (history.describe_gap(run.times.injected, until) for history in histories)))
    reason = f"not all of it was observed: {gaps}"
    return [_as_unknown(result, reason) if result.verdict == PASS and gaps else result for result in results]


def _as_unknown(check: Check, reason: str) -> Check:
    return msgspec.structs.replace(check, verdict=UNKNOWN, message=f"{check.message}; {reason}")
