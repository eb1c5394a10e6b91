"""The service mesh (Istio): its control plane and gateways, the workloads in it, and the rules for each service."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from evenkeel.audit.access.entry import of_istio
from evenkeel.kube.objects.access import Service
from evenkeel.kube.objects.base import Metadata, numbered
from evenkeel.kube.objects.cluster import Namespace
from evenkeel.kube.objects.istio import (
    AuthorizationPolicy,
    ConnectionPool,
    DestinationRule,
    OutlierDetection,
    PeerAuthentication,
    ServiceEntry,
    StreamRoute,
    Subset,
    TrafficPolicy,
    VirtualService,
    WeightedDestination,
)
from evenkeel.kube.objects.knative import KnativeService
from evenkeel.profile import Profile
from evenkeel.snapshot.snapshot import Snapshot, View, remembered
from evenkeel.snapshot.views.services import Services
from evenkeel.snapshot.views.software import image_name
from evenkeel.snapshot.views.workloads import Workload, Workloads

INJECT = "sidecar.istio.io/inject"
MESH = "mesh"  # the gateway of a VirtualService that means every sidecar
DOMAIN = "svc.cluster.local"
_OF_SERVICE = re.compile(r"^([^.*]+)\.([^.]+)\.svc\.(.+)$")


@dataclass(frozen=True)
class Policy:
    """The policy of a service, of one subset or of one port, after inheritance. `path` leads to its trafficPolicy."""

    rule: DestinationRule
    path: str
    subset: Subset | None
    outlier_detection: OutlierDetection | None
    connection_pool: ConnectionPool | None


class Mesh(View):
    """The service mesh: Istio's objects, control plane, gateways and members. Hosts are meant by their full names."""

    def __init__(self, snapshot: Snapshot, profile: Profile) -> None:
        super().__init__(snapshot, profile)
        self.services = Services(snapshot, profile)
        self.workloads = Workloads(snapshot, profile)

    @property
    def present(self) -> bool:
        """Whether there are any objects of a mesh."""
        kinds = (VirtualService, DestinationRule, PeerAuthentication, AuthorizationPolicy)
        return any(self.snapshot.of(kind) for kind in kinds) or bool(self.istiods()) or any(self.meshed())

    @remembered
    def istiods(self) -> list[Workload]:
        found = [w for w in self.workloads.everywhere() if w.replicated and _is_istiod(w)]
        return [w for w in found if not w.asleep] or found  # an old revision scaled to zero is none, unless it is alone

    def gateways(self) -> list[Workload]:
        """Proxies that are not sidecars: ingress, egress, waypoints."""
        return [w for w in self.workloads.everywhere() if of_istio(w) and not w.asleep]

    def _labels(self, namespace: str) -> Mapping[str, str]:
        return self.snapshot.derive(_labels_of_namespaces).get(namespace, {})

    def injected(self, namespace: str, metadata: Metadata, host_network: bool) -> bool:
        """Whether Istio puts a sidecar into a pod, decided as its webhooks do."""
        if host_network:
            return False
        own = (metadata.labels or {}).get(INJECT) or (metadata.annotations or {}).get(INJECT)
        labels = self._labels(namespace)
        if own == "false" or labels.get("istio-injection") == "disabled":
            return False
        revision = "istio.io/rev" in labels or "istio.io/rev" in (metadata.labels or {})
        return own == "true" or labels.get("istio-injection") == "enabled" or revision

    def ambient(self, namespace: str) -> bool:
        """Whether its pods are in the mesh without sidecars."""
        return self._labels(namespace).get("istio.io/dataplane-mode") == "ambient"

    @remembered
    def meshed(self) -> list[Workload]:
        """Workloads in scope whose pods get a sidecar."""
        return [
            each
            for each in self.workloads.all()
            if self.injected(each.namespace, each.template.metadata, each.spec.host_network) and not of_istio(each)
        ]

    def called(self) -> list[Service]:
        """The Services in scope to which the mesh's rules can apply: they have meshed pods, or a route or rule names
        them. Headless ones are left out, since clients call their pods directly.
        """
        meshed = set(self.meshed())
        hosts = {full(r.declared.host, r.namespace) for r in self.snapshot.of(DestinationRule)}
        hosts.update(*map(hosts_of, self.snapshot.of(VirtualService)))
        named = {service_of(host) for host in hosts}
        return [
            service
            for service in (self.services.selecting() if meshed or hosts else ())
            if not service.headless
            and (service.key in named or not meshed.isdisjoint(self.services.workloads(service)))
        ]

    def service(self, host: str) -> Service | None:
        key = service_of(host)
        return self.snapshot.named(Service, *key) if key else None

    def knows(self, host: str, namespace: str) -> bool:
        """Whether a host that a namespace calls is a Service or a ServiceEntry."""
        key = service_of(host)
        if key and (self.snapshot.named(Service, *key) or self.snapshot.named(KnativeService, *key)):
            return True
        for entry in self.snapshot.of(ServiceEntry):
            shown = entry.declared.export_to or ["*"]
            if "*" in shown or namespace in shown or ("." in shown and namespace == entry.namespace):
                own = [full(each, entry.namespace) for each in entry.declared.hosts or ()]
                if any(_covers(each, host) or _covers(host, each) for each in own):
                    return True
        return False

    def rules(self, host: str) -> list[DestinationRule]:
        """The DestinationRules for a host: those that name it, else those with the longest wildcard that matches it."""
        by_host = self.snapshot.derive(_rules)
        if host in by_host:
            return by_host[host]
        patterns = [each for each in self.snapshot.derive(_wildcards) if _covers(each, host)]
        return by_host[max(patterns, key=len)] if patterns else []

    def policies(self, service: Service) -> Iterator[Policy]:
        """The policies that DestinationRules set for a Service: for all of it, each subset and each port."""
        rules = self.rules(f"{service.name}.{service.namespace}.{DOMAIN}")
        ruling = next((r for r in rules if r.declared.traffic_policy is not None), rules[0] if rules else None)
        base = (ruling.declared.traffic_policy if ruling is not None else None) or TrafficPolicy()
        for rule in rules:
            if rule is ruling:
                yield Policy(rule, "spec.trafficPolicy", None, base.outlier_detection, base.connection_pool)
                for path, port in numbered("spec.trafficPolicy.portLevelSettings", base.port_level_settings):
                    # a port's settings replace the destination's as a whole: what they leave out is off
                    yield Policy(rule, path, None, port.outlier_detection, port.connection_pool)
            for path, subset in numbered("spec.subsets", rule.declared.subsets):
                own = subset.traffic_policy
                if own is not None:
                    outlier = own.outlier_detection or base.outlier_detection
                    pool = own.connection_pool or base.connection_pool
                    yield Policy(rule, f"{path}.trafficPolicy", subset, outlier, pool)


def full(host: str, namespace: str) -> str:
    """A name without dots means a Service of the object's own namespace; any other name is taken as it is."""
    return host if "." in host or host == "*" or not host else f"{host}.{namespace}.{DOMAIN}"


def service_of(host: str) -> tuple[str, str] | None:
    """Namespace and name of the Service that a full name means; None for a name outside the cluster's domain."""
    match = _OF_SERVICE.match(host)
    return (match[2], match[1]) if match else None


def splits(virtual: VirtualService) -> Iterator[tuple[str, Sequence[WeightedDestination]]]:
    """The destinations of each route of a VirtualService, and the field that lists them."""
    declared = virtual.declared
    every: Mapping[str, Sequence[StreamRoute] | None] = {
        "http": declared.http,
        "tls": declared.tls,
        "tcp": declared.tcp,
    }
    for kind, routes in every.items():
        for path, each in numbered(f"spec.{kind}", routes):
            yield f"{path}.route", each.route or ()


def hosts_of(virtual: VirtualService) -> set[str]:
    """The hosts that its routes lead to."""
    return {full(each.destination.host, virtual.namespace) for _, split in splits(virtual) for each in split}


def _covers(pattern: str, host: str) -> bool:
    """Whether a host, perhaps with a leading *, means another."""
    return host.endswith(pattern[1:]) if pattern.startswith("*") else pattern == host


def _labels_of_namespaces(snapshot: Snapshot) -> dict[str, Mapping[str, str]]:
    return {each.name: each.labels for each in snapshot.of(Namespace)}


def _is_istiod(workload: Workload) -> bool:
    images = [image_name(c.image) for c in workload.spec.containers or ()]
    return workload.pod_labels.get("app") == "istiod" or "pilot" in images


def _rules(snapshot: Snapshot) -> dict[str, list[DestinationRule]]:
    """By full host, the oldest first: where two conflict, Istio uses the oldest."""
    found: dict[str, list[DestinationRule]] = {}
    for rule in sorted(snapshot.of(DestinationRule), key=lambda r: r.metadata.creation_timestamp or ""):
        found.setdefault(full(rule.declared.host, rule.namespace), []).append(rule)
    return found


def _wildcards(snapshot: Snapshot) -> list[str]:
    return [host for host in snapshot.derive(_rules) if host.startswith("*")]
