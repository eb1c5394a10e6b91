"""Compares a cell of the failure matrix with a measurement: state, share of failed requests and duration."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from enum import StrEnum
from itertools import groupby

from evenkeel.report import wording
from evenkeel.result.matrix import LEADER_FAULTS, Cell, Effect, Row
from evenkeel.result.model import BUCKET_S, EPISODE_GAP_S, Bucket, Experiment, Target, Verdict

NEGLIGIBLE_OUTAGE_S = 1.0  # the matrix calls a disturbance of this length `ok`
MIN_FAILED_REQUESTS = 3  # fewer have no meaningful share or duration
TOTAL_OUTAGE_SHARE = 0.9  # the first and last bucket of a total outage contain successes too
TOTAL_OUTAGE_S = 5.0  # partial failures do not produce so long a time without a success by chance
DURATION_TOLERANCE_FACTOR = 1.5
DURATION_TOLERANCE_S = 3.0
SHARE_TOLERANCE = 0.15
_SEVERITY = {Effect.OK: 0, Effect.PART: 1, Effect.OUT: 2, Effect.STUCK: 2}


class Agreement(StrEnum):
    """The outcome of comparing a measurement with its estimate."""

    CONFIRMED = "as estimated"
    REFUTED = "refuted"
    INCONCLUSIVE = "inconclusive"


@dataclass(frozen=True)
class Impact:
    """What requests experienced, in the terms of a cell. `share` is the part of them that failed during `seconds`."""

    effect: Effect = Effect.OK
    seconds: float = 0.0
    share: float = 0.0
    cut_short: bool = False  # requests still failed at the rollback, so `seconds` is a lower bound

    @property
    def severity(self) -> tuple[int, float]:
        """A key that sorts worse impacts last."""
        return _SEVERITY[self.effect], self.seconds * self.share

    def __str__(self) -> str:
        if self.effect is Effect.OK:
            return "ok"
        state = "OUT" if self.effect is Effect.OUT else f"{self.share:.0%} fail"
        length = f"at least {int(self.seconds)}" if self.cut_short else f"{self.seconds:.0f}"
        return f"{state} {length} s"


@dataclass(frozen=True)
class Measurement:
    """The measurement of one cell."""

    impact: Impact
    agreement: Agreement
    reason: str  # why the estimate is not confirmed
    probes: Sequence[str]  # what was sent
    functional: bool  # False if the probes only show that the service is reachable
    experiment_number: int  # its position in the report, from 1

    @property
    def refuted(self) -> bool:
        """Whether the measurement contradicts the estimate."""
        return self.agreement is Agreement.REFUTED


def worst_measurement(row: Row, cell: Cell, experiments: Sequence[Experiment]) -> Measurement | None:
    """Return the worst measurement of `cell` among the proven experiments, or None if there is none."""
    measurements = [
        _measure(row, cell, experiment, number)
        for number, experiment in enumerate(experiments, 1)
        if experiment.proof.proven
    ]
    return max(filter(None, measurements), key=lambda candidate: candidate.impact.severity, default=None)


def _measure(row: Row, cell: Cell, experiment: Experiment, number: int) -> Measurement | None:
    targets = [target for target in experiment.targets if _measures_cell(experiment, target, row, cell)]
    if not targets:
        return None
    worst = max((measure_impact(target, experiment) for target in targets), key=lambda candidate: candidate.severity)
    gap = _incomplete_reason(experiment, targets)
    if gap and worst.effect is Effect.OK:
        return None
    agreement, reason = _compare(cell, worst, experiment, gap)
    probes = list(dict.fromkeys(target.probe for target in targets if target.probe))
    functional = any(target.functional or target.kind != "app" for target in targets)
    return Measurement(worst, agreement, reason, probes, functional, number)


def _measures_cell(experiment: Experiment, target: Target, row: Row, cell: Cell) -> bool:
    """Return whether the experiment caused the scenario of `cell`, and `target` probed the service of `row`."""
    if experiment.fault and experiment.fault == cell.fault and target.kind == row.probed_as:
        return row.shared or (target.application or experiment.application) in row.workloads
    hit_leader = experiment.fault == LEADER_FAULTS.get(cell.scenario) and target.kind != row.probed_as
    return hit_leader and target.application in row.workloads


def _incomplete_reason(experiment: Experiment, targets: Sequence[Target]) -> str:
    """Return why the real impact may be worse than the measured one, or an empty string."""
    if experiment.stop_reason:
        return "a stop condition ended the fault"
    if any(target.cut_short for target in targets):
        return "requests still failed when the fault ended"
    if any(target.probe_gaps or target.verdict is Verdict.UNKNOWN for target in targets):
        return "the probes have gaps"
    return ""


def measure_impact(target: Target, experiment: Experiment) -> Impact:
    """Return the worst episode of failed requests in the timeline of `target`."""
    buckets = target.timeline
    for hole in target.probe_gaps:  # failures in a probe gap may be the prober's own
        start = wording.elapsed(experiment.injected, hole.start) or 0.0
        end = wording.elapsed(experiment.injected, hole.end) or 0.0
        buckets = [bucket for bucket in buckets if not start <= bucket.t_s < end]
    worst = max(map(_classify, _episodes(buckets)), key=lambda candidate: candidate.severity, default=Impact())
    return replace(worst, cut_short=target.cut_short)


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
    failed = sum(bucket.failed for bucket in episode)
    share = failed / (failed + sum(bucket.ok for bucket in episode))
    seconds = _length_s(episode)
    if seconds <= NEGLIGIBLE_OUTAGE_S or failed < MIN_FAILED_REQUESTS:
        return Impact(Effect.OK, seconds, share)
    runs = [list(run) for served, run in groupby(episode, key=lambda bucket: bucket.ok > 0) if not served]
    total_s = max(map(_length_s, runs), default=0.0)
    if share >= TOTAL_OUTAGE_SHARE or total_s >= seconds - 2 * BUCKET_S:
        return Impact(Effect.OUT, seconds, share)
    if total_s >= TOTAL_OUTAGE_S:
        return Impact(Effect.OUT, total_s, 1.0)
    return Impact(Effect.PART, seconds, share)


def _length_s(buckets: Sequence[Bucket]) -> float:
    return buckets[-1].t_s - buckets[0].t_s + BUCKET_S


def _compare(cell: Cell, observed: Impact, experiment: Experiment, gap: str) -> tuple[Agreement, str]:
    if cell.effect is Effect.UNKNOWN:
        return Agreement.INCONCLUSIVE, "there is no estimate"
    seconds = float("inf") if cell.seconds is None else cell.seconds
    estimated = Impact(cell.effect, seconds, cell.share or 1.0)
    if aspect := _worse_aspect(observed, estimated):
        if experiment.starvation and experiment.verdict is not Verdict.FAIL:
            return Agreement.INCONCLUSIVE, experiment.starvation
        return Agreement.REFUTED, f"the {aspect} is worse than estimated"
    if gap:
        return Agreement.INCONCLUSIVE, gap
    aspect = _worse_aspect(estimated, observed)
    if not aspect:
        return Agreement.CONFIRMED, ""
    other_target = (
        cell.worst_case_target.startswith(("Node ", "Zone "))
        and experiment.target.partition(" (")[0] != cell.worst_case_target
    )
    if cell.possible or other_target:
        return Agreement.INCONCLUSIVE, "the estimate is for a worst case, which this fault may not have hit"
    return Agreement.REFUTED, f"the {aspect} is better than estimated"


def _worse_aspect(first: Impact, second: Impact) -> str:
    """Return the aspect in which `first` is clearly worse than `second`, or an empty string."""
    if _SEVERITY[first.effect] != _SEVERITY[second.effect]:
        return "state" if _SEVERITY[first.effect] > _SEVERITY[second.effect] else ""
    if first.effect is Effect.OK:
        return ""
    if first.effect is Effect.PART and first.share > second.share + SHARE_TOLERANCE:
        return "share of failed requests"
    if first.seconds > max(second.seconds * DURATION_TOLERANCE_FACTOR, second.seconds + DURATION_TOLERANCE_S):
        return "duration"
    return ""
