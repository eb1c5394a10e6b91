"""Tests that need the lab: skipped with a reason on a laptop, never silently in CI."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.integration


CONFTEST = Path(__file__).parents[1] / "conftest.py"


@pytest.fixture
def suite(tmp_path: Path) -> Path:
    (tmp_path / "conftest.py").write_text(CONFTEST.read_text())
    (tmp_path / "pytest.ini").write_text("[pytest]\nmarkers =\n    lab: as in the project\n")
    (tmp_path / "test_sample.py").write_text(
        "import pytest\n\n"
        "@pytest.mark.lab\ndef test_on_the_lab():\n    pytest.skip('no room for a lab')\n\n"
        "def test_elsewhere():\n    pytest.skip('not today')\n"
    )
    return tmp_path


def run(suite: Path, **env: str) -> subprocess.CompletedProcess[str]:
    base_environment = {k: v for k, v in os.environ.items() if k not in ("CI", "EVENKEEL_REQUIRE_LAB")}
    return subprocess.run(
        [sys.executable, "-m", "pytest", "-rs", "-p", "no:cacheprovider", "-p", "no:locust", suite],
        env={**base_environment, **env, "PYTHONPATH": str(CONFTEST.parents[1])},
        cwd=suite,
        capture_output=True,
        text=True,
        check=False,
    )


def test_a_skipped_lab_test_shows_its_reason(suite: Path) -> None:
    result = run(suite)
    assert result.returncode == 0
    assert "2 skipped" in result.stdout


@pytest.mark.parametrize("variable", [{"CI": "true"}, {"EVENKEEL_REQUIRE_LAB": "1"}], ids=str)
def test_a_skipped_lab_test_fails_where_the_lab_is_required(suite: Path, variable: dict[str, str]) -> None:
    result = run(suite, **variable)
    assert result.returncode == 1
    assert "1 failed, 1 skipped in" in result.stdout
    assert "no room for a lab" in result.stdout or "needs root" in result.stdout or "needs Linux" in result.stdout
