"""Finds traffic that has bypassed the packet filters of a fault on edges.

The filters cover only the pods and addresses that existed when the fault began. Adding a filter to a new pod would not
help, because the pod may already have used its dependency by then.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Set
from contextlib import suppress

from evenkeel.chaos.context.edges import Address, ResolvedEdge, ServiceName
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.network import edge_resolution
from evenkeel.chaos.faults.victim import NoVictimError, Victim
from evenkeel.kube.clusters.nodes.pod_filter import Destination, PodState
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import RestError

ReadStates = Callable[[ExperimentContext, Victim], Mapping[str, PodState]]


class EdgeEscapes:
    """The `EscapeWatch` of a fault on edges. It remembers pods and endpoints, which may be gone again at the end."""

    def __init__(self, read_states: ReadStates, context: ExperimentContext, victim: Victim) -> None:
        self._read_states = read_states
        self._context = context
        self._victim = victim
        self._new_pod = ""
        self._endpoints: dict[ServiceName, set[Destination]] = {
            edge.dependency: set() for edge in victim.edges if isinstance(edge.dependency, ServiceName)
        }

    def poll(self) -> None:
        """Remember a caller's new pod, which has no filter, and the Services' endpoints. Raises `RestError`."""
        for caller in {edge.caller for edge in self._victim.edges}:
            with suppress(NoVictimError):
                for pod in edge_resolution.caller_pods(self._context, caller):
                    if pod.uid not in self._victim.uids:
                        self._new_pod = f"{caller.namespace}/{pod.name}"
        for service, endpoints in self._endpoints.items():
            with suppress(NoVictimError):
                endpoints.update(edge_resolution.service_destinations(self._context, service))

    def describe(self) -> str:
        if self._new_pod:
            return (
                f"pod {self._new_pod}, which started during it. Keep the caller's pods for the whole block; to test "
                "a start without the dependency, patch the selector of its Service instead"
            )
        states = self._read_states(self._context, self._victim)
        return next(filter(None, (self._missed_address(edge, states) for edge in self._victim.edges)), "")

    def _missed_address(self, edge: ResolvedEdge, states: Mapping[str, PodState]) -> str:
        peers = {peer for pod in edge.pods if pod.uid in states for peer in states[pod.uid].responders}
        peers = peers.difference(*(other.destinations for other in self._victim.edges if other.caller == edge.caller))
        if isinstance(edge.dependency, ServiceName):
            if reached := peers & self._endpoints[edge.dependency]:
                return (
                    f"{min(reached).address}, a new endpoint of {edge.dependency} that {edge.caller} has reached "
                    "directly. Keep the dependency's pods for the whole block"
                )
        elif addresses := self._possible_aliases(edge, edge.dependency, peers):
            return (
                f"{min(addresses)}, which has responded to {edge.caller} and may be another address of "
                f"{edge.dependency}. Name each IP address of the dependency in an edge of its own"
            )
        return ""

    def _possible_aliases(self, edge: ResolvedEdge, dependency: Address, peers: Set[Destination]) -> set[str]:
        """Return the addresses among `peers` that may be further addresses of an external dependency.

        These are the peers on the dependency's port that are neither Services nor pods of the cluster. Resolving the
        dependency's name again would not rule any out, because the caller may have an older answer or another resolver.
        """
        # A dependency that was given as one IP address has no aliases, unless it was seen together with others.
        if edge_resolution.is_ip_address(dependency.host) and not edge.observed_with:
            return set()
        addresses = {peer.address for peer in peers if peer.port == dependency.port}
        rest = self._context.rest
        with suppress(RestError):  # if a list can't be read, the remaining addresses stay suspect
            if addresses:
                for service in rest.items("/api/v1/services", Service):
                    addresses.difference_update(service.addresses)
            if addresses:
                for pod in rest.items("/api/v1/pods", Pod):
                    if not pod.spec.host_network:
                        addresses.discard(pod.status.pod_ip)
        return addresses
