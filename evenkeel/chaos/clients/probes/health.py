"""Reads a workload's own health checks, to use them as default probes and to tell them from a user's real requests."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple
from urllib.parse import quote, unquote

import msgspec

from evenkeel.chaos.history.probe import Probe
from evenkeel.kube.objects.pod import PodTemplate
from evenkeel.kube.objects.pod import Probe as ContainerProbe

CONVENTIONAL_PATHS = ("/healthz", "/livez", "/readyz", "/health")
_URL = re.compile(r"""(?:https?://|localhost|127\.0\.0\.1)[^/\s"';]*(?P<path>[^\s"';|&)]*)""")
_PROBERS_OWN_HEADERS = ("connection", "content-length", "transfer-encoding")


class HealthCheck(NamedTuple):
    scheme: str
    path: str
    headers: dict[str, str]


def health_checks_at_port(port: int | str, template: PodTemplate) -> Iterator[HealthCheck]:
    """Yield the HTTP, HTTPS and gRPC checks that the kubelet sends to this container port.

    Liveness checks come first, because they are the better default probe. A terminating pod may fail its readiness
    check on purpose while it keeps serving requests.
    """
    number = port_number(port, template)
    for _, probe in _probes(template, "liveness", "readiness"):
        get = probe.http_get
        if get is not None and not get.host and port_number(get.port, template) == number:
            given = {header.name.title(): header.value.strip() for header in get.http_headers or ()}
            headers = {
                name: value for name, value in given.items() if value and name.lower() not in _PROBERS_OWN_HEADERS
            }
            yield HealthCheck(get.scheme.lower(), "/" + get.path.removeprefix("/"), headers)
        if probe.grpc is not None and probe.grpc.port == number:
            yield HealthCheck("grpc", "/" + quote(probe.grpc.service or ""), {})


def port_number(port: int | str, template: PodTemplate) -> int:
    if isinstance(port, int):
        return port
    ports = (container_port for container in template.spec.containers or () for container_port in container.ports or ())
    return next((container_port.container_port for container_port in ports if container_port.name == port), 0)


def classify_probe(request: Probe, template: PodTemplate, *, by_user: bool) -> Probe:
    """Return the probe with its description for reports (`probe`) and the flags on its evidence filled in.

    A request is *functional* if the user defined it and it asks for real work: an HTTP request that is not a health
    check, or a TCP request with a body and an expected response.
    """
    probe = request.request
    functional = False
    if request.protocol == "http":
        is_home_page = request.from_profile and request.path == "/"  # many sites also use it as their health check
        role = _role(request.path, template) if request.method in ("GET", "HEAD") and not is_home_page else ""
        probe += f" ({role} path)" if role else ""
        functional = not role
    elif request.protocol == "tcp":
        functional = bool(request.body and request.expect)
    return msgspec.structs.replace(
        request, probe=probe, functional=by_user and functional, rules_out_login=bool(request.expect)
    )


def _role(path: str, template: PodTemplate) -> str:
    probes = _probes(template, "readiness", "liveness", "startup")
    paths = [(role, probe_path) for role, probe in probes for probe_path in _paths(probe)]
    paths += [("health", probe_path) for probe_path in CONVENTIONAL_PATHS]
    return next((role for role, probe_path in paths if _normalize(path).endswith(_normalize(probe_path))), "")


def _paths(probe: ContainerProbe) -> list[str]:
    if probe.http_get is not None:
        return [probe.http_get.path]
    return _URL.findall(" ".join(probe.exec.command or ())) if probe.exec else []


def _normalize(path: str) -> str:
    return "/" + unquote(path.partition("?")[0]).strip("/")


def _probes(template: PodTemplate, *roles: str) -> Iterator[tuple[str, ContainerProbe]]:
    for role in roles:
        for container in template.spec.containers or ():
            if probe := getattr(container, f"{role}_probe"):
                yield role, probe
