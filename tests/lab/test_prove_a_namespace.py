"""One `evenkeel prove -n store` finds the three planted weaknesses with few faults, and none once they are fixed."""

from __future__ import annotations

import re
import shutil
import subprocess
import sys
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

import pytest

from evenkeel.base.profile import measurements
from evenkeel.base.result import model
from evenkeel.base.result.plan import WeaknessKind
from evenkeel.lab.lab import Lab
from evenkeel.lab.systems.store import POLICY
from tests.lab import team
from tests.lab.example import kubectl

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="prove")]

TIME_S = 3600  # the default plan for eight services, its repetitions, and the node faults that come last
PLANTED = {
    (WeaknessKind.HIDDEN_DEPENDENCY, "store/checkout", "store/tax"),
    (WeaknessKind.MISSING_TIMEOUT, "store/frontend", "store/recommendations"),
    (WeaknessKind.NO_RECOVERY, "store/cart", "store/sessions"),
}
SERVICE_COUNT = 8
DEPENDENCY_COUNT = 8
CONSENT = ("--allow-disruption", "--accept-outage")


def evenkeel(*arguments: str) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-m", "evenkeel", *arguments]
    return subprocess.run(command, capture_output=True, text=True, check=False, timeout=TIME_S + 300)


@pytest.fixture(scope="module", autouse=True)
def remove_store(lab: Lab) -> Iterator[None]:
    was_there = bool(kubectl(lab, "get", "namespace", "store", "--ignore-not-found"))
    yield
    if not was_there:
        kubectl(lab, "delete", "namespace", "store", "--ignore-not-found")


@pytest.mark.parametrize(("variant", "expected"), [("store", PLANTED), ("store-fixed", set())], ids=["weak", "fixed"])
def test_one_command_names_exactly_the_planted_weaknesses_with_shared_faults(
    lab: Lab,
    variant: str,
    expected: set[tuple[WeaknessKind, str, str]],
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    added = evenkeel("lab", "add", variant)
    assert added.returncode == 0, added.stderr
    monkeypatch.setenv("EVENKEEL_RUNS", str(tmp_path / "runs"))
    monkeypatch.setenv("COLUMNS", "80")
    policy = shutil.copy(POLICY, tmp_path)  # the measured dependencies are written beside it
    with team.broken_workload(lab, "store"):
        result = evenkeel("prove", "-n", "store", "--cluster=lab", f"--policy={policy}", f"--time={TIME_S}s", *CONSENT)
    output = result.stdout + result.stderr
    run = model.decode((tmp_path / "runs" / "latest" / "run.json").read_bytes())
    assert run.plan is not None
    assert {(weakness.kind, weakness.service, weakness.dependency) for weakness in run.plan.weaknesses} == expected, (
        output
    )
    assert len(measurements.read(tmp_path / measurements.FILE_NAME)) == DEPENDENCY_COUNT, output
    tested = Counter(entry.test.column for entry in run.plan.tested)
    assert set(tested) >= {"dependency", "pod", "rollout", "crash", "node", "drain"}, output
    assert min(tested["pod"], tested["rollout"]) > SERVICE_COUNT / 2, output
    plan = re.search(r"Plan for store: (?P<faults>\d+) faults for (?P<tests>\d+) of", output)
    assert plan is not None, output
    assert 2 * int(plan["faults"]) <= int(plan["tests"]), output
    # After an overload, fewer services share a fault than the plan had announced.
    if not any(fault.starvation and fault.verdict is model.Verdict.UNKNOWN for fault in run.experiments):
        assert 2 * len(run.experiments) <= len(run.plan.tested), output
    summary = " ".join(result.stdout.split())
    if expected:
        assert result.returncode == 1
        assert "checkout fails without tax" in summary
        assert "frontend keeps waiting when recommendations does not respond" in summary
        assert "cart stays broken after sessions is back" in summary
    else:
        assert "No weakness was confirmed" in summary
    assert all(len(line) <= 80 for line in output.splitlines() if str(tmp_path) not in line and "pytest" not in line)
