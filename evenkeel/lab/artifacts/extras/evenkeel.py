"""The Evenkeel image for running deploy/helm in the lab. It mirrors deploy/image/Containerfile without a registry."""

from __future__ import annotations

import hashlib
import shutil
from collections.abc import Sequence
from contextlib import suppress
from importlib import metadata
from pathlib import Path

import msgspec

from evenkeel.base.installation import content
from evenkeel.base.installation.version import DISTRIBUTION, own_version
from evenkeel.chaos.clients.prober import inside
from evenkeel.chaos.clients.prober.inside import build
from evenkeel.lab.artifacts.extras import python

REFERENCE = f"docker.io/library/evenkeel:{own_version() or 'checkout'}"
PACKAGE = Path(content.__file__).parents[2]
FOLDERS = ("suites", "experiments", "loadtests", "fixtures", "reports/templates")  # those of setup.py
_NOT_COPIED = shutil.ignore_patterns("__pycache__")


def _source_digest() -> Sequence[bytes]:
    digest = hashlib.sha256()
    for folder in (PACKAGE, *map(content.folder, FOLDERS)):
        for file in sorted(file for file in folder.rglob("*") if file.is_file() and "__pycache__" not in file.parts):
            digest.update(f"{file} {file.stat().st_size}\n".encode() + file.read_bytes())
    return [digest.digest()]


def install_into(packages: Path) -> None:
    """Copy Evenkeel into a site-packages directory as its wheel would, with the content folders inside the package."""
    shutil.copytree(PACKAGE, packages / "evenkeel", ignore=_NOT_COPIED, dirs_exist_ok=True)
    for name in FOLDERS:
        destination = packages / "evenkeel" / "files" / name
        shutil.copytree(content.folder(name), destination, ignore=_NOT_COPIED, dirs_exist_ok=True)
    architecture = build.host_architecture()  # the lab's nodes have no other
    prober_directory = packages / "evenkeel" / build.SOURCE.parent.relative_to(PACKAGE)
    shutil.copy(inside.binary(architecture), build.binary_path(architecture, prober_directory))
    with suppress(metadata.PackageNotFoundError):
        distribution = metadata.distribution(DISTRIBUTION)
        folder = packages / f"{DISTRIBUTION.replace('-', '_')}-{distribution.version}.dist-info"
        folder.mkdir(exist_ok=True)
        # The metadata is named PKG-INFO if it comes from the egg-info directory that `pip install .` leaves behind.
        (folder / "METADATA").write_text(distribution.read_text("METADATA") or distribution.read_text("PKG-INFO") or "")
        # The entry points register the lab's provider and commands.
        (folder / "entry_points.txt").write_text(distribution.read_text("entry_points.txt") or "")


_PROGRAM = ("evenkeel", "from evenkeel.cli.main import main\n\nmain()\n")
IMAGE = python.image(REFERENCE, DISTRIBUTION, _PROGRAM, workdir="/work", install_own=install_into).modified(
    _source_digest, lambda recipe, artifacts, progress: msgspec.structs.replace(recipe, user="65532:65532")
)
