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
from evenkeel.chaos.faults.disruption import FaultDisruption
from evenkeel.chaos.faults.experiment import Action, Experiment
from evenkeel.chaos.faults.fault_checks import FaultCheck
from evenkeel.chaos.faults.observers import FaultObserver
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.outside_changes import Scaling
from evenkeel.chaos.safety.rollback import Rollback
from evenkeel.kube.clusters.cluster import ClusterError

Evidence = Mapping[str, Any]
"""Readings that nothing but the fault should change, such as `{"boot id of worker-1": "…"}`."""

_DEFAULTS = Experiment(fault="", variant="")


@dataclass(frozen=True, kw_only=True)
class Timing:
    """The time limits of a fault's experiment, in seconds. `Experiment` describes the fields of the same names."""

    observe_s: tuple[float, float] = _DEFAULTS.observe_s
    healthy_within_s: float = _DEFAULTS.healthy_within_s
    settle_s: float = _DEFAULTS.settle_s
    verify_timeout_s: float = 30.0  # how long to wait for the evidence to show that the fault took effect


class UnprovenError(ClusterError):
    """A change would have no effect, or has had none."""


@dataclass(frozen=True, kw_only=True)
class BlockEnd:
    timeout_s: float
    check: Callable[[], None]
    """Call this repeatedly while waiting. It raises an exception if the wait must end early."""
    next_fault: float
    """When a fault of another kind was first injected within this block, or infinity."""


class EscapeWatch(Protocol):
    """Watches for pods or traffic that a fault should cover but misses, such as a pod that started later."""

    def poll(self) -> None:
        """Record the cluster's state, or raise `ClusterError`. This is called every second and before `describe`."""

    def describe(self) -> str:
        """Return what the fault has missed so far, with advice, or an empty string. Raises `ClusterError`."""


@dataclass(frozen=True)
class Persistence:
    """How to tell that a fault is still in place. A block can't pass if its fault has ended before the rollback."""

    is_in_place: Callable[[ExperimentContext, Victim], bool] | None = None
    """This is needed if the recovery can change the evidence. Without it, `Fault.verify` must still succeed."""
    ends_by_itself: Callable[[ExperimentContext, Victim], bool] = lambda context, victim: False
    """A fault that is designed to end before the rollback can run as an experiment, but not in a test's block."""
    keeps_disrupting: bool = True
    """This is False for a drain, for example: the evictions cause the outage, and the cordon that stays is harmless."""
    escapes: Callable[[ExperimentContext, Victim], EscapeWatch] | None = None
    """This is needed if pods or traffic can escape the fault."""
    why_no_effect: Callable[[Victim, Evidence], tuple[str, bool]] | None = None
    """What the fault has not affected so far, and whether it has affected anything.

    This is for a fault that needs traffic, which a test may send at any time within the block. If a reason remains just
    before the rollback, the fault is not proven.
    """


class Fault(ABC):
    """One kind of failure that can be injected into a cluster. A fault is stateless: its state is in the `Victim`.

    The docstring of a subclass is shown to users. Its first line is the title of the experiment, and the rest is the
    description.
    """

    id: str  # a class that sets it is in the catalogue
    title: str  # the action, in lower case: "kill a pod"
    variants: ClassVar[Mapping[str, str]]  # the values of --target with their meanings; the first is the default
    application_variants: Collection[str] = ()
    """With these variants, a victim is refused if it includes none of the application's Ready pods."""
    control_plane_variants: Collection[str] = ()
    """Only with these variants is the Kubernetes API probed at the full rate."""
    aims: Collection[type[Aim]] = ()
    """The kinds of object at which the fault can be aimed. `select` must then return what `context.on` names."""
    choosing_variants: Collection[str] = ()
    """The variants that choose a victim by its role, such as "leader". They can't be combined with a named victim."""
    variants_with_harmless_revision: Collection[str] = ()
    """The variants whose test ControllerRevision may stay after the rollback, because a `kubectl rollout undo` to that
    revision gives working pods. These variants need no permission to delete ControllerRevisions.
    """
    retried_variants: ClassVar[Mapping[str, Callable[[ExperimentContext, Victim], Evidence]]] = {}
    """The variants whose injection the cluster blocks until the test removes the obstacle, such as a drain that a
    PodDisruptionBudget blocks. Each variant maps to a function that makes one attempt. The runner repeats that function
    from `inject` until the rollback, and adds its result to the evidence.
    """

    requirements: Requirements = Requirements()
    disruption: FaultDisruption = FaultDisruption()
    timing: Timing = Timing()
    observers: Sequence[FaultObserver] = ()
    checks: Sequence[FaultCheck] = ()
    is_injected: bool = True
    """False if the fault changes nothing, because the test itself makes the change within the block."""
    is_gradual: bool = False
    """Whether the disruption has only begun when the fault is proven, as with a rollout. The end of the block then
    waits for the recovery, because an immediate rollback would test nothing.
    """
    replaces_pods: bool = False
    """Whether the fault only replaces pods of its applications, so that nothing in it explains a crash of a new pod."""
    allowed_scaling: Collection[Scaling] = ()
    """The directions in which others, such as an autoscaler, may scale the application during the fault. Such scaling
    only starts or stops pods as the fault does anyway, so it is no excuse for a failed request.
    """
    restores_values: bool = False
    """Whether `rollback` reads current values in order to write them back later. If those values change between the
    preparation and the injection, the fault is refused.
    """
    persistence: Persistence | None = None
    """How to tell that the fault is still in place. It is None for a fault that is a single event, such as a kill."""
    finish: Callable[[ExperimentContext, Victim, BlockEnd], None] | None = None
    """A function that runs at the end of the block, while stop conditions still apply, and completes the proof that the
    fault took effect. It raises `UnprovenError` if there was no effect, and `ClusterError` if the fault does not end in
    time.
    """
    rolled_out: Callable[[ExperimentContext], list[ExperimentContext]] = staticmethod(lambda context: [])
    """A function that returns a context for each application that gets a new revision, if the fault does no more."""
    toolkit_action: Action | None = None
    """The action of chaostoolkit-kubernetes that the fault's experiment file calls. None if the file calls Evenkeel."""

    @property
    def is_transient(self) -> bool:
        """Whether the fault's outage may already be over by the time the fault is proven."""
        return self.persistence is None or not self.persistence.keeps_disrupting

    @property
    def hits_only_pods(self) -> bool:
        """Whether the fault leaves nodes and the control plane alone, so that their health need not be checked."""
        return self.requirements.namespaced or self.disruption.only_pods

    @abstractmethod
    def select(self, context: ExperimentContext, variant: str) -> Victim:
        """Return the victim for one of `variants`, without changing the cluster.

        Raises:
            NoVictimError: The cluster has no suitable victim.
            RestError: A request to the API server failed.
        """

    @abstractmethod
    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        """Raises `ClusterError` if the injection fails, possibly after changing something."""

    @abstractmethod
    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        """Read the values that `verify` compares.

        The runner calls this once before the injection. Afterwards it calls this repeatedly, even if a call fails.
        """

    def verify(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        """Return whether the evidence shows that the injection took effect. By default, every value must differ."""
        return all_changed(before, after)

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback | None:
        """Return the rollback, which is recorded before the injection; None if the cluster must recover by itself."""
        return None


def experiment_of(fault: Fault) -> Experiment:
    return Experiment(
        name=fault.id,
        title=fault.title.capitalize(),
        fault=fault.id,
        variant=next(iter(fault.variants)),
        observe_s=fault.timing.observe_s,
        healthy_within_s=fault.timing.healthy_within_s,
        settle_s=fault.timing.settle_s,
    )


def all_changed(before: Evidence, after: Evidence, *, to: Collection[str] = ()) -> bool:
    """Return whether `before` has values and each differs in `after`, where all must be among `to` if it is given."""
    changed = bool(before) and all(after.get(key) != value for key, value in before.items())
    return changed and (not to or set(after.values()) <= set(to))
