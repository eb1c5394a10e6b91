"""Checks whether the container engine's host has enough memory, disk space and inotify capacity for a cluster."""

from __future__ import annotations

import platform
import shutil
from collections.abc import Collection
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

import msgspec

from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.kind.size import Size
from evenkeel.kube.clusters.nodes.engine import Engine

GB = 10**9
NODE_MEMORY_GB = 0.25  # six idle nodes have used 1.5 GB
NODE_DISK_GB = 0.7
INOTIFY_LIMITS = {"max_user_instances": (128, 512), "max_user_watches": (8192, 524288)}
"""The value of each limit that is too low for many nodes, and the recommended one.

Source: kind's documentation, "Known Issues".
"""
INOTIFY_DIRECTORY = Path("/proc/sys/fs/inotify")
SMALLER = "choose a smaller cluster with --control-planes and --workers"


@dataclass(frozen=True, kw_only=True)
class Resource:
    """Something of which the cluster needs more than `too_little`, and may need as much as `advised`."""

    name: str
    available: float | None  # None: it can't be read from here
    too_little: float
    advised: float
    remedy: str
    unit: str = ""

    @property
    def is_lacking(self) -> bool:
        """Whether there is no point in creating the cluster."""
        return self.available is not None and self.available <= self.too_little

    @property
    def is_ample(self) -> bool:
        """Whether the machine is known to have the advised amount."""
        return self.available is not None and self.available >= self.advised

    def __str__(self) -> str:
        available = "not checked" if self.available is None else self._format(self.available)
        remedy = "" if self.is_ample or self.available is None else f"; {self.remedy}"
        return f"{self.name}: {available}, and at least {self._format(self.advised)} are advised{remedy}"

    def _format(self, amount: float) -> str:
        return f"{amount:.1f} {self.unit}" if self.unit else f"{amount:.0f}"


class _Info(msgspec.Struct, rename="pascal"):
    mem_total: int = 0
    docker_root_dir: str = ""
    kernel_version: str = ""


def resources(engine: Engine, size: Size, images: Collection[str], requested_bytes: float) -> list[Resource]:
    """Return the needs of a cluster whose pods have these images and memory requests. Raises `ClusterError`.

    Only what is certain counts as too little: pods may use less than they request, and images may share layers.
    """
    info = _Info()
    with suppress(ClusterError, msgspec.MsgspecError):  # only Docker has this format
        info = msgspec.json.decode(engine.run("info", "--format={{json .}}"), type=_Info)
    is_here = info.kernel_version == platform.release()  # and not in a virtual machine
    images_gb = [image.size / GB for image in map(engine.image, images) if image is not None]
    memory = Resource(
        name="memory",
        unit="GB",
        available=info.mem_total / GB or None,
        too_little=size.nodes * NODE_MEMORY_GB,
        advised=size.nodes * NODE_MEMORY_GB + requested_bytes / GB,
        remedy=f"give {engine.program} more, or {SMALLER}",
    )
    disk = Resource(
        name="free disk space",
        unit="GB",
        available=_free_gb(info.docker_root_dir) if is_here else None,
        too_little=size.nodes * NODE_DISK_GB + max(images_gb, default=0),
        advised=size.nodes * NODE_DISK_GB + (size.workers + 1) * sum(images_gb),  # one copy is the archive
        remedy=f"make room in {info.docker_root_dir}, or {SMALLER}",
    )
    limits = [
        Resource(
            name=f"fs.inotify.{name}",
            available=_inotify_limit(name) if is_here else None,
            too_little=too_low if size.control_planes > 1 else 0,
            advised=advised,
            remedy=f"run `sudo sysctl fs.inotify.{name}={advised}`, or {SMALLER}",
        )
        for name, (too_low, advised) in INOTIFY_LIMITS.items()
    ]
    return [memory, disk, *limits]


def _free_gb(directory: str) -> float | None:
    with suppress(OSError):
        return shutil.disk_usage(directory).free / GB
    return None


def _inotify_limit(name: str) -> int | None:
    with suppress(OSError):
        return int((INOTIFY_DIRECTORY / name).read_text())
    return None
