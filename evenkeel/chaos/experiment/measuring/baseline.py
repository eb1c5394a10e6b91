"""Waits for the baseline, which is a period before the fault in which no probe fails.

Without a baseline, a failed probe can't be attributed to the fault.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass

from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.clients.outages import Interval, last_healthy_interval
from evenkeel.chaos.clients.prober.prober import Prober
from evenkeel.chaos.clients.probes import network_policy
from evenkeel.chaos.clients.probes.probe_pod import ProbePod
from evenkeel.chaos.history.sample import (
    ERRORS,
    JSON_ERROR_ADVICE,
    RATE_ADVICE,
    ProbeOutcome,
    ProbeRecording,
    Sample,
    conclusive,
    throttled,
)
from evenkeel.kube.rest import RestError

TIMEOUT_S = 40.0  # the longest wait for a baseline
POLL_S = 0.2
MAX_SAMPLE_AGE_S = 1.0  # an older response does not show the current state


class NoBaselineError(Exception):
    """There is no baseline, or the measurement could not start. No fault was injected."""


@dataclass(frozen=True)
class Baseline:
    prober: Prober | None
    pods: Callable[[], Sequence[ProbePod]]
    max_age_s: float  # the newest sample of each probe may be at most this old

    def wait(self, length_s: float, timeout_s: float) -> float:
        """Wait until no probe has failed for `length_s`, and return since when none has. Raises `NoBaselineError`."""
        for _ in attempts(timeout_s, POLL_S):
            if self.prober is not None and self.prober.ended_early:
                raise NoBaselineError(
                    f"no baseline was measured: the prober process exited before the fault: {self.prober.ended_early}"
                )
            interval = self.current()
            if interval is not None and interval.length >= length_s:
                return interval.start
        raise NoBaselineError(
            f"no baseline: timed out after {timeout_s:g} s waiting for {length_s:g} s without a failed probe; "
            f"nothing was changed {self._explanation()}"
        )

    def current(self) -> Interval | None:
        """Return the latest interval in which all probes succeeded, or None if one is failing or has no
        recent result.
        """
        outside = [] if self.prober is None else [self.prober.recording()]
        intervals = [
            last_healthy_interval(recording.samples[probe.name], probe.interval_s)
            for recording in (*outside, *(pod.recording() for pod in self.pods()))
            for probe in recording.probes
        ]
        steady_intervals = [interval for interval in intervals if interval is not None]
        if len(steady_intervals) < len(intervals) or not steady_intervals:
            return None
        since = max(interval.start for interval in steady_intervals)
        until = min(interval.end for interval in steady_intervals)
        return Interval(since, until) if clock.now() - until <= self.max_age_s else None

    def _explanation(self) -> str:
        details = [] if self.prober is None else _failing(self.prober.recording())
        advice = ""
        for pod in self.pods():
            recording = pod.recording()
            if failures := ", ".join(_failing(recording)) or pod.log_problem:
                details.append(f"from inside, on {pod.node}: {failures}")
            advice = advice or _network_advice(pod)
        return f"({'; '.join(details) or 'no probe was sent'}){advice}"


def _network_advice(pod: ProbePod) -> str:
    namespace = pod.placement.namespace
    with suppress(RestError):
        if pod.blocked_servers(obstacles := pod.obstacles()):
            return f". {network_policy.advice(obstacles, namespace)}"
    is_unreachable = any(map(_never_responded, pod.recording().samples.values()))
    return f". {network_policy.general_advice(namespace)}" if is_unreachable else ""


def _never_responded(samples: Sequence[Sample]) -> bool:
    return bool(samples) and not any(sample.ok or sample.status for sample in samples)


def _failing(recording: ProbeRecording) -> list[str]:
    return [
        f"{name} {failures}" for name, samples in recording.samples.items() if (failures := _describe_failures(samples))
    ]


def _describe_failures(samples: Sequence[Sample]) -> str:
    if refused := throttled(samples):
        return f"{len(refused)} of {len(samples)} {ERRORS[ProbeOutcome.THROTTLED]}: {RATE_ADVICE}"
    if failed := Counter(sample.error for sample in conclusive(samples) if sample.error):
        [(error, _)] = failed.most_common(1)
        advice = f": {JSON_ERROR_ADVICE}" if error == ERRORS[ProbeOutcome.JSON_ERROR] else ""
        return f"{failed.total()} of {len(samples)} failed, most of them: {error}{advice}"
    unevaluable = Counter(sample.error for sample in samples if not sample.outcome.conclusive)
    return f"{unevaluable.total()} of {len(samples)}: {unevaluable.most_common(1)[0][0]}" if unevaluable else ""
