"""A file through which a child process reports to its parent. Unlike a pipe, it never makes the child wait."""

from __future__ import annotations

import os
import tempfile


class LineFile:
    """An unnamed temporary file, to which a child process appends lines. The parent must close `file`."""

    def __init__(self) -> None:
        self.file = tempfile.TemporaryFile()  # noqa: SIM115 - it lives as long as the child
        self._offset = 0

    def new_lines(self) -> list[bytes]:
        """Return the lines that the child has completed since the last call."""
        descriptor = self.file.fileno()
        data = os.pread(descriptor, os.fstat(descriptor).st_size - self._offset, self._offset)
        complete = data[: data.rfind(b"\n") + 1]
        self._offset += len(complete)
        return complete.splitlines()
