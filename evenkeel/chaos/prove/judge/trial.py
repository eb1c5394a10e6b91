"""All that was recorded around one fault, on the monotonic clock. Invariants and causes are pure functions of it."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from http import HTTPStatus
from itertools import groupby
from math import inf

from msgspec import structs

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import PlannedTest, Weakness
from evenkeel.chaos.clients.functions.journeys import Settlement
from evenkeel.chaos.clients.probes import probes
from evenkeel.chaos.clients.probes.served import Sent
from evenkeel.chaos.history.calls import Call, CallHistory
from evenkeel.chaos.history.pod_lives import PodLife
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import ProbeOutcome, Sample
from evenkeel.chaos.prove.plan.durations import CLIENT_STEADY_S
from evenkeel.chaos.prove.plan.model import PlannedFault

MIN_CALLS = 3  # the fewest calls from which a conclusion is drawn
MIN_BYSTANDER_FAILURES = 5
NOISE_FACTOR = 3  # failures count only if there are this many times more than the client has without a fault
# Flapping calls must succeed for this long, or this often. At two calls a second, the chance that they all miss one bad
# replica of four is 1 in 5,000.
FLAPPING_S = 15.0
FLAPPING_CALLS = 60
MOST = 0.8
NOTICEABLE_S = 0.25  # a faster call shows no strain
# A pod has responded, but not as it should.
REJECTIONS = (ProbeOutcome.STATUS, ProbeOutcome.CONTENT, ProbeOutcome.JSON_ERROR)


@dataclass(frozen=True)
class Requests:
    """One client with its calls. A client is a probe, a journey, or one named request of the locustfile."""

    name: str
    history: CallHistory
    service: str = ""  # its row in the failure matrix; a journey or a locustfile may reach any
    probe: Probe | None = None  # the probe's configuration; None for a journey or a locustfile
    journey: str = ""  # PATH::NAME
    entries: frozenset[str] = frozenset()  # the services to which a journey connects; empty if that is not known
    throttled: Sequence[float] = ()  # when a call was refused with status 429, or held back after that

    @property
    def is_users(self) -> bool:
        return self.probe is None

    @property
    def is_real(self) -> bool:
        """Whether the calls show that a service does its job, and not only that it is reachable."""
        return self.probe is None or Sent(self.probe, self.history.calls).is_served

    @property
    def may_be_real(self) -> bool:
        """Whether the calls can show a weakness. That includes those whose response could be a login page."""
        return self.probe is None or Sent(self.probe, self.history.calls).may_be_served

    @property
    def is_defined(self) -> bool:
        return self.probe is not None and self.probe.functional and self.may_be_real

    @property
    def is_stateless(self) -> bool:
        return self.probe is not None and not (self.probe.reuse or self.probe.cookies)

    @property
    def label(self) -> str:
        """The name for a sentence that already names the service."""
        return self.name if self.probe is None else self.name.replace(f" to {self.probe.service}", "")

    def connects_to(self, service: str) -> bool:
        return self.is_stateless and self.probe is not None and self.probe.service == service

    def was_throttled_since(self, start: float) -> bool:
        return bool(self.throttled) and self.throttled[-1] >= start

    @property
    def is_throttled(self) -> bool:
        return self.was_throttled_since(self.history.end - CLIENT_STEADY_S)

    def is_strained_since(self, start: float) -> bool:
        """Return whether calls since then were throttled, have failed, or took twice as long as any before."""
        before_s = (call.duration_s for call in self.history.calls if call.ok and call.end < start)
        slow_s = max(NOTICEABLE_S, 2 * max(before_s, default=inf))
        is_worse = any(not call.ok or call.duration_s > slow_s for call in self.started_between(start, inf))
        return is_worse or self.was_throttled_since(start)

    def started_between(self, start: float, end: float) -> list[Call]:
        return [call for call in self.history.calls if start <= call.start <= end]

    def until(self, end: float) -> Requests:
        """Return the client as it looked at the monotonic time `end`, with the unfinished calls as in flight."""
        calls = [call for call in self.history.calls if call.end <= end]
        in_flight = [call.start for call in self.history.calls if call.start <= end < call.end]
        history = structs.replace(self.history, calls=calls, end=end, in_flight=in_flight)
        return replace(self, history=history, throttled=[at for at in self.throttled if at <= end])

    def _latest(self, seconds: float) -> list[Call]:
        calls = sorted(self.history.calls, key=lambda call: call.end)
        recent = [call for call in calls if call.end > self.history.end - seconds]
        return max(recent, calls[-MIN_CALLS:], key=len)

    @property
    def is_steady(self) -> bool:
        return self._has_just_succeeded and not self.is_flapping

    @property
    def is_flapping(self) -> bool:
        """Whether failures have lately alternated with successes, as they do while one replica is broken."""
        calls = self.history.calls
        last = max((number for number, call in enumerate(calls) if not call.ok), default=None)
        if last is None or len(calls) - last > FLAPPING_CALLS or self.history.end - calls[last].end > FLAPPING_S:
            return False
        failures = [not call.ok for call in calls[: last + 1] if call.end > calls[last].end - FLAPPING_S]
        outages = sum(has_failed for has_failed, _ in groupby(failures[-FLAPPING_CALLS:]))
        return outages > 1 and sum(failures[-FLAPPING_CALLS:]) >= MIN_CALLS

    @property
    def _has_just_succeeded(self) -> bool:
        history, latest = self.history, self._latest(CLIENT_STEADY_S)
        timeout_s = probes.HANG_S if self.probe is None else self.probe.timeout_s
        is_overdue = any(start < history.end - timeout_s for start in history.in_flight)
        if history.unmeasured_between(history.end - CLIENT_STEADY_S, inf):
            return False
        return bool(latest) and all(call.ok for call in latest) and not is_overdue and not history.problem

    @property
    def is_failing(self) -> bool:
        if self.is_throttled:  # its latest calls are out of date
            return False
        return (
            not self._has_just_succeeded and sum(not call.ok for call in self._latest(2 * CLIENT_STEADY_S)) >= MIN_CALLS
        )

    @property
    def has_gone_down(self) -> bool:
        return any(call.ok for call in self.history.calls) and not any(
            call.ok for call in self._latest(CLIENT_STEADY_S)
        )


def is_server_error(call: Call) -> bool:
    return isinstance(call, Sample) and call.status >= HTTPStatus.INTERNAL_SERVER_ERROR


def mostly(answers: Iterable[bool]) -> bool:
    given = list(answers)
    return sum(given) >= MOST * len(given)


def outcome(call: Call) -> ProbeOutcome:
    """Return a probe's outcome, which is `OK` for a late success too. That of any other call is `OTHER`."""
    return call.outcome if isinstance(call, Sample) else ProbeOutcome.OTHER


@dataclass(frozen=True, kw_only=True)
class Trial:
    """One fault, from its baseline until the application has recovered, or was given up."""

    fault: PlannedFault
    injected: float
    in_place: float  # the injection had ended
    held: float = -inf  # the last of its steps had ended
    lifted: float  # its rollback began
    healthy: float  # the pods were Ready again, or nobody waited for that any longer
    ended: float
    requests: Sequence[Requests]  # only those that were steady before the fault
    pods: Sequence[PodLife] = ()
    unsteady: Collection[str] = ()  # the services whose requests failed already before the fault
    noise: Mapping[str, float] = field(default_factory=dict)  # the share of each client's calls that fails undisturbed
    failing: Collection[str] = ()  # the services that still failed, or were not Ready, at the end
    restarted: Mapping[str, bool] = field(default_factory=dict)  # the services that were restarted: whether it helped
    relieved: Collection[str] = ()  # the services and journeys that recovered once our requests had paused
    cured_by: Mapping[str, str] = field(default_factory=dict)  # for the others, the service whose restart helped
    work: Mapping[str, Settlement] = field(default_factory=dict)  # by the name of a journey
    resumed: Mapping[str, str] = field(default_factory=dict)  # by broken journey, the service whose restart cured it
    stalled: Collection[str] = ()  # those of them whose calls had succeeded again before, while their work was not done
    corrected_by: Mapping[str, str] = field(default_factory=dict)  # by journey, whose restart made its checks hold
    liveness_kills: Mapping[str, int] = field(default_factory=dict)  # by the UID of a pod
    unused: Collection[str] = ()  # the victims of a fault on calls that had no packet
    incurable: Collection[str] = ()  # the services and journeys that still failed after all repairs
    failed_in_repair: Collection[str] = ()  # the control group's clients that failed during the repairs
    bursts: Collection[str] = ()  # the journeys whose calls overlapped
    output: Mapping[str, Sequence[str]] = field(default_factory=dict)  # the new Events and log lines, by service
    was_stopped: bool = False  # a total outage that nobody accepted has ended the fault
    has_overlapped: bool = False  # other lanes had faults meanwhile, and their clients are left out
    cpu_wait: float = 0.0  # the share of the time in which a process had no CPU, if all nodes share a machine

    @property
    def repaired(self) -> set[str]:
        """What got a restart, or needed a pause of our requests."""
        return {*self.restarted, *self.relieved}

    def of(self, services: Collection[str]) -> list[Requests]:
        return [requests for requests in self.requests if requests.service in services]

    def pods_of(self, service: str) -> list[PodLife]:
        return [pod for pod in self.pods if service in pod.services and pod.deleted >= self.injected]

    def new_pods(self, service: str) -> list[PodLife]:
        return [pod for pod in self.pods_of(service) if pod.created > self.injected]

    def since_injection(self, times: Iterable[float]) -> list[float]:
        return sorted(at - self.injected for at in times if self.injected <= at <= self.ended)

    def start_times(self) -> dict[str, float]:
        """Return the seconds that the slowest new pod of each victim took to become Ready, if nothing held it up."""
        services = self.fault.victims if self.fault.kind in (Scenario.ROLLOUT, Scenario.POD) else ()
        new = {name: [pod for pod in self.new_pods(name) if pod.ready] for name in services}
        return {name: max(pod.ready[0] - pod.created for pod in pods) for name, pods in new.items() if pods}

    def stop_times(self) -> dict[str, float]:
        """Return the seconds from the deletion to the exit of the slowest pod, for each victim of a rollout."""
        services = self.fault.victims if self.fault.kind is Scenario.ROLLOUT else ()
        old = {name: [pod for pod in self.pods_of(name) if pod.exited < inf] for name in services}
        return {name: max(pod.exited - pod.deleted for pod in pods) for name, pods in old.items() if pods}

    def calls(self, requests: Requests) -> list[Call]:
        return requests.history.between(self.injected, self.ended)

    def failures(self, requests: Requests) -> list[Call]:
        """Return the client's failed calls in the trial, or an empty list if its usual `noise` can explain them."""
        calls = self.calls(requests)
        failed = [call for call in calls if call.error]
        noise = self.noise.get(requests.name, 0.0)
        return failed if not noise or len(failed) > NOISE_FACTOR * (noise * len(calls) + 1) else []

    def has_failed_often(self, requests: Requests) -> bool:
        return len(self.failures(requests)) >= MIN_BYSTANDER_FAILURES

    def unmeasured(self, requests: Requests) -> list[tuple[float, float]]:
        """Return the periods (start, end) of the trial in which the client's path into the cluster was down."""
        return requests.history.unmeasured_between(self.injected, self.ended)

    def gap_s(self, requests: Requests) -> float:
        """Return the longest time since the injection in which it is unknown what these requests experienced.

        It is infinite if the client's record has a problem, or is incomplete up to the time at which the pods were
        healthy again.
        """
        history = requests.history
        if history.problem or not history.is_complete(self.healthy):
            return inf
        return max((end - start for start, end in history.stalls if end > self.injected), default=0.0)


@dataclass(frozen=True, kw_only=True)
class Occurrence:
    """A weakness as one fault has shown it, with what a test needs to show it again."""

    weakness: Weakness
    test: PlannedTest  # the test whose fault would show the weakness again
    requests: Requests | None = None  # the client that showed it
    error: str = ""  # the most frequent error of that client
    lasts: bool = False  # the client kept failing after the fault
    is_stalled: bool = False  # the journey's calls succeed, but its new work is not done either
    accepted_without: str = ""  # the service during whose outage all of the wrong work was accepted, if there is one
    is_advice: bool = False  # it is a design choice, which has harmed no request beyond the fault itself
    is_faint: bool = False  # it may be noise, so its fault is repeated after a longer baseline
    is_intermittent: bool = False  # two faults have shown it, but one between them has not
    rivals: frozenset[str] = frozenset()  # the other victims of the same fault that may be to blame
    journeys: Sequence[str] = ()  # PATH::NAME of those that may need the fault's victim
    bursts: Sequence[str] = ()  # those of them whose calls overlapped
    is_predicted: bool = False  # the estimate says the same, which takes the place of a repetition
    is_repeated: bool = False  # the rollback of its rollout has shown it again
    was_stopped: bool = False  # its fault caused a total outage, which a repetition would cause again
    watch_s: float = 0.0  # how long after the cluster's recovery it showed, if later than usual
    hold_s: float = 0.0  # how long a fault on calls must last to show it reliably
    limit_s: float = 0.0  # the outage limit that was exceeded, if that is the weakness
