"""Finds out who makes a run, and from which commit of the manifests."""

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

ACTORS = ("GITHUB_ACTOR", "GITLAB_USER_LOGIN")
"""Who started a CI job: the user that runs it is the same for all."""
MANIFESTS = (".yaml", ".yml", ".json")
GIT_S = 10


def of(config: pytest.Config) -> Origin:
    """What can be found out; nothing here ends a run."""
    paths = config.getoption("evenkeel_manifests", default=None) or []
    folders = [found if found.is_dir() else found.parent for path in paths if (found := Path(path)).exists()]
    commit, changed = committed(folders[0]) if folders else ("", False)
    return Origin(
        operator=operator(),
        approved_by=config.getoption("evenkeel_approved_by", default=None) or "",
        command=command(sys.argv),
        commit=commit,
        changed=changed,
    )


def operator() -> str:
    """Return who started this process, as user@machine."""
    return f"{_user()}@{platform.node()}"


def _user() -> str:
    try:
        return next((os.environ[name] for name in ACTORS if os.environ.get(name)), "") or getpass.getuser()
    except (KeyError, OSError):  # a container whose user has no name
        return str(os.getuid()) if hasattr(os, "getuid") else "?"


def command(arguments: Sequence[str]) -> str:
    """A command line to read and to repeat. Values that are called a password, a token or the like are hidden, and of
    addresses all that may be a credential."""
    program = Path(arguments[0])
    said = [program.parent.name if program.name == "__main__.py" else program.name]
    for before, each in pairwise(arguments):
        name = before if before.startswith("-") and "=" not in before else ""
        if name.endswith("app-header") or each.partition("=")[0].endswith("app-header"):
            each = re.sub(r":.*", f":{redact.HIDDEN}", each, flags=re.DOTALL)
        said.append(redact.message(f"{name}={each}").partition("=")[2])
    return shlex.join(said)


def committed(folder: Path) -> tuple[str, bool]:
    """The commit of a folder's work tree, and whether its manifests differ from it. Git is only asked for what it has
    stored: a comparison of its own would run programs that the work tree's configuration names."""
    commit = _git(folder, "rev-parse", "HEAD").strip()
    if not commit:
        return "", False
    stored = {}
    for line in _git(folder, "ls-tree", "-r", "-z", "HEAD").split("\0"):
        about, _, name = line.partition("\t")
        if name.endswith(MANIFESTS):
            stored[name] = about.rpartition(" ")[2]
    top = folder.absolute()
    files = [file for file in top.rglob("*") if file.suffix in MANIFESTS and file.is_file()]
    found = _git(folder, "hash-object", "--no-filters", "--stdin-paths", told="\n".join(map(str, files))).split()
    names = [file.relative_to(top).as_posix() for file in files]
    return commit, dict(zip_longest(names, found)) != stored  # also when one could not be read


def _git(folder: Path, *arguments: str, told: str = "") -> str:
    try:
        done = subprocess.run(
            ["git", "-C", folder, *arguments],
            input=told,
            capture_output=True,
            text=True,
            errors="replace",
            timeout=GIT_S,
        )
    except (OSError, subprocess.TimeoutExpired):
        return ""
    return done.stdout if done.returncode == 0 else ""
