"""Reads the cluster's state through the API several times a second, to see who detects a fault and who acts.

Large lists are read less often: lists of nodes and of static pods are a hundred times as large as those of Leases, and
reading them takes CPU time from the recovery that is measured.

Each kind of object is read by its own thread, so that one hanging request does not delay the others. `sight` says when
each kind was read: a step that is missing while nothing could be read may still have happened.
"""

from __future__ import annotations

import logging
import threading
import time
from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any

import msgspec

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.observing.leases import Election, Elections
from evenkeel.chaos.observing.sight import NEVER, Sight
from evenkeel.clusters.cluster import ClusterError
from evenkeel.kube.cached import CachedList
from evenkeel.kube.objects.access import EndpointSlice
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import LabelSelector, Pod
from evenkeel.kube.rest import ANSWER_S, resource
from evenkeel.snapshot.views.indexes import SERVICE_NAME

logger = logging.getLogger("evenkeel.observer")

LEASES, NODES, ENDPOINTS, PODS, STATIC_PODS = "leases", "nodes", "endpoints", "pods", "static-pods"
"""What is always looked at. The names are those of `Observer.sight`; a fault's own looks have their `Watched.name`."""


class Change(msgspec.Struct, frozen=True, kw_only=True):
    """Something became something else."""

    at: float  # of the look that first showed it, a reading of the monotonic clock
    subject: str  # "node/master-1", "lease/kube-scheduler", "endpoints/web", "pods/web", "static/POD"
    old: Any
    new: Any


class AppPod(msgspec.Struct, frozen=True):
    """A pod of the application at one look."""

    uid: str
    name: str
    node: str
    ready: bool
    restarts: int = 0


class StaticPod(msgspec.Struct, frozen=True):
    """A control-plane pod at one look."""

    restarts: int
    ready: bool


Look = Callable[[], Mapping[str, Any]]


class Watched(msgspec.Struct, frozen=True):
    """Something that one fault wants looked at beside the rest. `look` returns subjects and their states; it raises
    `RestError` when it could not see them."""

    name: str
    look: Look
    every_s: float = 0.25


class Observer:
    """Looks from `start` to `stop`; what it has seen may be asked at any time."""

    def __init__(self, context: ExperimentContext) -> None:
        self._scene = context
        self._elections = Elections(context.rest)
        self._stop = threading.Event()
        self._stopped = NEVER
        self._threads: list[threading.Thread] = []
        self._changes: list[Change] = []
        self._sights: dict[str, Sight] = {}
        self.elections: list[Election] = []

    @property
    def changes(self) -> list[Change]:
        """In order of time."""
        return sorted(self._changes, key=lambda change: change.at)

    @property
    def kinds(self) -> list[str]:
        """The kinds of objects that are looked at."""
        return list(self._sights)

    @property
    def until(self) -> float:
        """When the looking ended; now, while it goes on."""
        return min(time.monotonic(), self._stopped)

    def sight(self, what: str) -> Sight:
        """The looks at one of `kinds` so far; of anything else there are none."""
        return self._sights.get(what, Sight(what=what))

    def start(self, selector: LabelSelector | None, also: Sequence[Watched] = ()) -> None:
        """`selector`: of the application's pods."""
        for one in (*self._usual(selector), *also):
            self._sights[one.name] = Sight(what=one.name, seen=[], failed=[])
            thread = threading.Thread(target=self._watch, args=[one], name=f"observer-{one.name}", daemon=True)
            self._threads.append(thread)
            thread.start()

    def stop(self) -> None:
        self._stopped = self.until
        self._stop.set()
        for thread in self._threads:
            thread.join(ANSWER_S * 3)

    def _watch(self, watched: Watched) -> None:
        sight = self._sights[watched.name]
        known: dict[str, Any] = {}
        while not self._stop.is_set():
            began = time.monotonic()
            try:
                seen = dict(watched.look())
            except ClusterError as error:  # expected while the cluster is what is broken
                sight.failed.append((time.monotonic(), str(error)))
            except Exception as error:  # an answer nobody foresaw must not end the looking
                logger.warning("reading %s failed", watched.name, exc_info=True)
                sight.failed.append((time.monotonic(), f"{type(error).__name__}: {error}"))
            else:
                now = time.monotonic()
                self._changes += [
                    Change(at=now, subject=subject, old=known.get(subject), new=seen.get(subject))
                    for subject in {**known, **seen}
                    if known and known.get(subject) != seen.get(subject)
                ]
                known = seen
                sight.seen.append(now)
            self._stop.wait(max(0.0, watched.every_s - (time.monotonic() - began)))

    def _usual(self, selector: LabelSelector | None) -> list[Watched]:
        """What is always looked at."""
        context, rest = self._scene, self._scene.rest
        nodes = CachedList(rest, "/api/v1/nodes", Node)
        slices = CachedList(rest, resource("discovery.k8s.io/v1/endpointslices", context.app_namespace), EndpointSlice)
        static = CachedList(rest, resource("pods", "kube-system"), Pod, {"labelSelector": "tier=control-plane"})
        watched = [
            Watched(LEASES, self._leases, 0.2),
            Watched(NODES, lambda: {f"node/{n.name}": "Ready" if n.ready else "not Ready" for n in nodes.read()}, 0.5),
            Watched(ENDPOINTS, lambda: _endpoints(slices.read()), 0.2),
            Watched(PODS, lambda: {f"pods/{context.app_name}": glimpse(context.app_pods(selector))}),
            Watched(
                STATIC_PODS, lambda: {f"static/{p.name}": StaticPod(p.restarts, p.ready) for p in static.read()}, 1.0
            ),
        ]
        return [one for one in watched if not context.cluster.confined_to or one.name in (ENDPOINTS, PODS)]

    def _leases(self) -> Mapping[str, Any]:
        elections = self._elections.look()
        self.elections += elections
        return {f"lease/{e.name}": (e.holder, e.transitions) for e in elections if not e.between}


def _endpoints(slices: Iterable[EndpointSlice]) -> Mapping[str, Any]:
    ready: dict[str, set[str]] = defaultdict(set)
    for one in slices:
        ready[f"endpoints/{one.labels.get(SERVICE_NAME, one.name)}"] |= one.ready
    return {service: frozenset(names) for service, names in ready.items()}


def glimpse(pods: Iterable[Pod]) -> frozenset[AppPod]:
    """Pods as they are compared from look to look."""
    return frozenset(AppPod(p.metadata.uid, p.name, p.spec.node_name, p.ready, p.restarts) for p in pods)


def pods_of(context: ExperimentContext, namespace: str, selector: str) -> Watched:
    """The pods that a label selector finds; the subject is `pods/SELECTOR`."""
    pods = CachedList(context.rest, resource("pods", namespace), Pod, {"labelSelector": selector})
    return Watched(looks_at(selector), lambda: {f"pods/{selector}": glimpse(pods.read())})


def looks_at(selector: str) -> str:
    """The name of what `pods_of` makes."""
    return f"pods-{selector}"
