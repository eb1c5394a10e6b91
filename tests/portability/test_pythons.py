"""Experiments and the safety tests pass on conda-forge's Pythons, which lack some of Linux's newer system calls."""

from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.chaos.running import ROOT

TESTS = (
    "tests/safety",
    "tests/chaos/test_an_experiment.py::test_a_proven_fault_within_its_budgets_passes_and_leaves_nothing_behind",
    "tests/clusters/test_key_files.py",
    "tests/lies/secrets/test_a_killed_run_leaves_no_private_key.py",
    "tests/prometheus/test_real_server.py::test_a_private_authority_is_trusted_only_when_named",
)


def check(*command: str | Path) -> None:
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.nightly
@pytest.mark.parametrize("version", ["3.12", "3.13", "3.14"])
def test_faults_run_on_conda_forges_python(version: str, tmp_path: Path) -> None:
    if not shutil.which("micromamba"):
        pytest.skip("micromamba, which fetches these Pythons, is not on PATH")
    prefix = tmp_path / "conda"
    python = prefix / "bin" / "python"
    install = (sys.executable, "-m", "uv", "pip", "install", "--quiet", "--python", python)
    check("micromamba", "create", "-qy", "-p", prefix, "--override-channels", "-c", "conda-forge", f"python={version}")
    check(*install, "--require-hashes", "--requirement", "requirements.lock")
    check(*install, "--no-deps", "--no-build-isolation", "--editable", ".")
    check(python, "-m", "pytest", "-q", f"--basetemp={tmp_path / 'tests'}", *TESTS)
    shutil.rmtree(prefix)
