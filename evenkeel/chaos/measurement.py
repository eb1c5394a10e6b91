"""Computes each target's outages and latencies from the prober's samples."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from evenkeel.chaos import access
from evenkeel.chaos.experiment_run import ExperimentRun
from evenkeel.chaos.observing.sight import NEVER
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Hole, Latency, Target, Verdict, Window
from evenkeel.prober import config
from evenkeel.prober.config import ONLY_WATCHED, REFERENCE
from evenkeel.prober.latency import latency, timeline
from evenkeel.prober.outage import GOOD_RUN, NO_ACCESS, RESOLUTION_S, Interval, Outage, doubtful, outage, stalls
from evenkeel.prober.partial import PartialOutage, longest_partial_outage
from evenkeel.prober.sample import Recording, Sample

ONGOING_S = 1.0  # when only a share of the requests fails, the last failure precedes the rollback by a moment


def doubts(run: ExperimentRun, recording: Recording) -> list[str]:
    """Why the recording may be incomplete for all targets."""
    if run.probing.ended_early:
        return [f"the prober ended before the experiment: {run.probing.ended_early}"]
    if recording.suspended_s is None:
        return ["the samples file is incomplete: its end was removed after the prober had written it"]
    if recording.suspended_s > RESOLUTION_S:
        slept = f"{recording.suspended_s:.1f} s"
        return [f"this machine was suspended for {slept} during the measurement: run the experiment again"]
    return []


def targets(run: ExperimentRun, recording: Recording, file: Path) -> list[Target]:
    """What each target's probes say, from the beginning of the baseline until the prober was told to stop; `file` has
    them all. While the reference target may have been out, nothing else's failure counts."""
    since, until = run.steady_since, min(run.probed_until, run.clock.now())
    samples = {name: [s for s in one if s.scheduled > since] for name, one in recording.samples.items()}
    own = stalls(samples.values())

    def during_outages_of(*kinds: str) -> list[Interval]:
        return [
            interval
            for one in recording.targets
            if one.kind in kinds
            for interval in doubtful(samples[one.name], outage(samples[one.name], one.interval_s, own=own).windows)
        ]

    reference = during_outages_of(REFERENCE)
    found = []
    for target in recording.targets:
        excuses = [] if target.kind == REFERENCE else reference
        if target.service_proxy:  # while the API is out, nothing is known of the service behind it
            excuses = [*excuses, *during_outages_of("api-read", "api-write")]
        seen = outage(samples[target.name], target.interval_s, own=own, reference=excuses, since=since, until=until)
        found.append(_target(run, file, target, samples[target.name], seen))
    return found


def _target(run: ExperimentRun, file: Path, target: config.Target, samples: Sequence[Sample], found: Outage) -> Target:
    kind, fault = target.kind, run.fault
    budget = None if kind in ONLY_WATCHED or kind in fault.stops else run.profile.budget(fault.id, kind)
    verdict = _verdict(found, budget, stops=kind in fault.stops)
    partial = longest_partial_outage(found.windows, target.interval_s)
    if partial.seconds <= found.longest or "failed-percent" in run.profile.budgets.get(fault.id, {}):
        partial = PartialOutage()  # it adds nothing, or the profile limits the share of failures instead
    if budget is not None and partial.seconds > budget:
        verdict = FAIL
    reason = _doubt(found, budget) if verdict == UNKNOWN else ""
    if verdict == FAIL:
        reason = run.profile.budget_by_default(fault.id, kind)
    cut_short = _cut_short(run, target, samples, found)
    if cut_short and verdict == PASS and budget is not None:
        verdict = UNKNOWN
        reason = f"out for at least {found.longest:.1f} s, and not seen to recover by itself"
    denied = [hole for hole in found.holes if hole.why in NO_ACCESS and hole.length > access.NOTICED_S]
    if denied and verdict != FAIL:
        verdict, reason = UNKNOWN, f"not measured: {denied[0].why} for {denied[0].length:.1f} s"
    at = run.clock.text
    return Target(
        name=target.name,
        kind=kind,
        application=target.application,
        probe=target.probe or target.request,
        functional=target.functional,
        budget_s=budget,
        verdict=verdict,
        reason=reason,
        requests=found.requests,
        failed=found.failed,
        longest_outage_s=round(found.longest, 3),
        total_outage_s=round(found.total, 3),
        error_bar_s=round(found.error_bar, 3),
        at_least_s=round(found.at_least, 3),
        partial_outage_s=round(partial.seconds, 3),
        partial_share=round(partial.share, 3),
        cut_short=cut_short,
        windows=[
            Window(
                start=at(w.start),
                end=at(w.end),
                duration_s=round(w.duration, 3),
                error_bar_s=round(w.error_bar, 3),
                failed=w.failed,
            )
            for w in found.windows
        ],
        holes=[Hole(start=at(h.start), end=at(h.end), why=h.why) for h in found.holes],
        latency=Latency(
            before=latency(s for s in samples if s.scheduled < run.injected),
            during=latency(s for s in samples if run.injected <= s.scheduled < run.healed),
            after=latency(s for s in samples if s.scheduled >= run.healed),
        ),
        samples=file.name if run.settings.run_directory else None,
        timeline=timeline(samples, run.injected),
    )


def _cut_short(run: ExperimentRun, target: config.Target, samples: Sequence[Sample], measured: Outage) -> bool:
    """Return whether an outage was ended by the rollback or by the end of the measurement, not by a recovery."""
    if not measured.windows:
        return False
    if run.healthy == NEVER and samples[-1].scheduled <= measured.windows[-1].end + ONGOING_S:
        return True
    latest = [sample for sample in samples if sample.outcome.judged][-GOOD_RUN:]
    if not any(sample.ok for sample in latest):
        return True
    if run.entry is None:
        return False  # nothing was rolled back
    if run.recovered and target.kind not in run.fault.stops:
        # The recovery may have been concluded from probes that had not all arrived.
        return any(window.start + ONGOING_S <= run.healing < window.end for window in measured.windows)
    return any(window.start <= run.healing <= window.end + ONGOING_S for window in measured.windows)


def _verdict(found: Outage, budget: float | None, *, stops: bool) -> Verdict:
    """Of a target that the fault `stops`, and of one that is only watched, no outage is too long."""
    if found.requests == 0:
        return UNKNOWN
    if budget is None:
        return PASS if stops or found.failed == 0 else UNKNOWN
    if found.at_least > budget:
        return FAIL  # surely, whatever became of the probes that say nothing
    if found.at_most > budget and round(found.error_bar, 3) > RESOLUTION_S:
        return UNKNOWN
    return PASS


def _doubt(found: Outage, budget: float | None) -> str:
    """Why it can't be judged, in words."""
    if found.doubt is None or budget is None:
        return "was not measured" if found.requests == 0 else f"{found.failed} of {found.requests} requests failed"
    said = f"{found.doubt.why} for {found.doubt.length:.1f} s"
    if found.doubt.length > budget:
        return f"{said}, longer than the budget of {budget:g} s"
    return f"{said}, so the outage may have lasted {found.at_most:.1f} s; the budget is {budget:g} s"
