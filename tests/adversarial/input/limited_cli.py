"""Runs the CLI in a subprocess with memory and CPU limits, so that a broken input limit fails only one test."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
MEMORY_MIB = 700
"""The limit on the address space, which includes resident memory."""
CPU_LIMIT_S = 20
TIMEOUT_S = 180.0
"""The wall-clock limit. It is generous because other tests compete for the CPU."""
LAUNCHER = """
import resource, sys
resource.setrlimit(resource.RLIMIT_AS, ({0}, {0}))
resource.setrlimit(resource.RLIMIT_CPU, ({1}, {1}))
from evenkeel.cli.main import main
main()
"""


def run(*arguments: str | Path, **environment: str) -> subprocess.CompletedProcess[str]:
    """Run `evenkeel` with the given arguments and extra environment variables.

    Raises:
        subprocess.TimeoutExpired: The command did not end within `TIMEOUT_S`.
    """
    return subprocess.run(
        [sys.executable, "-c", LAUNCHER.format(MEMORY_MIB << 20, CPU_LIMIT_S), *map(str, arguments)],
        cwd=ROOT,
        env={**os.environ, "MALLOC_ARENA_MAX": "1", **environment},
        capture_output=True,
        text=True,
        timeout=TIMEOUT_S,
    )
