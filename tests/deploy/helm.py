"""Runs the real Helm, from PATH or from conda-forge."""

from __future__ import annotations

import subprocess
from pathlib import Path

from evenkeel.artifacts.renderers import PACKAGES
from tests.programs import conda_program

CHART = Path(__file__).parents[2] / "deploy" / "helm" / "evenkeel"


def program() -> Path:
    return Path(conda_program("helm", PACKAGES["helm"]).path)


def run(helm: Path, command: str, *options: str | Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run([helm, *command.split(), CHART, *options], capture_output=True, text=True, check=False)
