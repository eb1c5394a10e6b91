"""Reads files up to a size limit."""

from __future__ import annotations

import errno
import os
import stat
from pathlib import Path
from typing import BinaryIO

CHUNK_BYTES = 2**16
_BLOCKING_FLAGS = os.O_RDONLY | getattr(os, "O_BINARY", 0)
_NONBLOCKING_FLAGS = _BLOCKING_FLAGS | getattr(os, "O_NONBLOCK", 0) | getattr(os, "O_NOCTTY", 0)


def read(path: Path, max_bytes: int) -> bytes | None:
    """Return the content of a file that the user named, or None if it is larger than `max_bytes`. It may be a pipe.

    Raises:
        OSError: The file can't be read.
    """
    with os.fdopen(os.open(path, _BLOCKING_FLAGS), "rb", buffering=0) as file:
        return _read(file, max_bytes)


def read_regular_file(path: Path, max_bytes: int) -> bytes | None:
    """Return the content of a regular file, or None if it is larger than `max_bytes`.

    Use this for files found in a directory, where anybody may have put a pipe that blocks or a link to /dev/zero.

    Raises:
        OSError: The file can't be read, or is not a regular file.
    """
    with os.fdopen(os.open(path, _NONBLOCKING_FLAGS), "rb", buffering=0) as file:  # opening a pipe would block
        if not stat.S_ISREG(os.fstat(file.fileno()).st_mode):
            raise OSError(errno.EINVAL, "is not a regular file", str(path))
        return _read(file, max_bytes)


def _read(file: BinaryIO, max_bytes: int) -> bytes | None:
    if os.fstat(file.fileno()).st_size > max_bytes:
        return None
    chunks: list[bytes] = []
    size = 0
    while chunk := file.read(CHUNK_BYTES):  # pipes and files in /proc report a size of 0
        chunks.append(chunk)
        size += len(chunk)
        if size > max_bytes:
            return None
    return b"".join(chunks)
