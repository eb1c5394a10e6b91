"""Results of the service mesh controls for examples/mesh. A lab test deploys the example."""

from __future__ import annotations

import pytest

from evenkeel.audit import catalogue, verdict
from evenkeel.audit.control import Control
from tests.examples.evaluation import evaluate

MESH_CONTROLS = [
    control for control in catalogue.all_controls().values() if "ACC-20" <= control.id <= "ACC-32" and not control.live
]
EXPECTED_NOT_APPLICABLE = {"ACC-20": "`evenkeel lab add istio` brings the control plane"}


@pytest.mark.parametrize("control", MESH_CONTROLS, ids=lambda control: control.id)
def test_no_service_mesh_control_fails(control: Control) -> None:
    outcome = evaluate("mesh", control)
    assert outcome.verdict != "fail", verdict.format_findings(outcome)
    assert (outcome.verdict == "not-applicable") == (control.id in EXPECTED_NOT_APPLICABLE), outcome.reason
