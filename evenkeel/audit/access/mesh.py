"""The service mesh (Istio): its control plane and gateways, the workloads in it, and the rules for each service."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from evenkeel.audit.access.entry_points import is_istio_gateway
from evenkeel.base.profile import Profile
from evenkeel.kube.objects.base import Metadata, with_field_paths
from evenkeel.kube.objects.cluster import Namespace
from evenkeel.kube.objects.istio import (
    AuthorizationPolicy,
    ConnectionPool,
    DestinationRule,
    OutlierDetection,
    PeerAuthentication,
    ServiceEntry,
    Subset,
    TrafficPolicy,
    VirtualService,
    route_destinations,
)
from evenkeel.kube.objects.knative import KnativeService
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.snapshot.snapshot import Snapshot, View, cached_per_snapshot
from evenkeel.kube.snapshot.views.services import Services
from evenkeel.kube.snapshot.views.sidecars import istio_injects
from evenkeel.kube.snapshot.views.software import image_name
from evenkeel.kube.snapshot.views.workloads import Workload, Workloads

SERVICE_DOMAIN = "svc.cluster.local"
_SERVICE_HOST_PATTERN = re.compile(r"^([^.*]+)\.([^.]+)\.svc\.(.+)$")


@dataclass(frozen=True)
class EffectivePolicy:
    """The traffic policy of a service, subset or port after inheritance. `path` is its field path in `rule`."""

    rule: DestinationRule
    path: str
    subset: Subset | None
    outlier_detection: OutlierDetection | None
    connection_pool: ConnectionPool | None


class Mesh(View):
    """The Istio service mesh: its objects, control plane, gateways and workloads. Hosts are fully qualified names."""

    def __init__(self, snapshot: Snapshot, profile: Profile) -> None:
        super().__init__(snapshot, profile)
        self.services = Services(snapshot, profile)
        self.workloads = Workloads(snapshot, profile)

    @property
    def is_in_use(self) -> bool:
        """Whether there is any Istio configuration, istiod or workload with a sidecar."""
        kinds = (VirtualService, DestinationRule, PeerAuthentication, AuthorizationPolicy)
        return (
            any(self.snapshot.list_objects(kind) for kind in kinds)
            or bool(self.istiods())
            or any(self.sidecar_workloads())
        )

    @cached_per_snapshot
    def istiods(self) -> list[Workload]:
        """Return the istiod workloads. Those scaled to zero, such as old revisions, count only if there is no other."""
        revisions = [w for w in self.workloads.in_all_namespaces() if w.replicated and _is_istiod(w)]
        return [w for w in revisions if not w.scaled_to_zero] or revisions

    def gateways(self) -> list[Workload]:
        """Return the Istio proxies that are not sidecars: ingress gateways, egress gateways and waypoints."""
        return [w for w in self.workloads.in_all_namespaces() if is_istio_gateway(w) and not w.scaled_to_zero]

    def _labels(self, namespace: str) -> Mapping[str, str]:
        return self.snapshot.derive(_labels_of_namespaces).get(namespace, {})

    def injects_sidecar(self, namespace: str, metadata: Metadata, host_network: bool) -> bool:
        """Return whether Istio injects a sidecar into a pod with this metadata."""
        return not host_network and istio_injects(self._labels(namespace), metadata)

    def is_ambient(self, namespace: str) -> bool:
        """Return whether the namespace is in ambient mode, in which pods join the mesh without sidecars."""
        return self._labels(namespace).get("istio.io/dataplane-mode") == "ambient"

    @cached_per_snapshot
    def sidecar_workloads(self) -> list[Workload]:
        """Return the workloads in scope whose pods get a sidecar."""
        return [
            workload
            for workload in self.workloads.all()
            if self.injects_sidecar(workload.namespace, workload.template.metadata, workload.spec.host_network)
            and not is_istio_gateway(workload)
        ]

    def routed_services(self) -> list[Service]:
        """Return the Services in scope that have pods with sidecars, or that a route or DestinationRule names.

        Headless Services are excluded, because clients connect to their pods directly.
        """
        sidecar_workloads = set(self.sidecar_workloads())
        hosts = {qualified_host(r.typed_spec.host, r.namespace) for r in self.snapshot.list_objects(DestinationRule)}
        hosts.update(*map(destination_hosts, self.snapshot.list_objects(VirtualService)))
        routed_keys = {service_key(host) for host in hosts}
        return [
            service
            for service in (self.services.with_selector() if sidecar_workloads or hosts else ())
            if not service.headless
            and (service.key in routed_keys or not sidecar_workloads.isdisjoint(self.services.workloads(service)))
        ]

    def service(self, host: str) -> Service | None:
        """Return the Service that a fully qualified host refers to, or None."""
        key = service_key(host)
        return self.snapshot.get_object(Service, *key) if key else None

    def host_exists(self, host: str, namespace: str) -> bool:
        """Return whether `host` is a Service, a Knative Service, or a ServiceEntry visible from `namespace`."""
        key = service_key(host)
        if key and (self.snapshot.get_object(Service, *key) or self.snapshot.get_object(KnativeService, *key)):
            return True
        for entry in self.snapshot.list_objects(ServiceEntry):
            exported_to = entry.typed_spec.export_to or ["*"]
            if "*" in exported_to or namespace in exported_to or ("." in exported_to and namespace == entry.namespace):
                entry_hosts = [
                    qualified_host(entry_host, entry.namespace) for entry_host in entry.typed_spec.hosts or ()
                ]
                if any(
                    _host_matches(entry_host, host) or _host_matches(host, entry_host) for entry_host in entry_hosts
                ):
                    return True
        return False

    def destination_rules(self, host: str) -> list[DestinationRule]:
        """Return the DestinationRules that name the host, or else those with the longest matching wildcard."""
        by_host = self.snapshot.derive(_rules_by_host)
        if host in by_host:
            return by_host[host]
        patterns = [pattern for pattern in self.snapshot.derive(_wildcard_hosts) if _host_matches(pattern, host)]
        return by_host[max(patterns, key=len)] if patterns else []

    def effective_policies(self, service: Service) -> Iterator[EffectivePolicy]:
        """Yield the effective traffic policies of a Service: for the whole Service, each port and each subset.

        The primary DestinationRule is the oldest one that has a traffic policy, or else simply the oldest. It sets the
        policies of the Service and its ports. A subset of any rule inherits from it the settings that the subset omits.

        Source: Istio documentation, "Destination Rule".
        """
        destination_rules = self.destination_rules(f"{service.name}.{service.namespace}.{SERVICE_DOMAIN}")
        primary_rule = next(
            (r for r in destination_rules if r.typed_spec.traffic_policy is not None),
            destination_rules[0] if destination_rules else None,
        )
        base = (primary_rule.typed_spec.traffic_policy if primary_rule is not None else None) or TrafficPolicy()
        for rule in destination_rules:
            if rule is primary_rule:
                yield EffectivePolicy(rule, "spec.trafficPolicy", None, base.outlier_detection, base.connection_pool)
                for path, port in with_field_paths("spec.trafficPolicy.portLevelSettings", base.port_level_settings):
                    # Port-level settings inherit nothing from the destination: omitted ones are off.
                    yield EffectivePolicy(rule, path, None, port.outlier_detection, port.connection_pool)
            for path, subset in with_field_paths("spec.subsets", rule.typed_spec.subsets):
                subset_policy = subset.traffic_policy
                if subset_policy is not None:
                    outlier = subset_policy.outlier_detection or base.outlier_detection
                    pool = subset_policy.connection_pool or base.connection_pool
                    yield EffectivePolicy(rule, f"{path}.trafficPolicy", subset, outlier, pool)


def qualified_host(host: str, namespace: str) -> str:
    """Return the fully qualified form of `host`. A name without dots refers to a Service in `namespace`."""
    return host if "." in host or host == "*" or not host else f"{host}.{namespace}.{SERVICE_DOMAIN}"


def service_key(host: str) -> tuple[str, str] | None:
    """Return the (namespace, name) of the Service for a qualified host, or None for a host outside the cluster."""
    match = _SERVICE_HOST_PATTERN.match(host)
    return (match[2], match[1]) if match else None


def destination_hosts(virtual_service: VirtualService) -> set[str]:
    """Return the fully qualified hosts that the routes of a VirtualService lead to."""
    return {
        qualified_host(weighted.destination.host, virtual_service.namespace)
        for _, split in route_destinations(virtual_service)
        for weighted in split
    }


def _host_matches(pattern: str, host: str) -> bool:
    """Return whether `pattern`, which may start with *, matches `host`."""
    return host.endswith(pattern[1:]) if pattern.startswith("*") else pattern == host


def _labels_of_namespaces(snapshot: Snapshot) -> dict[str, Mapping[str, str]]:
    return {namespace.name: namespace.labels for namespace in snapshot.list_objects(Namespace)}


def _is_istiod(workload: Workload) -> bool:
    images = [image_name(c.image) for c in workload.spec.containers or ()]
    return workload.pod_labels.get("app") == "istiod" or "pilot" in images


def _rules_by_host(snapshot: Snapshot) -> dict[str, list[DestinationRule]]:
    """Return the DestinationRules by qualified host, oldest first, because the oldest wins a conflict."""
    by_host: dict[str, list[DestinationRule]] = {}
    for rule in sorted(snapshot.list_objects(DestinationRule), key=lambda r: r.metadata.creation_timestamp or ""):
        by_host.setdefault(qualified_host(rule.typed_spec.host, rule.namespace), []).append(rule)
    return by_host


def _wildcard_hosts(snapshot: Snapshot) -> list[str]:
    return [host for host in snapshot.derive(_rules_by_host) if host.startswith("*")]
