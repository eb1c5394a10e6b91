"""Chaos Toolkit's own `chaos run` evaluates and journals a shipped experiment's hypothesis on a real cluster."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from evenkeel.chaos.experiment import runner
from evenkeel.lab.lab import Lab
from tests.chaos.shipped_files import FILES
from tests.lab import killing

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="experiments")]


def test_chaos_run_journals_the_hypothesis_before_and_after_the_fault(
    lab: Lab, slow_host_policy: Path, tmp_path: Path
) -> None:
    killing.steady(lab)
    variables = {
        "EVENKEEL_CLUSTER": "lab",
        "EVENKEEL_POLICY": str(slow_host_policy),
        "EVENKEEL_ALLOW_DISRUPTION": "yes",
        "EVENKEEL_STATE": str(tmp_path / "state"),
        "KUBECONFIG": str(tmp_path / "missing"),  # the probes must use the lab's kubeconfig, not this one
    }
    chaos = Path(sys.executable).with_name("chaos")
    file = FILES["pod-kill"]
    command = [str(chaos), "--no-version-check", "--no-log-file", "run", str(file)]
    try:
        process = subprocess.run(
            command, cwd=tmp_path, env=os.environ | variables, capture_output=True, text=True, timeout=300, check=False
        )
    finally:
        runner.clean_up(runner.settings_for(lab, allow_disruption=True))
    journal = json.loads((tmp_path / "journal.json").read_text())
    for moment in ("before", "after"):
        state = journal["steady_states"][moment]
        assert state, process.stderr
        assert [probe["output"] for probe in state["probes"]] == [True], state
    assert journal["evenkeel"]["verdict"] == "pass", journal["evenkeel"]["reason"]
    assert process.returncode == 0, process.stderr
