"""Injects a fault: chooses a victim, writes the undo entry, injects, and proves that it happened."""

from __future__ import annotations

import logging
from collections.abc import Sequence
from fnmatch import fnmatchcase

from evenkeel.chaos import progress
from evenkeel.chaos.checks import seen_meanwhile
from evenkeel.chaos.faults.fault import Victim
from evenkeel.chaos.interrupt import Interrupted
from evenkeel.chaos.node_replacement import VictimNodes
from evenkeel.chaos.observing.sight import NEVER
from evenkeel.chaos.procedure import baseline, consent
from evenkeel.chaos.trial import Trial
from evenkeel.safety.ground import NAMESPACE
from evenkeel.safety.preflight import Refusal, RefusedError
from evenkeel.waiting import attempts

logger = logging.getLogger("evenkeel.experiments")

LOOK_S = 0.2


def refusals(trial: Trial, victim: Victim, radius: consent.BlastRadius) -> list[Refusal]:
    """Every reason not to break this victim now. Only the application's namespace and those named in the profile may be
    touched; in the lab, everything. The size of the loss is ignored if the profile lists this fault under
    `disruption.beyond`. Raises `RestError`."""
    fault, scene, permitted = trial.fault, trial.scene, trial.profile.disruption
    named = [scene.app_namespace, NAMESPACE, *permitted.namespaces]
    advice = "add it to disruption.namespaces in the profile, or leave this fault out"
    outside = [
        Refusal(str(victim), f"disruption is not permitted in namespace {namespace}", advice)
        for namespace in fault.namespaces(victim)
        if not scene.cluster.disposable and not any(fnmatchcase(namespace, glob) for glob in named)
    ]
    if outside or fault.id in permitted.beyond:
        return outside
    refused = fault.blast(scene, victim)
    if not fault.exceeds:  # a total loss has its own, stricter permission
        refused += consent.refusals(radius, trial.settings, trial.profile, disposable=scene.cluster.disposable)
    return refused


def prepare(trial: Trial) -> None:
    """Choose the victim, record the rollback and read the evidence from before the fault.

    Raises:
        NoVictimError: The cluster has nothing that this fault could hit.
        RefusedError: The victim must not be hit.
        GuardError: The watchdog is gone.
    """
    fault = trial.fault
    victim = fault.choose(trial.scene, trial.experiment.target)
    radius = consent.blast_radius(trial.scene, fault, victim)
    if refused := refusals(trial, victim, radius):
        raise RefusedError(refused)
    trial.victim = victim
    trial.blast_radius = radius.describe()
    for service in trial.blast_radius:
        progress.report(f"accepted outage: {service}")
    if (back := fault.way_back(trial.scene, victim)) is not None:
        trial.entry = trial.guarded.journal.record(fault.id, back)
    scene = trial.scene.asking(trial.guarded.guard.check, trial.monitor.change)
    fault.set_up(scene, victim)
    if fault.needs and victim.nodes:
        scene.cluster.open_nodes(victim.nodes)  # before the baseline, so that no pod has to start within the fault
    for control in (*fault.warned_by, *fault.seen_by):
        trial.known[control] = seen_meanwhile.known(trial.scene.cluster, trial.profile, control)
    trial.read_cpu_usage()
    baseline.keep(trial)
    _audit(trial, fault.foreseen_by, victim.name, seen_meanwhile.BEFORE)
    if fault.needs or victim.kind == "Node":
        trial.victim_nodes = VictimNodes(trial.scene.nodes(), victim.nodes, must_return=bool(fault.needs))
    trial.before = dict(fault.evidence(trial.scene, victim))


def inject(trial: Trial) -> None:
    """Inject the prepared fault. Raises `GuardError` if the watchdog is gone, and whatever the fault raises."""
    guard = trial.guarded.guard
    progress.report(trial.fault.plan(trial.victim))
    guard.check()
    trial.injected = trial.clock.now()
    try:
        trial.fault.inject(trial.scene.asking(guard.check, trial.monitor.change), trial.victim)
    except Interrupted:
        trial.monitor.check()  # Chaos Toolkit reports a stop like any other interruption
        raise
    trial.in_place = trial.clock.now()
    guard.check()  # what was changed in the moment after a pause is undone at once
    logger.info("injected %s", trial.fault.plan(trial.victim))


def prove(trial: Trial) -> None:
    """Wait until the evidence proves the fault, and run the audits that must find it. Raises `GuardError`."""
    fault, victim, guard = trial.fault, trial.victim, trial.guarded.guard
    _audit(trial, fault.warned_by, victim.node)
    unseen = ""
    for _ in attempts(fault.proof_within_s, LOOK_S):
        guard.check()  # no fault stays in place without a watchdog
        trial.monitor.check()
        try:
            trial.after, unseen = dict(fault.evidence(trial.scene, victim)), ""
            if fault.proven(victim, trial.before, trial.after):
                trial.proven = trial.clock.now()
                break
        except Exception as error:  # the cluster is broken: asking may fail in any way, and is asked again
            unseen = f"; the last attempt to check failed: {error}"
    else:
        trial.troubles.append(
            f"timed out after {fault.proof_within_s:.0f} s waiting for proof of {fault.id} on {victim}: "
            f"before {trial.before}, after {trial.after}{unseen}"
        )
    _audit(trial, fault.seen_by, victim.node)


def _audit(trial: Trial, controls: Sequence[str], about: str, when: str = seen_meanwhile.MEANWHILE) -> None:
    """Judge the cluster by the controls that must find what is broken, or about to be."""
    for control in controls:
        known = trial.known.get(control)
        trial.checks.append(seen_meanwhile.look(trial.scene.cluster, trial.profile, control, about, when, before=known))


def look_again(trial: Trial) -> None:
    """The evidence as it is at the end of the observation: leaders have moved since the fault was proven."""
    if trial.proven == NEVER:
        return
    try:
        after = dict(trial.fault.evidence(trial.scene, trial.victim))
        if trial.fault.proven(trial.victim, trial.before, after):
            trial.after = after
    except Exception as error:  # what is known suffices
        logger.debug("no further evidence: %s", error)
