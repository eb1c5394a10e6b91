"""The measured or estimated impact of a fault: which share of the requests failed, and for how long.

A timeline counts the successful and failed probes in buckets of `BUCKET_S` seconds. An episode is a run of buckets from
a first failure to a last one, with at most `EPISODE_GAP_S` between two failures.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from itertools import groupby

from evenkeel.base.result.matrix import Cell, Effect
from evenkeel.base.result.model import BUCKET_S, EPISODE_GAP_S, Bucket, Experiment, RequestResult, parse_timestamp

NEGLIGIBLE_OUTAGE_S = 1.0  # the matrix calls a disturbance of this length `ok`
MIN_FAILED_REQUESTS = 3  # fewer have no meaningful share or duration
TOTAL_OUTAGE_SHARE = 0.9  # the first and last bucket of a total outage contain successes too
TOTAL_OUTAGE_S = 5.0  # partial failures do not produce so long a time without a success by chance
DURATION_TOLERANCE_FACTOR = 1.5
DURATION_TOLERANCE_S = 3.0
SHARE_TOLERANCE = 0.15
_SEVERITY = {Effect.OK: 0, Effect.PART: 1, Effect.OUT: 2, Effect.STUCK: 2}


@dataclass(frozen=True)
class Impact:
    """What requests experienced, in the terms of a cell. `share` is the part of them that failed during `seconds`."""

    effect: Effect = Effect.OK
    seconds: float = 0.0
    share: float = 0.0
    cut_short: bool = False  # requests still failed at the rollback, so `seconds` is a lower bound
    requests: int = 0  # how many were sent during `seconds`
    failed: int = 0  # how many failed because of a weakness, even if that was too brief for an outage

    @property
    def severity(self) -> tuple[int, float]:
        """A key that sorts worse impacts last."""
        return _SEVERITY[self.effect], self.seconds * self.share

    def __str__(self) -> str:
        if self.effect is Effect.OK:
            return f"{self.failed} failed" if self.failed else "ok"
        state = "OUT" if self.effect is Effect.OUT else f"{self.share:.0%} fail"
        length = f"at least {int(self.seconds)}" if self.cut_short else f"{self.seconds:.0f}"
        return f"{state} {length} s"


def measure_impact(request: RequestResult, experiment: Experiment) -> Impact:
    """Return the worst episode of failed requests in the timeline of `target`."""
    buckets = request.timeline
    for gap in request.probe_gaps:  # failures in a probe gap may be the prober's own
        start = _since_injection_s(experiment, gap.start)
        end = _since_injection_s(experiment, gap.end)
        buckets = [bucket for bucket in buckets if not start <= bucket.t_s < end]
    worst = max(map(_classify, _episodes(buckets)), key=lambda candidate: candidate.severity, default=Impact())
    return replace(worst, cut_short=request.cut_short)


def _since_injection_s(experiment: Experiment, time: str) -> float:
    if experiment.injected is None:
        return 0.0
    return (parse_timestamp(time) - parse_timestamp(experiment.injected)).total_seconds()


def _episodes(buckets: Sequence[Bucket]) -> list[Sequence[Bucket]]:
    spans: list[list[int]] = []
    for index, bucket in enumerate(buckets):
        if not bucket.failed:
            continue
        if not spans or bucket.t_s - buckets[spans[-1][-1]].t_s > EPISODE_GAP_S:
            spans.append([])
        spans[-1].append(index)
    return [buckets[span[0] : span[-1] + 1] for span in spans]


def _classify(episode: Sequence[Bucket]) -> Impact:
    """Return the impact of an episode: `ok` if it is very short or has few failures, else a total or partial outage.

    It is total if nearly all requests failed, or if none succeeded for nearly the whole episode or for `TOTAL_OUTAGE_S`
    in a row.
    """
    failed = sum(bucket.failed for bucket in episode)
    requests = _request_count(episode)
    share = failed / requests
    seconds = _length_s(episode)
    if seconds <= NEGLIGIBLE_OUTAGE_S or failed < MIN_FAILED_REQUESTS:
        return Impact(Effect.OK, seconds, share)
    unserved = (list(run) for served, run in groupby(episode, key=lambda bucket: bucket.ok > 0) if not served)
    longest_unserved_s = max(map(_length_s, unserved), default=0.0)
    if share >= TOTAL_OUTAGE_SHARE or longest_unserved_s >= seconds - 2 * BUCKET_S:
        return Impact(Effect.OUT, seconds, share, requests=requests)
    # The outage was total only for a while. A cell has one state and one length, so report the worst of each.
    if longest_unserved_s >= TOTAL_OUTAGE_S:
        return Impact(Effect.OUT, seconds, 1.0, requests=requests)
    return Impact(Effect.PART, seconds, share, requests=requests)


def request_rate(timeline: Sequence[Bucket]) -> float:
    """Return the average number of requests per second. The timeline must not be empty."""
    return _request_count(timeline) / _length_s(timeline)


def _request_count(buckets: Sequence[Bucket]) -> int:
    return sum(bucket.ok + bucket.failed for bucket in buckets)


def _length_s(buckets: Sequence[Bucket]) -> float:
    return buckets[-1].t_s - buckets[0].t_s + BUCKET_S


def estimated_impact(cell: Cell) -> Impact:
    """Return what requests are estimated to experience."""
    if cell.blocked:
        return Impact()
    return Impact(cell.effect, float("inf") if cell.seconds is None else cell.seconds, cell.share or 1.0)


def worse_aspect(first: Impact, second: Impact) -> str:
    """Return what makes `first` clearly worse than `second`, such as "duration". Return "" if nothing does."""
    if _SEVERITY[first.effect] != _SEVERITY[second.effect]:
        return "state" if _SEVERITY[first.effect] > _SEVERITY[second.effect] else ""
    if first.effect is Effect.OK:
        return ""
    if first.effect is Effect.PART and first.share > second.share + SHARE_TOLERANCE:
        return "share of failed requests"
    if first.seconds > max(second.seconds * DURATION_TOLERANCE_FACTOR, second.seconds + DURATION_TOLERANCE_S):
        return "duration"
    return ""
