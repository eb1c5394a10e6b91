"""Names: how programs find each other, and servers outside the cluster."""

from __future__ import annotations

import re

from evenkeel.audit.application.addresses import parsed
from evenkeel.audit.nouns import ClusterDNS, Expect, Profile, Registries, Services, Snapshot, Workloads, control
from evenkeel.kube.objects.access import Endpoints, Service
from evenkeel.kube.objects.istio import ServiceEntry
from evenkeel.kube.objects.pod import Pod
from evenkeel.snapshot.views.operators import changer, maker
from evenkeel.snapshot.views.software import Software

CODES = {1: "FORMERR", 2: "SERVFAIL", 3: "NXDOMAIN", 5: "REFUSED"}


@control(
    "ACC-10",
    "Every pod of the cluster's DNS answers correctly and in time",
    severity="high",
    live=True,
    cluster_wide=True,
    reason="Services find each other by name: if DNS is slow or fails, so does every call between them.",
    remedy="Look at the pod's log and CPU (is it throttled?), at the forward plugin's upstreams, and at its Corefile.",
    source="S0-28",
)
def test_dns_answers(dns: ClusterDNS, services: Services, profile: Profile, expect: Expect) -> None:
    """Each Ready pod behind kube-system's kube-dns Service is asked five times, over TCP through a port-forward, for
    kubernetes.default.svc in the cluster's domain. It answers with the address of that Service, and the median time,
    which includes the way through API server and kubelet, is within the profile's `access.max_dns_s`. Unknown where
    pods/portforward is not allowed.
    """
    asked, right = dns.asked, services.at("default", "kubernetes").addresses
    path = f"dns[{asked.name}]"
    for answer in asked.answers:
        pod = f"Pod kube-system/{answer.pod}"
        if answer.refused:
            expect.uncertain(pod, answer.refused)
        elif expect(pod, not answer.error, answer.error, path=path):
            code = CODES.get(answer.code, str(answer.code)) if answer.code else "no address"
            said = ", ".join(answer.addresses) or code
            message = f"answers {said} instead of {', '.join(sorted(right))}"
            if expect(pod, set(right).intersection(answer.addresses), message, path=path, value=said):
                took, most = answer.typical_s, profile.access.max_dns_s
                message = f"takes {took * 1000:.0f} ms to answer, allowed are {most * 1000:.0f} ms"
                expect(pod, took <= most, message, path=path, value=took)


QUORUM = ("Consul", "ZooKeeper", "etcd", "Nacos")
"""Those that need a majority of their members. Each of Eureka's peers works alone."""
DEFAULTS_S = {"Eureka": 90, "Consul": 30, "Nacos": 15}
"""Defaults in seconds. ZooKeeper's and etcd's clients each choose their own."""


@control(
    "ACC-11",
    "Service registries have a quorum, and drop failed instances within the recovery budget",
    severity="high",
    reason="Without the registry, services can't find each other. While it still lists a failed instance, requests to "
    "that instance fail.",
    remedy="Run three or five members as one cluster, and shorten the heartbeat timeout in the server or the client.",
    source="S0-28, S0-29",
)
def test_registries(registries: Registries, profile: Profile, expect: Expect) -> None:
    """Workloads of Consul, ZooKeeper, etcd and Nacos (by image, in scope; several workloads of one pod each in a
    namespace count as one registry) have an odd number of at least the profile's `access.min_registry_members` members,
    and no setting that prevents a cluster (standalone, -dev). Eureka has at least `min_replicas` peers. Timeouts of
    heartbeats and sessions in environment variables and ConfigMaps are at most `recovery_budget_s`; for Consul, Nacos
    and Eureka the result is unknown without such a setting, since each instance may choose its own.
    """
    stated, budget = set(), profile.recovery_budget_s
    for beat in registries.heartbeats():
        stated.add(beat.product)
        if beat.seconds is None:
            expect.uncertain(beat.subject, f"{beat.path}: can't read {beat.value!r} as a duration")
        else:
            message = f"{beat.product} lists a failed instance for {beat.seconds:g} s, allowed are {budget:g} s"
            expect(beat.subject, beat.seconds <= budget, message, path=beat.path, value=beat.value)

    for product, members in registries.all():
        workload, count = members[0].workload, sum(each.workload.effective_replicas for each in members)
        path, value = workload.replicas_evidence
        wanted = profile.access.min_registry_members if product in QUORUM else profile.min_replicas
        enough = expect.enough(workload, count, wanted, f"member(s) of {product}", path=path, value=value)
        if enough and product in QUORUM:
            message = f"{product} has {count} members: an even number survives no more losses than {count - 1}"
            expect(workload, count % 2, message, path=path, value=value)
        alone = next((set_so for each in members if (set_so := _alone(product, each))), "")
        message = f"{alone} keeps its members from forming a cluster"
        expect(workload, not alone, message, path=members[0].path, value=alone)
        if product in DEFAULTS_S and product not in stated:
            default = f"the default of {product} is {DEFAULTS_S[product]} s"
            expect.uncertain(workload, f"found no setting for the heartbeat timeout; {default}")


def _alone(product: str, member: Software) -> str:
    """The setting that prevents it from forming a cluster; "" for none."""
    if product == "Nacos" and (member.env("MODE") or "").lower() == "standalone":
        return "MODE=standalone"
    return "-dev" if product == "Consul" and "-dev" in member.container.words else ""


_IN_URL = re.compile(r"://(?:[^/@\s]*@)?(\d{1,3}(?:\.\d{1,3}){3})(?=[:/?#]|$)")
_WITH_PORT = re.compile(r"(?:^|[\s,;])(\d{1,3}(?:\.\d{1,3}){3}):\d+(?=[\s,;/]|$)")
_BARE = re.compile(r"^(\d{1,3}(?:\.\d{1,3}){3})$")
_HOST_NAMES = ("HOST", "ADDR", "ADDRESS", "SERVER", "ENDPOINT", "URL", "URI")
_NOT_A_SERVER = re.compile(r"(?i)(NO_?PROXY|DNS|NAMESERVER|LISTEN|BIND)")


@control(
    "ACC-12",
    "Servers outside the cluster are reached through a Service, with two addresses or a host name",
    severity="medium",
    reason="A program configured with a server's address can't switch to another server when that one fails.",
    remedy="Make a Service without selector and an EndpointSlice of two or more addresses, or an ExternalName "
    "Service; let programs use the Service's name.",
    source="S4-33",
)
def test_outside_services(
    services: Services, workloads: Workloads, snapshot: Snapshot, profile: Profile, expect: Expect
) -> None:
    """Services without a selector (except default/kubernetes, those that a controller owns, and those whose endpoints
    pods of the cluster write, as Patroni does) have at least the profile's `min_endpoints` ready addresses in
    EndpointSlices, or in Endpoints of the same name; so has a mesh's ServiceEntry with static addresses. An
    ExternalName is a host name, not an IP address. No environment variable of a workload contains a server's IP
    address, in a URL, with a port, or alone if the variable's name says that it is an address; loopback and cluster
    addresses are left out.
    """
    enough, what = profile.min_endpoints, "ready address(es)"
    for service in services.of(Service):
        name = service.spec.external_name
        if service.spec.type == "ExternalName":
            message = f"its ExternalName is the IP address {name}; use a host name"
            expect(service, not _BARE.match(name), message, path="spec.externalName", value=name)
        elif not service.spec.selector and not _written_by_cluster(services, service):
            addresses = _by_hand(services, service)
            if not addresses and (operated := maker(snapshot, *service.key)):
                expect.uncertain(service, f"no endpoints in these manifests, but {operated} may make them")
            else:
                expect.enough(service, len(addresses), enough, what, path="endpoints", value=addresses)

    for entry in services.of(ServiceEntry):
        declared = entry.declared
        if declared.resolution == "STATIC" and not declared.workload_selector:
            addresses = sorted({e.address for e in declared.endpoints or ()})
            expect.enough(entry, len(addresses), enough, what, path="spec.endpoints", value=addresses)

    for workload in workloads.all():
        for place, container in workload.containers:
            for variable in container.env or ():
                servers = _servers(variable.name, variable.value)
                if servers is not None:
                    outside = [a for a in servers if a not in snapshot.derive(_inside)]
                    there = f"container {container.name} connects to {', '.join(outside)} directly"
                    path = f"{place}.env[{variable.name}]"
                    expect(workload, not outside, f"{there}: use a Service's name", path=path, value=outside)


def _written_by_cluster(services: Services, service: Service) -> bool:
    """Whether its endpoints are made by a controller or pods of this cluster, or by nobody because it has no port."""
    if service.key == ("default", "kubernetes") or service.controller is not None or not service.spec.ports:
        return True
    targets = [endpoint.target_ref for endpoint in services.ready_endpoints(service).values()]
    by_pods = any(target is not None and target.kind == "Pod" for target in targets)
    return by_pods or bool(changer(services.snapshot, service.namespace, "endpoints"))


def _by_hand(services: Services, service: Service) -> list[str]:
    found = set(services.ready_endpoints(service))
    endpoints = None if services.snapshot.live else services.snapshot.named(Endpoints, *service.key)
    if endpoints is not None:
        found |= {a.ip for subset in endpoints.subsets or () for a in subset.addresses or ()}
    return sorted(found)


def _servers(name: str, value: str) -> list[str] | None:
    """Addresses in a URL, with a port, or alone, without loopback and similar ones; None for a variable that names no
    server.
    """
    by_value = ":" in value and ("://" in value or _WITH_PORT.search(value))
    if not value or not (by_value or name.upper().endswith(_HOST_NAMES)):
        return None
    if _NOT_A_SERVER.search(name):
        return None
    found = []
    for text in dict.fromkeys([*_IN_URL.findall(value), *_WITH_PORT.findall(value), *_BARE.findall(value.strip())]):
        at = parsed(text)  # None for a version number
        if at is not None and not (at.is_loopback or at.is_unspecified or at.is_link_local or at.is_multicast):
            found.append(text)
    return found


def _inside(snapshot: Snapshot) -> set[str]:
    """The addresses of Services and pods, which APP-35 checks."""
    found = {service.spec.cluster_ip for service in snapshot.of(Service)}
    for pod in snapshot.of(Pod):
        found |= {pod.status.pod_ip, pod.status.host_ip}
    return found
