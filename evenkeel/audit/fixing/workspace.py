"""The temporary copy of a repository, on which fixes are tried."""

from __future__ import annotations

import os
import shutil
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path

from evenkeel.base.inputs import bounded_file, work_tree
from evenkeel.base.inputs.limits import MIB
from evenkeel.sources import origins
from evenkeel.sources.repository import Repository
from evenkeel.sources.tool_directories import is_tool_directory

_LARGE_INPUTS = (".yaml", ".yml", ".json", ".tgz")
_MAX_OTHER_BYTES = 8 * MIB  # far more than a ConfigMap or a release can hold


@dataclass(frozen=True)
class FileChange:
    """The content of a file before and after the fixes. `path` is relative to the root. A new file has no `old`."""

    path: Path
    old: bytes | None
    new: bytes


@dataclass
class Workspace:
    """A copy at `root` of the repository at `original`. `edits` has the content of each file that differs."""

    original: Path
    root: Path
    edits: Mapping[Path, bytes] = field(default_factory=dict)
    _unedited: dict[Path, bytes | None] = field(default_factory=dict)

    def copy_of(self, path: Path) -> Path:
        """Return the path in the copy for one in the repository. Any other path stays as it is."""
        path = path.resolve() if path.is_dir() else path.parent.resolve() / path.name
        return self.root / path.relative_to(self.original) if path.is_relative_to(self.original) else path

    def check_out(self, edits: Mapping[Path, bytes]) -> None:
        """Make the copy differ from the repository by exactly these files."""
        for file in {*self.edits, *edits}:
            if file not in self._unedited:
                self._unedited[file] = read_if_present(file)
            content = edits.get(file, self._unedited[file])
            if content is None:
                file.unlink()
            else:
                work_tree.resolve(file).write_bytes(content)
        self.edits = dict(edits)

    def changes(self) -> list[FileChange]:
        """Return the files that differ from the repository as it was copied, ordered by path."""
        return [
            FileChange(file.relative_to(self.root), self._unedited[file], content)
            for file, content in sorted(self.edits.items())
            if content != self._unedited[file]
        ]


def read_if_present(file: Path) -> bytes | None:
    """Return the content of a file that may be edited, or None if it does not exist.

    Raises:
        OSError: The file can't be read.
    """
    with suppress(FileNotFoundError), bounded_file.open_regular_file(file) as content:
        return content.read()
    return None


@contextmanager
def copy_repository(root: Path, copied: Sequence[Path], audited: Sequence[Path]) -> Iterator[Workspace]:
    """Yield a temporary workspace with the `copied` files or directories below `root`, and remove it afterwards.

    Raises:
        OSError: Something in the `audited` paths can't be read. Elsewhere, that is left out.
    """
    with tempfile.TemporaryDirectory(prefix="evenkeel-fix-") as temporary:
        # The copy gets the same directory name and Git remotes, because those show which Flux and Argo CD resources
        # refer to this repository.
        workspace = Workspace(root, Path(temporary).resolve() / (root.name or "root"))
        (workspace.root / ".git").mkdir(parents=True)
        projects = map(origins.project_path, origins.remote_urls(Repository(root)))
        remotes = "".join(f'[remote "copy"]\nurl = git:{project}\n' for project in projects)
        (workspace.root / ".git" / "config").write_text(remotes)
        for path in copied:
            _copy(workspace, path, audited)
        yield workspace


def _copy(workspace: Workspace, path: Path, audited: Sequence[Path]) -> None:
    """Copy a file, a symbolic link or a whole directory of the repository into the workspace.

    A link into the repository is redirected into the copy. Large files are left out unless they may be manifests or
    charts. So are the directories of tools, such as `.git`, unless they contain an `audited` path. An entry that can't
    be read is an error only if the audit needs it.
    """
    target = workspace.root / path.relative_to(workspace.original)
    if path == workspace.root.parent or (os.path.lexists(target) and path != workspace.original):
        return  # this is the temporary directory itself, or was already copied
    target.parent.mkdir(parents=True, exist_ok=True)
    if path.is_symlink():
        destination = Path(os.path.realpath(path))
        is_inside = destination.is_relative_to(workspace.original)
        target.symlink_to(workspace.root / destination.relative_to(workspace.original) if is_inside else destination)
    elif path.is_dir():
        target.mkdir(exist_ok=True)
        for entry in path.iterdir():
            contains_audited = any(audited_path.is_relative_to(entry) for audited_path in audited)
            is_needed = contains_audited or any(entry.is_relative_to(audited_path) for audited_path in audited)
            if not is_tool_directory(entry) or contains_audited:
                with suppress(FileNotFoundError if is_needed else OSError):  # an editor's temporary file may vanish
                    _copy(workspace, entry, audited)
    elif path.is_file() and (path.suffix in _LARGE_INPUTS or path.stat().st_size <= _MAX_OTHER_BYTES):
        shutil.copyfile(path, target)
