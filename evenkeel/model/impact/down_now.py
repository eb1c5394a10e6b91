"""Decides which services are down, partly down or in doubt without any disruption, from the paths of their requests.

A backend is the set of pods behind a service. A trace follows one client's requests to a Service, and lists the breaks
(problems) that they meet. Its `stop` is a break that lets no request through, and it `is_stopped` if that break is
certain.
"""

from __future__ import annotations

from collections import defaultdict, deque
from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import Cause, Effect, Row, Strength
from evenkeel.base.result.reasons import Reason, ReasonCode
from evenkeel.kube.objects.networking import Service
from evenkeel.model.reachability.entries import serves_only_metrics
from evenkeel.model.reachability.paths import Paths, Trace
from evenkeel.model.reachability.request import Break, Certainty, Origin
from evenkeel.model.simulation.model import Backend, Cluster


class CurrentState:
    """The backends whose requests already fail, or may fail, without any disruption.

    The dictionaries are indexed by the backend's key. `down` has the reason and the cause for each backend that serves
    no request. `impaired` describes the failing requests of a backend that still serves others. `doubts` says why a
    backend's requests may fail, where that is not certain. `without_pods` lists the Services that select no pod or do
    not exist.
    """

    def __init__(self, paths: Paths, cluster: Cluster) -> None:
        """Judge each backend by the requests that it receives and by those that it sends.

        `paths` has traces of the requests to each Service for which something is broken. A trace lists the breaks that
        a request meets, such as a NetworkPolicy that denies it. A backend that is down also takes down those that need
        it.
        """
        self.down: dict[str, tuple[str, Cause]] = {}
        self.impaired: dict[str, str] = {}
        self.doubts: dict[str, Reason] = {}
        served = (
            {service.reference for backend in cluster.backends for service in backend.services} if paths.traces else ()
        )
        self.without_pods = [
            (service, found) for service, found in _services_without_pods(paths) if service.reference not in served
        ]
        self.without_pods += paths.missing
        if not paths.traces and not paths.workloads:
            return
        broken_calls_by_caller: dict[str, list[Trace]] = defaultdict(list)
        for trace in (trace for traces in paths.traces.values() for trace in traces if trace.breaks):
            if trace.request.origin is Origin.CALLER:
                broken_calls_by_caller[trace.request.clients[0].reference].append(trace)
        for backend in cluster.backends:
            self._judge_as_server(backend, paths)
            for workload in backend.workloads:
                for trace in broken_calls_by_caller.get(workload.reference, ()):
                    self._judge_as_caller(backend, trace)
                for found in paths.workloads.get(workload.reference, ()):
                    self._doubt(backend, found)
        self._spread_to_callers(cluster)

    def apply(self, row: Row, backend: Backend) -> Row:
        """Return the backend's row, updated with the backend's current state.

        The row of a backend that is down loses its cells. If the backend may be down, its `ok` cells become unknown.
        """
        if row.down_reason:
            return row
        if down := self.down.get(backend.key):
            return replace(row, down_reason=down[0], down_cause=down[1], cells=[])
        if doubt := self.doubts.get(backend.key):
            cells = [
                replace(cell, effect=Effect.UNKNOWN, reason=doubt.text, reason_code=doubt.code)
                if cell.effect is Effect.OK
                else cell
                for cell in row.cells
            ]
            row = replace(row, cells=cells)
        return replace(row, impaired=self.impaired[backend.key]) if backend.key in self.impaired else row

    def _judge_as_server(self, backend: Backend, paths: Paths) -> None:
        """Record whether requests to the backend all fail (`down`), may fail (`doubts`) or partly fail (`impaired`).

        The traces of the known clients decide. If none of those clients is outside the cluster, the traces that stand
        for any client (`anonymous`) decide too. The backend is down if all deciding traces are certainly stopped. It is
        in doubt if a stop is uncertain, or if every deciding trace has a stop.
        """
        if not any(service.reference in paths.traces for service in backend.services):
            return
        main_services = [
            service for service in backend.services if not service.headless and not serves_only_metrics(service)
        ]
        traces = [trace for service in backend.services for trace in paths.of(service)]
        known = [trace for trace in traces if trace.request.origin is not Origin.ANYWHERE]
        anonymous = [
            trace
            for trace in traces
            if trace.request.origin is Origin.ANYWHERE and trace.request.service in (main_services or backend.services)
        ]
        from_outside = [trace for trace in known if trace.request.origin is not Origin.CALLER]
        # Without requests from outside, a backend may have unknown callers, so a request from anywhere must fail too.
        deciding = known if from_outside else [*anonymous, *known]
        stops = [trace.stop for trace in deciding if trace.stop is not None]
        if stops and all(trace.is_stopped for trace in deciding):
            self.down[backend.key] = stops[0].summary, stops[0].cause
            return
        for trace in from_outside or anonymous:
            if trace.stop is not None and (not trace.is_stopped or len(stops) == len(deciding)):
                self._doubt(backend, trace.stop)
        if impairment := _impairment(traces, known):
            self.impaired[backend.key] = impairment

    def _judge_as_caller(self, backend: Backend, trace: Trace) -> None:
        """Record what a broken call from the backend to another service means for the backend itself.

        The backend is down if it has one workload, certainly makes the call, and the call certainly fails. Most other
        breaks only put it in doubt.
        """
        if trace.stop is None:
            for found in trace.breaks:
                if found.code is CauseCode.NO_LOCAL_ENDPOINT:  # some of the caller's pods fail every call
                    self._doubt(backend, found)
        elif trace.is_stopped and trace.request.certain and len(backend.workloads) == 1:
            reason = f"it can't reach {'/'.join(trace.request.service.key)}"
            self.down.setdefault(backend.key, (reason, trace.stop.cause))
        elif trace.stop.code is not CauseCode.SELECTS_NO_POD:  # the dependency graph already reports that case
            self._doubt(backend, trace.stop)

    def _doubt(self, backend: Backend, found: Break) -> None:
        """Record that the backend may be unreachable because of `found`, unless it already has a doubt."""
        reason = Reason(ReasonCode.MAY_BE_UNREACHABLE, f"{found.subject.reference}: {found.what}")
        self.doubts.setdefault(backend.key, reason)

    def _spread_to_callers(self, cluster: Cluster) -> None:
        """Mark each backend as down that certainly needs a backend that is down, and give it the same cause."""
        if not self.down:
            return
        callers: dict[str, list[Backend]] = defaultdict(list)
        for source, target, edge in cluster.links:
            if edge.strength is Strength.HARD and not edge.external_only and len(source.workloads) == 1:
                callers[target.key].append(source)
        queue = deque(self.down)
        while queue:
            key = queue.popleft()
            for caller in callers[key]:
                if caller.key not in self.down:
                    self.down[caller.key] = f"it needs {key.partition(' ')[2]}, which is down", self.down[key][1]
                    queue.append(caller.key)


def _impairment(traces: Sequence[Trace], known: Sequence[Trace]) -> str:
    """Return which of the requests to a service that is not down certainly fail, or an empty string.

    `traces` are all traces of the service, and `known` are those of identified clients. A known client whose requests
    all fail is named first. Otherwise the result describes a certain break that affects only some requests.
    """
    if stopped := [trace for trace in known if trace.is_stopped]:
        sources = list(dict.fromkeys(trace.request.source for trace in stopped))
        more = f" and {len(sources) - 1} more" if len(sources) > 1 else ""
        return f"requests from {sources[0]}{more} fail"
    certain = (found for trace in traces for found in trace.breaks if found.certainty is Certainty.CERTAIN)
    return next((found.summary for found in certain if found.code is not CauseCode.ROUTE_NOT_ACCEPTED), "")


def _services_without_pods(paths: Paths) -> Iterator[tuple[Service, Break]]:
    """Yield each Service that selects no pod, with the break in its request path.

    A Service that an operator owns is yielded only if it has a known client, because operators keep Services for roles
    that no member has at the moment.
    """
    for traces in paths.traces.values():
        service = traces[0].request.service
        found = next((problem for problem in traces[0].breaks if problem.code is CauseCode.SELECTS_NO_POD), None)
        if found is not None and (not service.controller or paths.requests.get(service.reference)):
            yield service, found
