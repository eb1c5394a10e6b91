"""Sends requests to Services in the ways that real clients do, over a period that can span several faults.

A real HTTP request is sent in up to three ways: on new connections, on kept-alive connections without retries, and in a
session with cookies. The probers wait `HANG_S` for a response regardless of the request's own timeout, so that a late
response can be told from no response.

A *target* is one request that a prober repeats. A *page* is a GET request that Evenkeel guesses where the policy
defines none, and a *further* port is any port of the application but its main one.
"""

from __future__ import annotations

import secrets
from collections.abc import Collection, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from http import HTTPStatus
from math import inf
from urllib.parse import urlsplit

from msgspec import Struct
from msgspec.structs import replace

from evenkeel.base import progress
from evenkeel.base.profile import Profile
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts, wait_until
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.clients import access
from evenkeel.chaos.clients.prober import inside
from evenkeel.chaos.clients.prober.config import Config
from evenkeel.chaos.clients.prober.prober import Prober
from evenkeel.chaos.clients.probes import placements, routes, startup, user_probes
from evenkeel.chaos.clients.probes.client import Client
from evenkeel.chaos.clients.probes.probe_pods import LIFETIME_S, ProbePods
from evenkeel.chaos.clients.probes.served import Sent
from evenkeel.chaos.clients.probes.user_probes import ProbeError
from evenkeel.chaos.context.application import Application
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.history.calls import RESOLUTION_S, Call, CallHistory
from evenkeel.chaos.history.probe_target import ON_PORT, Target
from evenkeel.chaos.history.sample import Content, ProbeOutcome, ProbeRecording, Sample, conclusive, throttled
from evenkeel.chaos.safety import safety_session
from evenkeel.chaos.safety.state import state_directory

HANG_S = 10.0  # the longest timeout that a probe pod supports
DEFAULT_TIMEOUT_S = 2.0
HEALTH_INTERVAL_S = 0.25  # a database may start a process for each connection
SESSION_INTERVAL_S = 0.5
# The longest interval between requests on new connections. A longer pause between two requests might hide an outage.
MAX_INTERVAL_S = RESOLUTION_S / 2
TRIAL_S = 1.5  # how long a default request must keep succeeding before it is used
WARM_UP_S = 60.0  # how long a service with new containers may keep failing before the failure counts as permanent
POLL_S = 0.5
READ_TIMEOUT_S = 5.0
KEPT_ALIVE = " (kept alive)"
WITH_COOKIES = " (with cookies)"


class RequestHistory(Struct, frozen=True):
    """The calls of one request that was sent in one way, such as on kept-alive connections."""

    target: Target
    history: CallHistory
    throttled: Sequence[Sample] = ()  # these are not among the calls


class Choice(Struct, frozen=True):
    """The requests to send, and the default requests that were rejected in a trial, with their failed calls."""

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
        working_pages = [page for page in pages.targets if _leads_to(page, app)]
        targets += working_pages or _health_checks(context, app)[:1]
    return Choice(targets, pages.rejected)


def named_request(context: ExperimentContext, profile: Profile, request: str, warm_up_s: float) -> list[Target]:
    """Return the targets for `request`, such as "GET /cart", to the first application.

    The policy's probes are searched first. A GET request that the policy does not define is tried from a probe pod for
    up to `warm_up_s` seconds. Any other request must be the application's health check.

    Raises:
        ProbeError: There is no such request, or it does not succeed.
        ClusterError: A request to the API failed, or no probe pod starts.
    """
    context = replace(context, internal_routes=allowed_routes(profile))
    defined = user_probes.from_profile(context, profile)
    if found := [target for target in (*defined.inside, *defined.outside) if target.request == request]:
        return found
    app = context.applications[0]
    path, _, port = request.removeprefix("GET ").partition(ON_PORT)
    if request.startswith("GET /") and (pages := _pages(context, app, path)):
        # Match by port number: the request may name a secondary port that is the main port of this Service.
        on_port = [page for page in pages if str(page.example["port"]) == port]
        matching = on_port if port else pages
        found = try_pages(context, matching[:1], warm_up_s).targets
    else:
        found = [target for target in _health_checks(context, app) if target.request == request]
    if not found:
        raise ProbeError(f"{request} to {app} does not succeed as it is; define it under `probes` in the policy")
    return found[:1]


def allowed_routes(profile: Profile) -> list[str]:
    """Return the routes that the policy allows the probe pods to use.

    The NodePort is left out if the cluster IP is allowed, because both lead to the same pods.
    """
    allowed = profile.inside_during("all")
    return [route for route in allowed if route != routes.NODE_PORT or routes.SERVICE not in allowed]


def _pages(context: ExperimentContext, app: Application, path: str = "/") -> list[Target]:
    """Return one GET request to each HTTP port of the application, named after its Service and any further port."""
    pages = routes.pages(context.rest, app, context.internal_routes, path) if app.service else []
    # The main port comes first, with one request for each route. Only its first route is used.
    named = [replace(page, name=page.service) for page in pages[:1]]
    named += [replace(page, name=f"{page.service}:{page.further_port}") for page in pages if page.further_port]
    return [replace(page, timeout_s=DEFAULT_TIMEOUT_S) for page in named]


def _leads_to(target: Target, app: Application) -> bool:
    return target.application == str(app) and (not app.is_custom or target.service.endswith(f"/{app.service}"))


def _health_checks(context: ExperimentContext, app: Application) -> list[Target]:
    """Return the application's default health check for each usable route, those that need no DNS lookup first."""
    wanted = [route for route in context.internal_routes if route != routes.DNS]
    targets = sorted(placements.usable(context, routes.default_targets(context.rest, [app], wanted)), key=is_by_name)
    return [replace(target, interval_s=HEALTH_INTERVAL_S, timeout_s=DEFAULT_TIMEOUT_S) for target in targets]


def is_by_name(target: Target) -> bool:
    """Return whether a request goes to a headless Service, whose addresses the cluster's DNS may cache."""
    return (urlsplit(target.url).hostname or "").endswith(".svc")


def try_pages(context: ExperimentContext, guesses: Sequence[Target], warm_up_s: float) -> Choice:
    """Send the guessed GET requests from a probe pod, and choose those that succeed within `warm_up_s` seconds.

    The *trial* of a request is its last `TRIAL_S` seconds of calls, all of which must succeed. It is repeated while the
    failures may be due to a service that is still warming up.

    A chosen request accepts only the status classes that it got in the trial, so a later redirect in place of a page is
    a failure. A request to any other port is dropped if the request to the application's main port failed.

    Raises:
        ClusterError: A request to the API failed, or no probe pod starts.
    """
    if not guesses:
        return Choice()
    with sending(context, guesses) as sender:
        until = clock.now() + TRIAL_S
        wait_until(lambda: all(series.history.is_complete(until) for series in sender.series()), TRIAL_S + HANG_S + 1)
        trials: dict[str, list[Sample]] = {}
        waiting = {guess.name for guess in guesses}
        for _ in attempts(warm_up_s, POLL_S):
            trials |= {
                series.target.name: _latest(series.history) or list(series.throttled)
                for series in sender.series()
                if series.target.name in waiting
            }
            waiting = {name for name in waiting if not trials[name] or any(map(_may_be_warming_up, trials[name]))}
            if not waiting:
                break
            progress.report(f"waiting for {join_truncated(sorted(waiting))} to respond")
    working, rejected = [], []
    for guess in guesses:
        if (calls := trials[guess.name]) and all(call.ok for call in calls):
            statuses = [call.status // 100 * 100 for call in calls]  # status classes, such as 200 for 204
            timeout_s = min(HANG_S, max(guess.timeout_s, 4 * max(call.duration_s for call in calls)))
            page = replace(guess, good_status=(min(statuses), max(statuses) + 99), timeout_s=timeout_s)
            may_store_sessions = any(call.content in (Content.MARKUP, Content.OPAQUE) for call in calls)  # a login page
            working.append(at_half_rate(page) if may_store_sessions else page)
        else:
            rejected.append(Sent(guess, [call for call in calls if not call.ok]))
    failing_apps = {target.application for target, _ in rejected if not target.further_port}
    return Choice([page for page in working if not (page.further_port and page.application in failing_apps)], rejected)


def first_responses(sender: Sender, warm_up_s: float) -> list[Sent]:
    """Wait until each request has succeeded or been rejected, and return the calls made to the Services.

    A request is rejected if it failed in a way that waiting won't cure, such as a 4xx status. The wait ends after
    `warm_up_s` seconds at the latest.
    """
    for _ in attempts(warm_up_s, POLL_S):
        sent = [series for series in sender.series() if series.target.service]
        failing = [series for series in sent if not any(call.ok for call in series.history.calls)]
        has_tried = clock.now() > sender.started + TRIAL_S
        if not failing:
            break
        if has_tried and not any(all(map(_may_be_warming_up, _latest(series.history))) for series in failing):
            break
    return [Sent(series.target, [*series.history.calls, *series.throttled]) for series in sent]


def _latest(history: CallHistory) -> list[Sample]:
    """Return the probes that began in the `TRIAL_S` seconds before the oldest probe in flight, or before the end."""
    end = min([history.end, *history.in_flight])
    return [call for call in history.calls if isinstance(call, Sample) and end - TRIAL_S <= call.start < end]


def _may_be_warming_up(call: Sample) -> bool:
    """Return whether the probe failed in a way that may go away once the service has warmed up.

    A Ready pod may not serve requests yet. A 4xx status or a response in another protocol won't change with waiting.
    """
    is_rejected = HTTPStatus.BAD_REQUEST <= call.status < HTTPStatus.INTERNAL_SERVER_ERROR
    return not (call.ok or is_rejected or call.outcome in (ProbeOutcome.PROTOCOL, ProbeOutcome.THROTTLED))


def at_half_rate(target: Target) -> Target:
    """Return the request with twice its interval. The interval does not grow beyond `MAX_INTERVAL_S`."""
    return replace(target, interval_s=max(target.interval_s, min(2 * target.interval_s, MAX_INTERVAL_S)))


def as_real_clients(targets: Sequence[Target]) -> list[Target]:
    """Return the variants of each request (see `_manners`), with unique names such as "GET / to shop/web".

    Together, the variants of a request are sent at about the rate of the original.
    """
    named: dict[str, Target] = {}
    for target in targets:
        name = f"{target.request} to {target.service}"
        if name in named:
            name += f" #{sum(taken.startswith(name) for taken in named) + 1}"
        named[name] = replace(target, name=name)
    return [variant for target in named.values() for variant in _manners(target)]


def _manners(target: Target) -> Iterator[Target]:
    """Yield a real HTTP request for new connections, for kept-alive connections, and for a session with cookies.

    Only probe pods support cookies. Any other kind of request is yielded unchanged.
    """
    if target.protocol != "http" or not target.is_real:
        yield target
        return
    half_rate = replace(target, interval_s=2 * target.interval_s)
    yield replace(target, interval_s=min(half_rate.interval_s, MAX_INTERVAL_S))
    yield replace(half_rate, name=target.name + KEPT_ALIVE, reuse=True)
    if not target.outside:
        interval_s = max(half_rate.interval_s, SESSION_INTERVAL_S)
        yield replace(target, name=target.name + WITH_COOKIES, cookies=True, interval_s=interval_s)


class Sender:
    """The probe pods, and the prober on this machine, that send some requests. `sending` yields it."""

    def __init__(self, targets: Sequence[Target], pods: Sequence[Client], prober: Prober | None) -> None:
        self.started = clock.now()
        self.nodes = {pod.node for pod in pods}
        self._targets = targets
        self._pods = pods
        self._prober = prober

    def series(self) -> list[RequestHistory]:
        """Return the calls of each request so far, in the order of the targets."""
        recordings: list[tuple[ProbeRecording, float]] = []
        for pod in self._pods:
            # Read the time before the samples. Otherwise a log line that arrives in between would move `end` past
            # probes whose samples are not in the recording.
            end = pod.last_line_at
            recordings.append((pod.recording(), end))
        if self._prober is not None:
            # The local prober writes its samples in batches, so its file lags a little.
            end = clock.now() - 2 * inside.INTERVAL_S
            recordings.append((self._prober.recording(), end))
        by_name = {name: (samples, end) for recording, end in recordings for name, samples in recording.samples.items()}
        return [
            RequestHistory(target, _history(target, samples, end, self.started), throttled(samples))
            for target in self._targets
            for samples, end in [by_name[target.name]]
        ]

    def forget(self, before: float) -> None:
        """Free the pods' samples that had ended by that monotonic time."""
        self.started = max(self.started, before)
        for pod in self._pods:
            pod.forget(before - HANG_S)  # keep a margin, or probes that started earlier would seem to be missing


def _history(target: Target, samples: Sequence[Sample], end: float, start: float) -> CallHistory:
    """Convert the samples of a target into a call history from `start` to `end`.

    A response that took longer than the target's own timeout becomes a failure. A probe that was due but has no sample
    counts as in flight until it would have timed out, and as lost after that. Lost and inconclusive probes become the
    history's stalls.
    """
    late = f"no response within {target.timeout_s:g} s"
    calls = [
        replace(sample, error=late) if sample.ok and sample.duration_s > target.timeout_s else sample
        for sample in conclusive(samples)
    ]
    known = {sample.seq: sample for sample in samples}
    first_due = samples[0].scheduled - samples[0].seq * target.interval_s if samples else start
    numbers = range(
        max(0, round((start - first_due) / target.interval_s)), int((end - first_due) / target.interval_s) + 1
    )
    missing = [first_due + seq * target.interval_s for seq in numbers if seq not in known]
    in_flight = [due for due in missing if due > end - HANG_S - 1]
    lost = missing[: len(missing) - len(in_flight)]
    unmeasured = [sample.scheduled for sample in samples if not sample.outcome.conclusive] + lost
    return CallHistory(calls, start, end, in_flight, _periods(sorted(unmeasured), target.interval_s))


def until_timeout(calls: Sequence[Call], target: Target | None) -> list[Call]:
    """Return the calls with their durations capped at the target's own timeout.

    A probe pod waits longer than a real client would, and that additional time must not count as an outage.
    """
    timeout_s = target.timeout_s if target else inf
    return [replace(call, duration_s=timeout_s) if call.duration_s > timeout_s else call for call in calls]


def _periods(times: Sequence[float], interval_s: float) -> list[tuple[float, float]]:
    """Group the sorted times of probes into (start, end) periods of consecutive probes, each one interval long."""
    periods: list[tuple[float, float]] = []
    for at in times:
        start = periods.pop()[0] if periods and at - periods[-1][1] < interval_s / 2 else at
        periods.append((start, at + interval_s))
    return periods


@contextmanager
def sending(context: ExperimentContext, targets: Sequence[Target], avoided: Collection[str] = ()) -> Iterator[Sender]:
    """Send the requests for the duration of a `with` statement, from probe pods on nodes that are not `avoided`.

    Targets that are marked `outside` are sent from this machine. Several faults may begin and end within the statement.

    Raises:
        ClusterError: No probe pod starts.
        GuardError, JournalError, StateError, LeaseBusyError: As for any change of the cluster.
        ArtifactError, ProberError: A prober can't be built or started.
    """
    with_long_timeout = [replace(target, timeout_s=HANG_S) for target in targets]
    from_pods = [target for target in with_long_timeout if not target.outside]
    candidates = placements.candidates(context, avoided) if from_pods else []
    with ExitStack() as stack:
        batches = [from_pods[at : at + inside.MAX_TARGETS] for at in range(0, len(from_pods), inside.MAX_TARGETS)]
        pods = [stack.enter_context(_pod(context, batch, candidates)) for batch in batches]
        from_here = [target for target in with_long_timeout if target.outside]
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
