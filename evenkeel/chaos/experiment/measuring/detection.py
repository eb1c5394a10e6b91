"""Checks that the audit notices a fault.

Some faults name controls that must have a finding while the fault lasts, or must warn of the risk before it begins.
This module runs those controls.
"""

from __future__ import annotations

from collections.abc import Mapping

from evenkeel.chaos.checks import audit_detection
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.faults.fault_checks import Stage, audited_controls
lazy from evenkeel.chaos.experiment import live_controls
lazy from evenkeel.chaos.experiment.live_controls import ControlBaseline


def read_baselines(run: ExperimentRun) -> dict[str, ControlBaseline]:
    return {
        control: live_controls.read_baseline(run.context.cluster, run.profile, control)
        for stage in (Stage.BEFORE_EFFECT, Stage.IN_EFFECT)
        for control in audited_controls(run.fault.checks, stage)
    }


def audit(run: ExperimentRun, baselines: Mapping[str, ControlBaseline], stage: Stage) -> None:
    """Add a check for each control that must have a finding about the victim at this `stage`.

    Before the injection, the control must warn of a risk in the victim itself. Later, it must have a new finding about
    the victim's node.
    """
    is_risk = stage is Stage.BEFORE_INJECTION
    about = run.victim.name if is_risk else run.victim.node
    when = audit_detection.BEFORE_FAULT if is_risk else audit_detection.DURING_FAULT
    for control in audited_controls(run.fault.checks, stage):
        before = baselines.get(control)
        run.checks.append(live_controls.check(run.context.cluster, run.profile, control, about, when, before=before))
