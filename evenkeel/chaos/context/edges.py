"""The edges that `--edge` names: a caller, and a Service or an address outside the cluster that it depends on."""

from __future__ import annotations

import re
from collections.abc import Iterable

import msgspec

from evenkeel.base.result.dependency_outcomes import Impairment
from evenkeel.chaos.context import application
from evenkeel.chaos.context.application import Application
from evenkeel.kube.clusters.nodes.pod_filter import Destination

EDGE_FORMAT = "CALLER=DEPENDENCY, where CALLER is as for --app, and DEPENDENCY is [NAMESPACE/]SERVICE or HOST:PORT"
_SERVICE = re.compile(r"(?:[Ss]ervice[ /](?=.+/))?(?:([a-z0-9-]+)/)?([a-z0-9-]+)")
_ADDRESS = re.compile(r"(?:([a-z0-9][a-z0-9.-]*)|\[([0-9a-f:]+)\]):([0-9]{1,5})")
MAX_PORT = 65_535


class ServiceName(msgspec.Struct, frozen=True, tag=True):
    namespace: str
    name: str

    def __str__(self) -> str:
        return f"Service {self.namespace}/{self.name}"


class Address(msgspec.Struct, frozen=True, order=True, tag=True):
    host: str
    port: int

    def __str__(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"


class NamedEdge(msgspec.Struct, frozen=True):
    caller: Application
    dependency: ServiceName | Address
    observed_with: tuple[Address, ...] = ()
    """Further addresses to disrupt, if `dependency` is an IP address that was seen in traffic and has no known name."""


class CallerPod(msgspec.Struct, frozen=True):
    name: str
    uid: str
    node: str
    restarts: int


class ResolvedEdge(msgspec.Struct, frozen=True):
    """An edge, with the caller's pods and the dependency's addresses as they were before the fault."""

    caller: Application
    dependency: ServiceName | Address
    impairment: Impairment
    pods: tuple[CallerPod, ...]
    destinations: tuple[Destination, ...]
    workload_digest: str
    observed_with: tuple[Address, ...] = ()  # as in `NamedEdge`

    def __str__(self) -> str:
        return f"{self.caller} -> {self.dependency}"


class EdgeObservation(msgspec.Struct, kw_only=True):
    """What the filters and the sockets of an edge showed, and what happened to the caller's pods."""

    hit_packets: int
    surviving_connections: int = 0  # the connections that were established both before and after the reset
    earlier_sockets: frozenset[tuple[str, int]] = frozenset()  # pod UID and local port, just before the rollback
    reconnected: bool = False  # the caller has tried to open a connection since the reset
    replaced: bool = False
    restarted: bool = False


def parse(values: Iterable[str | NamedEdge], namespace: str = "") -> tuple[NamedEdge, ...]:
    """Parse the values of `--edge`, whose ends may also be references: `Deployment shop/web=Service shop/db`.

    A caller without a namespace is in `namespace`, and a Service without one is in its caller's. Raises `ValueError`.
    """
    return tuple(dict.fromkeys(_parse_edge(value, namespace) if isinstance(value, str) else value for value in values))


def _parse_edge(value: str, namespace: str) -> NamedEdge:
    caller_name, _, dependency = (part.strip() for part in value.partition("="))
    try:
        [caller] = application.parse(caller_name.replace(" ", "/"), namespace)
        return edge_to(caller, dependency)
    except ValueError:
        raise ValueError(f"--edge {value!r}: write {EDGE_FORMAT}") from None


def edge_to(caller: Application, dependency: str) -> NamedEdge:
    """Return the edge from `caller` to a Service or an address. Raises `ValueError` if `dependency` is neither."""
    if service := _SERVICE.fullmatch(dependency):
        return NamedEdge(caller, ServiceName(service[1] or caller.namespace, service[2]))
    address = _ADDRESS.fullmatch(dependency.lower())
    if address is None or not 0 < int(address[3]) <= MAX_PORT:
        raise ValueError(f"the dependency {dependency!r} of {caller} is neither a Service nor HOST:PORT")
    return NamedEdge(caller, Address(address[1] or address[2], int(address[3])))
