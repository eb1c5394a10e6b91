"""What the failure matrix estimates for a service is measured, and stands beside the estimate."""

from __future__ import annotations

from pathlib import Path

import pytest
from typer.testing import CliRunner

from evenkeel.chaos.application import parse
from evenkeel.chaos.context import ExperimentContext
from evenkeel.cli import prove
from evenkeel.kube.rest import Rest
from evenkeel.lab.lab import Lab
from tests.lab import condition
from tests.lab.waiting import wait

pytestmark = [pytest.mark.lab, pytest.mark.nightly]  # an estimate for a cluster that has the processors it needs


def test_the_loss_of_a_pod_is_as_estimated(lab: Lab, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("EVENKEEL_STATE", str(tmp_path / "state"))
    wait(
        "the cluster is steady", lambda: not ExperimentContext(lab, Rest.of(lab), parse("reference/web")).troubles(), 90
    )
    wait("what earlier tests made is gone", lambda: not condition.leaving(Rest.of(lab)), 90)
    said = CliRunner().invoke(
        prove.app, ["reference/web", "--loss", "pod", "--allow-disruption", "--cluster=lab", f"--run-dir={tmp_path}"]
    )
    # 1 where the fault missed another budget, as when a busy machine starts the replacement late: others judge that.
    assert said.exit_code in (0, 1), said.output
    [line] = [line.split() for line in said.stdout.splitlines() if line.startswith("pod")]
    assert (line[:2], line[-2:]) == (["pod", "ok"], ["as", "estimated"]), line
    assert "observing the recovery" in said.stderr
    assert (tmp_path / "report.html").is_file()
