"""The steps after the injection: observe the fault, roll it back, and wait until the cluster is healthy."""

from __future__ import annotations

import logging
import time
from collections.abc import Collection, Sequence
from itertools import pairwise

from evenkeel.base import progress
from evenkeel.base.result.model import EPISODE_GAP_S
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.clients import access
from evenkeel.chaos.clients.prober.outage import SUCCESS_THRESHOLD
from evenkeel.chaos.clients.prober.sample import Recording, Sample, SamplesError
from evenkeel.chaos.experiment.experiment_run import NO_VICTIM, ExperimentRun
from evenkeel.chaos.experiment.measuring import clients
from evenkeel.chaos.experiment.steps.injection import refresh_evidence
from evenkeel.chaos.faults.experiment import Experiment
from evenkeel.chaos.faults.observers import has_recovered
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.safety.heal import heal as heal_journal
from evenkeel.chaos.safety.journal import RUNNER_ROLE
from evenkeel.chaos.safety.rollback import RollbackError

logger = logging.getLogger("evenkeel.experiments")

POLL_S = 0.2
HEALTH_POLL_S = 1.0  # lists of nodes and control-plane pods are large, and take CPU time from the recovery
ROLLBACK_TIMEOUT_S = 60.0
NODE_REPLACEMENT_TIMEOUT_FACTOR = (
    3  # a new machine has to be provisioned and to pull its images, where an old one only boots
)


class RollbackFailedError(RollbackError):
    """The fault is still in place. The message says why, and what to do."""


def observe(run: ExperimentRun) -> None:
    """Leave the fault in place until everything that can recover has recovered, or the observation times out.

    The time limits count from the end of the injection, whose duration depends on the method of node access. The
    observation ends early if the prober ends, if access to the API is lost, or if probes keep failing for
    `respond_within_s` after the cluster has recovered.

    Raises:
        GuardError: The watchdog is gone.
    """
    min_s, max_s = run.experiment.observe_s
    progress.report(f"observing the recovery, for up to {max_s:.0f} s")
    probes_recovered = NEVER
    cluster_recovered = NEVER
    while (elapsed := run.clock.now() - run.injection_finished) < max_s:
        run.active_session.guard.check()
        run.monitor.check()
        if run.active_prober.ended_early or access.is_lost(run.context):
            run.cut_short = True  # a recovery could no longer be observed
            break
        is_recovered = elapsed >= min_s and has_recovered(run.fault.observers, run.observed)
        cluster_recovered = min(cluster_recovered, elapsed) if is_recovered else NEVER
        if is_recovered and _clients_have_recovered(run):
            probes_recovered = min(probes_recovered, run.clock.now())
            # The rollback must not end an outage that only the user's own requests have.
            if run.traffic is None or run.traffic.is_conclusive(run.injected, probes_recovered):
                run.recovered = True
                break
        elif elapsed > _recovery_deadline_s(run.experiment, cluster_recovered):
            break
        time.sleep(POLL_S)
    run.read_cpu_usage()
    refresh_evidence(run)


def _clients_have_recovered(run: ExperimentRun) -> bool:
    # Clients that fall silent during an outage have not seen it end.
    return _targets_respond(run, clients.latest_recordings(run), run.fault.disruption.stopped_probes)


def _recovery_deadline_s(experiment: Experiment, cluster_recovered_s: float) -> float:
    """Return until when failing probes are observed. Both times are in seconds since the end of the injection."""
    return max(experiment.watch_outage_s, cluster_recovered_s + (experiment.respond_within_s or NEVER))


def roll_back(run: ExperimentRun) -> None:
    """Roll the fault back, unless no victim was chosen or it is already rolled back.

    Raises:
        RollbackFailedError: The rollback did not succeed within `ROLLBACK_TIMEOUT_S`.
    """
    if run.victim is NO_VICTIM or run.rollback_finished < NEVER:
        return
    run.rollback_started = run.clock.now()
    if run.journal_entry is not None:
        progress.report("rolling back")
        journal = run.active_session.journal
        actor = journal.undone_by(run.journal_entry)
        if actor not in (None, RUNNER_ROLE):
            run.problems.append(f"the {actor} undid the fault on {run.victim} before the experiment was over")
        # Roll back only the fault: the final checks still need the run's Lease and its writes.
        others = frozenset(entry.id for entry in journal.entries() if entry.id != run.journal_entry)
        result = heal_journal(journal, RUNNER_ROLE, timeout_s=ROLLBACK_TIMEOUT_S, keep=others)
        if result.failed:
            raise RollbackFailedError(f"rollback failed: {'; '.join(result.failed)}; run `evenkeel cluster heal`")
    run.rollback_finished = run.clock.now()


def wait_healthy(run: ExperimentRun) -> None:
    """Wait until the cluster has stayed healthy and the pod status in the API is current again.

    After a timeout, the remaining problems are added to `run.problems`.
    """
    experiment = run.experiment
    progress.report(f"waiting for a healthy cluster, for up to {experiment.healthy_within_s:.0f} s")
    healthy_since = NEVER
    problems: list[str] = ["not checked yet"]
    started = run.clock.now()
    timeout_s = experiment.healthy_within_s
    for _ in attempts(NEVER, HEALTH_POLL_S):
        problems = [*run.context.health_problems(), *run.victim_nodes.poll(run.context)]
        if run.victim_nodes.lost:
            timeout_s = (
                run.profile.nodes.replacement_timeout_s or NODE_REPLACEMENT_TIMEOUT_FACTOR * experiment.healthy_within_s
            )
        if access.is_lost(run.context):
            return  # the verdict says so
        healthy_since = NEVER if problems else min(healthy_since, run.clock.now())
        settled = run.clock.now() - healthy_since >= experiment.settle_s and _targets_respond(
            run, clients.current_recordings(run)
        )
        if settled and run.clock.now() - _last_api_failure(run) >= experiment.reports_s:
            run.healthy = healthy_since
            run.checks += run.victim_nodes.checks()
            return
        if not settled and run.clock.now() - healthy_since > (experiment.respond_within_s or NEVER):
            timeout_s = run.clock.now() - started
            break
        if run.clock.now() - started > timeout_s:
            break
    problems = problems or ["probes still fail"]
    run.problems.append(f"timed out after {timeout_s:.0f} s waiting for a healthy cluster: {'; '.join(problems)}")


def _recordings(run: ExperimentRun) -> list[Recording]:
    """Return the prober's recording so far, or nothing if the prober has ended or its file can't be read."""
    if run.active_prober.ended_early:
        return []
    try:
        return [run.active_prober.recording()]
    except (OSError, SamplesError) as error:  # the verdict says so
        logger.debug("not measured: %s", error)
        return []


def _targets_respond(run: ExperimentRun, inside: Sequence[Recording], without: Collection[str] = ()) -> bool:
    """Return whether all targets have recovered, except those of the kinds in `without`. True if none is probed."""
    for recording in (*_recordings(run), *inside):
        for target in recording.targets:
            evaluable = [sample for sample in recording.samples[target.name] if sample.outcome.conclusive]
            if target.kind not in without and not _steady(evaluable):
                return False
    return True


def _steady(samples: Sequence[Sample]) -> bool:
    """Return whether a target has recovered. After repeated failures, a few successes in a row may be luck."""
    recent = [sample for sample in samples if sample.scheduled > samples[-1].scheduled - EPISODE_GAP_S]
    relapses = sum(earlier.ok and not later.ok for earlier, later in pairwise(recent))
    return relapses <= 1 and all(sample.ok for sample in samples[-2 * SUCCESS_THRESHOLD :])


def _last_api_failure(run: ExperimentRun) -> float:
    """Return the monotonic time of the last failed API probe, or negative infinity if none failed."""
    return max(
        (
            sample.scheduled
            for recording in _recordings(run)
            for target in recording.targets
            if target.kind.startswith("api-")
            for sample in recording.samples[target.name]
            if sample.outcome.conclusive and not sample.ok
        ),
        default=-NEVER,
    )
