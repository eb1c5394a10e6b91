"""Watches the workloads of a newly installed application until they start, and explains why any of them can't."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from enum import StrEnum
from textwrap import shorten
from typing import NamedTuple

from evenkeel.base.confidentiality import redact
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.event import Event
from evenkeel.kube.objects.pod import ContainerStatus, Pod
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler
from evenkeel.kube.objects.workload import DaemonSet, Deployment, Job, StatefulSet
from evenkeel.kube.rest import Rest
from evenkeel.kube.selectors import matches

CERTAIN_S = 30.0
"""How long an obstacle must last. A controller may yet create a Secret or a volume, and a pull is retried."""
MIN_CRASHES = 3
TIMEOUT_S = 600.0
"""How long nothing may become ready. This is the default `progressDeadlineSeconds` of a Deployment."""
DEPENDENT_TIMEOUT_S = 90.0
"""The same, once something can't start that the others may be waiting for."""
MAX_MESSAGE_LENGTH = 200

Workload = Deployment | StatefulSet | DaemonSet | Job


class Cause(StrEnum):
    """Why something can't start. The value says what to do."""

    IMAGE = "Build or pull it under this name before the run."
    PULL_POLICY = "Set the chart's imagePullPolicy to IfNotPresent, under `kind` of the environment."
    CONFIGURATION = "Add a stand-in under `kind.prerequisites` of the environment."
    DEFINITION = "Install it under `kind.prerequisites` of the environment, or leave the object out on kind."
    VOLUME = "Use the StorageClass `standard` or an emptyDir, under `kind` of the environment."
    UNSCHEDULABLE = "Change its requests, replicas or node selection under `kind` of the environment."
    REJECTED = "Correct it, or add what it needs under `kind.prerequisites` of the environment."
    CRASH = "Run with --keep, and read its logs."
    NOT_READY = "Run with --keep, and see `kubectl describe`."
    NOT_RENDERED = "It was not installed."


class Obstacle(NamedTuple):
    """What keeps `subject`, such as `Deployment shop/web`, from starting."""

    subject: str
    cause: Cause
    detail: str

    @property
    def explanation(self) -> str:
        """The detail, and what to do."""
        return f"{self.detail.rstrip('.')}. {self.cause}"

    def __str__(self) -> str:
        return f"{self.subject}: {self.explanation}"


class Pending(NamedTuple):
    """A workload that has not started, with its Ready pods and the most restarts of one of its containers."""

    obstacle: Obstacle | None = None
    ready: int = 0
    restarts: int = 0


@dataclass(frozen=True)
class State:
    """The objects of a cluster that show whether its workloads have started."""

    workloads: Sequence[Workload] = ()
    pods: Sequence[Pod] = ()
    events: Sequence[Event] = ()
    autoscalers: Sequence[HorizontalPodAutoscaler] = ()

    def __post_init__(self) -> None:
        for obj in (*self.workloads, *self.pods):
            obj.kind = type(obj).__name__  # the items of a list have none

    def pending(self) -> dict[str, Pending]:
        """Return the workloads, and the pods of other owners, that are neither ready nor complete, by reference.

        Each has the first problem that keeps it from starting, if one is known, the number of its Ready pods, and the
        highest restart count of its containers. Pods that are being deleted are ignored.
        """
        pods = [pod for pod in self.pods if not pod.metadata.deletion_timestamp]
        owned = [(workload, [pod for pod in pods if _owns(workload, pod)]) for workload in self.workloads]
        workload_pod_keys = {pod.key for _, own in owned for pod in own}
        waiting: list[tuple[Object, list[Pod]]] = [
            (workload, own) for workload, own in owned if not self._has_started(workload)
        ]
        waiting += [
            (pod, [pod]) for pod in pods if not (pod.key in workload_pod_keys or pod.ready or _has_succeeded(pod))
        ]
        return {
            subject.reference: Pending(
                next((Obstacle(subject.reference, *problem) for problem in self._problems(subject, own)), None),
                ready=sum(pod.ready for pod in own),
                restarts=max((status.restart_count for pod in own for status in _statuses(pod)), default=0),
            )
            for subject, own in waiting
        }

    def _has_started(self, workload: Workload) -> bool:
        """Return whether the workload needs no more waiting.

        A Job must be complete, suspended or owned by a CronJob. A DaemonSet must select a node and have all its pods
        Ready. Other workloads need as many available pods as their `replicas` and their autoscaler's minimum, unless
        they are scaled to zero.
        """
        if isinstance(workload, Job):
            is_scheduled = workload.controller is not None and workload.controller.kind == "CronJob"
            return is_scheduled or bool(workload.spec.suspend) or workload.status.condition_is_true("Complete")
        if workload.status.observed_generation < workload.metadata.generation:
            return False
        if isinstance(workload, DaemonSet):
            return workload.status.number_ready >= workload.status.desired_number_scheduled > 0
        minimums = (
            autoscaler.min_replicas
            for autoscaler in self.autoscalers
            if f"{autoscaler.target.kind} {autoscaler.namespace}/{autoscaler.target.name}" == workload.reference
        )
        replicas = workload.spec.replicas
        return not replicas or workload.status.available_replicas >= max([replicas, *minimums])

    def _problems(self, workload: Object, pods: Sequence[Pod]) -> Iterator[tuple[Cause, str]]:
        """Yield a cause and a message for each problem that keeps the workload or its `pods` from starting."""
        if isinstance(workload, Job) and workload.finished:
            yield Cause.CRASH, "it has failed"
        for pod in (candidate for candidate in pods if not candidate.ready):
            yield from self._problems_of_pod(pod)
        if isinstance(workload, Deployment) and (failure := workload.status.condition("ReplicaFailure")):
            yield Cause.REJECTED, _short(failure.message)
        if not pods:
            yield from ((Cause.REJECTED, warning) for warning in self._warnings(workload.reference, "FailedCreate"))
        if isinstance(workload, DaemonSet) and not workload.status.desired_number_scheduled:
            yield Cause.UNSCHEDULABLE, "it selects no node"

    def _problems_of_pod(self, pod: Pod) -> Iterator[tuple[Cause, str]]:
        """Yield a cause and a message for each problem with the pod's scheduling, volumes or containers."""
        if not pod.spec.node_name:
            for claim in filter(None, (volume.persistent_volume_claim for volume in pod.spec.volumes or ())):
                name = f"PersistentVolumeClaim {pod.namespace}/{claim.claim_name}"
                yield from (
                    (Cause.VOLUME, f"{name}: {warning}") for warning in self._warnings(name, "ProvisioningFailed")
                )
            if scheduled := pod.status.condition("PodScheduled"):
                message = scheduled.message.partition(". ")[0]  # the rest is about preemption
                yield Cause.VOLUME if "volume" in message.lower() else Cause.UNSCHEDULABLE, _short(message)
        elif not pod.status.condition_is_true("PodReadyToStartContainers"):
            for message in self._warnings(pod.reference, "FailedMount", "FailedAttachVolume"):
                yield _missing_configuration(message) or (Cause.VOLUME, message)
        images = {container.name: container.image for _, container in pod.spec.all_containers}
        for status in _statuses(pod):
            yield from _problems_of_container(status, images.get(status.name, ""))

    def _warnings(self, reference: str, *reasons: str) -> Iterator[str]:
        for event in self.events:
            about = event.involved_object
            if event.reason in reasons and f"{about.kind} {about.namespace}/{about.name}" == reference:
                yield _short(event.message)


def _problems_of_container(status: ContainerStatus, image: str) -> Iterator[tuple[Cause, str]]:
    """Yield at most one problem: the image can't be pulled, or the container can't be created or keeps exiting."""
    waiting, ended = status.state.waiting, status.state.terminated or status.last_state.terminated
    if waiting is not None and "Image" in waiting.reason:
        yield Cause.IMAGE, f"the image {image} can't be pulled"
    elif waiting is not None and waiting.reason.startswith("CreateContainer"):
        yield _missing_configuration(waiting.message) or (Cause.REJECTED, _short(waiting.message))
    elif ended is not None and status.restart_count >= MIN_CRASHES and (waiting or _has_failed(status)):
        yield Cause.CRASH, f"the container {status.name} keeps exiting ({ended.reason}, code {ended.exit_code})"


def _has_failed(status: ContainerStatus) -> bool:
    """An attempt that still runs may be the one that succeeds."""
    return status.state.terminated is not None and status.state.terminated.exit_code != 0


def _missing_configuration(message: str) -> tuple[Cause, str] | None:
    missing = re.search(
        r'(secret|configmap) "[^"]+" not found|couldn\'t find key .*|references non-existent .*', message
    )
    return (Cause.CONFIGURATION, missing[0]) if missing else None


def _owns(workload: Workload, pod: Pod) -> bool:
    owner = pod.controller
    if owner is None or pod.namespace != workload.namespace:
        return False
    if isinstance(workload, Deployment):
        return owner.name.rpartition("-")[0] == workload.name and matches(workload.spec.selector, pod.labels)
    return f"{owner.kind} {pod.namespace}/{owner.name}" == workload.reference


def _has_succeeded(pod: Pod) -> bool:
    return pod.status.phase == "Succeeded"


def _statuses(pod: Pod) -> list[ContainerStatus]:
    return [*(pod.status.init_container_statuses or ()), *(pod.status.container_statuses or ())]


def _short(message: str) -> str:
    return shorten(redact.message(message), MAX_MESSAGE_LENGTH, placeholder=" …")


def read(rest: Rest) -> State:
    """Return the state of all namespaces. Raises `RestError` if a request fails."""
    return State(
        [
            *rest.items("/apis/apps/v1/deployments", Deployment),
            *rest.items("/apis/apps/v1/statefulsets", StatefulSet),
            *rest.items("/apis/apps/v1/daemonsets", DaemonSet),
            *rest.items("/apis/batch/v1/jobs", Job),
        ],
        rest.items("/api/v1/pods", Pod),
        rest.items("/api/v1/events", Event, {"fieldSelector": "type=Warning"}),
        rest.items("/apis/autoscaling/v2/horizontalpodautoscalers", HorizontalPodAutoscaler),
    )


@dataclass
class Watch:
    """Follows the pending workloads over time. `announce` gets each obstacle once, as soon as it is certain.

    An obstacle is *certain* when more waiting is not expected to remove it. *Progress* means that a workload has
    appeared, has started for the first time, or has more Ready pods than ever before.
    """

    announce: Callable[[Obstacle], None]
    pending: dict[str, Pending] = field(default_factory=dict)
    certain: dict[str, Obstacle] = field(default_factory=dict)
    _since: dict[tuple[str, Cause], float] = field(default_factory=dict)
    _announced: set[tuple[str, Cause]] = field(default_factory=set)
    _at_progress: dict[str, Pending] = field(default_factory=dict)
    _progressed: float = 0.0
    _stalled_s: float = 0.0
    _most_ready: dict[str, int] = field(default_factory=dict)
    _started: set[str] = field(default_factory=set)

    def update(self, pending: dict[str, Pending], now: float) -> None:
        """Record the workloads that are still `pending` at the monotonic time `now`.

        An obstacle becomes certain when it has lasted for `CERTAIN_S` and a retry is not expected to remove it. Each
        certain obstacle is announced once.
        """
        # Only a first start or a new high of Ready pods is progress. Otherwise a pod that is Ready between its crashes
        # would reset the timeout forever.
        started = self.pending.keys() - pending.keys() - self._started
        grown = {
            name: workload.ready
            for name, workload in pending.items()
            if workload.ready > self._most_ready.get(name, -1)
        }
        if started or grown:
            self._progressed, self._at_progress = now, pending
        self._started |= started
        self._most_ready |= grown
        self.pending, self._stalled_s = pending, now - self._progressed
        seen = {
            (name, workload.obstacle.cause): workload.obstacle
            for name, workload in pending.items()
            if workload.obstacle
        }
        self._since = {key: self._since.get(key, now) for key in seen}
        lasting = [key for key, since in self._since.items() if now - since >= CERTAIN_S and not self._may_retry(*key)]
        self.certain = {name: seen[name, cause] for name, cause in lasting}
        for key in (problem for problem in lasting if problem not in self._announced):
            self.announce(seen[key])
        self._announced.update(lasting)

    def _may_retry(self, name: str, cause: Cause) -> bool:
        """Return whether a crashing workload has not restarted since the last progress.

        It may have crashed only because another workload had not started yet, so its next restart may succeed.
        """
        return (
            cause is Cause.CRASH and 0 < self.pending[name].restarts <= self._at_progress.get(name, Pending()).restarts
        )

    @property
    def is_over(self) -> bool:
        """Whether nothing more is expected to start."""
        timeout_s = DEPENDENT_TIMEOUT_S if self.certain else TIMEOUT_S
        return self.pending.keys() == self.certain.keys() or self._stalled_s >= timeout_s

    def obstacles(self) -> list[Obstacle]:
        """Return one obstacle for each workload that is pending."""
        detail = f"it is not ready after {self._stalled_s:.0f} s without progress"
        return [workload.obstacle or Obstacle(name, Cause.NOT_READY, detail) for name, workload in self.pending.items()]
