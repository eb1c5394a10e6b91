"""The clients that run from the first fault to the last, and the record of the application's pods."""

from __future__ import annotations

import copy
import dataclasses
import threading
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from functools import partial
from math import inf

from msgspec.structs import replace

from evenkeel.base import progress
from evenkeel.base.profile import on_kind
from evenkeel.base.result.services import Evidence, ServiceResult
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts, map_in_threads, wait_until
from evenkeel.chaos.clients.addresses import relay
from evenkeel.chaos.clients.addresses.process import forwarder
from evenkeel.chaos.clients.backoff import Backoff
from evenkeel.chaos.clients.client import running
from evenkeel.chaos.clients.functions.burst import Burst
from evenkeel.chaos.clients.functions.journeys import Journey, JourneyError, Settlement
from evenkeel.chaos.clients.probes import (
    default_requests,
    network_policy,
    placements,
    probes,
    routes,
    served,
    service_requests,
    startup,
)
from evenkeel.chaos.clients.probes.default_requests import WARM_UP_S
from evenkeel.chaos.clients.probes.probes import HANG_S, Probes, RequestHistory
from evenkeel.chaos.clients.probes.served import Sent
from evenkeel.chaos.clients.traffic import locustfile
from evenkeel.chaos.clients.traffic.user_traffic import UserTraffic
from evenkeel.chaos.context import application as workloads
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.history.calls import by_name
from evenkeel.chaos.history.follower import Follower
from evenkeel.chaos.history.pod_lives import PodLife, PodLives
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.prove.judge.trial import FLAPPING_S, Requests
from evenkeel.chaos.prove.plan.durations import CLIENT_STEADY_S
from evenkeel.chaos.prove.plan.model import Application, Clients, Lane
from evenkeel.chaos.prove.run.pauses import Pauses
from evenkeel.chaos.safety import workers
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.rest import Rest, resource_path

POLL_S = 0.5
SAMPLE_TIMEOUT_S = 30.0
NEW_CALLS = 2
RECHECK_PATIENCE_S = 8.0
MAX_READING_AGE_S = 0.2
LOOK_S = FLAPPING_S + 2 * CLIENT_STEADY_S  # how long requests must succeed after a pause
DNS = replace(routes.DNS_PROBE, name="cluster DNS", interval_s=service_requests.HEALTH_INTERVAL_S)


class _LatestReading:
    """The probes' calls, which all lanes and their stop conditions poll, and which take long to assemble."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._probes: Probes | None = None
        self._read_at = -inf
        self._requests: list[RequestHistory] = []

    def of(self, sending: Probes) -> list[RequestHistory]:
        with self._lock:
            if sending is not self._probes or clock.now() > self._read_at + MAX_READING_AGE_S:
                self._probes, self._requests, self._read_at = sending, sending.requests(), clock.now()
            return self._requests


class PlanTraffic:
    """Requests to every service, and the policy's journeys. Nothing is sent before `start`, or after `close`."""

    def __init__(self, settings: Settings, application: Application) -> None:
        cluster = settings.open_cluster()
        self._settings = settings
        self._profile = settings.load_profile()
        self._services = {
            name: service for name, service in application.services.items() if not service.unsupported_reason
        }
        self._rows = {alias: name for name, service in self._services.items() for alias in service.aliases}
        probed = [service.app for service in self._services.values() if service.app.service]
        self.context = ExperimentContext(cluster, Rest.for_cluster(cluster), probed)
        self.ignored: set[str] = set()  # the services that somebody else has broken during the run
        self.given_up: set[str] = set()  # the journeys that stay broken, so that nobody waits for them
        self.probes: Sequence[Probe] = ()
        self.clients = self._expected_clients(application)
        self.responses: dict[str, ServiceResult] = {}  # by service, before any fault
        self._journeys = [Journey(reference, backoff=Backoff()) for reference in self._profile.journeys]
        self._all_journeys = self._journeys  # a view keeps only its own in `_journeys`
        self._ports = {journey.name: journey.ports for journey in self._journeys}
        self._overlapping: list[Journey] = []
        self._lane: Lane = frozenset()
        self._hidden: Collection[str] = ()
        self._since = -inf  # the earlier calls of the probes are forgotten
        self._views: set[PlanTraffic] = set()
        self._whole = self  # of which the views are copies
        self.before_pauses: list[Requests] = []  # the calls of the probes that pauses have ended
        self._pauses = Pauses()
        self._awaiting_pause: set[str] = set()
        self._reading = _LatestReading()
        self._services_by_port: dict[int, str] = {}
        self._locust: UserTraffic | None = None
        self._in_flight: Probes | None = None
        self._stack = ExitStack()
        self._probes = probes.patient(self.context, [])
        self._stack.callback(lambda: self._probes.stop())
        self._started = clock.now()
        self._sent: Counter[str] = Counter()
        self._failed: Counter[str] = Counter()

    def _expected_clients(self, application: Application) -> Clients:
        """Return what the clients can measure if all of their requests succeed."""
        settings, profile = self._settings, self._profile
        has_route = set(service_requests.allowed_routes(profile)) - {routes.DNS}
        probed = frozenset(
            name
            for name, service in self._services.items()
            if (has_route and service.app.service) or settings.app_url or service.aliases & profile.probes.keys()
        )
        accepted = frozenset(
            name
            for name, service in application.services.items()
            if profile.accepts_untested(name, *service.aliases, *(ref.split()[-1] for ref in service.row.workloads))
        )
        has_own = bool(profile.journeys) or self._has_global_clients
        return Clients(measured=probed, serving=probed, has_own=has_own, accepted=accepted)

    @property
    def _has_global_clients(self) -> bool:
        """Whether the user has a client that can't be assigned to particular services."""
        settings, profile = self._settings, self._profile
        return any((profile.objectives, settings.data_url, locustfile.configured(settings, profile)))

    def allows(self, lanes: Sequence[Lane]) -> bool:
        """Return whether each client belongs to one of the lanes, and the probe pods need not be replaced."""
        entries = [self.entries(journey.name) for journey in self._journeys]
        have_lanes = all(known and any(known <= lane for lane in lanes) for known in entries)
        return have_lanes and not (self._has_global_clients or self._needs_restart(()))

    @contextmanager
    def view(self, lane: Lane, hidden: Collection[str]) -> Iterator[PlanTraffic]:
        """Yield the traffic as the faults of one lane see it: with its own journeys, and without the `hidden` services.

        The probes of other lanes serve as a control group, until these get a fault and are added to `hidden`.
        """
        if not lane:
            yield self
            return
        with self._pauses.measuring():
            view = copy.copy(self)
            view._lane, view._hidden = lane, hidden
            view._journeys = [journey for journey in self._journeys if self.entries(journey.name) <= lane]
            view._overlapping = [journey for journey in self._overlapping if journey in view._journeys]
            self._views.add(view)
            try:
                yield view
            finally:
                self._views.remove(view)

    def of_all_lanes(self) -> list[Requests]:
        """Return the `requests`, including those that this view hides."""
        whole = copy.copy(self)
        whole._hidden, whole._journeys = (), self._all_journeys
        return whole.requests()

    def owns(self, service: str) -> bool:
        """Return whether the service may be awaited and repaired through this view."""
        return not self._lane or service in self._lane

    @property
    def has_overlapped(self) -> bool:
        return bool(self._hidden)

    def _shows(self, service: str) -> bool:
        return service not in self.ignored and service not in self._hidden

    def start(self) -> None:
        """Begin to follow the pods, to send requests and to run the journeys.

        Raises:
            ProbeError, JourneyError: The policy has a request or a journey that can't be used.
            ClusterError: A request to the API failed, or no probe pod starts.
        """
        rest = self.context.rest
        members = {name: workloads.any_owns(rest, service.apps) for name, service in self._services.items()}
        self._lives = PodLives(members)
        self._follower = Follower(rest, self._lives, nodes=False)
        self._stack.callback(self._follower.stop)
        self._follower.start()
        relay.connect_policy(self._settings)
        for journey in self._journeys:
            self._stack.callback(journey.stop)
            journey.set_up()
        if on_kind.applies(self._settings.cluster, self._settings.environment):
            self._require_addresses()
        self._services_by_port = self._entry_ports() if self._journeys else {}
        for journey in self._journeys:
            journey.start()
        progress.report("starting the clients")
        warm_at = clock.now() + WARM_UP_S
        choice = service_requests.requests_for(self.context, self._profile)
        own = [probe for probe in choice.probes if not probe.further_port or probe.service in self._rows]
        self.probes = service_requests.as_real_clients(own)
        self.keep_sending()
        sent = default_requests.first_responses(self._probes, max(HANG_S + 2, warm_at - clock.now()))
        self._note_responses([*choice.rejected, *sent])
        self._warn_if_blocked([*choice.rejected, *sent])
        # Keep only the probes that have succeeded. The failures of any other would look like damage from the first
        # fault.
        self.probes = [request.probe for request in sent if request.has_succeeded]
        self.keep_sending()

    def _entry_ports(self) -> dict[int, str]:
        paths = {resource_path("services", app.namespace) for app in self.context.applications}
        services = [service for path in paths for service in self.context.rest.items(path, Service)]
        ports = {port.node_port: "/".join(service.key) for service in services for port in service.tcp_ports()}
        ports |= {port: name.partition(":")[0] for name, port in forwarder.log().configured.ports.items()}
        return {port: self._rows[name] for port, name in ports.items() if name in self._rows}

    def entries(self, name: str) -> frozenset[str]:
        """Return the services to which a journey connects. It is empty if a connection has led to an unknown place."""
        ports = set(self._ports.get(name, ()))
        is_known = ports <= self._services_by_port.keys()
        return frozenset(self._services_by_port[port] for port in ports if is_known)

    def _require_addresses(self) -> None:
        """Raise `JourneyError` or `LocustfileError` unless each of the user's clients sends requests to this cluster.

        Each is tried alone. A client that calls a real system instead would pass every fault on kind.
        """
        for journey in self._journeys:
            journey.require_address()
        users = locustfile.configured(self._settings, self._profile)
        if users is not None:
            started = clock.now()
            with self.with_locust():
                if not forwarder.was_used_since(started):
                    raise locustfile.LocustfileError(users, "it sent nothing to this cluster; use paths, not full URLs")

    def _note_responses(self, sent: Sequence[Sent]) -> None:
        """Record from the first responses which services can be measured, and which probes of the policy fail."""
        allowed = service_requests.allowed_routes(self._profile)
        measured, failed_probes = set(), {}
        for name, service in self._services.items():
            own = [request for request in sent if self._rows.get(request.probe.service) == name]
            if failed := [request for request in own if request.probe.from_profile and not request.has_succeeded]:
                failed_probes[name] = served.describe(failed)
            elif self._settings.app_url or served.can_measure(own, accepted=name in self.clients.accepted):
                measured.add(name)
            if service.app.service:
                self.responses[name] = served.judge(name, own, allowed)
        serving = frozenset(name for name, result in self.responses.items() if result.evidence is Evidence.TESTED)
        self.clients = dataclasses.replace(
            self.clients,
            measured=frozenset(measured),
            serving=serving,
            failed_probes=failed_probes,
            journeys=[self.entries(journey.name) for journey in self._journeys],
        )

    def _warn_if_blocked(self, sent: Sequence[Sent]) -> None:
        silent = [request.probe for request in sent if not (request.has_response or request.probe.outside)]
        names = sorted({self._rows.get(probe.service, probe.service) for probe in silent} - self.clients.measured)
        if not names:
            return
        candidates = placements.candidates(self.context, ())
        # If there is specific advice, it was already shown when the probe pods started.
        if candidates and not startup.network_advice(self.context, candidates[0], silent):
            advice = network_policy.general_advice(candidates[0].namespace)
            progress.report(f"no response from {', '.join(names)}. {advice}")

    def dry_run(self) -> str:
        """Return a warning about what may block the probe pods, if anything. Raises `KeptOutError` or `RestError`."""
        context = replace(self.context, internal_routes=service_requests.allowed_routes(self._profile))
        return startup.dry_run(context, self._profile)

    def isolation_advice(self, application: Application) -> str:
        """Return how to admit the probe pods to the services that NetworkPolicies close to all. Raises `RestError`."""
        context = replace(
            self.context, applications=[service.app for service in application.services.values() if service.is_isolated]
        )
        candidates = placements.candidates(context, ()) if context.applications else []
        return startup.network_advice(context, candidates[0]) if candidates else ""

    def close(self) -> None:
        """Stop all clients. Raises `JourneyError` if the clean-up of a journey fails."""
        self._stack.close()

    def keep_sending(self, avoided: Collection[str] = ()) -> None:
        """Start the probe pods, or replace them if they are old, have stopped reporting, or are on an `avoided` node.

        If no other node can run a probe pod, only the probes from outside the cluster are sent.
        """
        if self._lane:  # other lanes use the same pods
            return
        relay.avoid(self.context.cluster, avoided)
        if self._needs_restart(avoided):
            self._probes.stop()
            self._start_probes(avoided)

    def _start_probes(self, avoided: Collection[str]) -> None:
        requests = self._wanted()
        if not placements.candidates(self.context, avoided):
            requests = [probe for probe in requests if probe.outside]
        sending = probes.patient(self.context, requests, avoided)
        for each in (self, *self._views):
            each._probes = sending
        sending.start()

    def relieve(self, seconds: float) -> set[str]:
        """Send nothing for `seconds`, and then send again. Return the services and journeys that have recovered so.

        All clients pause, because a request to any service may reach a broken one. Locust runs only during a fault.
        """
        self._awaiting_pause |= self._broken()  # these may recover while other lanes end their faults
        return self._pauses.take(partial(self._whole._relieve, seconds))

    def _broken(self) -> set[str]:
        journeys = {client.name for client in self.requests() if client.journey and client.is_failing}
        return (self.unsteady() | journeys) - {""}

    def _relieve(self, seconds: float) -> set[str]:
        broken = self._broken() | self._awaiting_pause
        self._awaiting_pause.clear()
        progress.record(f"sending nothing for {seconds:.0f} s, in case our own requests keep a service down")
        for journey in self._journeys:
            journey.schedule.is_paused = True
        self.before_pauses += (client for client in self.requests() if client.probe)
        with workers.for_all():
            self._probes.stop()
            clock.sleep(seconds)
            self._start_probes(())
        for journey in self._journeys:
            journey.schedule.is_paused = False
        progress.report("sending again, to see what has recovered")
        resumed = clock.now()
        clock.sleep(CLIENT_STEADY_S)
        # A collapse may return with the load, so only a failure is an early answer.
        wait_until(lambda: broken <= self._failing_since(resumed), LOOK_S - CLIENT_STEADY_S)
        clients = self.requests()
        unproven = (client for client in clients if not (client.is_steady and client.started_between(resumed, inf)))
        recovered = broken - self.unready() - {client.service or client.name for client in unproven}
        if recovered:
            progress.record(f"recovered without a restart: {', '.join(sorted(recovered))}")
        return recovered

    def _failing_since(self, start: float) -> set[str]:
        return self.unready() | {
            client.service or client.name
            for client in self.requests()
            if client.is_failing and not all(call.ok for call in client.started_between(start, inf))
        }

    def _wanted(self) -> list[Probe]:
        return [*self.probes, *([DNS] if routes.DNS in service_requests.allowed_routes(self._profile) else [])]

    def _needs_restart(self, avoided: Collection[str]) -> bool:
        return len(self._probes.requests()) != len(self._wanted()) or self._probes.needs_restart(avoided)

    @contextmanager
    def doubled(self, services: Collection[str]) -> Iterator[None]:
        """The additional requests only add load. Their results are not read."""
        real = [probe for probe in self.probes if probe.is_real and self._rows[probe.service] in services]
        with running(probes.patient(self.context, real)):
            yield

    @contextmanager
    def in_flight(self, services: Collection[str], avoided: Collection[str]) -> Iterator[None]:
        """Keep a slow request to each of the services running, unless one of them does not bear that."""
        own = [requests for requests in self.requests() if requests.service in services]
        copies = (service_requests.in_flight_copy(sent.probe, sent.history.calls) for sent in own if sent.probe)
        with ExitStack() as stack:
            if (added := list(filter(None, copies))) and placements.candidates(self.context, avoided):
                self._in_flight = stack.enter_context(running(probes.patient(self.context, added, avoided)))
                stack.callback(setattr, self, "_in_flight", None)
                started = clock.now()
                clock.sleep(CLIENT_STEADY_S)
                if any(sent.is_strained_since(started) for sent in self.requests() if sent.service in services):
                    stack.close()
            yield

    def try_bursts(self) -> None:
        """Find the journeys that can have bursts of overlapping calls, by trying a burst of each without a fault."""
        candidates = [journey for journey in self._journeys if journey.can_overlap]
        if not candidates:
            return
        progress.report("trying whether the calls of the journeys may overlap")
        started = clock.now()
        bursts = {journey.name: journey.burst() for journey in candidates}
        errors = {name: burst.errors() for name, burst in bursts.items()}
        failed = [
            requests
            for requests in self.requests()
            if not all(call.ok for call in requests.started_between(started, inf))
        ]
        has_probe_failed = any(requests.service and requests.probe in self.probes for requests in failed)
        ended = clock.now()

        def may_overlap(journey: Journey) -> bool:
            if has_probe_failed or errors[journey.name] or journey.name in {requests.name for requests in failed}:
                return False
            work = journey.settle(ended, since=started)
            return not (work.lost or work.problem)

        for journey, is_fit in zip(candidates, map_in_threads(may_overlap, candidates, len(candidates)), strict=True):
            if is_fit:
                self._overlapping.append(journey)
            else:
                journey.forget(clock.now())  # so that the work of this burst is not checked after a fault

    def start_bursts(self, is_wanted: Callable[[frozenset[str]], bool]) -> dict[str, Burst]:
        working = (journey for journey in self._overlapping if journey.name not in self.given_up)
        return {journey.name: journey.burst() for journey in working if is_wanted(self.entries(journey.name))}

    @contextmanager
    def with_locust(self) -> Iterator[None]:
        with ExitStack() as stack:
            if configured := locustfile.configured(self._settings, self._profile):
                users = stack.enter_context(running(UserTraffic(configured, locustfile.default_host(self._settings))))
                users.wait_for_baseline()
                self._locust = users
                stack.callback(setattr, self, "_locust", None)
            yield

    def requests(self) -> list[Requests]:
        oldest, in_flight = self._since - HANG_S, self._in_flight
        found = [
            Requests(
                series.probe.name,
                replace(series.history, calls=[call for call in series.history.calls if call.end >= oldest]),
                service,
                series.probe,
                throttled=[sample.scheduled for sample in series.throttled],
            )
            for series in (*self._reading.of(self._probes), *(in_flight.requests() if in_flight else ()))
            if self._shows(service := self._rows.get(series.probe.service, ""))
        ]
        found += [
            Requests(
                journey.name,
                journey.history(self._started),
                journey=journey.reference,
                entries=self.entries(journey.name),
                throttled=journey.schedule.throttled[:],
            )
            for journey in self._journeys
        ]
        if self._locust is not None:
            history = self._locust.history(self._started)
            found += [Requests(name, replace(history, calls=calls)) for name, calls in by_name(history.calls).items()]
        return found

    def pods(self) -> list[PodLife]:
        with self._follower.lock:
            lives = self._lives.lives.values()
            return copy.deepcopy([pod for pod in lives if not any(name in self._hidden for name in pod.services)])

    def unready(self) -> set[str]:
        with self._follower.lock:
            waiting = (pod for pod in self._lives.lives.values() if not pod.is_ready and pod.deleted == inf)
            return {service for pod in waiting for service in pod.services if self._shows(service)}

    def is_unreachable(self, service: str) -> bool:
        sent = [requests for requests in self.requests() if requests.connects_to(service)]
        return bool(sent) and all(requests.has_gone_down for requests in sent)

    def wait_until_steady(self, services: Collection[str], timeout_s: float, *, since: float = 0.0) -> None:
        """In `services`, the empty name stands for the clients that have no service."""
        for _ in attempts(timeout_s, POLL_S):
            if self.is_steady(services, since=since):
                return

    def is_steady(self, services: Collection[str], *, since: float) -> bool:
        watched = self._awaited(services)
        are_answered = all(requests.is_steady and requests.history.is_complete(since) for requests in watched)
        return are_answered and self.unready().isdisjoint(services)

    def wait_until_certain(self, services: Collection[str], timeout_s: float) -> None:
        """Wait until each client of these services is steady or failing. One bad replica can hide for a while."""
        for _ in attempts(timeout_s, POLL_S):
            if all(requests.is_steady or requests.is_failing for requests in self._awaited(services)):
                return

    def _awaited(self, services: Collection[str]) -> list[Requests]:
        return [client for client in self.requests() if client.service in services and client.name not in self.given_up]

    def failing(self) -> set[str]:
        return {
            requests.service for requests in self.requests() if requests.service and requests.is_failing
        } | self.unready()

    def unsteady(self) -> set[str]:
        """Return the services that are `failing`, or may be: a few successes can all have missed a bad replica."""
        return self.failing() | {requests.service for requests in self.requests() if requests.is_flapping}

    def failing_journeys(self, names: set[str], timeout_s: float) -> set[str]:

        def unsteady() -> set[str]:
            return names - {requests.name for requests in self.requests() if requests.is_steady}

        wait_until(lambda: not unsteady(), timeout_s)
        return unsteady()

    def await_new_work(self, since: float) -> float:
        """Wait until each working journey has had `NEW_CALLS` calls accepted after the monotonic time `since`.

        Return when the last of those calls ended, or `since` if there is none. The wait ends after `SAMPLE_TIMEOUT_S`.
        """
        failing = {requests.name for requests in self.requests() if requests.is_failing}
        journeys = [journey for journey in self._journeys if journey.accepted() and journey.name not in failing]
        wait_until(lambda: all(len(journey.accepted(since)) >= NEW_CALLS for journey in journeys), SAMPLE_TIMEOUT_S)
        return max((ended for journey in journeys for ended in journey.accepted(since)[:NEW_CALLS]), default=since)

    def settle(self, until: float, skipped: Collection[str]) -> dict[str, Settlement]:
        journeys = (journey for journey in self._journeys if journey.name not in skipped)
        return {journey.name: journey.settle(until, self._profile.redelivery_s) for journey in journeys}

    def settle_again(self, names: Collection[str], until: float, since: float = -inf) -> dict[str, Settlement]:
        """Check the work of the named journeys once more, without waiting long for any that is late."""
        return {
            journey.name: journey.settle(until, RECHECK_PATIENCE_S, since)
            for journey in self._journeys
            if journey.name in names
        }

    def require_done_work(self) -> None:
        """Raise `JourneyError` if a journey's checks fail without any fault, since each fault would be blamed."""
        for journey in self._journeys:
            if (work := journey.settle(clock.now())).lost:
                problem = f"{work.lost} of its {work.accepted} checks don't hold without any fault; correct its check"
                raise JourneyError(journey.reference, problem)

    def stalled(self, samples: Mapping[str, int], since: float, hurried: Collection[str] = ()) -> set[str]:
        """Return the journeys whose new work is lost, can't be checked, or is not accepted at all.

        `samples` says, by the name of a journey, how many calls after the time `since` to wait for before the check.
        Their work has `SAMPLE_TIMEOUT_S` from its acceptance, or less if the journey is `hurried`.
        """
        journeys = [journey for journey in self._journeys if journey.name in samples]
        wait_until(
            lambda: all(len(journey.accepted(since)) >= samples[journey.name] for journey in journeys), SAMPLE_TIMEOUT_S
        )

        def settle_sample(journey: Journey) -> Settlement:
            size, accepted = samples[journey.name], journey.accepted(since)
            aged = [at for at in accepted if at + SAMPLE_TIMEOUT_S <= clock.now() + RECHECK_PATIENCE_S]
            if len(aged) >= size:  # the latest calls that have had most of their time already
                return journey.settle(aged[-1], RECHECK_PATIENCE_S, aged[-size])
            patience_s = RECHECK_PATIENCE_S if journey.name in hurried else SAMPLE_TIMEOUT_S
            return journey.settle(clock.now(), patience_s, min(accepted[-size:], default=since))

        new = {journey.name: settle_sample(journey) for journey in journeys}
        return {name for name, work in new.items() if work.lost or work.problem or not work.accepted}

    @property
    def journeys(self) -> list[str]:
        return [journey.name for journey in self._journeys]

    def forget_work(self, before: float) -> None:
        for journey in self._journeys:
            journey.forget(before)

    def add_undisturbed(self, requests: Requests, start: float, end: float) -> None:
        """Add a client's calls between `start` and `end` to its `noise`. No fault may have affected these calls."""
        calls = requests.started_between(start, end)
        self._sent[requests.name] += len(calls)
        self._failed[requests.name] += sum(not call.ok for call in calls)

    @property
    def noise(self) -> dict[str, float]:
        """The share of each client's calls that has failed without a fault."""
        return {name: failed / self._sent[name] for name, failed in dict(self._failed).items() if failed}

    def forget(self, before: float) -> None:
        self._since = before
        oldest = min(view._since for view in (self, *self._views))
        self._probes.forget(oldest)
        self.before_pauses[:] = [client for client in self.before_pauses if client.history.end >= oldest]
