"""The steps after the injection: observe the fault, roll it back, and wait until the cluster is healthy."""

from __future__ import annotations

import logging
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress

from evenkeel.base import progress
from evenkeel.base.result.model import EPISODE_GAP_S
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.clients import access
from evenkeel.chaos.context.application import TEMPLATE_KINDS
from evenkeel.chaos.context.experiment_context import ExperimentContext, desired_replicas, is_rolling_out, targeted
from evenkeel.chaos.experiment.experiment_run import NO_VICTIM, ExperimentRun
from evenkeel.chaos.experiment.steps.injection import refresh_evidence
from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.faults.experiment import Experiment
from evenkeel.chaos.faults.fault import BlockEnd, UnprovenError
from evenkeel.chaos.faults.fault_checks import Ending
from evenkeel.chaos.faults.observers import has_recovered
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.result import PASS
from evenkeel.chaos.safety.heal import heal as heal_journal
from evenkeel.chaos.safety.journal import RUNNER_ROLE
from evenkeel.chaos.safety.preflight import read_budgets
from evenkeel.chaos.safety.rollback import RollbackError
from evenkeel.kube.clusters.cluster import ClusterError

logger = logging.getLogger("evenkeel.experiments")

POLL_S = 0.2
HEALTH_POLL_S = 1.0  # lists of nodes and control-plane pods are large, and take CPU time from the recovery
POLL_SHARE = 0.05  # after a fault on pods, a pause between two polls is this share of the wait so far
ROLLBACK_TIMEOUT_S = 60.0
BUDGET_SYNC_TIMEOUT_S = 5.0
# The wait for health is short after an incomplete rollback: the block can't pass any more, and a paused rollout never
# finishes.
AFTER_INCOMPLETE_ROLLBACK_S = 20.0
# A new machine must be provisioned and must pull its images, whereas an existing machine only has to boot.
NODE_REPLACEMENT_TIMEOUT_FACTOR = 3


class RollbackFailedError(RollbackError):
    """The fault is still in place. The message says why, and what to do."""


def observe(run: ExperimentRun, until: Callable[[], bool | None], meanwhile: Callable[[], None]) -> None:
    """Leave the fault in place until the cluster has recovered and `until` holds, and then set `run.recovered`.

    `meanwhile` is called at each poll until the cluster has recovered. After that, `until` may be false for the
    experiment's `respond_within_s`, and None if it can't tell yet. The time limits count from the end of the injection,
    whose duration depends on the method of node access.

    Raises:
        GuardError: The watchdog is gone.
    """
    min_s, max_s = run.experiment.observe_s
    progress.report(f"observing the recovery, for up to {max_s:.0f} s")
    cluster_recovered_after_s = NEVER
    elapsed = -NEVER  # so that there is at least one poll
    while elapsed < max_s and not run.is_invalidated:
        elapsed = clock.now() - run.times.injection_finished + run.times.skipped_s
        run.active_session.guard.check()
        run.monitor.check()
        if run.cut_short or access.is_lost(run.context):
            run.cut_short = True  # a recovery could no longer be observed
            break
        is_cluster_recovered = elapsed >= min_s and has_recovered(run.fault.observers, run.observed)
        cluster_recovered_after_s = min(cluster_recovered_after_s, elapsed) if is_cluster_recovered else NEVER
        if is_recovered := is_cluster_recovered and until():
            run.recovered = True
            break
        if is_recovered is not None and elapsed > _recovery_deadline_s(run.experiment, cluster_recovered_after_s):
            break
        if not is_cluster_recovered:
            meanwhile()
        clock.sleep(POLL_S)
    refresh_evidence(run)


def _recovery_deadline_s(experiment: Experiment, cluster_recovered_s: float) -> float:
    return max(experiment.watch_outage_s, cluster_recovered_s + (experiment.respond_within_s or NEVER))


def finish(run: ExperimentRun, others: Sequence[ExperimentRun]) -> None:
    """Let a fault that is still in place complete its proof, if it has a `finish` function.

    `others` are the runs that may have overlapped this one. An error is recorded in `run.problems`.
    """
    is_in_place = run.times.proven < NEVER and run.times.rollback_started == NEVER
    if run.fault.finish is None or not is_in_place or run.monitor.trigger is not None:
        return
    # Tell the fault when another kind of fault followed, so that it does not take that one's effects for its own.
    injections = [other.times.injected for other in others if other.fault.id != run.fault.id]
    next_fault = min((at for at in injections if at > run.times.injected), default=NEVER)
    end = BlockEnd(timeout_s=run.experiment.observe_s[1], check=run.monitor.check, next_fault=next_fault)
    try:
        run.fault.finish(run.context, run.victim, end)
    except ClusterError as error:
        run.problems.append(str(error))
        if isinstance(error, UnprovenError):
            run.times.proven = NEVER


def take_ending(run: ExperimentRun, ending: Ending) -> None:
    """Run one of the fault's own last steps, and record its check. Raises `GuardError` or `Stopped`."""
    check = ending.run(run.context.with_guard(run.active_session.guard.check, run.monitor.change), run.victim)
    run.checks.append(check)
    if run.times.proven == NEVER and check.verdict != PASS:  # the check may explain why the fault was not proven
        run.problems.append(check.message)


def roll_back(run: ExperimentRun) -> None:
    """Roll the fault back, unless that is done or no victim was chosen. Raises `RollbackFailedError`."""
    if run.victim is NO_VICTIM or run.times.rollback_finished < NEVER:
        return
    run.injection.retries.stop()
    if run.injection.retries.problem:
        run.problems.append(run.injection.retries.problem)
    run.times.rollback_started = min(run.times.rollback_started, clock.now())
    # A fault that disrupts for as long as it is in place, such as a freeze, is `lifted` by its rollback.
    if run.times.injected < NEVER and not run.fault.is_transient:
        run.times.lifted = run.times.rollback_started
    if run.injection.journal_entry is not None:
        progress.report("rolling back")
        journal = run.active_session.journal
        # If the watchdog or `evenkeel cluster heal` has rolled the fault back already, the experiment can't pass.
        actor = journal.undone_by(run.injection.journal_entry)
        if actor not in (None, RUNNER_ROLE):
            run.problems.append(f"the {actor} undid the fault on {run.victim} before the experiment was over")
        # Roll back only the fault: the final checks still need the run's Lease and its writes.
        result = heal_journal(journal, RUNNER_ROLE, timeout_s=ROLLBACK_TIMEOUT_S, only=[run.injection.journal_entry])
        run.problems += result.incomplete
        run.injection.is_rollback_incomplete |= bool(result.incomplete)
        if result.failed:
            raise RollbackFailedError(f"rollback failed: {'; '.join(result.failed)}; run `evenkeel cluster heal`")
    run.times.rollback_finished = clock.now()


def wait_healthy(
    run: ExperimentRun,
    unsteady: Callable[[], Mapping[str, float]] = dict,
    api_failed: Callable[[], float] | None = None,
) -> str:
    """Wait until the cluster has stayed healthy, and return what still fails after a timeout.

    `unsteady` returns anything else that must recover, with the time of its last failure. The kubelets get `reports_s`
    to report their pods after the time that `api_failed` returns; by default, a fault on the control plane may have
    kept the API down until its rollback. The time that it takes to confirm the recovery does not count against it.
    """
    api_failed = api_failed or (lambda: run.times.rollback_finished if run.tests_control_plane else -NEVER)
    experiment = run.experiment
    timeout_s = experiment.healthy_within_s
    if run.injection.is_rollback_incomplete:
        timeout_s = min(timeout_s, AFTER_INCOMPLETE_ROLLBACK_S)
    if run.injection.has_crashed:
        return "; ".join(run.context.health_problems())
    if not timeout_s:
        return "nobody waited for a healthy cluster, because healthy_within_s is 0"
    progress.report(f"waiting for a healthy cluster, for up to {timeout_s:.0f} s")
    healthy_since, run.times.healthy = run.times.healthy, NEVER
    started = clock.now()
    was_unhealthy = False
    while True:
        if run.is_ending_early:
            return ""
        problems = [*run.context.health_problems(), *run.injection.victim_nodes.poll(run.context)]
        if run.injection.victim_nodes.lost:  # a new machine must replace the node, which takes longer than a reboot
            timeout_s = (
                run.profile.nodes.replacement_timeout_s or NODE_REPLACEMENT_TIMEOUT_FACTOR * experiment.healthy_within_s
            )
        if access.is_lost(run.context):
            return ""  # the verdict reports the lost access
        healthy_since = NEVER if problems else min(healthy_since, clock.now())
        was_unhealthy |= bool(problems)
        settles_at = min(healthy_since, NEVER if was_unhealthy else replaced_since(run)) + experiment.settle_s
        if clock.now() >= settles_at and not unsteady() and clock.now() - api_failed() >= experiment.reports_s:
            run.times.healthy = healthy_since
            run.checks += [check for check in run.injection.victim_nodes.checks() if check not in run.checks]
            _await_shutdowns(run)
            _await_budgets(run)
            return ""
        # Once the cluster is healthy, the requests have at most `respond_within_s` to recover too.
        deadline = min(started + timeout_s, healthy_since + (experiment.respond_within_s or NEVER))
        if clock.now() > deadline:
            problems = problems or _late(unsteady(), api_failed(), deadline)
            if problems:
                break
        pause_s, until_settled_s = _pause_s(run, started), settles_at - clock.now()
        clock.sleep(until_settled_s if 0 < until_settled_s < pause_s else pause_s)
    return f"timed out after {deadline - started:.0f} s waiting for a healthy cluster: {'; '.join(problems)}"


def _pause_s(run: ExperimentRun, since: float) -> float:
    if not run.context.only_pods:
        return HEALTH_POLL_S
    return min(HEALTH_POLL_S, max(POLL_S, POLL_SHARE * (clock.now() - since)))


def replaced_since(run: ExperimentRun) -> float:
    """Return since when the observer has seen the pods of the fault's applications all Ready and unchanged, or `NEVER`.

    This is known only for a fault that just deletes pods. Any rollback may disrupt the applications again.
    """
    context = run.context
    has_only_deleted = run.fault.replaces_pods and run.injection.rollback is None and catalogue.is_built_in(run.fault)
    if not (has_only_deleted and run.recovered) or run.is_nested or context.awaited_applications:
        return NEVER
    changes = [run.observed.changes_to(f"pods/{each.app_name}") for each in targeted(context)]
    if not all(of_app and all(pod.ready for pod in of_app[-1].new) for of_app in changes):
        return NEVER
    since = max(of_app[-1].at for of_app in changes)
    polls = map(run.observer.poll_history, run.observer.kinds)
    return NEVER if any(at > since for each in polls for at, _ in each.failed) else since


def _late(unsteady: Mapping[str, float], api_failed: float, deadline: float) -> list[str]:
    is_overdue = clock.now() > deadline + EPISODE_GAP_S + HEALTH_POLL_S
    if late := [name for name, failed in unsteady.items() if failed > deadline or is_overdue]:
        return [f"probes still fail: {join_truncated(late)}"]
    return ["requests to the API still fail at times"] if api_failed > deadline else []


def note_ended_effects(runs: Sequence[ExperimentRun]) -> None:
    """Set `times.effects_ended` of each finished inner fault whose applications have settled.

    Later failures are then not attributed to that fault.
    """
    for run in runs:
        if run.times.healthy < NEVER and run.times.effects_ended == NEVER and not run.is_ending_early:
            with suppress(ClusterError):  # if this fails, the enclosing block sets the time later
                if all(_has_settled(run, run.context.about(app)) for app in run.context.all_applications):
                    run.times.effects_ended = clock.now()


def _has_settled(run: ExperimentRun, context: ExperimentContext) -> bool:
    workload = context.workload()
    pods = context.app_pods(workload.spec.selector)
    unready = [pod for pod in pods if not pod.ready]
    if any(footprint.includes(pod) for pod in unready for footprint in run.injection.footprints):
        return False
    if sum(not pod.metadata.deletion_timestamp for pod in pods) < desired_replicas(workload):
        return False
    return all(map(context.is_lost_to_others, unready)) if unready else not is_rolling_out(workload)


def _await_budgets(run: ExperimentRun) -> None:
    """After a fault on a workload, wait briefly until Kubernetes can compute its namespace's disruption budgets again.

    The rollback deletes the ReplicaSet of the fault's revision. A budget allows no disruption while it selects a pod
    without a controller, so the next fault would be refused until the last of those pods has been removed.
    """
    if run.victim.kind not in TEMPLATE_KINDS or run.is_ending_early:
        return
    with suppress(ClusterError):  # the next fault's preflight reports it
        for _ in attempts(BUDGET_SYNC_TIMEOUT_S, POLL_S):
            statuses = (budget.status for budget in read_budgets(run.context.rest, run.victim.namespace))
            conditions = (status.condition("DisruptionAllowed") for status in statuses if status)
            if not any(condition and condition.reason == "SyncFailed" for condition in conditions):
                return


def _await_shutdowns(run: ExperimentRun) -> None:
    """Wait until the pods that the fault replaced have terminated. A timeout is recorded in `run.problems`.

    Controllers no longer count a terminating pod, but its exit can still cut off requests.
    """
    timeout_s = run.experiment.healthy_within_s
    started, problem = clock.now(), ""
    while not run.is_ending_early:
        try:
            pods = run.context.terminating_pods()
        except ClusterError as error:
            problem = str(error)
        else:
            names = [pod.name for pod in pods if pod.metadata.uid not in run.injection.already_terminating]
            if not names:
                return
            if not problem:
                progress.report(f"waiting for terminating pods, for up to {timeout_s:.0f} s")
            advice = "wait for that within the block, or shorten the shutdown"
            problem = f"{join_truncated(names)} still terminating; {advice}"
        if clock.now() > started + timeout_s:
            run.problems.append(f"the shutdown of the replaced pods was not seen within {timeout_s:.0f} s: {problem}")
            return
        clock.sleep(_pause_s(run, started))
