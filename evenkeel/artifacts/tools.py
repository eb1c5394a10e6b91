"""Helpers for downloading and building programs: `ArtifactError`, the progress callback's type, and `run_tool`."""

from __future__ import annotations

import platform
import subprocess
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

from evenkeel.kube.access import ClusterError

Progress = Callable[[str], None]
_ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}


class ArtifactError(ClusterError):
    """A program or an image is unavailable. The message says what, why, and what to do instead."""


def architecture(machine: str = "") -> str:
    """Return the Go name of this machine's architecture, or of `machine`: amd64 or arm64.

    Raises:
        ArtifactError: The architecture is not supported.
    """
    machine = machine or platform.machine()
    if machine not in _ARCHITECTURES:
        raise ArtifactError(f"the lab runs on {' and '.join(_ARCHITECTURES)}, not on {machine}")
    return _ARCHITECTURES[machine]


def run_tool(
    failure_message: str,
    argv: Sequence[str | Path],
    *,
    env: Mapping[str, str] | None = None,
    cwd: Path | None = None,
    timeout_s: float | None = None,
) -> str:
    """Run a program, and return its standard output.

    Raises:
        ArtifactError: The program failed. The message is `failure_message` followed by the end of its output.
    """
    result = subprocess.run(
        argv,
        env=env,
        cwd=cwd,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=timeout_s,
        check=False,
    )
    if result.returncode:
        output = (result.stdout + result.stderr).strip()[-500:]
        raise ArtifactError(f"{failure_message}: {output or f'no output, exit status {result.returncode}'}")
    return result.stdout
