"""Describes each kind of planned fault as data. `execution` runs its steps, and `reproducers` prints them as a test."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum, auto

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Invariant, Stage
from evenkeel.kube.clusters.nodes.pod_filter import LOSS_S

DNS = "DNS"  # as the dependency of a weakness
NODE = "a node"  # as the dependency of a weakness, if the node ran several services that may be the cause


class Hits(Enum):
    """What the victim of a fault is, from the point of view of the service under test."""

    ITSELF = auto()
    CALL = auto()
    DEPENDENCY = auto()
    NODES = auto()


class ScenarioStep(Enum):
    """One thing that is done in a scenario. What a step begins lasts until the last step has ended."""

    DOUBLE_REQUESTS = auto()  # send twice as many real requests to the services under test
    INJECT = auto()
    INJECT_IN_BURST = auto()  # start a burst and then inject, so that the fault meets work in flight
    INJECT_WITHOUT_DEPENDENCY = auto()  # remove the endpoints of the dependency's Service, and then inject
    BURST = auto()  # let the journeys make additional calls, which overlap
    PAUSE = auto()  # wait until `PAUSE_S` after the injection began, since a filter's timer runs while it is proven
    HOLD = auto()  # keep the fault in place for its planned time, counted from the end of the injection
    REFUSE = auto()  # refuse calls instead of dropping them, which shows the requests that can do without them
    AWAIT_RECOVERY = auto()  # wait until the pods have recovered
    AWAIT_RESPONSES = auto()  # wait until requests succeed again, now that no more responses are lost
    AWAIT_QUIET = auto()  # wait for the end of any outage, which the rollback could otherwise end or prolong


@dataclass(frozen=True)
class Procedure:
    """A `fault` of the catalogue in one of its variants, the steps around it, and the invariants that judge it."""

    hits: Hits
    fault: str
    steps: Sequence[ScenarioStep]
    invariants: Collection[Invariant]
    variant: str = ""
    replaces_pods: bool = False  # so replacing the victim's pods once more is no cure
    restarts_container: bool = False  # the kubelet's back-off grows with each restart, so the outage fills no cell
    is_planned: bool = False  # it is routine maintenance, in which a replicated service may fail no request
    is_about_callers: bool = False  # each test's caller is judged, and not the victim itself
    takes_away: str = ""  # what the victim has to do without, if that is no service
    hold_s: float = 0.0  # 0: until each liveness and readiness probe of the callers can have failed

    @property
    def is_held(self) -> bool:
        return ScenarioStep.HOLD in self.steps

    @property
    def has_burst(self) -> bool:
        return ScenarioStep.BURST in self.steps or ScenarioStep.INJECT_IN_BURST in self.steps


# These stages need the result of an earlier blackhole, which shows the requests that don't need the dependency.
JUDGED_BY_BLACKHOLE = (Stage.SLOW, Stage.LOST_RESPONSES)
PAUSE_S = LOSS_S - 4  # so that some calls of a burst lose a response, and then succeed by a retry
DNS_HOLD_S = 34.0  # kubeadm lets CoreDNS cache a name for 30 s

_RECOVER = (ScenarioStep.INJECT, ScenarioStep.AWAIT_RECOVERY)
_RECOVER_FULLY = (*_RECOVER, ScenarioStep.AWAIT_QUIET)
_KILL = (ScenarioStep.INJECT_IN_BURST, ScenarioStep.AWAIT_RECOVERY)
_HOLD = (ScenarioStep.INJECT, ScenarioStep.HOLD)
_HOLD_UNDER_LOAD = (ScenarioStep.DOUBLE_REQUESTS, ScenarioStep.INJECT, ScenarioStep.BURST, ScenarioStep.HOLD)

_OF_PODS = (Invariant.RECOVERY, Invariant.INTEGRITY, Invariant.ISOLATION, Invariant.AVAILABILITY)
_OF_NODES = (Invariant.RECOVERY, Invariant.AVAILABILITY)  # they hit too much to show where work was lost
_OF_CALLS = (Invariant.RECOVERY, Invariant.INTEGRITY, Invariant.ISOLATION)

PROCEDURES: Mapping[Scenario | Stage, Procedure] = {
    Scenario.ROLLOUT: Procedure(
        Hits.ITSELF, "rolling-update", _RECOVER_FULLY, _OF_PODS, replaces_pods=True, is_planned=True
    ),
    Scenario.POD: Procedure(Hits.ITSELF, "pod-kill", _RECOVER, _OF_PODS, replaces_pods=True),
    Stage.BLACKHOLE: Procedure(
        Hits.CALL, "dependency-block", (*_HOLD, ScenarioStep.REFUSE), _OF_CALLS, "reset", is_about_callers=True
    ),
    Stage.GONE: Procedure(Hits.DEPENDENCY, "pod-cut-off", _RECOVER, _OF_PODS, "deleted", replaces_pods=True),
    Stage.CRASH: Procedure(Hits.ITSELF, "container-kill", _KILL, _OF_PODS, restarts_container=True),
    Stage.LOST_RESPONSES: Procedure(
        Hits.CALL,
        "dependency-response-loss",
        (
            ScenarioStep.DOUBLE_REQUESTS,
            ScenarioStep.INJECT,
            ScenarioStep.PAUSE,
            ScenarioStep.BURST,
            ScenarioStep.HOLD,
            ScenarioStep.AWAIT_RESPONSES,
        ),
        (*_OF_CALLS, Invariant.BOUNDED_WAITING),
        is_about_callers=True,
        hold_s=LOSS_S,
    ),
    Stage.PROCESS: Procedure(Hits.ITSELF, "process-kill", _KILL, _OF_PODS, restarts_container=True),
    Stage.AWAY_AT_START: Procedure(
        Hits.DEPENDENCY,
        "pod-kill",  # of the caller
        (ScenarioStep.INJECT_WITHOUT_DEPENDENCY, ScenarioStep.AWAIT_RECOVERY),
        [Invariant.RECOVERY],
        "delete",
        is_about_callers=True,
    ),
    Stage.SLOW: Procedure(Hits.CALL, "dependency-delay", _HOLD_UNDER_LOAD, _OF_CALLS, is_about_callers=True),
    Stage.DNS: Procedure(Hits.ITSELF, "dns-failure", _HOLD, _OF_PODS, takes_away=DNS, hold_s=DNS_HOLD_S),
    Scenario.NODE: Procedure(Hits.NODES, "node-power-cut", _RECOVER_FULLY, _OF_NODES),
    Scenario.ZONE: Procedure(Hits.NODES, "zone-outage", _RECOVER_FULLY, _OF_NODES),
    Scenario.CONTROL_PLANE: Procedure(Hits.NODES, "master-power-cut", _RECOVER_FULLY, _OF_NODES),
    Scenario.DRAIN: Procedure(Hits.NODES, "node-drain", _RECOVER_FULLY, _OF_NODES, is_planned=True),
    Stage.RESTARTED: Procedure(
        Hits.DEPENDENCY,
        "container-kill",
        _RECOVER,
        [Invariant.RECOVERY],  # a stand-in may lose work that the real system would keep
        restarts_container=True,
        is_about_callers=True,
    ),
}
"""The kinds of fault in the order of a plan. Simple ones come first, so that a weakness gets a simple test.

A blackhole precedes the other faults on a dependency, because it shows which requests need the dependency. A DNS
failure follows a fault that replaces no pod, in which a service may be seen to look up no name. Faults on nodes come
late. The first of them packs the pods onto the other nodes, so that each later one tests more pods.
"""
