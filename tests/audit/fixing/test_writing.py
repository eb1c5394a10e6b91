"""Changes are written completely or not at all, and Git accepts their diff."""

from __future__ import annotations

import hashlib
import json
import os
import pickle
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from evenkeel.audit.fixing.diff import unified_diff
from evenkeel.audit.fixing.model import FixError
from evenkeel.audit.fixing.workspace import FileChange
from evenkeel.audit.fixing.writing import JOURNAL_NAME, find_killed_write, write_changes
from tests.sources.files import write

CHANGES = [
    FileChange(Path("a.yaml"), b"a: 1\r\nb: 1", b"a: 2\r\nb: 1\r\nc: 1"),
    FileChange(Path("new.yaml"), None, b"a: 1\n"),
    FileChange(Path("my dir/é.yaml"), b"a: 1\n", b"a: 2\n"),
]
OLD = {str(change.path): change.old for change in CHANGES if change.old}
NEW = {str(change.path): change.new for change in CHANGES}


def contents(root: Path) -> dict[str, bytes]:
    return {str(file.relative_to(root)): file.read_bytes() for file in root.rglob("*") if file.is_file()}


def test_git_applies_the_diff(tmp_path: Path) -> None:
    write(tmp_path, OLD)
    subprocess.run(["git", "apply"], input=unified_diff(CHANGES), cwd=tmp_path, check=True)
    assert contents(tmp_path) == NEW


def test_modes_are_kept(tmp_path: Path) -> None:
    write(tmp_path, OLD)
    (tmp_path / "a.yaml").chmod(0o640)
    write_changes(tmp_path, CHANGES)
    assert contents(tmp_path) == NEW
    assert (tmp_path / "a.yaml").stat().st_mode & 0o777 == 0o640


@pytest.mark.parametrize("name", ["my dir/é.yaml", "new.yaml"])
def test_nothing_is_written_if_a_file_has_changed(tmp_path: Path, name: str) -> None:
    write(tmp_path, OLD | {name: b"mine\n"})
    with pytest.raises(FixError, match="changed meanwhile"):
        write_changes(tmp_path, CHANGES)
    assert contents(tmp_path) == OLD | {name: b"mine\n"}


def test_nothing_is_written_through_a_link(tmp_path: Path) -> None:
    write(tmp_path, {"root/a.yaml": OLD["a.yaml"], "elsewhere/é.yaml": b"a: 1\n"})
    (tmp_path / "root/my dir").symlink_to(tmp_path / "elsewhere")
    before = contents(tmp_path)
    with pytest.raises(FixError, match="link"):
        write_changes(tmp_path / "root", CHANGES)
    assert contents(tmp_path) == before


def test_a_failure_halfway_is_rolled_back(tmp_path: Path) -> None:
    write(tmp_path, OLD)
    with pytest.raises(FixError):
        write_changes(tmp_path, [*CHANGES, CHANGES[0]])  # by then, that file has changed
    assert contents(tmp_path) == OLD


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can write the files of another owner")
def test_owners_are_kept_and_a_new_file_belongs_with_its_directory(tmp_path: Path) -> None:
    write(tmp_path, OLD)
    os.chown(tmp_path / "a.yaml", 1234, 1235)
    os.chown(tmp_path, 1236, 1237)
    write_changes(tmp_path, CHANGES)
    owners = [(status.st_uid, status.st_gid) for status in map(os.stat, (tmp_path / "a.yaml", tmp_path / "new.yaml"))]
    assert owners == [(1234, 1235), (1236, 1237)]


SIGNALLED_WRITE = """
import itertools, os, pathlib, pickle, signal, sys
from evenkeel.audit.fixing.writing import write_changes

root, changes, number, step = pickle.load(sys.stdin.buffer)
steps = itertools.count()
if number != signal.SIGKILL:
    signal.signal(number, signal.SIG_DFL)  # a background job ignores some

def signal_at_step(event, arguments):
    if event in ("open", "os.rename", "os.remove") and ".evenkeel-" in str(arguments[0]) and next(steps) == step:
        os.kill(os.getpid(), number)

sys.addaudithook(signal_at_step)
write_changes(root, changes)
"""
FIRST_STAGED_FILE, SECOND_RENAME, LAST_REMOVAL = 1, 7, 15


def write_until_signal(root: Path, number: int, step: int) -> None:
    """Write the changes in a process that gets a signal before one of its operations on files, counted from 0."""
    write(root, OLD)
    command = [sys.executable, "-c", SIGNALLED_WRITE]
    process = subprocess.run(
        command, input=pickle.dumps((root, CHANGES, number, step)), capture_output=True, check=False
    )
    assert process.returncode == -number, process.stderr


@pytest.mark.integration
@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGHUP, signal.SIGINT])
def test_a_signal_between_two_renames_ends_the_process_after_the_last(tmp_path: Path, number: int) -> None:
    write_until_signal(tmp_path, number, SECOND_RENAME)
    assert contents(tmp_path) == NEW


@pytest.mark.integration
@pytest.mark.parametrize("step", range(FIRST_STAGED_FILE, LAST_REMOVAL + 1, 2))
def test_after_sigkill_the_next_run_leaves_all_files_changed_or_none(tmp_path: Path, step: int) -> None:
    write_until_signal(tmp_path, signal.SIGKILL, step)
    left = contents(tmp_path)
    assert find_killed_write(tmp_path, clean_up=False)
    assert contents(tmp_path) == left
    killed = find_killed_write(tmp_path, clean_up=True)
    assert killed
    assert contents(tmp_path) == (OLD if killed.unchanged else NEW)


@pytest.mark.integration
def test_the_rollback_of_a_killed_write_keeps_what_was_edited_since(tmp_path: Path) -> None:
    write_until_signal(tmp_path, signal.SIGKILL, SECOND_RENAME)
    assert (tmp_path / "a.yaml").read_bytes() == NEW["a.yaml"]
    (tmp_path / "a.yaml").write_bytes(b"mine")
    find_killed_write(tmp_path, clean_up=True)
    assert contents(tmp_path) == OLD | {"a.yaml": b"mine"}


@pytest.mark.parametrize("path", ["../outside", ".git/config"])
def test_a_planted_journal_cannot_reach_outside_the_repository(tmp_path: Path, path: str) -> None:
    entries = [{"path": name, "digest": hashlib.sha256(b"").hexdigest(), "is_new": True} for name in (path, "absent")]
    write(tmp_path, {"outside": "", "root/.git/config": "", f"root/{JOURNAL_NAME}": json.dumps(entries)})
    with pytest.raises(FixError, match="outside the repository"):
        find_killed_write(tmp_path / "root", clean_up=True)
    assert (tmp_path / "root" / path).exists()
