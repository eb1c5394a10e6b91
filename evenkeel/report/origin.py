"""Determines who started a run, and from which commit of the manifests."""

from __future__ import annotations

import getpass
import hashlib
import os
import platform
import shlex
import sys
from collections.abc import Sequence
from pathlib import Path

from evenkeel.base.confidentiality import command_line
from evenkeel.base.inputs import bounded_file, git_history
from evenkeel.base.inputs.limits import MAX_MANIFESTS_MIB, MIB
from evenkeel.base.result.model import Origin

CI_USER_VARIABLES = ("GITHUB_ACTOR", "GITLAB_USER_LOGIN")
"""Environment variables that name who started a CI job. The job's system user is the same for everyone."""
MANIFEST_SUFFIXES = (".yaml", ".yml", ".json")
SHA256_LENGTH = 64


def collect(manifests: Sequence[str] = (), approved_by: str = "") -> Origin:
    """Return the provenance of a run on the paths `manifests`. Whatever cannot be determined is left empty."""
    folders = [
        manifest if manifest.is_dir() else manifest.parent for path in manifests if (manifest := Path(path)).exists()
    ]
    commit, changed = git_state(folders[0]) if folders else ("", False)
    return Origin(
        operator=f"{_user()}@{platform.node()}",
        approved_by=approved_by,
        command=redacted_command(sys.argv),
        commit=commit,
        changed=changed,
    )


def _user() -> str:
    try:
        return next((os.environ[name] for name in CI_USER_VARIABLES if os.environ.get(name)), "") or getpass.getuser()
    except KeyError, OSError:  # a container whose user has no name
        return str(os.getuid()) if hasattr(os, "getuid") else "?"


def redacted_command(arguments: Sequence[str]) -> str:
    """Return the command line without its private values."""
    program = Path(arguments[0])
    name = program.parent.name if program.name == "__main__.py" else program.name
    return shlex.join([name, *command_line.public(arguments[1:])])


def git_state(folder: Path) -> tuple[str, bool]:
    """Return the commit of the checkout that contains `folder`, and whether the manifests in it differ from that."""
    checkout = git_history.find_checkout(folder)
    if checkout is None:
        return "", False
    try:
        with git_history.open_history(checkout) as history:
            commit = history.commit("HEAD")
            entries = history.entries(commit)
    except OSError:
        return "", False
    top = folder.resolve()
    committed = {checkout / entry.path: entry.object_id for entry in entries if entry.path.endswith(MANIFEST_SUFFIXES)}
    files = (Path(parent, name) for parent, _, names in os.walk(top) for name in names)
    algorithm = "sha256" if len(commit) == SHA256_LENGTH else "sha1"
    current = {file: _object_id(file, algorithm) for file in files if file.name.endswith(MANIFEST_SUFFIXES)}
    return commit, current != {file: object_id for file, object_id in committed.items() if file.is_relative_to(top)}


def _object_id(file: Path, algorithm: str) -> str:
    """Return the id that Git would give a file or a link, or an empty string if it can't be read.

    Source: Git documentation, "Git Internals: Git Objects".
    """
    try:
        max_bytes = MAX_MANIFESTS_MIB.value * MIB
        content = bytes(file.readlink()) if file.is_symlink() else bounded_file.read_regular_file(file, max_bytes)
    except OSError:
        return ""
    if content is None:
        return ""
    return hashlib.new(algorithm, b"blob %d\0%b" % (len(content), content), usedforsecurity=False).hexdigest()
