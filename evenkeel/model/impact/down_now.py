"""Decides which services are down, partly down or in doubt without any disruption, from the paths of their requests."""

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
    """What is broken now, by the keys of the backends.

    `down` has the reason and the cause for each that serves no request. `impaired` says which requests of others fail,
    and `doubts` why all of them may. `without_pods` has the Services that select nothing, or do not exist.
    """

    def __init__(self, paths: Paths, cluster: Cluster) -> None:
        self.down: dict[str, tuple[str, Cause]] = {}
        self.impaired: dict[str, str] = {}
        self.doubts: dict[str, Reason] = {}
        served = (
            {service.reference for backend in cluster.backends for service in backend.services} if paths.traces else ()
        )
        self.without_pods = [each for each in _services_without_pods(paths) if each[0].reference not in served]
        self.without_pods += paths.missing
        if not paths.traces and not paths.workloads:
            return
        calls: dict[str, list[Trace]] = defaultdict(list)
        for trace in (trace for traces in paths.traces.values() for trace in traces if trace.breaks):
            if trace.request.origin is Origin.CALLER:
                calls[trace.request.clients[0].reference].append(trace)
        for backend in cluster.backends:
            self._judge_as_server(backend, paths)
            for workload in backend.workloads:
                for trace in calls.get(workload.reference, ()):
                    self._judge_as_caller(backend, trace)
                for found in paths.workloads.get(workload.reference, ()):
                    self._doubt(backend, found)
        self._spread_to_callers(cluster)

    def apply(self, row: Row, backend: Backend) -> Row:
        """Return the backend's row as it is if its requests fail now, or may."""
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
        if not any(service.reference in paths.traces for service in backend.services):
            return
        services = [each for each in backend.services if not each.headless and not serves_only_metrics(each)]
        traces = [trace for service in backend.services for trace in paths.of(service)]
        known = [trace for trace in traces if trace.request.origin is not Origin.ANYWHERE]
        anonymous = [
            trace
            for trace in traces
            if trace.request.origin is Origin.ANYWHERE and trace.request.service in (services or backend.services)
        ]
        entries = [trace for trace in known if trace.request.origin is not Origin.CALLER]
        # Unless it has an entry point, it may have other callers than the known ones.
        deciding = known if entries else [*anonymous, *known]
        stops = [trace.stop for trace in deciding if trace.stop is not None]
        if stops and all(trace.is_stopped for trace in deciding):
            self.down[backend.key] = stops[0].summary, stops[0].cause
            return
        for trace in entries or anonymous:
            if trace.stop is not None and (not trace.is_stopped or len(stops) == len(deciding)):
                self._doubt(backend, trace.stop)
        if impairment := _impairment(traces, known):
            self.impaired[backend.key] = impairment

    def _judge_as_caller(self, backend: Backend, trace: Trace) -> None:
        if trace.stop is None:
            for found in trace.breaks:
                if found.code is CauseCode.NO_LOCAL_ENDPOINT:  # some of the caller's pods fail every call
                    self._doubt(backend, found)
        elif trace.is_stopped and trace.request.certain and len(backend.workloads) == 1:
            reason = f"it can't reach {'/'.join(trace.request.service.key)}"
            self.down.setdefault(backend.key, (reason, trace.stop.cause))
        elif trace.stop.code is not CauseCode.SELECTS_NO_POD:  # the dependency graph has that doubt
            self._doubt(backend, trace.stop)

    def _doubt(self, backend: Backend, found: Break) -> None:
        reason = Reason(ReasonCode.MAY_BE_UNREACHABLE, f"{found.subject.reference}: {found.what}")
        self.doubts.setdefault(backend.key, reason)

    def _spread_to_callers(self, cluster: Cluster) -> None:
        """A service that certainly needs one that is down is down too, for the same cause."""
        callers: dict[str, list[Backend]] = defaultdict(list)
        for source, target, edge in cluster.links if self.down else ():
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
    """Return which of the requests to a service that is not down certainly fail, or an empty string."""
    if stopped := [trace for trace in known if trace.is_stopped]:
        sources = list(dict.fromkeys(trace.request.source for trace in stopped))
        more = f" and {len(sources) - 1} more" if len(sources) > 1 else ""
        return f"requests from {sources[0]}{more} fail"
    certain = (each for trace in traces for each in trace.breaks if each.certainty is Certainty.CERTAIN)
    return next((each.summary for each in certain if each.code is not CauseCode.ROUTE_NOT_ACCEPTED), "")


def _services_without_pods(paths: Paths) -> Iterator[tuple[Service, Break]]:
    """Operators keep Services for roles that no member has, so those count only if they have a known client."""
    for traces in paths.traces.values():
        service = traces[0].request.service
        found = next((each for each in traces[0].breaks if each.code is CauseCode.SELECTS_NO_POD), None)
        if found is not None and (not service.controller or paths.requests.get(service.reference)):
            yield service, found
