"""Finds the traffic that can load the user's service: the policy's requests, and the user's locustfile."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from evenkeel.base.profile.fields import Probe
from evenkeel.chaos.clients.addresses import relay
from evenkeel.chaos.clients.probes import routes, user_probes
from evenkeel.chaos.clients.traffic import locustfile
from evenkeel.chaos.load.context import LoadContext
from evenkeel.chaos.load.load_block import LoadTestError
from evenkeel.chaos.load.traffic import MAX_DURATION_S, STEERED, LoadTraffic
from evenkeel.kube.objects.networking import Service, ServicePort
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.rest import resource_path

NO_TRAFFIC = "give its Service an HTTP request under `probes` in the policy, or add `traffic`"
_ONE_USER = LoadTraffic(shape=STEERED, host="", peak=1.0, base=1.0, per_user=1.0, hold=MAX_DURATION_S)


def candidates(context: LoadContext, deployment: Deployment) -> Iterator[LoadTraffic]:
    """Yield the traffic to try. The probes come first, because a locustfile may not reach this Deployment.

    This opens the connection into the cluster that each needs. Raises `LoadTestError` if a probe's port does not exist,
    or its secret can't be read.
    """
    for service in context.rest.items(resource_path("services", deployment.namespace), Service):
        probes = list(filter(is_http, context.profile.probes.get("/".join(service.key), ())))
        if probes and routes.selects(service, deployment.spec.template):
            try:
                port = user_probes.service_port(probes[0], service)
                to_port = [probe for probe in probes if user_probes.service_port(probe, service) == port]
                yield of_probes(to_port, _url(context, service, port))
            except ValueError as error:
                raise LoadTestError(f"a probe of {'/'.join(service.key)} in the policy: {error}") from error
            break
    users = locustfile.configured(context.settings, context.profile)
    # Require a configured host, because the hosts that the locustfile itself names may be real systems.
    if users is not None and users.host:
        relay.connect_policy(context.settings)
        yield replace(_ONE_USER, user="locustfile", host=users.host, locustfile=users)


def of_probes(probes: Sequence[Probe], url: str) -> LoadTraffic:
    """Return traffic that sends the probes in turn. Raises `ValueError` if a secret can't be read."""
    requests = [_request(probe) for probe in probes]
    parameters: dict[str, str | bool] = {"requests": json.dumps(requests)}
    # Reuse connections for reads, because a new connection for each request would cost this machine more than a cheap
    # read costs the service.
    # Writes don't reuse connections. A request is sent again if the server has just closed its connection, and that
    # must not happen to a write.
    if all(request["method"] in ("GET", "HEAD") for request in requests):
        parameters["reuse"] = True
    return replace(_ONE_USER, user="probes", host=url, parameters=parameters)


def is_http(probe: Probe) -> bool:
    return probe.protocol == "http" and not probe.url and probe.service_proxy != "https"


def _request(probe: Probe) -> dict[str, object]:
    request = user_probes.as_probe(probe)
    return {
        "method": request.method,
        "path": probe.path or "/",
        "headers": request.headers,
        "body": request.body,
        "statuses": request.good_status,
        "text": request.expect,
    }


def _url(context: LoadContext, service: Service, port: ServicePort) -> str:
    host, local_port = relay.connect(context.cluster, f"{service.namespace}/{service.name}:{port.port}")
    return f"http://{host}:{local_port}"
