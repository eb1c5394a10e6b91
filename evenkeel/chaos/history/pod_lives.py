"""Records when each pod started, served, restarted and stopped, so that failed requests can be joined with that."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from math import inf

from evenkeel.chaos.history.cluster_history import ClusterHistory, Seen
from evenkeel.kube.objects.event import Event
from evenkeel.kube.objects.pod import ContainerStatus, Pod
from evenkeel.kube.rest import Rest, RestError, resource_path

SIGKILL_EXIT_CODE = 137
WATCH_DELAY_S = 1.0  # the deletion of a pod may be seen this much later than the kubelet sees it


@dataclass
class PodLife:
    """What was seen of one pod."""

    name: str
    uid: str = ""
    services: tuple[str, ...] = ()
    has_readiness_probe: bool = True
    created: float = -inf  # for a pod from before the observation
    ready: list[float] = field(default_factory=list)  # each time that it became Ready
    unready: list[float] = field(default_factory=list)  # each time that it stopped being so, before its deletion
    restarts: list[float] = field(default_factory=list)
    exit_code: int = 0  # of the container that restarted last
    deleted: float = inf
    exited: float = inf  # the kubelet reports this a second or two late
    killed: float = inf  # the end of its grace period, if a container was still running then

    @property
    def is_ready(self) -> bool:
        return len(self.ready) > len(self.unready) and self.deleted == inf


class PodLives(ClusterHistory):
    """A history that also has the life of each pod. A `Follower` keeps it up to date."""

    def __init__(self, members: Mapping[str, Callable[[Pod], bool]]) -> None:
        super().__init__(members)
        self.lives: dict[str, PodLife] = {}
        self._restarts: dict[str, int] = {}

    def update_pod(self, pod: Pod, seen: Seen, *, initial: bool = False) -> None:
        uid = pod.metadata.uid
        if uid not in self.lives and (services := self.services_of(pod)) and not pod.finished:
            is_probed = any(container.readiness_probe for container in pod.spec.containers or ())
            self.lives[uid] = PodLife(pod.name, uid, services, is_probed, -inf if initial else seen.at)
        if life := self.lives.get(uid):
            self._update(life, pod, -inf if initial else seen.at)
        super().update_pod(pod, seen, initial=initial)

    def remove_pod(self, uid: str, seen: Seen) -> None:
        if life := self.lives.get(uid):
            life.deleted, life.exited = min(life.deleted, seen.at), min(life.exited, seen.at)
        super().remove_pod(uid, seen)

    def _update(self, life: PodLife, pod: Pod, at: float) -> None:
        containers = pod.status.container_statuses or ()
        if pod.metadata.deletion_timestamp:
            life.deleted = min(life.deleted, at)
            deadline = life.deleted + pod.spec.grace_seconds
            if life.exited == inf and at >= deadline - WATCH_DELAY_S and any(map(_was_killed, containers)):
                life.killed = deadline
            if all(status.state.terminated for status in containers):
                life.exited = min(life.exited, at)
            return
        if pod.ready != life.is_ready:
            transitions = life.ready if pod.ready else life.unready
            transitions.append(at)
        statuses = [*containers, *(pod.status.init_container_statuses or ())]
        restarts = sum(status.restart_count for status in statuses)
        if restarts > self._restarts.get(life.uid, 0):
            life.restarts.append(at)
            life.exit_code = max(
                (last.exit_code for status in statuses if (last := status.last_state.terminated)), default=0
            )
        self._restarts[life.uid] = restarts


def _was_killed(status: ContainerStatus) -> bool:
    """The same code with another reason means a lack of memory, or a container that the kubelet can't find."""
    end = status.state.terminated
    return end is not None and (end.exit_code, end.reason) == (SIGKILL_EXIT_CODE, "Error")


def liveness_kills(rest: Rest, namespace: str) -> Counter[str]:
    """Return how often a liveness probe has killed a container, by the pod's UID. It is empty if that can't be read.

    Only the kubelet's event tells such a restart from a crash.
    """
    kills: Counter[str] = Counter()
    try:
        events = rest.items(resource_path("events", namespace), Event, {"fieldSelector": "reason=Killing"})
    except RestError:
        return kills
    for event in events:
        kills[event.involved_object.uid] += event.count if "liveness probe" in event.message else 0
    return kills
