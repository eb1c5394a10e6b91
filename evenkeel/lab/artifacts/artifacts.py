"""The paths of the lab's prepared binaries, programs and images."""

from __future__ import annotations

import os
from collections.abc import Mapping
from pathlib import Path

import msgspec

from evenkeel.artifacts.tools import ArtifactError, Progress, architecture, run_tool

__all__ = ["ArtifactError", "Artifacts", "Progress", "architecture", "run_tool"]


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
