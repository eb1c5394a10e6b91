"""Estimates how long a fault takes, from the failure matrix and the timing of the pods."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace
from math import inf

from evenkeel.base.result.matrix import Effect, Scenario
from evenkeel.base.result.plan import PlannedTest, Stage
from evenkeel.chaos.new_pods.canary import HEALTHY_S, MAX_HEALTHY_S
from evenkeel.chaos.prove.plan.model import Application, FaultKind, PlannedFault, Service
from evenkeel.chaos.prove.plan.scenarios import PROCEDURES, Hits, ScenarioStep
from evenkeel.kube.snapshot.views.eviction import DEFAULT_TOLERATION_S

CLIENT_STEADY_S = 3.0  # a client is steady once its calls have succeeded for this long
OVERHEAD_S = 5.0
"""The assumed time for the preflight, the health checks and the evaluation."""
OWN_PROBES_S = 15.0
"""The further time that a fault on nodes needs for its own probes and their baseline."""
WATCH_S = 8.0
"""How long requests are watched after the cluster is healthy again, at least."""
WEAKNESS_S = 120.0
"""The assumed time that a weakness adds to a run: its damage, its repair and its repetition."""
NODE_RETURN_S = 30.0
"""The assumed time from powering a node on until it is Ready and its pods report their status."""
RESPOND_WITHIN_S = 25.0
"""How long a service may keep failing in a cluster that is healthy again, before it counts as not recovering."""
STEADY_BEFORE_EVICTION_S = 20.0
"""How long all requests must succeed after a failed node was tainted, before its pods may be evicted early."""
LONG_BASELINE_S = 20.0
"""How long requests must succeed undisturbed, so that a few failures are not taken for noise."""
MIN_OBSERVATION_S = 10.0
MAX_NODE_OBSERVATION_S = 460.0  # as in the faults that cut the power of a worker or a zone
MAX_CONTROL_PLANE_OBSERVATION_S = 90.0
MIN_HOLD_S = 14.0  # long enough for the first requests of a blackhole to reach a probe pod's timeout
MAX_HOLD_S = 100.0
# How long refused calls are observed at the end of a blackhole. They begin a second earlier, so that queued requests
# can end.
FINAL_REFUSAL_S = 3.5
PROBE_MARGIN_S = 3.0
ONSET_FACTOR = 1.5
MIN_START_TIMEOUT_S = 15.0
DNS_CACHE_S = 31.0  # kubeadm lets CoreDNS cache a name for 30 s
PROPAGATION_S = 2.0  # for a change of the endpoints to reach the proxies
_STEPS_S = {
    ScenarioStep.INJECT: 2.0,
    ScenarioStep.DOUBLE_REQUESTS: 3.0,
    ScenarioStep.REFUSE: FINAL_REFUSAL_S,
    ScenarioStep.AWAIT_RESPONSES: 2 * CLIENT_STEADY_S,
}


def with_duration(application: Application, fault: PlannedFault, slowdown: float = 1.0) -> PlannedFault:
    """Return `fault` with its estimated outage, recovery time and total duration, in seconds.

    `slowdown` is the factor by which earlier faults of this kind took longer than their estimates.
    """
    recovery_s, rollback_s = _recovery_and_rollback_s(application, fault)
    seconds = (OVERHEAD_S + OWN_PROBES_S * fault.hits_nodes + recovery_s + rollback_s + WATCH_S) * slowdown
    broken = [application.services[name] for name in broken_callers(application, fault)]
    seconds += max((caller.replicas * max(caller.start_s, caller.stop_s) for caller in broken), default=0.0)
    outage_s = max(
        (inf if estimate_s is None else estimate_s for estimate_s in _outages_s(application, fault)), default=0.0
    )
    # If the outage ends before the pods of a failed node would be evicted, the run evicts them early and saves most of
    # that wait.
    if application.may_evict_early(fault) and outage_s < DEFAULT_TOLERATION_S < recovery_s:
        seconds -= (DEFAULT_TOLERATION_S - STEADY_BEFORE_EVICTION_S) * slowdown
    return replace(fault, outage_s=outage_s, recovery_s=recovery_s, seconds=seconds)


def hold_s(caller: Service, kind: FaultKind) -> float:
    """Return for how many seconds a fault on the calls of `caller` stays in place.

    Unless the kind of fault has a fixed duration, that is long enough for each liveness and readiness probe of the
    caller to fail. A probe that needs more than `MAX_HOLD_S` to fail is not waited for.
    """
    if fixed_s := PROCEDURES[kind].hold_s:
        return fixed_s
    holds_s = (probe_s + PROBE_MARGIN_S for probe_s in caller.probes_s)
    return max([MIN_HOLD_S, *(seconds for seconds in holds_s if seconds <= MAX_HOLD_S)])


def meets_liveness_probes(kind: FaultKind) -> bool:
    """Return whether the fault takes something away from running callers, so that their liveness probes may fail."""
    procedure = PROCEDURES[kind]
    return procedure.is_held or (procedure.hits is Hits.DEPENDENCY and kind is not Stage.AWAY_AT_START)


def hold_beyond_s(onset_s: float) -> float:
    """The repetition lasts longer, because the application may cache the result of its health check."""
    return min(ONSET_FACTOR * onset_s, MAX_HOLD_S)


def start_timeout_s(service: Service) -> float:
    return max(MIN_START_TIMEOUT_S, 3 * service.start_s + service.stop_s)


def slowest_start_s(application: Application, names: Collection[str]) -> float:
    return max((service.start_s for name, service in application.services.items() if name in names), default=0.0)


def withdrawal_s(application: Application, services: Collection[str]) -> float:
    """Return the time from removing the endpoints of these Services (NAMESPACE/NAME) until calls steadily fail."""
    is_headless = any(not service.headless.isdisjoint(services) for service in application.services.values())
    return (DNS_CACHE_S if is_headless else PROPAGATION_S) + CLIENT_STEADY_S


def broken_callers(application: Application, fault: PlannedFault) -> set[str]:
    """Return the services that are known not to recover from the fault.

    This matters only for the kinds of fault that take the dependency away from a running caller.
    """
    if fault.kind in (Stage.BLACKHOLE, Stage.RESTARTED):
        return {test.service for test in fault.tests if application.call(test).breaks_caller}
    if fault.kind in (Stage.SLOW, Stage.LOST_RESPONSES, Stage.AWAY_AT_START, Stage.DNS, Stage.PROCESS):
        return set()
    hit = {name for victim in fault.victims for name in application.origins(fault, victim)}
    return {call.caller for call in application.calls if call.breaks_caller and call.dependency in hit}


def _away_s(application: Application, test: PlannedTest) -> float:
    """A caller that can serve without the dependency gets its full start timeout.

    Any other caller is not expected to start, and only needs enough time to try.
    """
    caller = application.services[test.service]
    if application.call(test).serves:
        return start_timeout_s(caller)
    return max(MIN_START_TIMEOUT_S, caller.start_s + caller.stop_s)


def _outages_s(application: Application, fault: PlannedFault) -> list[float | None]:
    """Return the estimated outages of the cells that the fault tests; None for one that does not end by itself.

    A cell with a `chain` has an outage that a dependency causes. It counts only if the fault hits nodes, because a
    fault on the service's own pods does not hit that dependency.
    """
    cells = filter(None, map(application.cell, fault.tests))
    own = (cell for cell in cells if fault.hits_nodes or not cell.chain)
    return [cell.seconds for cell in own if cell.effect in (Effect.PART, Effect.OUT, Effect.STUCK)]


def _recovery_and_rollback_s(application: Application, fault: PlannedFault) -> tuple[float, float]:
    """Return the estimated seconds for which the fault stays in place, and the seconds that its rollback takes."""
    callers = [application.services[test.service] for test in fault.tests]
    if fault.procedure.is_held:
        steps = fault.procedure.steps
        return max(hold_s(caller, fault.kind) for caller in callers), sum(_STEPS_S.get(step, 0) for step in steps)
    if fault.kind is Stage.AWAY_AT_START:
        patches_s = withdrawal_s(application, application.called_services(fault)) + 2.0 * len(fault.victims)
        return max(_away_s(application, test) for test in fault.tests), patches_s
    if fault.kind is Stage.RESTARTED:
        return MIN_OBSERVATION_S + application.prerequisites[fault.victims[0]].start_s, 0.0
    outages_s = _outages_s(application, fault)
    outage_s = max((seconds for seconds in outages_s if seconds is not None), default=0.0)
    hit = [application.services[name] for victim in fault.victims for name in application.origins(fault, victim)]
    start_s = max((service.start_s for service in hit), default=0.0)
    if fault.kind in (Scenario.POD, Stage.CRASH, Stage.PROCESS):
        return max(outage_s, start_s), 0.0
    if fault.kind is Stage.GONE:
        return max(MIN_OBSERVATION_S, start_s), 2.0 * len(fault.victims)
    if fault.kind is Scenario.ROLLOUT:
        rollout_s = max(outage_s, *(service.replicas * service.start_s + service.stop_s for service in hit))
        trial_s = max(max(HEALTHY_S, *service.probes_s, 0) if service.is_untried else 0 for service in hit)
        return rollout_s, rollout_s + min(trial_s, MAX_HEALTHY_S)  # the rollback is a rollout too
    if fault.kind is Scenario.DRAIN:
        return max([MIN_OBSERVATION_S, outage_s, *(service.stop_s + service.start_s for service in hit)]), 0.0
    longest_s = MAX_CONTROL_PLANE_OBSERVATION_S if fault.kind is Scenario.CONTROL_PLANE else MAX_NODE_OBSERVATION_S
    replaced_s = application.detection_s + max((service.eviction_s for service in hit), default=0.0) + start_s
    recovery_s = longest_s if None in outages_s else min(longest_s, max(MIN_OBSERVATION_S, outage_s, replaced_s))
    return recovery_s, NODE_RETURN_S + start_s
