"""What every fault is: one way of breaking something, seeing that it is broken, and mending it.

Everything common (preflight, journal, watchdog, prober, timing, verdict) is the runner's. A new fault is one file with
one subclass, from which the file of its experiment is written.
"""

from __future__ import annotations

import inspect
from abc import ABC, abstractmethod
from collections.abc import Callable, Collection, Mapping, Sequence, Set
from pathlib import Path
from typing import Any, ClassVar, Literal

import msgspec

from evenkeel.chaos.aftermath import Aftermath
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.experiment import Experiment, written
from evenkeel.chaos.observing.observer import Change, Watched
from evenkeel.chaos.result import Check
from evenkeel.clusters.cluster import Capability, ClusterError
from evenkeel.kube.objects.pod import Pod
from evenkeel.prober.config import Target
from evenkeel.safety.blast_radius import Footprint
from evenkeel.safety.preflight import APP, Permission, Refusal
from evenkeel.safety.undo import Undo

Evidence = Mapping[str, Any]


class Victim(msgspec.Struct, frozen=True):
    """What is going to be broken, chosen before anything is. Of several, names are joined by commas."""

    kind: str  # "Pod", "Node", "Process"
    name: str
    namespace: str = ""
    node: str = ""
    uid: str = ""
    why: str = ""  # what made it the one, for people: nothing is decided by it
    leads: tuple[str, ...] = ()  # components of the control plane, and etcd, whose leaders go with it
    replicas: int = 0  # Ready pods of the application that go with it, and must be replaced
    container: str = ""
    target: str = ""  # which of the fault's targets it is, where they are broken differently
    mark: str = ""  # what this trial's own objects are known by

    @classmethod
    def of(cls, *pods: Pod, **more: Any) -> Victim:
        """One pod, or several of one namespace."""
        return cls(
            "Pod" if len(pods) == 1 else "Pods",
            ",".join(pod.name for pod in pods),
            namespace=pods[0].namespace,
            node=",".join(sorted({pod.spec.node_name for pod in pods})),
            uid=",".join(pod.metadata.uid for pod in pods),
            **more,
        )

    def __str__(self) -> str:
        where = f"{self.namespace}/{self.name}" if self.namespace else self.name
        return f"{self.kind} {where}" + (f" ({self.why})" if self.why else "")

    @property
    def nodes(self) -> list[str]:
        return [node for node in self.node.split(",") if node]


class Step(msgspec.Struct, frozen=True):
    """One step of the recovery. Times are readings of the monotonic clock."""

    kind: Literal["detected", "acted", "recovered"]
    at: float | None  # None: not seen
    event: str  # one word for the same event in every run: "takeover"; never the name of a pod or a node
    what: str  # for people
    subject: str = ""  # the component, where the same can happen to several: "kube-scheduler"
    node: str = ""  # where it is about a node
    looks: str = ""
    """Where it must happen: which of the observer's looks show it, "pods" or the name of something in `Fault.watches`.
    Empty: it may happen or not."""
    budget: str = ""  # the profile's word for the time that it may take, where that is not `event`
    since: float | None = None  # what this time begins with, where that is not the injection
    passes: bool = False  # it may come and go between two looks: a gap in them is enough to miss it
    judged: bool = True  # False: must happen, but nobody promised when

    @property
    def name(self) -> str:
        """The profile's word for it."""
        return self.budget or self.event


class Observation(msgspec.Struct, frozen=True):
    """What was seen to change around a victim. Times are readings of the monotonic clock."""

    context: ExperimentContext
    victim: Victim
    changes: Sequence[Change]  # from before the injection until now, in order of time
    injected: float

    @property
    def later(self) -> list[Change]:
        """Everything since the injection."""
        return [change for change in self.changes if change.at > self.injected]

    def of(self, subject: str) -> list[Change]:
        """What became of one subject since the injection."""
        return [change for change in self.later if change.subject == subject]

    def around(self, subject: str) -> list[tuple[float, Any]]:
        """What a subject was at the injection, and whatever it became after that as long as it was there."""
        states = [(c.at, c.new) for c in self.changes if c.subject == subject and c.new is not None]
        before = [state for state in states if state[0] <= self.injected]
        return before[-1:] + [state for state in states if state[0] > self.injected]

    def first(self, subject: str, holds: Callable[[Any], bool], since: float | None = None) -> float | None:
        """When a subject was first so since the injection, or since a later time; None when it wasn't."""
        return next((c.at for c in self.of(subject) if holds(c.new) and (since is None or c.at > since)), None)


class NoVictimError(ClusterError):
    """There is nothing of this kind to break here; the text says what was looked for."""


_USUAL = Experiment(fault="", target="")


class Fault(ABC):
    """One way of breaking something. Stateless: everything it needs to know is in the victim.

    The docstring of a fault is for users: its first line is the title of its experiment, the rest the description.
    """

    id: ClassVar[str]
    title: ClassVar[str]  # what is done: "kill a pod"
    targets: ClassVar[Mapping[str, str]]  # what may be asked for, and what it means; the first is the default
    # How it is watched: see `Experiment`.
    observe_s: ClassVar[tuple[float, float]] = _USUAL.observe_s
    healthy_within_s: ClassVar[float] = _USUAL.healthy_within_s
    settle_s: ClassVar[float] = _USUAL.settle_s
    needs: ClassVar[Set[Capability]] = frozenset()
    also_needs: ClassVar[Mapping[str, Set[Capability]]] = {}  # by target, beside `needs`
    exceeds: ClassVar[str] = ""  # what is lost on purpose beyond what preflight lets go: only where that was allowed
    soaks: ClassVar[bool] = False  # may be drawn by chance: leaves a quorum, and somebody who serves
    permissions: ClassVar[tuple[Permission, ...]] = ()  # beside those that every experiment needs
    proof: ClassVar[Collection[str]] = ()  # what the evidence says when it is proven; empty: anything else than before
    proof_within_s: ClassVar[float] = 30.0
    watches_leaders: ClassVar[bool] = False  # whether a leader may change, so that never two must lead
    asks_to_end: ClassVar[bool] = False  # leaders end in order, so that they give their Leases back
    # Kinds of targets that can't answer while it lasts, by its nature. Their outage is shown and not judged; how soon
    # they answer once healing has begun is, by `examine`.
    stops: ClassVar[Set[str]] = frozenset()
    forgets: ClassVar[bool] = False  # what is acknowledged while it is injected may be gone: a restore goes back
    claims_by: ClassVar[tuple[str, ...]] = ()  # the observer's looks that `claims` go by; empty: all that there are
    foreseen_by: ClassVar[tuple[str, ...]] = ()  # controls of the audits that must find it before anything is broken
    warned_by: ClassVar[tuple[str, ...]] = ()  # controls of the audits that must find it before it takes effect
    seen_by: ClassVar[tuple[str, ...]] = ()  # controls of the audits that must find it once it has

    @property
    def namespaced(self) -> bool:
        """Whether it stays within the application's namespace. A fault that declares no permissions may do anything."""
        return not self.needs and {permission.namespace for permission in self.permissions} == {APP}

    @property
    def path(self) -> Path:
        """Of its file in experiments/, whose folders and files are named as those of this package."""
        module = type(self).__module__.removeprefix(f"{__package__}.").replace("_", "-")
        return Path(*module.split(".")).with_suffix(".yaml")

    @property
    def description(self) -> str:
        return " ".join(inspect.cleandoc(self.__doc__ or "").partition("\n")[2].split())

    @property
    def file(self) -> str:
        """The text of its file, which `evenkeel chaos files` writes."""
        experiment = Experiment(
            name=self.path.stem,
            title=inspect.cleandoc(self.__doc__ or "").partition("\n")[0].rstrip("."),
            fault=self.id,
            target=next(iter(self.targets)),
            observe_s=self.observe_s,
            healthy_within_s=self.healthy_within_s,
            settle_s=self.settle_s,
        )
        return written(experiment, self.description)

    @abstractmethod
    def choose(self, context: ExperimentContext, target: str) -> Victim:
        """Pick the victim; reads only. Raises `NoVictimError`, `RestError`."""

    def absent(self, context: ExperimentContext) -> str:
        """Why this cluster has nothing of the kind that it breaks, so that it does not apply. Raises `RestError`."""
        return ""

    def namespaces(self, victim: Victim) -> Collection[str]:
        """Those in which it changes something: each must be one that may be broken."""
        return [victim.namespace] if victim.namespace else []

    def blast(self, context: ExperimentContext, victim: Victim) -> list[Refusal]:
        """Why this victim must not be broken now; empty when it may."""
        return []

    def footprints(self, context: ExperimentContext, victim: Victim) -> list[Footprint]:
        """Return the sets of pods that the fault hits at the same time; by default, the victim's pods or nodes.

        Raises:
            ClusterError: The pods cannot be determined.
        """
        if victim.kind in ("Pod", "Pods") and victim.uid:
            return [Footprint(uids=victim.uid.split(","), namespace=victim.namespace)]
        return [Footprint(nodes=victim.nodes)] if victim.kind == "Node" else []

    def watches(self, context: ExperimentContext) -> Sequence[Watched]:
        """What the observer must look at for this fault, beside the application, nodes, leases and control plane."""
        return ()

    def probes(self, context: ExperimentContext) -> Sequence[Target]:
        """What the prober must knock at for this fault, beside the API and the application. Raises `RestError`."""
        return ()

    def writes_to(self, context: ExperimentContext) -> str:
        """The URL of a system that must keep every write that it acknowledges meanwhile, where the user names none;
        empty: there is none. Raises `RestError`."""
        return ""

    def restarts(self, victim: Victim) -> Collection[str]:
        """The pods of the control plane that it restarts, where no other one may follow; empty: others may."""
        return ()

    def plan(self, victim: Victim) -> str:
        """What will be done, in words, for a dry run and the journal."""
        return f"{self.title}: {victim}"

    def rollback(self, context: ExperimentContext, victim: Victim) -> Undo | None:
        """How it is mended; None where the cluster must mend itself and there is nothing to take back."""
        return None

    def set_up(self, context: ExperimentContext, victim: Victim) -> None:  # noqa: B027 - most have nothing to make
        """Make what must stand before it can be broken. The way back, journalled already, takes it away too."""

    @abstractmethod
    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        """What only this fault can change. Read before, and after until it differs. May raise: asked again."""

    @abstractmethod
    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        """Break it."""

    def proven(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        """Whether the evidence shows that it happened: by default all of it is different now, and says the `proof`."""
        differs = bool(before) and all(after.get(key) != value for key, value in before.items())
        return differs and (not self.proof or set(after.values()) <= set(self.proof))

    def steps(self, seen: Observation) -> list[Step]:
        """Who noticed, who acted, what works again; with those that must happen, seen or not."""
        return []

    def claims(self, seen: Observation) -> list[Check]:
        """What else had to be true of all that was observed, from the injection to the end."""
        return []

    def examine(self, context: ExperimentContext, victim: Victim, aftermath: Aftermath) -> list[Check]:
        """What else must be true, looked at once it is healed. Raises `RestError`, `ClusterError`: then unknown."""
        return []

    def over(self, seen: Observation) -> bool:
        """Whether everything that can recover before healing has: the observation may end then."""
        return all(step.at is not None for step in self.steps(seen) if step.looks)
