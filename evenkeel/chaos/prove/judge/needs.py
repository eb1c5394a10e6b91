"""Tells from a fault on a service's calls which requests need the dependency, and which can do without it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from math import inf

from evenkeel.base.result.plan import Stage
from evenkeel.chaos.clients.probes.probes import HANG_S
from evenkeel.chaos.history.calls import Call
from evenkeel.chaos.history.sample import ProbeOutcome
from evenkeel.chaos.prove.judge.scene import Scene
from evenkeel.chaos.prove.judge.trial import MIN_CALLS, Requests, Trial, mostly, outcome
from evenkeel.chaos.prove.plan.durations import FINAL_REFUSAL_S, PROPAGATION_S

UNQUEUED_S = 3.0  # for this long after a blackhole begins, requests are assumed not to queue behind each other
LAST_CALLS_S = 1.0  # calls that begin this close to the rollback are ignored, because they may end after it
FAILING_SHARE = 0.2  # the share of a client's calls that must fail to show that it needs the dependency


def independent(scene: Scene) -> list[Requests]:
    """Return the real requests that a blackhole has shown not to need the scene's dependency.

    A blackhole ends with a refusal. A request that succeeds then does not need the dependency, even if it failed while
    calls were kept waiting. Other faults on the same call use what its blackhole has shown.
    """
    trial = scene.trial
    real = [requests for requests in (*trial.of([scene.service]), *scene.own_clients) if requests.may_be_real]
    if trial.fault.kind is not Stage.BLACKHOLE:
        known = scene.application.call(scene.test).not_needed_by
        return [requests for requests in real if requests.name in known]
    late = falling_back_late(scene)
    return [requests for requests in real if requests is late or _succeeds_without(trial, requests)]


def _succeeds_without(trial: Trial, requests: Requests) -> bool:
    """Return whether all calls of a client succeeded, either throughout the blackhole or during its final refusal."""
    starts = (trial.in_place, trial.lifted - FINAL_REFUSAL_S)
    periods = (requests.started_between(start, trial.lifted - LAST_CALLS_S) for start in starts)
    return any(
        len(sent) >= MIN_CALLS and all(call.ok for call in sent) and sent[MIN_CALLS - 1].end < trial.lifted
        for sent in periods
    )


def served(trial: Trial, service: str, until: float = inf) -> Requests | None:
    for requests in trial.of([service]):
        sent = requests.started_between(trial.in_place, min(until, trial.lifted))
        if requests.may_be_real and requests.is_stateless and len(sent) >= MIN_CALLS and all(call.ok for call in sent):
            return requests
    return None


def hanging(trial: Trial, service: str, until: float = inf) -> Requests | None:
    """Return a request to the service that mostly got no response in the fault's first seconds.

    Later calls don't count: they may only have queued behind calls that do time out.
    """
    for requests, sent in _first_calls(trial, service, until):
        if mostly(outcome(call) is ProbeOutcome.TIMEOUT for call in sent):
            return requests
    return None


def falling_back_late(scene: Scene) -> Requests | None:
    """Return a client whose responses were mostly too late in the fault's first seconds, though some were correct.

    That is the sign of a fallback that starts only after a long timeout. Only the probes of the policy count, because
    the timeout of any other probe is a guess.
    """
    until = scene.first_trouble(scene.service) - PROPAGATION_S
    for requests, sent in _first_calls(scene.trial, scene.service, until):
        # A call that has an error but the outcome `OK` got the right response too late.
        outcomes = Counter(outcome(call) for call in sent if call.error)
        were_late = (bool(call.error) and outcome(call) in (ProbeOutcome.OK, ProbeOutcome.TIMEOUT) for call in sent)
        if requests.is_defined and outcomes[ProbeOutcome.OK] and mostly(were_late):
            return requests
    return None


def _first_calls(trial: Trial, service: str, until: float) -> Iterator[tuple[Requests, list[Call]]]:
    for requests in trial.of([service]):
        sent = requests.started_between(trial.in_place, min(until, trial.in_place + UNQUEUED_S, trial.lifted - HANG_S))
        if len(sent) >= MIN_CALLS:
            yield requests, sent


def needing(scene: Scene) -> Requests | None:
    trial = scene.trial
    for requests in (*trial.of([scene.service]), *scene.own_clients):
        sent = requests.started_between(trial.in_place, trial.lifted)
        if trial.failures(requests) and sum(not call.ok for call in sent) >= max(MIN_CALLS, FAILING_SHARE * len(sent)):
            return requests
    return None
