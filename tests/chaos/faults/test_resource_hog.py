"""The verification of a resource hog, and its effect on other pods of the node. Inodes are tested on a real tmpfs."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Any, cast

import msgspec
import pytest

from evenkeel.chaos.clients import helper_pods
from evenkeel.chaos.faults.nodes import inodes, neighbours
from evenkeel.chaos.faults.nodes.neighbours import Neighbour
from evenkeel.chaos.faults.nodes.resource_hog import (
    CPU_VARIANT,
    DISK_VARIANT,
    INODES_VARIANT,
    MEMORY_VARIANT,
    ResourceHog,
    check_cannot_start,
)
from evenkeel.chaos.faults.observers import recovery_steps
from evenkeel.chaos.faults.victim import Victim
from evenkeel.kube.clusters.cluster import Capability, Cluster, CommandResult
from evenkeel.kube.clusters.versions import IMAGES
from evenkeel.kube.objects.pod import Pod
from tests.chaos.faults.observations import change, observation_of, required_steps

FAULT = ResourceHog()
CPU_USED = "cores used by hog-cpu-1"
FREE_INODES = "free inodes of /run on w1"
POD = "pod hog-memory-1"


def victim(target: str) -> Victim:
    return Victim(kind="Node", name="w1", nodes=("w1",), variant=target, tag=f"hog-{target}-1")


@pytest.mark.parametrize(
    ("target", "before", "after", "proven"),
    [
        ("cpu", {CPU_USED: 0.0}, {CPU_USED: 1.9}, True),
        ("cpu", {CPU_USED: 0.0}, {CPU_USED: 0.1}, False),  # any pod uses a little
        ("inodes", {FREE_INODES: 90_000}, {FREE_INODES: 3}, True),
        ("inodes", {FREE_INODES: 90_000}, {FREE_INODES: 60}, False),
        ("inodes", {FREE_INODES: 5}, {FREE_INODES: 5}, False),  # it was full before
        ("memory", {POD: "not there"}, {POD: "OOMKilled"}, True),
        ("disk", {POD: "not there"}, {POD: "Evicted: Pod ephemeral local storage usage exceeds the limit"}, True),
        ("memory", {POD: "not there"}, {POD: "Running"}, False),
        ("memory", {POD: "not there"}, {POD: "Error"}, False),
    ],
)
def test_hog_is_verified_by_its_usage_or_its_termination_reason(
    target: str, before: dict[str, Any], after: dict[str, Any], proven: bool
) -> None:
    assert FAULT.verify(victim(target), before, after) is proven


def pod(**status: Any) -> Pod:
    return msgspec.convert({"metadata": {"name": "hog"}, "status": status}, Pod)


def test_pod_state_includes_the_termination_reason() -> None:
    killed = {"name": "main", "state": {"terminated": {"reason": "OOMKilled", "exitCode": 137}}}
    assert helper_pods.pod_state(None) == "not there"
    assert helper_pods.pod_state(pod(phase="Running")) == "Running"
    assert helper_pods.pod_state(pod(phase="Failed", containerStatuses=[killed])) == "OOMKilled"
    assert helper_pods.pod_state(pod(phase="Failed", reason="Evicted", message="too much")) == "Evicted: too much"


HEALTHY = Neighbour(node="w1", ready=True, restarts=0, reason="")


def disruptions(new: Neighbour | None, *, old: Neighbour = HEALTHY) -> list[str]:
    return [
        description
        for _, description in neighbours.disruptions(
            observation_of([change(3.0, "neighbour/shop/web", old, new)], 0.5, victim(CPU_VARIANT))
        )
    ]


def test_neighbour_is_disrupted_when_it_terminates_restarts_or_is_not_ready() -> None:
    assert disruptions(None) == ["shop/web is gone"]
    assert disruptions(Neighbour(node="w1", ready=False, restarts=0, reason="Evicted")) == [
        "shop/web was terminated: Evicted"
    ]
    assert disruptions(Neighbour(node="w1", ready=True, restarts=1, reason="")) == ["shop/web was restarted"]
    assert disruptions(Neighbour(node="w1", ready=False, restarts=0, reason="")) == ["shop/web is not Ready"]


def test_changes_on_other_nodes_and_recoveries_are_not_disruptions() -> None:
    elsewhere = Neighbour(node="w2", ready=True, restarts=0, reason="")
    assert disruptions(None, old=elsewhere) == []
    assert disruptions(HEALTHY, old=Neighbour(node="w1", ready=False, restarts=0, reason="")) == []


def test_neighbour_check_is_unknown_without_neighbours() -> None:
    assert neighbours.check_unharmed([], 0, "w1", 0.0).verdict == "unknown"
    assert neighbours.check_unharmed([], 3, "w1", 0.0).verdict == "pass"
    failed = neighbours.check_unharmed([(4.0, "shop/web was restarted")], 3, "w1", 1.0)
    assert (failed.verdict, "shop/web was restarted after 3.0 s" in failed.message) == ("fail", True)


@pytest.mark.parametrize(
    ("states", "verdict"), [(["Pending"], "pass"), (["Pending", "Running"], "fail"), ([], "unknown")]
)
def test_no_pod_may_start_on_a_node_without_free_inodes(states: Sequence[str], verdict: str) -> None:
    changes = [change(float(n), "own/hog-inodes-1", None, state) for n, state in enumerate(states, 1)]
    assert check_cannot_start(observation_of(changes, 0.5, victim(INODES_VARIANT))).verdict == verdict


def test_memory_and_disk_hogs_end_when_the_hog_is_terminated() -> None:
    changes = [
        change(1.0, "own/hog-memory-1", None, "Pending"),
        change(2.5, "own/hog-memory-1", "Pending", "OOMKilled"),
    ]
    assert required_steps(FAULT, observation_of(changes, 0.5, victim(MEMORY_VARIANT))) == {"hog-ended": 2.0}
    assert "the kernel terminated the hog" in {
        s.description for s in recovery_steps(FAULT.observers, observation_of(changes, 0.5, victim(MEMORY_VARIANT)))
    }
    assert required_steps(FAULT, observation_of(changes, 0.5, victim(DISK_VARIANT))) == {"hog-ended": None}
    assert required_steps(FAULT, observation_of(changes, 0.5, victim(CPU_VARIANT))) == {}


def test_only_the_inodes_target_needs_node_access() -> None:
    assert FAULT.requirements.capabilities == frozenset()
    assert FAULT.requirements.variant_capabilities == {INODES_VARIANT: frozenset({Capability.NODE_EXEC})}


def test_the_images_are_those_that_the_lab_has() -> None:
    assert {helper_pods.AGNHOST_IMAGE, helper_pods.RESOURCE_CONSUMER_IMAGE} == {
        IMAGES["agnhost"],
        IMAGES["resource-consumer"],
    }


class LocalNode:
    """A fake cluster that runs node commands on the local machine."""

    def __init__(self, on: bool = True) -> None:
        self.on = on

    def is_off(self, node: str) -> bool:
        return not self.on

    def exec(self, node: str, argv: Sequence[str]) -> CommandResult:
        assert self.on
        process = subprocess.run(argv, capture_output=True, text=True, check=False)
        return CommandResult(returncode=process.returncode, stdout=process.stdout, stderr=process.stderr)


@pytest.mark.integration
@pytest.mark.skipif(os.geteuid() != 0, reason="mounting a file system takes root")
def test_rollback_restores_the_inodes_of_a_file_system(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    mounted = subprocess.run(["mount", "-t", "tmpfs", "-o", "size=1m", "t", tmp_path], check=False)
    if mounted.returncode:
        pytest.skip("mounting is not permitted")
    for script in ("_FREE", "_TOTAL", "_EXHAUST", "_RESTORE"):
        monkeypatch.setattr(inodes, script, getattr(inodes, script).replace(inodes.RUNTIME_DIRECTORY, str(tmp_path)))
    monkeypatch.setattr(inodes, "RUNTIME_DIRECTORY", str(tmp_path))
    cluster = cast(Cluster, LocalNode())
    try:
        before, total = inodes.free_inodes(cluster, "w1"), inodes.total_inodes(cluster, "w1")
        inodes.exhaust(cluster, "w1", "hog")
        assert inodes.free_inodes(cluster, "w1") == 0
        with pytest.raises(OSError, match="No space left"):
            (tmp_path / "another").touch()
        for _ in range(2):  # twice is no error
            inodes.restore_inodes(cluster, "w1", "hog", total)
            assert (inodes.free_inodes(cluster, "w1"), inodes.total_inodes(cluster, "w1")) == (before, total)
    finally:
        subprocess.run(["umount", tmp_path], check=True)


def test_inode_rollback_skips_a_node_that_is_off() -> None:
    inodes.restore_inodes(cast(Cluster, LocalNode(on=False)), "w1", "hog", 1000)
