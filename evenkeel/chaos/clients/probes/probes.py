"""The client that repeats requests on a schedule, from probe pods and from a prober process on this machine."""

from __future__ import annotations

import secrets
from collections.abc import Collection, Sequence
from contextlib import ExitStack, suppress
from math import inf
from pathlib import Path
from typing import NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from evenkeel.base.timing import clock
from evenkeel.chaos.clients import access
from evenkeel.chaos.clients.prober.config import Config
from evenkeel.chaos.clients.prober.inside import INTERVAL_S, MAX_PROBES
from evenkeel.chaos.clients.prober.prober import Prober
from evenkeel.chaos.clients.probes import placements, startup
from evenkeel.chaos.clients.probes.placements import Placement
from evenkeel.chaos.clients.probes.probe_pod import ProbePod
from evenkeel.chaos.clients.probes.probe_pods import LIFETIME_S, RENEW_AFTER_S, ProbePods
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.history.calls import Call, CallHistory
from evenkeel.chaos.history.probe import LONG_TIMEOUT, TIMEOUT_S, Probe
from evenkeel.chaos.history.sample import (
    ProbeRecording,
    Sample,
    SamplesError,
    conclusive,
    throttled,
)
from evenkeel.chaos.safety import safety_session
from evenkeel.chaos.safety.state import state_directory

HANG_S = 10.0  # the longest timeout that a probe pod supports
MAX_LOG_AGE_S = 5.0


class PodOptions(NamedTuple):
    """How many pods send each request, and how their logs are read."""

    pods: int = 1
    poll_s: float = 0.5
    read_timeout_s: float = 5.0  # a log is long after an outage of the API
    evictable: bool = False


class RequestHistory(Struct, frozen=True):
    probe: Probe
    history: CallHistory
    throttled: Sequence[Sample] = ()  # these are not among the calls


class Probes:
    """Sends `inside` from pods on the first `candidates` that work, and `outside` from this machine.

    A response is awaited for at least `patience_s`, so that a late one can be told from none. The samples of `outside`
    go to the file `samples`, or else to a temporary one.
    """

    def __init__(
        self,
        context: ExperimentContext,
        inside: Sequence[Probe],
        outside: Sequence[Probe],
        candidates: Sequence[Placement],
        options: PodOptions = PodOptions(),  # noqa: B008 it is immutable
        *,
        patience_s: float = 0.0,
        samples: Path | None = None,
        max_duration_s: float = LIFETIME_S,
    ) -> None:
        self.started = self._created = clock.now()
        self.options = options
        self.groups: list[ProbePods] = []  # one pod can't send any number of requests
        self.prober: Prober | None = None
        self.inside, self.outside = inside, outside
        self._context = context
        self._candidates = candidates
        self._patience_s = patience_s
        self._samples = samples
        self._max_duration_s = max_duration_s
        self._last_recording: ProbeRecording | None = None
        self._stopped = inf
        self._stack = ExitStack()

    def start(self) -> None:
        """Start the prober, and wait until the pods run.

        Raises:
            ClusterError: No probe pod starts.
            GuardError, JournalError, StateError, LeaseBusyError: As for any change of the cluster.
            ArtifactError, ProberError: A prober can't be built or started.
        """
        if self.outside:
            self._start_prober()
        self.send_from_pods(self.inside)

    def send_from_pods(self, probes: Sequence[Probe]) -> None:
        """Replace the pods, and their samples, with pods that send `probes`. The errors are those of `start`."""
        while self.groups:
            self.groups.pop().close()
        self.inside = probes
        for at in range(0, len(self.inside), MAX_PROBES):
            self._start_pods(self.inside[at : at + MAX_PROBES])
        self.started = clock.now()

    def _as_sent(self, probes: Sequence[Probe]) -> list[Probe]:
        return [replace(probe, timeout_s=max(probe.timeout_s, self._patience_s)) for probe in probes]

    def _start_prober(self) -> None:
        file = self._samples or state_directory() / "samples" / f"requests-{secrets.token_hex(3)}.samples"
        api = access.endpoint(self._context) if any(probe.api for probe in self.outside) else None
        probes = self._as_sent(self.outside)
        prober = Prober(Config(probes=probes, samples=str(file), api=api, max_duration_s=self._max_duration_s))
        if self._samples is None:
            self._stack.callback(file.unlink, missing_ok=True)
            self._stack.callback(self._keep_recording, prober)
        self.prober = self._stack.enter_context(prober)
        if api is not None:
            access.refresh_credentials(self._context, prober)

    def _keep_recording(self, prober: Prober) -> None:
        with suppress(OSError, SamplesError):  # `history` then raises it
            self._last_recording = prober.recording()

    def _start_pods(self, probes: Sequence[Probe]) -> None:
        context, options = self._context, self.options
        session = safety_session.for_cluster(context.cluster)
        session.acquire_lease(context.rest)
        session.guard.check()
        group = ProbePods(context, session, self._as_sent(probes), evictable=options.evictable)
        self._stack.callback(group.close)
        pods = group.start(self._candidates, options.pods)
        self.groups.append(group)
        for pod in pods:
            pod.start(options.poll_s, options.read_timeout_s)
        startup.check_network(context, pods[0])

    def stop(self) -> None:
        """Remove the pods, and stop the prober once its requests have ended."""
        self._stopped = min(self._stopped, clock.now())
        self._stack.close()

    @property
    def pods(self) -> list[ProbePod]:
        return [pod for group in self.groups for pod in group.active]

    def needs_restart(self, avoided: Collection[str]) -> bool:
        now = clock.now()
        is_lost = any(pod.node in avoided or pod.last_line_at <= now - MAX_LOG_AGE_S for pod in self.pods)
        return is_lost or now >= self._created + RENEW_AFTER_S

    def read_back(self, until: float) -> None:
        """Read the pods' whole logs up to the time `until`, including what they wrote while the API was down."""
        for pod in self.pods:
            slowest_s = max([TIMEOUT_S, *(probe.timeout_s for probe in pod.probes if probe.kind != LONG_TIMEOUT)])
            pod.read_back(until + slowest_s - TIMEOUT_S)  # a probe is logged when it ends

    def forget(self, before: float) -> None:
        """Free the pods' samples that had ended by that time."""
        self.started = max(self.started, before)
        for pod in self.pods:
            pod.forget(before - HANG_S)  # keep a margin, or probes that started earlier would seem to be missing

    def requests(self) -> list[RequestHistory]:
        # Read the time before the samples. Otherwise a log line that arrives in between would move the end past probes
        # whose samples are not in the recording.
        recordings = [(pod.last_line_at, pod.recording()) for pod in self.pods]
        if self.prober is not None:
            end = self._stopped if self._stopped < inf else clock.now() - 2 * INTERVAL_S  # it writes in batches
            recordings.append((end, self._last_recording or self.prober.recording()))
        by_name = {name: (samples, end) for end, recording in recordings for name, samples in recording.samples.items()}
        return [
            RequestHistory(probe, _history(probe, samples, end, self.started), throttled(samples))
            for probe in (*self.inside, *self.outside)
            if probe.name in by_name
            for samples, end in [by_name[probe.name]]
        ]

    def history(self, start: float) -> CallHistory:
        """Return the calls of all requests, up to the time at which all are known."""
        requests = self.requests()
        histories = [request.history for request in requests]
        calls = (call for request in requests for call in until_timeout(request.history.calls, request.probe))
        return CallHistory(
            calls=sorted(calls, key=lambda call: call.start),
            start=start,
            end=min((history.end for history in histories), default=min(self._stopped, clock.now())),
            in_flight=[began for history in histories for began in history.in_flight],
            stalls=[stall for history in histories for stall in history.stalls],
        )


def patient(context: ExperimentContext, probes: Sequence[Probe], avoided: Collection[str] = ()) -> Probes:
    """Return probes that wait `HANG_S` for each response, from pods on nodes that are not `avoided`."""
    inside = [probe for probe in probes if not probe.outside]
    outside = [probe for probe in probes if probe.outside]
    candidates = placements.candidates(context, avoided) if inside else []
    return Probes(context, inside, outside, candidates, patience_s=HANG_S)


def _history(probe: Probe, samples: Sequence[Sample], end: float, start: float) -> CallHistory:
    """Convert the samples of a probe into a call history from `start` to `end`.

    A request that was due but has no sample counts as in flight until it would have timed out, and then as a stall.
    """
    late = f"no response within {probe.timeout_s:g} s"
    calls = [
        replace(sample, error=late) if sample.ok and sample.duration_s > probe.timeout_s else sample
        for sample in conclusive(samples)
    ]
    known = {sample.seq: sample for sample in samples}
    first_due = samples[0].scheduled - samples[0].seq * probe.interval_s if samples else start
    numbers = range(
        max(0, round((start - first_due) / probe.interval_s)), int((end - first_due) / probe.interval_s) + 1
    )
    missing = [first_due + seq * probe.interval_s for seq in numbers if seq not in known]
    in_flight = [due for due in missing if due > end - HANG_S - 1]
    lost = missing[: len(missing) - len(in_flight)]
    unmeasured = [sample.scheduled for sample in samples if not sample.outcome.conclusive] + lost
    return CallHistory(calls, start, end, in_flight, _periods(sorted(unmeasured), probe.interval_s))


def until_timeout(calls: Sequence[Call], probe: Probe | None) -> list[Call]:
    """Return the calls with their durations capped at the probe's own timeout.

    A probe pod waits longer than a real client would, and that additional time must not count as an outage.
    """
    timeout_s = probe.timeout_s if probe else inf
    return [replace(call, duration_s=timeout_s) if call.duration_s > timeout_s else call for call in calls]


def _periods(times: Sequence[float], interval_s: float) -> list[tuple[float, float]]:
    periods: list[tuple[float, float]] = []
    for at in times:
        start = periods.pop()[0] if periods and at - periods[-1][1] < interval_s / 2 else at
        periods.append((start, at + interval_s))
    return periods
