"""The built-in workload resources."""

from __future__ import annotations

from typing import Any

from evenkeel.kube.objects.base import Kind, Model, Object, Status, default_instance
from evenkeel.kube.objects.pod import LabelSelector, PodTemplate
from evenkeel.kube.objects.storage import PersistentVolumeClaim


class RollingUpdate(Model):
    """The parameters of a workload's rolling update strategy."""

    max_unavailable: int | str | None = None
    max_surge: int | str | None = None
    partition: int | None = None


class Strategy(Model):
    """The update strategy of a Deployment, StatefulSet or DaemonSet."""

    type: str = "RollingUpdate"
    rolling_update: RollingUpdate | None = None


class WorkloadStatus(Status):
    """The status of a replicated workload."""

    replicas: int = 0
    ready_replicas: int = 0
    available_replicas: int = 0
    updated_replicas: int = 0
    observed_generation: int = 0


class LongRunningSpec(Model):
    """The spec fields that Deployments, StatefulSets, ReplicaSets and DaemonSets have in common."""

    selector: LabelSelector | None = None
    template: PodTemplate = default_instance(PodTemplate)
    min_ready_seconds: int = 0
    revision_history_limit: int | None = None


class WorkloadSpec(LongRunningSpec):
    """The spec of a replicated workload. If `replicas` is None, the API server defaults it to 1.

    Source: Kubernetes documentation, "Deployments".
    """

    replicas: int | None = None


class DeploymentSpec(WorkloadSpec):
    """The spec of a Deployment."""

    strategy: Strategy = default_instance(Strategy)
    progress_deadline_seconds: int | None = None
    paused: bool = False


@Kind("deployments", "apps")
class Deployment(Object):
    """A Deployment resource."""

    spec: DeploymentSpec = default_instance(DeploymentSpec)
    status: WorkloadStatus = default_instance(WorkloadStatus)


class Ordinals(Model):
    """The numbering of a StatefulSet's pods."""

    start: int = 0


class StatefulSetSpec(WorkloadSpec):
    """The spec of a StatefulSet."""

    service_name: str = ""
    update_strategy: Strategy = default_instance(Strategy)
    pod_management_policy: str = "OrderedReady"
    ordinals: Ordinals | None = None
    volume_claim_templates: list[PersistentVolumeClaim] | None = None


@Kind("statefulsets", "apps")
class StatefulSet(Object):
    """A StatefulSet resource."""

    spec: StatefulSetSpec = default_instance(StatefulSetSpec)
    status: WorkloadStatus = default_instance(WorkloadStatus)


def pod_ordinals(workload: Object | None, count: int) -> range:
    """Return the numbers of a workload's first `count` pods, from 0 or from a StatefulSet's `ordinals.start`."""
    start = workload.spec.ordinals.start if isinstance(workload, StatefulSet) and workload.spec.ordinals else 0
    return range(start, start + count)


@Kind("replicasets", "apps")
class ReplicaSet(Object):
    """A ReplicaSet resource."""

    spec: WorkloadSpec = default_instance(WorkloadSpec)
    status: WorkloadStatus = default_instance(WorkloadStatus)


class ReplicationControllerSpec(Model):
    """The spec of a ReplicationController, whose selector is a plain map and not a LabelSelector."""

    replicas: int | None = None
    selector: dict[str, str] | None = None
    template: PodTemplate = default_instance(PodTemplate)
    min_ready_seconds: int = 0


@Kind("replicationcontrollers")
class ReplicationController(Object):
    """A ReplicationController resource."""

    spec: ReplicationControllerSpec = default_instance(ReplicationControllerSpec)
    status: WorkloadStatus = default_instance(WorkloadStatus)


class DaemonSetSpec(LongRunningSpec):
    """The spec of a DaemonSet."""

    update_strategy: Strategy = default_instance(Strategy)


class DaemonSetStatus(Model):
    """The status of a DaemonSet."""

    desired_number_scheduled: int = 0
    number_ready: int = 0
    updated_number_scheduled: int = 0
    number_misscheduled: int = 0
    observed_generation: int = 0


@Kind("daemonsets", "apps")
class DaemonSet(Object):
    """A DaemonSet resource."""

    spec: DaemonSetSpec = default_instance(DaemonSetSpec)
    status: DaemonSetStatus = default_instance(DaemonSetStatus)


class JobSpec(Model):
    """The spec of a Job."""

    parallelism: int | None = None
    completions: int | None = None
    backoff_limit: int | None = None
    backoff_limit_per_index: int | None = None
    pod_failure_policy: dict[str, Any] | None = None
    active_deadline_seconds: int | None = None
    ttl_seconds_after_finished: int | None = None
    suspend: bool | None = None
    template: PodTemplate = default_instance(PodTemplate)


@Kind("jobs", "batch")
class Job(Object):
    """A Job resource."""

    spec: JobSpec = default_instance(JobSpec)
    status: Status = default_instance(Status)

    @property
    def finished(self) -> bool:
        """Whether the Job has the condition Complete or Failed, so that it creates no more pods."""
        return self.status.condition_is_true("Complete") or self.status.condition_is_true("Failed")


class JobTemplate(Model):
    """The template from which a CronJob creates Jobs."""

    spec: JobSpec = default_instance(JobSpec)


class CronJobSpec(Model):
    """The spec of a CronJob."""

    schedule: str = ""
    suspend: bool | None = None
    concurrency_policy: str = "Allow"
    starting_deadline_seconds: int | None = None
    job_template: JobTemplate = default_instance(JobTemplate)


class CronStatus(Model):
    """The status of a CronJob."""

    active: list[dict[str, Any]] | None = None  # references to the Jobs that are running
    last_schedule_time: str | None = None
    last_successful_time: str | None = None


@Kind("cronjobs", "batch")
class CronJob(Object):
    """A CronJob resource."""

    spec: CronJobSpec = default_instance(CronJobSpec)
    status: CronStatus = default_instance(CronStatus)
