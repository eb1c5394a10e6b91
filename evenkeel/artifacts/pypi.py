"""Installs PyPI packages into a directory, from a lock file with hashes."""

from __future__ import annotations

import shutil
import subprocess
import sys
import sysconfig
from importlib.util import find_spec
from pathlib import Path


def install(lock: Path, target: Path, *options: str) -> str:
    """Install the locked packages into `target`, and return the last error line, or an empty string on success."""
    flags = ["--quiet", "--require-hashes", "--only-binary", ":all:", *options, "--target", str(target.absolute())]
    target.mkdir(parents=True, exist_ok=True)
    result = subprocess.run(
        [*_installer(), *flags, "-r", str(lock.absolute())],
        cwd=target,  # the working directory may be an untrusted repository, with a pip.py or a uv.toml
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    if not result.returncode:
        return ""
    return (result.stderr.strip().splitlines() or ["no output"])[-1].strip()


def _installer() -> list[str]:
    """Return the command that installs packages for this Python. An environment that uv made has no pip."""
    if uv := shutil.which("uv", path=str(Path(sys.executable).parent)) or shutil.which("uv"):
        return [uv, "pip", "install", "--python", sys.executable]
    bundled = next(Path(sysconfig.get_path("stdlib"), "ensurepip").glob("*/pip-*.whl"), None)
    if bundled and not find_spec("pip"):
        return [sys.executable, str(bundled / "pip"), "install"]
    return [sys.executable, "-m", "pip", "install"]
