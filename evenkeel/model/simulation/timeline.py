"""The result of one simulation: what happened to each pod and to the endpoints of each service."""

from __future__ import annotations

from dataclasses import dataclass, field
from enum import Enum, auto
from typing import NamedTuple

from evenkeel.model.simulation.model import Backend, Budget, Owner, SimulatedPod, Traffic, Trigger
from evenkeel.model.software.setbacks import Setback


class ObstacleKind(Enum):
    """Why a pod was replaced late or never, or why it could not be evicted."""

    UNMANAGED = auto()
    UNKNOWN_OPERATOR = auto()
    TOLERATION = auto()
    EVICTIONS_SUSPENDED = auto()
    POD_IDENTITY = auto()
    ORDERED_STARTUP = auto()
    NODE_BOUND = auto()
    CONTROL_PLANE_DOWN = auto()
    DEFECT = auto()
    PAUSED = auto()
    PROGRESS_DEADLINE = auto()
    DO_NOT_DISRUPT = auto()
    SLOW_TERMINATION = auto()
    NO_NEW_NODE = auto()
    WEBHOOK = auto()
    QUOTA = auto()
    QUOTA_UNSPECIFIED = auto()  # as QUOTA, but a container omits the request or limit
    UNSCHEDULABLE = auto()
    VOLUME_ATTACHED = auto()
    INIT_CONTAINER = auto()
    SETBACK = auto()
    BUDGET = auto()
    BUDGET_OVERLAP = auto()


class AtDeadline(Enum):
    """What a provider does about the pods that it could not evict in time."""

    GIVE_UP = auto()
    POSTPONE = auto()  # a later step deals with them
    DELETE = auto()
    KILL = auto()  # they end with their node, without a grace period


class Deadline(NamedTuple):
    """The `seconds` after which the `provider` stops retrying the evictions of a drain."""

    provider: str
    seconds: float
    action: AtDeadline
    includes_grace: bool = False  # each pod is deleted so early that its grace period ends in time

    @property
    def limits_termination(self) -> bool:
        """Whether the pods must also be gone by then."""
        return self.includes_grace or self.action is not AtDeadline.DELETE

    def seconds_for(self, pod: SimulatedPod) -> float:
        """Return for how long the eviction of this pod is retried."""
        return max(0, self.seconds - self.includes_grace * pod.info.spec.grace_seconds)


class Obstacle(NamedTuple):
    """What held up a pod. `subject` names the object responsible, and `detail` explains it."""

    kind: ObstacleKind
    pod: SimulatedPod
    subject: str = ""
    detail: str = ""
    seconds: float = 0
    budget: Budget | None = None
    by_chance: bool = False  # the scheduler could have chosen a node without this obstacle
    volume_bound: bool = False  # an unschedulable pod would fit if it did not need its volumes
    setback: Setback | None = None
    deadline: Deadline | None = None  # that of the drain, if this outlasted it


class EndpointChange(NamedTuple):
    """At `time_s` seconds after the disruption, the traffic of a pod on `node` changed."""

    time_s: float
    pod: SimulatedPod
    node: str
    old: Traffic
    new: Traffic
    trigger: Trigger


@dataclass(slots=True)
class Move:
    """A pod that left `source` because of `trigger`, and its replacement's node and the second it became Ready."""

    pod: SimulatedPod
    source: str
    trigger: Trigger
    destination: str = ""
    ready_s: float | None = None


@dataclass
class Timeline:
    """The outcome of one disruption.

    `obstacles` has the last thing that held up a pod of each owner. `blocked` has the owners because of which the drain
    or rollout never ended. `awaited` has those whose outcome depended on a new pod being admitted and scheduled.
    `surged` has those whose update starts new pods beside old ones. If the timeline is `contested`, another order of
    events or choice of nodes may end differently.
    """

    changes: dict[Backend, list[EndpointChange]] = field(default_factory=dict)
    moves: list[Move] = field(default_factory=list)
    obstacles: dict[Owner, Obstacle] = field(default_factory=dict)
    blocked: dict[Owner, Obstacle] = field(default_factory=dict)
    forced: dict[Owner, Obstacle] = field(default_factory=dict)  # the evictions that a deadline overruled
    abandoned: set[Owner] = field(default_factory=set)  # their pods ended with their node, without an eviction
    awaited: set[Owner] = field(default_factory=set)
    surged: list[Owner] = field(default_factory=list)
    preemptors: dict[Owner, Owner] = field(default_factory=dict)  # by the owner of the victim
    unknown_operators: dict[Owner, str] = field(default_factory=dict)  # why their reaction is not known
    caveats: dict[Owner, str] = field(default_factory=dict)  # why it may be worse for them than it shows
    scaled: dict[Owner, int] = field(default_factory=dict)  # the replicas that autoscalers have asked for
    added_nodes: list[str] = field(default_factory=list)
    nodes_left: dict[str, str] = field(default_factory=dict)  # why an upgrade never begins to drain each
    finished_s: float = 0  # when an upgrade ended
    contested: bool = False
