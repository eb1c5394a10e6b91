"""Estimates how long clients that keep one connection open may go on using a failed node.

Removing an endpoint redirects only new connections. A gRPC channel sends all calls over one connection, and does not
close it when a call misses its deadline. Keepalive is off by default, so the client waits until TCP gives up. A shorter
time is used only if the policy declares a keepalive. An environment variable that is named like a keepalive setting
doesn't count, because the application may ignore it.

Source: gRPC documentation, "Keepalive"; Linux documentation, "IP Sysctl" (`tcp_retries2`).
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence

from msgspec.structs import replace

from evenkeel.base.profile import Profile
from evenkeel.base.profile.behavior import declared_keepalive_s
from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import Effect, Strength
from evenkeel.kube.objects.cluster import Namespace
from evenkeel.kube.objects.pod import Container
from evenkeel.kube.snapshot.views import sidecars
from evenkeel.model.dependencies.connections import MULTIPLEXED
from evenkeel.model.impact.causes import traffic
from evenkeel.model.impact.estimate import Estimate
from evenkeel.model.impact.propagation import ServiceGraph
from evenkeel.model.simulation.builders.model import Model
from evenkeel.model.simulation.builders.reading import list_if_readable
from evenkeel.model.simulation.model import Backend, Link

TCP_RETRANSMISSION_S = 925.0
"""The seconds for which Linux by default retransmits unacknowledged data before it closes the connection."""
RECONNECT_S = 2.6
"""The seconds until a channel's third attempt to connect, the first after the dead pod's endpoint is gone.

Source: gRPC documentation, "Connection Backoff Protocol" (1 s, then 1.6 times as long) and "Wait-for-Ready".
"""


class OpenConnections:
    """The backends that are called over long-lived connections, and their callers."""

    def __init__(self, model: Model, profile: Profile, graph: ServiceGraph) -> None:
        """Find the servers, which are the backends that speak gRPC or HTTP/2, and the links from their callers.

        The protocol shows in the URL scheme that a caller uses, or in the backend's own ports and probes. A call to
        only some of a backend's pods counts as a call to the whole backend, which is the target's `subset_of`.
        """
        self._model = model
        self._profile = profile
        self._graph = graph
        called_with_multiplexed_scheme = {
            target.subset_of or target
            for _, target, edge in model.cluster.links
            if target.pods and any(call.multiplexed for call in edge.calls)
        }
        self._servers = {
            backend.key: backend
            for backend in model.cluster.backends
            if backend in called_with_multiplexed_scheme or _is_multiplexed(backend)
        }
        self._links: dict[str, list[Link]] = defaultdict(list)
        if self._servers:
            for link in model.cluster.links:
                self._links[(link.target.subset_of or link.target).key].append(link)
        namespaces = list_if_readable(model.snapshot, Namespace) if self._servers else ()
        self._namespace_annotations = {namespace.name: namespace.annotations for namespace in namespaces}

    def prolong(self, estimates: Mapping[str, Sequence[Estimate]]) -> Iterator[tuple[str, Estimate]]:
        """Yield (backend key, `possible` estimate) for the outages that open connections make longer.

        In `estimates`, requests to a failed node fail until Kubernetes notices the failure. A client with an open
        connection may keep failing after that. The server, its callers and their own callers are all yielded.
        """
        for key, server in self._servers.items():
            outages = filter(_ends_with_detection, estimates.get(key, ()))
            if outage := max(outages, key=lambda estimate: estimate.severity, default=None):
                yield from self._of_server(server, outage)

    def reconnects(self) -> dict[str, Estimate]:
        """Return a `possible` partial outage for each backend, by its key, whose calls may fail after a pod has died.

        A gRPC channel reconnects at once, when the cluster IP may still lead to the dead pod. Headless Services are not
        affected, because the channel also knows the addresses of the other pods.
        """
        estimates = {}
        for key, server in self._servers.items():
            if server.serving < 2 or all(service.headless for service in server.services):
                continue
            name = self._graph.name(key)
            own = Estimate(Effect.PART, RECONNECT_S, 1 / server.serving, "", [traffic.reconnect_backoff(name)], True)
            for caller in self._connected_callers(server):
                estimates[key] = own
                for inheritor, estimate in self._inherited(caller, own, name):
                    estimates.setdefault(inheritor, estimate)
        return estimates

    def _of_server(self, server: Backend, outage: Estimate) -> Iterator[tuple[str, Estimate]]:
        """Yield the prolonged `outage` for the server and its callers, unless connections time out before it ends."""
        names = ["/".join(service.key) for service in server.services]
        names += ["/".join(workload.key) for workload in server.workloads]
        declared_s = declared_keepalive_s(self._profile.behavior, names)
        seconds = TCP_RETRANSMISSION_S if declared_s is None else declared_s
        if seconds <= outage.duration_s:
            return
        name = self._graph.name(server.key)
        for caller in self._connected_callers(server):
            cause = traffic.connection_stays_open(caller.pods[0].owner if caller else None, name)
            estimate = replace(outage, duration_s=seconds, possible=True, causes=[cause, *outage.causes])
            yield server.key, estimate
            yield from self._inherited(caller, estimate, name)

    def _connected_callers(self, server: Backend) -> Iterator[Backend | None]:
        """Yield the callers that need the server and connect to it without a proxy or a mesh sidecar.

        If no caller is known, None is yielded once to stand for an unknown one, unless a proxy is in front of the
        server.
        """
        links = self._links.get(server.key, ())
        if not links and not (server.routed_to_pods or self._is_meshed(server)):
            yield None
        for caller, _, edge in links:
            if edge.strength is Strength.SOFT or edge.external_only or not caller.pods:
                continue
            if not self._is_meshed(caller):
                yield caller

    def _inherited(self, caller: Backend | None, estimate: Estimate, server: str) -> Iterator[tuple[str, Estimate]]:
        """Yield the server's estimate for `caller` and for each backend that depends on it, with the chain of calls."""
        if caller is not None:
            yield caller.key, replace(estimate, chain=(self._graph.name(caller.key), server))
            for key, inherited in self._graph.propagate({caller.key: estimate}).items():
                yield key, replace(inherited[0], chain=(*inherited[0].chain, server))

    def _is_meshed(self, backend: Backend) -> bool:
        """Return whether a sidecar, which follows the endpoints, balances each request of the backend's pods."""
        pod = backend.pods[0]
        if any(container.name in sidecars.MESH_PROXY_NAMES for container in pod.info.spec.running_containers):
            return True
        workload = pod.owner.workload
        if workload is None or self._model.snapshot.live or pod.info.spec.host_network:
            return False
        metadata = workload.template.metadata
        return sidecars.istio_injects(pod.info.namespace_labels, metadata) or sidecars.linkerd_injects(
            self._namespace_annotations.get(workload.namespace, {}), metadata
        )


def _ends_with_detection(estimate: Estimate) -> bool:
    """Return whether the estimate is the backend's own partial outage until Kubernetes notices a failed node."""
    is_own_part = estimate.effect is Effect.PART and not estimate.chain
    return is_own_part and any(cause.code is CauseCode.SLOW_NODE_FAILURE_DETECTION for cause in estimate.causes)


def _is_multiplexed(backend: Backend) -> bool:
    """Return whether a port's protocol or name, or a probe, shows that the backend speaks gRPC or HTTP/2."""
    if not (backend.services and backend.pods):
        return False
    containers = backend.pods[0].info.spec.containers or ()
    ports = [port for service in backend.services for port in service.spec.ports or ()]
    targets = {port.target for port in ports}
    names = [port.name for port in ports] + [(port.app_protocol or "").rpartition("/")[2] for port in ports]
    names += [
        port.name
        for container in containers
        for port in container.ports or ()
        if {port.name, port.container_port} & targets
    ]
    words = "-".join(names).lower().split("-")  # a name such as grpc-api counts too
    return not MULTIPLEXED.isdisjoint(words) or any(map(_has_grpc_probe, containers))


def _has_grpc_probe(container: Container) -> bool:
    return any(
        probe.grpc is not None or (probe.exec is not None and "grpc" in " ".join(probe.exec.command or ()))
        for probe in (container.readiness_probe, container.liveness_probe, container.startup_probe)
        if probe is not None
    )
