"""Finds the traffic that can load the user's service: the policy's requests, and the user's locustfile."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from urllib.parse import urlsplit

from msgspec.structs import replace

from evenkeel.base.profile import Profile
from evenkeel.base.profile.fields import Probe
from evenkeel.chaos.clients.addresses import relay
from evenkeel.chaos.clients.probes import routes, user_probes
from evenkeel.chaos.clients.traffic import locustfile
from evenkeel.chaos.load import safeguards
from evenkeel.chaos.load.context import LoadContext
from evenkeel.chaos.load.load_block import LoadTestError
from evenkeel.chaos.load.traffic import MAX_DURATION_S, STEERED, LoadTraffic
from evenkeel.kube.objects.networking import Service, ServicePort
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.rest import resource_path

NO_TRAFFIC = (
    "give its Service an HTTP request under `probes` in the policy, or add `traffic`; "
    "on an existing cluster, a request that writes also needs `traffic.max_users`"
)
NO_ADDRESS = "give both --app-url URL and --app NAMESPACE/DEPLOYMENT, or name its Service in the policy's `probes`"
READ_METHODS = ("", "GET", "HEAD")
_ONE_USER = LoadTraffic(shape=STEERED, host="", peak=1.0, base=1.0, per_user=1.0, hold=MAX_DURATION_S)


def candidates(context: LoadContext, deployment: Deployment) -> Iterator[LoadTraffic]:
    """Yield the traffic to try. The probes come first, because a locustfile may not reach this Deployment.

    This opens the connection into the cluster that each needs. Raises `LoadTestError` if a probe's port does not exist,
    or its secret can't be read.
    """
    if traffic := _of_policy_probes(context, _services(context, deployment)):
        yield traffic
    users = locustfile.configured(context.settings, context.profile)
    # Require a configured host, because the hosts that the locustfile itself names may be real systems.
    if users is not None and users.host:
        relay.connect_policy(context.settings)
        yield replace(_ONE_USER, user="locustfile", host=users.host, locustfile=users)


def names_any(profile: Profile) -> bool:
    """Return whether the policy has an address that `from_policy` may find."""
    return bool(profile.probes or profile.addressed_services)


def from_policy(context: LoadContext, deployment: Deployment) -> LoadTraffic:
    """Return the policy's requests for a Deployment, or else `GET /` to a Service of it that has an address there.

    Raises `LoadTestError` if the policy names none of its Services.
    """
    services = _services(context, deployment)
    if traffic := _of_policy_probes(context, services):
        return traffic
    names = {"/".join(service.key) for service in services}
    for address in context.profile.addressed_services:
        if address.partition(":")[0] in names:
            host, port = relay.connect(context.cluster, address)
            return replace(_ONE_USER, host=f"http://{host}:{port}", parameters={"path": "/"})
    raise LoadTestError(f"no address of {deployment.reference} is known; {NO_ADDRESS}")


def _services(context: LoadContext, deployment: Deployment) -> list[Service]:
    services = context.rest.items(resource_path("services", deployment.namespace), Service)
    return [service for service in services if routes.selects(service, deployment.spec.template)]


def _of_policy_probes(context: LoadContext, services: Sequence[Service]) -> LoadTraffic | None:
    """Probes of the Service come first. One with a `url` leads to a real system, which is not a copy on kind."""
    may_write = safeguards.flood_users(context.profile, disposable=context.cluster.disposable) > 0
    for service in services:
        probes = context.profile.probes.get("/".join(service.key), ())
        probes = tuple(probe for probe in probes if probe.method in READ_METHODS or may_write)
        outside = [probe for probe in probes if _has_ordinary_url(probe)]
        try:
            if inside := list(filter(is_http, probes)):
                port = user_probes.service_port(inside[0], service)
                to_port = [probe for probe in inside if user_probes.service_port(probe, service) == port]
                return of_probes(to_port, _url(context, service, port))
            if outside and not context.cluster.disposable:
                origin = _origin(outside[0])
                return of_probes([probe for probe in outside if _origin(probe) == origin], origin)
        except ValueError as error:
            raise LoadTestError(f"a probe of {'/'.join(service.key)} in the policy: {error}") from error
    return None


def _has_ordinary_url(probe: Probe) -> bool:
    """Locust's user knows none of a probe's settings for TLS."""
    has_own_tls = probe.ca_file or probe.cert_file or probe.server_name or probe.insecure_skip_verify
    return probe.protocol == "http" and probe.url.startswith(("http://", "https://")) and not has_own_tls


def _origin(probe: Probe) -> str:
    url = urlsplit(probe.url)
    return f"{url.scheme}://{url.netloc}"


def of_probes(probes: Sequence[Probe], url: str) -> LoadTraffic:
    """Return traffic that sends the probes in turn. Raises `ValueError` if a secret can't be read."""
    requests = [_request(probe) for probe in probes]
    parameters: dict[str, str | bool] = {"requests": json.dumps(requests)}
    # Reuse connections for reads, because a new connection for each request would cost this machine more than a cheap
    # read costs the service.
    # Writes don't reuse connections. A request is sent again if the server has just closed its connection, and that
    # must not happen to a write.
    if all(request["method"] in READ_METHODS for request in requests):
        parameters["reuse"] = True
    return replace(_ONE_USER, user="probes", host=url, parameters=parameters)


def is_http(probe: Probe) -> bool:
    return probe.protocol == "http" and not probe.url and probe.service_proxy != "https"


def _request(probe: Probe) -> dict[str, object]:
    request = user_probes.as_probe(probe)
    url = urlsplit(probe.url)
    return {
        "method": request.method,
        "path": probe.path or (url.path or "/") + (url.query and f"?{url.query}"),
        "headers": request.headers,
        "body": request.body,
        "statuses": request.good_status,
        "text": request.expect,
    }


def _url(context: LoadContext, service: Service, port: ServicePort) -> str:
    host, local_port = relay.connect(context.cluster, f"{service.namespace}/{service.name}:{port.port}")
    return f"http://{host}:{local_port}"
