"""The paths of the lab's binaries, programs and images once all are ready."""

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
    """Something that the lab needs is not available; the text says what, why, and what to do instead."""


class Artifacts(msgspec.Struct, frozen=True, kw_only=True):
    """Binaries, programs and images, every path absolute. Nothing in it is installed on the host."""

    binaries: Path  # kube-apiserver, kubelet, kubeadm, kubectl, etcdctl, …
    root: Path  # the "/" of the unpacked Debian packages
    path: str  # PATH with the above before the host's own
    library_path: str  # LD_LIBRARY_PATH for the unpacked programs
    env: Mapping[str, str]  # what else the unpacked programs must find in their environment
    programs: Mapping[str, Path]  # name → absolute path: containerd, runc, haproxy, …
    template: Path  # a containerd root with every image imported and unpacked; see `machines.node.clone`
    images: Mapping[str, str]  # short name → full reference
    kubernetes: str  # "v1.36.3"

    def environment(self) -> dict[str, str]:
        """This process's own with everything set that the unpacked programs need to run."""
        libraries = {"LD_LIBRARY_PATH": self.library_path} if self.library_path else {}
        return {**os.environ, **self.env, "PATH": self.path, **libraries}


def architecture(machine: str = "") -> str:
    """Go's and Kubernetes' name for this machine's architecture."""
    machine = machine or platform.machine()
    if machine not in _ARCHITECTURES:
        raise ArtifactError(f"the lab runs on {' and '.join(_ARCHITECTURES)}, not on {machine}")
    return _ARCHITECTURES[machine]


def told(
    what: str,
    argv: Sequence[str | Path],
    *,
    env: Mapping[str, str] | None = None,
    cwd: Path | None = None,
    timeout_s: float | None = None,
) -> str:
    """What a program writes to its standard output. Raises SupplyError when it fails: `what` it could not do, and its
    last words."""
    done = subprocess.run(
        argv,
        env=env,
        cwd=cwd,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=timeout_s,
        check=False,
    )
    if done.returncode:
        raise ArtifactError(f"{what}: {(done.stdout + done.stderr).strip()[-500:] or 'no output'}")
    return done.stdout
