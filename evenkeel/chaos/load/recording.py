"""A load test's section of the history, with pure functions to query it."""

from __future__ import annotations

import math
from collections.abc import Callable
from itertools import pairwise

import msgspec

from evenkeel.chaos.history.poll_history import PollHistory
from evenkeel.chaos.load import generator
from evenkeel.chaos.load.sampler import WorkloadSample
from evenkeel.chaos.load.scaling_objectives import ScalingSettings
from evenkeel.chaos.load.seconds import TrafficStats, sum_stats
from evenkeel.chaos.load.traffic import LoadTraffic
from evenkeel.prometheus.series import Series

MAX_UNRECORDED_TRAFFIC_S = 2  # seconds that may be missing, because the first and the last are incomplete
MAX_SAMPLING_GAP_S = 5.0  # the longest time between two samples; a lab without overload had at most 1.4 s
MIN_RECOVERED_S = 10  # a saturated service has a few good seconds in a row by chance
# The key in `LoadRecording.values` for the share of the time at the peak in which processes waited for a CPU.
CPU_WAIT = "cpu-wait"
END_OF_TIME = float("inf")


class TimelineMark(msgspec.Struct, frozen=True, kw_only=True):
    at: float
    kind: str  # load, acted, ready, ended
    what: str


class ServiceRecording(msgspec.Struct, kw_only=True):
    name: str
    workload: str = ""
    traffic: LoadTraffic | None = None
    seconds: list[TrafficStats] = []
    traffic_ends_at: float | None = msgspec.field(default=None, name="until")  # None: none was sent
    locust_failure: str = msgspec.field(default="", name="died")  # how Locust exited early, if it did
    workload_samples: list[WorkloadSample] = msgspec.field(default_factory=list, name="looks")

    def stats_between(self, start: float = 0.0, end: float = END_OF_TIME) -> TrafficStats:
        return sum_stats(self.seconds_between(start, end))

    def seconds_between(self, start: float, end: float) -> list[TrafficStats]:
        return [second for second in self.seconds if second.t + 1 > start and second.t < end]

    def samples_between(self, start: float = 0.0, end: float = END_OF_TIME) -> list[WorkloadSample]:
        return [sample for sample in self.workload_samples if start <= sample.at < end and not sample.read_error]

    def first_time(self, after: float, condition: Callable[[WorkloadSample], bool]) -> float | None:
        return next((sample.at for sample in self.samples_between(after) if condition(sample)), None)

    def latency_recovery_time(self, start: float, end: float, target_s: float) -> float | None:
        """Return the time from which latency stayed normal until `end`, or None if it did not recover.

        A second is normal if it has a response, no failure, and a p95 within `target_s`. A recovery counts only if it
        lasted for at least `MIN_RECOVERED_S` seconds.
        """
        good = {
            second.t
            for second in self.seconds
            if not second.failed and (p95 := second.quantile(0.95)) is not None and p95 <= target_s
        }
        since = math.floor(end)
        while since - 1 >= start and since - 1 in good:
            since -= 1
        return float(since) if end - since >= MIN_RECOVERED_S else None

    def scaling_steps(self, start: float, end: float = END_OF_TIME) -> list[int]:
        samples = self.samples_between(start, end)
        sizes = [sample.desired_replicas for sample in samples if sample.desired_replicas is not None]
        return [later - earlier for earlier, later in pairwise(sizes) if later != earlier]

    def direction_changes(self, start: float) -> int:
        return sum((earlier > 0) != (later > 0) for earlier, later in pairwise(self.scaling_steps(start)))

    def traffic_gap(self) -> str:
        """Return why the traffic record is incomplete, or an empty string if it is complete."""
        if self.traffic_ends_at is None or not self.seconds:
            return ""
        recorded = {second.t for second in self.seconds}
        first = min(recorded)
        due = range(first, math.floor(self.traffic_ends_at))
        missing = [t for t in due if t not in recorded]
        if len(missing) > MAX_UNRECORDED_TRAFFIC_S or (missing and self.locust_failure):
            cause = f": {self.locust_failure}" if self.locust_failure else ""
            since = f"the first time {missing[0] - first} s after its start"
            return f"locust recorded nothing in {len(missing)} of {len(due)} s, {since}{cause}"
        return self.locust_failure

    def sampling_gap(self, start: float, end: float) -> str:
        if not self.workload or end <= start:
            return ""
        polls = PollHistory(
            kind="its pods",
            succeeded=[sample.at for sample in self.workload_samples if not sample.read_error],
            failed=[(sample.at, sample.read_error) for sample in self.workload_samples if sample.read_error],
        )
        began, ended = polls.longest_gap(start, end)
        if ended - began <= MAX_SAMPLING_GAP_S:
            return ""
        since = f"starting {began - start:.1f} s in"
        return f"{polls.kind} could not be read for {ended - began:.1f} s, {since}{polls.last_error_suffix(ended)}"


class LoadRecording(msgspec.Struct, kw_only=True, tag_field="of", tag="load"):
    tracks: list[ServiceRecording] = []
    marks: list[TimelineMark] = []
    values: dict[str, float] = {}  # other measurements of the scenario
    scaling: ScalingSettings = ScalingSettings()  # of the service under test, if it has an autoscaler
    ready_in_prometheus: Series | None = None  # its Ready pods, with times on the monotonic clock

    @property
    def service(self) -> ServiceRecording:
        return self.tracks[0]

    def track(self, name: str) -> ServiceRecording:
        return {track.name: track for track in self.tracks}[name]

    def mark_time(self, kind: str) -> float | None:
        return next((mark.at for mark in self.marks if mark.kind == kind), None)

    @property
    def span(self) -> tuple[float, float]:
        return self.mark_time("load") or 0.0, self.mark_time("ended") or END_OF_TIME

    @property
    def time_origin(self) -> float:
        times = [float(second.t) for track in self.tracks for second in track.seconds] or [
            sample.at for track in self.tracks for sample in track.workload_samples
        ]
        return self.mark_time("load") or min(times, default=0.0)

    @property
    def inconclusive_reason(self) -> str:
        """Return why the recording is inconclusive, or an empty string."""
        marks = sorted(mark.at for mark in self.marks) or [0.0]
        reasons = [
            (track.name, generator.bottleneck(track.seconds)) for track in self.tracks if track.traffic is not None
        ]
        reasons += [
            (track.name, track.traffic_gap() or track.sampling_gap(marks[0], marks[-1])) for track in self.tracks
        ]
        return next((f"{name}: {reason}" for name, reason in reasons if reason), "")
