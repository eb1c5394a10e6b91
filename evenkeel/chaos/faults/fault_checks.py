"""The checks that a fault can list in `Fault.checks`, and the functions by which the runner uses them.

Every experiment checks outages, recovery steps and acknowledged API writes. These checks add to that.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass
from enum import Enum, auto

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.injection_record import InjectionRecord
from evenkeel.chaos.faults.observation import Observation
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.result import Check


@dataclass(frozen=True)
class During:
    """A check of the changes that were observed from the injection to the end of the experiment.

    It cannot pass if one of its `pollers` had a gap while the fault was in place. By default it depends on all pollers.
    """

    evaluate: Callable[[Observation], list[Check]]
    pollers: tuple[str, ...] = ()


@dataclass(frozen=True)
class Ending:
    """The fault's own last step, before its recorded rollback, and the check that results from it.

    Every block takes this step, unless an error, a signal or a stop condition ends it early.
    """

    run: Callable[[ExperimentContext, Victim], Check]
    variants: Sequence[str] = ()  # the fault's variants that have this step; empty means all variants


@dataclass(frozen=True)
class AfterRollback:
    """A check of the cluster after the rollback. A `ClusterError` makes it unknown."""

    evaluate: Callable[[ExperimentContext, Victim], list[Check]]


@dataclass(frozen=True)
class Eventually:
    """A check after the rollback that may wait for the cluster, unlike `AfterRollback`.

    The last argument of `evaluate` is how many seconds it may wait, which is the policy's limit named `objective`.
    """

    evaluate: Callable[[ExperimentContext, Victim, float], list[Check]]
    objective: str


@dataclass(frozen=True)
class OfProbes:
    """A check of the recorded probes. It reads nothing else, so it is repeated when a run is judged again."""

    evaluate: Callable[[InjectionRecord], list[Check]]
    in_cluster: bool = False  # also check the probes from pods in the cluster, and not only those from this machine


@dataclass(frozen=True)
class SingleLeader:
    """A check that no control-plane component ever has two leaders. It also records the leaders in the result."""

    graceful_shutdown: bool = False  # the leaders get SIGTERM, and so release their Leases


@dataclass(frozen=True)
class NoOtherRestarts:
    """A check that no control-plane pod restarts except those whose names `expected_pods` returns."""

    expected_pods: Callable[[Victim], Collection[str]]


class Stage(Enum):
    BEFORE_INJECTION = auto()
    BEFORE_EFFECT = auto()  # after the injection, and before the verification
    IN_EFFECT = auto()


@dataclass(frozen=True)
class AuditDetects:
    """A check that a control of the audit, such as "SYS-17", reports the victim at a stage of the experiment."""

    control: str
    stage: Stage


FaultCheck = During | Ending | AfterRollback | Eventually | OfProbes | SingleLeader | NoOtherRestarts | AuditDetects


def by_type[CheckT: FaultCheck](checks: Sequence[FaultCheck], check_type: type[CheckT]) -> list[CheckT]:
    return [check for check in checks if isinstance(check, check_type)]


def audited_controls(checks: Sequence[FaultCheck], stage: Stage) -> list[str]:
    return [check.control for check in by_type(checks, AuditDetects) if check.stage is stage]
