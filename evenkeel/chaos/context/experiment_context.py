"""The experiment context: the cluster, its API client and the applications under test."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial

import msgspec

from evenkeel.chaos.context import application
from evenkeel.chaos.context.aim import Aim, NamedWorkloads
from evenkeel.chaos.context.application import Application, Workload
from evenkeel.chaos.context.edges import NamedEdge
from evenkeel.chaos.context.labelled_system import LabelledSystem
from evenkeel.chaos.safety.blast_radius import Footprint
from evenkeel.chaos.safety.guarded import ChangeContext, GuardedRest, guarded
from evenkeel.chaos.safety.preflight import ClusterState, require_healthy
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.node_list import NODES_PATH, NodeList
from evenkeel.kube.objects.cluster import Lease, Node
from evenkeel.kube.objects.pod import LabelSelector, Pod
from evenkeel.kube.objects.workload import DaemonSet, Deployment
from evenkeel.kube.rest import Rest, RestError, resource_path


class OtherFaults(msgspec.Struct, frozen=True, kw_only=True):
    """What the faults of other open blocks have hit."""

    footprints: Sequence[Footprint] = ()
    nodes: frozenset[str] = frozenset()
    applications: frozenset[str] = frozenset()  # such as "Deployment shop/web"


class ExperimentContext(msgspec.Struct):
    """Everything that a fault acts on. Only nodes that it does not touch are cached, in a large cluster."""

    cluster: Cluster
    rest: Rest
    applications: Sequence[Application]  # all are measured; faults target the first; a block may have none
    variant: str = ""  # a key of `Fault.variants`
    internal_routes: Sequence[str] = ()
    """The routes that probe pods use inside the cluster (the policy's `inside`). If empty, no probe pods start."""
    external_url: str = ""  # the first application's URL for clients outside the cluster; empty if unknown
    edges: Sequence[NamedEdge] = ()  # the edges that the fault hits; their callers are among `applications`
    leader_selector: str = ""  # --leader
    # The replicated system is found in preflight and then kept, because it can't be found while it has no leader.
    labelled_system: LabelledSystem | None = None
    on: Aim | None = None  # what the fault must hit; None lets it choose
    other_faults: OtherFaults | None = None
    awaited_applications: list[Application] = []  # applications of inner blocks, which must become healthy too
    ready_before: dict[Application, int] = {}  # `ready_count` before the injection
    only_pods: bool = False  # nodes and the control plane are outside the blast radius
    is_control_plane_hidden: bool = False  # no Node belongs to it, so no fault can touch it
    # The applications that are measured but not hit. They must only be as healthy as they were before.
    bystanders: Sequence[Application] = ()
    node_list: NodeList = msgspec.field(default_factory=NodeList)
    checkpoint: Callable[[], None] = lambda: None
    """A fault calls this while it waits. It raises an exception if the fault must not go on."""

    @property
    def app_namespace(self) -> str:
        return self.applications[0].namespace if self.applications else ""

    @property
    def app_name(self) -> str:
        return self.applications[0].name if self.applications else ""

    @property
    def all_applications(self) -> list[Application]:
        return list(dict.fromkeys([*self.applications, *self.awaited_applications]))

    def take_over(self, inner: ExperimentContext) -> None:
        """Make this block also wait for the applications of an `inner` block, which ended before they had recovered."""
        targets = {app for block in (self, inner) for app in block.all_applications if app not in block.bystanders}
        self.awaited_applications += inner.all_applications
        self.bystanders = [app for app in self.all_applications if app not in targets]
        self.ready_before = inner.ready_before | self.ready_before
        self.only_pods &= inner.only_pods
        self.node_list.follow(inner.node_list.followed)

    def about(self, app: Application) -> ExperimentContext:
        return msgspec.structs.replace(self, applications=[app])

    def with_guard(self, check: Callable[[], None], around: ChangeContext) -> ExperimentContext:
        """Return a copy that calls `check` before each change to the cluster, both within `around`."""

        def checkpoint() -> None:
            with around():
                check()

        return msgspec.structs.replace(
            self,
            checkpoint=checkpoint,
            cluster=guarded(self.cluster, check, around),
            rest=GuardedRest(self.rest, check, around),
        )

    @property
    def app(self) -> str:
        return str(self.applications[0]) if self.applications else ""

    def workload(self) -> Workload:
        return application.workload(self.rest, self.applications[0])

    def app_pods(self, selector: LabelSelector | None = None) -> list[Pod]:
        return application.pods_of(self.rest, self.applications[0], selector) if self.applications else []

    def nodes(self) -> list[Node]:
        return self.node_list.read(partial(self.rest.items, NODES_PATH, Node))

    def pod(self, namespace: str, pod: str) -> Pod | None:
        return self.rest.find(resource_path("pods", namespace, pod), Pod)

    def lease(self, component: str, namespace: str = "kube-system") -> Lease:
        return self.rest.get(resource_path("coordination.k8s.io/v1/leases", namespace, component), Lease)

    def cluster_state(self) -> ClusterState:
        """Return the nodes and control-plane pods. Raises `RestError`.

        Nodes that other faults have hit, and their control-plane pods, are reported as not Ready.
        """
        return ClusterState.read(self.rest, self.nodes()).with_failed(
            self.other_faults.nodes if self.other_faults else ()
        )

    def unaffected_state(self) -> ClusterState:
        """Return the nodes and control-plane pods that no other fault has hit. Raises `RestError`."""
        return ClusterState.read(self.rest, self.nodes()).without(self.other_faults.nodes if self.other_faults else ())

    def is_hit_by_others(self, app: Application) -> bool:
        """A fault on a node counts as hitting every application, because any of them may need the node."""
        others = self.other_faults
        return others is not None and (bool(others.nodes) or str(app) in others.applications)

    def is_lost_to_others(self, pod: Pod) -> bool:
        """Return whether the fault of another block has hit `pod`, which may still look Ready."""
        footprints = self.other_faults.footprints if self.other_faults else ()
        return any(footprint.takes(pod) for footprint in footprints)

    def needed_state(self) -> ClusterState:
        """Return the nodes and control-plane pods that must be healthy before the fault.

        A fault on pods needs only the nodes of those pods whose replacements might not be schedulable anywhere else.
        """
        state = self.unaffected_state()
        if not self.only_pods:
            return state
        # A fault on the calls to a dependency (`edges`) replaces no pod. A DaemonSet's pod never moves to another node.
        targets = [] if self.edges else [app for app in self.applications if app not in self.bystanders]
        pods = [pod for app in targets if app.kind != application.DAEMON_SET for pod in self.about(app).app_pods()]
        has_spare = any(node.ready and node.schedulable for node in state.nodes)
        needed = {pod.spec.node_name for pod in pods if pod.ready and (may_need_its_node(pod) or not has_spare)}
        return ClusterState(nodes=[node for node in state.nodes if node.name in needed], control_plane=[])

    def health_problems(self) -> list[str]:
        """Describe what is unhealthy, apart from what other faults have hit. A failed request is a problem too."""
        try:
            unhealthy = [] if self.only_pods or self.cluster.confined_to else require_healthy(self.unaffected_state())
            problems = [f"{refusal.object} {refusal.observed}" for refusal in unhealthy]
            return problems + [problem for app in self.all_applications for problem in self._application_problems(app)]
        except RestError as error:
            return [str(error)]

    def terminating_pods(self) -> list[Pod]:
        """Return the applications' terminating pods, except on nodes that other faults hit. Raises `RestError`."""
        lost_nodes = self.other_faults.nodes if self.other_faults else frozenset()
        pods = [pod for app in self.all_applications for pod in self.about(app).app_pods()]
        return [pod for pod in pods if pod.metadata.deletion_timestamp and pod.spec.node_name not in lost_nodes]

    def ready_count(self, app: Application) -> int:
        """Return the number of the application's Ready pods that no other fault has hit. Raises `RestError`."""
        return self._ready_count(app, application.workload(self.rest, app))

    def _ready_count(self, app: Application, workload: Workload) -> int:
        pods = application.pods_of(self.rest, app, workload.spec.selector)
        return sum(pod.ready and not self.is_lost_to_others(pod) for pod in pods)

    def _application_problems(self, app: Application) -> list[str]:
        """A bystander, or an application that another fault has hit, only needs as many Ready pods as it had before."""
        workload = application.workload(self.rest, app)
        desired = desired_replicas(workload)
        ready = self._ready_count(app, workload)
        if self.is_hit_by_others(app) or app in self.bystanders:
            before = min(desired, self.ready_before.get(app, 0))
            return [f"{app} has {ready} Ready replicas, and had {before}"] if ready < before else []
        if ready < desired:
            return [f"{app} {ready} of {desired} replicas Ready"]
        return [f"{app} has not finished its rollout"] if is_rolling_out(workload) else []


def may_need_its_node(pod: Pod) -> bool:
    """Return whether a Ready pod has a volume or a placement rule that may keep its replacement off other nodes."""
    # A DaemonSet ignores cordons.
    if not pod.ready or (pod.controller and pod.controller.kind == application.DAEMON_SET):
        return False
    spec = pod.spec
    has_selector = bool((spec.node_selector or {}).keys() - {"kubernetes.io/os"})
    affinities = spec.affinity.node_affinity, spec.affinity.pod_affinity, spec.affinity.pod_anti_affinity
    must_spread = any(rule.when_unsatisfiable == "DoNotSchedule" for rule in spec.topology_spread_constraints or ())
    return spec.has_claim or must_spread or has_selector or any(rule and rule.required for rule in affinities)


def targeted(context: ExperimentContext) -> list[ExperimentContext]:
    on = context.on
    return [context.about(app) for app in on.applications] if isinstance(on, NamedWorkloads) else [context]


def desired_replicas(workload: Workload) -> int:
    """Return `spec.replicas`, which defaults to 1, or the number of nodes that should run a DaemonSet."""
    if isinstance(workload, DaemonSet):
        return workload.status.desired_number_scheduled
    return 1 if workload.spec.replicas is None else workload.spec.replicas


def is_rolling_out(workload: Workload) -> bool:
    """A workload whose controller has not observed the latest spec counts as rolling out."""
    observed = workload.status.observed_generation
    if not observed:
        return False  # the controller has not reported a status
    if isinstance(workload, DaemonSet):
        counts = {workload.status.number_ready}
        if workload.spec.update_strategy.type == "RollingUpdate":
            counts.add(workload.status.updated_number_scheduled)
    else:
        counts = {workload.status.replicas, workload.status.available_replicas}
    if isinstance(workload, Deployment):  # a StatefulSet can be configured to keep pods on an old revision
        counts.add(workload.status.updated_replicas)
    return counts != {desired_replicas(workload)} or observed < workload.metadata.generation
