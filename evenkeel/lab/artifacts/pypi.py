"""Programs that PyPI has as packages: unpacked into a directory, by a lock file with hashes."""

from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path


def install(lock: Path, target: Path, *options: str) -> str:
    """Returns the last line of what the installer complained about; empty when all went well."""
    uv = shutil.which("uv", path=str(Path(sys.executable).parent)) or shutil.which("uv")
    installer = [uv, "pip"] if uv else [sys.executable, "-m", "pip"]  # uvx makes environments without pip
    given = ["--quiet", "--require-hashes", "--only-binary", ":all:", *options, "--target", str(target)]
    done = subprocess.run([*installer, "install", *given, "-r", str(lock)], capture_output=True, text=True, check=False)
    if not done.returncode:
        return ""
    return (done.stderr.strip().splitlines() or ["no output"])[-1].strip()
