"""Records what happens to nodes and to the pods of some Services or workloads. A time of `inf` means "not yet"."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from math import inf
from typing import NamedTuple

from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.model.simulation.controllers.revisions import revision_of

MAX_RECORDS = 20_000  # of each kind; the oldest are forgotten
MAX_NEWS = 1_000
SETTLE_S = 5.0  # how long proxies and load balancers are given to follow a change
RECREATION_S = 5.0  # a StatefulSet, or a Deployment with the strategy Recreate, creates a pod when the old one is gone
DRAIN_TAINTS = frozenset({"karpenter.sh/disrupted", "karpenter.sh/disruption", "ToBeDeletedByClusterAutoscaler"})
"""The taints that Karpenter and the Cluster Autoscaler set on a node instead of cordoning it."""


class Seen(NamedTuple):
    """The period in which a change happened: after `since`, and no later than `at`.

    Both are equal for a change that a watch has reported. They differ if the change was found by comparing two lists.
    """

    since: float
    at: float


class NodeState(NamedTuple):
    """`cordoned` is also set for a node that is tainted for a drain."""

    cordoned: bool
    ready: bool

    @property
    def in_service(self) -> bool:
        return self.ready and not self.cordoned

    def __str__(self) -> str:
        return ("Ready" if self.ready else "not Ready") + (" and cordoned" if self.cordoned else "")


@dataclass
class NodeEpisode:
    """The time from a node's cordon, failure or deletion until it is Ready and schedulable again."""

    node: str
    began: Seen
    planned: bool  # it began with a cordon
    changed: float  # the latest change
    down: float = inf  # when it was first seen to be not Ready, or gone
    deleted: bool = False
    ended: float = inf


@dataclass
class PodLoss:
    """A Ready pod that stopped being Ready. The loss is open until another is Ready in its place, or none is needed."""

    service: str
    uid: str
    pod: str  # NAMESPACE/NAME
    node: str
    owner: str  # the same for all revisions of a workload
    revision: str
    began: Seen
    last_on_node: bool  # no other Ready pod of the Service was left on its node
    last_of_revision: bool
    deleted: bool = False
    evicted: bool = False
    superseded: bool = False  # its workload had a pod of another revision at that time
    gone: float = inf
    replaced: float = inf  # when another pod became Ready in its place, or none was needed


class _PodState(NamedTuple):
    services: tuple[str, ...]
    name: str
    node: str
    owner: str
    revision: str
    ready: bool
    terminating: bool
    evicted: bool
    expected: bool  # false for a pod that has been unready since before the observation


class ClusterHistory:
    """The node episodes and pod losses of an observation. It is not thread-safe."""

    def __init__(self, members: Mapping[str, Callable[[Pod], bool]]) -> None:
        """Begin an empty history. `members` tells the pods of each Service or workload, by its NAMESPACE/NAME."""
        self._members = members
        self.namespaces = sorted({name.partition("/")[0] for name in members})
        self.nodes: dict[str, NodeState] = {}
        self.news: deque[tuple[float, str]] = deque(maxlen=MAX_NEWS)  # changes, until somebody shows them
        self._open_episodes: dict[str, NodeEpisode] = {}
        self._pods: dict[str, _PodState] = {}
        self._recent: list[PodLoss] = []  # those that may still change
        self._listed: set[str] = set()
        self.episodes: deque[NodeEpisode] = deque(maxlen=MAX_RECORDS)
        self.losses: deque[PodLoss] = deque(maxlen=MAX_RECORDS)
        self.pods_changed = -inf

    @property
    def is_full(self) -> bool:
        """Whether old records may have been forgotten."""
        return MAX_RECORDS in (len(self.episodes), len(self.losses))

    def unsettled(self) -> list[str]:
        pods = (pod for pod in self._pods.values() if pod.expected and not pod.ready)
        return sorted({service for pod in pods for service in pod.services})

    def set_nodes(self, nodes: Iterable[Node], seen: Seen) -> None:
        current = {node.name: node for node in nodes}
        for name in self.nodes.keys() - current.keys():
            self.remove_node(name, seen)
        for node in current.values():
            self.update_node(node, seen)

    def update_node(self, node: Node, seen: Seen) -> None:
        """A node that joins the cluster is not Ready at first, which is no failure."""
        cordoned = node.spec.unschedulable or any(taint.key in DRAIN_TAINTS for taint in node.spec.taints or ())
        before = self.nodes.get(node.name)
        if before == (cordoned, node.ready) or (before is None and not node.ready):
            return
        self.nodes[node.name] = NodeState(cordoned, node.ready)
        self.news.append((seen.at, f"Node {node.name} is {self.nodes[node.name]}"))
        if cordoned or not node.ready:
            self._episode(node.name, seen, planned=cordoned and node.ready, down=not node.ready)
        elif episode := self._open_episodes.pop(node.name, None):
            episode.ended = episode.changed = seen.at

    def remove_node(self, name: str, seen: Seen) -> None:
        if self.nodes.pop(name, None) is not None:
            self.news.append((seen.at, f"Node {name} is deleted"))
            episode = self._episode(name, seen, planned=False, down=True)
            episode.deleted = True
            episode.ended = seen.at
            del self._open_episodes[name]

    def _episode(self, node: str, seen: Seen, *, planned: bool, down: bool) -> NodeEpisode:
        if node not in self._open_episodes:
            self._open_episodes[node] = NodeEpisode(node, seen, planned, seen.at)
            self.episodes.append(self._open_episodes[node])
        episode = self._open_episodes[node]
        episode.changed = seen.at
        if down:
            episode.down = min(episode.down, seen.at)
        return episode

    def set_pods(self, namespace: str, pods: Iterable[Pod], seen: Seen) -> None:
        current = {pod.metadata.uid: pod for pod in pods}
        known = {uid for uid, pod in self._pods.items() if pod.name.startswith(f"{namespace}/")}
        for uid in known - current.keys():
            self.remove_pod(uid, seen)
        for pod in sorted(current.values(), key=lambda pod: pod.ready):  # a loss comes before its replacement
            self.update_pod(pod, seen, initial=namespace not in self._listed)
        self._listed.add(namespace)

    def services_of(self, pod: Pod) -> tuple[str, ...]:
        return tuple(
            name for name, is_member in self._members.items() if name.startswith(f"{pod.namespace}/") and is_member(pod)
        )

    def update_pod(self, pod: Pod, seen: Seen, *, initial: bool = False) -> None:
        """Record a pod's state. `initial` is for the state from before the observation."""
        uid = pod.metadata.uid
        before = self._pods.get(uid)
        if not (services := self.services_of(pod)):
            self.remove_pod(uid, seen)
            return
        revision = revision_of(pod.labels)
        disruption = pod.status.condition("DisruptionTarget")
        # Every pod is expected to become Ready, except one that has been unready since before the observation.
        was_expected = not initial if before is None else before.expected
        state = _PodState(
            services=services,
            name="/".join(pod.key),
            node=pod.spec.node_name or "",
            owner=pod.controller.name.removesuffix(f"-{revision}") if pod.controller else pod.name,
            revision=revision,
            ready=pod.ready,
            terminating=bool(pod.metadata.deletion_timestamp) or pod.finished,
            evicted=pod.status.reason == "Evicted" or (disruption is not None and disruption.status == "True"),
            expected=pod.ready or was_expected,
        )
        if before is not None or not state.terminating:
            self._change(uid, before, state, seen)
        if pod.finished:
            self.remove_pod(uid, seen)

    def remove_pod(self, uid: str, seen: Seen) -> None:
        """Record that a pod is gone. If no pod of its Service is starting, its loss ends without a replacement."""
        before = self._pods.get(uid)
        if before is None:
            return
        self._change(uid, before, before._replace(ready=False, terminating=True), seen)
        del self._pods[uid]
        self.pods_changed = seen.at
        for loss in self._recent:
            if loss.uid == uid:
                loss.gone = seen.at
                if not self._is_starting(loss.service):
                    loss.replaced = min(loss.replaced, seen.at)

    def _change(self, uid: str, before: _PodState | None, pod: _PodState, seen: Seen) -> None:
        """Store the new state of a pod, and update the losses of its Services.

        A pod that becomes Ready ends its own loss, or else the oldest open one. It ends all open losses if no other pod
        of the Service is still starting.
        """
        if pod == before:
            return
        self._pods[uid] = pod
        self.pods_changed = seen.at
        self._recent = [loss for loss in self._recent[-MAX_RECORDS:] if self._may_change(loss, seen)]
        was_ready = before is not None and before.ready
        for service in pod.services:
            if was_ready and not pod.ready:
                self._add_loss(service, uid, pod, seen)
            losses = [loss for loss in self._recent if loss.service == service]
            for loss in losses:
                is_open = loss.replaced == inf
                ended_without_replacement = loss.replaced == loss.gone
                if loss.uid == uid and is_open:
                    loss.deleted, loss.evicted = pod.terminating, pod.evicted
                elif before is None and loss.owner == pod.owner and (is_open or ended_without_replacement):
                    # The workload has created a pod after all, so the loss lasts until a replacement is Ready.
                    loss.replaced = inf
                    loss.superseded |= loss.revision != pod.revision
            if pod.ready and not was_ready:
                waiting = sorted((loss for loss in losses if loss.replaced == inf), key=lambda loss: loss.uid != uid)
                replaced = waiting[:1] if self._is_starting(service) else waiting
                for loss in replaced:
                    loss.replaced = seen.at

    @staticmethod
    def _may_change(loss: PodLoss, seen: Seen) -> bool:
        ended = max(loss.replaced, loss.gone) if loss.deleted else loss.replaced
        return seen.since <= ended + RECREATION_S

    def _add_loss(self, service: str, uid: str, pod: _PodState, seen: Seen) -> None:
        others = [other for other in self._pods.values() if service in other.services and not other.terminating]
        siblings = [other for other in others if other.owner == pod.owner]
        loss = PodLoss(
            service=service,
            uid=uid,
            pod=pod.name,
            node=pod.node,
            owner=pod.owner,
            revision=pod.revision,
            began=seen,
            last_on_node=not any(other.ready and other.node == pod.node for other in others),
            last_of_revision=not any(other.ready and other.revision == pod.revision for other in siblings),
            superseded=any(other.revision != pod.revision for other in siblings),
        )
        self.losses.append(loss)
        ready = sum(other.ready for other in others)
        self.news.append((seen.at, f"{service} lost Pod {pod.name.partition('/')[2]} on {pod.node}; {ready} Ready"))
        self._recent.append(loss)

    def _is_starting(self, service: str) -> bool:
        return any(
            service in pod.services and pod.expected and not pod.ready and not pod.terminating
            for pod in self._pods.values()
        )
