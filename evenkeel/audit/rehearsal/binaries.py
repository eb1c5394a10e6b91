"""Obtains the programs that a rehearsal runs. They are kept in the same cache as the lab's, and run without root."""

from __future__ import annotations

import platform
from collections.abc import Callable
from pathlib import Path

from evenkeel.artifacts import binaries, conda_kubernetes
from evenkeel.artifacts.cache import cache_root, lock
from evenkeel.artifacts.products import KARPENTER, KWOK
from evenkeel.artifacts.tools import ArtifactError, Progress
from evenkeel.audit.rehearsal.api import RehearsalError

NAMES = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kwok")


def obtain(progress: Progress) -> dict[str, Path]:
    """Return the path of each program in the cache, after downloading or building those that are missing.

    Raises:
        RehearsalError: This is not Linux, or a program is unavailable.
    """
    if platform.system() != "Linux":
        raise RehearsalError(
            f"the programs for a rehearsal are fetched only for Linux, not {platform.system()}; "
            f"put {', '.join(NAMES)} into a directory and name it with --binaries"
        )
    return _obtain(_choose_source, progress)


def obtain_karpenter(progress: Progress) -> dict[str, Path]:
    """Return the path of Karpenter in the cache by its name, after building it if it is missing.

    Raises:
        RehearsalError: The build fails.
    """
    return _obtain(lambda: [(KARPENTER, binary) for binary in KARPENTER.binaries], progress)


def in_directory(directory: Path) -> dict[str, Path]:
    """Return the path of each program in a directory that the user has filled.

    Raises:
        RehearsalError: A program is missing.
    """
    if missing := [name for name in NAMES if not (directory / name).is_file()]:
        raise RehearsalError(f"{directory} lacks {', '.join(missing)}; add them, or let Evenkeel fetch its own")
    return {name: (directory / name).absolute() for name in NAMES}


def _obtain(choose: Callable[[], binaries.BinaryList], progress: Progress) -> dict[str, Path]:
    try:
        required = choose()
        if binaries.missing(required):
            with lock(cache_root(), progress):
                binaries.obtain(required, progress)
    except ArtifactError as error:
        raise RehearsalError(str(error)) from error
    return {binary.name: product.home / binary.name for product, binary in required}


def _choose_source() -> binaries.BinaryList:
    """Return the programs to use, with either the newest Kubernetes or the one that conda-forge packages.

    The newest is used if it is cached or the user requests it. Otherwise conda-forge's is used if it is cached, or if
    it can be installed and the newest can't be downloaded.
    """
    newest, packaged = _required(packaged=False), _required(packaged=True)
    if not _lacks_kubernetes(newest) or conda_kubernetes.newest_requested():
        return newest
    return packaged if not _lacks_kubernetes(packaged) or conda_kubernetes.is_preferred() else newest


def _required(*, packaged: bool) -> binaries.BinaryList:
    candidates = [*binaries.required(False, packaged), *((KWOK, binary) for binary in KWOK.binaries)]
    return [(product, binary) for product, binary in candidates if binary.name in NAMES]


def _lacks_kubernetes(required: binaries.BinaryList) -> bool:
    return any(binary.in_kubernetes_release for _, binary in binaries.missing(required))
