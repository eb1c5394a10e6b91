"""Fixtures that run `evenkeel cluster heal` as a subprocess."""

from __future__ import annotations

import os
import subprocess
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import pytest

from tests.adversarial.watchdog import conftest as watchdog_fixtures
from tests.chaos.run_process import ROOT

api = watchdog_fixtures.api
run = watchdog_fixtures.run


@dataclass(frozen=True)
class HealResult:
    """The exit code, combined stdout and stderr, and duration of one `heal` command."""

    code: int
    output: str
    seconds: float


Heal = Callable[..., HealResult]


@pytest.fixture
def heal(tmp_path: Path) -> Heal:
    """Return a function that runs `heal` with the given options on this test's journals."""

    def call(*options: str, user: int | None = None, within_s: float = 60.0) -> HealResult:
        started = time.monotonic()
        process = subprocess.run(
            [sys.executable, "-m", "evenkeel", "cluster", "heal", *options],
            cwd=ROOT,
            env={**os.environ, "EVENKEEL_STATE": str(tmp_path / "state"), "KUBECONFIG": str(tmp_path / "none")},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=within_s,
            user=user,
            check=False,
        )
        return HealResult(process.returncode, process.stdout + process.stderr, time.monotonic() - started)

    return call
