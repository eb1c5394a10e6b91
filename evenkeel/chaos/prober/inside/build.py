"""Compiles prober.c into a static Linux binary for each architecture. The build is reproducible.

`make prober` runs this file to update the binaries beside the source, and setup.py calls `compile_binary` for the
wheel. It imports only the standard library, because Evenkeel's dependencies are not installed while a wheel is built.
"""

from __future__ import annotations

import hashlib
import subprocess
import sys
import tempfile
from importlib import metadata
from pathlib import Path

SOURCE = Path(__file__).with_name("prober.c")
ZIG_VERSION = "0.17.0"  # pyproject.toml pins the `ziglang` package to the same version
COMPILER_FLAGS = ("-std=c11", "-Os", "-Wall", "-Wextra", "-Werror", "-static", "-s")
COMPILER_TARGETS = {"amd64": "x86_64-linux-musl", "arm64": "aarch64-linux-musl"}
"""The compiler's target for each value of a node's `status.nodeInfo.architecture`."""


class BuildError(Exception):
    """The pinned compiler is not installed, or compilation failed."""


def binary_path(architecture: str, directory: Path = SOURCE.parent) -> Path:
    """Return the path of the binary for an architecture. The file may not exist."""
    return directory / f"prober.{architecture}"


def build_id() -> str:
    """Return the SHA-256 digest of the source, the compiler version and the flags. It is compiled into each binary."""
    settings = " ".join((ZIG_VERSION, *COMPILER_FLAGS, *COMPILER_TARGETS.values()))
    return hashlib.sha256(settings.encode() + SOURCE.read_bytes()).hexdigest()


def is_up_to_date(binary: Path) -> bool:
    """Return whether the binary exists and has the current build ID. This detects stale files, not tampering."""
    return binary.is_file() and build_id().encode() in binary.read_bytes()


def compile_binary(architecture: str, directory: Path) -> Path:
    """Compile the binary for an architecture into `directory`, and return its path.

    Raises:
        BuildError: The pinned compiler is not installed, or compilation failed.
    """
    _require_compiler()
    binary = binary_path(architecture, directory.absolute())
    with tempfile.TemporaryDirectory(dir=binary.parent) as scratch:  # an interrupted build leaves no partial binary
        output = Path(scratch, "prober")
        command = [sys.executable, "-m", "ziglang", "cc", "-target", COMPILER_TARGETS[architecture], *COMPILER_FLAGS]
        command += [f'-DBUILD_ID="{build_id()}"', "-o", str(output), SOURCE.name]
        compiler = subprocess.run(command, cwd=SOURCE.parent, capture_output=True, text=True, check=False)
        if compiler.returncode:
            raise BuildError(f"cannot compile {SOURCE} for {architecture}:\n{compiler.stderr}")
        output.replace(binary)
    return binary


def _require_compiler() -> None:
    try:
        installed = metadata.version("ziglang")
    except metadata.PackageNotFoundError:
        installed = "none"
    if installed != ZIG_VERSION:
        raise BuildError(
            f"cannot compile {SOURCE}: it needs ziglang {ZIG_VERSION} (installed: {installed}); "
            f"run `make setup`, or `pip install ziglang=={ZIG_VERSION}`"
        )


def main() -> None:
    """Compile the binaries beside the source that are missing or stale."""
    for architecture in COMPILER_TARGETS:
        if not is_up_to_date(binary_path(architecture)):
            sys.stderr.write(f"compiling the in-cluster prober for {architecture} (about a minute the first time)\n")
            try:
                compile_binary(architecture, SOURCE.parent)
            except BuildError as error:
                sys.exit(str(error))


if __name__ == "__main__":
    main()
