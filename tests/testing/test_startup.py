"""Enabling the plugin costs a project's pytest no more than it must."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.integration

TEST = """
import sys
from evenkeel.chaos.faults import catalogue
from evenkeel.testing import Chaos

def test_it():
    assert catalogue.is_built_in(catalogue.fault("pod-kill"))
    assert "evenkeel.chaos.faults.etcd.etcd_full" not in sys.modules
    for name in ("evenkeel.testing.api", "evenkeel.chaos.experiment.block"):
        assert "@pytest_ar" not in vars(sys.modules[name])
    assert "@pytest_ar" in globals()
"""


def test_only_the_named_fault_is_imported_and_only_the_project_is_rewritten(tmp_path: Path) -> None:
    (tmp_path / "conftest.py").write_text('pytest_plugins = ["evenkeel.testing"]\n')
    (tmp_path / "test_it.py").write_text(TEST)
    command = [sys.executable, "-m", "pytest", "-pno:locust", "-Werror::pytest.PytestAssertRewriteWarning"]
    finished = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert finished.returncode == 0, finished.stdout + finished.stderr
