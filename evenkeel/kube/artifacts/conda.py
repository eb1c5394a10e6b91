"""Fetches pinned builds of conda-forge packages for Linux on x86-64."""

from __future__ import annotations

import shutil
import tempfile
from pathlib import Path

import msgspec

from evenkeel.kube.artifacts.cache import cache_root, ensure_entry_with_lock, key
from evenkeel.kube.artifacts.tools import ArtifactError, Progress, architecture, run_tool

_CLIENTS = ("micromamba", "mamba", "conda")  # all accept the same options
_FETCH_TIMEOUT_S = 600.0


class Package(msgspec.Struct, frozen=True, kw_only=True):
    """One build of a conda-forge package, pinned by its checksum."""

    name: str
    version: str
    sha256: str

    @property
    def home(self) -> Path:
        """The package's directory in the cache, which exists once it has been fetched."""
        return cache_root() / self.name / key([self.sha256])

    def unpacked(self, progress: Progress) -> Path:
        """Return the package's directory in the cache, after fetching it if necessary.

        Raises:
            ArtifactError: The package cannot be fetched.
        """
        return ensure_entry_with_lock(
            self.home, self.home.parent, progress, lambda staging: self.fetch(staging, progress)
        )

    def fetch(self, target: Path, progress: Progress) -> None:
        """Install the package, without its dependencies, into `target`.

        Raises:
            ArtifactError: This machine is not x86-64, has no conda client, or the installation fails.
        """
        if architecture() != "amd64":
            raise ArtifactError(
                f"can't install {self.name} from conda-forge: this is supported only on x86-64 machines"
            )
        if not (program := find_client()):
            raise ArtifactError(
                f"can't install {self.name} from conda-forge: "
                f"none of {', '.join(_CLIENTS)} is on PATH; install one of them"
            )
        progress(f"fetching {self.name} {self.version} from conda-forge")
        build = f"{self.name}[version={self.version},sha256={self.sha256}]"
        with tempfile.TemporaryDirectory(dir=target.parent) as downloads:
            prefix_options = [f"--root-prefix={downloads}"] if program.endswith("micromamba") else []
            argv = [
                program,
                "create",
                "--yes",
                "--no-deps",
                "--channel=conda-forge",
                f"--prefix={target}",
                *prefix_options,
                build,
            ]
            run_tool(f"{program} could not install {self.name}", argv, timeout_s=_FETCH_TIMEOUT_S)


def find_client() -> str:
    """Return the path of the first conda client on PATH, or an empty string if there is none."""
    return next((path for name in _CLIENTS if (path := shutil.which(name))), "")
