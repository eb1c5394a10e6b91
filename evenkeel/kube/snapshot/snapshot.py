"""The snapshot: typed objects by kind, a record of what could not be read, and cached indexes.

A snapshot also tracks which kinds the current control (an audit check) has read, so that its verdict is `unknown` if
one of them is incomplete. `_read_mask` has one bit for each such kind. A cache entry is the tuple (result, mask of the
kinds that were read to compute it, arguments).
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from datetime import UTC, datetime
from functools import wraps
from typing import Any, cast

from evenkeel.base.profile import Profile
from evenkeel.base.result.coverage import CoverageGap
from evenkeel.base.result.dependencies import DependencyGraph, Observations
from evenkeel.base.result.model import NEEDS_CLUSTER
from evenkeel.base.result.reasons import Reason, ReasonCode
from evenkeel.kube import unstructured
from evenkeel.kube.decode import Problem
from evenkeel.kube.kinds import by_key, by_model
from evenkeel.kube.objects.base import Object
from evenkeel.kube.snapshot.image_answers import ImageAnswer
from evenkeel.kube.snapshot.unread import could_hold
from evenkeel.kube.snapshot.usage import RecordedUsage

type CacheEntry[V] = tuple[V, int, object]
"""A function's result, the kinds that it read (a bit mask), and its arguments. The arguments are kept alive so that no
other object can reuse their ids.
"""


class Unreadable(Exception):
    """A control needs something that could not be read. Its verdict is `unknown`, with this message."""

    def __init__(self, message: str, code: ReasonCode = ReasonCode.UNREADABLE) -> None:
        super().__init__(message)
        self.reason = Reason(code, message)


class NotApplicable(Exception):
    """The system or object that a control evaluates does not exist. The message says what is missing."""


class NoCluster(Exception):
    """A control needs a live cluster but was given manifests. Its verdict is `not-applicable`."""


def cached_per_snapshot[S, V](build: Callable[[S], V]) -> Callable[[S], V]:
    """Cache a function of one argument that has a `snapshot` attribute, such as a method of a view.

    Every call, cached or not, records the kinds that the result was built from as read. If one of them could not be
    read completely, the verdict of every calling control is therefore `unknown`.
    """

    @wraps(build)
    def cached(subject: Any) -> V:
        snapshot = subject.snapshot
        entry: CacheEntry[V] = snapshot._cache[build].get(subject) or snapshot._compute(build, subject, subject)
        snapshot._read_mask |= entry[1]
        return entry[0]

    return cached


class Snapshot:
    """The objects that controls evaluate, as read at one time.

    `source` is "live", "manifests", "saved" or "dump". `taken` is the cluster's time (UTC) then. `evidence_source`
    fetches, by name, the evidence that API objects don't hold. `recorded_dependencies` is the dependency graph that a
    saved snapshot carries, because the addresses that showed it are redacted. `observations` are the dependencies that
    traffic showed, and `recorded_usage` is CPU usage that no object shows. A changed copy must pass them on.
    `image_answers` are those of the registries, by image, or None if they were not asked.
    `beyond_namespace` has those `unreadable` kinds that rights in one namespace do not cover.
    `chart_defaults` and `pinned_by_chart` are references of workloads: those that a chart rendered without any values,
    and those whose chart allows only one replica.
    """

    def __init__(
        self,
        objects: Mapping[type[Object], Sequence[Object]],
        *,
        source: str,
        taken: datetime | None = None,
        unreadable: Mapping[type[Object], str] | None = None,
        beyond_namespace: frozenset[type[Object]] = frozenset(),
        problems: Sequence[Problem] = (),
        gaps: Sequence[CoverageGap] = (),
        other_objects: Sequence[Object] = (),
        evidence_source: Callable[..., Any] | None = None,
        cluster: Mapping[str, Any] | None = None,
        recorded_dependencies: DependencyGraph | None = None,
        observations: Observations | None = None,
        recorded_usage: RecordedUsage | None = None,
        image_answers: Mapping[str, ImageAnswer] | None = None,
        chart_defaults: frozenset[str] = frozenset(),
        pinned_by_chart: frozenset[str] = frozenset(),
    ) -> None:
        self.source = source
        self.live = source != "manifests"  # true for a saved snapshot too: it shows a cluster's actual state
        self.taken = taken or datetime.now(UTC)
        self.objects = objects
        self.unreadable = dict(unreadable or {})
        self.beyond_namespace = beyond_namespace
        self.problems = list(problems)
        self.gaps = list(gaps)  # what could not be rendered
        self.other_objects = list(other_objects)  # of unregistered kinds, with metadata only
        self.cluster = dict(cluster or {})
        self.recorded_dependencies = recorded_dependencies
        self.observations = observations
        self.recorded_usage = recorded_usage or RecordedUsage()
        self.image_answers = image_answers
        self.chart_defaults = chart_defaults
        self.pinned_by_chart = pinned_by_chart
        self.namespace = str(self.cluster.get("namespace") or "")  # the only one that was read; empty: all
        self.dumped_namespaces = frozenset(self.cluster.get("dumped_namespaces") or ())  # of a dump; empty: all
        self._kind_bits: dict[type[Object], int] = {}  # a set of kinds per cache entry would cost too much
        self._read_mask = 0
        self._evidence_source = evidence_source
        self._evidence_cache: dict[str, Any] = {}
        self._cache: dict[object, dict[object, CacheEntry[Any]]] = defaultdict(dict)  # by function, then subject

    def list_objects[T: Object](self, model: type[T]) -> Sequence[T]:
        """Return all objects of a kind.

        Raises:
            Unreadable: The kind could not be listed.
        """
        self._read_mask |= self._kind_bits.setdefault(model, 1 << len(self._kind_bits))
        if model in self.unreadable:
            code = ReasonCode.NEEDS_CLUSTER if model in self.beyond_namespace else ReasonCode.UNREADABLE
            raise Unreadable(f"{by_model(model).plural} could not be read: {self.unreadable[model]}", code)
        return cast("Sequence[T]", self.objects.get(model, ()))

    def of_kind(self, kind: str) -> Sequence[Object]:
        """Return all objects of a kind, such as "Service" or "Ingress.networking.k8s.io".

        Their fields are those of the API in snake case, as in `service.spec.cluster_ip`, as far as Evenkeel reads them.

        Raises:
            Unreadable: Evenkeel does not read that kind, or it could not be listed.
        """
        if (found := by_key(kind)) is None:
            raise Unreadable(f"{kind} is no kind that Evenkeel reads; write KIND.GROUP, such as Deployment.apps")
        return self.list_objects(found.model)

    @property
    def unread_namespaces(self) -> Reason | None:
        """Why some namespaces are unknown, or None if all were read."""
        if self.namespace:
            return Reason(ReasonCode.NEEDS_CLUSTER, NEEDS_CLUSTER)
        return Reason(ReasonCode.UNREADABLE, "the dump has only some namespaces") if self.dumped_namespaces else None

    def has_namespace(self, namespace: str) -> bool:
        """Return whether the objects of a namespace were read. Cluster-scoped objects ("") always are."""
        if self.namespace:
            return namespace in ("", self.namespace)
        return not self.dumped_namespaces or not namespace or namespace in self.dumped_namespaces

    def require_cluster(self) -> None:
        """Raise `Unreadable` unless all namespaces were read. Call it before relying on what other namespaces hold."""
        if reason := self.unread_namespaces:
            raise Unreadable(reason.text, reason.code)

    def with_objects(self, objects: Mapping[type[Object], Sequence[Object]], *, evidence: bool = False) -> Snapshot:
        """Return a copy that has these objects instead, without cached results, and by default without `evidence`."""
        return Snapshot(
            objects,
            source=self.source,
            taken=self.taken,
            unreadable=self.unreadable,
            beyond_namespace=self.beyond_namespace,
            problems=self.problems,
            gaps=self.gaps,
            other_objects=self.other_objects,
            evidence_source=self._evidence_source if evidence else None,
            cluster=self.cluster,
            image_answers=self.image_answers,
            recorded_dependencies=self.recorded_dependencies,
            observations=self.observations,
            recorded_usage=self.recorded_usage,
            chart_defaults=self.chart_defaults,
            pinned_by_chart=self.pinned_by_chart,
        )

    def with_observations(self, observations: Observations) -> Snapshot:
        """Return a copy whose dependency graph includes these observed dependencies."""
        observed = self.with_objects(self.objects, evidence=True)
        observed.observations = observations
        return observed

    def with_usage(self, usage: RecordedUsage) -> Snapshot:
        """Return a copy with this recorded usage instead."""
        recorded = self.with_objects(self.objects, evidence=True)
        recorded.recorded_usage = usage
        return recorded

    def restrict_to_namespace(self, namespace: str) -> Snapshot:
        """Return what reading only this namespace, and the cluster-scoped kinds, would have given."""
        namespaces = ("", namespace)
        return Snapshot(
            {model: [obj for obj in objects if obj.namespace in namespaces] for model, objects in self.objects.items()},
            source=self.source,
            taken=self.taken,
            unreadable=self.unreadable,
            beyond_namespace=self.beyond_namespace,
            problems=[problem for problem in self.problems if problem.namespace in namespaces],
            gaps=self.gaps,
            cluster=self.cluster | {"namespace": namespace},
            image_answers=self.image_answers,
            recorded_dependencies=self.recorded_dependencies,
            observations=self.observations,
            recorded_usage=self.recorded_usage,
        )

    def get_object[T: Object](self, model: type[T], namespace: str, name: str) -> T | None:
        """Return the named object, or None. Use the namespace "" for a cluster-scoped kind.

        Raises:
            Unreadable: The kind could not be listed, or the namespace was not read.
        """
        if not self.has_namespace(namespace):
            self.require_cluster()
        by_name: Mapping[tuple[str, str], T] = self.derive(_by_name, model)
        return by_name.get((namespace, name))

    def list_in_namespace[T: Object](self, model: type[T], namespace: str) -> Sequence[T]:
        """Return the objects of a kind in one namespace.

        Raises:
            Unreadable: The kind could not be listed, or the namespace was not read.
        """
        # `self.namespace` is set if only that namespace was read. For one that was not read, the call below raises.
        if namespace != self.namespace and (self.namespace or not self.has_namespace(namespace)):
            self.require_cluster()
        return cast("Sequence[T]", self.derive(_by_namespace, model).get(namespace, ()))

    def derive[V](self, build: Callable[..., V], subject: object = None) -> V:
        """Return `build(self)` or `build(self, subject)`, computed once and cached.

        Every call, cached or not, adds the kinds that `build` read to `kinds_read`.
        """
        entry: CacheEntry[V]
        if subject is None:
            entry = self._cache[build].get(None) or self._compute(build, None, self)
        else:
            entry = self._cache[build].get(id(subject)) or self._compute(build, id(subject), self, subject)
        self._read_mask |= entry[1]
        return entry[0]

    def _compute[V](self, build: Callable[..., V], key: object, *arguments: object) -> CacheEntry[V]:
        """Call `build`, and cache its result under `key` with the kinds that this call alone has read."""
        outer_reads = self._read_mask
        self._read_mask = 0
        try:
            entry = self._cache[build][key] = build(*arguments), self._read_mask, arguments
            return entry
        finally:
            self._read_mask |= outer_reads

    @property
    def kinds_read(self) -> frozenset[type[Object]]:
        """The kinds that were read since `reset_kinds_read`, directly or through a cached result."""
        return frozenset(model for model, bit in self._kind_bits.items() if self._read_mask & bit)

    def reset_kinds_read(self) -> None:
        """Clear `kinds_read`. Call this before each control."""
        self._read_mask = 0

    def age_s(self, timestamp: object) -> float | None:
        """Return the seconds from a Kubernetes timestamp to `taken`, or None if it is absent or invalid."""
        since = unstructured.parse_time(timestamp)
        return None if since is None else (self.taken - since).total_seconds()

    def evidence(self, name: str, *arguments: object) -> Any:
        """Return evidence that no API object holds, such as "etcd". It is fetched on first use and cached.

        `arguments` tell a live snapshot where to fetch it. Only those of the first call are used.

        Raises:
            NoCluster: The snapshot has no source of evidence, as for manifests.
            Unreadable: The evidence could not be collected, or only one namespace was read.
        """
        self.require_cluster()
        if name not in self._evidence_cache:
            if self._evidence_source is None:
                raise NoCluster("needs a live cluster")
            try:
                self._evidence_cache[name] = self._evidence_source(name, *arguments)
            except Unreadable as error:
                self._evidence_cache[name] = error
        result = self._evidence_cache[name]
        if isinstance(result, Unreadable):
            raise result
        return result

    def decode_problems(self) -> list[Problem]:
        """Return the problems with objects of the kinds in `kinds_read` that could not be decoded."""
        names = {by_model(model).name for model in self.kinds_read}
        return [problem for problem in self.problems if problem.kind and could_hold(problem, names)]

    def __len__(self) -> int:
        return sum(len(objects) for objects in self.objects.values())


class View:
    """The base class of the fixtures through which controls read a snapshot, limited to the policy's scope."""

    def __init__(self, snapshot: Snapshot, profile: Profile) -> None:
        self.snapshot = snapshot
        self.profile = profile

    def list_objects[T: Object](self, model: type[T]) -> Sequence[T]:
        """Return the objects of a kind that are in the policy's scope. `snapshot.list_objects` returns all of them."""
        objects = self.snapshot.list_objects(model)  # also on a cache hit, to record the kind as read
        scope = self.profile.scope
        in_scope = self.snapshot.derive(_scope_cache, scope)
        if model not in in_scope:
            includes = scope.includes
            in_scope[model] = [obj for obj in objects if includes(obj.metadata.namespace)]
        return in_scope[model]


def _scope_cache(snapshot: Snapshot, scope: object) -> dict[type[Object], Sequence[Any]]:
    """Return the cache of objects by kind that all views of one scope share."""
    return {}


def _by_name[T: Object](snapshot: Snapshot, model: type[T]) -> dict[tuple[str, str], T]:
    return {obj.key: obj for obj in snapshot.list_objects(model)}


def _by_namespace(snapshot: Snapshot, model: type[Object]) -> dict[str, list[Object]]:
    return by_namespace(snapshot.list_objects(model))


def by_namespace[T: Object](objects: Iterable[T]) -> dict[str, list[T]]:
    """Group objects by their namespace."""
    groups: dict[str, list[T]] = defaultdict(list)
    for obj in objects:
        groups[obj.namespace].append(obj)
    return dict(groups)
