"""Finds the occurrences in a trial. `invariants` finds the violations, and `causes` then names their reasons."""

from __future__ import annotations

from evenkeel.chaos.prove.judge import advice, causes, control_group, invariants
from evenkeel.chaos.prove.judge.scene import scenes
from evenkeel.chaos.prove.judge.trial import Occurrence, Trial
from evenkeel.chaos.prove.plan.model import Application


def diagnose(trial: Trial, application: Application) -> list[Occurrence]:
    """Return the violations and the advice that a trial shows, without duplicates.

    Outages that exceed a limit of the policy are not included. `limits.exceeded` finds those.
    """
    found: dict[object, Occurrence] = {}
    checks = [invariants.CHECKS[invariant] for invariant in trial.fault.procedure.invariants]
    for scene in scenes(trial, application):
        violations = [causes.explain(scene, violation) for check in checks for violation in check(scene)]
        for occurrence in (*violations, *advice.of_scene(scene, violations)):
            found.setdefault((occurrence.test, occurrence.weakness.key), occurrence)
    return [*found.values(), *control_group.bystanders(trial, application)]
