"""Istio's kinds. `spec` stays as it came, so that fields nobody knows can be told; `declared` is it, read strictly.

Fields that later versions dropped are missing here: ACC-32 finds them. An object whose known fields have the wrong type
does not decode, as the API server would refuse it.
"""

from __future__ import annotations

from functools import cached_property
from typing import Any, ClassVar, Generic, TypeVar, cast

import msgspec

from evenkeel.kube.objects.base import Custom, Kind, Model, empty
from evenkeel.kube.objects.pod import LabelSelector

Spec = TypeVar("Spec", bound=Model)
NETWORKING = "networking.istio.io"
SECURITY = "security.istio.io"


class Strict(Custom, Generic[Spec], dict=True, gc=True):
    """A wrong type anywhere in `declared` is an error of decoding."""

    shape: ClassVar[type[Any]]  # of `declared`

    def __post_init__(self) -> None:
        self.declared  # noqa: B018 - read now, kept by cached_property

    @cached_property
    def declared(self) -> Spec:
        return cast(Spec, msgspec.convert(self.spec, self.shape))


class PortSelector(Model):
    number: int = 0


class Destination(Model):
    host: str = ""
    subset: str = ""
    port: PortSelector | None = None


class WeightedDestination(Model):
    destination: Destination = empty(Destination)
    weight: int = 0
    headers: dict[str, Any] | None = None


class Retries(Model):
    attempts: int | None = None
    per_try_timeout: str = ""
    retry_on: str = ""
    retry_remote_localities: bool | None = None
    retry_ignore_previous_hosts: bool | None = None
    backoff: str = ""


class Delegate(Model):
    name: str = ""
    namespace: str = ""


class MirrorDestination(Model):
    destination: Destination = empty(Destination)
    percentage: dict[str, Any] | None = None


class StreamRoute(Model):
    """A TCP or TLS route."""

    match: list[dict[str, Any]] | None = None
    route: list[WeightedDestination] | None = None


class HTTPRoute(StreamRoute):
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
    hosts: list[str] | None = None
    gateways: list[str] | None = None
    http: list[HTTPRoute] | None = None
    tls: list[StreamRoute] | None = None
    tcp: list[StreamRoute] | None = None
    export_to: list[str] | None = None


@Kind("virtualservices", NETWORKING, "v1", also=("v1beta1", "v1alpha3"))
class VirtualService(Strict[VirtualServiceSpec]):
    shape = VirtualServiceSpec


class TCPPool(Model):
    max_connections: int | None = None
    connect_timeout: str = ""
    tcp_keepalive: dict[str, Any] | None = None
    max_connection_duration: str = ""
    idle_timeout: str = ""


class HTTPPool(Model):
    http1_max_pending_requests: int | None = None
    http2_max_requests: int | None = None
    max_requests_per_connection: int | None = None
    max_retries: int | None = None
    idle_timeout: str = ""
    h2_upgrade_policy: str = ""
    use_client_protocol: bool | None = None
    max_concurrent_streams: int | None = None


class ConnectionPool(Model):
    tcp: TCPPool | None = None
    http: HTTPPool | None = None

    @property
    def limited(self) -> bool:
        """Whether it bounds what waits for or works on the service; how long a connection is used bounds nothing."""
        bounds = []
        if self.tcp is not None:
            bounds.append(self.tcp.max_connections)
        if self.http is not None:
            bounds += [self.http.http1_max_pending_requests, self.http.http2_max_requests]
        return any(bound is not None and bound > 0 for bound in bounds)


class OutlierDetection(Model):
    split_external_local_origin_errors: bool | None = None
    consecutive_local_origin_failures: int | None = None
    consecutive_gateway_errors: int | None = None
    consecutive_5xx_errors: int | None = msgspec.field(default=None, name="consecutive5xxErrors")
    interval: str = ""
    base_ejection_time: str = ""
    max_ejection_percent: int | None = None
    min_health_percent: int | None = None


class LoadBalancer(Model):
    simple: str = ""
    consistent_hash: dict[str, Any] | None = None
    locality_lb_setting: dict[str, Any] | None = None
    warmup: dict[str, Any] | None = None


class Policy(Model):
    load_balancer: LoadBalancer | None = None
    connection_pool: ConnectionPool | None = None
    outlier_detection: OutlierDetection | None = None
    tls: dict[str, Any] | None = None


class PortPolicy(Policy):
    port: PortSelector | None = None


class TrafficPolicy(Policy):
    port_level_settings: list[PortPolicy] | None = None
    tunnel: dict[str, Any] | None = None
    proxy_protocol: dict[str, Any] | None = None
    retry_budget: dict[str, Any] | None = None


class Subset(Model):
    name: str = ""
    labels: dict[str, str] | None = None
    traffic_policy: TrafficPolicy | None = None


class DestinationRuleSpec(Model):
    host: str = ""
    traffic_policy: TrafficPolicy | None = None
    subsets: list[Subset] | None = None
    export_to: list[str] | None = None
    workload_selector: LabelSelector | None = None


@Kind("destinationrules", NETWORKING, "v1", also=("v1beta1", "v1alpha3"))
class DestinationRule(Strict[DestinationRuleSpec]):
    shape = DestinationRuleSpec


class WorkloadEndpoint(Model):
    address: str = ""
    ports: dict[str, int] | None = None
    labels: dict[str, str] | None = None
    network: str = ""
    locality: str = ""
    weight: int = 0
    service_account: str = ""


class ServiceEntrySpec(Model):
    hosts: list[str] | None = None
    location: str = "MESH_EXTERNAL"
    resolution: str = "NONE"
    endpoints: list[WorkloadEndpoint] | None = None
    workload_selector: dict[str, Any] | None = None
    export_to: list[str] | None = None
    addresses: list[str] | None = None
    ports: list[dict[str, Any]] | None = None
    subject_alt_names: list[str] | None = None


@Kind("serviceentries", NETWORKING, "v1", also=("v1beta1", "v1alpha3"), name="ServiceEntry")
class ServiceEntry(Strict[ServiceEntrySpec]):
    shape = ServiceEntrySpec


@Kind("gateways", NETWORKING, "v1", also=("v1beta1", "v1alpha3"), name="Gateway")
class IstioGateway(Custom):
    @property
    def selector(self) -> dict[str, str]:
        """Labels of the proxies that it configures."""
        found = self.spec.get("selector")
        return {str(k): str(v) for k, v in found.items()} if isinstance(found, dict) else {}


@Kind("envoyfilters", NETWORKING, "v1alpha3")
class EnvoyFilter(Custom):
    pass


class WorkloadSelector(Model):
    match_labels: dict[str, str] | None = None


class MutualTLS(Model):
    mode: str = "UNSET"


class PeerAuthenticationSpec(Model):
    selector: WorkloadSelector | None = None
    mtls: MutualTLS | None = None
    port_level_mtls: dict[str | int, MutualTLS] | None = None


@Kind("peerauthentications", SECURITY, "v1", also=("v1beta1",))
class PeerAuthentication(Strict[PeerAuthenticationSpec]):
    shape = PeerAuthenticationSpec

    @property
    def mode(self) -> str:
        """STRICT, PERMISSIVE or DISABLE; UNSET inherits from the namespace, then from the mesh."""
        return self.declared.mtls.mode if self.declared.mtls else "UNSET"

    @property
    def of_namespace(self) -> bool:
        """Whether it holds for all of its namespace: it selects no workload."""
        return self.declared.selector is None or not self.declared.selector.match_labels


class Source(Model):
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
    source: Source = empty(Source)


class AuthorizationRule(Model):
    from_: list[From] | None = msgspec.field(default=None, name="from")
    to: list[dict[str, Any]] | None = None
    when: list[dict[str, Any]] | None = None


class AuthorizationPolicySpec(Model):
    selector: WorkloadSelector | None = None
    target_ref: dict[str, Any] | None = None
    target_refs: list[dict[str, Any]] | None = None
    rules: list[AuthorizationRule] | None = None
    action: str = "ALLOW"
    provider: dict[str, Any] | None = None


@Kind("authorizationpolicies", SECURITY, "v1", also=("v1beta1",))
class AuthorizationPolicy(Strict[AuthorizationPolicySpec]):
    shape = AuthorizationPolicySpec


@Kind("requestauthentications", SECURITY, "v1", also=("v1beta1",))
class RequestAuthentication(Custom):
    pass


@Kind("istiooperators", "install.istio.io", "v1alpha1", makes_pods=True)
class IstioOperator(Custom):
    """What istioctl installs Istio from."""


@Kind("istios", "sailoperator.io", "v1", also=("v1alpha1",), namespaced=False, makes_pods=True)
class Istio(Custom):
    """What the Sail operator installs Istio from."""
