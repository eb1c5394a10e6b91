"""Locates the content folders that users read and extend: suites, experiments, loadtests, fixtures and reports."""

from __future__ import annotations

from pathlib import Path

_PACKAGE = Path(__file__).parents[2]
_WHEEL_FILES = _PACKAGE / "files"  # a wheel carries the folders inside the package; a checkout has them beside it
ROOT = _WHEEL_FILES if _WHEEL_FILES.is_dir() else _PACKAGE.parent
"""The directory that contains the content folders."""


def folder(name: str) -> Path:
    """Return the path of the content folder with this name."""
    return ROOT / name
