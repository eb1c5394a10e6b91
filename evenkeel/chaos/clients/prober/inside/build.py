"""Compiles prober.c and relay.c into a static Linux binary for each architecture. The build is reproducible.

`make prober` runs this file to update this machine's binary beside the source, and setup.py calls `compile_binary` for
a released wheel. It imports only the standard library, because Evenkeel's dependencies are not installed while a wheel
is built.
"""

from __future__ import annotations

import hashlib
import os
import platform
import subprocess
import sys
import tempfile
from importlib import metadata
from pathlib import Path

SOURCE = Path(__file__).with_name("prober.c")
RELAY_SOURCE = SOURCE.with_name("relay.c")
COMPILER_LOCK = Path(__file__).with_name("compiler.lock")
ZIG_VERSION = "0.17.1"  # compiler.lock and pyproject.toml pin the `ziglang` package to the same version
COMPILER_FLAGS = ("-std=c23", "-Os", "-Wall", "-Wextra", "-Werror", "-static", "-s")
COMPILER_TARGETS = {"amd64": "x86_64-linux-musl", "arm64": "aarch64-linux-musl"}
"""The compiler's target for each value of a node's `status.nodeInfo.architecture`."""


class BuildError(Exception):
    """The pinned compiler is not installed, or compilation failed."""


def binary_path(architecture: str, directory: Path = SOURCE.parent) -> Path:
    return directory / f"prober.{architecture}"


def build_id() -> str:
    """Return the SHA-256 digest of the source, the compiler version and the flags. It is compiled into each binary."""
    settings = " ".join((ZIG_VERSION, *COMPILER_FLAGS, *COMPILER_TARGETS.values()))
    return hashlib.sha256(settings.encode() + SOURCE.read_bytes() + RELAY_SOURCE.read_bytes()).hexdigest()


def is_up_to_date(binary: Path) -> bool:
    """Return whether the binary exists and has the current build ID. This detects stale files, not tampering."""
    return binary.is_file() and build_id().encode() in binary.read_bytes()


def host_architecture() -> str:
    return "arm64" if platform.machine() in ("aarch64", "arm64") else "amd64"


def compiler_is_installed() -> bool:
    try:
        return metadata.version("ziglang") == ZIG_VERSION
    except metadata.PackageNotFoundError:
        return False


def compile_binary(architecture: str, directory: Path, packages: Path | None = None) -> Path:
    """`packages` is a directory into which `COMPILER_LOCK` was installed, and gets the compiler's cache too.

    Raises `BuildError`.
    """
    if packages is None and not compiler_is_installed():
        raise BuildError(
            f"cannot compile {SOURCE}: it needs ziglang {ZIG_VERSION}; "
            f"run `make setup`, or `pip install ziglang=={ZIG_VERSION}`"
        )
    variables = {"PYTHONPATH": str(packages), "ZIG_GLOBAL_CACHE_DIR": str(packages / "cache")} if packages else {}
    binary = binary_path(architecture, directory.absolute())
    with tempfile.TemporaryDirectory(dir=binary.parent) as scratch:  # an interrupted build leaves no partial binary
        output = Path(scratch, "prober")
        command = [sys.executable, "-m", "ziglang", "cc", "-target", COMPILER_TARGETS[architecture], *COMPILER_FLAGS]
        command += [f'-DBUILD_ID="{build_id()}"', "-o", str(output), SOURCE.name, str(RELAY_SOURCE)]
        compiler = subprocess.run(
            command, cwd=SOURCE.parent, env=os.environ | variables, capture_output=True, text=True, check=False
        )
        if compiler.returncode:
            raise BuildError(f"cannot compile {SOURCE} for {architecture}:\n{compiler.stderr}")
        output.replace(binary)
    return binary


def main() -> None:
    architecture = host_architecture()
    if not is_up_to_date(binary_path(architecture)):
        sys.stderr.write(f"compiling the in-cluster prober for {architecture} (about a minute the first time)\n")
        try:
            compile_binary(architecture, SOURCE.parent)
        except BuildError as error:
            sys.exit(str(error))


if __name__ == "__main__":
    main()
