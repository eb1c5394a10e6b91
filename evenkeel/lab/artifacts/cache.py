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

from evenkeel.lab.artifacts.artifacts import ArtifactError, Progress

_UNUSED_S = 7 * 24 * 3600.0


def cache_root() -> Path:
    """`$EVENKEEL_CACHE`, else `$XDG_CACHE_HOME/evenkeel`, else `~/.cache/evenkeel`."""
    if chosen := os.environ.get("EVENKEEL_CACHE"):
        return Path(chosen).absolute()
    if base := os.environ.get("XDG_CACHE_HOME"):
        return Path(base).absolute() / "evenkeel"
    return Path.home() / ".cache" / "evenkeel"


def key(parts: Iterable[str | bytes]) -> str:
    """16 hex digits that change when any part does, or when a boundary between two parts moves."""
    digest = hashlib.sha256()
    for part in parts:
        raw = part.encode() if isinstance(part, str) else part
        digest.update(len(raw).to_bytes(8, "big") + raw)
    return digest.hexdigest()[:16]


def sha256_of(file: IO[bytes]) -> str:
    """Of the whole file, in hex; then it stands at its beginning."""
    digest = hashlib.sha256()
    file.seek(0)
    while block := file.read(1 << 20):
        digest.update(block)
    file.seek(0)
    return digest.hexdigest()


@contextmanager
def lock(root: Path, progress: Progress) -> Iterator[None]:
    """One preparation at a time in one cache; the second waits and then finds everything done."""
    guard = FileLock(root / "prepare.lock")
    try:
        root.mkdir(parents=True, exist_ok=True)
        guard.acquire(timeout=0)
    except Timeout:  # an OSError too
        progress(f"another setup is filling {root}; waiting for it")
        guard.acquire()
    except OSError as error:
        raise ArtifactError(
            f"the cache {root} can't be written ({error}); choose another directory with EVENKEEL_CACHE"
        ) from error
    try:
        yield
    finally:
        guard.release()


@contextmanager
def directory(final: Path) -> Iterator[Path]:
    """A new directory that appears as `final` when the block ends well, and not at all when it doesn't."""
    final.parent.mkdir(parents=True, exist_ok=True)
    building = Path(tempfile.mkdtemp(prefix=f".{final.name}.", dir=final.parent))
    building.chmod(0o755)
    try:
        yield building
        shutil.rmtree(final, ignore_errors=True)
        building.rename(final)
    except BaseException:
        shutil.rmtree(building, ignore_errors=True)
        raise


def made(final: Path, fill: Callable[[Path], None]) -> Path:
    """The directory `final`, filled first if it isn't there, and marked as used now. Call under the lock."""
    if not final.is_dir():
        with directory(final) as building:
            fill(building)
    sweep(final)
    return final


def filled(final: Path, guard: Path, progress: Progress, fill: Callable[[Path], None]) -> Path:
    """The same with `guard` locked meanwhile: only one process fills it, and nobody waits for what is there."""
    if not final.is_dir():
        with lock(guard, progress):
            made(final, fill)
    return final


def sweep(used: Path) -> None:
    """Mark `used` as used now, and remove what killed runs and long unused versions left beside it.

    A version used within a week stays: another checkout may run a lab from it. Call under the lock.
    """
    os.utime(used)
    for entry in used.parent.iterdir():
        unfinished, unused_s = entry.name.startswith("."), time.time() - entry.stat().st_mtime
        if entry.is_dir() and (unfinished or unused_s > _UNUSED_S):
            shutil.rmtree(entry, ignore_errors=True)
