"""The simulated cluster before any disruption. A simulation reads these objects and never changes them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from enum import IntEnum, auto
from functools import cached_property
from typing import Any, NamedTuple

from evenkeel.base.profile.node_pools import NodePool
from evenkeel.base.result.dependencies import Edge
from evenkeel.base.result.reasons import Reason, ReasonCode
from evenkeel.kube.objects.base import CustomResource, OwnerReference
from evenkeel.kube.objects.cluster import PREREQUISITE_LABEL
from evenkeel.kube.objects.extension import Webhook
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.kube.snapshot.views.services import selects_single_pod
from evenkeel.kube.snapshot.views.workloads import Workload
from evenkeel.model.scheduling.pods import Pod, PodInfo, ResourceList
from evenkeel.model.scheduling.state import ClusterState, NodeInfo
from evenkeel.model.simulation.elections import LeaderElection
from evenkeel.model.simulation.load import Load
from evenkeel.model.simulation.node_groups import NodeGroup
from evenkeel.model.simulation.quotas import Quota
from evenkeel.model.simulation.timings import Timings
from evenkeel.model.software.setbacks import Setback


class Traffic(IntEnum):
    """What happens to the requests for a service at one of its pods."""

    NONE = auto()  # the pod gets no requests
    SERVING = auto()
    FAILING = auto()  # the pod gets requests, and they fail
    DRAINING = auto()  # the pod is terminating, and gets requests only while no other pod is Ready


class Trigger(IntEnum):
    """Why the traffic of a pod changed."""

    STARTED = auto()
    KILLED = auto()
    NODE_FAILED = auto()
    NODE_RESTARTED = auto()
    EVICTED = auto()
    UPDATED = auto()
    PREEMPTED = auto()
    FAILOVER = auto()
    NOT_LISTENING = auto()  # Ready without a probe, before the process accepts connections
    NOT_REGISTERED = auto()  # Ready, but not yet a target of the cloud load balancer
    STILL_REGISTERED = auto()  # stopped, but still a target of the cloud load balancer
    PROXY_EXITED = auto()  # a proxy container stopped before the application


class TrafficStep(NamedTuple):
    """From `after_s` seconds on, a pod has this traffic. Without a trigger, that of the start or deletion applies."""

    after_s: float
    traffic: Traffic
    trigger: Trigger | None = None


@dataclass(frozen=True)
class Lifecycle:
    """The timing of a pod's start and end, in seconds. The steps count from when it is Ready, deleted or killed.

    For `race_s` after its deletion, requests may fail that the steps do not show. `cut_short_of_s` is how long it means
    to serve after its deletion if the grace period ends first, and otherwise 0.
    """

    ready_after_s: float
    terminates_after_s: float
    on_ready: tuple[TrafficStep, ...]
    on_deletion: tuple[TrafficStep, ...]
    on_kill: tuple[TrafficStep, ...]
    race_s: float = 0
    cut_short_of_s: float = 0
    startup_is_assumed: bool = False
    deregistration_delay_s: float = 0  # of a cloud load balancer, if a manifest states it
    is_balancer_target: bool = False  # a cloud load balancer sends requests directly to the pod

    @cached_property
    def seamless(self) -> bool:
        """Whether the pod serves as soon as it is Ready, and no step has requests that it cannot serve."""
        steps = (*self.on_deletion, *self.on_kill)
        return len(self.on_ready) == 1 and all(step.traffic is not Traffic.FAILING for step in steps)

    @property
    def startup_s(self) -> float:
        """The seconds from the binding of the pod until it serves requests."""
        return self.ready_after_s + self.on_ready[-1].after_s


@dataclass(eq=False)
class Owner:
    """The top-level object that manages a group of pods. A pod without a controller is its own owner.

    `workload` is set for the built-in kinds. `operator` refers to the custom resource that owns the pods or the
    workload, and `resource` is that object if the snapshot has it. `unmodelled` names what the simulation does not
    understand about the pods, if anything.
    """

    namespace: str
    kind: str
    name: str
    workload: Workload | None = None
    operator: OwnerReference | None = None
    resource: CustomResource | None = None
    replicas: int = 0
    min_ready_s: float = 0
    unmodelled: str = ""
    defect: str = ""  # why none of its new pods would become Ready
    pods: list[SimulatedPod] = field(default_factory=list)
    setbacks: tuple[Setback, ...] = ()  # why its new pods may start and still not serve
    starts_after: tuple[Backend, ...] = ()  # what the init containers of its pods wait for
    inferred: bool = False  # a dump has only its pods, so its replicas and its update strategy are unknown
    misplaced: bool = False  # its rules allow some of its pods on none of the nodes that are made up for manifests
    load: Load | None = None  # None if its usage is not known

    @property
    def reference(self) -> str:
        """The owner's name in reports: `Kind namespace/name`."""
        return f"{self.kind} {self.namespace}/{self.name}"

    @property
    def resource_spec(self) -> dict[str, Any]:
        """The spec of the owning custom resource. It is empty if there is none, or if it could not be read."""
        return self.resource.spec if self.resource is not None else {}


class Doubt(NamedTuple):
    """Why it is not known whether a backend works once it lacks more than `tolerated` pods."""

    tolerated: int
    reason: str
    outlasts_election: bool = False  # a new leader may not end the outage
    code: ReasonCode = ReasonCode.UNKNOWN_REPLICATION
    only_in_maintenance: bool = False  # in a failure, it is not known to work without any pod


class ProxyReload(NamedTuple):
    """The seconds for which the workload `proxy`, a reference, may go on sending requests to a removed endpoint."""

    seconds: float
    proxy: str


@dataclass(eq=False)
class Backend:
    """The pods that together provide one service: those that `services` select, or those of a workload without one.

    `key` identifies it across different placements of the same manifests.
    """

    key: str
    pods: Sequence[SimulatedPod]
    services: Sequence[Service]
    workloads: Sequence[Workload]
    serving: int = 0  # how many of the pods are Ready
    election: LeaderElection | None = None
    follows_leader: bool = False  # its Service selects only the leader, by a label that moves
    needs_pod_per_node: bool = False  # some requests go to a fixed node and are not forwarded from there
    routed_to_pods: bool = False  # a proxy in front bypasses kube-proxy, and drops a terminating pod at once
    proxy_reload: ProxyReload | None = None  # if that proxy applies changes only at intervals
    selects_revision: bool = False  # the pods of the next revision will not belong to it
    node_health_checked: bool = False  # the policy says that a load balancer in front notices a failed node
    needs: dict[Backend, bool] = field(default_factory=dict, repr=False)  # with whether the dependency is certain
    near_callers: Sequence[SimulatedPod] = field(default=(), repr=False)  # if its Service prefers near endpoints
    subset_of: Backend | None = None  # set if these are only the pods that some client or route is limited to
    subset_name: str = ""  # the name of that one pod, or the labels of the pods
    unknown: str = ""  # for a dependency whose pods were not found, what is missing
    doubt: Doubt | None = None
    pods_for_load: int = 1  # fewer pods are overloaded

    @cached_property
    def demand(self) -> float:
        """The number of pods, not rounded, that its load needs. It is 0 if its usage is not known."""
        return sum(owner.load.demand for owner in dict.fromkeys(pod.owner for pod in self.pods) if owner.load)

    @property
    def is_prerequisite(self) -> bool:
        """Whether it stands in, on kind, for something that fails neither with the cluster nor in the same way."""
        is_labelled = all(PREREQUISITE_LABEL in pod.info.labels for pod in self.pods)
        return is_labelled and any(pod.node is not None and pod.node.node.is_for_prerequisites for pod in self.pods)

    @property
    def gets_requests(self) -> bool:
        """Whether clients call its pods. Those of a worker, and the members of a quorum as such, are not called."""
        return bool(self.services) or (self.subset_of is not None and self.election is None)

    @property
    def selects_one_member(self) -> bool:
        """Whether its Services select one pod of a StatefulSet by its name or its index."""
        return bool(self.services) and all(selects_single_pod(service) for service in self.services)

    @property
    def required(self) -> int:
        """The number of pods without which no request succeeds."""
        return self.election.quorum if self.election is not None else 1


class Link(NamedTuple):
    """An edge of the dependency graph between two backends."""

    source: Backend
    target: Backend
    edge: Edge


@dataclass(eq=False)
class Budget:
    """A PodDisruptionBudget as the disruption controller computes it.

    If `problem` is set, it allows no eviction however many pods are healthy. `problem_at_minimum` is what would block
    it once an autoscaler has scaled its workloads down.
    """

    object: PodDisruptionBudget
    healthy: int
    desired_healthy: int
    problem: str = ""
    problem_at_minimum: str = ""


@dataclass(eq=False, slots=True)
class SimulatedPod(Pod):
    """A pod as it is when the simulation begins, or when the simulation creates it.

    `replacement_info` describes the pod that its controller would create in its place.
    """

    owner: Owner = field(kw_only=True)
    lifecycle: Lifecycle = field(kw_only=True)
    replacement_info: PodInfo = field(kw_only=True)
    node: NodeInfo | None = None
    ready: bool = False
    annotations: Mapping[str, str] | None = None  # of a pod that exists
    backends: tuple[Backend, ...] = ()
    budgets: tuple[Budget, ...] = ()

    @property
    def has_side_effects(self) -> bool:
        """Whether replacing the pod can make requests fail even while other pods serve."""
        return (
            not self.lifecycle.seamless
            or bool(self.owner.setbacks)
            or any(backend.needs_pod_per_node or backend.selects_revision for backend in self.backends)
        )

    @property
    def qualified_name(self) -> str:
        """The pod's `namespace/name`."""
        return f"{self.info.namespace}/{self.name}"


@dataclass(frozen=True)
class AdmissionWebhook:
    """A webhook that rejects `resources` ("pods", "pods/eviction" or a "rollout") while its backend is down."""

    configuration: str
    webhook: Webhook
    backend: Backend
    resources: frozenset[str]


@dataclass(frozen=True)
class Autoscaler:
    """Cluster Autoscaler or Karpenter. `backend` is None if the provider runs it."""

    name: str
    backend: Backend | None = None
    pool_headroom: Mapping[str, ResourceList] = field(default_factory=dict)  # what is left of a NodePool's limits
    on_demand_pools: frozenset[str] = frozenset()  # Karpenter NodePools that may replace spot with on-demand nodes
    groups: Sequence[NodeGroup] = ()  # those of Cluster Autoscaler, if its status could be read


@dataclass(eq=False)
class Cluster:
    """Everything that a simulation starts from.

    `control_plane` maps each visible component to the nodes of its Ready instances, or to the hosts of an external
    etcd. `unknown_admission` says why it is not known whether a new pod would be admitted and find capacity, and
    `unknown_nodes` why the nodes are made up.
    """

    state: ClusterState
    timings: Timings
    owners: Sequence[Owner]
    backends: Sequence[Backend]
    from_manifests: bool
    managed: bool  # a provider runs the control plane, whose settings the user cannot change
    pod_count: int
    links: Sequence[Link] = ()
    pending_pods: Sequence[SimulatedPod] = ()
    quotas: Mapping[str, Sequence[Quota]] = field(default_factory=dict)  # by namespace
    webhooks: Sequence[AdmissionWebhook] = ()
    control_plane: Mapping[str, Sequence[str]] = field(default_factory=dict)
    autoscaler: Autoscaler | None = None
    node_pools: Mapping[str, NodePool] = field(default_factory=dict)  # what the policy says, by name
    karpenter_pools: Mapping[str, CustomResource] = field(default_factory=dict)  # each NodePool by its name
    node_grace_periods: Mapping[str, str] = field(default_factory=dict)  # that of each node's NodeClaim, or ""
    unknown_admission: Reason | None = None
    unknown_budgets: Reason | None = None
    unknown_nodes: Reason | None = None
    has_load: bool = False  # whether any backend needs more than one pod for its load
    next_revisions: dict[PodInfo, PodInfo] = field(default_factory=dict)  # a cache for rollouts


def pods_on(node: NodeInfo) -> list[SimulatedPod]:
    """Return the pods that are bound to the node now."""
    return [pod for pod in node.pods if isinstance(pod, SimulatedPod)]
