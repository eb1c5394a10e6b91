"""What makes pods, whatever its kind: replicas, autoscaler, pods, services and budgets of one workload."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence

from evenkeel.kube.matching import ByLabels
from evenkeel.kube.objects.access import Service
from evenkeel.kube.objects.base import numbered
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
from evenkeel.snapshot.snapshot import Snapshot, View, remembered
from evenkeel.snapshot.views import indexes

Maker = Deployment | StatefulSet | ReplicaSet | ReplicationController | DaemonSet | Job | CronJob
REPLICATED = (Deployment, StatefulSet, ReplicaSet, ReplicationController)
"""Kinds that keep a number of pods running."""

HELMS_HOOK = "helm.sh/hook"

Places = Sequence[tuple[str, Container]]
"""Containers with the field that each stands in: `spec.template.spec.containers[0]`."""


class Workload:
    """One Deployment, StatefulSet, DaemonSet, Job, … and what belongs to it."""

    def __init__(self, snapshot: Snapshot, maker: Maker) -> None:
        self.snapshot = snapshot
        self.object = maker
        # every control asks for these, of every workload
        self.reference = maker.reference
        self.file, self.line, self.unplaced = maker.file, maker.line, maker.unplaced
        self.kind = maker.kind
        self.name = maker.name
        self.namespace = maker.namespace
        self.key = maker.key
        self.labels = maker.labels
        self.annotations = maker.annotations
        self.template: PodTemplate = (
            maker.spec.job_template.spec.template if isinstance(maker, CronJob) else maker.spec.template
        )
        self.spec: PodSpec = self.template.spec
        self.pod_labels = self.template.metadata.labels or {}
        self.replicated = isinstance(maker, REPLICATED)
        # the field that `template` stands in, for findings
        self.spec_path = "spec.jobTemplate.spec.template.spec" if isinstance(maker, CronJob) else "spec.template.spec"
        self.containers = _running(self.spec, self.spec_path)

    @property
    def volumes(self) -> list[tuple[int, Volume]]:
        """The pod's volumes, each with its number. Those that a StatefulSet's claim templates replace are left out."""
        found = list(enumerate(self.spec.volumes or ()))
        if not isinstance(self.object, StatefulSet):
            return found
        replaced = {claim.name for claim in self.object.spec.volume_claim_templates or ()}
        return [(number, volume) for number, volume in found if volume.name not in replaced]

    @property
    def selector(self) -> LabelSelector | None:
        if isinstance(self.object, Job | CronJob):
            return None
        chosen = self.object.spec.selector
        return LabelSelector(match_labels=chosen) if isinstance(chosen, dict) else chosen

    @property
    def replicas(self) -> int:
        """What its spec asks for; 1 where it is silent."""
        if not isinstance(self.object, REPLICATED):
            return 0
        asked = self.object.spec.replicas
        return 1 if asked is None else asked

    @property
    def autoscaler(self) -> HorizontalPodAutoscaler | ScaledObject | None:
        return self.snapshot.derive(indexes.autoscalers).get((self.namespace, self.kind, self.name))

    @property
    def _scaler(self) -> HorizontalPodAutoscaler | ScaledObject | None:
        """The autoscaler, where it decides the number: only KEDA starts what is scaled to zero."""
        scaler = self.autoscaler
        return scaler if self.replicas or isinstance(scaler, ScaledObject) else None

    @property
    @remembered
    def effective_replicas(self) -> int:
        """The fewest pods it may run with: the autoscaler's minimum stands in for spec.replicas, unless that is 0."""
        scaler = self._scaler
        return self.replicas if scaler is None else scaler.floor

    @property
    def asleep(self) -> bool:
        """Whether it is scaled to zero."""
        return self.replicated and self.effective_replicas == 0

    @property
    def replicas_evidence(self) -> tuple[str, int | None]:
        """Path and value of the field that `effective_replicas` comes from."""
        match self._scaler:
            case ScaledObject() as scaled:
                return f"{scaled.reference} spec.minReplicaCount", scaled.spec.min_replica_count
            case HorizontalPodAutoscaler() as scaler:
                return f"{scaler.reference} spec.minReplicas", scaler.spec.min_replicas
        return "spec.replicas", self.object.spec.replicas if isinstance(self.object, REPLICATED) else None

    @property
    def observed(self) -> WorkloadStatus | None:
        """What its controller last said; None for kinds without replicas."""
        return self.object.status if isinstance(self.object, REPLICATED) else None

    @property
    def pods(self) -> Sequence[Pod]:
        """Its pods that are neither finished nor being deleted; empty on manifests."""
        return self.snapshot.derive(indexes.pods_by_owner).get((self.namespace, self.kind, self.name), ())

    @property
    @remembered
    def ready_pods(self) -> list[Pod]:
        return [pod for pod in self.pods if pod.ready]

    @property
    def services(self) -> list[Service]:
        """The Services that select its pods."""
        return self.snapshot.derive(_services).get(self, [])

    @property
    def budgets(self) -> list[PodDisruptionBudget]:
        """The disruption budgets that select its pods."""
        return self.snapshot.derive(_budgets).get(self, [])


def _running(spec: PodSpec, path: str) -> Places:
    """Containers that run for a pod's whole life: the ordinary ones, then the sidecars."""
    found = numbered(f"{path}.containers", spec.containers)
    for place, each in numbered(f"{path}.initContainers", spec.init_containers):
        if each.restart_policy == "Always":
            found.append((place, each))
    return found


class Workloads(View):
    """The workloads of a snapshot. Those in namespaces outside the profile's scope are left to the SYS controls."""

    def everywhere(self) -> Sequence[Workload]:
        """Every workload that no other workload made, in every namespace. Raises `Unreadable` if only one was read."""
        self.snapshot.require_cluster()
        return self.snapshot.derive(all_workloads)

    @remembered
    def all(self) -> Sequence[Workload]:
        """Every workload in scope, Jobs and DaemonSets too. Helm's hooks and tests are not part of a running system."""
        every = self.snapshot.derive(all_workloads)
        return [w for w in every if self.profile.in_scope(w.namespace) and HELMS_HOOK not in w.annotations]

    @remembered
    def of_tenants(self) -> Sequence[Workload]:
        """The same without those in namespaces that a cluster brings with it, which are nobody's environment."""
        brought = {name for name in {w.namespace for w in self.all()} if self.profile.scope.brought(name)}
        return [w for w in self.all() if w.namespace not in brought]

    @remembered
    def replicated(self) -> Sequence[Workload]:
        """Those that keep a number of pods running, scaled to zero or not."""
        return [w for w in self.all() if w.replicated and not _governed(w)]

    @remembered
    def serving(self) -> Sequence[Workload]:
        """Those meant to be running now: replicated, and not scaled to zero."""
        self.snapshot.derive(indexes.autoscalers)  # also where there is no workload to scale
        return [w for w in self.replicated() if w.effective_replicas > 0]

    @remembered
    def long_running(self) -> Sequence[Workload]:
        """Those meant to be running now and to go on: the serving ones and DaemonSets."""
        serving = set(self.serving())
        return [w for w in self.all() if w.kind == "DaemonSet" or w in serving]


def _governed(workload: Workload) -> bool:
    """Whether it belongs to a Revision: Knative scales its Deployment itself, to zero as it likes."""
    owner = workload.object.controller
    return owner is not None and owner.kind == "Revision"


def all_workloads(snapshot: Snapshot) -> list[Workload]:
    """Every workload that no other workload made."""
    makers: list[Maker] = []
    for model in (Deployment, StatefulSet, DaemonSet, CronJob):
        makers.extend(snapshot.of(model))
    for owned in (ReplicaSet, ReplicationController, Job):
        # a Deployment's ReplicaSets and a CronJob's Jobs are parts of it
        makers.extend(each for each in snapshot.of(owned) if each.controller is None)  # type: ignore[misc]
    return [snapshot.derive(Workload, maker) for maker in makers]


def workloads_by_labels(snapshot: Snapshot) -> ByLabels[Workload]:
    """Every workload, to be found by a selector of its pods."""
    return ByLabels((w.namespace, w.pod_labels, w) for w in snapshot.derive(all_workloads))


def guarded(snapshot: Snapshot) -> dict[int, list[Workload]]:
    """By a disruption budget's identity: the workloads whose pods it selects."""
    index, found = snapshot.derive(workloads_by_labels), {}
    for budget in snapshot.of(PodDisruptionBudget):
        near = indexes.near(budget, index)
        found[id(budget)] = [workload for workload in near if indexes.guards(budget, workload.pod_labels)]
    return found


def _budgets(snapshot: Snapshot) -> dict[Workload, list[PodDisruptionBudget]]:
    selected, found = snapshot.derive(guarded), defaultdict(list)
    for budget in snapshot.of(PodDisruptionBudget):
        for workload in selected[id(budget)]:
            found[workload].append(budget)
    return found


def _services(snapshot: Snapshot) -> dict[Workload, list[Service]]:
    index, found = snapshot.derive(workloads_by_labels), defaultdict(list)
    for service in snapshot.of(Service):
        for workload in index.candidates(service.namespace, service.spec.selector) if service.spec.selector else ():
            if indexes.selects(service, workload.pod_labels):
                found[workload].append(service)
    return found
