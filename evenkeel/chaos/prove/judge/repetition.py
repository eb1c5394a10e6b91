"""The rollback of a rollout replaces every pod once more, so it can take the place of a repetition."""

from __future__ import annotations

from dataclasses import replace
from itertools import pairwise
from math import inf

from msgspec import structs

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import WeaknessKind
from evenkeel.chaos.clients.traffic import outages
from evenkeel.chaos.history.sample import ProbeOutcome
from evenkeel.chaos.prove.judge import diagnosis
from evenkeel.chaos.prove.judge.trial import Occurrence, Requests, Trial, outcome
from evenkeel.chaos.prove.plan.durations import LONG_BASELINE_S, PROPAGATION_S
from evenkeel.chaos.prove.plan.model import Application

_SLOW = (ProbeOutcome.TIMEOUT, ProbeOutcome.OK, ProbeOutcome.OTHER)  # a failure that is OK was late
_TIED_TO_A_POD = (WeaknessKind.CUT_AT_SHUTDOWN, WeaknessKind.READY_TOO_EARLY)


def is_repeated_by_rollback(application: Application, trial: Trial, occurrence: Occurrence) -> bool:
    """Return whether the rollout of one service and its rollback have each shown the weakness, with other pods.

    The trial is split in two where the rollback began (`trial.lifted`) and the old pods had exited, and each half is
    diagnosed on its own. This applies only to weaknesses that show when a pod starts or stops.
    """
    fault, requests = trial.fault, occurrence.requests
    if fault.kind is not Scenario.ROLLOUT or len(fault.victims) > 1:
        return False
    if requests is None or occurrence.weakness.kind not in _TIED_TO_A_POD:
        return False
    if trial.has_overlapped and any(outcome(call) in _SLOW for call in trial.failures(requests)):
        return False  # the faults of other lanes may have taken the CPU
    if occurrence.is_faint and _longest_success_s(trial, requests) < LONG_BASELINE_S:
        return False  # so few failures may be noise
    # The rollback begins while the last pod of the first revision may still be stopping.
    exits = [pod.exited for pod in trial.pods_of(fault.victims[0]) if pod.deleted < trial.lifted]
    boundary = max([trial.lifted, *exits]) + PROPAGATION_S
    if outages.is_failing(trial.calls(requests), boundary, within_s=0):
        return False  # one outage spans both halves, so it must not count twice
    rollout = replace(trial, ended=boundary)
    rollback = replace(trial, injected=trial.lifted, requests=[_since(sent, boundary) for sent in trial.requests])
    return all(
        any(seen.weakness.key == occurrence.weakness.key for seen in diagnosis.diagnose(half, application))
        for half in (rollout, rollback)
    )


def _longest_success_s(trial: Trial, requests: Requests) -> float:
    times = sorted([trial.injected, *(call.start for call in trial.failures(requests)), trial.ended])
    return max(end - start for start, end in pairwise(times))


def _since(requests: Requests, start: float) -> Requests:
    return replace(requests, history=structs.replace(requests.history, calls=requests.started_between(start, inf)))
