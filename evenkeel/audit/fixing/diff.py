"""Formats changes as a unified diff that `git apply` accepts."""

from __future__ import annotations

import difflib
import io
import os
import re
from collections.abc import Iterator, Sequence
from pathlib import Path

from evenkeel.audit.fixing.workspace import FileChange


def base_directory(root: Path) -> Path:
    """Return the directory that `git apply` expects paths relative to: the work tree, or else the current one."""
    work_tree = next((directory for directory in (root, *root.parents) if (directory / ".git").exists()), None)
    return work_tree or (Path.cwd() if root.is_relative_to(Path.cwd()) else root)


def unified_diff(changes: Sequence[FileChange], prefix: Path = Path()) -> bytes:
    """Return the diff of all files, whose paths get `prefix`."""
    return b"".join(line for change in changes for line in _lines(change, prefix / change.path))


def _lines(change: FileChange, path: Path) -> Iterator[bytes]:
    old_name, new_name = (_quote(side + os.fsencode(path.as_posix())) for side in (b"a/", b"b/"))
    yield b"diff --git %s %s\n" % (old_name, new_name)
    if change.old is None:
        yield b"new file mode 100644\n"
        old_name = b"/dev/null"
    old, new = (io.BytesIO(content or b"").readlines() for content in (change.old, change.new))
    for line in difflib.diff_bytes(difflib.unified_diff, old, new, old_name, new_name):
        yield line if line.endswith(b"\n") else line + b"\n\\ No newline at end of file\n"


def _quote(name: bytes) -> bytes:
    """Quote a name with unusual characters. Source: git-config, "core.quotePath"."""
    escaped = re.sub(rb'[^ -~]|["\\]', lambda match: b"\\%03o" % match[0][0], name)
    return b'"%s"' % escaped if escaped != name or b" " in name else name
