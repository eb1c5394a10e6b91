"""Reads the files of a run for the tests that search them for secrets."""

from __future__ import annotations

import gzip
from pathlib import Path


def content_of(path: Path) -> bytes:
    """Return the content of a file, decompressed if necessary."""
    return gzip.decompress(path.read_bytes()) if path.suffix == ".gz" else path.read_bytes()
