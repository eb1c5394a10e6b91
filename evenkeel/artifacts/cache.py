"""The cache directory, shared by all checkouts. An entry is either complete or absent."""

from __future__ import annotations

import hashlib
import os
import shutil
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import IO

from filelock import FileLock, Timeout

from evenkeel.artifacts.tools import ArtifactError, Progress

_MAX_UNUSED_S = 7 * 24 * 3600.0


def cache_root() -> Path:
    """Return `$EVENKEEL_CACHE`, otherwise `$XDG_CACHE_HOME/evenkeel`, otherwise `~/.cache/evenkeel`."""
    if configured := os.environ.get("EVENKEEL_CACHE"):
        return Path(configured).absolute()
    if base := os.environ.get("XDG_CACHE_HOME"):
        return Path(base).absolute() / "evenkeel"
    return Path.home() / ".cache" / "evenkeel"


def key(parts: Iterable[str | bytes]) -> str:
    """Return a cache key of 16 hex digits for `parts`. The keys of `["ab", "c"]` and `["a", "bc"]` differ."""
    digest = hashlib.sha256()
    for part in parts:
        raw = part.encode() if isinstance(part, str) else part
        digest.update(len(raw).to_bytes(8, "big") + raw)
    return digest.hexdigest()[:16]


def sha256_of(file: IO[bytes]) -> str:
    """Return the SHA-256 of the whole file in hex, and rewind the file."""
    digest = hashlib.sha256()
    file.seek(0)
    while block := file.read(1 << 20):
        digest.update(block)
    file.seek(0)
    return digest.hexdigest()


@contextmanager
def lock(root: Path, progress: Progress) -> Iterator[None]:
    """Hold the lock that serializes changes to the cache directory `root`, waiting for another holder if necessary.

    Raises:
        ArtifactError: The directory is not writable.
    """
    file_lock = FileLock(root / "prepare.lock")
    try:
        root.mkdir(parents=True, exist_ok=True)
        file_lock.acquire(timeout=0)
    except Timeout:  # an OSError too
        progress(f"another setup is filling {root}; waiting for it")
        file_lock.acquire()
    except OSError as error:
        raise ArtifactError(
            f"the cache {root} can't be written ({error}); choose another directory with EVENKEEL_CACHE"
        ) from error
    try:
        yield
    finally:
        file_lock.release()


@contextmanager
def atomic_directory(destination: Path) -> Iterator[Path]:
    """Yield a temporary directory that is renamed to `destination` if the block succeeds, and deleted otherwise."""
    destination.parent.mkdir(parents=True, exist_ok=True)
    staging = Path(tempfile.mkdtemp(prefix=f".{destination.name}.", dir=destination.parent))
    staging.chmod(0o755)
    try:
        yield staging
        shutil.rmtree(destination, ignore_errors=True)
        staging.rename(destination)
    except BaseException:
        shutil.rmtree(staging, ignore_errors=True)
        raise


def ensure_entry(destination: Path, fill: Callable[[Path], None]) -> Path:
    """Return the cache entry `destination`, created with `fill` if missing, and mark it as used.

    Old and unfinished entries beside it are removed. The caller must hold the cache's lock.
    """
    if not destination.is_dir():
        with atomic_directory(destination) as staging:
            fill(staging)
    prune_siblings(destination)
    return destination


def ensure_entry_with_lock(destination: Path, lock_dir: Path, progress: Progress, fill: Callable[[Path], None]) -> Path:
    """Return the cache entry `destination`, and lock `lock_dir` only if the entry must be created with `fill`."""
    if not destination.is_dir():
        with lock(lock_dir, progress):
            ensure_entry(destination, fill)
    return destination


def prune_siblings(used: Path) -> None:
    """Mark the entry `used` as used now, and remove sibling entries that are unfinished or unused for a week.

    Newer entries stay, because another checkout may be running a lab from them. The caller must hold the cache's lock.
    """
    os.utime(used)
    for entry in used.parent.iterdir():
        unfinished = entry.name.startswith(".")
        unused_s = time.time() - entry.stat().st_mtime
        if entry.is_dir() and (unfinished or unused_s > _MAX_UNUSED_S):
            shutil.rmtree(entry, ignore_errors=True)
