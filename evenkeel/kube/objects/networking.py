"""Services, EndpointSlices, Endpoints and Ingresses."""

from __future__ import annotations

import msgspec

from evenkeel.kube.objects.base import FreeText, Kind, Model, Object, Reference, default_instance, with_field_paths


class ServicePort(Model):
    """An entry of a Service's `ports`."""

    name: str = ""
    port: int = 0
    target_port: int | str | None = None
    protocol: str = "TCP"
    node_port: int = 0
    app_protocol: str | None = None

    @property
    def target(self) -> int | str:
        """The target port as a number or a container port's name. It defaults to `port`.

        Source: Kubernetes documentation, "Service".
        """
        return self.port if self.target_port is None else self.target_port


class ServiceSpec(Model):
    """The spec of a Service."""

    type: str = "ClusterIP"
    cluster_ip: str = msgspec.field(default="", name="clusterIP")
    cluster_ips: list[str] | None = msgspec.field(default=None, name="clusterIPs")
    selector: dict[str, str] | None = None
    ports: list[ServicePort] | None = None
    external_name: str = ""
    external_ips: list[str] | None = msgspec.field(default=None, name="externalIPs")
    external_traffic_policy: str = ""
    internal_traffic_policy: str | None = None
    traffic_distribution: str | None = None
    publish_not_ready_addresses: bool = False


@Kind("services")
class Service(Object):
    """A Service resource."""

    spec: ServiceSpec = default_instance(ServiceSpec)

    @property
    def headless(self) -> bool:
        """Whether the Service has `clusterIP: None`."""
        return self.spec.cluster_ip == "None"

    @property
    def addresses(self) -> list[str]:
        """The Service's cluster IPs, of both address families. A headless Service has none."""
        cluster_ips = dict.fromkeys([self.spec.cluster_ip, *(self.spec.cluster_ips or ())])
        return [address for address in cluster_ips if address not in ("", "None")]

    def tcp_ports(self, name_or_number: str | int | None = None) -> list[ServicePort]:
        """Return the Service's TCP ports. If a name or number is given, return only the port that has it."""
        ports = (port for port in self.spec.ports or () if port.protocol == "TCP")
        return [port for port in ports if not name_or_number or str(name_or_number) in (str(port.port), port.name)]


class EndpointConditions(Model):
    """The conditions of an endpoint. An absent `ready` or `serving` counts as true.

    Source: Kubernetes documentation, "EndpointSlice" in the API reference.
    """

    ready: bool | None = None
    serving: bool | None = None
    terminating: bool | None = None


class Endpoint(Model):
    """One endpoint of an EndpointSlice."""

    addresses: list[str] | None = None
    conditions: EndpointConditions = default_instance(EndpointConditions)
    node_name: str | None = None
    target_ref: Reference | None = None

    @property
    def name(self) -> str:
        """The name of the endpoint's pod, or its first address if it has no `targetRef`."""
        return self.target_ref.name if self.target_ref else next(iter(self.addresses or ()), "")


class EndpointPort(Model):
    """A port of a Service's endpoints."""

    name: str | None = None
    port: int | None = None
    protocol: str = "TCP"


@Kind("endpointslices", "discovery.k8s.io")
class EndpointSlice(Object):
    """An EndpointSlice resource."""

    address_type: str = ""
    endpoints: list[Endpoint] | None = None
    ports: list[EndpointPort] | None = None

    @property
    def ready(self) -> frozenset[str]:
        """The names of the endpoints whose `ready` condition is not false."""
        return frozenset(endpoint.name for endpoint in self.endpoints or () if endpoint.conditions.ready is not False)


class EndpointAddress(Model):
    """An address in an Endpoints object."""

    ip: str = ""


class EndpointSubset(Model):
    """A set of addresses with the same ports in an Endpoints object."""

    addresses: list[EndpointAddress] | None = None


@Kind("endpoints", manifests_only=True)
class Endpoints(Object):
    """A legacy Endpoints resource. A cluster mirrors manually created ones into EndpointSlices.

    Source: Kubernetes documentation, "EndpointSlices".
    """

    subsets: list[EndpointSubset] | None = None


class ServiceBackendPort(Model):
    """The name or number of the Service port to which an Ingress routes."""

    name: str = ""
    number: int = 0


class IngressServiceBackend(Model):
    """The Service to which an Ingress routes."""

    name: str = ""
    port: ServiceBackendPort = default_instance(ServiceBackendPort)


class IngressBackend(Model):
    """The backend of an Ingress: either a Service or a controller-specific `resource`."""

    service: IngressServiceBackend | None = None
    resource: Reference | None = None


class IngressPath(Model):
    """A path of an Ingress rule, with its backend."""

    path: FreeText = ""
    path_type: str = ""
    backend: IngressBackend = default_instance(IngressBackend)


class IngressHTTP(Model):
    """The HTTP paths of an Ingress rule."""

    paths: list[IngressPath] | None = None


class IngressRule(Model):
    """A rule of an Ingress."""

    host: str = ""
    http: IngressHTTP | None = None


class IngressTLS(Model):
    """The Secret with the certificate for some hosts of an Ingress."""

    hosts: list[str] | None = None
    secret_name: str | None = None


class IngressSpec(Model):
    """The spec of an Ingress."""

    ingress_class_name: str | None = None
    default_backend: IngressBackend | None = None
    rules: list[IngressRule] | None = None
    tls: list[IngressTLS] | None = None


@Kind("ingresses", "networking.k8s.io")
class Ingress(Object):
    """An Ingress resource."""

    spec: IngressSpec = default_instance(IngressSpec)

    @property
    def backends(self) -> list[tuple[str, IngressBackend]]:
        """The default backend and the backends of all rules, each with its field path."""
        backends = [("spec.defaultBackend", self.spec.default_backend)] if self.spec.default_backend is not None else []
        for rule_field, rule in with_field_paths("spec.rules", self.spec.rules):
            for path_field, path in with_field_paths(
                f"{rule_field}.http.paths", rule.http.paths if rule.http else None
            ):
                backends.append((f"{path_field}.backend", path.backend))
        return backends


class IngressClassSpec(Model):
    """The spec of an IngressClass."""

    controller: str = ""
    parameters: Reference | None = None


@Kind("ingressclasses", "networking.k8s.io", namespaced=False, optional=True)
class IngressClass(Object):
    """An IngressClass resource."""

    spec: IngressClassSpec = default_instance(IngressClassSpec)
