"""Reads files up to a size limit, without leaving a work tree through its links."""

from __future__ import annotations

import errno
import json
import os
import stat
from collections.abc import Iterator
from contextlib import contextmanager
from io import BufferedReader
from pathlib import Path
from typing import BinaryIO

from evenkeel.base.inputs import work_tree
from evenkeel.base.inputs.limits import MAX_MANIFESTS_MIB, MIB

CHUNK_BYTES = 2**16
_BLOCKING_FLAGS = os.O_RDONLY | getattr(os, "O_BINARY", 0)
_NONBLOCKING_FLAGS = _BLOCKING_FLAGS | getattr(os, "O_NONBLOCK", 0) | getattr(os, "O_NOCTTY", 0)


def read(path: Path, max_bytes: int) -> bytes | None:
    """Return the content of a file that the user named, or None if it is larger than `max_bytes`. It may be a pipe.

    Raises:
        OSError: The file can't be read.
    """
    with os.fdopen(work_tree.open_file(path, _BLOCKING_FLAGS), "rb", buffering=0) as file:
        return _read(file, max_bytes)


def read_regular_file(path: Path, max_bytes: int, trusted: Path | None = None) -> bytes | None:
    """Return the content of a regular file, or None if it is larger than `max_bytes`.

    Use this for files found in a directory, where anybody may have put a pipe that blocks or a link to /dev/zero.
    `trusted` is the root of the repository, which the user may have widened beyond the work tree.

    Raises:
        OSError: The file can't be read, or is not a regular file.
    """
    with open_regular_file(path, trusted) as file:
        return _read(file, max_bytes)


def read_text(path: Path, trusted: Path | None = None) -> str:
    """Return the text of a regular file that is no larger than all manifests may be. Invalid bytes are replaced.

    Raises:
        OSError: The file can't be read, is not a regular file, or is too large.
    """
    content = read_regular_file(path, MAX_MANIFESTS_MIB.value * MIB, trusted)
    if content is None:
        raise OSError(errno.EFBIG, str(MAX_MANIFESTS_MIB.exceeded("the file is larger than")), str(path))
    return decode(content, "replace").replace("\r\n", "\n").replace("\r", "\n")


def encoding_of(content: bytes) -> str:
    """Return the codec of a YAML or JSON file, such as UTF-16 as PowerShell writes it. Both formats have one rule."""
    return json.detect_encoding(content)


def decode(content: bytes, errors: str = "strict") -> str:
    """Return the text of a YAML or JSON file, without a byte order mark. Raises `UnicodeDecodeError`."""
    return content.decode(encoding_of(content), errors)


@contextmanager
def open_regular_file(path: Path, trusted: Path | None = None) -> Iterator[BufferedReader]:
    """Yield a regular file to a caller that limits what it reads. It raises like `read_regular_file`."""
    descriptor = work_tree.open_file(path, _NONBLOCKING_FLAGS, trusted=trusted)  # opening a pipe would block
    try:
        if not stat.S_ISREG(os.fstat(descriptor).st_mode):
            raise OSError(errno.EINVAL, "is not a regular file", str(path))
        with os.fdopen(descriptor, "rb", closefd=False) as file:
            yield file
    finally:
        os.close(descriptor)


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
