"""Judges a fault by what it did not touch: services that slow down anyway show that the cluster was overloaded."""

from __future__ import annotations

from collections.abc import Iterator

from evenkeel.base.result.plan import Invariant, Weakness, WeaknessKind
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.checks.starvation import MAX_CPU_WAIT
from evenkeel.chaos.clients.prober.sample import Outcome
from evenkeel.chaos.prove.model import Application
from evenkeel.chaos.prove.scene import summary
from evenkeel.chaos.prove.trial import Requests, Sighting, Trial, outcome

MAX_GAP_S = 1.0  # in which a prober sent nothing
SLOW_S = 1.0
SLOWDOWN = 3  # compared with the slowest response before the fault


def members(trial: Trial, application: Application) -> list[Requests]:
    """Return the requests that the fault should not affect. Those to the cluster's DNS have no service.

    A fault on nodes has none. It also hits DNS and the pods of other namespaces, which any service may need.
    """
    if trial.fault.hits_nodes:
        return []
    affected = application.affected(trial.fault)
    for name in application.services.keys() - affected:
        if _was_redeployed(trial, name):
            affected |= application.callers_of(name)
    return [each for each in trial.requests if not each.is_users and each.service not in affected]


def _was_redeployed(trial: Trial, service: str) -> bool:
    """Return whether somebody replaced pods of the service, or added one that crashes. Its failures are then theirs."""
    was_deleted = any(trial.injected < pod.deleted <= trial.ended for pod in trial.pods_of(service))
    return any(was_deleted or pod.restarts for pod in trial.new_pods(service))


def overload(trial: Trial, application: Application) -> str:
    """Return the evidence that the cluster was overloaded during the fault, or an empty string."""
    if trial.cpu_wait > MAX_CPU_WAIT:
        return f"processes waited for a CPU {trial.cpu_wait:.0%} of the time"
    group = members(trial, application)
    slow = {each.service or each.name for each in group if _has_slowed_down(trial, each)}
    # One slow service among several may have a dependency that nobody knows of.
    if (slow and 2 * len(slow) > len({each.service or each.name for each in group})) or len(slow) > 2:
        return f"{join_truncated(sorted(slow))} slowed down without being touched"
    return ""


def _has_slowed_down(trial: Trial, requests: Requests) -> bool:
    before = [call.duration_s for call in requests.history.calls if call.ok and call.end < trial.injected]
    slow_s = max(SLOW_S, SLOWDOWN * max(before, default=0.0))
    return sum(call.duration_s > slow_s or outcome(call) is Outcome.TIMEOUT for call in trial.calls(requests)) > 1


def bystanders(trial: Trial, application: Application) -> Iterator[Sighting]:
    """Yield a hidden dependency for each service that failed with the fault, although it is not known to need it.

    It is only advice if the service has recovered.
    """
    fault = trial.fault
    failed = {each.service: each for each in reversed(failed_members(trial, application)) if each.service}
    for service, requests in failed.items():
        if not (application.needs(service, with_soft=True) - {service}).isdisjoint(failed):
            continue
        evidence = summary(trial, requests)
        invariant = Invariant.ISOLATION if requests.is_failing else None
        for target in fault.targets:
            [origin] = [target] if target in application.prerequisites else application.origins(fault, target)
            workload = application.services[service].row.workloads[0]
            yield Sighting(
                weakness=Weakness(
                    WeaknessKind.HIDDEN_DEPENDENCY, service, origin, evidence, workload, invariant=invariant
                ),
                subject=fault.subject_for(target, origin),
                requests=requests,
                is_advice=invariant is None,
                is_faint=True,
                rivals=application.suspects(fault, "") - {target},
            )


def failed_members(trial: Trial, application: Application) -> list[Requests]:
    """Return the members of the control group whose calls have failed more than a few times."""
    return [requests for requests in members(trial, application) if trial.has_failed_often(requests)]


def is_incurable(trial: Trial, application: Application, sighting: Sighting) -> bool:
    """Return whether no repair has helped, while the control group has worked throughout. Nothing can repeat that."""
    requests = sighting.requests
    broken = (requests.service or requests.name) if requests else sighting.weakness.service
    if (
        not (sighting.lasts or sighting.weakness.invariant is Invariant.INTEGRITY)
        or broken not in trial.incurable
        or broken in trial.unsteady
    ):
        return False
    group = members(trial, application)
    return bool(group) and not any(map(trial.failures, group)) and not trial.failed_in_repair
