"""Chooses the requests to Services for a period that can span several faults.

A real HTTP request is sent as real clients send it: on new connections, on kept-alive connections without retries, and
in a session with cookies.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from statistics import median
from urllib.parse import urlsplit

from msgspec.structs import replace

from evenkeel.base.profile import Profile
from evenkeel.chaos.clients.probes import default_requests, routes, user_probes
from evenkeel.chaos.clients.probes.default_requests import MAX_INTERVAL_S, WARM_UP_S, Candidates, Choice
from evenkeel.chaos.clients.probes.user_probes import ProbeError
from evenkeel.chaos.context.application import Application
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.history.calls import Call
from evenkeel.chaos.history.probe import ON_PORT, Probe

DEFAULT_TIMEOUT_S = 2.0
HEALTH_INTERVAL_S = 0.25  # a database may start a process for each connection
SESSION_INTERVAL_S = 0.5
KEPT_ALIVE = " (kept alive)"
IN_FLIGHT = " (in flight)"
SLOW_REQUEST_S = 0.05  # a faster one is cut hardly more often than any request meets a closing connection
IN_FLIGHT_INTERVAL_S = 0.2  # at least
WITH_COOKIES = " (with cookies)"


def requests_for(context: ExperimentContext, profile: Profile, warm_up_s: float = WARM_UP_S) -> Choice:
    """Return the policy's requests to the applications, and a default for each application that has none.

    Raises `ProbeError` or `ClusterError`.
    """
    context = replace(context, internal_routes=allowed_routes(profile))
    defined = user_probes.from_profile(context, profile)
    probes = [*defined.inside, *defined.outside]
    others = [app for app in context.applications if not any(_leads_to(probe, app) for probe in probes)]
    defaults = default_requests.choose(context, [_on_one_route(context, app) for app in others], warm_up_s)
    return Choice([*probes, *defaults.probes], defaults.rejected)


def named_request(context: ExperimentContext, profile: Profile, request: str, warm_up_s: float) -> list[Probe]:
    """Return the probes for `request`, such as "GET /cart", to the first application. The policy's come first.

    Raises `ProbeError` if there is no such request or it does not succeed, and `ClusterError`.
    """
    context = replace(context, internal_routes=allowed_routes(profile))
    defined = user_probes.from_profile(context, profile)
    if found := [probe for probe in (*defined.inside, *defined.outside) if probe.request == request]:
        return found
    app = context.applications[0]
    path, _, port = request.removeprefix("GET ").partition(ON_PORT)
    pages, health_checks = _on_one_route(context, app, path)
    if request.startswith("GET /") and pages:
        # Match by port number: the request may name a secondary port that is the main port of this Service.
        on_port = [page for page in pages if str(page.example["port"]) == port]
        matching = on_port if port else pages
        found = default_requests.try_pages(context, matching[:1], warm_up_s).probes
    else:
        found = [probe for probe in health_checks if probe.request == request]
    if not found:
        raise ProbeError(f"{request} to {app} does not succeed as it is; define it under `probes` in the policy")
    return found[:1]


def allowed_routes(profile: Profile) -> list[str]:
    """Return the routes that the policy allows the probe pods to use.

    The NodePort is left out if the cluster IP is allowed, because both lead to the same pods.
    """
    allowed = profile.inside_during("all")
    return [route for route in allowed if route != routes.NODE_PORT or routes.SERVICE not in allowed]


def _on_one_route(context: ExperimentContext, app: Application, path: str = "/") -> Candidates:
    pages, checks = default_requests.candidates(context, app, path)
    named = [replace(page, name=page.service) for page in pages[:1] if app.service]
    named += [
        replace(page, name=f"{page.service}:{page.further_port}") for page in pages if named and page.further_port
    ]
    return Candidates(
        [replace(page, timeout_s=DEFAULT_TIMEOUT_S) for page in named],
        [
            replace(check, name=(*named, check)[0].name, interval_s=HEALTH_INTERVAL_S, timeout_s=DEFAULT_TIMEOUT_S)
            for check in sorted(checks, key=is_by_name)[:1]
        ],
    )


def _leads_to(probe: Probe, app: Application) -> bool:
    return probe.application == str(app) and (not app.is_custom or probe.service.endswith(f"/{app.service}"))


def is_by_name(probe: Probe) -> bool:
    return (urlsplit(probe.url).hostname or "").endswith(".svc")


def as_real_clients(probes: Sequence[Probe]) -> list[Probe]:
    """Return the variants of each request (see `_manners`), with unique names such as "GET / to shop/web".

    Together, the variants of a request are sent at about the rate of the original.
    """
    named: dict[str, Probe] = {}
    for probe in probes:
        name = f"{probe.request} to {probe.service}"
        if name in named:
            name += f" #{sum(taken.startswith(name) for taken in named) + 1}"
        named[name] = replace(probe, name=name)
    return [variant for probe in named.values() for variant in _manners(probe)]


def in_flight_copy(probe: Probe, calls: Sequence[Call]) -> Probe | None:
    """Return a copy of a kept-alive probe with about one request running at all times, if its `calls` leave gaps.

    Only a running request shows whether a server that stops waits for it.
    """
    durations_s = [call.duration_s for call in calls if call.ok]
    if probe.outside or not (probe.reuse and durations_s) or (usual_s := median(durations_s)) < SLOW_REQUEST_S:
        return None
    interval_s = max(IN_FLIGHT_INTERVAL_S, usual_s)
    name = probe.name.removesuffix(KEPT_ALIVE) + IN_FLIGHT
    return replace(probe, name=name, interval_s=interval_s) if interval_s < probe.interval_s else None


def _manners(probe: Probe) -> Iterator[Probe]:
    """Yield a real HTTP request for new connections, for kept-alive connections, and for a session with cookies.

    Only probe pods support cookies.
    """
    if probe.protocol != "http" or not probe.is_real:
        yield probe
        return
    half_rate = replace(probe, interval_s=2 * probe.interval_s)
    yield replace(probe, interval_s=min(half_rate.interval_s, MAX_INTERVAL_S))
    yield replace(half_rate, name=probe.name + KEPT_ALIVE, reuse=True)
    if not probe.outside:
        interval_s = max(half_rate.interval_s, SESSION_INTERVAL_S)
        yield replace(probe, name=probe.name + WITH_COOKIES, cookies=True, interval_s=interval_s)
