"""The lab conforms to the HA core. When one thing is broken, exactly the tests of that thing do not pass."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

import pytest

from evenkeel.chaos.safety.temporary_namespace import TEST_PREFIX
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest
from evenkeel.lab import start, state, stop
from evenkeel.lab.lab import Lab
from evenkeel.lab.layout import Topology
from tests.chaos.recovery.seen_failing import seen_failing
from tests.lab import condition, killing
from tests.lab.waiting import wait

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="conformance")]

ROOT = Path(__file__).parents[2]
FAULTS = ("REC-101", "REC-102", "REC-103", "REC-104", "REC-105")
LOAD = ("REC-106", "REC-107")
PYTEST = [sys.executable, "-m", "pytest", "--evenkeel", "--conformance", "--cluster=lab", "--allow-disruption", "-v"]

needs_idle_cpu = pytest.mark.rerun_if_cpu_starved(reason="a test that misses its limit under overload is incomplete")


class Outcome(NamedTuple):
    code: int
    result: str
    not_passed: dict[str, str]


def run_core(lab: Lab, folder: Path, *options: str, broken: str = "", limits: dict[str, Any] | None = None) -> Outcome:
    """Run the core outside the checkout, and check that it leaves the cluster as it was."""
    before = killing.steady(lab)
    (folder / "evenkeel.yaml").write_text(json.dumps({"conformance": limits or {}}))
    command = [*PYTEST, "--run-dir=run", *options, *["-ptests.lab.broken_reference"] * bool(broken)]
    variables = os.environ | {"BROKEN": broken, "PYTHONPATH": str(ROOT)}
    code = subprocess.run(command, cwd=folder, env=variables, timeout=1200, check=False).returncode
    assert condition.left(lab, before) == []
    report = json.loads((folder / "run/conformance.json").read_text())
    assert (report["deviations"], report["problems"]) == ([], [])
    return Outcome(code, report["result"], {t["id"]: t["status"] for t in report["tests"] if t["status"] != "passed"})


@needs_idle_cpu
def test_the_lab_conforms(lab: Lab, tmp_path: Path) -> None:
    assert run_core(lab, tmp_path) == (0, "conformant", {})
    for name in ("conformance.html", "report.html", "junit.xml", "allure-results"):
        assert (tmp_path / "run" / name).exists()


@needs_idle_cpu
def test_an_application_of_the_user_conforms_if_it_is_sound(lab: Lab, tmp_path: Path) -> None:
    outcome = run_core(lab, tmp_path, "--app=reference/web", "--controls=APP,REC-101")
    assert outcome.not_passed.keys().isdisjoint({"APP-01", "APP-101", "APP-13", "APP-17", "REC-101"})
    assert outcome[:2] == (5, "incomplete")


def test_a_reference_application_without_a_readiness_probe(lab: Lab, tmp_path: Path) -> None:
    """The lab's Prometheus knows a pod's readiness only from that probe."""
    expected = {"APP-101": "failed"} | dict.fromkeys((*FAULTS, *LOAD), "incomplete")
    assert run_core(lab, tmp_path, broken="no-readiness-probe") == (1, "not conformant", expected)


@seen_failing("REC-106")
@needs_idle_cpu
def test_an_autoscaler_that_cannot_scale(lab: Lab, tmp_path: Path) -> None:
    limits = {"REC-106": {"scale_up_s": 40}, "REC-107": {"scale_down_s": 10}}
    outcome = run_core(lab, tmp_path, broken="no-room-to-scale", limits=limits)
    assert outcome == (1, "not conformant", {"REC-106": "failed", "REC-107": "incomplete"})
    assert "the autoscaler can't add a pod" in (tmp_path / "run/conformance.json").read_text()


@seen_failing(*FAULTS, "REC-107")
@needs_idle_cpu
def test_pods_that_start_slowly_and_are_never_removed_miss_stricter_limits(lab: Lab, tmp_path: Path) -> None:
    limits = {test: {"recovery_s": 7} for test in FAULTS} | {"REC-107": {"scale_down_s": 45}}
    outcome = run_core(lab, tmp_path, broken="slow", limits=limits)
    assert outcome == (1, "not conformant", dict.fromkeys((*FAULTS, "REC-107"), "failed"))


def test_a_killed_run_leaves_nothing_behind(lab: Lab, tmp_path: Path) -> None:
    before, rest = killing.steady(lab), Rest.for_cluster(lab)

    def own_namespaces() -> list[Object]:
        return [each for each in rest.items("/api/v1/namespaces", Object) if each.name.startswith(TEST_PREFIX)]

    with subprocess.Popen([*PYTEST, "--controls=REC-104", "--run-dir=run"], cwd=tmp_path) as process:
        try:
            wait("a worker is off", lambda: any(node.power == "off" for node in lab.nodes()), 120)
            assert own_namespaces()
        finally:
            process.kill()
    wait("the watchdog has removed everything", lambda: not (own_namespaces() or condition.left(lab, before)), 180)
    assert json.loads((tmp_path / "run/run.json").read_text())["conformance"]["result"] == "incomplete"


@pytest.fixture
def without_leader_election(lab: Lab) -> Iterator[Lab]:
    rest = Rest.for_cluster(lab)

    def set_flag(value: str) -> None:
        for node in lab.control_planes():
            files = [f"/etc/kubernetes/manifests/{name}.yaml" for name in ("kube-controller-manager", "kube-scheduler")]
            edit = f"s/--leader-elect=[a-z]+/--leader-elect={value}/"
            script = f'for f; do sed -E "{edit}" $f > /etc/kubernetes/new && mv /etc/kubernetes/new $f; done'
            assert lab.exec(node, ["sh", "-c", script, "sh", *files]).returncode == 0

        def is_set() -> bool:
            pods = rest.items("/api/v1/namespaces/kube-system/pods", Pod, {"labelSelector": "tier=control-plane"})
            return sum(pod.ready and pod.spec.containers[0].flags.get("leader-elect") == value for pod in pods) == 6

        wait(f"all run with --leader-elect={value}", is_set, 180)

    try:
        set_flag("false")
        yield lab
    finally:
        set_flag("true")


@needs_idle_cpu
def test_leader_election_is_off(without_leader_election: Lab, tmp_path: Path) -> None:
    outcome = run_core(without_leader_election, tmp_path)
    assert outcome == (1, "not conformant", {"SYS-05": "failed", "REC-105": "incomplete"})


@pytest.fixture
def with_one_control_plane_node(lab: Lab) -> Iterator[Lab]:
    stop.down(state.home())
    try:
        start.up(state.home(), Topology(control_planes=1), lab.spec.artifacts, lambda _: None)
        start.prepare_for_audit(state.home(), lambda _: None)
        yield Lab.open()
    finally:
        stop.down(state.home())
        start.up(state.home(), lab.spec.topology, lab.spec.artifacts, lambda _: None)


@needs_idle_cpu
def test_one_control_plane_node(with_one_control_plane_node: Lab, tmp_path: Path) -> None:
    expected = {"SYS-01": "failed", "SYS-09": "failed", "REC-105": "incomplete"}
    assert run_core(with_one_control_plane_node, tmp_path) == (1, "not conformant", expected)
