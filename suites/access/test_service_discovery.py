"""Service discovery: cluster DNS, service registries, and servers outside the cluster."""

from __future__ import annotations

import re

from evenkeel.audit import thresholds
from evenkeel.audit.application.addresses import parse_address
from evenkeel.audit.fixtures import ClusterDNS, Expect, Profile, Registries, Services, Snapshot, Workloads, control
from evenkeel.kube.objects.istio import ServiceEntry
from evenkeel.kube.objects.networking import Endpoints, Service
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.snapshot.views.operators import possible_owner, workload_allowed_to_update
from evenkeel.kube.snapshot.views.software import Software

DNS_RESPONSE_CODES = {1: "FORMERR", 2: "SERVFAIL", 3: "NXDOMAIN", 5: "REFUSED"}


@control(
    "ACC-10",
    "Every cluster DNS pod responds correctly and in time",
    severity="high",
    live=True,
    cluster_wide=True,
    reason="Services find each other by name: if DNS is slow or fails, so does every call between them.",
    remedy="Look at the pod's log and CPU (is it throttled?), at the forward plugin's upstreams, and at its Corefile.",
)
def test_dns_pods_respond_correctly_and_in_time(dns: ClusterDNS, services: Services, expect: Expect) -> None:
    """Each Ready pod behind the kube-dns Service in kube-system is queried five times for kubernetes.default.svc in the
    cluster's domain, over TCP through a port-forward. It must return the address of that Service. The median latency,
    which includes the path through the API server and the kubelet, must be within 0.5 s. The result is unknown if
    pods/portforward is not allowed.
    """
    lookups = dns.lookup_results
    expected = services.get_or_empty("default", "kubernetes").addresses
    path = f"dns[{lookups.name}]"
    for response in lookups.pod_results:
        pod = f"Pod kube-system/{response.pod}"
        if response.not_queried_reason:
            expect.uncertain(pod, response.not_queried_reason)
        elif expect(pod, not response.error, response.error, path=path):
            code = (
                DNS_RESPONSE_CODES.get(response.response_code, str(response.response_code))
                if response.response_code
                else "no address"
            )
            resolved = ", ".join(response.addresses) or code
            message = f"a DNS lookup returns {resolved} instead of {', '.join(sorted(expected))}"
            if expect(pod, set(expected).intersection(response.addresses), message, path=path, value=resolved):
                median_s = response.median_s
                limit_s = thresholds.MAX_DNS_S
                message = (
                    f"takes {median_s * 1000:.0f} ms to respond to a DNS lookup, the limit is {limit_s * 1000:.0f} ms"
                )
                expect(pod, median_s <= limit_s, message, path=path, value=median_s)


QUORUM_PRODUCTS = ("Consul", "ZooKeeper", "etcd", "Nacos")
"""Registries that need a majority of their members. Eureka's peers work independently."""
DEFAULT_HEARTBEAT_TIMEOUT_S = {"Eureka": 90, "Consul": 30, "Nacos": 15}
"""Default heartbeat timeouts in seconds. Clients of ZooKeeper and etcd choose their own."""


@control(
    "ACC-11",
    "Service registries have a quorum, and drop failed instances within the recovery objective",
    severity="high",
    reason="Without the registry, services can't find each other. While it still lists a failed instance, requests to "
    "that instance fail.",
    remedy="Run three or five members as one cluster, and shorten the heartbeat timeout in the server or the client.",
)
def test_registries_have_quorum_and_short_heartbeats(registries: Registries, profile: Profile, expect: Expect) -> None:
    """Consul, ZooKeeper, etcd and Nacos in scope must have an odd number of at least three members, and no setting that
    prevents clustering (standalone, -dev). They are recognised by image, and several single-pod workloads in a
    namespace count as one registry. Eureka must have at least `min_replicas` peers. Heartbeat and session timeouts in
    environment variables and ConfigMaps must be at most `recovery_budget_s`. Without such a setting, the result for
    Consul, Nacos and Eureka is unknown, because each instance may choose its own.
    """
    configured_products = set()
    objective_s = profile.recovery_budget_s
    for heartbeat in registries.heartbeats():
        configured_products.add(heartbeat.product)
        if heartbeat.seconds is None:
            expect.uncertain(heartbeat.subject, f"{heartbeat.path}: can't read {heartbeat.value!r} as a duration")
        else:
            message = (
                f"{heartbeat.product} keeps a failed instance registered for {heartbeat.seconds:g} s, "
                f"the limit is {objective_s:g} s"
            )
            expect(
                heartbeat.subject, heartbeat.seconds <= objective_s, message, path=heartbeat.path, value=heartbeat.value
            )

    for product, members in registries.all():
        workload = members[0].workload
        count = sum(member.workload.effective_replicas for member in members)
        path, value = workload.replicas_evidence
        required = thresholds.MIN_QUORUM if product in QUORUM_PRODUCTS else profile.min_replicas
        enough = expect.at_least(workload, count, required, f"member(s) of {product}", path=path, value=value)
        if enough and product in QUORUM_PRODUCTS:
            message = f"{product} has {count} members: an even number survives no more failures than {count - 1}"
            expect(workload, count % 2 == 1, message, path=path, value=value)
        standalone = next((setting for member in members if (setting := _standalone_setting(product, member))), "")
        message = f"the setting {standalone} keeps its members from forming a cluster"
        expect(workload, not standalone, message, path=members[0].path, value=standalone)
        if product in DEFAULT_HEARTBEAT_TIMEOUT_S and product not in configured_products:
            default = f"the default of {product} is {DEFAULT_HEARTBEAT_TIMEOUT_S[product]} s"
            expect.uncertain(workload, f"found no setting for the heartbeat timeout; {default}")


def _standalone_setting(product: str, member: Software) -> str:
    """Return the setting that prevents the member from joining a cluster, or "" if there is none."""
    if product == "Nacos" and (member.env("MODE") or "").lower() == "standalone":
        return "MODE=standalone"
    return "-dev" if product == "Consul" and "-dev" in member.container.command_words else ""


_IP_IN_URL = re.compile(r"://(?:[^/@\s]*@)?(\d{1,3}(?:\.\d{1,3}){3})(?=[:/?#]|$)")
_IP_WITH_PORT = re.compile(r"(?:^|[\s,;])(\d{1,3}(?:\.\d{1,3}){3}):\d+(?=[\s,;/]|$)")
_BARE_IP = re.compile(r"^(\d{1,3}(?:\.\d{1,3}){3})$")
_HOST_VARIABLE_SUFFIXES = ("HOST", "ADDR", "ADDRESS", "SERVER", "ENDPOINT", "URL", "URI")
_NON_SERVER_VARIABLE = re.compile(r"(?i)(NO_?PROXY|DNS|NAMESERVER|LISTEN|BIND)")


@control(
    "ACC-12",
    "Servers outside the cluster are reached through a Service, with two addresses or a host name",
    severity="medium",
    for_services=True,
    reason="A program configured with a server's address can't switch to another server when that one fails.",
    remedy="Create a Service without selector and an EndpointSlice of two or more addresses, or an ExternalName "
    "Service; let programs use the Service's name.",
)
def test_external_servers_are_behind_a_service(
    services: Services, workloads: Workloads, snapshot: Snapshot, expect: Expect
) -> None:
    """A Service without a selector must have at least two ready addresses in its EndpointSlices, or in the Endpoints of
    the same name. So must a ServiceEntry with static addresses. Exempt are default/kubernetes, Services that a
    controller owns, and Services whose endpoints are written by pods of the cluster, as Patroni does. An ExternalName
    must be a host name, not an IP address. No environment variable of a workload may contain a server's IP address: in
    a URL, with a port, or alone if the variable's name indicates an address. Loopback and cluster addresses are
    skipped.
    """
    required = thresholds.MIN_ENDPOINTS
    unit = "ready address(es)"
    for service in services.list_objects(Service):
        name = service.spec.external_name
        if service.spec.type == "ExternalName":
            message = f"its ExternalName is the IP address {name}; use a host name"
            expect(service, not _BARE_IP.match(name), message, path="spec.externalName", value=name)
        elif not service.spec.selector and not _has_managed_endpoints(services, service):
            addresses = _manual_addresses(services, service)
            if not addresses and (owner := possible_owner(snapshot, *service.key)):
                expect.uncertain(
                    service, f"has no selector and no endpoints in these manifests, but {owner} may create them"
                )
            else:
                expect.at_least(service, len(addresses), required, unit, path="endpoints", value=addresses)

    for entry in services.list_objects(ServiceEntry):
        spec = entry.typed_spec
        if spec.resolution == "STATIC" and not spec.workload_selector:
            addresses = sorted({endpoint.address for endpoint in spec.endpoints or ()})
            expect.at_least(entry, len(addresses), required, unit, path="spec.endpoints", value=addresses)

    for workload in workloads.all():
        for container_path, container in workload.containers:
            for variable in container.env or ():
                servers = _server_addresses(variable.name, variable.value)
                if servers is not None:
                    outside = [address for address in servers if address not in snapshot.derive(_cluster_addresses)]
                    detail = f"container {container.name} connects to {', '.join(outside)} directly"
                    path = f"{container_path}.env[{variable.name}]"
                    expect(workload, not outside, f"{detail}: use a Service's name", path=path, value=outside)


def _has_managed_endpoints(services: Services, service: Service) -> bool:
    """Return whether a controller or pods of this cluster write the Service's endpoints, or it has no port."""
    if service.key == ("default", "kubernetes") or service.controller is not None or not service.spec.ports:
        return True
    targets = [endpoint.target_ref for endpoint in services.ready_endpoints(service).values()]
    targets_pods = any(target is not None and target.kind == "Pod" for target in targets)
    return targets_pods or bool(workload_allowed_to_update(services.snapshot, service.namespace, "endpoints"))


def _manual_addresses(services: Services, service: Service) -> list[str]:
    """Return the ready addresses of a Service without a selector. In manifests, its Endpoints object counts too."""
    addresses = set(services.ready_endpoints(service))
    endpoints = None if services.snapshot.live else services.snapshot.get_object(Endpoints, *service.key)
    if endpoints is not None:
        addresses |= {address.ip for subset in endpoints.subsets or () for address in subset.addresses or ()}
    return sorted(addresses)


def _server_addresses(name: str, value: str) -> list[str] | None:
    """Return the server IP addresses in an environment variable, or None if the variable names no server.

    A variable names a server if its value has a URL or an IP address with a port, or if its name ends in a word such as
    HOST. Variables such as NO_PROXY or BIND_ADDRESS never do. The list is empty if the server is given by its name.
    Loopback, unspecified, link-local and multicast addresses are omitted.
    """
    looks_like_address = ":" in value and ("://" in value or _IP_WITH_PORT.search(value))
    if not value or not (looks_like_address or name.upper().endswith(_HOST_VARIABLE_SUFFIXES)):
        return None
    if _NON_SERVER_VARIABLE.search(name):
        return None
    addresses = []
    candidates = [*_IP_IN_URL.findall(value), *_IP_WITH_PORT.findall(value), *_BARE_IP.findall(value.strip())]
    for text in dict.fromkeys(candidates):
        address = parse_address(text)  # None for a version number
        if address is not None and not (
            address.is_loopback or address.is_unspecified or address.is_link_local or address.is_multicast
        ):
            addresses.append(text)
    return addresses


def _cluster_addresses(snapshot: Snapshot) -> set[str]:
    """Return the addresses of Services and pods, which APP-35 checks."""
    addresses = {service.spec.cluster_ip for service in snapshot.list_objects(Service)}
    for pod in snapshot.list_objects(Pod):
        addresses |= {pod.status.pod_ip, pod.status.host_ip}
    return addresses
