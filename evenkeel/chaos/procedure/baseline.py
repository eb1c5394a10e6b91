"""The baseline: a time before the fault in which no probe failed. Without it a failure can't be blamed on the fault."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

from evenkeel.chaos.experiment_run import ExperimentRun
from evenkeel.prober.outage import WHY, Interval, steady
from evenkeel.prober.sample import FAILED, Recording, Sample
from evenkeel.safety import ground
from evenkeel.timing.waiting import attempts

PATIENCE_S = 40.0  # how long to wait for it
LOOK_S = 0.2
NEWEST_S = 1.0  # an older answer does not say that all is well now
UNREACHED = (
    "If a NetworkPolicy keeps the probe pods in namespace {} out, let them in; what can't be reached from inside is "
    "left out by `inside` in the profile"
)


class NotMeasuredError(Exception):
    """No baseline, or the measurement could not start; the text says why. Nothing was broken."""


def find(run: ExperimentRun) -> None:
    """Wait for a baseline that is long enough and lasts until now. Raises `NotMeasuredError` after a timeout, or if the
    prober has ended."""
    for _ in attempts(PATIENCE_S, LOOK_S):
        if run.probing.ended_early:
            raise NotMeasuredError(f"no baseline: the prober ended before the fault: {run.probing.ended_early}")
        stretch = _now(run)
        if stretch is not None and stretch.length >= run.experiment.baseline_s:
            run.steady_since = stretch.start
            return
    raise NotMeasuredError(_missed(run))


def keep(run: ExperimentRun) -> None:
    """If the experiment's own preparation ended the baseline, wait for the next one. Raises `NotMeasuredError`."""
    stretch = _now(run)
    if run.probing.ended_early or stretch is None or stretch.start > run.steady_since:
        find(run)


def _now(run: ExperimentRun) -> Interval | None:
    """The latest time in which every target gave only good answers; None if one fails now or is not probed."""
    stretches = [
        steady(recorded.samples[target.name], target.interval_s)
        for recorded in (run.probing.recording(), *(client.recording() for client in run.clients))
        for target in recorded.targets
    ]
    whole = [one for one in stretches if one is not None]
    if len(whole) < len(stretches) or not whole:
        return None
    since, until = max(one.start for one in whole), min(one.end for one in whole)
    # A probe is recorded when it ends, so the newest of a slow target is as old as its response time.
    newest_s = max([NEWEST_S, *(one.timeout_s for one in (*run.defined.inside, *run.defined.outside))])
    return Interval(since, until) if run.clock.now() - until <= newest_s else None


def _missed(run: ExperimentRun) -> str:
    """Why there is no baseline, as text."""
    said = _failing(run.probing.recording())
    unreached = False
    for client in run.clients:
        recorded = client.recording()
        if wrong := ", ".join(_failing(recorded)) or client.doubt:
            said.append(f"from inside, on {client.node}: {wrong}")
        unreached = unreached or any(map(_never_responded, recorded.samples.values()))
    return (
        f"no baseline: timed out after {PATIENCE_S:g} s waiting for {run.experiment.baseline_s:g} s without a failed "
        f"probe; nothing was changed ({'; '.join(said) or 'no probe was sent'})"
        + (f". {UNREACHED.format(ground.namespace(run.context.cluster))}" if unreached else "")
    )


def _never_responded(samples: Sequence[Sample]) -> bool:
    return bool(samples) and not any(sample.ok or sample.status for sample in samples)


def _failing(recorded: Recording) -> list[str]:
    return [f"{name} {wrong}" for name, samples in recorded.samples.items() if (wrong := _wrong(samples))]


def _wrong(samples: Sequence[Sample]) -> str:
    """How many probes failed, and the most frequent reason. If none failed: why they can't be judged."""
    failed = Counter(FAILED.get(s.outcome, f"status {s.status}") for s in samples if s.outcome.judged and not s.ok)
    if failed:
        return f"{failed.total()} of {len(samples)} failed, most of them: {failed.most_common(1)[0][0]}"
    silent = Counter(WHY[s.outcome] for s in samples if not s.outcome.judged)
    return f"{silent.total()} of {len(samples)}: {silent.most_common(1)[0][0]}" if silent else ""
