"""Chaos Toolkit's own `chaos run` evaluates and journals a shipped experiment's hypothesis on a real cluster."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from evenkeel.chaos.experiment import runner
from evenkeel.chaos.load.apply import Applier
from evenkeel.chaos.load.manifests import manifest
from evenkeel.chaos.safety import temporary_namespace
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest, resource_path
from evenkeel.lab.lab import Lab
from tests.chaos.shipped_files import FILES
from tests.lab import killing
from tests.lab.waiting import wait

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="conformance")]

CORE_FAULTS = ("pod-kill", "node-drain", "rolling-update", "node-power-cut", "master-power-cut")


def chaos_run(lab: Lab, fault: str, folder: Path, **settings: object) -> tuple[int, dict[str, Any]]:
    variables = {f"EVENKEEL_{name.upper()}": str(value) for name, value in settings.items()} | {
        "EVENKEEL_CLUSTER": "lab",
        "EVENKEEL_ALLOW_DISRUPTION": "yes",
        "EVENKEEL_STATE": str(folder / "state"),
        "KUBECONFIG": str(folder / "missing"),  # the probes must use the lab's kubeconfig, not this one
    }
    command = [Path(sys.executable).with_name("chaos"), "--no-version-check", "--no-log-file", "run", FILES[fault]]
    try:
        process = subprocess.run(command, cwd=folder, env=os.environ | variables, timeout=300, check=False)
    finally:
        runner.clean_up(runner.settings_for(lab, allow_disruption=True))
    return process.returncode, json.loads((folder / "journal.json").read_text())


@pytest.mark.parametrize("fault", CORE_FAULTS)
def test_chaos_run_journals_the_hypothesis_before_and_after_the_fault(lab: Lab, fault: str, tmp_path: Path) -> None:
    killing.steady(lab)
    policy = tmp_path / "slow-host.yaml"  # this test is not about speed
    policy.write_text(
        "extends: lab\nrecovery_budget_s: 30\nbudgets:\n  F-01: {app: 0, replacement-ready: 30}\n"
        "  F-04: {app: 5, replacement-ready: 30}\n  F-10: {api-read: 10, api-write: 10, takeover: 30, app: 5}\n"
    )
    code, journal = chaos_run(lab, fault, tmp_path, policy=policy)
    for moment in ("before", "after"):
        assert {probe["output"] for probe in journal["steady_states"][moment]["probes"]} == {True}
    assert (journal["evenkeel"]["verdict"], code) == ("pass", 0), journal["evenkeel"]["reason"]


@pytest.fixture(scope="module")
def unready_application(lab: Lab) -> Iterator[str]:
    """An application whose pods all run, and never become Ready."""
    rest, namespace = Rest.for_cluster(lab), temporary_namespace.new_name(temporary_namespace.TEST_PREFIX)
    objects = manifest("reference", namespace)
    objects[0]["spec"]["template"]["spec"]["containers"][0]["readinessProbe"]["httpGet"]["port"] = 1
    temporary_namespace.create(rest, namespace)
    Applier(rest).apply(objects, namespace)
    path = resource_path("pods", namespace)
    wait("both pods run", lambda: [pod.status.phase for pod in rest.items(path, Pod)] == ["Running"] * 2, 60)
    yield f"{namespace}/web"
    temporary_namespace.remove(lab, namespace)


@pytest.mark.parametrize("fault", CORE_FAULTS)
def test_the_hypothesis_fails_if_pods_run_but_do_not_serve(
    lab: Lab, unready_application: str, fault: str, tmp_path: Path
) -> None:
    code, journal = chaos_run(lab, fault, tmp_path, app=unready_application)
    last = journal["steady_states"]["before"]["probes"][-1]
    assert (last["activity"]["name"], last["output"]) == ("application-replicas-are-ready", False)
    assert (code, journal["run"]) == (1, [])
