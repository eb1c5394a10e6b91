"""Watches the control group, which is the set of probes whose services a fault should not affect.

If many of these probes slow down, the cluster was overloaded, and the fault proves nothing. If the probes of one
service fail, that service may have a hidden dependency on the fault's victim.
"""

from __future__ import annotations

from collections.abc import Iterator

from evenkeel.base.result.plan import Invariant, Weakness, WeaknessKind
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.checks.starvation import MAX_CPU_WAIT
from evenkeel.chaos.history.sample import ProbeOutcome
from evenkeel.chaos.prove.judge.scene import summary
from evenkeel.chaos.prove.judge.trial import Occurrence, Requests, Trial, outcome
from evenkeel.chaos.prove.plan.model import Application

MAX_GAP_S = 1.0  # the longest time for which a prober may send nothing
SLOW_S = 1.0  # a faster response never counts as slow
SLOWDOWN = 3  # a slow response takes over this many times as long as the slowest one before the fault


def members(trial: Trial, application: Application) -> list[Requests]:
    """A fault on nodes has none: it also hits DNS and the pods of other namespaces, which any service may need."""
    if trial.fault.hits_nodes:
        return []
    affected = application.affected(trial.fault)
    # Also leave out a service that somebody else has redeployed meanwhile, and its callers.
    for name in application.services.keys() - affected:
        if _was_redeployed(trial, name):
            affected |= application.callers_of(name)
    return [requests for requests in trial.requests if not requests.is_users and requests.service not in affected]


def _was_redeployed(trial: Trial, service: str) -> bool:
    """Return whether pods of the service were replaced during the trial, or a new pod has restarted.

    The service is no victim of the fault, so somebody else has changed it. Its failures say nothing about the fault.
    """
    was_deleted = any(trial.injected < pod.deleted <= trial.ended for pod in trial.pods_of(service))
    return any(was_deleted or pod.restarts for pod in trial.new_pods(service))


def overload(trial: Trial, application: Application) -> str:
    """Return the evidence that the cluster was overloaded during the fault, or an empty string."""
    if evidence := cpu_overload(trial.cpu_wait):
        return evidence
    group = members(trial, application)
    slow = {requests.service or requests.name for requests in group if _has_slowed_down(trial, requests)}
    watched = {requests.service or requests.name for requests in group}
    # One slow service among several may only have an unknown dependency on the victim, so it proves no overload.
    is_majority = 2 * len(slow) > len(watched)
    if is_majority or len(slow) > 2:
        return f"{join_truncated(sorted(slow))} slowed down without being touched"
    return ""


def cpu_overload(cpu_wait: float) -> str:
    return f"processes waited for a CPU {cpu_wait:.0%} of the time" if cpu_wait > MAX_CPU_WAIT else ""


def _has_slowed_down(trial: Trial, requests: Requests) -> bool:
    before = [call.duration_s for call in requests.history.calls if call.ok and call.end < trial.injected]
    slow_s = max(SLOW_S, SLOWDOWN * max(before, default=0.0))
    return sum(call.duration_s > slow_s or outcome(call) is ProbeOutcome.TIMEOUT for call in trial.calls(requests)) > 1


def bystanders(trial: Trial, application: Application) -> Iterator[Occurrence]:
    """Yield a hidden dependency for each service that failed during the fault, but is not known to need its victim.

    There is one occurrence for each victim of the fault.
    """
    fault = trial.fault
    failed = {member.service: member for member in reversed(failed_members(trial, application)) if member.service}
    for service, requests in failed.items():
        if not (application.needs(service, with_soft=True) - {service}).isdisjoint(failed):
            continue  # it calls another failed service, which explains its failures
        evidence = summary(trial, requests)
        invariant = Invariant.ISOLATION if requests.is_failing else None
        for victim in fault.victims:
            # `origin` is the service that this victim disturbs directly, and is reported as the hidden dependency.
            [origin] = [victim] if victim in application.prerequisites else application.origins(fault, victim)
            workload = application.services[service].culprit
            yield Occurrence(
                weakness=Weakness(
                    WeaknessKind.HIDDEN_DEPENDENCY, service, origin, evidence, workload, invariant=invariant
                ),
                test=fault.test_for(victim, origin),
                requests=requests,
                is_advice=invariant is None,
                is_faint=True,  # the failures may be noise, so the fault is repeated after a longer baseline
                rivals=application.suspects(fault, "") - {victim},
            )


def failed_members(trial: Trial, application: Application) -> list[Requests]:
    return [requests for requests in members(trial, application) if trial.has_failed_often(requests)]


def is_incurable(trial: Trial, application: Application, occurrence: Occurrence) -> bool:
    """Return whether the occurrence is damage that no restart has cured, while the control group kept working.

    The damage must be requests that kept failing or lost work, in a service or journey that worked before the fault and
    still failed after all repairs. The control group must exist, and must not have failed during the fault or the
    repairs. Such an occurrence is confirmed at once, because its fault can't be repeated on a service that is still
    broken.
    """
    requests = occurrence.requests
    broken = (requests.service or requests.name) if requests else occurrence.weakness.service
    is_lasting = occurrence.lasts or occurrence.weakness.invariant is Invariant.INTEGRITY
    if not is_lasting or broken not in trial.incurable or broken in trial.unsteady:
        return False
    group = members(trial, application)
    return bool(group) and not any(map(trial.failures, group)) and not trial.failed_in_repair
