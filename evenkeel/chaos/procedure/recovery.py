"""After the injection: observes the fault, heals it, and waits until the cluster is healthy."""

from __future__ import annotations

import logging
import time
from collections.abc import Collection, Sequence
from itertools import pairwise

from evenkeel.chaos import access, progress
from evenkeel.chaos.observing.sight import NEVER
from evenkeel.chaos.procedure import clients
from evenkeel.chaos.procedure.injection import look_again
from evenkeel.chaos.trial import NOBODY, Trial
from evenkeel.prober.outage import GOOD_RUN
from evenkeel.prober.sample import Recording, Sample, SamplesError
from evenkeel.result.model import EPISODE_GAP_S
from evenkeel.safety.heal import heal as heal_journal
from evenkeel.safety.journal import RUNNER
from evenkeel.waiting import attempts

logger = logging.getLogger("evenkeel.experiments")

LOOK_S = 0.2
HEALED_WITHIN_S = 60.0
REPLACEMENT_FACTOR = 3  # a new machine has to be provisioned and to pull its images, where an old one only boots


class NotHealedError(Exception):
    """The fault is still in place; the text says why, and what to do."""


def observe(trial: Trial) -> None:
    """Leave the fault in place until everything that can recover has recovered, within the experiment's time limits and
    while the prober runs. They are counted from when it was in place: by some ways into a node that takes longer.
    Raises `GuardError` if the watchdog is gone."""
    least_s, longest_s = trial.experiment.observe_s
    progress.report(f"observing the recovery, for up to {longest_s:.0f} s")
    while (elapsed := trial.clock.now() - trial.in_place) < longest_s:
        trial.guarded.guard.check()
        trial.monitor.check()
        if trial.probing.ended_early or access.is_lost(trial.scene):
            trial.cut_short = True  # what is waited for now would prove nothing
            break
        if elapsed >= least_s and _has_recovered(trial):
            trial.recovered = True
            break
        time.sleep(LOOK_S)
    trial.read_cpu_usage()
    look_again(trial)


def _has_recovered(trial: Trial) -> bool:
    # Clients that fall silent during an outage have not seen it end.
    return trial.fault.over(trial.observed) and _answering(trial, clients.last_known(trial), trial.fault.stops)


def heal(trial: Trial) -> None:
    """Undo the fault; does nothing if there is nothing to undo. Raises `NotHealedError`."""
    if trial.victim is NOBODY or trial.healed < NEVER:
        return
    trial.healing = trial.clock.now()
    if trial.entry is not None:
        progress.report("rolling back")
        journal = trial.guarded.journal
        by = journal.undone_by(trial.entry)
        if by not in (None, RUNNER):
            trial.troubles.append(f"the {by} undid the fault on {trial.victim} before the experiment was over")
        # Only this: the run's Lease and its writes are still needed, to be looked at.
        others = frozenset(entry.id for entry in journal.entries() if entry.id != trial.entry)
        result = heal_journal(journal, RUNNER, patience_s=HEALED_WITHIN_S, keep=others)
        if result.failed:
            raise NotHealedError(f"not healed: {'; '.join(result.failed)}; run `evenkeel chaos heal`")
    trial.healed = trial.clock.now()


def wait_healthy(trial: Trial) -> None:
    """Wait until the cluster has been healthy for a while and pod status in the API is current again. After a timeout
    the trial says what is wrong."""
    experiment = trial.experiment
    progress.report(f"waiting for a healthy cluster, for up to {experiment.healthy_within_s:.0f} s")
    since = NEVER
    troubles: list[str] = ["not checked yet"]
    began, timeout_s = trial.clock.now(), experiment.healthy_within_s
    for _ in attempts(NEVER, LOOK_S):
        troubles = [*trial.scene.troubles(), *trial.victim_nodes.poll(trial.scene)]
        if trial.victim_nodes.lost:
            timeout_s = trial.profile.nodes.replacement_timeout_s or REPLACEMENT_FACTOR * experiment.healthy_within_s
        if access.is_lost(trial.scene):
            return  # the verdict says so
        since = NEVER if troubles else min(since, trial.clock.now())
        settled = trial.clock.now() - since >= experiment.settle_s and _answering(trial, clients.heard(trial))
        if settled and trial.clock.now() - _api_failed(trial) >= experiment.reports_s:
            trial.healthy = since
            trial.checks += trial.victim_nodes.checks()
            return
        if trial.clock.now() - began > timeout_s:
            break
    troubles = troubles or ["probes still fail"]
    trial.troubles.append(f"timed out after {timeout_s:.0f} s waiting for a healthy cluster: {'; '.join(troubles)}")


def _recorded(trial: Trial) -> list[Recording]:
    """The probes until now; none when the prober has ended, or when its file can't be read."""
    if trial.probing.ended_early:
        return []
    try:
        return [trial.probing.recording()]
    except (OSError, SamplesError) as error:  # the verdict says so
        logger.debug("not measured: %s", error)
        return []


def _answering(trial: Trial, inside: Sequence[Recording], without: Collection[str] = ()) -> bool:
    """Whether the last probes of every target were good ones; those of the kinds `without` are not asked for. True when
    nobody measures it."""
    for recorded in (*_recorded(trial), *inside):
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


def _api_failed(trial: Trial) -> float:
    """When a probe of the API failed last; long ago when none has."""
    return max(
        (
            sample.scheduled
            for recorded in _recorded(trial)
            for target in recorded.targets
            if target.kind.startswith("api-")
            for sample in recorded.samples[target.name]
            if sample.outcome.judged and not sample.ok
        ),
        default=-NEVER,
    )
