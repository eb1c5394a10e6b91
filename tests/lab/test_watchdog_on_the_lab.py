"""The watchdog rolls back a control-plane power cut after SIGKILL, and a rollback hits only what was named."""

from __future__ import annotations

import os
import re
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from evenkeel.chaos.context.application import parse
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.experiment import runner as experiments
from evenkeel.chaos.safety.journal import Journal
from evenkeel.chaos.safety.lease import LEASE_NAME
from evenkeel.chaos.safety.run_namespace import NAMESPACE
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest, RestError
from evenkeel.lab.lab import Lab
from tests.chaos import own_files
from tests.lab.waiting import wait

ROOT = Path(__file__).resolve().parents[2]

pytestmark = pytest.mark.lab

ROLLBACK_TIMEOUT_S = 15.0
READY_WITHIN_S = 60.0


@pytest.fixture
def state(tmp_path: Path) -> Path:
    return tmp_path / "state"


@pytest.fixture
def runner(lab: Lab, state: Path) -> Iterator[subprocess.Popen[bytes]]:
    """`evenkeel prove --fault master-power-cut` as a user starts it."""
    state.mkdir(mode=0o700)
    said = (state / "said").open("wb")
    process = subprocess.Popen(
        [
            *(sys.executable, "-c", "from evenkeel.cli.prove import app; app()"),
            *("--fault", "master-power-cut", "--cluster=lab", "--allow-disruption"),
        ],
        cwd=ROOT,
        env={**os.environ, "EVENKEEL_STATE": str(state)},
        stdout=said,
        stderr=said,
        start_new_session=True,
    )
    yield process
    process.kill()
    process.wait()
    said.close()


def off(lab: Lab) -> list[str]:
    return [n.name for n in lab.nodes() if n.power == "off"]


def broken(lab: Lab, runner: subprocess.Popen[bytes], state: Path) -> list[str]:
    """Return the nodes that are powered off. Fail with the runner's output if it exited before injecting."""
    found = off(lab)
    assert found or runner.poll() is None, (state / "said").read_text()
    return found


def leased(rest: Rest) -> bool:
    try:
        rest.request("GET", f"/apis/coordination.k8s.io/v1/namespaces/{NAMESPACE}/leases/{LEASE_NAME}")
    except RestError as error:
        if error.status == 404:
            return False
        raise
    return True


def test_watchdog_rolls_back_a_control_plane_power_cut_when_the_runner_is_killed(
    lab: Lab, state: Path, runner: subprocess.Popen[bytes], record_property: object
) -> None:
    assert off(lab) == []
    context = ExperimentContext(lab, Rest.for_cluster(lab), parse("reference/web"))
    wait("the cluster is steady", lambda: not context.health_problems(), READY_WITHIN_S)
    wait("the master is off", lambda: broken(lab, runner, state), 90)
    [victim] = off(lab)
    time.sleep(1.0)

    os.kill(runner.pid, signal.SIGKILL)
    took = wait(f"{victim} is on again", lambda: off(lab) == [], ROLLBACK_TIMEOUT_S)
    [path] = (state / "undo").glob("*.jsonl")
    journal = Journal(path)
    healed = wait("nothing is left to undo", lambda: not journal.pending(), ROLLBACK_TIMEOUT_S - took)

    log = path.with_suffix(".watchdog.log").read_text()
    assert re.search(r"the runner died, \d change\(s\) not undone yet: undoing", log)
    assert f"undone by watchdog: switch {victim} on again" in log
    assert {journal.undone_by(e.id) for e in journal.entries()} == {"watchdog"}
    assert took + healed < ROLLBACK_TIMEOUT_S
    # the namespace is left under a Lease of its own, which goes with it
    wait("no Lease is left", lambda: not leased(context.rest), READY_WITHIN_S)
    wait("the cluster is as it was", lambda: not context.health_problems(), READY_WITHIN_S)


def test_a_file_whose_rollbacks_delete_a_foreign_pod_is_refused(
    lab: Lab, state: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("EVENKEEL_STATE", str(state))
    context = ExperimentContext(lab, Rest.for_cluster(lab), parse("reference/web"))
    wait("the cluster is steady", lambda: not context.health_problems(), 90)
    pods = "/api/v1/namespaces/kube-system/pods"
    foreign = next(pod for pod in context.rest.items(pods, Pod) if pod.ready)
    file = own_files.write(
        tmp_path,
        method=[own_files.terminate(ns="reference", label_selector="app=web")],
        rollbacks=[own_files.terminate(ns="kube-system", name_pattern=foreign.name)],
    )
    settings = experiments.settings_for(
        lab,
        policy=own_files.policy(tmp_path),
        allow_disruption=True,
        accept_outage=True,
        run_directory=str(tmp_path / "run"),
    )
    try:
        result = experiments.run(file, settings)
    finally:
        experiments.clean_up(settings)
    assert (result.verdict, result.injected) == ("unknown", None)
    assert "not permitted in namespace kube-system" in result.reason
    survivor = context.rest.get(f"{pods}/{foreign.name}", Pod).metadata
    assert (survivor.uid, survivor.deletion_timestamp) == (foreign.metadata.uid, None)
