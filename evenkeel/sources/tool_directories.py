"""Recognizes the directories that a package manager or another tool has filled, by the files that the tool writes.

The directory's name is not used as evidence, because a file such as `node_modules/web.yaml` or `.deploy/web.yaml` could
then hide a workload from the audit.
"""

from __future__ import annotations

import os
from pathlib import Path

_MARKERS = ("pyvenv.cfg", "conda-meta/history", "CACHEDIR.TAG")
_MARKERS_BY_NAME = {
    "node_modules": ("../package.json", ".package-lock.json"),
    "site-packages": ("*.dist-info",),
    "vendor": ("modules.txt",),
    "cue.mod": ("module.cue",),
    ".terraform": ("providers", "modules/modules.json"),
    ".terragrunt-cache": ("../terragrunt.hcl",),
}


def is_tool_directory(directory: Path) -> bool:
    """Return whether `directory` holds Git's data, installed dependencies or a cache, and not the project's files."""
    if directory.name == ".git" or any(os.path.lexists(directory / marker) for marker in _MARKERS):
        return True
    return any(next(directory.glob(marker), None) for marker in _MARKERS_BY_NAME.get(directory.name, ()))
