"""Where the folders are that people read and extend: suites, experiments, loadtests, fixtures, reports."""

from __future__ import annotations

from pathlib import Path

_PACKAGE = Path(__file__).parents[1]
_PACKED = _PACKAGE / "files"  # a wheel carries the folders inside the package; a checkout has them beside it
ROOT = _PACKED if _PACKED.is_dir() else _PACKAGE.parent
"""The directory that holds them all."""


def folder(name: str) -> Path:
    """One of them by its name."""
    return ROOT / name
