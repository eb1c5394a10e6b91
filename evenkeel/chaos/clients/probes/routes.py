"""The routes to an application from inside its cluster: cluster IP, headless Service and NodePort, and cluster DNS.

A *page* is a GET request that Evenkeel guesses, and a *further* port is any port of the application but its main one.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from functools import partial
from typing import Any

import msgspec

from evenkeel.chaos.clients.prober.inside import INTERVAL_S
from evenkeel.chaos.clients.probes import health
from evenkeel.chaos.context import application
from evenkeel.chaos.context.application import Application
from evenkeel.chaos.history.probe import Probe
from evenkeel.kube.objects.networking import Service, ServicePort
from evenkeel.kube.objects.pod import PodTemplate
from evenkeel.kube.rest import Rest, resource_path
from evenkeel.kube.selectors import matches_map

SERVICE = "service"
HEADLESS = "headless"
NODE_PORT = "node-port"
DNS = "dns"
NODE_PLACEHOLDER = "{node}"  # each probe pod replaces it with the address of its own node
MANAGEMENT_PORT_WORDS = frozenset({"metrics", "prometheus", "exporter", "health", "healthz", "management", "admin"})
COMMON_HTTP_PORTS = (3000, 5000, 8000, 8080)  # only to choose the example in a message
DEFAULT_PROBE = Probe(name=DNS, kind=DNS, url="", interval_s=INTERVAL_S, good_status=(200, 399))  # as for kubelets
DNS_PROBE = msgspec.structs.replace(
    DEFAULT_PROBE, url="dns://kubernetes.default.svc", expect="$(KUBERNETES_SERVICE_HOST)"
)
"""A DNS name that exists in every cluster. The kubelet substitutes the expected address."""


def default_probes(
    rest: Rest, applications: Sequence[Application], wanted: Sequence[str], text: str = ""
) -> list[Probe]:
    """Return a health check for each application and route. Only the first application's must return `text`."""
    probes = [DNS_PROBE] if DNS in wanted else []
    for app in applications:
        probes += _on_each_route(rest, app, wanted, partial(_health_check, text), expect=text)
        text = ""
    return probes


def pages(rest: Rest, app: Application, wanted: Sequence[str], path: str = "/") -> list[Probe]:
    """Return a GET request for each route in `wanted` to the main port, and then one to each further HTTP port."""
    probes = _on_each_route(rest, app, wanted, partial(_page, path))
    main = [probe for probe in probes if not app.service or probe.service == f"{app.namespace}/{app.service}"]
    if not main:
        return []
    return [*main, *_further_pages(rest, app, wanted, path, main[0])]


def _further_pages(rest: Rest, app: Application, wanted: Sequence[str], path: str, main: Probe) -> Iterator[Probe]:
    services, template = services_of(rest, app)
    ports = [(service, port) for service in services for port in service.tcp_ports()]
    # Start with the container port behind `main`, whose `example` has the number of its Service port.
    covered = {
        health.port_number(port.target, template)
        for service, port in ports
        if (f"{app.namespace}/{service.name}", port.port) == (main.service, main.example["port"])
    }
    for service, port in ports:
        number = health.port_number(port.target, template)
        if number in covered or not (request := _page(path, [port], template)):
            continue
        if probes := list(_by_route(app, service, template, request, wanted).values()):
            probe = probes[0]  # one route is enough for a further port
            covered.add(number)
            further = msgspec.structs.replace(probe, name=f"{probe.name}:{port.port}", further_port=port.port)
            yield health.classify_probe(further, template, by_user=False)


_Request = tuple[ServicePort, health.HealthCheck]


def _health_check(text: str, ports: Sequence[ServicePort], template: PodTemplate) -> _Request:
    checks = health.health_checks_at_port(ports[0].target, template)
    connect = health.HealthCheck("tcp", "", {})
    check = next((check for check in checks if check.scheme != "https"), connect)  # probe pods have no TLS
    if text and check.scheme != "http":
        check = health.HealthCheck("http", "/", {})
    return ports[0], check


def _page(path: str, ports: Sequence[ServicePort], template: PodTemplate) -> _Request | None:
    """For the path "/", metrics and management ports are skipped: their home page says nothing about the
    application.
    """
    eligible = [port for port in ports if path != "/" or MANAGEMENT_PORT_WORDS.isdisjoint(port.name.split("-"))]
    for port in eligible:
        if _scheme(port, template) == "http" and (port is eligible[0] or _declared_scheme(port) == "http"):
            return port, health.HealthCheck("http", path, _headers(port, template))
    return None


def _declared_scheme(port: ServicePort) -> str:
    words = (port.app_protocol, *port.name.split("-"), {80: "http", 443: "https"}.get(port.port))
    return next((scheme for word in words for scheme in ("http", "https", "grpc") if word == scheme), "tcp")


def _scheme(port: ServicePort, template: PodTemplate) -> str:
    return next((check.scheme for check in health.health_checks_at_port(port.target, template)), _declared_scheme(port))


def _headers(port: ServicePort, template: PodTemplate) -> dict[str, str]:
    checks = health.health_checks_at_port(port.target, template)
    return {name: value for check in checks for name, value in check.headers.items()}


def _example(port: ServicePort, template: PodTemplate) -> dict[str, Any]:
    """Return an example entry of the policy's `probes` for the port.

    The entry is empty for a gRPC port, because the health check is the only gRPC request that a probe can send.
    """
    scheme = _scheme(port, template)
    if scheme == "grpc":
        return {}
    if scheme == "https":
        return {"port": port.port, "path": "/", "service_proxy": "https"}
    if scheme == "tcp" and port.port not in COMMON_HTTP_PORTS:
        return {"port": port.port, "type": "tcp", "body": "REQUEST", "expect_text": "RESPONSE"}
    names = [name for name in _headers(port, template) if name != "Authorization"]
    headers = {name: f"YOUR-{name.upper()}" for name in names}  # their values may be secrets
    return {"port": port.port, "path": "/"} | ({"headers": headers} if headers else {})


def _on_each_route(
    rest: Rest,
    app: Application,
    wanted: Sequence[str],
    choose: Callable[[Sequence[ServicePort], PodTemplate], _Request | None],
    expect: str = "",
) -> list[Probe]:
    services, template = services_of(rest, app)
    by_route: dict[str, Probe] = {}
    for service in services:
        if (ports := service.tcp_ports()) and (request := choose(ports, template)):
            for route, probe in _by_route(app, service, template, request, wanted).items():
                by_route.setdefault(route, msgspec.structs.replace(probe, expect=expect))
    return [health.classify_probe(probe, template, by_user=False) for probe in by_route.values()]


def services_of(rest: Rest, app: Application) -> tuple[list[Service], PodTemplate]:
    """Return the Services that lead to the application, the named one first, and the template of its pods."""
    services = rest.items(resource_path("services", app.namespace), Service)
    template = application.workload(rest, app).spec.template
    selecting = [service for service in services if selects(service, template)]
    selecting.sort(key=lambda service: (service.name != app.service, service.name))
    if app.service and app.is_custom:  # its other Services may lead to other pods
        selecting = selecting[:1]
    return selecting, template


def _by_route(
    app: Application, service: Service, template: PodTemplate, request: _Request, wanted: Sequence[str]
) -> dict[str, Probe]:
    port, check = request
    return {
        route: msgspec.structs.replace(
            DEFAULT_PROBE,
            name=f"{route} {app.namespace}/{service.name}",
            kind="app",
            application=str(app),
            service=f"{app.namespace}/{service.name}",
            url=f"{check.scheme}://{address}{check.path}",
            headers=check.headers,
            example=_example(port, template),
        )
        for route, address in addresses(service, port, app.namespace, template).items()
        if route in wanted
    }


def selects(service: Service, template: PodTemplate) -> bool:
    return matches_map(application.fixed_selector(service), template.metadata.labels or {})


def addresses(service: Service, port: ServicePort, namespace: str, template: PodTemplate) -> dict[str, str]:
    by_route = {}
    if service.headless:
        by_route[HEADLESS] = f"{service.name}.{namespace}.svc:{health.port_number(port.target, template) or port.port}"
    elif service.addresses:
        address = service.addresses[0]
        by_route[SERVICE] = f"[{address}]:{port.port}" if ":" in address else f"{address}:{port.port}"
    if port.node_port and service.spec.external_traffic_policy != "Local":  # else only some nodes answer
        by_route[NODE_PORT] = f"{NODE_PLACEHOLDER}:{port.node_port}"
    return by_route
