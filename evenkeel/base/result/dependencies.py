"""The dependency graph, as `evenkeel.model.dependencies` builds it and a saved snapshot stores it."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from evenkeel.base.result.matrix import Strength

Labels = tuple[tuple[str, str], ...]
OTHER_PORT = -1
"""Stands for a port that only free text has, and that a saved snapshot must therefore not quote."""


@dataclass(frozen=True, slots=True)
class Call:
    """What an address in the field `setting` shows about a connection, without any of its text.

    `port` is 0 if the address does not show it. The call is `certain` if the port is written in a setting that is
    meant for this container. `cluster_name` means that only cluster DNS resolves the host, `multiplexed` that the
    scheme is that of gRPC or HTTP/2, and `lookup_only` that the name is only resolved. A `shared` address is in a
    ConfigMap that other workloads get too, so it may be meant for them.
    """

    setting: str = field(default="", compare=False)
    port: int = 0
    certain: bool = False
    cluster_name: bool = False
    multiplexed: bool = False
    lookup_only: bool = False
    shared: bool = False


@dataclass(frozen=True, slots=True)
class OutsideCall:
    """An address outside the cluster in the field `setting` of the workload `source`, without any of its text.

    `port` is 0 if the address does not show it. An address that `may_be_link` may only be shown to users, and a
    `shared` one may be meant for other users of its ConfigMap. For an IP address, `within` has those ranges in the
    namespace's egress rules that hold it.
    """

    source: str
    setting: str = field(compare=False)
    port: int
    by_name: bool
    may_be_link: bool
    shared: bool = False
    within: tuple[str, ...] | None = None


@dataclass(frozen=True, slots=True)
class Edge:
    """A dependency of `source` on `target`. Both are object references, such as `Deployment shop/web`.

    The source is a workload, a Service, or a Pod without a built-in workload. The target is a Service or a workload,
    or `host:port` outside the cluster.
    `evidence` names the object and field that show the dependency, and never quotes free text. If `external_only` is
    set, only requests from outside the cluster need the target, so in-cluster callers of the source don't inherit it.
    With `target_labels`, only the target's pods that have these labels are used. An edge `at_start` is soft, but a new
    pod of the source starts only while the target is up. An edge that `may_be_unused` is soft only because nothing
    shows that running pods call the address. `calls` has the distinct addresses by which the source names the target.
    """

    source: str
    target: str
    strength: Strength
    evidence: str
    external_only: bool = False
    target_labels: Labels = ()
    at_start: bool = False
    may_be_unused: bool = False
    calls: tuple[Call, ...] = ()

    @property
    def external_address(self) -> str:
        """The target if it is an address outside the cluster, which has no kind; otherwise an empty string."""
        return "" if " " in self.target else self.target


@dataclass(frozen=True)
class Observations:
    """The dependencies that traffic showed, one edge for each pair of ends, and a sentence for each gap."""

    edges: list[Edge]
    gaps: list[str]
    unobserved: tuple[str, ...] = ()
    """The workloads whose connections were looked for in vain, and whose calls no other source has shown."""


@dataclass(frozen=True)
class DependencyGraph:
    """The dependencies in all namespaces. No two edges differ only in their strength and evidence.

    `entry_points` holds the references of the Services that clients outside the cluster reach. `gaps` has a sentence
    for each reason why edges may be missing. `unresolved` has the hard dependencies whose pods were not found: their
    target describes what is needed, and their evidence says what is missing. `outside_calls` is filled only for
    namespaces that restrict egress.
    """

    edges: Sequence[Edge]
    entry_points: frozenset[str]
    gaps: Sequence[str]
    unresolved: Sequence[Edge] = ()
    outside_calls: Sequence[OutsideCall] = ()
