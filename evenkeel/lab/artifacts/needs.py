"""Checks the machine's requirements before anything is downloaded, and suggests alternatives."""

from __future__ import annotations

import os
import platform
import shutil
from pathlib import Path

from evenkeel.lab.artifacts.artifacts import ArtifactError
from evenkeel.lab.artifacts.cache import cache_root

_GIB = 1 << 30
DISK_TO_BUILD = 12 * _GIB  # Go's caches are most of it
DISK_WHEN_BUILT = 4 * _GIB
DISK_TO_RUN = 3 * _GIB
_TOOLS = ("apt-get", "dpkg-deb", "unshare", "nsenter", "pivot_root", "ip", "mount")


def refuse_unless_possible() -> None:
    """Raise SupplyError, with what to do instead, where the lab can't run."""
    why = ""
    if platform.system() != "Linux":
        why = f"the lab needs Linux (namespaces, cgroups); this is {platform.system()}"
    elif os.geteuid() != 0:
        why = "the lab needs root: it makes namespaces, cgroups and network interfaces. Run it as root (sudo make …)"
    elif absent := [tool for tool in _TOOLS if shutil.which(tool) is None]:
        why = f"{', '.join(absent)} are not available here; the lab needs Debian or Ubuntu with iproute2 and util-linux"
    elif {" ", ":"} & set(str(cache_root())):
        why = f"{cache_root()}: the cache's path must not contain spaces or colons; choose another with EVENKEEL_CACHE"
    if why:
        kind = "make a cluster with kind (Docker is here) and " if shutil.which("docker") else ""
        raise ArtifactError(
            f"{why}. Without the lab, {kind}run the read-only part on any cluster you have a kubeconfig for: "
            "make run CLUSTER=kubeconfig CONTEXT=…; manifests need no cluster at all: evenkeel audit --manifests DIR"
        )


def refuse_without_disk(cache: Path, needed: int) -> None:
    """Raise SupplyError when the cache's file system has less than `needed` bytes free."""
    existing = next(place for place in (cache, *cache.parents) if place.exists())
    free = shutil.disk_usage(existing).free
    if free < needed:
        raise ArtifactError(
            f"{existing} has {free / _GIB:.1f} GiB free, {needed / _GIB:.0f} GiB are needed: make room, or put the "
            "cache elsewhere with EVENKEEL_CACHE=DIR"
        )
