"""Writes files that only their owner can read, whatever the umask. Data read from a cluster is confidential."""

from __future__ import annotations

import os
import secrets
import stat
from pathlib import Path

from evenkeel.base.inputs import work_tree

FILE_MODE = 0o600
DIRECTORY_MODE = 0o700


def make_directory(path: Path) -> None:
    """Create a directory with mode 0700 unless it exists, and its parents.

    Raises:
        OSError: It can't be created, or the path leaves a work tree through a link.
    """
    work_tree.make_directory(path, DIRECTORY_MODE)


def write(path: Path, content: bytes) -> None:
    """Write a file with mode 0600, also if it already exists with a wider mode.

    Raises:
        OSError: The file can't be written.
    """
    descriptor = work_tree.open_file(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, FILE_MODE)
    with os.fdopen(descriptor, "wb") as file:
        if stat.S_ISREG(os.fstat(descriptor).st_mode):  # never change the mode of /dev/null
            os.fchmod(descriptor, FILE_MODE)
        file.write(content)


def write_atomically(path: Path, content: bytes, *, durable: bool = False, mode: int = FILE_MODE) -> Path:
    """Replace whatever is at `path` by a new file, and return the path. With `durable`, sync it to disk first.

    Where the user chose the path, use `own_files`.
    """
    partial = path.with_name(f".{path.name}.{secrets.token_hex(4)}.partial")
    descriptor = work_tree.open_file(partial, os.O_WRONLY | os.O_CREAT | os.O_EXCL, mode)
    try:
        with os.fdopen(descriptor, "wb") as file:
            file.write(content)
            if durable:
                file.flush()
                os.fsync(file.fileno())
        partial.replace(path)
    except BaseException:
        partial.unlink(missing_ok=True)
        raise
    return path
