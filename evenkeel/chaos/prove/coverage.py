"""Decides whether a fault that showed no weakness has tested its subject at all."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from enum import Enum, auto
from math import inf
from urllib.parse import urlsplit

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Invariant, Omission, Stage, Subject, Untested
from evenkeel.base.result.probe_summary import bare_reason
from evenkeel.chaos.clients.outages import compute_outage
from evenkeel.chaos.clients.traffic import outages
from evenkeel.chaos.history import path_gaps
from evenkeel.chaos.history.calls import Call, CallHistory
from evenkeel.chaos.prove import control_group, durations, needs
from evenkeel.chaos.prove.experiments import possible_aliases
from evenkeel.chaos.prove.model import Application
from evenkeel.chaos.prove.scenarios import PROCEDURES
from evenkeel.chaos.prove.scene import Scene, journeys_through, own_clients
from evenkeel.chaos.prove.trial import Requests, Trial
from evenkeel.chaos.result import FAIL, PASS, Result

MAX_UNMEASURED_S = 3.0
MAX_UNMEASURED_IN_POWER_CUT_S = 15.0  # enough for the relay to reach another API server
UNUSED = "no request makes that call; add one that does under `probes` in the policy"
NO_LOOKUP = "it looked up no name during the fault"
UNSEEN = "only its pods and health checks were watched; add a request under `probes` in the policy, or a journey"


class Caveat(Enum):
    """A limit of a result, which changes no verdict."""

    FAILED_WHILE_SLOW = auto()
    OTHER_SERVICES = auto()  # its pods have a Service that got no request
    OTHER_PORTS = auto()
    PROBE_NOT_AWAITED = auto()
    NO_CRASH = auto()
    NO_OVERLAP = auto()
    SHARED_PORT = auto()
    RELAY_INTERRUPTED = auto()


def omission(
    application: Application, trial: Trial, subject: Subject, result: Result, doubts: Sequence[str]
) -> Untested | None:
    """Return why the absence of a weakness says nothing about the subject, if that is so."""
    callers = application.callers_of(subject.service)
    relevant = _reaching(application, trial, subject)
    is_defined = any(each.is_users or each.is_defined for each in relevant)
    if trial.fault.target_of(subject) in trial.unused:
        if subject.stage is Stage.DNS:
            return Untested(subject, Omission.UNSUPPORTED, NO_LOOKUP)
        if application.call(subject).to_pods:
            return Untested(subject, Omission.UNSUPPORTED, "no call to its pods went to a port of its Service")
        is_missed = is_defined and subject.stage is Stage.SILENT  # a caller that only receives has nothing to delay
        return Untested(subject, Omission.NOT_MEASURED if is_missed else Omission.UNSUPPORTED, UNUSED)
    reasons = [bare_reason(result)] if result.verdict not in (PASS, FAIL) else []
    reasons += [
        f"requests to {each or 'the application'} failed before the fault"
        for each in sorted(trial.unsteady)
        if each in ("", *callers)
    ]
    if subject.stage is Stage.AWAY_AT_START and _stayed_reachable(application, trial, subject):
        reasons.append("the dependency still responded when the new pod started")
    reasons += [
        f"{each.name} was not measured throughout the fault" for each in _with_gaps(application, trial, subject)
    ]
    reasons += _ended_by_rollback(trial) if trial.fault.hits_nodes else ()
    reasons += _relay_gaps(trial, relevant, application.limit_s(subject.service, subject.kind))
    unrelated = {requests.name for requests in trial.requests} - {requests.name for requests in relevant}
    work = {name: settlement for name, settlement in trial.work.items() if name not in unrelated}
    reasons += [f"the work of {name} can't be judged: {each.problem}" for name, each in work.items() if each.problem]
    reasons += [
        f"{each.name} still failed at the end, and no service did"
        for each in relevant
        if each.is_users and each.is_failing and not trial.failing
    ]
    reasons += [
        f"{name} lost accepted work, and this fault can't show where"
        for name, each in work.items()
        if each.lost and Invariant.INTEGRITY not in trial.fault.procedure.invariants
    ]
    reasons += [
        f"the work of {name} was done only after a restart of {cure}"
        for name, cure in trial.resumed.items()
        if name not in unrelated
    ]
    is_probed = application.services[subject.service].app.service and not application.is_unmeasured(subject.service)
    reasons += filter(None, doubts if subject.stage or is_probed else ())
    if reasons:
        return Untested(subject, Omission.NOT_MEASURED, reasons[0])
    is_seen = any(each.is_real for each in relevant) or (_stops_pods(subject) and bool(relevant))
    has_own_probes = any(target.kind == "app" for target in result.targets) and trial.fault.hits_nodes
    return None if is_seen or has_own_probes else Untested(subject, Omission.UNSUPPORTED, UNSEEN)


def _stops_pods(subject: Subject) -> bool:
    """Even a health check notices these faults."""
    return subject.scenario is not None or (PROCEDURES[subject.kind].restarts_container and not subject.dependency)


def _ended_by_rollback(trial: Trial) -> list[str]:
    """Describe the journeys whose outage lasted as long as the fault, unless a probe shows that outage too."""
    failing = [requests for requests in trial.requests if outages.is_failing(trial.calls(requests), trial.lifted, 0)]
    if any(requests.service for requests in failing):
        return []
    return [f"{requests.name} still failed at the rollback" for requests in failing if requests.journey]


def _relay_gaps(trial: Trial, relevant: Sequence[Requests], limit_s: float | None) -> Iterator[str]:
    """Yield the user's clients that have missed too much. Real requests from within the cluster bridge a short gap.

    In a power cut, a short gap is also accepted if the outage would be within `limit_s` even had all its calls failed.
    """
    cuts_power = trial.fault.cuts_power
    longest_s = MAX_UNMEASURED_IN_POWER_CUT_S if cuts_power else MAX_UNMEASURED_S
    is_bridged = any(requests.is_real and not requests.is_users for requests in relevant)
    for requests in relevant:
        if periods := trial.unmeasured(requests):
            is_short = sum(end - start for start, end in periods) <= longest_s
            has_resumed = bool(requests.started_between(periods[-1][1], inf))
            is_harmless = cuts_power and _worst_case_s(trial, requests) <= (limit_s or 0.0)
            if not ((is_bridged or is_harmless) and is_short and has_resumed):
                yield f"{requests.name}: {path_gaps.describe(periods)}"


def _worst_case_s(trial: Trial, requests: Requests) -> float:
    """Return the longest outage that a client would have had if all of its unmeasured calls had failed."""
    if any(start <= trial.lifted <= end for start, end in trial.unmeasured(requests)):
        return inf  # only the rollback may have ended it
    missed = (Call(requests.name, at, 0.0, "unmeasured") for period in trial.unmeasured(requests) for at in period)
    outage = compute_outage(CallHistory.of([*trial.calls(requests), *missed]).calls)
    return max(outage.longest, outage.proven_s)


def was_masked(application: Application, trial: Trial, subject: Subject) -> bool:
    """Return whether only other targets of the fault have broken a journey, which then showed nothing of this one."""
    target = trial.fault.target_of(subject)
    cures = {trial.resumed.get(client.name, "") for client in own_clients(application, trial, target)} - {""}
    return len(trial.fault.targets) > 1 and bool(cures) and cures.isdisjoint(application.affected(trial.fault, target))


def _with_gaps(application: Application, trial: Trial, subject: Subject) -> list[Requests]:
    """Return the subject's clients that have missed a part of the fault."""
    broken = {caller for service in trial.restarted for caller in application.callers_of(service)}
    return [
        requests
        for requests in _reaching(application, trial, subject)
        if requests.service not in broken and trial.gap_s(requests) > control_group.MAX_GAP_S
        # A power cut has probes of its own, which judge the outage and outlast that of the API.
        if requests.is_users or not trial.fault.cuts_power
    ]


def may_show_more_alone(application: Application, trial: Trial, subject: Subject) -> bool:
    """Return whether the other targets of a fault may have kept it from testing the subject.

    Together they may have taken the CPU from its clients, or have kept requests and jobs from a caller.
    """
    is_shared = len(trial.fault.targets) > 1
    return is_shared and (bool(_with_gaps(application, trial, subject)) or _is_idle(application, trial, subject))


def _is_idle(application: Application, trial: Trial, subject: Subject) -> bool:
    is_unused = trial.fault.target_of(subject) in trial.unused
    is_fed = not application.services[subject.service].app.service or len(application.callers_of(subject.service)) > 1
    return is_unused and is_fed and not any(each.is_real for each in trial.of([subject.service]))


def caveats(application: Application, trial: Trial, subject: Subject) -> Iterator[Caveat]:
    """Yield the limits of a tested subject's result, which the summary points out."""
    if subject.stage is Stage.SLOW and needs.needing(Scene.of_call(trial, application, subject)):
        yield Caveat.FAILED_WHILE_SLOW
    service = application.services[subject.service]
    probed = {each.target.service for each in trial.requests if each.target is not None}
    if len(service.aliases) > 1 and service.aliases - service.headless - probed:
        yield Caveat.OTHER_SERVICES
    if 0 < len({urlsplit(each.target.url).port for each in trial.of([subject.service]) if each.target}) < service.ports:
        yield Caveat.OTHER_PORTS
    if subject.stage is Stage.SILENT and max(service.probes_s, default=0.0) > durations.hold_s(service, Stage.SILENT):
        yield Caveat.PROBE_NOT_AWAITED
    if subject.dependency and len(possible_aliases(application, subject)) > 1:
        yield Caveat.SHARED_PORT
    if subject.scenario is Scenario.POD:
        yield Caveat.NO_CRASH
    journeys = journeys_through(application, trial, subject.service)
    if trial.fault.procedure.has_burst and any(journey.name not in trial.bursts for journey in journeys):
        yield Caveat.NO_OVERLAP
    if any(map(trial.unmeasured, trial.requests)):
        yield Caveat.RELAY_INTERRUPTED


def _stayed_reachable(application: Application, trial: Trial, subject: Subject) -> bool:
    created = min((pod.created for pod in trial.new_pods(subject.service)), default=inf)
    probes = (each for each in trial.requests if each.connects_to(application.call(subject).service))
    return any(call.ok and call.end < trial.lifted for each in probes for call in each.started_between(created, inf))


def _reaching(application: Application, trial: Trial, subject: Subject) -> list[Requests]:
    callers = application.callers_of(subject.service)
    return [*trial.of(callers), *own_clients(application, trial, trial.fault.target_of(subject))]
