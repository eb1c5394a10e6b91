"""Sends every known request through all hops, and records what stops it.

A hop checks one step of a request, such as its route. It returns a `Break` for each problem that makes requests fail
there even without a disruption.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import NamedTuple

from evenkeel.base.extensions import collect
from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.dependencies import DependencyGraph, OutsideCall
from evenkeel.kube.kinds import by_model
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.kube.snapshot.unread import UnreadPart, could_hold
from evenkeel.kube.snapshot.views.workloads import all_workloads
from evenkeel.model.dependencies.inventory import Component, inventory_of
from evenkeel.model.reachability import hops
from evenkeel.model.reachability.entries import client_ports, requests_by_service, serves_only_metrics
from evenkeel.model.reachability.hops.route import missing_services
from evenkeel.model.reachability.request import Break, Certainty, Origin, Request
from evenkeel.model.software.cold_start import waiting_cycles

_SERVICE_HOPS: Sequence[Callable[[Snapshot, Service], Iterable[Break]]] = collect(hops, "check_service")
_REQUEST_HOPS: Sequence[Callable[[Snapshot, Request], Iterable[Break]]] = collect(hops, "check_request")
_WORKLOAD_HOPS: Sequence[Callable[[Snapshot, Component], Iterable[Break]]] = collect(hops, "check_workload")
_OUTSIDE_HOPS: Sequence[Callable[[Snapshot, OutsideCall], Iterable[Break]]] = collect(hops, "check_outside_call")


class Trace(NamedTuple):
    """A request with the breaks that it meets. `stop` is the most certain of those that let none of it through."""

    request: Request
    breaks: Sequence[Break]
    stop: Break | None

    @property
    def is_stopped(self) -> bool:
        """Whether it is certain that all of these requests fail."""
        return self.stop is not None and self.stop.certainty is Certainty.CERTAIN


@dataclass(frozen=True)
class Paths:
    """The requests to the Services for which something is broken, by the reference of the Service.

    `requests` has the known requests to all Services. `workloads` has the breaks of a workload's other calls, by
    its reference. `unread` says what some hop could not read. `missing` has the Services that only routes name.
    """

    traces: Mapping[str, Sequence[Trace]]
    requests: Mapping[str, Sequence[Request]]
    workloads: Mapping[str, Sequence[Break]]
    unread: Sequence[str]
    missing: Sequence[tuple[Service, Break]]

    def of(self, service: Service) -> Sequence[Trace]:
        """Return the requests to a Service, whether or not any is broken."""
        intact = (Trace(request, (), None) for request in _with_anonymous(service, self.requests))
        return self.traces.get(service.reference) or list(intact)

    def breaks_of(self, control: str) -> Iterator[Break]:
        """Yield the breaks that a control reports, once for each request that meets them."""
        of_requests = (trace.breaks for traces in self.traces.values() for trace in traces)
        for breaks in (*of_requests, *self.workloads.values()):
            yield from (break_ for break_ in breaks if break_.control == control)


def trace_requests(snapshot: Snapshot, graph: DependencyGraph) -> Paths:
    """Return what is broken now on the way to each Service, in all namespaces. `Unreadable` is never raised.

    Hops check each Service, each request to it, each serving workload and each call to a host outside the cluster. If a
    hop cannot read what it needs, the reason is recorded in `Paths.unread`.
    """
    requests = requests_by_service(snapshot, graph)
    unread: dict[str, None] = {}

    def passing[T](checks: Sequence[Callable[[Snapshot, T], Iterable[Break]]], subject: T) -> list[Break]:
        """Pass the subject through the checks, and return the breaks that the input is complete enough to show."""
        breaks: list[Break] = []
        for check in checks:
            try:
                breaks += check(snapshot, subject)
            except Unreadable as error:
                unread[error.reason.text] = None
        return breaks and [
            break_ for break_ in breaks if break_.certainty > Certainty.UNCHECKED and not _may_exist(break_, snapshot)
        ]

    inventory = snapshot.derive(inventory_of)
    traces = {}
    for service in inventory.services.by_key.values():
        service_breaks = passing(_SERVICE_HOPS, service)
        found = [
            (request, service_breaks + passing(_REQUEST_HOPS, request))
            for request in _with_anonymous(service, requests)
        ]
        if any(breaks for _, breaks in found):
            traces[service.reference] = [_trace(request, breaks) for request, breaks in found]
    running = (component for component in inventory.components if component.serves)
    workloads = {component.reference: breaks for component in running if (breaks := passing(_WORKLOAD_HOPS, component))}
    for call in graph.outside_calls:
        if call.source in inventory.by_reference and (breaks := passing(_OUTSIDE_HOPS, call)):
            workloads.setdefault(call.source, []).extend(breaks)
    for wait in _endless_waits(snapshot, graph):
        workloads.setdefault(wait.subject.reference, []).append(wait)
    missing = [(service, found) for service, found in missing_services(snapshot) if not _may_exist(found, snapshot)]
    return Paths(traces, requests, workloads, list(unread), missing)


def _endless_waits(snapshot: Snapshot, graph: DependencyGraph) -> Iterator[Break]:
    """Yield a possible break for each workload that waits at startup for a Service whose pods wait for it in turn.

    Only manifests are checked, because they do not show whether these pods have ever started.
    """
    with suppress(Unreadable):  # APP-41 is then unknown
        workloads = (
            [] if snapshot.live else [workload for workload in snapshot.derive(all_workloads) if workload.replicated]
        )
        for workload, service, path in waiting_cycles(workloads, graph.edges):
            yield Break(
                subject=workload.object,
                code=CauseCode.COLD_START_DEADLOCK,
                control="APP-41",
                what=f"may never start: it waits for {service}, whose pods wait for it in turn",
                certainty=Certainty.POSSIBLE,
                path=path,
            )


def _with_anonymous(service: Service, requests: Mapping[str, Sequence[Request]]) -> Sequence[Request]:
    """Return the known requests to the Service, after one that stands for any client."""
    known = requests.get(service.reference, ())
    # Only a monitoring system would call a Service for metrics, and nothing shows that there is one.
    if serves_only_metrics(service):
        return known
    return [Request(Origin.ANYWHERE, service, client_ports(service)), *known]


def _trace(request: Request, breaks: Sequence[Break]) -> Trace:
    """Return the request with the breaks that apply to its ports, and the most certain one that stops it entirely.

    A `partial` break lets some requests through. A break of one port stops the request only if all of its ports are
    broken.
    """
    met = [break_ for break_ in breaks if break_.port is None or break_.port in request.ports]
    dead_ports = [break_.port for break_ in met if not break_.partial]
    has_open_port = any(port not in dead_ports for port in request.ports)
    stops = [break_ for break_ in met if not break_.partial and (break_.port is None or not has_open_port)]
    return Trace(request, met, max(stops, key=lambda stop: stop.certainty, default=None))


def _may_exist(found: Break, snapshot: Snapshot) -> bool:
    """Return whether the object that a break reports as missing could be in a part of the input that was not read."""
    if found.missing is None:
        return False
    models, namespace = found.missing
    kinds = {by_model(model).name for model in models}
    parts: list[UnreadPart] = [*snapshot.gaps, *snapshot.problems]
    return any(could_hold(part, kinds, () if found.subject.unplaced else [namespace]) for part in parts)
