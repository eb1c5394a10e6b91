"""Runs the user's locustfile around a disruption: waits for a working baseline, tracks outages, and stops it."""

from __future__ import annotations

from functools import partial
from itertools import dropwhile, pairwise
from math import inf
from pathlib import Path

from evenkeel.base.confidentiality import redact
from evenkeel.base.profile import matches_any_glob
from evenkeel.base.profile.fields import Traffic
from evenkeel.base.result.model import EPISODE_GAP_S
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.clients.outages import compute_outage
from evenkeel.chaos.clients.traffic import outages
from evenkeel.chaos.clients.traffic.locustfile import Locust, LocustfileError, Shape
from evenkeel.chaos.history import path_gaps
from evenkeel.chaos.history.calls import RESOLUTION_S, Call, CallHistory
from evenkeel.chaos.history.locust_recording import (
    LocustRecording,
    LocustRun,
    Request,
    is_cpu_bound,
)

OTHER_NAMES = "(other requests)"  # as in loadtests/run_locustfile.py
POLL_S = 0.2
START_TIMEOUT_S = 60.0  # for `on_start`, in addition to the time that the spawn rate needs
MIN_BASELINE_S = 3.0
MAX_SAMPLE_WAIT_S = 15.0  # the longest wait for enough requests of a rare name
MAX_STATUS_AGE_S = 3.0
TOO_MANY_NAMES = "it has too many request names to tell them apart: group them with name="
CPU_HINT = "use fewer users, or give them a wait_time"


class UserTraffic:
    """The users of a locustfile. `limit_s` is the longest outage allowed for each request; None only observes them."""

    def __init__(
        self, traffic: Traffic, fallback_host: str, limit_s: float | None = None, shape: Shape | None = None
    ) -> None:
        self._traffic = traffic
        self.limit_s = limit_s
        self._launch = partial(Locust, traffic, fallback_host, shape=shape)
        self._process: Locust | None = None
        self._early_end = ""
        self._stopped = inf

    def start(self) -> None:
        """Raises `LocustfileError` if there is no such file."""
        self._process = self._launch()

    @property
    def process(self) -> Locust:
        assert self._process is not None
        return self._process

    def wait_for_users(self) -> None:
        """Wait until all users run. Raises `LocustfileError` if they don't."""
        traffic = self._traffic
        self.process.wait_imported()
        for _ in attempts(traffic.users / traffic.spawn_rate + START_TIMEOUT_S, POLL_S):
            recording = self._working_recording()
            users = recording.statuses[-1].users if recording.statuses else 0
            if users >= traffic.users:
                break
        else:
            raise LocustfileError(traffic, f"only {users} of {traffic.users} users got through on_start and still run")

    def wait_for_baseline(self) -> None:
        """Wait until all users run, and each request has been seen to work. Raises `LocustfileError`."""
        traffic = self._traffic
        self.wait_for_users()
        started = self.process.recording().until
        for _ in attempts(MAX_SAMPLE_WAIT_S + traffic.timeout_s, POLL_S):
            recording = self._working_recording()
            counts = [len(requests) for requests in self._evaluated(recording).values()]
            has_samples = min(counts, default=0) >= outages.MIN_REQUESTS
            if recording.until - started >= MIN_BASELINE_S and has_samples:
                break
        if not recording.by_name(traffic.timeout_s):
            raise LocustfileError(traffic, "its tasks have reported no request to Locust")
        if is_cpu_bound([status for status in recording.statuses if status.at > started]):
            raise LocustfileError(traffic, f"Locust uses a whole core, so it can't measure anything: {CPU_HINT}")
        for name, requests in self._evaluated(recording).items():
            if name == OTHER_NAMES:
                raise LocustfileError(traffic, TOO_MANY_NAMES)
            # A slow or broken relay to the Service has made all requests of this name unusable.
            if not requests:
                raise LocustfileError(traffic, path_gaps.describe(recording.unmeasured(traffic.timeout_s)))
            if all(request.error for request in requests):
                errors = outages.describe_failures(requests)
                hosts = ", ".join(recording.hosts or ())
                raise LocustfileError(traffic, f"every {name} at {hosts} fails without a disruption ({errors})")

    def _working_recording(self) -> LocustRecording:
        if exit_reason := self.process.exit_reason:
            raise LocustfileError(self._traffic, exit_reason)
        recording = self.process.recording()
        for request in recording.requests:
            if request.in_on_start and request.error and self._is_evaluated(name := redact.message(request.name)):
                raise LocustfileError(self._traffic, f"{name} fails in on_start ({request.error})")
        if recording.exceptions:
            raise LocustfileError(self._traffic, f"it raises {recording.exceptions[0].description}")
        return recording

    def _is_evaluated(self, name: str) -> bool:
        return not matches_any_glob(name, self._traffic.observe_only)

    def _evaluated(self, recording: LocustRecording) -> dict[str, list[Request]]:
        by_name = recording.by_name(self._traffic.timeout_s)
        return {name: requests for name, requests in by_name.items() if self._is_evaluated(name)}

    def evaluated_requests(self) -> dict[str, list[Request]]:
        return self._evaluated(self.process.recording())

    def history(self, start: float) -> CallHistory:
        """Return the requests so far, for running traffic whose warm-up ended at `start`."""
        if self._process is None:
            return CallHistory((), start, start)
        traffic = self._traffic
        recording = self.process.recording()
        named = recording.by_name(traffic.timeout_s)
        calls = [
            Call(name, request.start, request.duration_s, request.error) for name in named for request in named[name]
        ]
        statuses = list(dropwhile(lambda status: status.users < traffic.users, recording.statuses))
        problems = [(self.process.exit_reason if self._stopped == inf else self._early_end) or recording.error]
        problems += recording.user_problems(statuses, traffic.users, max_blocked_s=traffic.timeout_s)
        if OTHER_NAMES in named and self._is_evaluated(OTHER_NAMES):
            problems.append(TOO_MANY_NAMES)
        if is_cpu_bound(statuses):
            problems.append(f"Locust uses a whole core: {CPU_HINT}")
        if recording.statuses and (gap_s := min(self._stopped, clock.now()) - recording.until) > MAX_SAMPLE_WAIT_S:
            problems.append(f"Locust reported nothing in the last {gap_s:.0f} s")
        return CallHistory(
            sorted(calls, key=lambda call: call.start),
            start,
            recording.until,
            recording.in_flight(traffic.timeout_s),
            stalls=[(last.at, status.at) for last, status in pairwise(statuses) if status.timer_lag_s > RESOLUTION_S],
            problem="; ".join(filter(None, problems)),
            unmeasured=recording.unmeasured(traffic.timeout_s),
        )

    def longest_outage(self, since: float) -> tuple[float, str]:
        """Return the seconds and the name of the longest proven outage. Raises `LocustfileError` if Locust
        has ended.
        """
        if exit_reason := self.process.exit_reason:
            raise LocustfileError(self._traffic, exit_reason)
        timeout_s = self._traffic.timeout_s
        return max(
            (
                (compute_outage(outages.split(requests, since, timeout_s)[1]).proven_s, name)
                for name, requests in self._evaluated(self.process.recording()).items()
            ),
            default=(0.0, ""),
        )

    def is_conclusive(self, since: float, recovered: float) -> bool:
        """Return whether waiting for more requests would change no verdict, or has gone on for too long.

        The disruption began at `since`, and everything other than this traffic had recovered by `recovered`.
        """
        if self.limit_s is None:
            return True
        timed_out = clock.now() - recovered > self.limit_s + self._traffic.timeout_s + MAX_SAMPLE_WAIT_S
        return timed_out or self._has_settled(since, recovered)

    def _has_settled(self, since: float, recovered: float) -> bool:
        """Return whether the result of every evaluated request name is final, or Locust has ended."""
        if self.process.exit_reason:
            return True
        recording = self.process.recording()
        timeout_s = self._traffic.timeout_s
        if recording.awaits_response(recovered, timeout_s):
            return False
        for requests in self._evaluated(recording).values():
            affected = outages.split(requests, since, timeout_s)[1]
            if self.limit_s is not None and compute_outage(affected).exceeds(self.limit_s):
                continue
            if outages.is_failing(affected, recording.until, EPISODE_GAP_S):
                return False
            if len(affected) < outages.MIN_REQUESTS and recording.until - since < MAX_SAMPLE_WAIT_S:
                return False
        return True

    def wait_until_conclusive(self, since: float) -> None:
        """Wait until the requests in flight have ended, and those that failed have recovered or exceeded the limit."""
        recovered = clock.now()
        for _ in attempts(self._traffic.timeout_s + MAX_SAMPLE_WAIT_S, POLL_S):
            if self._has_settled(since, recovered):
                return

    def stop(self) -> None:
        """End the traffic. A second call does nothing."""
        if self._process is None or self._stopped < inf:
            return
        self._stopped = clock.now()
        try:
            age_s = clock.now() - self.process.recording().until
            silent = f"Locust reported nothing in the last {age_s:.0f} s" if age_s > MAX_STATUS_AGE_S else ""
            self._early_end = self.process.exit_reason or silent
        finally:
            self.process.stop()

    def finish(self) -> LocustRun:
        self.stop()
        traffic = self._traffic
        return LocustRun(
            file=Path(traffic.locustfile).name,
            users=traffic.users,
            timeout_s=traffic.timeout_s,
            recording=self.process.recording().redacted(),
            early_end=self._early_end,
        )
