"""Files of which only so much is read."""

from __future__ import annotations

import errno
import os
import stat
from pathlib import Path
from typing import BinaryIO

PART = 2**16  # bytes at a time
_PATIENT = os.O_RDONLY | getattr(os, "O_BINARY", 0)
_AT_ONCE = _PATIENT | getattr(os, "O_NONBLOCK", 0) | getattr(os, "O_NOCTTY", 0)


def read(path: Path, most: int) -> bytes | None:
    """The content of a file that the user names, which may be a pipe; None when it has more than `most` bytes. Raises
    OSError.
    """
    with os.fdopen(os.open(path, _PATIENT), "rb", buffering=0) as file:
        return _read(file, most)


def read_found(path: Path, most: int) -> bytes | None:
    """Likewise of one that was found in a directory, where anybody may have put it. Raises OSError also for what is no
    ordinary file: nobody may write into a pipe, and /dev/zero never ends.
    """
    with os.fdopen(os.open(path, _AT_ONCE), "rb", buffering=0) as file:  # else opening a pipe waits for who writes
        if not stat.S_ISREG(os.fstat(file.fileno()).st_mode):
            raise OSError(errno.EINVAL, "is not a regular file", str(path))
        return _read(file, most)


def _read(file: BinaryIO, most: int) -> bytes | None:
    if os.fstat(file.fileno()).st_size > most:
        return None
    parts: list[bytes] = []
    size = 0
    while part := file.read(PART):  # a size of 0 may mean anything
        parts.append(part)
        size += len(part)
        if size > most:
            return None
    return b"".join(parts)
