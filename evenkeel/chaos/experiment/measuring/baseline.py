"""The baseline: a time before the fault in which no probe failed. Without it a failure can't be blamed on the fault."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.clients.prober.outage import Interval, last_healthy_interval
from evenkeel.chaos.clients.prober.sample import Recording, Sample, conclusive
from evenkeel.chaos.clients.probes import network_policy
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.measuring.measurement import Measurement

TIMEOUT_S = 40.0  # the longest wait for a baseline
POLL_S = 0.2
MAX_SAMPLE_AGE_S = 1.0  # an older response does not show the current state


class NotMeasuredError(Exception):
    """There is no baseline, or the measurement could not start. No fault was injected."""


def establish(run: ExperimentRun, measurement: Measurement) -> None:
    """Wait until no probe has failed for the experiment's `baseline_s` seconds.

    Raises:
        NotMeasuredError: That did not happen within `TIMEOUT_S`, or the prober ended.
    """
    for _ in attempts(TIMEOUT_S, POLL_S):
        if measurement.active_prober.ended_early:
            raise NotMeasuredError(
                f"no baseline was measured: the prober process exited before the fault: "
                f"{measurement.active_prober.ended_early}"
            )
        interval = _current_interval(run, measurement)
        if interval is not None and interval.length >= run.experiment.baseline_s:
            measurement.steady_since = interval.start
            return
    raise NotMeasuredError(_timeout_message(run, measurement))


def reestablish_if_broken(run: ExperimentRun, measurement: Measurement) -> None:
    """If the experiment's own preparation ended the baseline, wait for the next one. Raises `NotMeasuredError`."""
    interval = _current_interval(run, measurement)
    if measurement.active_prober.ended_early or interval is None or interval.start > measurement.steady_since:
        establish(run, measurement)


def _current_interval(run: ExperimentRun, measurement: Measurement) -> Interval | None:
    """Return the latest interval in which all probes succeeded, or None if a target is failing or not probed."""
    intervals = [
        last_healthy_interval(recording.samples[target.name], target.interval_s)
        for recording in (
            measurement.active_prober.recording(),
            *(client.recording() for client in measurement.clients),
        )
        for target in recording.targets
    ]
    steady_intervals = [interval for interval in intervals if interval is not None]
    if len(steady_intervals) < len(intervals) or not steady_intervals:
        return None
    since = max(interval.start for interval in steady_intervals)
    until = min(interval.end for interval in steady_intervals)
    # A probe is recorded when it ends, so the newest of a slow target is as old as its response time.
    newest_s = max(
        [
            MAX_SAMPLE_AGE_S,
            *(probe.timeout_s for probe in (*measurement.profile_probes.inside, *measurement.profile_probes.outside)),
        ]
    )
    return Interval(since, until) if run.clock.now() - until <= newest_s else None


def _timeout_message(run: ExperimentRun, measurement: Measurement) -> str:
    """Return the message that explains why there is no baseline."""
    details = _failing(measurement.active_prober.recording())
    unreachable = False
    for client in measurement.clients:
        recording = client.recording()
        if failures := ", ".join(_failing(recording)) or client.log_problem:
            details.append(f"from inside, on {client.node}: {failures}")
        unreachable = unreachable or any(map(_never_responded, recording.samples.values()))
    return (
        f"no baseline: timed out after {TIMEOUT_S:g} s waiting for {run.experiment.baseline_s:g} s without a failed "
        f"probe; nothing was changed ({'; '.join(details) or 'no probe was sent'})"
        + (f". {network_policy.advice(run.context.cluster)}" if unreachable else "")
    )


def _never_responded(samples: Sequence[Sample]) -> bool:
    return bool(samples) and not any(sample.ok or sample.status for sample in samples)


def _failing(recording: Recording) -> list[str]:
    return [
        f"{name} {failures}" for name, samples in recording.samples.items() if (failures := _describe_failures(samples))
    ]


def _describe_failures(samples: Sequence[Sample]) -> str:
    """Describe how many probes failed and the most frequent reason, or else why probes can't be evaluated."""
    if failed := Counter(sample.error for sample in conclusive(samples) if sample.error):
        return f"{failed.total()} of {len(samples)} failed, most of them: {failed.most_common(1)[0][0]}"
    unevaluable = Counter(sample.error for sample in samples if not sample.outcome.conclusive)
    return f"{unevaluable.total()} of {len(samples)}: {unevaluable.most_common(1)[0][0]}" if unevaluable else ""
