"""Adds what a plan knows about one of its faults to the history of the outermost block, and judges that."""

from __future__ import annotations

import dataclasses
from collections.abc import Sequence
from datetime import date
from math import inf

from msgspec import Struct, structs

from evenkeel.base import profile as profiles
from evenkeel.base.profile import Profile, on_kind
from evenkeel.base.profile.acceptance import Acceptance
from evenkeel.base.result.measurement import TRAFFIC_KIND
from evenkeel.base.result.model import RECOVERY_CHECK
from evenkeel.chaos.checks import call_results
from evenkeel.chaos.checks.judge import judge
from evenkeel.chaos.checks.outage_limit import with_new_limits
from evenkeel.chaos.checks.summary import Conclusion
from evenkeel.chaos.clients.probes.probes import until_timeout
from evenkeel.chaos.clients.traffic import objectives
from evenkeel.chaos.faults.replacements import REPLICAS_RESTORED_EVENT
from evenkeel.chaos.faults.restarts import RESTART_OBJECTIVE
from evenkeel.chaos.history.calls import CallHistory
from evenkeel.chaos.history.fault_times import WallClock
from evenkeel.chaos.history.history import History, SavedCalls
from evenkeel.chaos.prove.judge import coverage
from evenkeel.chaos.prove.judge.limits import journey_limit_s
from evenkeel.chaos.prove.judge.trial import Occurrence, Trial
from evenkeel.chaos.prove.plan import durations
from evenkeel.chaos.prove.plan.durations import CLIENT_STEADY_S
from evenkeel.chaos.prove.plan.model import Application, PlannedFault
from evenkeel.chaos.result import Check, RequestResult, Verdict

CALLER_KIND = "caller"
"""The kind of the requests during the restart of a container. Unlike `app`, it measures no cell of the matrix."""


class PlanSection(Struct, frozen=True, kw_only=True, tag_field="of", tag="prove"):
    """The section of `prove`. The calls of the trial's requests are the last of the history's `clients`."""

    application: Application  # as it was right before the fault
    fault: PlannedFault
    inner: Sequence[History] = ()  # the blocks within the outermost
    trial: Trial | None = None  # None if the fault did not run to its end
    notes: Sequence[Check] = ()
    late: Sequence[Occurrence] = ()  # the damage of earlier faults that showed after this one


def of_fault(
    application: Application,
    fault: PlannedFault,
    blocks: Sequence[History],
    trial: Trial | None,
    notes: Sequence[Check] = (),
) -> History:
    """Return one history for `blocks`, the outermost first, without the headers and bodies of the trial's requests."""
    outermost, *inner = blocks
    calls = [SavedCalls.of(sent.history) for sent in trial.requests] if trial else []
    if trial:
        requests = [
            dataclasses.replace(sent, history=CallHistory.of(()), probe=sent.probe and sent.probe.public)
            for sent in trial.requests
        ]
        trial = dataclasses.replace(trial, requests=requests)
    section = PlanSection(application=application, fault=fault, inner=inner, trial=trial, notes=notes)
    return structs.replace(outermost, clients=[*outermost.clients, *calls], section=section)


def _split(history: History) -> tuple[History, Trial | None]:
    trial: Trial | None = history.section.trial
    if trial is None:
        return history, None
    own = len(history.clients) - len(trial.requests)
    pairs = zip(trial.requests, history.clients[own:], strict=True)
    requests = [dataclasses.replace(sent, history=calls.history) for sent, calls in pairs]
    return structs.replace(history, clients=history.clients[:own]), dataclasses.replace(trial, requests=requests)


def with_policy(history: History, policy: Profile, today: date) -> History:
    """Return a copy whose application has the limits and waivers of another policy. Raises `ProfileError`."""
    application: Application = history.section.application
    services = {
        name: dataclasses.replace(service, row=with_new_limits(service.row, service.names, history.policy, policy))
        for name, service in application.services.items()
    }
    acceptance = Acceptance.of(policy, today, application.acceptance.environment)
    application = dataclasses.replace(application, services=services, acceptance=acceptance)
    return structs.replace(history, section=structs.replace(history.section, application=application))


def judged(history: History, policy: Profile) -> tuple[Conclusion, Trial | None]:
    """Return one conclusion for all blocks of the fault, and the trial if there is one.

    Some checks are only shown and don't affect the verdict, because this kind of fault is expected to fail them or a
    weakness already reports the failure.
    """
    section: PlanSection = history.section
    application, fault = section.application, section.fault
    outermost, trial = _split(history)
    block_sent_probes = outermost.probes.since < inf
    client_results = [] if trial is None else request_results(application, trial, outermost.clock)
    if block_sent_probes and outermost.applications:
        # The block's probes of the application replace the run's probes, but not the user's own traffic.
        client_results = [request for request in client_results if request.kind == TRAFFIC_KIND]
    conclusion = judge(outermost, _with_time_to_start(history, policy), client_results)
    only_shown = {RECOVERY_CHECK} if trial is not None and has_lasting_damage(application, trial) else set()
    if fault.procedure.restarts_container and not fault.procedure.is_about_callers:
        only_shown.add(RESTART_OBJECTIVE)  # earlier faults may have raised the kubelet's back-off
    calls = [application.call(test) for test in fault.tests if test.dependency]
    if fault.procedure.takes_away or not all(call.soft for call in calls):
        only_shown.add(objectives.CHECK_NAME)  # no service can meet them without a dependency that it needs
    checks = tuple(_without_limit(check) if check.name in only_shown else check for check in conclusion.record.checks)
    described = [block.experiment for block in (outermost, *section.inner)]
    measured = structs.replace(
        conclusion.measured,
        target="; ".join(block.target for block in described),
        blast_radius=list(dict.fromkeys(service for block in described for service in block.blast_radius)),
    )
    record = structs.replace(conclusion.record, checks=checks, inner=tuple(block.record for block in section.inner))
    trial = trial and dataclasses.replace(trial, cpu_wait=max(trial.cpu_wait, measured.cpu_wait))
    return Conclusion(measured, record, tuple(section.notes)), trial


def _with_time_to_start(history: History, policy: Profile) -> Profile:
    """Return the policy with the application's start time added to the limit for replacing a pod.

    The limit in the kind profile only covers the time that Kubernetes itself needs. The policy is unchanged if the
    user has set another limit, or if the run did not create the cluster.
    """
    application = history.section.application
    fault, step = history.experiment.fault, REPLICAS_RESTORED_EVENT
    limit_s = policy.budget(fault, step)
    if not application.owns_cluster or limit_s != profiles.load(on_kind.KIND).budget(fault, step):
        return policy
    limit_s += durations.slowest_start_s(application, application.affected(history.section.fault))
    limits = {**policy.budgets.get(fault, {}), step: limit_s}
    return structs.replace(policy, budgets={**policy.budgets, fault: limits})


def _without_limit(check: Check) -> Check:
    """An objective without a value becomes not applicable: its metrics may be missing while all pods restart."""
    has_no_value = check.name == objectives.CHECK_NAME and check.verdict is Verdict.UNKNOWN
    verdict = Verdict.NOT_APPLICABLE if has_no_value else check.verdict
    return structs.replace(check, verdict=verdict, affects_verdict=False)


def has_lasting_damage(application: Application, trial: Trial) -> bool:
    """Return whether a service that the fault has disturbed still failed at the end of the trial.

    Such damage is reported as a weakness, which goes through confirmation and can be waived. Prometheus' recovery check
    is then only shown. The run does not wait for that check, because a service that recovered during the wait would
    seem to have been cured by the repair.
    """
    return not application.affected(trial.fault).isdisjoint(trial.failing)


def request_results(application: Application, trial: Trial, clock: WallClock) -> list[RequestResult]:
    """Return a `RequestResult`, the entry of run.json with the outages and their limit, for each relevant client."""
    # Bringing nodes back, or stopping the fault, may end an outage, which is then reported as a lower bound.
    rollback = trial.lifted if trial.fault.hits_nodes or trial.was_stopped else None
    period = call_results.Period(
        start=trial.injected, end=trial.ended, rollback=rollback, format_timestamp=clock.format_timestamp
    )
    kind = CALLER_KIND if trial.fault.procedure.restarts_container else "app"
    journey_s = max(journey_limit_s(application, trial.fault, victim) for victim in trial.fault.victims)
    results = []
    for requests in trial.requests:
        is_shown = requests.is_stateless or requests.is_users or trial.failures(requests)
        if not is_shown or not (requests.is_users or requests.service in application.affected(trial.fault)):
            continue
        limit_s = (
            journey_s
            if requests.journey and journey_s < inf
            else application.limit_s(requests.service, trial.fault.kind)
        )
        # Include the successful calls from shortly before the fault, but not the failures from before it.
        sent = requests.history.between(trial.injected - 2 * CLIENT_STEADY_S, inf)
        calls = until_timeout([call for call in sent if call.end >= trial.injected or call.ok], requests.probe)
        # The record is complete only up to the start of the oldest call that has not ended.
        until = min(requests.history.end, *requests.history.in_flight, inf)
        request = call_results.measure(
            requests.name, calls, period, until, limit_s=inf if limit_s is None else limit_s, timeout_s=inf
        )
        request = structs.replace(request, budget_s=limit_s)
        if requests.was_throttled_since(trial.injected) and request.verdict is not Verdict.FAIL:
            request = structs.replace(request, verdict=Verdict.UNKNOWN, reason=coverage.describe_throttling(requests))
        if requests.probe is not None:
            fields = {field: getattr(requests.probe, field) for field in ("application", "probe")}
            fields |= {"functional": requests.is_real, "by_default": not requests.probe.functional}
            request = structs.replace(request, kind=kind, service=requests.service, **fields)
        results.append(request)
    return results
