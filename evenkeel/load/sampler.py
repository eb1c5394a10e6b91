"""Reads the state of a loaded service several times a second: desired and Ready replicas, and CPU by pod."""

from __future__ import annotations

import logging
import threading
import time
from collections import Counter
from collections.abc import Mapping
from typing import Any

import msgspec

from evenkeel.audit.application.rollout import REVISION, standing
from evenkeel.chaos.context import rolling
from evenkeel.chaos.faults.pods.revisions import sizes
from evenkeel.kube.objects.access import EndpointSlice
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.quantities import quantity
from evenkeel.kube.rest import Rest, resource
from evenkeel.kube.selectors import matches
from evenkeel.snapshot.views.indexes import SERVICE_NAME

logger = logging.getLogger("evenkeel.loads")

ANSWER_S = 2.0
METRICS_EVERY_S = 1.0


class Seen(msgspec.Struct, frozen=True, kw_only=True):
    """A pod at one moment."""

    name: str
    ready: bool
    leaving: bool
    revision: str = ""  # pod-template-hash
    cpu: float | None = None  # cores, as the metrics API has them


class Look(msgspec.Struct, frozen=True, kw_only=True):
    """One Deployment at one moment of the monotonic clock. `trouble`: why the API did not say."""

    at: float
    wanted: int | None = None  # spec.replicas
    decided: int | None = None  # the autoscaler's desiredReplicas; None without one
    generation: int = 0
    settled: bool = False  # its controller has nothing left to do
    pods: tuple[Seen, ...] = ()
    asked: Mapping[str, int] | None = None  # replicas that each of its ReplicaSets is asked for, by pod-template-hash
    serving: frozenset[str] | None = None  # pods that its Service sends to; None when not asked
    trouble: str = ""

    @property
    def ready(self) -> int:
        return sum(p.ready for p in self.pods)

    @property
    def total(self) -> int:
        """Pods that are not on their way out, nor about to be."""
        return standing(Counter(p.revision for p in self.pods if not p.leaving), self.asked or {})

    @property
    def cpu(self) -> float | None:
        """Cores of all its pods; None when no metric is known."""
        known = [p.cpu for p in self.pods if p.cpu is not None]
        return sum(known) if known else None


class Workload(msgspec.Struct, frozen=True, kw_only=True):
    """What to look at."""

    namespace: str
    deployment: str
    scaler: str = ""  # its HorizontalPodAutoscaler
    rollout: bool = False  # whether to look at its ReplicaSets, and at the endpoints of the Service of its name

    def __str__(self) -> str:
        return f"{self.namespace}/{self.deployment}"


def look(rest: Rest, workload: Workload, cores: Mapping[str, float] | None = None) -> Look:
    """As it is now, with the CPU that its pods use. Raises `RestError`."""
    at, space = time.monotonic(), workload.namespace
    path = resource("apps/v1/deployments", space, workload.deployment)
    deployment = rest.get(path, Deployment, timeout_s=ANSWER_S)
    pods = rest.items(resource("pods", space), Pod, timeout_s=ANSWER_S)
    decided = asked = serving = None
    if workload.scaler:
        path = resource("autoscaling/v2/horizontalpodautoscalers", space, workload.scaler)
        decided = rest.get(path, HorizontalPodAutoscaler, timeout_s=ANSWER_S).status.desired_replicas
    if workload.rollout:
        # After the pods: what makes room for one is asked for before it is made.
        asked = sizes(rest, space, timeout_s=ANSWER_S)
        query = {"labelSelector": f"{SERVICE_NAME}={workload.deployment}"}
        path = resource("discovery.k8s.io/v1/endpointslices", space)
        slices = rest.items(path, EndpointSlice, query, timeout_s=ANSWER_S)
        serving = frozenset().union(*(one.ready for one in slices))
    return Look(
        at=at,
        wanted=1 if deployment.spec.replicas is None else deployment.spec.replicas,
        decided=decided,
        generation=deployment.metadata.generation,
        settled=not rolling(deployment),
        asked=asked,
        serving=serving,
        pods=tuple(
            Seen(
                name=p.name,
                ready=p.ready,
                leaving=bool(p.metadata.deletion_timestamp),
                revision=p.labels.get(REVISION, ""),
                cpu=(cores or {}).get(p.name),
            )
            for p in pods
            if matches(deployment.spec.selector, p.labels) and not p.finished
        ),
    )


class Sampler:
    """Looks at a workload every `interval_s`, in a thread, until it is stopped."""

    def __init__(self, rest: Rest, workload: Workload, interval_s: float) -> None:
        self.workload = workload
        self.looks: list[Look] = []
        self._rest = rest
        self._interval = interval_s
        self._ended = threading.Event()
        self._thread = threading.Thread(target=self._watch, name="load-sampler", daemon=True)
        self._thread.start()

    def stop(self) -> None:
        self._ended.set()
        self._thread.join(10)

    def _watch(self) -> None:
        due, measured, cores = time.monotonic(), 0.0, dict[str, float]()
        while not self._ended.is_set():
            at = time.monotonic()
            if at - measured >= METRICS_EVERY_S:
                measured, cores = at, self._cores()
            try:
                self.looks.append(look(self._rest, self.workload, cores))
            except Exception as error:  # an answer that nobody foresaw must not end the looking
                logger.debug("reading %s failed", self.workload, exc_info=True)
                self.looks.append(Look(at=at, trouble=str(error) or type(error).__name__))
            due = max(due + self._interval, time.monotonic())
            self._ended.wait(due - time.monotonic())

    def _cores(self) -> dict[str, float]:
        """What each pod uses; nothing where the metrics API does not say it in a way that is understood."""
        path = resource("metrics.k8s.io/v1beta1/pods", self.workload.namespace)
        try:
            found: dict[str, Any] = self._rest.get(path, dict, timeout_s=ANSWER_S)
            return {
                one["metadata"]["name"]: float(sum(quantity(each["usage"]["cpu"]) for each in one["containers"]))
                for one in found["items"]
            }
        except Exception:
            return {}
