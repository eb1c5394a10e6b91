"""Reads the state of a loaded service several times a second: desired and Ready replicas, and CPU by pod."""

from __future__ import annotations

import logging
import threading
from collections import Counter
from collections.abc import Mapping
from typing import Any

import msgspec

from evenkeel.base.result.loads import AutoscalerState
from evenkeel.base.timing import clock
from evenkeel.chaos.context.application import DEPLOYMENT, Application, owns
from evenkeel.chaos.context.experiment_context import is_rolling_out
from evenkeel.chaos.faults.pods.revisions import replicas_by_revision
from evenkeel.chaos.load import autoscaler_states
from evenkeel.kube.objects.networking import EndpointSlice
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.quantities import quantity
from evenkeel.kube.rest import Rest, resource_path
from evenkeel.kube.snapshot.views.indexes import SERVICE_NAME_LABEL
from evenkeel.kube.snapshot.views.rollout import REVISION_LABEL, pods_counted_for_surge
from evenkeel.prometheus.pod_targets import PodIdentity

logger = logging.getLogger("evenkeel.loads")

REQUEST_TIMEOUT_S = 2.0
METRICS_INTERVAL_S = 1.0


class PodSample(msgspec.Struct, frozen=True, kw_only=True):
    name: str
    ready: bool
    terminating: bool = msgspec.field(name="leaving")  # it has a deletion timestamp
    revision: str = ""  # pod-template-hash
    cpu: float | None = None  # cores, from the metrics API


class WorkloadSample(msgspec.Struct, frozen=True, kw_only=True):
    """The state of one Deployment at an instant of the monotonic clock. `read_error` is set if it was unreadable."""

    at: float
    desired_replicas: int | None = msgspec.field(default=None, name="wanted")  # spec.replicas
    # The autoscaler's desiredReplicas, or None without an autoscaler.
    hpa_desired_replicas: int | None = msgspec.field(default=None, name="decided")
    autoscaler: AutoscalerState | None = None  # only if it has changed since the previous sample
    generation: int = 0
    rollout_complete: bool = msgspec.field(default=False, name="settled")  # no rollout is in progress
    pods: tuple[PodSample, ...] = ()
    # The desired replicas of each ReplicaSet, by pod-template-hash.
    replicas_by_revision: Mapping[str, int] | None = msgspec.field(default=None, name="asked")
    # The ready endpoints of its Service, or None if they were not read.
    ready_endpoints: frozenset[str] | None = msgspec.field(default=None, name="serving")
    read_error: str = msgspec.field(default="", name="trouble")

    @property
    def ready(self) -> int:
        return sum(pod.ready for pod in self.pods)

    @property
    def total(self) -> int:
        return pods_counted_for_surge(
            Counter(pod.revision for pod in self.pods if not pod.terminating), self.replicas_by_revision or {}
        )

    @property
    def cpu(self) -> float | None:
        known = [pod.cpu for pod in self.pods if pod.cpu is not None]
        return sum(known) if known else None


class SampledDeployment(msgspec.Struct, frozen=True, kw_only=True):
    namespace: str
    deployment: str
    scaler: str = ""  # its HorizontalPodAutoscaler
    rollout: bool = False  # also read its ReplicaSets, and the endpoints of the Service of the same name

    def __str__(self) -> str:
        return f"{self.namespace}/{self.deployment}"

    @property
    def deployment_path(self) -> str:
        return resource_path("apps/v1/deployments", self.namespace, self.deployment)

    @property
    def scaler_path(self) -> str:
        return resource_path("autoscaling/v2/horizontalpodautoscalers", self.namespace, self.scaler)


def sample_workload(
    rest: Rest,
    workload: SampledDeployment,
    cores: Mapping[str, float] | None = None,
    seen: dict[PodIdentity, tuple[float, float]] | None = None,
) -> WorkloadSample:
    """`cores` is the CPU use by pod name. `seen` gets the first and the last time of each pod. Raises `RestError`."""
    at = clock.now()
    namespace = workload.namespace
    deployment = rest.get(workload.deployment_path, Deployment, timeout_s=REQUEST_TIMEOUT_S)
    pods = rest.items(resource_path("pods", namespace), Pod, timeout_s=REQUEST_TIMEOUT_S)
    is_owned = owns(rest, Application(DEPLOYMENT, namespace, workload.deployment), deployment.spec.selector)
    pods = [pod for pod in pods if is_owned(pod) and not pod.finished]
    if seen is not None:
        seen |= {pod: (seen.get(pod, (at,))[0], at) for pod in map(PodIdentity.of, pods)}
    scaler = replica_set_sizes = serving = None
    if workload.scaler:
        scaler = autoscaler_states.state_of(rest.get(workload.scaler_path, dict, timeout_s=REQUEST_TIMEOUT_S), at)
    if workload.rollout:
        # Read after the pods: an old ReplicaSet is scaled down before the replacing pod is created.
        replica_set_sizes = replicas_by_revision(rest, namespace, timeout_s=REQUEST_TIMEOUT_S)
        query = {"labelSelector": f"{SERVICE_NAME_LABEL}={workload.deployment}"}
        path = resource_path("discovery.k8s.io/v1/endpointslices", namespace)
        slices = rest.items(path, EndpointSlice, query, timeout_s=REQUEST_TIMEOUT_S)
        serving = frozenset().union(*(endpoint_slice.ready for endpoint_slice in slices))
    return WorkloadSample(
        at=at,
        desired_replicas=1 if deployment.spec.replicas is None else deployment.spec.replicas,
        hpa_desired_replicas=scaler.desired_replicas if scaler else None,
        autoscaler=scaler,
        generation=deployment.metadata.generation,
        rollout_complete=not is_rolling_out(deployment),
        replicas_by_revision=replica_set_sizes,
        ready_endpoints=serving,
        pods=tuple(
            PodSample(
                name=pod.name,
                ready=pod.ready,
                terminating=bool(pod.metadata.deletion_timestamp),
                revision=pod.labels.get(REVISION_LABEL, ""),
                cpu=(cores or {}).get(pod.name),
            )
            for pod in pods
        ),
    )


class Sampler:
    def __init__(self, rest: Rest, workload: SampledDeployment, interval_s: float) -> None:
        self.workload = workload
        self.samples: list[WorkloadSample] = []
        self.pods_seen: dict[PodIdentity, tuple[float, float]] = {}  # the first and the last time
        self._autoscaler: AutoscalerState | None = None
        self._rest = rest
        self._interval = interval_s
        self._stopped = threading.Event()
        self._thread = threading.Thread(target=self._watch, name="load-sampler", daemon=True)
        self._thread.start()

    def stop(self) -> None:
        self._stopped.set()
        self._thread.join(10)

    def _watch(self) -> None:
        due = clock.now()
        metrics_read_at = 0.0
        cores = dict[str, float]()
        while not self._stopped.is_set():
            at = clock.now()
            if at - metrics_read_at >= METRICS_INTERVAL_S:
                metrics_read_at = at
                cores = self._read_cpu_usage()
            try:
                self._add(sample_workload(self._rest, self.workload, cores, self.pods_seen))
            except Exception as error:  # an unexpected response must not end the sampling
                logger.debug("reading %s failed", self.workload, exc_info=True)
                self.samples.append(WorkloadSample(at=at, read_error=str(error) or type(error).__name__))
            due = max(due + self._interval, clock.now())
            clock.wait(self._stopped, due - clock.now())

    def _add(self, sample: WorkloadSample) -> None:
        previous, self._autoscaler = self._autoscaler, sample.autoscaler
        if previous and sample.autoscaler and autoscaler_states.is_same(previous, sample.autoscaler):
            sample = msgspec.structs.replace(sample, autoscaler=None)
        self.samples.append(sample)

    def _read_cpu_usage(self) -> dict[str, float]:
        path = resource_path("metrics.k8s.io/v1beta1/pods", self.workload.namespace)
        try:
            pod_metrics: dict[str, Any] = self._rest.get(path, dict, timeout_s=REQUEST_TIMEOUT_S)
            return {
                pod["metadata"]["name"]: float(
                    sum(quantity(container["usage"]["cpu"]) for container in pod["containers"])
                )
                for pod in pod_metrics["items"]
            }
        except Exception:
            return {}
