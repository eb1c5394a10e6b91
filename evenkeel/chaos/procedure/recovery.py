"""After the injection: observes the fault, heals it, and waits until the cluster is healthy."""

from __future__ import annotations

import logging
import time
from collections.abc import Collection, Sequence
from itertools import pairwise

from evenkeel.chaos import access, progress
from evenkeel.chaos.experiment_run import NOBODY, ExperimentRun
from evenkeel.chaos.observing.sight import NEVER
from evenkeel.chaos.procedure import clients
from evenkeel.chaos.procedure.injection import look_again
from evenkeel.prober.outage import GOOD_RUN
from evenkeel.prober.sample import Recording, Sample, SamplesError
from evenkeel.result.model import EPISODE_GAP_S
from evenkeel.safety.heal import heal as heal_journal
from evenkeel.safety.journal import RUNNER
from evenkeel.timing.waiting import attempts

logger = logging.getLogger("evenkeel.experiments")

LOOK_S = 0.2
HEALED_WITHIN_S = 60.0
REPLACEMENT_FACTOR = 3  # a new machine has to be provisioned and to pull its images, where an old one only boots


class NotHealedError(Exception):
    """The fault is still in place; the text says why, and what to do."""


def observe(run: ExperimentRun) -> None:
    """Leave the fault in place until everything that can recover has recovered, within the experiment's time limits and
    while the prober runs. They are counted from when it was in place: by some ways into a node that takes longer.
    Raises `GuardError` if the watchdog is gone."""
    least_s, longest_s = run.experiment.observe_s
    progress.report(f"observing the recovery, for up to {longest_s:.0f} s")
    while (elapsed := run.clock.now() - run.in_place) < longest_s:
        run.guarded.guard.check()
        run.monitor.check()
        if run.probing.ended_early or access.is_lost(run.context):
            run.cut_short = True  # what is waited for now would prove nothing
            break
        if elapsed >= least_s and _has_recovered(run):
            run.recovered = True
            break
        time.sleep(LOOK_S)
    run.read_cpu_usage()
    look_again(run)


def _has_recovered(run: ExperimentRun) -> bool:
    # Clients that fall silent during an outage have not seen it end.
    return run.fault.over(run.observed) and _answering(run, clients.last_known(run), run.fault.stops)


def heal(run: ExperimentRun) -> None:
    """Undo the fault; does nothing if there is nothing to undo. Raises `NotHealedError`."""
    if run.victim is NOBODY or run.healed < NEVER:
        return
    run.healing = run.clock.now()
    if run.entry is not None:
        progress.report("rolling back")
        journal = run.guarded.journal
        by = journal.undone_by(run.entry)
        if by not in (None, RUNNER):
            run.troubles.append(f"the {by} undid the fault on {run.victim} before the experiment was over")
        # Only this: the run's Lease and its writes are still needed, to be looked at.
        others = frozenset(entry.id for entry in journal.entries() if entry.id != run.entry)
        result = heal_journal(journal, RUNNER, patience_s=HEALED_WITHIN_S, keep=others)
        if result.failed:
            raise NotHealedError(f"not healed: {'; '.join(result.failed)}; run `evenkeel chaos heal`")
    run.healed = run.clock.now()


def wait_healthy(run: ExperimentRun) -> None:
    """Wait until the cluster has been healthy for a while and pod status in the API is current again. After a timeout
    the trial says what is wrong."""
    experiment = run.experiment
    progress.report(f"waiting for a healthy cluster, for up to {experiment.healthy_within_s:.0f} s")
    since = NEVER
    troubles: list[str] = ["not checked yet"]
    began, timeout_s = run.clock.now(), experiment.healthy_within_s
    for _ in attempts(NEVER, LOOK_S):
        troubles = [*run.context.troubles(), *run.victim_nodes.poll(run.context)]
        if run.victim_nodes.lost:
            timeout_s = run.profile.nodes.replacement_timeout_s or REPLACEMENT_FACTOR * experiment.healthy_within_s
        if access.is_lost(run.context):
            return  # the verdict says so
        since = NEVER if troubles else min(since, run.clock.now())
        settled = run.clock.now() - since >= experiment.settle_s and _answering(run, clients.heard(run))
        if settled and run.clock.now() - _api_failed(run) >= experiment.reports_s:
            run.healthy = since
            run.checks += run.victim_nodes.checks()
            return
        if run.clock.now() - began > timeout_s:
            break
    troubles = troubles or ["probes still fail"]
    run.troubles.append(f"timed out after {timeout_s:.0f} s waiting for a healthy cluster: {'; '.join(troubles)}")


def _recorded(run: ExperimentRun) -> list[Recording]:
    """The probes until now; none when the prober has ended, or when its file can't be read."""
    if run.probing.ended_early:
        return []
    try:
        return [run.probing.recording()]
    except (OSError, SamplesError) as error:  # the verdict says so
        logger.debug("not measured: %s", error)
        return []


def _answering(run: ExperimentRun, inside: Sequence[Recording], without: Collection[str] = ()) -> bool:
    """Whether the last probes of every target were good ones; those of the kinds `without` are not asked for. True when
    nobody measures it."""
    for recorded in (*_recorded(run), *inside):
        for target in recorded.targets:
            judged = [sample for sample in recorded.samples[target.name] if sample.outcome.judged]
            if target.kind not in without and not _steady(judged):
                return False
    return True


def _steady(samples: Sequence[Sample]) -> bool:
    """Return whether a target has recovered. After repeated failures, a few successes in a row may be luck."""
    recent = [sample for sample in samples if sample.scheduled > samples[-1].scheduled - EPISODE_GAP_S]
    relapses = sum(earlier.ok and not later.ok for earlier, later in pairwise(recent))
    return relapses <= 1 and all(sample.ok for sample in samples[-2 * GOOD_RUN :])


def _api_failed(run: ExperimentRun) -> float:
    """When a probe of the API failed last; long ago when none has."""
    return max(
        (
            sample.scheduled
            for recorded in _recorded(run)
            for target in recorded.targets
            if target.kind.startswith("api-")
            for sample in recorded.samples[target.name]
            if sample.outcome.judged and not sample.ok
        ),
        default=-NEVER,
    )
