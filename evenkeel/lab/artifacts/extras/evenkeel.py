"""Evenkeel as deploy/image/Containerfile makes it, but without a registry: what deploy/helm runs in the lab."""

from __future__ import annotations

import hashlib
import shutil
from collections.abc import Sequence
from contextlib import suppress
from importlib import metadata
from pathlib import Path

import msgspec

from evenkeel.installation import content
from evenkeel.installation.version import DISTRIBUTION, own_version
from evenkeel.lab.artifacts.extras import python

REFERENCE = f"docker.io/library/evenkeel:{own_version() or 'checkout'}"
PACKAGE = Path(content.__file__).parents[1]
FOLDERS = ("suites", "experiments", "loadtests", "fixtures", "reports/templates")  # those of setup.py
_NOT_COPIED = shutil.ignore_patterns("__pycache__", "files")


def _sources() -> Sequence[bytes]:
    digest = hashlib.sha256()
    for folder in (PACKAGE, *map(content.folder, FOLDERS)):
        for file in sorted(file for file in folder.rglob("*") if file.is_file() and "__pycache__" not in file.parts):
            digest.update(f"{file} {file.stat().st_size}\n".encode() + file.read_bytes())
    return [digest.digest()]


def installed(packages: Path) -> None:
    """Puts Evenkeel into a directory of packages as its wheel does: the folders that people read lie inside it."""
    shutil.copytree(PACKAGE, packages / "evenkeel", ignore=_NOT_COPIED, dirs_exist_ok=True)
    for name in FOLDERS:
        inside = packages / "evenkeel" / "files" / name
        shutil.copytree(content.folder(name), inside, ignore=_NOT_COPIED, dirs_exist_ok=True)
    with suppress(metadata.PackageNotFoundError):
        about = metadata.distribution(DISTRIBUTION)
        folder = packages / f"{DISTRIBUTION.replace('-', '_')}-{about.version}.dist-info"
        folder.mkdir(exist_ok=True)
        (folder / "METADATA").write_text(about.read_text("METADATA") or "")


_PROGRAM = ("evenkeel", "from evenkeel.cli.main import main\n\nmain()\n")
IMAGE = python.image(REFERENCE, DISTRIBUTION, _PROGRAM, workdir="/work", own=installed).changed(
    _sources, lambda recipe, supply, progress: msgspec.structs.replace(recipe, user="65532:65532")
)
