"""Programs of conda-forge: exactly one build of each, for Linux on x86-64."""

from __future__ import annotations

import shutil
import tempfile
from pathlib import Path

import msgspec

from evenkeel.lab.artifacts.artifacts import ArtifactError, Progress, architecture, told
from evenkeel.lab.artifacts.cache import cache_root, filled, key

_FETCHERS = ("micromamba", "mamba", "conda")  # they know the same options
_FETCH_S = 600.0


class Package(msgspec.Struct, frozen=True, kw_only=True):
    """One build, of which the checksum is known."""

    name: str
    version: str
    sha256: str

    @property
    def home(self) -> Path:
        """Where its files are in the cache once they were fetched."""
        return cache_root() / self.name / key([self.sha256])

    def unpacked(self, progress: Progress) -> Path:
        """The same, fetched at the first need. Raises `SupplyError`."""
        return filled(self.home, self.home.parent, progress, lambda building: self.fetch(building, progress))

    def fetch(self, target: Path, progress: Progress) -> None:
        """Install it there. Raises `SupplyError`."""
        if architecture() != "amd64":
            raise ArtifactError(f"{self.name} is taken from conda-forge, and only for x86-64")
        if not (program := fetcher()):
            raise ArtifactError(
                f"{self.name} comes from conda-forge, and {', '.join(_FETCHERS)} are not on PATH: install one of them"
            )
        progress(f"fetching {self.name} {self.version} from conda-forge")
        build = f"{self.name}[version={self.version},sha256={self.sha256}]"
        with tempfile.TemporaryDirectory(dir=target.parent) as downloads:
            places = [f"--root-prefix={downloads}"] if program.endswith("micromamba") else []
            argv = [
                program,
                "create",
                "--yes",
                "--no-deps",
                "--channel=conda-forge",
                f"--prefix={target}",
                *places,
                build,
            ]
            told(f"{program} could not install {self.name}", argv, timeout_s=_FETCH_S)


def fetcher() -> str:
    """The first program on PATH that installs such packages; empty: there is none."""
    return next((found for name in _FETCHERS if (found := shutil.which(name))), "")
