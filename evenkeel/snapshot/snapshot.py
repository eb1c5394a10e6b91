"""The snapshot: lists of projected objects, what could not be read, and indexes built once."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from datetime import UTC, datetime
from functools import wraps
from typing import Any, TypeVar, cast

from evenkeel.kube import loose
from evenkeel.kube.decode import Problem
from evenkeel.kube.kinds import by_model
from evenkeel.kube.objects.base import Object
from evenkeel.profile import Profile
from evenkeel.result.model import NEEDS_CLUSTER

T = TypeVar("T", bound=Object)
S = TypeVar("S")
V = TypeVar("V")
Kept = tuple[V, int, object]
"""What a function returned, the kinds that it read (as bits), and its arguments. The arguments are kept so
that no other object can get their ids."""


class Unreadable(Exception):  # reads as what it says
    """The control needs something that could not be read; its verdict is `unknown` with this text."""


class NotApplicable(Exception):  # reads as what it says
    """The control's system or object isn't there; the text says what is missing."""


class NoCluster(Exception):  # reads as what it says
    """The control needs a live cluster and was given manifests; its verdict is `not-applicable`."""


def remembered(build: Callable[[S], V]) -> Callable[[S], V]:
    """A function of something with a `snapshot`, worked out once for each. Whoever calls it counts as a reader of every
    kind that it was made from, the first time and later: one that could not be read makes all of their verdicts
    unknown.
    """

    @wraps(build)
    def recall(subject: Any) -> V:
        snapshot = subject.snapshot
        found: Kept[V] = snapshot._kept[build].get(subject) or snapshot._keep(build, subject, subject)
        snapshot._reads |= found[1]
        return found[0]

    return recall


class Snapshot:
    """One read of everything the controls look at.

    `source` is "live", "manifests" or "saved"; a saved one keeps whatever its cluster showed when it was taken.
    `taken` is the cluster's clock (UTC) at the moment of reading. `ask` fetches evidence beyond objects by name.
    """

    def __init__(
        self,
        objects: Mapping[type[Object], Sequence[Object]],
        *,
        source: str,
        taken: datetime | None = None,
        unreadable: Mapping[type[Object], str] | None = None,
        problems: Sequence[Problem] = (),
        others: Sequence[Object] = (),
        ask: Callable[..., Any] | None = None,
        cluster: Mapping[str, Any] | None = None,
    ) -> None:
        self.source = source
        self.live = source != "manifests"  # it shows a cluster, now or when it was saved; manifests only intentions
        self.taken = taken or datetime.now(UTC)
        self.objects = objects
        self.unreadable = dict(unreadable or {})
        self.problems = list(problems)
        self.others = list(others)  # objects of kinds no control reads: only their kind and name are known
        self.cluster = dict(cluster or {})
        self.namespace = str(self.cluster.get("namespace") or "")  # the only one that was read; empty: all
        self._bits: dict[type[Object], int] = {}  # one for each kind: a set for each kept value costs too much
        self._reads = 0
        self._ask = ask
        self._answers: dict[str, Any] = {}
        self._kept: dict[object, dict[object, Kept[Any]]] = defaultdict(dict)  # by function, and by its subject

    def of(self, model: type[T]) -> Sequence[T]:
        """All objects of a kind. Raises `Unreadable` when the cluster would not show them."""
        self._reads |= self._bits.setdefault(model, 1 << len(self._bits))
        if model in self.unreadable:
            raise Unreadable(f"{by_model(model).plural} could not be read: {self.unreadable[model]}")
        return cast("Sequence[T]", self.objects.get(model, ()))

    def require_cluster(self) -> None:
        """Raise `Unreadable` if only one namespace was read. Call it before relying on what other namespaces hold."""
        if self.namespace:
            raise Unreadable(NEEDS_CLUSTER)

    def confined(self, namespace: str) -> Snapshot:
        """Return what reading only this namespace, and the cluster-scoped kinds, would have given."""
        kept = ("", namespace)
        return Snapshot(
            {model: [each for each in objects if each.namespace in kept] for model, objects in self.objects.items()},
            source=self.source,
            taken=self.taken,
            unreadable=self.unreadable,
            problems=[problem for problem in self.problems if problem.namespace in kept],
            cluster=self.cluster | {"namespace": namespace},
        )

    def named(self, model: type[T], namespace: str, name: str) -> T | None:
        """The object of this name, if there is one; a cluster-scoped kind has the namespace "". Raises like `of`."""
        if self.namespace and namespace not in ("", self.namespace):
            self.require_cluster()
        by_name: Mapping[tuple[str, str], T] = self.derive(_by_name, model)
        return by_name.get((namespace, name))

    def within(self, model: type[T], namespace: str) -> Sequence[T]:
        """The objects of a kind in one namespace. Raises like `of`."""
        if namespace != self.namespace:
            self.require_cluster()
        return cast("Sequence[T]", self.derive(_by_namespace, model).get(namespace, ()))

    def derive(self, build: Callable[..., V], about: object = None) -> V:
        """`build(self)`, or `build(self, about)`, built once. Remembers which kinds it read, so that whoever uses it
        counts as their reader.
        """
        found: Kept[V]
        if about is None:
            found = self._kept[build].get(None) or self._keep(build, None, self)
        else:
            found = self._kept[build].get(id(about)) or self._keep(build, id(about), self, about)
        self._reads |= found[1]
        return found[0]

    def _keep(self, build: Callable[..., V], key: object, *arguments: object) -> Kept[V]:
        outer, self._reads = self._reads, 0
        try:
            found = self._kept[build][key] = build(*arguments), self._reads, arguments
            return found
        finally:
            self._reads |= outer

    @property
    def reads(self) -> frozenset[type[Object]]:
        """The kinds that were read since `forget_reads`, directly or through something made from them."""
        return frozenset(model for model, bit in self._bits.items() if self._reads & bit)

    def forget_reads(self) -> None:
        """Call it before each control."""
        self._reads = 0

    def age_s(self, moment: object) -> float | None:
        """Seconds since a Kubernetes time, by the cluster's clock; None for none, or for nonsense."""
        since = loose.moment(moment)
        return None if since is None else (self.taken - since).total_seconds()

    def ask(self, evidence: str, *arguments: object) -> Any:
        """Evidence that no object holds, such as "etcd". Asked for once, and only when a control wants it.
        `arguments` tell a live snapshot where to fetch it; those of the first call count.

        Raises `NoCluster` on manifests, `Unreadable` with the reason when the cluster would not say.
        """
        self.require_cluster()
        if evidence not in self._answers:
            if self._ask is None:
                raise NoCluster("needs a live cluster")
            try:
                self._answers[evidence] = self._ask(evidence, *arguments)
            except Unreadable as error:
                self._answers[evidence] = error
        answer = self._answers[evidence]
        if isinstance(answer, Unreadable):
            raise answer
        return answer

    def unread(self) -> list[Problem]:
        """Objects of the kinds in `reads` that were there and could not be decoded."""
        names = {by_model(model).name for model in self.reads}
        return [p for p in self.problems if p.kind in names]

    def __len__(self) -> int:
        return sum(len(found) for found in self.objects.values())


class View:
    """A snapshot's objects in the profile's scope. Whatever else a control can ask for by name is a view, too."""

    def __init__(self, snapshot: Snapshot, profile: Profile) -> None:
        self.snapshot = snapshot
        self.profile = profile

    def of(self, model: type[T]) -> Sequence[T]:
        """The objects of a kind in scope. `snapshot.of` has all."""
        every, scope = self.snapshot.of(model), self.profile.scope  # whoever asks again counts as a reader, too
        inside = self.snapshot.derive(_inside, scope)
        if model not in inside:
            includes = scope.includes
            inside[model] = [each for each in every if includes(each.metadata.namespace)]
        return inside[model]


def _inside(snapshot: Snapshot, scope: object) -> dict[type[Object], Sequence[Any]]:
    """What the views of one scope have found so far, by kind."""
    return {}


def _by_name(snapshot: Snapshot, model: type[T]) -> dict[tuple[str, str], T]:
    return {each.key: each for each in snapshot.of(model)}


def _by_namespace(snapshot: Snapshot, model: type[Object]) -> dict[str, list[Object]]:
    return by_namespace(snapshot.of(model))


def by_namespace(objects: Iterable[T]) -> dict[str, list[T]]:
    found: dict[str, list[T]] = defaultdict(list)
    for each in objects:
        found[each.namespace].append(each)
    return dict(found)
