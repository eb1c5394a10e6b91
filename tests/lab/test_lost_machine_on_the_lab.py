"""A run that is killed together with its watchdog and its state folder is healed from a fresh folder."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

import psutil
import pytest

from evenkeel.kube.rest import Rest
from evenkeel.lab.lab import Lab
from tests.lab import condition, killing
from tests.lab.waiting import wait

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="experiments")]


def is_cordoned(rest: Rest) -> bool:
    return any(node["spec"].get("unschedulable") for node in rest.items("/api/v1/nodes", dict))


def has_test_revision(rest: Rest) -> bool:
    return b"evenkeel.dev/revision" in rest.request("GET", "/apis/apps/v1/namespaces/reference/deployments/web")


def has_test_service(rest: Rest) -> bool:
    return rest.find("/api/v1/namespaces/evenkeel/services/endpoints", dict) is not None


@pytest.mark.parametrize(
    ("fault", "target", "is_in_place"),
    [("node-drain", "", is_cordoned), ("rolling-update", "bad", has_test_revision), ("F-44", "", has_test_service)],
)
def test_a_lost_run_is_healed_from_a_fresh_folder(
    lab: Lab, tmp_path: Path, fault: str, target: str, is_in_place: Callable[[Rest], bool]
) -> None:
    rest, before = Rest.for_cluster(lab), killing.steady(lab)
    runner = killing.Runner(lab, killing.Plan(fault, target, in_place=True, after_s=0), tmp_path / "lost")
    try:
        wait("the fault is in place", lambda: is_in_place(rest), 180)
        run = psutil.Process(runner.process.pid)
        run.suspend()  # or it would notice that its watchdog is gone, and roll back
        for child in run.children(recursive=True):
            with suppress(psutil.NoSuchProcess):
                child.kill()
    finally:
        runner.close()
    shutil.rmtree(runner.state)
    assert is_in_place(rest)

    heal = [sys.executable, "-m", "evenkeel", "cluster", "heal", "--cluster=lab"]
    environment = os.environ | {"EVENKEEL_STATE": str(tmp_path / "fresh")}
    healed = subprocess.run(heal, env=environment, capture_output=True, text=True, timeout=300, check=False)
    assert healed.returncode == 0, healed.stdout + healed.stderr
    assert not is_in_place(rest)
    killing.steady(lab)
    wait("the cluster is as it was", lambda: not condition.left(lab, before), 60)
