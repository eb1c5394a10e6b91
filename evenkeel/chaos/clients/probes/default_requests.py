"""Chooses the request for an application that has none from the user: `GET /` if that works, or its health check."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from http import HTTPStatus
from typing import NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from evenkeel.base import progress
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts, wait_until
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.clients.client import running
from evenkeel.chaos.clients.prober.inside import INTERVAL_S
from evenkeel.chaos.clients.probes import placements, routes
from evenkeel.chaos.clients.probes.probes import HANG_S, Probes, patient
from evenkeel.chaos.clients.probes.served import Sent
from evenkeel.chaos.context.application import Application
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.history.calls import RESOLUTION_S, CallHistory
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import Content, ProbeOutcome, Sample

# The longest interval between requests on new connections. A longer pause between two requests might hide an outage.
MAX_INTERVAL_S = RESOLUTION_S / 2
TRIAL_S = 1.5  # how long a default request must keep succeeding before it is used
WARM_UP_S = 60.0  # how long a service with new containers may keep failing before the failure counts as permanent
POLL_S = 0.5
SUCCESSFUL = (200, 299)


class Candidates(NamedTuple):
    """The default requests to one application. A page takes the place of the health check with its name."""

    pages: Sequence[Probe]
    health_checks: Sequence[Probe]


class Choice(Struct, frozen=True):
    """The requests to send, and the default requests that were rejected in a trial, with their failed calls."""

    probes: list[Probe] = []
    rejected: list[Sent] = []


def candidates(context: ExperimentContext, app: Application, path: str = "/", text: str = "") -> Candidates:
    """Return the requests to `app` on each route. If a response must contain `text`, there is no page."""
    wanted = [route for route in context.internal_routes if route != routes.DNS]
    pages = [] if text else routes.pages(context.rest, app, wanted, path)
    health_checks = routes.default_probes(context.rest, [app], wanted, text)
    return Candidates(placements.usable(context, pages), placements.usable(context, health_checks))


def choose(context: ExperimentContext, candidates: Sequence[Candidates], warm_up_s: float) -> Choice:
    """Try the pages, and return one request for each name."""
    return _with_health_checks(try_pages(context, _pages(candidates), warm_up_s), candidates)


def assume(candidates: Sequence[Candidates]) -> Choice:
    """Return what `choose` returns if each page responds promptly with 2xx, and can't be a login page."""
    pages = [replace(page, good_status=SUCCESSFUL) for page in _pages(candidates)]
    return _with_health_checks(Choice(pages), candidates)


def choose_from(probes: Probes, candidates: Sequence[Candidates]) -> Choice | None:
    """Choose by the calls of running `probes` that send what `assume` has returned.

    Return None as soon as a call shows that this takes `choose`, which accepts redirects, and waits for a service that
    is slow or warming up.
    """
    guesses = _pages(candidates)
    names, until = {guess.name for guess in guesses}, probes.started + TRIAL_S
    for _ in attempts(TRIAL_S + HANG_S + 1, INTERVAL_S):
        sent = [request for request in probes.requests() if request.probe.name in names]
        calls = (call for request in sent for call in request.history.calls if isinstance(call, Sample))
        if any(request.throttled for request in sent) or any(map(_may_be_warming_up, calls)):
            break
        if all(request.history.is_complete(until) for request in sent):
            trials = {request.probe.name: _latest(request.history) for request in sent}
            is_conclusive = all(trials.get(name) for name in names)
            return _with_health_checks(_judge(guesses, trials), candidates) if is_conclusive else None
    return None


def _pages(candidates: Sequence[Candidates]) -> list[Probe]:
    """Return one page for each name. Of applications that share a Service, the first gets it."""
    return list({page.name: page for each in reversed(candidates) for page in each.pages}.values())


def _with_health_checks(tried: Choice, candidates: Sequence[Candidates]) -> Choice:
    chosen = {page.name: page for page in tried.probes}
    for check in (check for each in candidates for check in each.health_checks):
        chosen.setdefault(check.name, check)
    return Choice(list(chosen.values()), tried.rejected)


def try_pages(context: ExperimentContext, guesses: Sequence[Probe], warm_up_s: float) -> Choice:
    """Send the guessed GET requests from a probe pod, and choose those that succeed within `warm_up_s` seconds.

    A request must succeed throughout its last `TRIAL_S` seconds. It then accepts only the status classes that it got in
    that time, so a later redirect in place of a page is a failure. Raises `ClusterError` if no probe pod starts.
    """
    if not guesses:
        return Choice()
    with running(patient(context, guesses)) as probes:
        until = clock.now() + TRIAL_S
        wait_until(
            lambda: all(request.history.is_complete(until) for request in probes.requests()), TRIAL_S + HANG_S + 1
        )
        trials: dict[str, list[Sample]] = {}
        waiting = {guess.name for guess in guesses}
        for _ in attempts(warm_up_s, POLL_S):
            trials |= {
                request.probe.name: _latest(request.history) or list(request.throttled)
                for request in probes.requests()
                if request.probe.name in waiting
            }
            waiting = {name for name in waiting if not trials[name] or any(map(_may_be_warming_up, trials[name]))}
            if not waiting:
                break
            progress.report(f"waiting for {join_truncated(sorted(waiting))} to respond")
    return _judge(guesses, trials)


def _judge(guesses: Sequence[Probe], trials: Mapping[str, Sequence[Sample]]) -> Choice:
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
    failing_apps = {probe.application for probe, _ in rejected if not probe.further_port}
    return Choice([page for page in working if not (page.further_port and page.application in failing_apps)], rejected)


def first_responses(probes: Probes, warm_up_s: float) -> list[Sent]:
    """Wait until each request has succeeded or failed in a way that waiting won't cure, and return the calls."""
    for _ in attempts(warm_up_s, POLL_S):
        sent = [request for request in probes.requests() if request.probe.service]
        failing = [request for request in sent if not any(call.ok for call in request.history.calls)]
        has_tried = clock.now() > probes.started + TRIAL_S
        if not failing:
            break
        if has_tried and not any(all(map(_may_be_warming_up, _latest(request.history))) for request in failing):
            break
    return [Sent(request.probe, [*request.history.calls, *request.throttled]) for request in sent]


def _latest(history: CallHistory) -> list[Sample]:
    end = min([history.end, *history.in_flight])
    return [call for call in history.calls if isinstance(call, Sample) and end - TRIAL_S <= call.start < end]


def _may_be_warming_up(call: Sample) -> bool:
    """Return whether the probe failed in a way that may go away once the service has warmed up.

    A Ready pod may not serve requests yet. A 4xx status or a response in another protocol won't change with waiting.
    """
    is_rejected = HTTPStatus.BAD_REQUEST <= call.status < HTTPStatus.INTERNAL_SERVER_ERROR
    return not (call.ok or is_rejected or call.outcome in (ProbeOutcome.PROTOCOL, ProbeOutcome.THROTTLED))


def at_half_rate(probe: Probe) -> Probe:
    return replace(probe, interval_s=max(probe.interval_s, min(2 * probe.interval_s, MAX_INTERVAL_S)))
