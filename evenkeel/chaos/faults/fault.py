"""The interface of a fault: select a victim, inject, verify that the injection took effect, and roll back.

The runner does the rest: preflight, journal, watchdog, probes, timing and verdict. A new fault is one file with one
direct subclass of `Fault`. Faults share behavior by listing the same observers, checks and safeguards.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, ClassVar, Protocol

from evenkeel.chaos.context.aim import Aim
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.disruption import Disruption
from evenkeel.chaos.faults.experiment import Action, Experiment
from evenkeel.chaos.faults.fault_checks import FaultCheck
from evenkeel.chaos.faults.observers import FaultObserver
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.outside_changes import Scaling
from evenkeel.chaos.safety.rollback import Rollback
from evenkeel.kube.clusters.cluster import ClusterError

Evidence = Mapping[str, Any]
"""Values that only the fault can change, by a description of each, such as `{"boot id of worker-1": "…"}`."""

_DEFAULTS = Experiment(fault="", target="")


@dataclass(frozen=True, kw_only=True)
class Timing:
    """The time limits of a fault's experiment, in seconds. `Experiment` describes all but the last."""

    observe_s: tuple[float, float] = _DEFAULTS.observe_s
    healthy_within_s: float = _DEFAULTS.healthy_within_s
    settle_s: float = _DEFAULTS.settle_s
    verify_timeout_s: float = 30.0  # for the evidence to show the injection


class UnprovenError(ClusterError):
    """A change would have no effect, or has had none."""


@dataclass(frozen=True, kw_only=True)
class BlockEnd:
    """What `Fault.finish` needs to know about its block."""

    timeout_s: float
    check: Callable[[], None]  # it raises if a wait must end
    next_fault: float  # the monotonic time at which a fault of another kind was first injected within it, or infinity


class EscapeWatch(Protocol):
    """Looks for what a fault should cover and does not, such as a pod that started after the injection."""

    def poll(self) -> None:
        """Note the cluster's state. This is called every second, and before `describe`. Raises `ClusterError`."""

    def describe(self) -> str:
        """Return what has escaped since the injection and what to do, or an empty string. Raises `ClusterError`."""


@dataclass(frozen=True)
class Persistence:
    """How to tell that a fault is still in place. A block can't pass if its fault has ended before the rollback."""

    is_in_place: Callable[[ExperimentContext, Victim], bool] | None = None
    """A function for a fault whose proof a recovery can change. Without one, `verify` must still succeed."""
    ends_by_itself: Callable[[ExperimentContext, Victim], bool] = lambda context, victim: False
    """A function that says whether an early end is by design. The fault then runs only as an experiment."""
    keeps_disrupting: bool = True
    """False if the outage comes with the injection, as a drain's evictions do, and what stays in place is harmless."""
    escapes: Callable[[ExperimentContext, Victim], EscapeWatch] | None = None
    why_no_effect: Callable[[Victim, Evidence, bool], str] | None = None
    """A function for a fault whose effect needs traffic, which may come only within its block. If it still returns a
    reason before the rollback, the fault is not proven. The last argument is true if a test's own assertions judge the
    fault, and so rely on every part of it."""


class Fault(ABC):
    """One kind of failure that can be injected into a cluster. A fault is stateless: its state is in the `Victim`.

    The docstring of a subclass is shown to users. Its first line is the title of the experiment, and the rest is the
    description.
    """

    id: str  # a class that sets it is in the catalogue
    title: str  # the action, in lower case: "kill a pod"
    targets: ClassVar[Mapping[str, str]]  # the values of --target with their meanings; the first is the default
    application_targets: Collection[str] = ()
    """The targets that test the application. A victim of these that has none of its Ready pods is refused."""
    control_plane_targets: Collection[str] = ()
    """The targets that test the control plane. Only for these is the Kubernetes API probed at the full rate."""
    aims: Collection[type[Aim]] = ()
    """The kinds of object at which the fault can be aimed. `select` must then return what `context.on` names."""
    choosing_targets: Collection[str] = ()
    """The targets that choose a victim by its role, so that a test can't also name one."""
    targets_with_harmless_revision: Collection[str] = ()
    """The targets whose ControllerRevision may stay, because a `kubectl rollout undo` to it gives working pods."""
    retried_targets: ClassVar[Mapping[str, Callable[[ExperimentContext, Victim], Evidence]]] = {}
    """The targets that the cluster holds up until a test lets them go on, each with the attempt that is repeated from
    `inject` until the rollback. Its result is added to the evidence."""

    requirements: Requirements = Requirements()
    disruption: Disruption = Disruption()
    timing: Timing = Timing()
    observers: Sequence[FaultObserver] = ()
    checks: Sequence[FaultCheck] = ()
    is_injected: bool = True  # False if its block begins undisturbed, and the test itself makes the change
    is_gradual: bool = False  # its proof is only its beginning, so a block that ended there would test nothing
    allowed_scaling: Collection[Scaling] = ()
    """Scaling by others that only starts or stops pods as the fault does anyway, and so excuses no failed request."""
    restores_values: bool = False
    """Whether `rollback` reads values that it will write back. The fault does not start if they have changed since."""
    persistence: Persistence | None = None  # None for an event, such as a kill, as opposed to a state
    finish: Callable[[ExperimentContext, Victim, BlockEnd], None] | None = None
    """A function that completes the proof at the end of the block, while stop conditions still apply. It raises
    `UnprovenError` if there is none, and `ClusterError` if the fault does not end in time."""
    toolkit_action: Action | None = None  # the method of the fault's file, if that is not a call of Evenkeel

    @property
    def is_transient(self) -> bool:
        """Whether its outage may be over by the time it is proven."""
        return self.persistence is None or not self.persistence.keeps_disrupting

    @property
    def hits_only_pods(self) -> bool:
        """Whether nodes and the control plane are outside its blast radius, so that their health is not checked."""
        return self.requirements.namespaced or self.disruption.only_pods

    @abstractmethod
    def select(self, context: ExperimentContext, target: str) -> Victim:
        """Return the victim for one of `targets`, without changing the cluster.

        Raises:
            NoVictimError: The cluster has no suitable victim.
            RestError: A request to the API server failed.
        """

    @abstractmethod
    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        """Inject the fault into the victim.

        Raises:
            ClusterError: The injection failed, possibly after changing something.
        """

    @abstractmethod
    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        """Read the values that `verify` compares: once before the injection, then repeatedly and despite errors."""

    def verify(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        """Return whether the evidence shows that the injection took effect. By default, every value must differ."""
        return all_changed(before, after)

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback | None:
        """Return the rollback, which is recorded before the injection; None if the cluster must recover by itself."""
        return None


def all_changed(before: Evidence, after: Evidence, *, to: Collection[str] = ()) -> bool:
    """Return whether there is evidence and every value has changed, to one of the values in `to` if any are given."""
    changed = bool(before) and all(after.get(key) != value for key, value in before.items())
    return changed and (not to or set(after.values()) <= set(to))
