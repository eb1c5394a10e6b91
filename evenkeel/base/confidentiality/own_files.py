"""Replaces and deletes only the files that Evenkeel wrote, wherever the user chose the path.

Such a file is known by its content. So no record can get lost when a CI job copies a directory, and the files of
earlier releases count too. Links are the user's.
"""

from __future__ import annotations

import errno
import gzip
import os
import re
import zlib
from dataclasses import dataclass
from pathlib import Path

from evenkeel.base.confidentiality import private_files
from evenkeel.base.inputs import bounded_file, work_tree
from evenkeel.base.inputs.limits import MAX_RESPONSE_MIB, MIB

_GZIP_MAGIC = b"\x1f\x8b"
_UNPACKED_BYTES = 4096


@dataclass(frozen=True)
class Signature:
    """Identifies one kind of Evenkeel's files, by a regular expression that is found in each of them.

    Of a gzipped file, only the start is searched.
    """

    pattern: bytes

    def matches(self, path: Path) -> bool:
        """Return whether `path` is a regular file of this kind."""
        if path.is_symlink():
            return False
        try:
            with bounded_file.open_regular_file(path) as file:
                if file.peek().startswith(_GZIP_MAGIC):
                    content = gzip.GzipFile(fileobj=file).read(_UNPACKED_BYTES)
                else:
                    content = file.read(min(os.fstat(file.fileno()).st_size, MAX_RESPONSE_MIB.value * MIB))
        except OSError, EOFError, zlib.error:
            return False
        return re.search(self.pattern, content) is not None

    def check(self, path: Path) -> None:
        """Raise `FileExistsError` unless `path` is free, or a file of this kind."""
        if os.path.lexists(path) and not self.matches(path):
            raise FileExistsError(errno.EEXIST, "would replace a file that is not such output of Evenkeel", str(path))

    def write(self, path: Path, content: bytes, *, shared: bool = False) -> Path:
        """Write a file of this kind atomically, and return its path. Only with `shared` may others read it.

        Raises:
            OSError: The file can't be written, or something else is in its place.
        """
        self.check(path)
        return private_files.write_atomically(path, content, mode=0o666 if shared else private_files.FILE_MODE)

    def write_named(self, path: Path, content: bytes) -> Path:
        """Write like `write` to a path that the user typed, which may be a link, an empty file, a pipe or a device."""
        if path.exists() and not path.is_dir() and not (path.is_file() and path.stat().st_size):
            with os.fdopen(work_tree.open_file(path, os.O_WRONLY), "wb") as file:
                file.write(content)
        else:
            self.write(work_tree.resolve(path) if path.is_symlink() else path, content)
        return path

    def remove(self, path: Path) -> None:
        """Delete `path` if it is a file of this kind."""
        if self.matches(path):
            path.unlink(missing_ok=True)


def rewrite(path: Path, content: bytes) -> None:
    """Atomically change a file that the user keeps and asked to have updated. Its mode and any link to it stay.

    Raises:
        OSError: The file can't be written.
    """
    target = work_tree.resolve(path)
    mode = target.stat().st_mode if target.exists() else None
    private_files.write_atomically(target, content, mode=0o666 if mode is None else private_files.FILE_MODE)
    if mode is not None:
        target.chmod(mode)
