"""The commands of the Makefile's targets, checked with `make --dry-run`."""

from __future__ import annotations

import re
import subprocess
import sys
from itertools import combinations
from pathlib import Path

import pytest
import yaml

from tests.nightly_parts import PARTS

ROOT = Path(__file__).parents[2]


def dry_run(*arguments: str) -> str:
    """Return the commands that make would run."""
    return subprocess.run(
        ["make", "--dry-run", "--no-print-directory", *arguments], cwd=ROOT, capture_output=True, text=True, check=True
    ).stdout


def test_make_clean_keeps_the_lab_and_the_cache() -> None:
    commands = dry_run("clean")
    assert ".venv" in commands
    assert "lab down" not in commands
    assert "--remove" not in commands


def test_cleaning_the_cache_checks_and_stops_the_lab_first() -> None:
    commands = dry_run("clean", "CACHE=1")
    assert commands.index("lab status") < commands.index("lab down") < commands.index("--remove")


def test_make_run_allows_disruption_only_on_the_lab() -> None:
    assert "--allow-disruption" in dry_run("run")
    commands = dry_run("run", "CLUSTER=kubeconfig", "CONTEXT=a b")
    assert "--allow-disruption" not in commands
    assert "--context 'a b'" in commands
    assert "lab.artifacts" not in commands


@pytest.mark.parametrize("target", ["setup", "test"])
def test_setup_and_test_work_on_a_host_that_cannot_run_the_lab(target: str) -> None:
    assert "lab.artifacts --where-possible" in dry_run(target)


@pytest.mark.integration
def test_every_test_that_is_not_nightly_runs_in_exactly_one_phase(tmp_path: Path) -> None:
    markers = ("integration", "integration(waits=True)", "timed", "lab", "nightly")
    cases = [case for count in range(len(markers) + 1) for case in combinations(markers, count)]
    with (tmp_path / "test_cases.py").open("w") as file:
        file.write("from pytest import mark\n")
        for number, case in enumerate(cases):
            file.writelines([*(f"@mark.{marker}\n" for marker in case), f"def test_{number}(): pass\n"])
    collect = [sys.executable, "-m", "pytest", "--collect-only", "-q", "--disable-plugin-autoload", "-m"]
    phases = re.findall(r'pytest .* -m "(.+?)"', re.sub(r"\\\n\s*", "", dry_run("test")))
    listed = "".join(subprocess.check_output([*collect, phase], cwd=tmp_path, text=True) for phase in phases)
    selected = sorted(map(int, re.findall(r"::test_(\d+)", listed)))
    assert selected == [number for number, case in enumerate(cases) if "nightly" not in case]


@pytest.mark.parametrize(("failing", "last"), [("lint", "lint"), ("test-waiting", "test-lab")])
def test_make_test_fails_with_any_phase_but_goes_on_after_failed_tests(failing: str, last: str) -> None:
    make_phase = f"sh -c 'test $$1 != {failing}'"
    done = subprocess.run(["make", "test", f"MAKE={make_phase}"], cwd=ROOT, capture_output=True, text=True, check=False)
    outcomes = dict(re.findall(r"(\S+) +\d+ s  (\w+)", done.stdout))
    assert done.returncode != 0
    assert [phase for phase, outcome in outcomes.items() if outcome != "passed"] == [failing]
    assert list(outcomes)[-1] == last


def test_every_nightly_part_is_scheduled_and_documented() -> None:
    workflow = yaml.safe_load((ROOT / ".github/workflows/nightly.yml").read_text())
    assert workflow["jobs"]["nightly"]["strategy"]["matrix"]["part"] == list(PARTS)
    assert re.findall(r"^\| `(\w+)` \|", (ROOT / "CONTRIBUTING.md").read_text(), re.MULTILINE) == list(PARTS)


def test_nightly_tests_use_the_newest_kubernetes_and_make_run_does_not_require_it() -> None:
    assert "EVENKEEL_KUBERNETES=newest" in dry_run("nightly")
    assert "EVENKEEL_KUBERNETES" not in dry_run("run")


def test_make_run_requires_the_lab_artifacts() -> None:
    assert "--where-possible" not in dry_run("run")


def test_make_run_is_the_core_on_the_lab_and_nothing_else() -> None:
    commands = dry_run("run")
    assert "evenkeel run --cluster lab --conformance --allow-disruption" in commands
    assert "evenkeel audit" not in commands
    assert "--allow-disruption" not in dry_run("run", "CLUSTER=kubeconfig")


def test_make_chaos_runs_every_fault_and_only_on_the_lab() -> None:
    commands = dry_run("chaos", "CLUSTER=kubeconfig", "ARGS=--keep")
    assert "--cluster lab --allow-disruption --complete --controls REC --keep" in commands
    assert "--where-possible" not in commands
    assert "kubeconfig" not in commands


def test_make_load_runs_only_on_the_lab() -> None:
    commands = dry_run("load")
    assert "--cluster lab --allow-disruption --complete --controls ELA" in commands
    assert "--where-possible" not in commands, "without a lab there is nothing to load"
