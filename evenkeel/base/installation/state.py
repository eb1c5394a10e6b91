"""Locates the folder in which Evenkeel keeps this user's files that belong to no report."""

from __future__ import annotations

import os
from pathlib import Path


def state_directory() -> Path:
    """Return the absolute path of the state directory, which may not exist yet."""
    if configured := os.environ.get("EVENKEEL_STATE"):
        return Path(configured).absolute()
    base = os.environ.get("XDG_STATE_HOME") or Path.home() / ".local" / "state"
    return (Path(base) / "evenkeel").absolute()
