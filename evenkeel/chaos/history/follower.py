"""Keeps a `ClusterHistory` up to date with one watch for the nodes, and one for the pods of each namespace."""

from __future__ import annotations

import threading
from collections import deque
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from functools import partial
from math import inf
from typing import NamedTuple

import msgspec

from evenkeel.base.timing import clock
from evenkeel.chaos.history.cluster_history import MAX_RECORDS, SETTLE_S, ClusterHistory, Seen
from evenkeel.kube.objects.base import Object, ObjectList
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest, RestError, resource_path

NODES_PATH = "/api/v1/nodes"
WATCH_S = 30  # a watch whose connection has died silently is noticed after this long
LIST_TIMEOUT_S = 30.0
RETRY_S = 1.0
POLL_S = 2.0  # between two lists, for an account that may not watch
POLL_PAUSES = 5  # in a large cluster, the pause is this many times as long as a list takes
SLOW_LIST_S = 5.0  # the client retries while an API server restarts, so that shows only as a slow request
MAX_SETTLING_S = 300.0  # how long the end of a change is awaited
FORBIDDEN = 403


class ReadGap(NamedTuple):
    """A period in which a part of the cluster could not be read."""

    start: float
    length: float
    reason: str


class _Event(msgspec.Struct):
    type: str
    object: msgspec.Raw


class _Version(msgspec.Struct, rename="camel"):
    resource_version: str = ""


class _Versioned(msgspec.Struct):
    metadata: _Version


@dataclass
class _Collection[T: Object]:
    name: str
    path: str
    kind: type[T]
    replace: Callable[[list[T], Seen], None]
    update: Callable[[T, Seen], None]
    remove: Callable[[T, Seen], None]
    version: str = ""  # empty: it must be listed
    known_at: float = field(default_factory=clock.now)  # when the history was last known to be current
    listing_since: float = inf
    fastest_list_s: float = inf
    failure: str = ""

    @property
    def problem(self) -> str:
        return self.failure or ("slow response" if clock.now() - self.listing_since > SLOW_LIST_S else "")


class Follower:
    """Follows the cluster from threads. After an error it lists again, and records the time between as a gap.

    The client renews expired credentials by itself. Hold `lock` to read `history` before `stop`.
    """

    def __init__(self, rest: Rest, history: ClusterHistory, *, nodes: bool) -> None:
        self.history = history
        self.lock = threading.Lock()
        self._rest = rest
        self._stopped = threading.Event()
        self._gaps: deque[ReadGap] = deque(maxlen=MAX_RECORDS)
        all_nodes = _Collection(
            "nodes",
            NODES_PATH,
            Node,
            history.set_nodes,
            history.update_node,
            lambda node, seen: history.remove_node(node.name, seen),
        )
        self._nodes = [all_nodes] if nodes else []
        self._pods = [
            _Collection(
                f"the pods of {namespace}",
                resource_path("pods", namespace),
                Pod,
                partial(history.set_pods, namespace),
                history.update_pod,
                lambda pod, seen: history.remove_pod(pod.metadata.uid, seen),
            )
            for namespace in history.namespaces
        ]

    def start(self) -> None:
        """Read the current state, and follow it from then on. Raises `RestError` if it can't be read."""
        for nodes in self._nodes:
            self._start(nodes)
        for pods in self._pods:
            self._start(pods)

    @property
    def is_current(self) -> bool:
        return not any(nodes.problem for nodes in self._nodes) and not any(pods.problem for pods in self._pods)

    def is_settled(self, since: float, ignoring: Iterable[str] = ()) -> bool:
        """Return whether no pod is starting or terminating, and none has changed for `SETTLE_S` seconds after `since`.

        The pods of the Services or workloads in `ignoring` may be stuck.
        """
        with self.lock:
            is_quiet = clock.now() > max(since, self.history.pods_changed) + SETTLE_S
            return is_quiet and self.is_current and set(self.history.unsettled()) <= set(ignoring)

    def stop(self) -> list[ReadGap]:
        """Stop changing the history, and return the periods in which a part of the cluster could not be read."""
        with self.lock:
            self._stopped.set()
            for nodes in self._nodes:
                self._close_gap(nodes)
            for pods in self._pods:
                self._close_gap(pods)
            return list(self._gaps)

    def _start[T: Object](self, collection: _Collection[T]) -> None:
        self._list(collection)
        threading.Thread(target=self._follow, args=(collection,), daemon=True).start()

    def _follow[T: Object](self, collection: _Collection[T]) -> None:
        may_watch = True
        while not self._stopped.is_set():
            watching = may_watch and bool(collection.version)
            try:
                if watching:
                    self._watch(collection)
                else:
                    self._list(collection)
                clock.wait(self._stopped, 0.05 if may_watch else max(POLL_S, POLL_PAUSES * collection.fastest_list_s))
            except Exception as error:  # a thread that died would look like a cluster in which nothing happens
                status = error.status if isinstance(error, RestError) else 0
                if watching and status == FORBIDDEN:
                    may_watch = False
                    continue
                # The error's own text may quote a response or the output of a credential plugin.
                collection.failure = f"status {status}" if status else "no usable response"
                collection.version = ""
                may_watch = True  # try watching again, as an earlier 403 may have come from a starting API server
                clock.wait(self._stopped, RETRY_S)

    def _list[T: Object](self, collection: _Collection[T]) -> None:
        requested = collection.listing_since = clock.now()
        kind = ObjectList[collection.kind]  # type: ignore[name-defined]
        listed = self._rest.get(collection.path, kind, timeout_s=LIST_TIMEOUT_S)
        with self.lock:
            if not self._stopped.is_set():
                collection.replace(listed.items, Seen(collection.known_at, clock.now()))
                self._close_gap(collection)
                collection.version = listed.metadata.resource_version
                # The list is at least as recent as the request. If the request was slow, the client has probably
                # retried it, so the list counts as no older than `SLOW_LIST_S`.
                collection.known_at = max(requested, clock.now() - SLOW_LIST_S)
                collection.fastest_list_s = min(collection.fastest_list_s, clock.now() - requested)

    def _watch[T: Object](self, collection: _Collection[T]) -> None:
        query: dict[str, str | int] = {
            "watch": "1",
            "resourceVersion": collection.version,
            "allowWatchBookmarks": "true",
            "timeoutSeconds": WATCH_S,
        }
        for event in self._rest.watch(collection.path, _Event, query, timeout_s=WATCH_S + 5):
            now = clock.now()
            with self.lock:
                if event.type == "ERROR" or self._stopped.is_set():  # the server no longer has that version
                    collection.version = ""
                    return
                if event.type != "BOOKMARK":
                    changed = msgspec.json.decode(event.object, type=collection.kind)
                    record = collection.remove if event.type == "DELETED" else collection.update
                    record(changed, Seen(now, now))
                collection.version = msgspec.json.decode(event.object, type=_Versioned).metadata.resource_version
                collection.known_at = now
        collection.known_at = clock.now()

    def _close_gap[T: Object](self, collection: _Collection[T]) -> None:
        if problem := collection.problem:
            reason = f"{collection.name} could not be read ({problem})"
            self._gaps.append(ReadGap(collection.known_at, clock.now() - collection.known_at, reason))
        collection.failure, collection.listing_since = "", inf
