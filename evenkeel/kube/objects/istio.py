"""Istio resources. `spec` stays unstructured so that unknown fields can be found, and `typed_spec` is its typed form.

Fields that later Istio versions removed are deliberately missing, so that ACC-32 reports them. An object with a wrongly
typed known field does not decode, because the API server would reject it.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from typing import Any, ClassVar, cast

import msgspec

from evenkeel.kube.objects.base import CustomResource, Kind, Model, default_instance, with_field_paths
from evenkeel.kube.objects.pod import LabelSelector

NETWORKING = "networking.istio.io"
SECURITY = "security.istio.io"
MESH_GATEWAY = "mesh"  # the gateway of a VirtualService that means every sidecar


class TypedResource[Spec: Model](CustomResource, dict=True, gc=True):
    """A custom resource whose spec is validated against `spec_type` when it is decoded."""

    spec_type: ClassVar[type[Any]]  # of `typed_spec`

    def __post_init__(self) -> None:
        self.typed_spec  # noqa: B018 - read now, kept by cached_property

    @cached_property
    def typed_spec(self) -> Spec:
        """The spec, converted to `spec_type`."""
        return cast(Spec, msgspec.convert(self.spec, self.spec_type))


class PortSelector(Model):
    """The port of an Istio destination."""

    number: int = 0


class Destination(Model):
    """The host, subset and port to which a VirtualService routes."""

    host: str = ""
    subset: str = ""
    port: PortSelector | None = None


class WeightedDestination(Model):
    """A destination of a VirtualService route, with its share of the traffic."""

    destination: Destination = default_instance(Destination)
    weight: int = 0
    headers: dict[str, Any] | None = None


class Retries(Model):
    """The retry policy of a VirtualService route."""

    attempts: int | None = None
    per_try_timeout: str = ""
    retry_on: str = ""
    retry_remote_localities: bool | None = None
    retry_ignore_previous_hosts: bool | None = None
    backoff: str = ""


class Delegate(Model):
    """A reference to the VirtualService to which a route is delegated."""

    name: str = ""
    namespace: str = ""


class MirrorDestination(Model):
    """A destination to which a VirtualService mirrors requests."""

    destination: Destination = default_instance(Destination)
    percentage: dict[str, Any] | None = None


class StreamRoute(Model):
    """A TCP or TLS route of a VirtualService."""

    match: list[dict[str, Any]] | None = None
    route: list[WeightedDestination] | None = None


class HTTPRoute(StreamRoute):
    """An HTTP route of a VirtualService."""

    name: str = ""
    redirect: dict[str, Any] | None = None
    direct_response: dict[str, Any] | None = None
    delegate: Delegate | None = None
    rewrite: dict[str, Any] | None = None
    timeout: str = ""
    retries: Retries | None = None
    fault: dict[str, Any] | None = None
    mirror: Destination | None = None
    mirrors: list[MirrorDestination] | None = None
    mirror_percentage: dict[str, Any] | None = None
    cors_policy: dict[str, Any] | None = None
    headers: dict[str, Any] | None = None


class VirtualServiceSpec(Model):
    """The spec of a VirtualService."""

    hosts: list[str] | None = None
    gateways: list[str] | None = None
    http: list[HTTPRoute] | None = None
    tls: list[StreamRoute] | None = None
    tcp: list[StreamRoute] | None = None
    export_to: list[str] | None = None


@Kind("virtualservices", NETWORKING, "v1", other_versions=("v1beta1", "v1alpha3"))
class VirtualService(TypedResource[VirtualServiceSpec]):
    """An Istio VirtualService resource."""

    spec_type = VirtualServiceSpec


def route_destinations(virtual_service: VirtualService) -> Iterator[tuple[str, Sequence[WeightedDestination]]]:
    """Yield the field path and the weighted destinations of each route of a VirtualService."""
    spec = virtual_service.typed_spec
    routes_by_protocol: Mapping[str, Sequence[StreamRoute] | None] = {
        "http": spec.http,
        "tls": spec.tls,
        "tcp": spec.tcp,
    }
    for protocol, routes in routes_by_protocol.items():
        for path, route in with_field_paths(f"spec.{protocol}", routes):
            yield f"{path}.route", route.route or ()


class TCPPool(Model):
    """The TCP settings of a DestinationRule's connection pool."""

    max_connections: int | None = None
    connect_timeout: str = ""
    tcp_keepalive: dict[str, Any] | None = None
    max_connection_duration: str = ""
    idle_timeout: str = ""


class HTTPPool(Model):
    """The HTTP settings of a DestinationRule's connection pool."""

    http1_max_pending_requests: int | None = None
    http2_max_requests: int | None = None
    max_requests_per_connection: int | None = None
    max_retries: int | None = None
    idle_timeout: str = ""
    h2_upgrade_policy: str = ""
    use_client_protocol: bool | None = None
    max_concurrent_streams: int | None = None


class ConnectionPool(Model):
    """The `connectionPool` settings of a traffic policy."""

    tcp: TCPPool | None = None
    http: HTTPPool | None = None

    @property
    def limited(self) -> bool:
        """Whether connections, pending requests or concurrent requests are limited. Lifetimes don't count."""
        bounds = []
        if self.tcp is not None:
            bounds.append(self.tcp.max_connections)
        if self.http is not None:
            bounds += [self.http.http1_max_pending_requests, self.http.http2_max_requests]
        return any(bound is not None and bound > 0 for bound in bounds)


class OutlierDetection(Model):
    """The settings by which a DestinationRule ejects failing endpoints."""

    split_external_local_origin_errors: bool | None = None
    consecutive_local_origin_failures: int | None = None
    consecutive_gateway_errors: int | None = None
    consecutive_5xx_errors: int | None = msgspec.field(default=None, name="consecutive5xxErrors")
    interval: str = ""
    base_ejection_time: str = ""
    max_ejection_percent: int | None = None
    min_health_percent: int | None = None


class LoadBalancer(Model):
    """The load balancing settings of a DestinationRule."""

    simple: str = ""
    consistent_hash: dict[str, Any] | None = None
    locality_lb_setting: dict[str, Any] | None = None
    warmup: dict[str, Any] | None = None


class Policy(Model):
    """The settings that a traffic policy and its port-level overrides have in common."""

    load_balancer: LoadBalancer | None = None
    connection_pool: ConnectionPool | None = None
    outlier_detection: OutlierDetection | None = None
    tls: dict[str, Any] | None = None


class PortPolicy(Policy):
    """The traffic policy of a DestinationRule for one port."""

    port: PortSelector | None = None


class TrafficPolicy(Policy):
    """The traffic policy of a DestinationRule or of one of its subsets."""

    port_level_settings: list[PortPolicy] | None = None
    tunnel: dict[str, Any] | None = None
    proxy_protocol: dict[str, Any] | None = None
    retry_budget: dict[str, Any] | None = None


class Subset(Model):
    """A named subset of a service's endpoints in a DestinationRule."""

    name: str = ""
    labels: dict[str, str] | None = None
    traffic_policy: TrafficPolicy | None = None


class DestinationRuleSpec(Model):
    """The spec of a DestinationRule."""

    host: str = ""
    traffic_policy: TrafficPolicy | None = None
    subsets: list[Subset] | None = None
    export_to: list[str] | None = None
    workload_selector: LabelSelector | None = None


@Kind("destinationrules", NETWORKING, "v1", other_versions=("v1beta1", "v1alpha3"))
class DestinationRule(TypedResource[DestinationRuleSpec]):
    """An Istio DestinationRule resource."""

    spec_type = DestinationRuleSpec


class WorkloadEndpoint(Model):
    """An endpoint of a ServiceEntry."""

    address: str = ""
    ports: dict[str, int] | None = None
    labels: dict[str, str] | None = None
    network: str = ""
    locality: str = ""
    weight: int = 0
    service_account: str = ""


class ServiceEntrySpec(Model):
    """The spec of a ServiceEntry."""

    hosts: list[str] | None = None
    location: str = "MESH_EXTERNAL"
    resolution: str = "NONE"
    endpoints: list[WorkloadEndpoint] | None = None
    workload_selector: dict[str, Any] | None = None
    export_to: list[str] | None = None
    addresses: list[str] | None = None
    ports: list[dict[str, Any]] | None = None
    subject_alt_names: list[str] | None = None


@Kind("serviceentries", NETWORKING, "v1", other_versions=("v1beta1", "v1alpha3"), name="ServiceEntry")
class ServiceEntry(TypedResource[ServiceEntrySpec]):
    """An Istio ServiceEntry resource."""

    spec_type = ServiceEntrySpec


@Kind("gateways", NETWORKING, "v1", other_versions=("v1beta1", "v1alpha3"), name="Gateway")
class IstioGateway(CustomResource):
    """An Istio Gateway resource, as distinct from the Gateway API's."""

    @property
    def selector(self) -> dict[str, str]:
        """The labels of the proxy pods that the Gateway configures."""
        labels = self.spec.get("selector")
        return {str(k): str(v) for k, v in labels.items()} if isinstance(labels, dict) else {}


@Kind("sidecars", NETWORKING, "v1", other_versions=("v1beta1", "v1alpha3"))
class Sidecar(CustomResource):
    """An Istio Sidecar resource, which lists the hosts that workloads can reach."""


@Kind("envoyfilters", NETWORKING, "v1alpha3")
class EnvoyFilter(CustomResource):
    """An Istio EnvoyFilter resource."""


class WorkloadSelector(Model):
    """The labels of the pods to which an Istio policy applies."""

    match_labels: dict[str, str] | None = None


class MutualTLS(Model):
    """The mutual TLS mode of a PeerAuthentication."""

    mode: str = "UNSET"


class PeerAuthenticationSpec(Model):
    """The spec of a PeerAuthentication."""

    selector: WorkloadSelector | None = None
    mtls: MutualTLS | None = None
    port_level_mtls: dict[str | int, MutualTLS] | None = None


@Kind("peerauthentications", SECURITY, "v1", other_versions=("v1beta1",))
class PeerAuthentication(TypedResource[PeerAuthenticationSpec]):
    """An Istio PeerAuthentication resource."""

    spec_type = PeerAuthenticationSpec

    @property
    def mode(self) -> str:
        """The mTLS mode: STRICT, PERMISSIVE, DISABLE, or UNSET to inherit from the namespace and then the mesh."""
        return self.typed_spec.mtls.mode if self.typed_spec.mtls else "UNSET"

    @property
    def namespace_wide(self) -> bool:
        """Whether the policy has no workload selector, and so applies to its whole namespace."""
        return self.typed_spec.selector is None or not self.typed_spec.selector.match_labels


class Source(Model):
    """The source of a request in an AuthorizationPolicy rule."""

    principals: list[str] | None = None
    not_principals: list[str] | None = None
    request_principals: list[str] | None = None
    not_request_principals: list[str] | None = None
    namespaces: list[str] | None = None
    not_namespaces: list[str] | None = None
    service_accounts: list[str] | None = None
    not_service_accounts: list[str] | None = None
    ip_blocks: list[str] | None = None
    not_ip_blocks: list[str] | None = None
    remote_ip_blocks: list[str] | None = None
    not_remote_ip_blocks: list[str] | None = None


class From(Model):
    """An entry in the `from` list of an AuthorizationPolicy rule."""

    source: Source = default_instance(Source)


class AuthorizationRule(Model):
    """A rule of an AuthorizationPolicy."""

    from_: list[From] | None = msgspec.field(default=None, name="from")
    to: list[dict[str, Any]] | None = None
    when: list[dict[str, Any]] | None = None


class AuthorizationPolicySpec(Model):
    """The spec of an AuthorizationPolicy."""

    selector: WorkloadSelector | None = None
    target_ref: dict[str, Any] | None = None
    target_refs: list[dict[str, Any]] | None = None
    rules: list[AuthorizationRule] | None = None
    action: str = "ALLOW"
    provider: dict[str, Any] | None = None


@Kind("authorizationpolicies", SECURITY, "v1", other_versions=("v1beta1",))
class AuthorizationPolicy(TypedResource[AuthorizationPolicySpec]):
    """An Istio AuthorizationPolicy resource."""

    spec_type = AuthorizationPolicySpec


@Kind("requestauthentications", SECURITY, "v1", other_versions=("v1beta1",))
class RequestAuthentication(CustomResource):
    """An Istio RequestAuthentication resource."""


@Kind("istiooperators", "install.istio.io", "v1alpha1", creates_pods=True)
class IstioOperator(CustomResource):
    """An IstioOperator resource, from which istioctl installs Istio."""


@Kind("istios", "sailoperator.io", "v1", other_versions=("v1alpha1",), namespaced=False, creates_pods=True)
class Istio(CustomResource):
    """An Istio resource, from which the Sail operator installs Istio."""
