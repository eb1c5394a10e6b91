"""The paths of the lab's prepared binaries, programs and images, and helpers for preparing them."""

from __future__ import annotations

import os
import platform
import subprocess
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

import msgspec

from evenkeel.clusters.cluster import ClusterError

Progress = Callable[[str], None]
_ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}


class ArtifactError(ClusterError):
    """Something that the lab needs is unavailable. The message says what, why, and what to do instead."""


class Artifacts(msgspec.Struct, frozen=True, kw_only=True):
    """The absolute paths of the lab's binaries, programs and images. None of them is installed on the host."""

    binaries: Path  # kube-apiserver, kubelet, kubeadm, kubectl, etcdctl, …
    root: Path  # the "/" of the unpacked Debian packages
    path: str  # PATH with the above before the host's own
    library_path: str  # LD_LIBRARY_PATH for the unpacked programs
    env: Mapping[str, str]  # other environment variables that the unpacked programs need
    programs: Mapping[str, Path]  # name → absolute path: containerd, runc, haproxy, …
    template: Path  # a containerd root with every image imported and unpacked; see `machines.node.clone`
    images: Mapping[str, str]  # short name → full reference
    kubernetes: str  # "v1.36.3"

    def environment(self) -> dict[str, str]:
        """Return this process's environment plus the variables that the unpacked programs need."""
        libraries = {"LD_LIBRARY_PATH": self.library_path} if self.library_path else {}
        return {**os.environ, **self.env, "PATH": self.path, **libraries}


def architecture(machine: str = "") -> str:
    """Return the Go name of this machine's architecture, or of `machine`: amd64 or arm64.

    Raises:
        ArtifactError: The lab does not support the architecture.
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
        raise ArtifactError(f"{failure_message}: {(result.stdout + result.stderr).strip()[-500:] or 'no output'}")
    return result.stdout
