"""Evaluates one control without pytest, with the fixtures that only a run provides."""

from __future__ import annotations

from evenkeel.audit import verdict
from evenkeel.audit.control import Control
from evenkeel.audit.fixtures import MatrixAudit, fixture_values
from evenkeel.audit.waivers import Waivers
from evenkeel.base.profile import Profile
from evenkeel.base.result.matrix import MATRIX_CONTROL
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.impact.matrix import estimate_matrix


def evaluate_alone(
    control: Control, snapshot: Snapshot, profile: Profile, waivers: Waivers | None = None
) -> verdict.ControlOutcome:
    """Return the outcome of `control` in a run that selects no other control."""
    values = fixture_values(snapshot, profile, waivers=waivers or Waivers())
    if control.id == MATRIX_CONTROL:
        values["matrix_audit"] = MatrixAudit(estimate_matrix(snapshot, values["profile"]), snapshot, values["waivers"])
        return verdict.evaluate_control(control, snapshot, values, waivers=values["waivers"])
    return verdict.evaluate_control(control, snapshot, values)
