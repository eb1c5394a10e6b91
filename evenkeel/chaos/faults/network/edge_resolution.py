"""Finds the pods of an edge's caller, and the addresses of its dependency."""

from __future__ import annotations

import ipaddress
from contextlib import suppress
from functools import partial

from evenkeel.base import progress
from evenkeel.base.result.dependency_outcomes import Impairment
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.context import application
from evenkeel.chaos.context.edges import Address, CallerPod, NamedEdge, ResolvedEdge, ServiceName
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.victim import NoVictimError
from evenkeel.chaos.safety.blast_radius import SERVICE_NAME_LABEL
from evenkeel.kube import unstructured
from evenkeel.kube.clusters.nodes.pod_filter import Destination
from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.kube.objects.networking import EndpointSlice, Service
from evenkeel.kube.rest import Rest, RestError, resource_path
from evenkeel.kube.snapshot.snapshot import Unreadable
from evenkeel.model.dependencies.workload_digest import workload_digest

PROTOCOLS = ("tcp", "udp")
SHUTDOWN_TIMEOUT_S = 60.0
POLL_S = 0.5


def resolve(context: ExperimentContext, edge: NamedEdge, impairment: Impairment) -> ResolvedEdge:
    """Return the edge with its pods and addresses as they are now. This only reads.

    Raises:
        NoVictimError: The caller has no pod with a network of its own, or the dependency has no address.
        ClusterError: The API server or a node did not respond.
    """
    if not context.cluster.dry_run:
        _await_shutdowns(context, edge.caller)
    pods = caller_pods(context, edge.caller)
    if isinstance(edge.dependency, ServiceName):
        destinations = service_destinations(context, edge.dependency)
    else:
        addresses = _host_addresses(context, edge.dependency, pods[0].node)
        addresses |= {alias.host for alias in edge.observed_with}  # further addresses that were seen in traffic
        destinations = {
            Destination(address, edge.dependency.port, protocol) for address in addresses for protocol in PROTOCOLS
        }
    spec = application.workload(context.rest, edge.caller).spec.template.spec
    digest = workload_digest(spec, partial(_config_map, context.rest, edge.caller.namespace))
    return ResolvedEdge(
        edge.caller, edge.dependency, impairment, pods, tuple(sorted(destinations)), digest, edge.observed_with
    )


def _config_map(rest: Rest, namespace: str, name: str) -> ConfigMap | None:
    try:
        return rest.find(resource_path("configmaps", namespace, name), ConfigMap)
    except RestError as error:
        raise Unreadable(str(error)) from error


def _await_shutdowns(context: ExperimentContext, caller: application.Application) -> None:
    """Wait up to `SHUTDOWN_TIMEOUT_S` until none of the caller's pods is terminating, as they are after a rollout.

    Such a pod needs a filter, because it may still use the dependency. But the injection fails if the pod exits just
    before it, and the caller's recovery is unknown if the pod exits during the fault.
    """
    selector = application.workload(context.rest, caller).spec.selector
    for attempt in attempts(SHUTDOWN_TIMEOUT_S, POLL_S):
        if not any(pod.metadata.deletion_timestamp for pod in application.pods_of(context.rest, caller, selector)):
            return
        if attempt == 1:
            progress.report(f"waiting for terminating pods of {caller}, for up to {SHUTDOWN_TIMEOUT_S:.0f} s")


def caller_pods(context: ExperimentContext, caller: application.Application) -> tuple[CallerPod, ...]:
    """Return the caller's pods that have an IP address. Raises `NoVictimError` for none, or for `hostNetwork`."""
    pods = [pod for pod in application.pods_of(context.rest, caller) if pod.status.pod_ip]
    if not pods:
        raise NoVictimError(f"{caller} has no running pod; start one, or leave its edges out")
    if any(pod.spec.host_network for pod in pods):
        raise NoVictimError(
            f"{caller} uses hostNetwork, so its packets are indistinguishable from those of its nodes; "
            "declare its dependencies in the policy instead"
        )
    return tuple(CallerPod(pod.name, pod.metadata.uid, pod.spec.node_name, pod.restarts) for pod in pods)


def service_destinations(context: ExperimentContext, name: ServiceName) -> set[Destination]:
    """Return the Service's own addresses, its node ports and its endpoints, Ready or not.

    A pod sends to the endpoints directly if the Service is headless, behind a sidecar, and with an eBPF data plane that
    translates addresses in the socket.

    Raises:
        NoVictimError: The Service does not exist, or has no address.
        RestError: A request failed.
    """
    service = context.rest.find(resource_path("services", name.namespace, name.name), Service)
    if service is None:
        raise NoVictimError(f"{name} does not exist; correct --edge")
    if service.spec.type == "ExternalName":
        raise NoVictimError(f"{name} is only an alias; name its target in --edge: {service.spec.external_name}:PORT")
    ports = service.spec.ports or ()
    own_addresses = [*service.addresses, *(service.spec.external_ips or ()), *_balancer_addresses(context, service)]
    sockets = [(address, port.port, port.protocol) for address in own_addresses for port in ports]
    nodes = context.nodes() if any(port.node_port for port in ports) else ()
    node_addresses = [address for node in nodes for address in node.addresses]
    sockets += [(address, port.node_port, port.protocol) for address in node_addresses for port in ports]
    path = resource_path("discovery.k8s.io/v1/endpointslices", name.namespace)
    for endpoint_slice in context.rest.items(
        path, EndpointSlice, {"labelSelector": f"{SERVICE_NAME_LABEL}={name.name}"}
    ):
        addresses = [address for endpoint in endpoint_slice.endpoints or () for address in endpoint.addresses or ()]
        sockets += [
            (address, port.port or 0, port.protocol) for address in addresses for port in endpoint_slice.ports or ()
        ]
    destinations = {
        Destination(address, port, protocol.lower())
        for address, port, protocol in sockets
        if port and protocol.lower() in PROTOCOLS and is_ip_address(address)
    }
    if not destinations:
        raise NoVictimError(f"{name} has no address with a TCP or UDP port; name the dependency as HOST:PORT")
    return destinations


def _balancer_addresses(context: ExperimentContext, service: Service) -> list[str]:
    if service.spec.type != "LoadBalancer":
        return []
    content = context.rest.get(resource_path("services", service.namespace, service.name), dict)
    return [
        unstructured.text(ingress, "ip") for ingress in unstructured.mappings(content, "status.loadBalancer.ingress")
    ]


def is_ip_address(host: str) -> bool:
    with suppress(ValueError):
        return bool(ipaddress.ip_address(host))
    return False


def _host_addresses(context: ExperimentContext, dependency: Address, node: str) -> set[str]:
    """Return the IP addresses of an external dependency. Raises `NoVictimError` if its name can't be resolved.

    The name is resolved on the caller's node, because cluster DNS forwards external names to the node's resolver. A dry
    run runs no command on a node, so it returns no address for a name.
    """
    if is_ip_address(dependency.host):
        return {dependency.host}
    if context.cluster.dry_run:
        return set()
    output = context.cluster.exec(node, ["getent", "ahosts", dependency.host]).stdout
    addresses = set(filter(is_ip_address, output.split()))
    if not addresses:
        raise NoVictimError(
            f"node {node} can't resolve {dependency.host}; in --edge, give its IP address, "
            "or NAMESPACE/NAME if it is a Service"
        )
    return addresses
