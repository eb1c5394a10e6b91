"""Programs that tests run and that a machine may lack: Debian's or conda-forge's, unpacked into the cache."""

from __future__ import annotations

import os
import shutil
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from unittest import mock

import pytest

from evenkeel.lab.artifacts import ArtifactError, conda, debian, prepare
from evenkeel.lab.artifacts.cache import cache_root, filled, key
from evenkeel.lab.artifacts.conda import Package

CACHE = cache_root()  # as it was before a test set another one


@dataclass(frozen=True)
class Program:
    """A program that can be started, and where its libraries are if not among the host's."""

    path: str
    libraries: str = ""

    @property
    def environment(self) -> dict[str, str]:
        return {**os.environ, "LD_LIBRARY_PATH": self.libraries} if self.libraries else dict(os.environ)

    def link(self, file: Path) -> None:
        """Have it under this name too, started with its libraries."""
        file.write_text(f'#!/bin/sh\nLD_LIBRARY_PATH={self.libraries} exec {self.path} "$@"\n')
        file.chmod(0o755)


def program(names: Sequence[str], package: str, file: str) -> Program:
    """The first of these names that is on PATH. Else the file (a pattern) of Debian's package, unpacked as the lab's
    packages are: `make test` installs nothing on a machine, and a check that leaves out what the machine lacks is none.
    Where there are no such packages the tests are skipped with the reason, but never under CI=true.
    """
    for name in names:
        if found := shutil.which(name):
            return Program(found)
    return _or_skipped(lambda: _unpacked(CACHE, package, file), f"{package} of Debian's packages")


def conda_program(name: str, package: Package) -> Program:
    """A program that Debian lacks. Without it and without micromamba, tests are skipped, in CI too."""
    if found := shutil.which(name):
        return Program(found)
    if not conda.fetcher():
        pytest.skip(f"neither {name} nor micromamba, which fetches it, is on PATH")

    def find() -> Program:
        return Program(str(package.unpacked(print) / "bin" / name))

    return _or_skipped(find, f"{package.name} {package.version}")


def kubernetes_binaries() -> Path:
    """Return a directory with the lab's etcd, kube-apiserver and kubectl, fetching or building them if necessary."""

    def find() -> Program:
        return Program(str(prepare(print).binaries))

    return Path(_or_skipped(find, "etcd, kube-apiserver and kubectl").path)


def _or_skipped(find: Callable[[], Program], what: str) -> Program:
    try:
        with mock.patch.dict(os.environ, EVENKEEL_CACHE=str(CACHE)):
            return find()
    except (ArtifactError, OSError) as error:
        reason = f"this machine lacks {what}, and it could not be fetched: {error}"
    if os.environ.get("CI") == "true":
        pytest.fail(reason)
    pytest.skip(reason)


def _unpacked(root: Path, package: str, file: str) -> Program:
    release = Path("/etc/os-release")
    home = root / package / key([release.read_text() if release.exists() else ""])
    filled(home, root, print, lambda building: debian.unpack([package], building, print))
    found = next(home.glob(file), None)
    if found is None:
        raise ArtifactError(f"the package {package} has another layout")
    # Some libraries stand a folder deeper, where the programs of the host would look for them.
    places = {str(library.parent) for library in (home / "usr" / "lib").rglob("lib*.so*")}
    return Program(str(found), ":".join(sorted(places)))
