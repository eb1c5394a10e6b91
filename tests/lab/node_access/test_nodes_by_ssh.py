"""Faults run on the lab as on a user's machines: through a kubeconfig, SSH and a hypervisor's power commands."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import msgspec
import pytest
import yaml

from evenkeel.base.profile import load
from evenkeel.lab.lab import Lab
from tests.lab import condition, killing
from tests.lab.node_access import power_commands, ssh

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="faults")]

FAULTS = (
    *("kubelet-stop:kubelet", "kubelet-stop:runtime", "partition:worker", "partition:leader", "bad-link:loss"),
    *("etcd-member-kill:leader", "clock-skew:leader-ahead", "node-power-cut:worker", "master-power-cut:leader"),
)

# Every command on a node enters the lab's network anew, on the processors that replacements need.
BUDGETS = {fault: {**load("lab").budgets[fault], "replacement-ready": 20} for fault in ("F-04", "F-17")}


@pytest.fixture(scope="module")
def profile(lab: Lab, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """What the owner of such machines would write, but for the way into the lab's network."""
    folder = tmp_path_factory.mktemp("ssh")
    power = msgspec.to_builtins(power_commands.examples()["virsh"])
    with ssh.served(lab, folder) as command, power_commands.served(lab, folder):
        file = folder / "machines.yaml"
        nodes = {"shell": "ssh", "ssh": command, "power": power}
        disruption = {"namespaces": ["kube-system"], "disposable_data": ["*/*"]}
        file.write_text(
            yaml.safe_dump({"extends": "lab", "budgets": BUDGETS, "nodes": nodes, "disruption": disruption})
        )
        yield file


@pytest.mark.parametrize("fault", FAULTS)
def test_fault_is_verified_survived_and_rolled_back(lab: Lab, profile: Path, tmp_path: Path, fault: str) -> None:
    before = killing.steady(lab)
    name, _, target = fault.partition(":")
    command = ["prove", "--fault", name, "--target", target, "--cluster=kubeconfig", "--context", context(lab)]
    command += [
        "--app-url",
        lab.external_urls().app or "",
        "--policy",
        str(profile),
        "--allow-disruption",
        "--accept-outage",
    ]
    done = subprocess.run(
        [sys.executable, "-m", "evenkeel", *command, "--run-dir", str(tmp_path), "--output=json"],
        env={**os.environ, "KUBECONFIG": str(lab.kubeconfig), "PATH": f"{profile.parent}:{os.environ['PATH']}"},
        capture_output=True,
        text=True,
        check=False,
    )
    [result] = json.loads(done.stdout)
    assert result["proof"]["proven"], result["reason"]
    assert result["verdict"] == "pass", result["reason"]
    killing.steady(lab)
    assert condition.left(lab, before) == []


def context(lab: Lab) -> str:
    return str(yaml.safe_load(lab.kubeconfig.read_text())["current-context"])
