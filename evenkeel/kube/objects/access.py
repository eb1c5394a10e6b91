"""How traffic reaches pods."""

from __future__ import annotations

import msgspec

from evenkeel.kube.objects.base import Kind, Model, Object, Reference, Text, empty, numbered


class ServicePort(Model):
    name: str = ""
    port: int = 0
    target_port: int | str | None = None
    protocol: str = "TCP"
    node_port: int = 0
    app_protocol: str | None = None

    @property
    def target(self) -> int | str:
        """The port of the pod, a number or a container port's name; the Service's own unless said otherwise."""
        return self.port if self.target_port is None else self.target_port


class ServiceSpec(Model):
    type: str = "ClusterIP"
    cluster_ip: str = msgspec.field(default="", name="clusterIP")
    cluster_ips: list[str] | None = msgspec.field(default=None, name="clusterIPs")
    selector: dict[str, str] | None = None
    ports: list[ServicePort] | None = None
    external_name: str = ""
    external_ips: list[str] | None = msgspec.field(default=None, name="externalIPs")
    external_traffic_policy: str = ""
    internal_traffic_policy: str | None = None
    publish_not_ready_addresses: bool = False


@Kind("services")
class Service(Object):
    spec: ServiceSpec = empty(ServiceSpec)

    @property
    def headless(self) -> bool:
        return self.spec.cluster_ip == "None"

    @property
    def addresses(self) -> list[str]:
        """Its addresses in the cluster, of both families; none for a headless one."""
        given = dict.fromkeys([self.spec.cluster_ip, *(self.spec.cluster_ips or ())])
        return [address for address in given if address not in ("", "None")]


class EndpointConditions(Model):
    """Absent means true, for both."""

    ready: bool | None = None
    serving: bool | None = None
    terminating: bool | None = None


class Endpoint(Model):
    addresses: list[str] | None = None
    conditions: EndpointConditions = empty(EndpointConditions)
    node_name: str | None = None
    target_ref: Reference | None = None

    @property
    def name(self) -> str:
        """Of its pod; the address of an endpoint that names none."""
        return self.target_ref.name if self.target_ref else next(iter(self.addresses or ()), "")


class EndpointPort(Model):
    name: str | None = None


@Kind("endpointslices", "discovery.k8s.io")
class EndpointSlice(Object):
    address_type: str = ""
    endpoints: list[Endpoint] | None = None
    ports: list[EndpointPort] | None = None

    @property
    def ready(self) -> frozenset[str]:
        """The names of the pods that it offers, whose `ready` is not false."""
        return frozenset(one.name for one in self.endpoints or () if one.conditions.ready is not False)


class EndpointAddress(Model):
    ip: str = ""


class EndpointSubset(Model):
    addresses: list[EndpointAddress] | None = None


@Kind("endpoints", manifests_only=True)
class Endpoints(Object):
    """The old form of endpoints written by hand. A cluster mirrors them into EndpointSlices."""

    subsets: list[EndpointSubset] | None = None


class ServiceBackendPort(Model):
    name: str = ""
    number: int = 0


class IngressServiceBackend(Model):
    name: str = ""
    port: ServiceBackendPort = empty(ServiceBackendPort)


class IngressBackend(Model):
    """A Service, or in `resource` an object of the controller's own."""

    service: IngressServiceBackend | None = None
    resource: Reference | None = None


class IngressPath(Model):
    path: Text = ""
    path_type: str = ""
    backend: IngressBackend = empty(IngressBackend)


class IngressHTTP(Model):
    paths: list[IngressPath] | None = None


class IngressRule(Model):
    host: str = ""
    http: IngressHTTP | None = None


class IngressSpec(Model):
    ingress_class_name: str | None = None
    default_backend: IngressBackend | None = None
    rules: list[IngressRule] | None = None


@Kind("ingresses", "networking.k8s.io")
class Ingress(Object):
    spec: IngressSpec = empty(IngressSpec)

    @property
    def backends(self) -> list[tuple[str, IngressBackend]]:
        """With the field that each stands in."""
        found = [("spec.defaultBackend", self.spec.default_backend)] if self.spec.default_backend is not None else []
        for place, rule in numbered("spec.rules", self.spec.rules):
            for inner, path in numbered(f"{place}.http.paths", rule.http.paths if rule.http else None):
                found.append((f"{inner}.backend", path.backend))
        return found
