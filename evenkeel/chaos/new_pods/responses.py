"""Sends the user's requests both to a canary and to a running pod, and compares the responses."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from contextlib import contextmanager, suppress
from statistics import median_low, mode
from typing import NamedTuple
from urllib.parse import urlsplit

from msgspec.structs import replace

from evenkeel.base.profile import Profile
from evenkeel.chaos.clients.probes import default_requests, health, probes, routes, served, user_probes
from evenkeel.chaos.clients.probes.probes import Probes
from evenkeel.chaos.clients.probes.served import Sent
from evenkeel.chaos.clients.probes.service_requests import allowed_routes
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.history.calls import Call
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import Content, Sample
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import RestError

INTERVAL_S = 0.5
RECENT_CALLS = 8
LAST_CALLS_S = RECENT_CALLS * INTERVAL_S + probes.HANG_S
_OLD, _NEW = "old", "new"
_FORMS = {Content.JSON: " with JSON", Content.MARKUP: " with markup", Content.OPAQUE: " with binary data"}


class Request(NamedTuple):
    probe: Probe
    port: int  # of the container

    @property
    def writes(self) -> bool:
        return self.probe.method not in ("GET", "HEAD") or bool(self.probe.body)


class Comparison(NamedTuple):
    is_pending: bool = False  # a response of the canary is worse, or missing
    failure: str = ""  # how most of its latest responses to a request are worse
    has_served: bool = False  # it did the work that counts as a test of the service


def requests(context: ExperimentContext, profile: Profile) -> list[Request]:
    """Return the policy's requests to the context's application, or else the default ones, each with its port.

    Raises `ProbeError` or `RestError`.
    """
    context = replace(context, internal_routes=allowed_routes(profile))
    if not (context.applications and set(context.internal_routes) - {routes.DNS}):
        return []
    app = context.applications[0]
    services, template = routes.services_of(context.rest, app)
    ports = {
        address: health.port_number(port.target, template)
        for service in services
        for port in service.tcp_ports()
        for address in routes.addresses(service, port, app.namespace, template).values()
    }
    defined = user_probes.from_profile(context, profile)
    inside = defined.inside or default_requests.candidates(context, app).pages
    found = [Request(probe, ports.get(urlsplit(probe.url).netloc, 0)) for probe in inside]
    # An Ingress usually passes the path and the host on to the main port. The old pod's response shows whether it does.
    found += [
        Request(replace(probe, headers={"Host": urlsplit(probe.url).hostname or "", **probe.headers}), port)
        for probe in defined.outside
        if probe.protocol == "http" and not probe.service_proxy
        for port in list(ports.values())[:1]
    ]
    once = {(port, _url(probe, "", port), probe.method, probe.body): Request(probe, port) for probe, port in found}
    return [request for request in once.values() if request.port]


def _url(probe: Probe, address: str, port: int) -> str:
    host = f"[{address}]" if ":" in address else address
    return urlsplit(probe.url)._replace(scheme=probe.protocol, netloc=f"{host}:{port}").geturl()


@contextmanager
def sending(context: ExperimentContext, wanted: Sequence[Request], old: Pod, new: Pod) -> Iterator[Probes | None]:
    """Yield the probe pod that sends the requests, or None if there are none, or no such pod starts."""
    twins = [
        replace(
            probe,
            name=f"{number} {side}",
            url=_url(probe, pod.status.pod_ip, port),
            interval_s=INTERVAL_S,
            timeout_s=probes.HANG_S,
            outside=False,
        )
        for number, (probe, port) in enumerate(wanted)
        for side, pod in ((_OLD, old), (_NEW, new))
    ]
    client, is_running = probes.patient(context, twins), False
    try:
        with suppress(RestError):
            client.start()
            is_running = bool(twins)
        yield client if is_running else None
    finally:
        client.stop()


def compare(client: Probes) -> Comparison:
    """Compare the canary's latest responses with the usual ones of the old pod."""
    sent = {each.probe.name: each for each in client.requests()}
    in_mesh = any(pod.placement.in_mesh for pod in client.pods)
    results = []
    for number in range(len(client.inside) // 2):
        old, new = sent[f"{number} {_OLD}"], sent[f"{number} {_NEW}"]
        if old.throttled or new.throttled:  # a rate limit hides how the pods differ
            results.append(Comparison())
        else:
            latest = Sent(new.probe, new.history.calls[-RECENT_CALLS:])
            result = _compare(Sent(old.probe, old.history.calls), latest, in_mesh=in_mesh)
            # Without an expected text, only the same body tells work from an error page or an empty list.
            is_same = new.probe.expect or {*_bodies(client, new.probe)[-RECENT_CALLS:]} <= {*_bodies(client, old.probe)}
            results.append(result if is_same else result._replace(has_served=False))
    main = [result for result, probe in zip(results, client.inside[::2], strict=True) if probe.is_real]
    return Comparison(
        is_pending=any(result.is_pending for result in results),
        failure=next((result.failure for result in results if result.failure), ""),
        has_served=bool(main) and all(result.has_served for result in main),
    )


def _compare(old: Sent, new: Sent, *, in_mesh: bool) -> Comparison:
    if old.calls and not old.has_response:
        return Comparison()
    if min(len(old.calls), len(new.calls)) < RECENT_CALLS:
        return Comparison(is_pending=True)
    if in_mesh and not new.has_response:  # a proxy has no route to a pod that is no endpoint
        return Comparison()
    forms = set(Content) if old.probe.expect else {_form(call) for call in old.calls if call.ok} or set(Content)
    usual = median_low(_badness(call, forms) for call in old.calls)
    ranks = [_badness(call, forms) for call in new.calls]
    failure = f"{new.probe.request} gets {_describe(new.calls)} from a new pod, and"
    return Comparison(
        is_pending=max(ranks) > usual,
        failure=f"{failure} {_describe(old.calls)} from an old one" if median_low(ranks) > usual else "",
        has_served=new.is_served and not any(ranks),
    )


def _bodies(client: Probes, probe: Probe) -> list[str]:
    return [checksum for pod in client.pods for checksum in pod.checksums(probe.name)]


def _form(call: Call) -> Content:
    return call.content if isinstance(call, Sample) else Content.TEXT


def _describe(calls: Sequence[Call]) -> str:
    forms = [_form(call) for call in calls if call.ok]
    return served.usual_response(calls) + (_FORMS.get(mode(forms), "") if 2 * len(forms) > len(calls) else "")


def _badness(call: Call, forms: Collection[Content]) -> int:
    """Return 0 for work, and more for a redirect or a body of another form, a rejection, and any other failure."""
    status_class = call.status // 100 if isinstance(call, Sample) else 0
    if call.ok:
        return int(status_class > 2 or (_form(call) not in forms and Content.CACHED not in (_form(call), *forms)))
    return 2 if status_class in (3, 4) else 3
