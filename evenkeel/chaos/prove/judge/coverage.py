"""Decides whether a fault that showed no weakness has covered its test at all."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from enum import Enum, auto
from math import inf
from urllib.parse import urlsplit

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Invariant, Omission, PlannedTest, Stage, Untested
from evenkeel.base.result.probe_summary import bare_reason
from evenkeel.chaos.clients.outages import THROTTLED_REASON, compute_outage
from evenkeel.chaos.clients.traffic import outages
from evenkeel.chaos.history import path_gaps
from evenkeel.chaos.history.calls import Call, CallHistory
from evenkeel.chaos.history.sample import RATE_ADVICE
from evenkeel.chaos.prove.judge import control_group, needs
from evenkeel.chaos.prove.judge.replacement import Replacement
from evenkeel.chaos.prove.judge.scene import Scene, journeys_through, own_clients
from evenkeel.chaos.prove.judge.trial import Requests, Trial
from evenkeel.chaos.prove.plan import durations
from evenkeel.chaos.prove.plan.experiments import possible_aliases
from evenkeel.chaos.prove.plan.model import Application
from evenkeel.chaos.prove.plan.scenarios import PROCEDURES
from evenkeel.chaos.result import FAIL, PASS, Result

MAX_UNMEASURED_S = 3.0
MAX_UNMEASURED_IN_POWER_CUT_S = 15.0  # enough for the relay to reach another API server
UNUSED = "no request makes that call; add one that does under `probes` in the policy"
NO_LOOKUP = "it looked up no name during the fault"
UNSEEN = "only its pods and health checks were watched; add a request under `probes` in the policy, or a journey"


class Caveat(Enum):
    """A limitation of a test result, which the summary mentions. It changes no verdict."""

    FAILED_WHILE_SLOW = auto()  # requests failed while the dependency was slow
    OTHER_SERVICES = auto()  # the pods have another Service that got no request
    OTHER_PORTS = auto()  # the Service has ports that got no request
    PROBE_NOT_AWAITED = auto()  # a liveness or readiness probe takes longer to fail than the blackhole lasted
    NO_CRASH = auto()  # the fault removed a pod, which does not test the restart of a container
    NO_OVERLAP = auto()  # a journey made no overlapping calls, although the scenario has a burst
    SHARED_PORT = auto()  # several IP addresses with the same port were disturbed together
    RELAY_INTERRUPTED = auto()  # some calls were not measured, because the path into the cluster was down
    FEW_IN_FLIGHT = auto()  # a stopping pod dropped kept-alive connections, on which slow requests were rare


def omission(
    application: Application, trial: Trial, test: PlannedTest, result: Result, doubts: Sequence[str]
) -> Untested | None:
    """Return why the fault has not covered the test, or None if it has.

    A fault without a weakness proves nothing if it hit no call, if the clients missed a part of it, or if only health
    checks were watching. `doubts` says for each of the test's cells why it may still exceed its limit, and is empty for
    a cell without a doubt.
    """
    callers = application.callers_of(test.service)
    relevant = _reaching(application, trial, test)
    has_users_requests = any(requests.is_users or requests.is_defined for requests in relevant)
    if trial.fault.victim_of(test) in trial.unused:  # the fault's filter has hit no packet
        if test.stage is Stage.DNS:
            return Untested(test, Omission.UNSUPPORTED, NO_LOOKUP)
        if application.call(test).to_pods:
            return Untested(test, Omission.UNSUPPORTED, "no call to its pods went to a port of its Service")
        # Only a blackhole must hit a packet, because a caller that only receives has nothing to delay.
        is_missed = has_users_requests and test.stage is Stage.BLACKHOLE
        return Untested(test, Omission.NOT_MEASURED if is_missed else Omission.UNSUPPORTED, UNUSED)

    reasons = [describe_throttling(requests) for requests in relevant if requests.was_throttled_since(trial.injected)]
    reasons += [bare_reason(result)] if result.verdict not in (PASS, FAIL) else []
    reasons += [
        f"requests to {service or 'the application'} failed before the fault"
        for service in sorted(trial.unsteady)
        if service in ("", *callers)  # "" stands for a journey or a locustfile, which may reach any service
    ]
    if test.stage is Stage.AWAY_AT_START and _stayed_reachable(application, trial, test):
        reasons.append("the dependency still responded when the new pod started")
    reasons += [
        f"{requests.name} was not measured throughout the fault" for requests in _with_gaps(application, trial, test)
    ]
    if trial.fault.hits_nodes:
        reasons += _ended_by_rollback(trial)
    reasons += _relay_gaps(trial, relevant, application.limit_s(test.service, test.kind))
    unrelated = {requests.name for requests in trial.requests} - {requests.name for requests in relevant}
    work = {name: settlement for name, settlement in trial.work.items() if name not in unrelated}
    reasons += [
        f"the work of {name} can't be judged: {settlement.problem}"
        for name, settlement in work.items()
        if settlement.problem
    ]
    reasons += [
        f"{requests.name} still failed at the end, and no service did"
        for requests in relevant
        if requests.is_users and requests.is_failing and not trial.failing
    ]
    reasons += [
        f"{name} lost accepted work, and this fault can't show where"
        for name, settlement in work.items()
        if settlement.lost and Invariant.INTEGRITY not in trial.fault.procedure.invariants
    ]
    reasons += [
        f"the work of {name} was done only after a restart of {cure}"
        for name, cure in trial.resumed.items()
        if name not in unrelated
    ]
    is_probed = application.services[test.service].app.service and not application.is_unmeasured(test.service)
    if test.stage or is_probed:
        reasons += filter(None, doubts)
    if reasons:
        return Untested(test, Omission.NOT_MEASURED, reasons[0])

    # The measurement is complete. It covers the test if some client could have noticed a failure.
    is_seen = any(requests.is_real for requests in relevant) or (_stops_pods(test) and bool(relevant))
    has_own_probes = any(request.kind == "app" for request in result.targets) and trial.fault.hits_nodes
    return None if is_seen or has_own_probes else Untested(test, Omission.UNSUPPORTED, UNSEEN)


def describe_throttling(requests: Requests) -> str:
    advice = "exempt its user from the rate limit" if requests.is_users else RATE_ADVICE
    return f"{requests.name} was {THROTTLED_REASON}; {advice}"


def _stops_pods(test: PlannedTest) -> bool:
    """Return whether the test's fault stops pods or containers of the service. Even a health check notices that."""
    return test.scenario is not None or (PROCEDURES[test.kind].restarts_container and not test.dependency)


def _ended_by_rollback(trial: Trial) -> list[str]:
    """Describe the journeys whose outage lasted as long as the fault, unless a probe shows that outage too.

    The rollback (`trial.lifted`) may have ended such an outage, so its real length is unknown.
    """
    failing = [requests for requests in trial.requests if outages.is_failing(trial.calls(requests), trial.lifted, 0)]
    if any(requests.service for requests in failing):
        return []
    return [f"{requests.name} still failed at the rollback" for requests in failing if requests.journey]


def _relay_gaps(trial: Trial, relevant: Sequence[Requests], limit_s: float | None) -> Iterator[str]:
    """Yield a reason for each client that missed too much of the fault, because its path into the cluster was down.

    A short gap is accepted if the client resumed afterwards, and real requests from inside the cluster cover the gap.
    In a power cut, a short gap is also accepted if the outage would be within `limit_s` even had all missed calls
    failed.
    """
    cuts_power = trial.fault.cuts_power
    longest_s = MAX_UNMEASURED_IN_POWER_CUT_S if cuts_power else MAX_UNMEASURED_S
    is_covered_by_probes = any(requests.is_real and not requests.is_users for requests in relevant)
    for requests in relevant:
        if periods := trial.unmeasured(requests):
            is_short = sum(end - start for start, end in periods) <= longest_s
            has_resumed = bool(requests.started_between(periods[-1][1], inf))
            is_harmless = cuts_power and _worst_case_s(trial, requests) <= (limit_s or 0.0)
            if not ((is_covered_by_probes or is_harmless) and is_short and has_resumed):
                yield f"{requests.name}: {path_gaps.describe(periods)}"


def _worst_case_s(trial: Trial, requests: Requests) -> float:
    """Return the longest outage that a client would have had if all of its unmeasured calls had failed."""
    if any(start <= trial.lifted <= end for start, end in trial.unmeasured(requests)):
        return inf  # only the rollback may have ended it
    missed = (Call(requests.name, at, 0.0, "unmeasured") for period in trial.unmeasured(requests) for at in period)
    outage = compute_outage(CallHistory.of([*trial.calls(requests), *missed]).calls)
    return max(outage.longest, outage.proven_s)


def was_masked(application: Application, trial: Trial, test: PlannedTest) -> bool:
    """Return whether another victim of a shared fault broke the journeys that should have measured this test."""
    victim = trial.fault.victim_of(test)
    cures = {trial.resumed.get(client.name, "") for client in own_clients(application, trial, victim)} - {""}
    return len(trial.fault.victims) > 1 and bool(cures) and cures.isdisjoint(application.affected(trial.fault, victim))


def _with_gaps(application: Application, trial: Trial, test: PlannedTest) -> list[Requests]:
    """Return the test's clients that have missed a part of the fault.

    The probes of a service that had to be repaired, and those of its callers, are ignored.
    """
    broken = {caller for service in trial.repaired for caller in application.callers_of(service)}
    return [
        requests
        for requests in _reaching(application, trial, test)
        if requests.service not in broken and trial.gap_s(requests) > control_group.MAX_GAP_S
        # A power cut has probes of its own, which judge the outage and keep running while the API server is down.
        if requests.is_users or not trial.fault.cuts_power
    ]


def may_show_more_alone(application: Application, trial: Trial, test: PlannedTest) -> bool:
    """Return whether the other victims of a shared fault may have kept it from covering the test.

    Together they may have starved the test's clients of CPU. One may also have stopped sending requests or jobs to the
    test's service, so that the service made no calls.
    """
    if len(trial.fault.victims) <= 1:
        return False
    gaps = _with_gaps(application, trial, test)
    if _hit_rate_limit(trial, gaps):
        return False  # a repetition would be throttled too
    return bool(gaps) or _is_idle(application, trial, test)


def was_starved_by_lanes(application: Application, trial: Trial, test: PlannedTest) -> bool:
    """Return whether the test's measurement has a gap, which the faults of other lanes may have caused."""
    if not trial.has_overlapped:
        return False
    gaps = _with_gaps(application, trial, test)
    if _hit_rate_limit(trial, gaps):
        return False  # a repetition would be throttled too
    limit_s = application.limit_s(test.service, test.kind)
    return bool(gaps) or any(_relay_gaps(trial, _reaching(application, trial, test), limit_s))


def _hit_rate_limit(trial: Trial, clients: Sequence[Requests]) -> bool:
    return any(requests.was_throttled_since(trial.injected) for requests in clients)


def _is_idle(application: Application, trial: Trial, test: PlannedTest) -> bool:
    """Return whether the service made no call that the fault could hit, perhaps because nothing gave it work."""
    is_unused = trial.fault.victim_of(test) in trial.unused
    gets_work_from_others = (
        not application.services[test.service].app.service or len(application.callers_of(test.service)) > 1
    )
    return is_unused and gets_work_from_others and not any(requests.is_real for requests in trial.of([test.service]))


def caveats(application: Application, trial: Trial, test: PlannedTest) -> Iterator[Caveat]:
    """Yield what the fault has left open about a test that it has covered."""
    if test.stage is Stage.SLOW and needs.needing(Scene.of_call(trial, application, test)):
        yield Caveat.FAILED_WHILE_SLOW
    service = application.services[test.service]
    probed = {requests.probe.service for requests in trial.requests if requests.probe is not None}
    unprobed_services = service.aliases - service.headless - probed  # the aliases are all Services with these pods
    if len(service.aliases) > 1 and unprobed_services:
        yield Caveat.OTHER_SERVICES
    probed_ports = {urlsplit(requests.probe.url).port for requests in trial.of([test.service]) if requests.probe}
    if 0 < len(probed_ports) < service.ports:
        yield Caveat.OTHER_PORTS
    if test.stage is Stage.BLACKHOLE and max(service.probes_s, default=0.0) > durations.hold_s(
        service, Stage.BLACKHOLE
    ):
        yield Caveat.PROBE_NOT_AWAITED
    if test.dependency and len(possible_aliases(application, test)) > 1:
        yield Caveat.SHARED_PORT
    if test.scenario is Scenario.POD:
        yield Caveat.NO_CRASH
    if trial.fault.procedure.is_planned and Replacement(trial, test.service).may_have_missed_cut():
        yield Caveat.FEW_IN_FLIGHT
    journeys = journeys_through(application, trial, test.service)
    if trial.fault.procedure.has_burst and any(journey.name not in trial.bursts for journey in journeys):
        yield Caveat.NO_OVERLAP
    if any(map(trial.unmeasured, trial.requests)):
        yield Caveat.RELAY_INTERRUPTED


def _stayed_reachable(application: Application, trial: Trial, test: PlannedTest) -> bool:
    created = min((pod.created for pod in trial.new_pods(test.service)), default=inf)
    probes = (requests for requests in trial.requests if requests.connects_to(application.call(test).service))
    return any(call.ok and call.end < trial.lifted for probe in probes for call in probe.started_between(created, inf))


def _reaching(application: Application, trial: Trial, test: PlannedTest) -> list[Requests]:
    callers = application.callers_of(test.service)
    return [*trial.of(callers), *own_clients(application, trial, trial.fault.victim_of(test))]
