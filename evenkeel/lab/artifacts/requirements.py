"""Checks the machine's requirements before anything is downloaded, and suggests alternatives."""

from __future__ import annotations

import os
import platform
import shutil
from pathlib import Path

from evenkeel.artifacts.cache import cache_root
from evenkeel.artifacts.tools import ArtifactError

_GIB = 1 << 30
DISK_BYTES_TO_BUILD = 12 * _GIB  # Go's caches are most of it
DISK_BYTES_TO_ASSEMBLE_IMAGES = 4 * _GIB
DISK_TO_RUN = 3 * _GIB
_TOOLS = ("apt-get", "dpkg-deb", "unshare", "nsenter", "pivot_root", "ip", "mount")


def check_host() -> None:
    """Check that the lab can run on this machine.

    Raises:
        ArtifactError: It cannot. The message gives the reason and the alternatives.
    """
    reason = ""
    if platform.system() != "Linux":
        reason = f"the lab needs Linux (namespaces, cgroups); this is {platform.system()}"
    elif os.geteuid() != 0:
        reason = "the lab needs root: it makes namespaces, cgroups and network interfaces. Run it as root (sudo make …)"
    elif missing := [tool for tool in _TOOLS if shutil.which(tool) is None]:
        reason = (
            f"{', '.join(missing)} are not available here; the lab needs Debian or Ubuntu with iproute2 and util-linux"
        )
    elif {" ", ":"} & set(str(cache_root())):
        reason = (
            f"{cache_root()}: the cache's path must not contain spaces or colons; choose another with EVENKEEL_CACHE"
        )
    if reason:
        kind_hint = "make a cluster with kind (Docker is here) and " if shutil.which("docker") else ""
        raise ArtifactError(
            f"{reason}. Without the lab, {kind_hint}run the read-only part on any cluster you have a kubeconfig for: "
            "make run CLUSTER=kubeconfig CONTEXT=…; manifests need no cluster at all: evenkeel audit DIR"
        )


def check_free_disk(cache: Path, required_bytes: int) -> None:
    """Check that the file system of `cache` has at least `required_bytes` free.

    Raises:
        ArtifactError: It has less.
    """
    existing = next(directory for directory in (cache, *cache.parents) if directory.exists())
    free = shutil.disk_usage(existing).free
    if free < required_bytes:
        raise ArtifactError(
            f"{existing} has {free / _GIB:.1f} GiB free, {required_bytes / _GIB:.0f} GiB are needed: "
            "free some space, or put the cache elsewhere with EVENKEEL_CACHE=DIR"
        )
