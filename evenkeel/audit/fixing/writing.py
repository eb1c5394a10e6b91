"""Writes the changes into the repository: all files or none.

First, a journal that lists the files is written at the root of the repository. Next, the new content and a backup are
written beside each file. Finally, the files with the new content are renamed to replace the originals. The same
function cleans up after a write that succeeded, a write that failed, and a write that was killed in an earlier run.
"""

from __future__ import annotations

import fcntl
import hashlib
import os
import signal
import stat
import threading
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

import msgspec

from evenkeel.audit.fixing.model import FixError
from evenkeel.audit.fixing.workspace import FileChange, read_if_present
from evenkeel.base.inputs import bounded_json, work_tree

JOURNAL_NAME = ".evenkeel-fix"
_TERMINATING_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT)


class _Entry(msgspec.Struct, frozen=True):
    """A file in the journal. `path` is relative to the root, and `digest` is that of the new content."""

    path: str
    digest: str
    is_new: bool


@dataclass(frozen=True)
class KilledWrite:
    """What a killed write left: the files that have their new content, and those that do not, relative to the root."""

    changed: Sequence[str]
    unchanged: Sequence[str]


def write_changes(root: Path, changes: Sequence[FileChange]) -> None:
    """Replace the files below `root`, keeping their owners and modes. A signal takes effect afterwards.

    Raises:
        FixError: A file has changed since it was read, is reached through a link, or can't be written.
    """
    if not changes:
        return
    entries = [_Entry(str(change.path), _digest(change.new), is_new=change.old is None) for change in changes]
    try:
        with _exclusively(root), _signals_deferred():
            for change in changes:
                _check_unchanged(root, change)
            _create(root / JOURNAL_NAME, msgspec.json.encode(entries))
            is_complete = False
            try:
                _replace_files(root, changes)
                is_complete = True
            finally:
                _finish(root, entries, roll_back=not is_complete)
    except OSError as error:
        raise FixError(f"{error.filename or root}: {error.strerror}; no file was changed") from error


def find_killed_write(root: Path, *, clean_up: bool) -> KilledWrite | None:
    """Return what a killed write left below `root`, or None. `clean_up` rolls it back unless it was complete.

    Raises:
        FixError: The journal names a file outside the repository.
        OSError: A file can't be read or restored.
    """
    if not os.path.lexists(root / JOURNAL_NAME):
        return None
    with _exclusively(root), _signals_deferred():
        try:
            entries = bounded_json.decode(read_if_present(root / JOURNAL_NAME) or b"", list[_Entry])
        except msgspec.DecodeError:  # it was killed while it wrote the journal
            entries = []
        if not all(_is_own_file(root, root / entry.path) for entry in entries):
            raise FixError(f"{root / JOURNAL_NAME} names a link or a file outside the repository; delete it")
        changed = [entry.path for entry in entries if _has_new_content(root, entry)]
        unchanged = [entry.path for entry in entries if entry.path not in changed]
        if clean_up:
            _finish(root, entries, roll_back=bool(unchanged))
    return KilledWrite(changed, unchanged)


def _replace_files(root: Path, changes: Sequence[FileChange]) -> None:
    for change in changes:
        file = root / change.path
        _stage(_beside(file, "new"), change.new, file)
        if change.old is not None:
            _stage(_beside(file, "old"), change.old, file)
    for change in changes:
        _check_unchanged(root, change)
        _beside(root / change.path, "new").replace(root / change.path)


def _finish(root: Path, entries: Sequence[_Entry], *, roll_back: bool) -> None:
    """Remove the temporary files and the journal. With `roll_back`, first undo the changes.

    Backups are restored by renaming, which needs no free space. A file that a user has edited since is left as it is.
    """
    for entry in entries:
        file = root / entry.path
        if roll_back and _has_new_content(root, entry):
            if entry.is_new:
                file.unlink()
            elif _beside(file, "old").exists():
                _beside(file, "old").replace(file)
        for role in ("new", "old"):
            _beside(file, role).unlink(missing_ok=True)
    (root / JOURNAL_NAME).unlink(missing_ok=True)


def _beside(file: Path, role: str) -> Path:
    return file.with_name(f".evenkeel-{_digest(os.fsencode(file.name))[:16]}.{role}")


def _digest(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()


def _has_new_content(root: Path, entry: _Entry) -> bool:
    content = read_if_present(root / entry.path)
    return content is not None and _digest(content) == entry.digest


def _is_own_file(root: Path, file: Path) -> bool:
    return work_tree.contains(root, file) and file.resolve() == file != root


def _check_unchanged(root: Path, change: FileChange) -> None:
    if not _is_own_file(root, root / change.path):
        raise FixError(f"{change.path} is a link or outside the repository; no file was changed")
    if read_if_present(root / change.path) != change.old:
        raise FixError(f"{change.path} has changed meanwhile; no file was changed, run the command again")


def _stage(staged: Path, content: bytes, file: Path) -> None:
    """Write `content` to the temporary file `staged`, with the owner and mode of `file`, which it is to replace.

    If `file` does not exist yet and the command runs as root, the owner of its directory is used.
    """
    if not file.exists():
        _create(staged, content)
        if os.geteuid() == 0:
            _copy_owner(file.parent, staged)
        return
    _create(staged, content, mode=0o600)
    _copy_owner(file, staged)
    staged.chmod(stat.S_IMODE(file.stat().st_mode))


def _copy_owner(source: Path, target: Path) -> None:
    wanted, actual = source.stat(), target.stat()
    if (wanted.st_uid, wanted.st_gid) != (actual.st_uid, actual.st_gid):
        try:
            os.chown(target, wanted.st_uid, wanted.st_gid)
        except PermissionError as error:
            advice = "run the command as its owner, or apply the diff with `git apply`"
            raise FixError(f"the owner of {source} can't be kept, so no file was changed; {advice}") from error


def _create(file: Path, content: bytes, mode: int = 0o666) -> None:
    with os.fdopen(work_tree.open_file(file, os.O_WRONLY | os.O_CREAT | os.O_EXCL, mode), "wb") as output:
        output.write(content)
        output.flush()
        os.fsync(output.fileno())


@contextmanager
def _exclusively(root: Path) -> Iterator[None]:
    """Lock the repository for the block, so that the journal of a running write is not taken for a killed one's."""
    descriptor = work_tree.open_file(root, os.O_RDONLY)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        yield
    finally:
        os.close(descriptor)


@contextmanager
def _signals_deferred() -> Iterator[None]:
    """Deliver the signals that end a process only after the block. A signal mask would not cover other threads."""
    received: list[int] = []
    try:
        with ExitStack() as handlers:
            for number in _TERMINATING_SIGNALS if threading.current_thread() is threading.main_thread() else ():
                previous = signal.signal(number, lambda number, _: received.append(number))
                handlers.callback(signal.signal, number, previous)
            yield
    finally:
        for pending in received:
            signal.raise_signal(pending)
