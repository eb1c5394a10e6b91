"""Determines who started a run, and from which commit of the manifests."""

from __future__ import annotations

import getpass
import os
import platform
import re
import shlex
import subprocess
import sys
from collections.abc import Sequence
from itertools import pairwise, zip_longest
from pathlib import Path

import pytest

from evenkeel.confidentiality import redact
from evenkeel.result.model import Origin

CI_USER_VARIABLES = ("GITHUB_ACTOR", "GITLAB_USER_LOGIN")
"""Environment variables that name who started a CI job. The job's system user is the same for everyone."""
MANIFEST_SUFFIXES = (".yaml", ".yml", ".json")
GIT_TIMEOUT_S = 10


def collect(config: pytest.Config) -> Origin:
    """Return the provenance of the run. Whatever cannot be determined is left empty."""
    paths = config.getoption("evenkeel_manifests", default=None) or []
    folders = [
        manifest if manifest.is_dir() else manifest.parent for path in paths if (manifest := Path(path)).exists()
    ]
    commit, changed = git_state(folders[0]) if folders else ("", False)
    return Origin(
        operator=operator(),
        approved_by=config.getoption("evenkeel_approved_by", default=None) or "",
        command=redacted_command(sys.argv),
        commit=commit,
        changed=changed,
    )


def operator() -> str:
    """Return who started this process, as user@machine."""
    return f"{_user()}@{platform.node()}"


def _user() -> str:
    try:
        return next((os.environ[name] for name in CI_USER_VARIABLES if os.environ.get(name)), "") or getpass.getuser()
    except (KeyError, OSError):  # a container whose user has no name
        return str(os.getuid()) if hasattr(os, "getuid") else "?"


def redacted_command(arguments: Sequence[str]) -> str:
    """Return the command line with passwords, tokens, header values and credentials in URLs hidden."""
    program = Path(arguments[0])
    words = [program.parent.name if program.name == "__main__.py" else program.name]
    for previous, argument in pairwise(arguments):
        name = previous if previous.startswith("-") and "=" not in previous else ""
        if name.endswith("app-header") or argument.partition("=")[0].endswith("app-header"):
            argument = re.sub(r":.*", f":{redact.HIDDEN}", argument, flags=re.DOTALL)
        words.append(redact.message(f"{name}={argument}").partition("=")[2])
    return shlex.join(words)


def git_state(folder: Path) -> tuple[str, bool]:
    """Return the commit of the work tree that contains `folder`, and whether its manifests differ from it.

    The comparison uses object hashes, because Git's own would run programs named in the work tree's configuration.
    """
    commit = _git(folder, "rev-parse", "HEAD").strip()
    if not commit:
        return "", False
    committed_hashes = {}
    for line in _git(folder, "ls-tree", "-r", "-z", "HEAD").split("\0"):
        metadata, _, name = line.partition("\t")
        if name.endswith(MANIFEST_SUFFIXES):
            committed_hashes[name] = metadata.rpartition(" ")[2]
    top = folder.absolute()
    files = [file for file in top.rglob("*") if file.suffix in MANIFEST_SUFFIXES and file.is_file()]
    hashes = _git(folder, "hash-object", "--no-filters", "--stdin-paths", stdin="\n".join(map(str, files))).split()
    names = [file.relative_to(top).as_posix() for file in files]
    return commit, dict(zip_longest(names, hashes)) != committed_hashes  # also when one could not be read


def _git(folder: Path, *arguments: str, stdin: str = "") -> str:
    try:
        process = subprocess.run(
            ["git", "-C", folder, *arguments],
            input=stdin,
            capture_output=True,
            text=True,
            errors="replace",
            timeout=GIT_TIMEOUT_S,
        )
    except (OSError, subprocess.TimeoutExpired):
        return ""
    return process.stdout if process.returncode == 0 else ""
