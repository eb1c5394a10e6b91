"""Runs a command with a small tmpfs in a private mount namespace."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

needs_root = pytest.mark.skipif(
    sys.platform != "linux" or os.geteuid() != 0, reason="mounts a file system, which only root may do on Linux"
)
_SCRIPT = 'mount -t tmpfs -o "size=$1" none "$2" && shift 2 && "$@"; code=$?; {after}; exit $code'


def run(size: str, at: Path, *command: str, after: str = ":", **environment: str) -> subprocess.CompletedProcess[str]:
    """The command, with a file system of `size` at `at`. `after` is shell that still sees what is on it."""
    at.mkdir(exist_ok=True)
    shell = ["unshare", "--mount", "sh", "-c", _SCRIPT.format(after=after), "sh", size, str(at), *command]
    return subprocess.run(
        shell, env={**os.environ, **environment}, capture_output=True, text=True, check=False, timeout=900
    )
