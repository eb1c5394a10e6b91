"""Builds Evenkeel's wheel, and runs programs as a user without a checkout would."""

from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path

from uv import find_uv_bin

ROOT = Path(__file__).parents[2]
SOURCES = ("evenkeel", "suites", "experiments", "loadtests", "fixtures", "reports/templates")


def user_environment() -> dict[str, str]:
    """Return the environment variables of this process, without those that lead to the checkout or to this test run."""
    own = ("EVENKEEL_", "PYTEST_", "PYTHON", "VIRTUAL_ENV")
    return {name: value for name, value in os.environ.items() if not name.startswith(own)}


def run(*arguments: str | Path, cwd: Path, **environment: str) -> subprocess.CompletedProcess[str]:
    variables = user_environment() | environment
    return subprocess.run(arguments, cwd=cwd, env=variables, capture_output=True, text=True, check=False)


def check_output(*arguments: str | Path, cwd: Path, **environment: str) -> str:
    result = run(*arguments, cwd=cwd, **environment)
    assert result.returncode == 0, f"{' '.join(map(str, arguments))}\n{result.stdout}{result.stderr}"
    return result.stdout


def build_wheel(source: Path, **environment: str) -> Path:
    """Build the wheel from a source distribution of a copy in `source`, so that nothing is left in the checkout."""
    for name in SOURCES:
        shutil.copytree(ROOT / name, source / name, ignore=shutil.ignore_patterns("__pycache__"))
    for name in ("pyproject.toml", "setup.py", "MANIFEST.in", "README.md", "LICENSE"):
        shutil.copy(ROOT / name, source)
    built = run(find_uv_bin(), "build", "--verbose", "--out-dir", source / "dist", source, cwd=source, **environment)
    assert built.returncode == 0, built.stderr[-3000:]
    (source / "build.log").write_text(built.stderr)
    (file,) = (source / "dist").glob("*.whl")
    return file
