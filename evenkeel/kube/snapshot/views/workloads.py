"""A common interface to all workload kinds: replicas, autoscaler, pods, Services and PodDisruptionBudgets."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence

from evenkeel.kube.matching import LabelIndex
from evenkeel.kube.objects.base import Object, with_field_paths
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.pod import Container, LabelSelector, Pod, PodSpec, PodTemplate, Volume
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler, PodDisruptionBudget, ScaledObject
from evenkeel.kube.objects.workload import (
    CronJob,
    DaemonSet,
    Deployment,
    Job,
    ReplicaSet,
    ReplicationController,
    StatefulSet,
    WorkloadStatus,
)
from evenkeel.kube.snapshot import custom_scalers
from evenkeel.kube.snapshot.snapshot import Snapshot, View, cached_per_snapshot
from evenkeel.kube.snapshot.views import indexes
from evenkeel.kube.snapshot.views.template_owners import TEMPLATE_OWNERS, equivalents

WorkloadObject = Deployment | StatefulSet | ReplicaSet | ReplicationController | DaemonSet | Job | CronJob
REPLICATED_KINDS = (Deployment, StatefulSet, ReplicaSet, ReplicationController)
"""The workload kinds that have `spec.replicas`."""

HELM_HOOK_ANNOTATION = "helm.sh/hook"
ARGO_HOOK_ANNOTATION = "argocd.argoproj.io/hook"

_UPGRADE_EVENTS = frozenset({"pre-upgrade", "post-upgrade", "PreSync", "Sync", "PostSync"})

ContainersWithPaths = Sequence[tuple[str, Container]]
"""Pairs of a field path, such as `spec.template.spec.containers[0]`, and the container there."""


class Workload:
    """A Deployment, StatefulSet, DaemonSet, Job or other workload, with its related objects."""

    kind: str
    namespace: str
    name: str
    labels: dict[str, str]
    annotations: dict[str, str]
    spec: PodSpec
    """The spec of its pods."""
    containers: ContainersWithPaths
    """Its containers and sidecars, as pairs of a field path for findings and a `Container`."""

    def __init__(self, snapshot: Snapshot, obj: WorkloadObject) -> None:
        self.snapshot = snapshot
        self.object = obj
        # Plain attributes, because every control reads them for every workload.
        self.reference = obj.reference
        self.file = obj.file
        self.line = obj.line
        self.unplaced = obj.unplaced
        self.kind = obj.kind
        self.name = obj.name
        self.namespace = obj.namespace
        self.key = obj.key
        self.labels = obj.labels
        self.annotations = obj.annotations
        self.template: PodTemplate = (
            obj.spec.job_template.spec.template if isinstance(obj, CronJob) else obj.spec.template
        )
        self.spec = self.template.spec
        self.pod_labels = self.template.metadata.labels or {}
        self.replicated = isinstance(obj, REPLICATED_KINDS)
        # The field path of the pod spec, for findings.
        self.spec_path = "spec.jobTemplate.spec.template.spec" if isinstance(obj, CronJob) else "spec.template.spec"
        self.containers = _long_running_containers(self.spec, self.spec_path)

    @property
    def has_operator(self) -> bool:
        """Whether an operator has made its pod template, and looks after its data. A Rollout only runs a template."""
        owners = self.object.metadata.owner_references or ()
        return any(owner.controller and owner.kind not in TEMPLATE_OWNERS for owner in owners)

    @property
    def template_source(self) -> Object:
        """The object whose manifest has the pod template: its own, or the Deployment in a Rollout's `workloadRef`."""
        equivalent = self.snapshot.derive(equivalents).get(self.reference)
        return (equivalent.lender if equivalent is not None else None) or self.object

    @property
    def volumes(self) -> list[tuple[int, Volume]]:
        """The pod's volumes with their indexes, except those that a StatefulSet's claim templates replace."""
        volumes = list(enumerate(self.spec.volumes or ()))
        if not isinstance(self.object, StatefulSet):
            return volumes
        replaced = {claim.name for claim in self.object.spec.volume_claim_templates or ()}
        return [(index, volume) for index, volume in volumes if volume.name not in replaced]

    @property
    def selector(self) -> LabelSelector | None:
        """The selector of the workload's pods, or None for a Job or CronJob."""
        if isinstance(self.object, Job | CronJob):
            return None
        selector = self.object.spec.selector
        return LabelSelector(match_labels=selector) if isinstance(selector, dict) else selector

    @property
    def replicas(self) -> int:
        """The value of `spec.replicas`, which defaults to 1. It is 0 for kinds without replicas."""
        if not isinstance(self.object, REPLICATED_KINDS):
            return 0
        replicas = self.object.spec.replicas
        return 1 if replicas is None else replicas

    @property
    def autoscaler(self) -> HorizontalPodAutoscaler | ScaledObject | None:
        """The HorizontalPodAutoscaler or ScaledObject that targets this workload, or None."""
        return self.snapshot.derive(indexes.autoscalers).get((self.namespace, self.kind, self.name))

    @property
    def custom_scaler(self) -> custom_scalers.CustomScaler | None:
        """The custom resource of an unregistered kind that scales this workload, or None.

        One that states no minimum of replicas counts only in manifests, and only if no `autoscaler` is active.
        """
        scaler = self.snapshot.derive(custom_scalers.by_target).get((self.namespace, self.kind, self.name))
        if scaler is None or not self.replicated:
            return None
        return scaler if scaler.minimum or (self._active_autoscaler is None and not self.snapshot.live) else None

    @property
    def replicas_doubt(self) -> str:
        """Why the number of replicas is unknown, or an empty string."""
        scaler = self.custom_scaler
        if scaler is None or scaler.minimum:
            return ""
        return f"{scaler.reference} decides the number of pods of {self.reference}, and states no minimum above 0"

    @property
    def _active_autoscaler(self) -> HorizontalPodAutoscaler | ScaledObject | None:
        """The autoscaler, or None if it does not control the replicas now.

        A HorizontalPodAutoscaler is inactive while `spec.replicas` is 0. A KEDA ScaledObject is inactive only if it is
        paused without a fixed number of replicas.
        """
        scaler = self.autoscaler
        if isinstance(scaler, ScaledObject) and scaler.is_paused and scaler.paused_replicas is None:
            return None
        return scaler if self.replicas or isinstance(scaler, ScaledObject) else None

    @property
    @cached_per_snapshot
    def effective_replicas(self) -> int:
        """The minimum number of replicas: the active autoscaler's minimum, or else `spec.replicas`.

        A custom resource that scales the workload takes precedence. If it states no minimum, the real number is unknown
        (see `replicas_doubt`), and the result is a placeholder of at least 1.
        """
        if (custom := self.custom_scaler) is not None:
            return custom.minimum or max(1, self.replicas)
        scaler = self._active_autoscaler
        return self.replicas if scaler is None else scaler.min_replicas

    @property
    def scaled_to_zero(self) -> bool:
        """Whether the workload is replicated and its minimum number of replicas is 0."""
        return self.replicated and self.effective_replicas == 0

    @property
    def is_started_by_keda(self) -> bool:
        """Whether KEDA scales it up from zero when there is work."""
        return isinstance(scaler := self.autoscaler, ScaledObject) and not scaler.is_paused

    @property
    def replicas_evidence(self) -> tuple[str, int | None]:
        """The path and value of the field that `effective_replicas` comes from."""
        if (custom := self.custom_scaler) is not None and custom.minimum:
            return f"{custom.reference} {custom.path}", custom.minimum
        match self._active_autoscaler:
            case ScaledObject(is_paused=True) as scaled:
                return f"{scaled.reference} metadata.annotations", scaled.paused_replicas
            case ScaledObject() as scaled:
                return f"{scaled.reference} spec.minReplicaCount", scaled.spec.min_replica_count
            case HorizontalPodAutoscaler() as scaler:
                return f"{scaler.reference} spec.minReplicas", scaler.spec.min_replicas
        return "spec.replicas", self.object.spec.replicas if isinstance(self.object, REPLICATED_KINDS) else None

    @property
    def observed_status(self) -> WorkloadStatus | None:
        """The status that the controller last reported, or None for kinds without replicas."""
        return self.object.status if isinstance(self.object, REPLICATED_KINDS) else None

    @property
    def pods(self) -> Sequence[Pod]:
        """The workload's pods that are neither finished nor terminating. It is empty for manifests."""
        return self.snapshot.derive(indexes.pods_by_owner).get((self.namespace, self.kind, self.name), ())

    @property
    @cached_per_snapshot
    def ready_pods(self) -> list[Pod]:
        """The workload's pods that are Ready."""
        return [pod for pod in self.pods if pod.ready]

    @property
    def services(self) -> list[Service]:
        """The Services that select the workload's pods."""
        return self.snapshot.derive(_services_by_workload).get(self, [])

    @property
    def budgets(self) -> list[PodDisruptionBudget]:
        """The PodDisruptionBudgets that select the workload's pods."""
        return self.snapshot.derive(_budgets_by_workload).get(self, [])


def _long_running_containers(spec: PodSpec, path: str) -> ContainersWithPaths:
    """Return the regular containers and then the sidecars, each with its field path."""
    containers = with_field_paths(f"{path}.containers", spec.containers)
    for field_path, container in with_field_paths(f"{path}.initContainers", spec.init_containers):
        if container.restart_policy == "Always":
            containers.append((field_path, container))
    return containers


class Workloads(View):
    """A view of the workloads of a snapshot. The SYS controls cover those outside the policy's scope."""

    def in_all_namespaces(self) -> Sequence[Workload]:
        """Return all top-level workloads, ignoring the policy's scope.

        Raises:
            Unreadable: Only one namespace was read.
        """
        self.snapshot.require_cluster()
        return self.snapshot.derive(all_workloads)

    @cached_per_snapshot
    def all(self) -> Sequence[Workload]:
        """Return all workloads in scope, including Jobs and DaemonSets, but not hooks and tests."""
        workloads = self.snapshot.derive(all_workloads)
        return [w for w in workloads if self.profile.in_scope(w.namespace) and not is_hook(w.object)]

    @cached_per_snapshot
    def in_tenant_namespaces(self) -> Sequence[Workload]:
        """Return the workloads in scope, except those in the namespaces that come with the cluster."""
        built_in = {name for name in {w.namespace for w in self.all()} if self.profile.scope.is_system(name)}
        return [w for w in self.all() if w.namespace not in built_in]

    @cached_per_snapshot
    def replicated(self) -> Sequence[Workload]:
        """Return the workloads in scope that have replicas, even if scaled to zero, except those of Knative."""
        return [w for w in self.all() if w.replicated and not _owned_by_knative(w)]

    @cached_per_snapshot
    def replicated_nonzero(self) -> Sequence[Workload]:
        """Return the replicated workloads in scope that are not scaled to zero."""
        self.snapshot.derive(indexes.autoscalers)  # records their kinds as read, even without workloads
        return [w for w in self.replicated() if w.effective_replicas > 0]

    @cached_per_snapshot
    def long_running(self) -> Sequence[Workload]:
        """Return the workloads in scope that should run continuously: all but Jobs and those scaled to zero."""
        with_replicas = set(self.replicated_nonzero())
        return [w for w in self.all() if w.kind in ("DaemonSet", "Knative Service") or w in with_replicas]

    @cached_per_snapshot
    def long_running_replicas(self) -> Sequence[Workload]:
        """Return the `long_running` workloads whose pods are replicas of each other, whoever scales them."""
        return [w for w in self.long_running() if w.replicated]


def is_hook(obj: Object) -> bool:
    """Return whether the object is a Helm or Argo CD hook or test that does not keep running after an installation.

    A hook that is a Pod or a Job always qualifies. Any other kind qualifies if it is deleted after it succeeds, or if
    no installation, upgrade or sync creates it.

    Source: Helm documentation, "Chart Hooks"; Argo CD documentation, "Resource Hooks".
    """
    annotations = obj.annotations
    events = annotations.get(HELM_HOOK_ANNOTATION) or annotations.get(ARGO_HOOK_ANNOTATION, "Skip")
    if events == "Skip":
        return False
    policies = [annotations.get(f"{key}-delete-policy", "") for key in (HELM_HOOK_ANNOTATION, ARGO_HOOK_ANNOTATION)]
    is_deleted = "succeeded" in "".join(policies).lower()
    return (
        obj.kind in ("Pod", "Job") or is_deleted or not any(word in events for word in ("install", "upgrade", "Sync"))
    )


def is_recreated_as_hook(obj: Object) -> bool:
    """Return whether each upgrade deletes the object and creates it anew, which is the default for a hook.

    Source: Helm documentation, "Chart Hooks", "Hook deletion policies"; Argo CD documentation, "Resource Hooks".
    """
    events = obj.annotations.get(HELM_HOOK_ANNOTATION) or obj.annotations.get(ARGO_HOOK_ANNOTATION, "")
    return not _UPGRADE_EVENTS.isdisjoint(event.strip() for event in events.split(","))


def _owned_by_knative(workload: Workload) -> bool:
    """Return whether the workload is a Knative Service or Revision. Knative scales it itself, down to zero."""
    owner = workload.object.controller
    return owner is not None and owner.kind in ("Revision", "Knative Service")


def all_workloads(snapshot: Snapshot) -> list[Workload]:
    """Return all top-level workloads, which excludes ReplicaSets and Jobs that have a controller.

    Custom resources that run a pod template, such as Rollouts, are among them (see `template_owners`). A Deployment
    that only lends one its template is not. In manifests, it is assumed to be scaled down, as it is after a migration.

    In manifests, Helm and Argo CD hooks that do not keep running are excluded too, unless they are Jobs.
    """
    objects: list[WorkloadObject] = []
    for model in (Deployment, StatefulSet, DaemonSet, CronJob):
        objects.extend(snapshot.list_objects(model))
    for owned in (ReplicaSet, ReplicationController, Job):
        # a Deployment's ReplicaSets and a CronJob's Jobs are parts of it
        objects.extend(candidate for candidate in snapshot.list_objects(owned) if _is_top_level(candidate, snapshot))  # type: ignore[misc]
    if custom := snapshot.derive(equivalents).values():
        lenders = (lender for _, lender in custom if lender is not None)
        idle = {lender.reference for lender in lenders if not snapshot.live or lender.spec.replicas == 0}
        objects = [obj for obj in objects if obj.reference not in idle] + [deployment for deployment, _ in custom]
    if not snapshot.live:
        objects = [obj for obj in objects if isinstance(obj, Job) or not is_hook(obj)]
    return [snapshot.derive(Workload, obj) for obj in objects]


def _is_top_level(obj: Object, snapshot: Snapshot) -> bool:
    """Return whether it has no controller, or runs the pods of a DeploymentConfig, which is not read from a cluster."""
    if (controller := obj.controller) is None:
        return True
    has_pods = isinstance(obj, ReplicationController) and obj.spec.replicas != 0
    return has_pods and snapshot.live and controller.kind == "DeploymentConfig"


def workloads_by_labels(snapshot: Snapshot) -> LabelIndex[Workload]:
    """Return an index of all workloads by the labels of their pod templates."""
    return LabelIndex((w.namespace, w.pod_labels, w) for w in snapshot.derive(all_workloads))


def workloads_by_budget(snapshot: Snapshot) -> dict[int, list[Workload]]:
    """Map `id(budget)` to the workloads whose pods that PodDisruptionBudget selects."""
    index = snapshot.derive(workloads_by_labels)
    selected = {}
    for budget in snapshot.list_objects(PodDisruptionBudget):
        candidates = indexes.budget_candidates(budget, index)
        selected[id(budget)] = [
            workload for workload in candidates if indexes.budget_selects(budget, workload.pod_labels)
        ]
    return selected


def _budgets_by_workload(snapshot: Snapshot) -> dict[Workload, list[PodDisruptionBudget]]:
    selected = snapshot.derive(workloads_by_budget)
    budgets = defaultdict(list)
    for budget in snapshot.list_objects(PodDisruptionBudget):
        for workload in selected[id(budget)]:
            budgets[workload].append(budget)
    return budgets


def _services_by_workload(snapshot: Snapshot) -> dict[Workload, list[Service]]:
    index = snapshot.derive(workloads_by_labels)
    services = defaultdict(list)
    for service in snapshot.list_objects(Service):
        for workload in index.candidates(service.namespace, service.spec.selector) if service.spec.selector else ():
            if indexes.selects(service, workload.pod_labels):
                services[workload].append(service)
    return services
