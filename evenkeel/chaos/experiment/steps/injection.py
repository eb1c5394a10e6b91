"""Injects a fault: chooses a victim, records the rollback, injects, and verifies that the fault took effect."""

from __future__ import annotations

import logging
from collections.abc import Sequence
from fnmatch import fnmatchcase

from evenkeel.base import progress
from evenkeel.base.crash import raise_if_crash
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.context.aim import NamedNode, NamedZone
from evenkeel.chaos.context.application import TEMPLATE_KINDS
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.steps import consent, new_pods, selection
from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.faults.changes import pruned_revisions
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.node_replacement import VictimNodes
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.safety.preflight import Refusal, RefusedError
from evenkeel.chaos.safety.rollback import Rollback
from evenkeel.chaos.safety.run_namespace import NAMESPACE
from evenkeel.kube.clusters.cluster import Capability, Cluster, ClusterError

logger = logging.getLogger("evenkeel.experiments")

POLL_S = 0.2


def refusals(run: ExperimentRun, victim: Victim, radius: consent.BlastRadius) -> list[Refusal]:
    """Return the reasons not to inject the fault into `victim` now. Raises `RestError`.

    The first rule that objects decides. The policy's `disruption.beyond` skips only the last ones: the fault's own
    safety checks, and the consent to an outage.
    """
    fault = run.fault
    context = run.context
    permitted = run.profile.disruption
    outside = forbidden_namespaces(run, victim)
    if outside or radius.irreversible:
        return outside or radius.irreversible
    # A named node or zone need not run the application, because it may run a dependency. The test or the plan then
    # judges the result itself.
    if not isinstance(context.on, NamedNode | NamedZone) and (missed := misses(run, victim)):
        return missed
    if Capability.NODE_POWER in fault.requirements.capabilities and (
        stuck := power_refusals(context.cluster, victim.nodes)
    ):
        return stuck
    if fault.requirements.capabilities_for(context.variant) - {Capability.NODE_POWER}:
        try:
            context.cluster.check_shell(victim.nodes)
        except ClusterError as error:
            return [Refusal(str(victim), "is out of reach", str(error))]
    if fault.id in permitted.beyond:
        return []
    refused = fault.disruption.refusals(context, victim)
    if not fault.disruption.total_loss:  # a total loss has its own, stricter permission
        refused += consent.refusals(radius, run.settings, run.profile, disposable=context.cluster.disposable)
    return refused


def forbidden_namespaces(run: ExperimentRun, victim: Victim) -> list[Refusal]:
    anywhere = run.context.cluster.disposable and catalogue.is_built_in(run.fault)
    allowed = [run.context.app_namespace, NAMESPACE, *run.profile.disruption.namespaces]
    advice = "add it to disruption.namespaces in the policy, or leave this fault out"
    return [
        Refusal(str(victim), f"disruption is not permitted in namespace {namespace}", advice)
        for namespace in run.fault.disruption.namespaces(victim)
        if not anywhere and not any(fnmatchcase(namespace, glob) for glob in allowed)
    ]


def power_refusals(cluster: Cluster, nodes: Sequence[str]) -> list[Refusal]:
    try:
        cluster.check_power(nodes)
    except ClusterError as error:
        return [Refusal("power", "can't be cut and restored", str(error))]
    return []


def misses(run: ExperimentRun, victim: Victim) -> list[Refusal]:
    context = run.context
    if run.experiment.variant not in run.fault.application_variants or selection.is_hit(context, victim):
        return []
    if victim is run.victim:  # it was accepted earlier, and is being checked again
        return [Refusal(str(victim), f"no longer serves {context.app}", "prepare the fault after that change")]
    advice = "the fault would not test it; spread its pods, or name another application with --app"
    return [Refusal(str(victim), f"has no Ready pod of {context.app}", advice)]


def prepare(run: ExperimentRun) -> None:
    """Choose the victim and record its rollback. Raises `NoVictimError`, `RefusedError` or `GuardError`."""
    fault = run.fault
    victim = selection.select(run.context, fault)
    radius = _accept(run, victim)
    if new_pods.require_evidence(run, radius.ended):  # the cluster may have changed during the trial
        victim = selection.select(run.context, fault)
        new_pods.require_evidence(run, _accept(run, victim).ended)
    run.injection.hit = _applications_hit(run.context, victim)
    for service in run.injection.blast_radius:
        progress.report(f"accepted outage: {service}")
    for backup in pruned_revisions.backups(run.context, victim):
        run.active_session.journal.record(fault.id, backup)
    capabilities = fault.requirements.capabilities_for(run.context.variant)
    if capabilities and victim.nodes:
        run.context.cluster.record_nodes(victim.nodes)  # first, so that the rollback names their machines
    if (rollback := fault.rollback(run.context, victim)) is not None:
        _require_own_rollback(run, rollback)
        run.injection.rollback = rollback
        run.injection.journal_entry = run.active_session.journal.record(fault.id, rollback)
    context = run.context.with_guard(run.active_session.guard.check, run.monitor.change)
    if fault.requirements.setup is not None:
        fault.requirements.setup(context, victim)
    if context.cluster.needs_shell(capabilities) and victim.nodes:
        context.cluster.connect_nodes(victim.nodes)  # before the baseline, so that no pod has to start within the fault


def _require_own_rollback(run: ExperimentRun, rollback: Rollback) -> None:
    """Refuse a nested fault whose rollback is identical to the pending rollback of another fault.

    Two such faults share their firewall rules, qdisc or timer, so each would replace or end the other.
    """
    pending = [entry.rollback for entry in run.active_session.journal.pending()]
    is_shared = any((other.action, other.args) == (rollback.action, rollback.args) for other in pending)
    # `persistence` is set for a fault that stays in place, unlike a single event such as a kill.
    if is_shared and run.is_nested and run.fault.persistence:
        observed = "its rollback would also end the fault of another block"
        raise RefusedError([Refusal(str(run.victim), observed, "end that block first, or choose another target")])


def recheck(run: ExperimentRun) -> None:
    """Raise `RefusedError` if the chosen victim must not be hit any more."""
    if run.fault.requirements.setup is None:  # otherwise the victim is the fault's own object
        new_pods.require_evidence(run, _accept(run, run.victim, is_recheck=True).ended)


def _accept(run: ExperimentRun, victim: Victim, *, is_recheck: bool = False) -> consent.BlastRadius:
    """Make `victim` the run's victim, and record its blast radius. Raises `RefusedError` if it must not be hit."""
    run.context.node_list.follow(victim.nodes)
    selection.require_labels(run.context, victim)
    radius = consent.blast_radius(
        run.context, run.fault, victim, run.profile.disruption.disposable_data, is_recheck=is_recheck
    )
    if refused := refusals(run, victim, radius):
        raise RefusedError(refused)
    run.victim = victim
    run.injection.footprints = radius.footprints
    run.injection.blast_radius = radius.describe()
    return radius


def read_evidence(run: ExperimentRun) -> None:
    fault = run.fault
    victim = run.victim
    if fault.requirements.capabilities or victim.kind == "Node":
        if not fault.hits_only_pods:  # a node that has just joined must not count as a replacement later
            run.context.node_list.expire()
        run.injection.victim_nodes = VictimNodes(
            run.context.nodes(), victim.nodes, must_return=bool(fault.requirements.capabilities)
        )
    # Some applications need only return to their present number of Ready pods: those that the fault does not target
    # (`bystanders`), and any that an enclosing fault may have hit.
    compared = run.context.applications if run.is_nested else run.context.bystanders
    run.context.ready_before = {app: run.context.ready_count(app) for app in compared}
    run.injection.already_terminating = frozenset(pod.metadata.uid for pod in run.context.terminating_pods())
    run.injection.before = dict(fault.evidence(run.context, victim))


def _applications_hit(context: ExperimentContext, victim: Victim) -> list[str] | None:
    """Return the names of the workloads and Services that lose Ready pods through a fault on `victim`.

    Return None if the victim is not a pod, a node, a zone or a workload.
    """
    if victim.kind not in ("Pod", "Pods", "Node", "Zone", *TEMPLATE_KINDS):
        return None
    hit = []
    for app in context.applications:
        if selection.is_hit(context.about(app), victim):
            hit += [str(app), f"Service {app.namespace}/{app.service}"] if app.service else [str(app)]
    return hit


def inject(run: ExperimentRun) -> None:
    """Inject the prepared fault. Raises `GuardError` if the watchdog is gone, and whatever the fault raises."""
    guard = run.active_session.guard
    # The recorded rollback writes back values that were read during the preparation. If it would differ now, somebody
    # has changed those values since.
    if run.fault.restores_values and run.fault.rollback(run.context, run.victim) != run.injection.rollback:
        observed = "has changed since the fault was prepared, and the rollback would undo that"
        raise RefusedError([Refusal(str(run.victim), observed, "run the fault again")])
    progress.report(f"{run.fault.title}: {run.victim}")
    guard.check()
    run.monitor.check()
    run.times.injected = clock.now()
    run.fault.inject(run.context.with_guard(guard.check, run.monitor.change), run.victim)
    run.times.injection_finished = clock.now()
    guard.check()  # raises if this process was paused, so that the change is rolled back at once
    logger.info("injected %s: %s", run.fault.title, run.victim)
    _start_retries(run)


def _start_retries(run: ExperimentRun) -> None:
    """Keep retrying the injection in the background, if it is one that the cluster is expected to block.

    An example is a drain whose evictions a PodDisruptionBudget refuses. Each attempt checks before a change that the
    watchdog runs and that the rollback has not begun.
    """
    retries = run.injection.retries

    def check() -> None:
        run.active_session.guard.check()
        retries.check()

    if attempt := run.fault.retried_variants.get(run.experiment.variant):
        retries.start(lambda context: attempt(context, run.victim), run.context.with_guard(check, run.monitor.change))


def verify(run: ExperimentRun) -> None:
    """Poll the fault's evidence until it proves that the fault took effect, and set `run.times.proven`.

    A timeout is recorded in `run.problems`. Raises `GuardError` if the watchdog is gone.
    """
    fault = run.fault
    victim = run.victim
    guard = run.active_session.guard
    last_error: Exception | None = None
    for _ in attempts(fault.timing.verify_timeout_s, POLL_S):
        guard.check()  # no fault stays in place without a watchdog
        run.monitor.check()
        try:
            run.injection.after = {**fault.evidence(run.context, victim), **run.injection.retries.evidence}
            last_error = None
            if fault.verify(victim, run.injection.before, run.injection.after):
                run.times.proven = clock.now()
                break
        except Exception as error:  # any request can fail in a disrupted cluster, so retry
            last_error = error
        if run.is_invalidated:
            run.problems.append(f"{run.victim} was changed before the fault took effect")
            break
    else:
        raise_if_crash(last_error)
        detail = f"; the last attempt to check failed: {last_error}" if last_error else ""
        run.problems.append(
            f"timed out after {fault.timing.verify_timeout_s:.0f} s waiting for proof of {fault.id} on {victim}: "
            f"before {run.injection.before}, after {run.injection.after}{detail}"
        )


def refresh_evidence(run: ExperimentRun) -> None:
    """Read the evidence again at the end of the observation, because leaders may have moved since the proof."""
    if run.times.proven == NEVER:
        return
    try:
        after = dict(run.fault.evidence(run.context, run.victim))
        if run.fault.verify(run.victim, run.injection.before, after):
            run.injection.after = after
    except Exception as error:  # the earlier evidence is sufficient
        logger.debug("no further evidence: %s", error)
