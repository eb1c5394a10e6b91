"""External programs that tests need. Missing ones are unpacked into the cache from Debian or conda-forge."""

from __future__ import annotations

import os
import shutil
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from unittest import mock

import pytest

from evenkeel.artifacts import conda
from evenkeel.artifacts.cache import cache_root, ensure_entry_with_lock, key
from evenkeel.artifacts.conda import Package
from evenkeel.audit.rehearsal import binaries
from evenkeel.audit.rehearsal.api import RehearsalError
from evenkeel.lab.artifacts import ArtifactError, debian, prepare

CACHE = cache_root()  # read at import, before a test can override EVENKEEL_CACHE


@dataclass(frozen=True)
class Program:
    """An executable and, if the host lacks its shared libraries, their search path."""

    path: str
    libraries: str = ""

    @property
    def environment(self) -> dict[str, str]:
        return {**os.environ, "LD_LIBRARY_PATH": self.libraries} if self.libraries else dict(os.environ)

    def link(self, file: Path) -> None:
        """Write a wrapper script to `file` that starts the program with its libraries."""
        file.write_text(f'#!/bin/sh\nLD_LIBRARY_PATH={self.libraries} exec {self.path} "$@"\n')
        file.chmod(0o755)


def program(names: Sequence[str], package: str, file: str) -> Program:
    """Return the first of `names` that is on PATH, or else the file matching `file` in the Debian `package`.

    The package is unpacked into the cache, so `make test` installs nothing on the host and still runs the test. If the
    package is unavailable, the test is skipped with the reason, or fails under CI=true.
    """
    _reject_in_unit_tests(package)
    for name in names:
        if executable := shutil.which(name):
            return Program(executable)
    return _find_or_skip(lambda: _unpack_debian_package(CACHE, package, file), f"{package} of Debian's packages")


def conda_program(name: str, package: Package) -> Program:
    """Return a program from PATH or conda-forge. Without it and without micromamba, skip the test, even in CI."""
    _reject_in_unit_tests(name)
    if executable := shutil.which(name):
        return Program(executable)
    if not conda.find_client():
        pytest.skip(f"neither {name} nor micromamba, which fetches it, is on PATH")

    def find() -> Program:
        return Program(str(package.unpacked(print) / "bin" / name))

    return _find_or_skip(find, f"{package.name} {package.version}")


def kubernetes_binaries() -> Path:
    """Return a directory with the lab's etcd, kube-apiserver and kubectl, fetching or building them if necessary."""

    def find() -> Program:
        return Program(str(prepare(print).binaries))

    return Path(_find_or_skip(find, "etcd, kube-apiserver and kubectl").path)


def _reject_in_unit_tests(program_name: str) -> None:
    if os.environ.get("EVENKEEL_UNIT_TESTS"):
        pytest.fail(f"this test needs {program_name}, which may have to be downloaded: mark it `integration`")


def _find_or_skip(find: Callable[[], Program], description: str) -> Program:
    _reject_in_unit_tests(description)
    try:
        with mock.patch.dict(os.environ, EVENKEEL_CACHE=str(CACHE)):
            return find()
    except (ArtifactError, OSError) as error:
        reason = f"this machine lacks {description}, and it could not be fetched: {error}"
    if os.environ.get("CI") == "true":
        pytest.fail(reason)
    pytest.skip(reason)


def _unpack_debian_package(root: Path, package: str, file: str) -> Program:
    release = Path("/etc/os-release")
    home = root / package / key([release.read_text() if release.exists() else ""])
    ensure_entry_with_lock(home, root, print, lambda building: debian.unpack([package], building, print))
    executable = next(home.glob(file), None)
    if executable is None:
        raise ArtifactError(f"the package {package} contains no file matching {file}")
    # Some libraries are in subdirectories of usr/lib.
    library_directories = {str(library.parent) for library in (home / "usr" / "lib").rglob("lib*.so*")}
    return Program(str(executable), ":".join(sorted(library_directories)))


def rehearsal_binaries(*, karpenter: bool = False) -> dict[str, Path]:
    """Return the programs of a rehearsal by name, fetching or building them if necessary."""
    paths: dict[str, Path] = {}

    def find() -> Program:
        try:
            paths.update(binaries.obtain(print))
            paths.update(binaries.obtain_karpenter(print) if karpenter else {})
        except RehearsalError as error:
            raise ArtifactError(str(error)) from error
        return Program("")

    _find_or_skip(find, "the programs of a rehearsal")
    return paths
