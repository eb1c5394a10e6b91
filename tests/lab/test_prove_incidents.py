"""`evenkeel prove` names the cause of public incidents, blames no fixed one, and writes tests for them."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Collection, Iterator
from contextlib import contextmanager
from pathlib import Path
from xml.etree import ElementTree

import pytest

from evenkeel.base.result import model
from evenkeel.base.result.plan import PlanResult, Weakness
from evenkeel.lab.lab import Lab
from tests.lab import incidents
from tests.lab.example import kubectl
from tests.lab.incidents import CAUSES, IN_BOTH_VARIANTS, NAMESPACE

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="incidents")]

GROUPS = {  # two cores carry about five cases
    "calls": (
        "liveness-checks-shared-cache",
        "nginx-stale-pod-ips",
        "nginx-upstream-missing-at-start",
        "pool-keeps-dead-connections",
        "readiness-checks-shared-cache",
        "ready-before-warm-up",
    ),
    "clients": ("haproxy-hard-stop", "logins-kept-in-memory", "no-timeout-after-node-loss", "worker-loses-job"),
}
OPTIONS = ("--cluster=lab", "--allow-disruption", "--accept-outage")
TIMEOUT_S = 2400
BUSY_PODS = """
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: busy}
spec:
  selector: {matchLabels: {app: busy}}
  template:
    metadata: {labels: {app: busy}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: busy
          image: localhost/incident-tools:1
          command: [sh, -c, "for each in 1 2 3 4 5 6; do (while :; do :; done) & done; sleep 1800"]
          resources: {requests: {cpu: 500m}}
"""


@pytest.fixture(autouse=True)
def _environment(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("COLUMNS", "80")
    monkeypatch.setenv("JOBS_URL", str(lab.node_port_url(incidents.JOBS_NODE_PORT)))


def run(module: str, directory: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-m", module, *arguments, *OPTIONS, f"--policy={directory}/policy.yaml"]
    log = directory / f"{module}.log"
    with log.open("w") as output:
        code = subprocess.call(command, cwd=directory, stdout=output, stderr=output, timeout=TIMEOUT_S)
    return subprocess.CompletedProcess(command, code, log.read_text())


def prove(directory: Path, cases: Collection[str], scenarios: str = "dependency,pod,rollout") -> tuple[int, PlanResult]:
    directory.mkdir()
    incidents.write_policy(directory, cases)
    done = run("evenkeel", directory, "prove", f"-n{NAMESPACE}", f"--scenario={scenarios}", "--run-dir=run")
    planned = model.decode((directory / "run" / "run.json").read_bytes()).plan
    assert planned is not None, done.stdout
    return done.returncode, planned


def key(weakness: Weakness) -> tuple[str, str, str]:
    return weakness.kind, weakness.service.rpartition("/")[2], weakness.dependency.rpartition("/")[2]


def failed_tests(directory: Path, files: Collection[Path]) -> set[str]:
    """Run tests that `prove` wrote, and return the names of those that failed. None may be skipped or have an error."""
    done = run("pytest", directory, "-pevenkeel.testing", "--junitxml=junit.xml", *map(os.fspath, files))
    cases = list(ElementTree.parse(directory / "junit.xml").iter("testcase"))
    assert len(cases) == len(files), done.stdout
    assert not any(case.find(tag) is not None for case in cases for tag in ("error", "skipped")), done.stdout
    return {case.attrib["name"] for case in cases if case.find("failure") is not None}


@pytest.mark.parametrize("cases", GROUPS.values(), ids=GROUPS)
def test_only_the_broken_variants_have_their_weakness_and_fail_its_test(
    lab: Lab, tmp_path: Path, cases: Collection[str]
) -> None:
    causes = {CAUSES[case] for case in cases}
    in_both = {IN_BOTH_VARIANTS[case] for case in cases if case in IN_BOTH_VARIANTS}
    broken, fixed = tmp_path / "broken", tmp_path / "fixed"
    with incidents.installed(lab, cases, "broken"):
        code, planned = prove(broken, cases)
        assert (code, set(map(key, planned.weaknesses))) == (1, causes | in_both)
        tests = [broken / "run" / each.test_file for each in planned.weaknesses if key(each) in causes]
        assert failed_tests(broken, tests) == {file.stem for file in tests}
    with incidents.installed(lab, cases, "fixed"):
        _, planned = prove(fixed, cases)
        assert set(map(key, planned.weaknesses)) == in_both
        assert failed_tests(fixed, tests) == set()


@contextmanager
def overloaded(lab: Lab) -> Iterator[None]:
    kubectl(lab, "apply", "-ndefault", manifest=BUSY_PODS)
    try:
        kubectl(lab, "rollout", "status", "daemonset/busy", "-ndefault")
        yield
    finally:
        kubectl(lab, "delete", "daemonset/busy", "-ndefault", "--cascade=foreground")


def test_an_overloaded_cluster_blames_no_healthy_service(lab: Lab, tmp_path: Path) -> None:
    cases = GROUPS["calls"]
    with incidents.installed(lab, cases, "fixed"), overloaded(lab):
        code, planned = prove(tmp_path / "run", cases, "pod,rollout")
    assert (planned.weaknesses, planned.unconfirmed) == ([], [])
    assert code in (0, 5)
