"""Experiments and the safety tests pass on conda-forge's Pythons, which lack some of Linux's newer system calls."""

from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.chaos.run_process import ROOT

TESTS = (
    "tests/chaos/safety",
    "tests/chaos/experiment/test_experiment.py::test_verified_fault_within_its_limits_passes_and_leaves_nothing_behind",
    "tests/kube/clusters/test_key_files.py",
    "tests/adversarial/secrets/test_private_key_cleanup.py",
    "tests/prometheus/test_real_server.py::test_a_private_authority_is_trusted_only_when_named",
)


def run_checked(*command: str | Path) -> None:
    process = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert process.returncode == 0, process.stdout + process.stderr


@pytest.mark.nightly(part="standalone")
@pytest.mark.parametrize("version", ["3.12", "3.13", "3.14"])
def test_faults_run_on_conda_forges_python(version: str, tmp_path: Path) -> None:
    if not shutil.which("micromamba"):
        pytest.skip("micromamba, which fetches these Pythons, is not on PATH")
    prefix = tmp_path / "conda"
    python = prefix / "bin" / "python"
    install = (sys.executable, "-m", "uv", "pip", "install", "--quiet", "--python", python)
    run_checked(
        "micromamba", "create", "-qy", "-p", prefix, "--override-channels", "-c", "conda-forge", f"python={version}"
    )
    run_checked(*install, "--require-hashes", "--requirement", "requirements.lock")
    run_checked(*install, "--no-deps", "--no-build-isolation", "--editable", ".")
    run_checked(python, "-m", "pytest", "-q", f"--basetemp={tmp_path / 'tests'}", *TESTS)
    shutil.rmtree(prefix)
