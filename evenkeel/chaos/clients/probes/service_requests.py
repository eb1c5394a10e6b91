"""Sends requests to Services as real clients do, for as long as several faults take.

Each request is sent on new connections, on kept-alive ones without retries, and in a session with cookies. The probe
pods wait for `HANG_S` whatever a request's own timeout is, so that a late response differs from none.
"""

from __future__ import annotations

import secrets
import time
from collections.abc import Collection, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from http import HTTPStatus
from itertools import chain
from math import inf
from urllib.parse import urlsplit

from msgspec import Struct
from msgspec.structs import replace

from evenkeel.base import progress
from evenkeel.base.profile import Profile
from evenkeel.base.timing.waiting import attempts, wait_until
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.clients import access
from evenkeel.chaos.clients.prober import inside
from evenkeel.chaos.clients.prober.config import ON_PORT, Config, Target
from evenkeel.chaos.clients.prober.prober import Prober
from evenkeel.chaos.clients.prober.sample import Outcome, Recording, Sample, conclusive
from evenkeel.chaos.clients.probes import placements, routes, startup, user_probes
from evenkeel.chaos.clients.probes.client import Client
from evenkeel.chaos.clients.probes.probe_pods import LIFETIME_S, ProbePods
from evenkeel.chaos.clients.probes.served import LOGIN_PAGE, Sent
from evenkeel.chaos.clients.probes.user_probes import ProbeError
from evenkeel.chaos.context.application import Application
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.history.calls import RESOLUTION_S, Call, CallHistory
from evenkeel.chaos.safety import safety_session
from evenkeel.chaos.safety.state import state_directory

HANG_S = 10.0  # the longest timeout that a probe pod supports
DEFAULT_TIMEOUT_S = 2.0
HEALTH_INTERVAL_S = 0.25  # a database may start a process for each connection
SESSION_INTERVAL_S = 0.5
MAX_INTERVAL_S = RESOLUTION_S / 2  # of new connections; with fewer, every pause between two might hide an outage
TRIAL_S = 1.5  # for which a request that nobody has defined must succeed before it is used
WARM_UP_S = 60.0  # for which a service with new containers may keep failing, before that counts as lasting
POLL_S = 0.5
READ_TIMEOUT_S = 5.0
KEPT_ALIVE = " (kept alive)"
WITH_COOKIES = " (with cookies)"


class Series(Struct, frozen=True):
    """The calls of one request in one manner."""

    target: Target
    history: CallHistory


class Choice(Struct, frozen=True):
    """The requests to send, and the failed calls of the default requests that were tried in vain."""

    targets: list[Target] = []
    rejected: list[Sent] = []


def requests_for(context: ExperimentContext, profile: Profile, warm_up_s: float = WARM_UP_S) -> Choice:
    """Return the policy's requests to the applications, and a default for each application that has none.

    The default is `GET /` if its Service responds to that within `warm_up_s` seconds, which a probe pod tries.
    Otherwise it is a health check.

    Raises:
        ProbeError: One of the policy's requests can't be sent as it is defined.
        ClusterError: A request to the API failed, or no probe pod starts.
    """
    context = replace(context, internal_routes=allowed_routes(profile))
    defined = user_probes.from_profile(context, profile)
    targets = [*defined.inside, *defined.outside]
    others = [app for app in context.applications if not any(_leads_to(target, app) for target in targets)]
    guesses = {page.name: page for app in others for page in _pages(context, app)}
    pages = try_pages(context, list(guesses.values()), warm_up_s)
    for app in others:
        targets += [page for page in pages.targets if _leads_to(page, app)] or _health_checks(context, app)[:1]
    return Choice(targets, pages.rejected)


def named_request(context: ExperimentContext, profile: Profile, request: str, warm_up_s: float) -> list[Target]:
    """Return the requests to the first application with this method and path. A GET request need not be defined.

    Raises:
        ProbeError: There is none, or it does not work.
        ClusterError: A request to the API failed, or no probe pod starts.
    """
    context = replace(context, internal_routes=allowed_routes(profile))
    defined = user_probes.from_profile(context, profile)
    if found := [each for each in (*defined.inside, *defined.outside) if each.request == request]:
        return found
    app = context.applications[0]
    path, _, port = request.removeprefix("GET ").partition(ON_PORT)
    if request.startswith("GET /") and (pages := _pages(context, app, path)):
        # What was a further port of the application can be the main one of the Service that is named now.
        on_port = [page for page in pages if str(page.example["port"]) == port]
        found = try_pages(context, (on_port if port else pages)[:1], warm_up_s).targets
    else:
        found = [each for each in _health_checks(context, app) if each.request == request]
    if not found:
        raise ProbeError(f"{request} to {app} does not succeed as it is; define it under `probes` in the policy")
    return found[:1]


def allowed_routes(profile: Profile) -> list[str]:
    """Return the routes that the pods use. A node port leads to the same pods as the cluster IP."""
    allowed = profile.inside_during("all")
    return [route for route in allowed if route != routes.NODE_PORT or routes.SERVICE not in allowed]


def _pages(context: ExperimentContext, app: Application, path: str = "/") -> list[Target]:
    """Return one GET request to each port of the application that is said to speak HTTP."""
    pages = routes.pages(context.rest, app, context.internal_routes, path) if app.service else []
    named = [replace(page, name=page.service) for page in pages[:1]]
    named += [replace(page, name=f"{page.service}:{page.further_port}") for page in pages if page.further_port]
    return [replace(page, timeout_s=DEFAULT_TIMEOUT_S) for page in named]


def _leads_to(target: Target, app: Application) -> bool:
    return target.application == str(app) and (not app.is_custom or target.service.endswith(f"/{app.service}"))


def _health_checks(context: ExperimentContext, app: Application) -> list[Target]:
    wanted = [route for route in context.internal_routes if route != routes.DNS]
    targets = sorted(placements.usable(context, routes.default_targets(context.rest, [app], wanted)), key=is_by_name)
    return [replace(each, interval_s=HEALTH_INTERVAL_S, timeout_s=DEFAULT_TIMEOUT_S) for each in targets]


def is_by_name(target: Target) -> bool:
    """Return whether a request goes to a headless Service, whose addresses the cluster's DNS may cache."""
    return (urlsplit(target.url).hostname or "").endswith(".svc")


def try_pages(context: ExperimentContext, guesses: Sequence[Target], warm_up_s: float) -> Choice:
    """Choose those that succeed within `warm_up_s` seconds. From then on, a redirect in place of a page is a failure.

    What may be a login page only shows that its service is reachable. A further port needs the main one.

    Raises:
        ClusterError: A request to the API failed, or no probe pod starts.
    """
    if not guesses:
        return Choice()
    searches = {guess.name: _signs_of_login(guess) for guess in guesses}
    with sending(context, [*guesses, *chain(*searches.values())]) as sender:
        until = time.monotonic() + TRIAL_S
        wait_until(lambda: all(each.history.is_complete(until) for each in sender.series()), TRIAL_S + HANG_S + 1)
        trials: dict[str, list[Sample]] = {}
        waiting = {guess.name for guess in guesses}
        for _ in attempts(warm_up_s, POLL_S):
            trials |= {
                each.target.name: _latest(each.history) for each in sender.series() if each.target.name in waiting
            }
            waiting = {name for name in waiting if not trials[name] or any(map(_may_be_warming_up, trials[name]))}
            if not waiting:
                break
            progress.report(f"waiting for {join_truncated(sorted(waiting))} to respond")
        matched = {series.target.name for series in sender.series() if any(call.ok for call in series.history.calls)}
    working, rejected = [], []
    for guess in guesses:
        if (calls := trials[guess.name]) and all(call.ok for call in calls):
            statuses = [call.status // 100 * 100 for call in calls]
            timeout_s = min(HANG_S, max(guess.timeout_s, 4 * max(call.duration_s for call in calls)))
            page = replace(guess, good_status=(min(statuses), max(statuses) + 99), timeout_s=timeout_s)
            is_login = any(search.name in matched for search in searches[guess.name])
            if is_login:  # it may store a session for each request
                page = replace(at_half_rate(page), probe=page.probe + LOGIN_PAGE)
            working.append(page)
        else:
            rejected.append(Sent(guess, [call for call in calls if not call.ok]))
    failing = {target.application for target, _ in rejected if not target.further_port}
    return Choice([page for page in working if not (page.further_port and page.application in failing)], rejected)


def _signs_of_login(page: Target) -> list[Target]:
    """Return requests that succeed if a home page has a password field, or if a path that doesn't exist gets HTML too.

    A login filter responds alike to every path, and so does the static shell of a single-page application. The probe
    pods return no bodies, but can look for a text in them.
    """
    if not page.is_real or not page.url.endswith("/") or page.path != "/":
        return []
    page = replace(page, good_status=(200, 299), interval_s=HEALTH_INTERVAL_S)
    return [
        replace(page, name=f"{page.name} password", expect='type="password"'),
        replace(page, name=f"{page.name} any path", url=f"{page.url}evenkeel-no-such-page", expect="<"),
    ]


def first_responses(sender: Sender, warm_up_s: float) -> list[Sent]:
    """Return the calls to the services once each request has succeeded or was rejected, or after so many seconds."""
    for _ in attempts(warm_up_s, POLL_S):
        sent = [series for series in sender.series() if series.target.service]
        failing = [series for series in sent if not any(call.ok for call in series.history.calls)]
        has_tried = time.monotonic() > sender.started + TRIAL_S
        if not failing or (has_tried and not any(all(map(_may_be_warming_up, _latest(s.history))) for s in failing)):
            break
    return [Sent(series.target, series.history.calls) for series in sent]


def _latest(history: CallHistory) -> list[Sample]:
    """Return the probes of the latest `TRIAL_S` seconds of which none is still in flight."""
    end = min([history.end, *history.in_flight])
    return [call for call in history.calls if isinstance(call, Sample) and end - TRIAL_S <= call.start < end]


def _may_be_warming_up(call: Sample) -> bool:
    """A Ready pod may not serve yet. Waiting does not help a request that it rejects, or can't understand."""
    is_rejected = HTTPStatus.BAD_REQUEST <= call.status < HTTPStatus.INTERNAL_SERVER_ERROR
    return not (call.ok or is_rejected or call.outcome is Outcome.PROTOCOL)


def at_half_rate(target: Target) -> Target:
    """Return the request with twice its interval. The interval does not grow beyond `MAX_INTERVAL_S`."""
    return replace(target, interval_s=max(target.interval_s, min(2 * target.interval_s, MAX_INTERVAL_S)))


def as_real_clients(targets: Sequence[Target]) -> list[Target]:
    """Return each request in each manner, named by its Service and path. Together they have about its rate."""
    named: dict[str, Target] = {}
    for target in targets:
        name = f"{target.request} to {target.service}"
        name += f" #{sum(each.startswith(name) for each in named) + 1}" if name in named else ""
        named[name] = replace(target, name=name)
    return [variant for target in named.values() for variant in _manners(target)]


def _manners(target: Target) -> Iterator[Target]:
    if target.protocol != "http" or not target.is_real:
        yield target
        return
    halved = replace(target, interval_s=2 * target.interval_s)
    yield replace(target, interval_s=min(halved.interval_s, MAX_INTERVAL_S))
    yield replace(halved, name=target.name + KEPT_ALIVE, reuse=True)
    if not target.outside:
        interval_s = max(halved.interval_s, SESSION_INTERVAL_S)
        yield replace(target, name=target.name + WITH_COOKIES, cookies=True, interval_s=interval_s)


class Sender:
    """The probe pods, and the prober on this machine, that send some requests. `sending` yields it."""

    def __init__(self, targets: Sequence[Target], pods: Sequence[Client], prober: Prober | None) -> None:
        self.started = time.monotonic()
        self.nodes = {pod.node for pod in pods}
        self._targets = targets
        self._pods = pods
        self._prober = prober

    def series(self) -> list[Series]:
        """Return what each request has experienced so far, in the order of the targets."""
        recordings: list[tuple[Recording, float]] = []
        for pod in self._pods:
            end = pod.last_line_at  # read first: a later line must not make a sample seem overdue
            recordings.append((pod.recording(), end))
        if self._prober is not None:
            end = time.monotonic() - 2 * inside.INTERVAL_S
            recordings.append((self._prober.recording(), end))
        samples = {name: (each, end) for recording, end in recordings for name, each in recording.samples.items()}
        return [Series(each, _history(each, *samples[each.name], self.started)) for each in self._targets]

    def forget(self, before: float) -> None:
        """Free the pods' samples that had ended by that monotonic time."""
        self.started = max(self.started, before)
        for pod in self._pods:
            pod.forget(before - HANG_S)  # or those that started earlier would seem to be missing


def _history(target: Target, samples: Sequence[Sample], end: float, start: float) -> CallHistory:
    """A probe without a sample is in flight until it would have timed out. After that, its sample was lost."""
    late = f"no response within {target.timeout_s:g} s"
    calls = [
        replace(each, error=late) if each.ok and each.duration_s > target.timeout_s else each
        for each in conclusive(samples)
    ]
    known = {each.seq: each for each in samples}
    first_due = samples[0].scheduled - samples[0].seq * target.interval_s if samples else start
    numbers = range(
        max(0, round((start - first_due) / target.interval_s)), int((end - first_due) / target.interval_s) + 1
    )
    missing = [first_due + seq * target.interval_s for seq in numbers if seq not in known]
    in_flight = [due for due in missing if due > end - HANG_S - 1]
    unknown = [each.scheduled for each in samples if not each.outcome.conclusive] + missing[: -len(in_flight) or None]
    return CallHistory(calls, start, end, in_flight, _periods(sorted(unknown), target.interval_s))


def until_timeout(calls: Sequence[Call], target: Target | None) -> list[Call]:
    """Return calls that end when their client would have given up, so that the pod's longer wait adds no outage."""
    timeout_s = target.timeout_s if target else inf
    return [replace(call, duration_s=timeout_s) if call.duration_s > timeout_s else call for call in calls]


def _periods(times: Sequence[float], interval_s: float) -> list[tuple[float, float]]:
    periods: list[tuple[float, float]] = []
    for at in times:
        start = periods.pop()[0] if periods and at - periods[-1][1] < interval_s / 2 else at
        periods.append((start, at + interval_s))
    return periods


@contextmanager
def sending(context: ExperimentContext, targets: Sequence[Target], avoided: Collection[str] = ()) -> Iterator[Sender]:
    """Send these requests during a `with` statement, from nodes that are not `avoided`. Blocks may come and go in it.

    Raises:
        ClusterError: No probe pod starts.
        GuardError, JournalError, StateError, LeaseBusyError: As for any change of the cluster.
        ArtifactError, ProberError: A prober can't be built or started.
    """
    patient = [replace(target, timeout_s=HANG_S) for target in targets]
    from_pods = [target for target in patient if not target.outside]
    candidates = placements.candidates(context, avoided) if from_pods else []
    with ExitStack() as stack:
        parts = [from_pods[at : at + inside.MAX_TARGETS] for at in range(0, len(from_pods), inside.MAX_TARGETS)]
        pods = [stack.enter_context(_pod(context, part, candidates)) for part in parts]
        from_here = [target for target in patient if target.outside]
        yield Sender(targets, pods, stack.enter_context(_prober(context, from_here)) if from_here else None)


@contextmanager
def _pod(
    context: ExperimentContext, targets: Sequence[Target], candidates: Sequence[placements.Placement]
) -> Iterator[Client]:
    session = safety_session.for_cluster(context.cluster)
    session.acquire_lease(context.rest)
    session.guard.check()
    with closing(ProbePods(context, session, targets)) as pods:
        [pod] = pods.start(candidates, 1)
        pod.start(POLL_S, READ_TIMEOUT_S)
        startup.check_network(context, pod)
        yield pod


@contextmanager
def _prober(context: ExperimentContext, targets: list[Target]) -> Iterator[Prober]:
    file = state_directory() / "samples" / f"requests-{secrets.token_hex(3)}.samples"
    config = Config(targets=targets, samples=str(file), api=access.endpoint(context), max_duration_s=LIFETIME_S)
    try:
        with Prober(config) as prober:
            access.refresh_credentials(context, prober)
            yield prober
    finally:
        file.unlink(missing_ok=True)
