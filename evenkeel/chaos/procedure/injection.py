"""Injects a fault: chooses a victim, writes the undo entry, injects, and proves that it happened."""

from __future__ import annotations

import logging
from collections.abc import Sequence
from fnmatch import fnmatchcase

from evenkeel.chaos import progress
from evenkeel.chaos.checks import seen_meanwhile
from evenkeel.chaos.experiment_run import ExperimentRun
from evenkeel.chaos.faults.fault import Victim
from evenkeel.chaos.interrupt import Interrupted
from evenkeel.chaos.node_replacement import VictimNodes
from evenkeel.chaos.observing.sight import NEVER
from evenkeel.chaos.procedure import baseline, consent
from evenkeel.safety.ground import NAMESPACE
from evenkeel.safety.preflight import Refusal, RefusedError
from evenkeel.timing.waiting import attempts

logger = logging.getLogger("evenkeel.experiments")

LOOK_S = 0.2


def refusals(run: ExperimentRun, victim: Victim, radius: consent.BlastRadius) -> list[Refusal]:
    """Every reason not to break this victim now. Only the application's namespace and those named in the profile may be
    touched; in the lab, everything. The size of the loss is ignored if the profile lists this fault under
    `disruption.beyond`. Raises `RestError`."""
    fault, context, permitted = run.fault, run.context, run.profile.disruption
    named = [context.app_namespace, NAMESPACE, *permitted.namespaces]
    advice = "add it to disruption.namespaces in the profile, or leave this fault out"
    outside = [
        Refusal(str(victim), f"disruption is not permitted in namespace {namespace}", advice)
        for namespace in fault.namespaces(victim)
        if not context.cluster.disposable and not any(fnmatchcase(namespace, glob) for glob in named)
    ]
    if outside or fault.id in permitted.beyond:
        return outside
    refused = fault.blast(context, victim)
    if not fault.exceeds:  # a total loss has its own, stricter permission
        refused += consent.refusals(radius, run.settings, run.profile, disposable=context.cluster.disposable)
    return refused


def prepare(run: ExperimentRun) -> None:
    """Choose the victim, record the rollback and read the evidence from before the fault.

    Raises:
        NoVictimError: The cluster has nothing that this fault could hit.
        RefusedError: The victim must not be hit.
        GuardError: The watchdog is gone.
    """
    fault = run.fault
    victim = fault.choose(run.context, run.experiment.target)
    radius = consent.blast_radius(run.context, fault, victim)
    if refused := refusals(run, victim, radius):
        raise RefusedError(refused)
    run.victim = victim
    run.blast_radius = radius.describe()
    for service in run.blast_radius:
        progress.report(f"accepted outage: {service}")
    if (back := fault.rollback(run.context, victim)) is not None:
        run.entry = run.guarded.journal.record(fault.id, back)
    context = run.context.asking(run.guarded.guard.check, run.monitor.change)
    fault.set_up(context, victim)
    if fault.needs and victim.nodes:
        context.cluster.open_nodes(victim.nodes)  # before the baseline, so that no pod has to start within the fault
    for control in (*fault.warned_by, *fault.seen_by):
        run.known[control] = seen_meanwhile.known(run.context.cluster, run.profile, control)
    run.read_cpu_usage()
    baseline.keep(run)
    _audit(run, fault.foreseen_by, victim.name, seen_meanwhile.BEFORE)
    if fault.needs or victim.kind == "Node":
        run.victim_nodes = VictimNodes(run.context.nodes(), victim.nodes, must_return=bool(fault.needs))
    run.before = dict(fault.evidence(run.context, victim))


def inject(run: ExperimentRun) -> None:
    """Inject the prepared fault. Raises `GuardError` if the watchdog is gone, and whatever the fault raises."""
    guard = run.guarded.guard
    progress.report(run.fault.plan(run.victim))
    guard.check()
    run.injected = run.clock.now()
    try:
        run.fault.inject(run.context.asking(guard.check, run.monitor.change), run.victim)
    except Interrupted:
        run.monitor.check()  # Chaos Toolkit reports a stop like any other interruption
        raise
    run.in_place = run.clock.now()
    guard.check()  # what was changed in the moment after a pause is undone at once
    logger.info("injected %s", run.fault.plan(run.victim))


def prove(run: ExperimentRun) -> None:
    """Wait until the evidence proves the fault, and run the audits that must find it. Raises `GuardError`."""
    fault, victim, guard = run.fault, run.victim, run.guarded.guard
    _audit(run, fault.warned_by, victim.node)
    unseen = ""
    for _ in attempts(fault.proof_within_s, LOOK_S):
        guard.check()  # no fault stays in place without a watchdog
        run.monitor.check()
        try:
            run.after, unseen = dict(fault.evidence(run.context, victim)), ""
            if fault.proven(victim, run.before, run.after):
                run.proven = run.clock.now()
                break
        except Exception as error:  # the cluster is broken: asking may fail in any way, and is asked again
            unseen = f"; the last attempt to check failed: {error}"
    else:
        run.troubles.append(
            f"timed out after {fault.proof_within_s:.0f} s waiting for proof of {fault.id} on {victim}: "
            f"before {run.before}, after {run.after}{unseen}"
        )
    _audit(run, fault.seen_by, victim.node)


def _audit(run: ExperimentRun, controls: Sequence[str], about: str, when: str = seen_meanwhile.MEANWHILE) -> None:
    """Judge the cluster by the controls that must find what is broken, or about to be."""
    for control in controls:
        known = run.known.get(control)
        run.checks.append(seen_meanwhile.look(run.context.cluster, run.profile, control, about, when, before=known))


def look_again(run: ExperimentRun) -> None:
    """The evidence as it is at the end of the observation: leaders have moved since the fault was proven."""
    if run.proven == NEVER:
        return
    try:
        after = dict(run.fault.evidence(run.context, run.victim))
        if run.fault.proven(run.victim, run.before, after):
            run.after = after
    except Exception as error:  # what is known suffices
        logger.debug("no further evidence: %s", error)
