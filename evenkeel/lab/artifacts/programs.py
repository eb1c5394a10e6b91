"""Finds the programs that the lab runs, and checks that each one starts."""

from __future__ import annotations

import os
import shutil
import subprocess
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from evenkeel.artifacts.tools import ArtifactError

# The argument with which each program is started as a check.
PROGRAMS = {
    **dict.fromkeys(("catatonit", "conntrack", "containerd", "ctr", "ethtool", "iptables", "keepalived"), "--version"),
    **dict.fromkeys(("nft", "prometheus", "runc", "setpriv", "stress", "tini", "unshare"), "--version"),
    **dict.fromkeys(("ip", "socat", "tc"), "-V"),
    "containerd-shim-runc-v2": "-v",
    "haproxy": "-vv",
    "sh": "-c :",
    "sleep": "0",
    **dict.fromkeys(("runsv", "runsvdir", "sv"), ""),
}
# Text that a program's output must contain. For other programs, exit status 0 is enough.
EXPECTED_OUTPUT = {
    "haproxy": "+NS",
    "runsv": "usage",
    "runsvdir": "usage",
    "sv": "usage",
}  # +NS: can enter a network namespace
_SYSTEM_DIRECTORIES = ("/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin")


def search_path(binaries: Path, root: Path) -> str:
    """Return a PATH with the cluster's binaries, the unpacked packages, the host's PATH and the system directories."""
    unpacked = [str(root / name) for name in ("usr/sbin", "usr/bin", "sbin", "bin")]
    host_entries = [entry for entry in os.environ.get("PATH", "").split(":") if entry.startswith("/")]
    return ":".join(dict.fromkeys([str(binaries), *unpacked, *host_entries, *_SYSTEM_DIRECTORIES]))


def library_path(root: Path) -> str:
    """Return LD_LIBRARY_PATH for the unpacked programs, or an empty string if no package has a library."""
    directories = {
        str(library.parent) for pattern in ("usr/lib", "lib") for library in (root / pattern).glob("*/lib*.so*")
    }
    return ":".join(sorted(directories))


def environment(root: Path) -> dict[str, str]:
    """Return the other variables that the unpacked programs need: the location of iptables' extensions."""
    extensions = next((root / "usr" / "lib").glob("*/xtables"), None)
    return {"XTABLES_LIBDIR": str(extensions)} if extensions else {}


def locate(path: str) -> dict[str, Path]:
    """Return the location of every required program on `path`, by name.

    Raises:
        ArtifactError: A program is not found.
    """
    locations = {name: Path(location) for name in PROGRAMS if (location := shutil.which(name, path=path))}
    if missing := PROGRAMS.keys() - locations.keys():
        raise ArtifactError(f"not found on this machine or in the unpacked packages: {', '.join(sorted(missing))}")
    return locations


def verify(programs: Mapping[str, Path], env: Mapping[str, str]) -> None:
    """Start each program once to check that it works.

    Raises:
        ArtifactError: Some programs fail. The message names each of them.
    """

    def check(name: str) -> str:
        argv = [str(programs[name]), *PROGRAMS[name].split()]
        try:
            result = subprocess.run(
                argv, env=env, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=30, check=False
            )
        except (OSError, subprocess.TimeoutExpired) as error:
            return str(error)
        output = result.stdout + result.stderr
        expected = EXPECTED_OUTPUT.get(name)
        if expected in output if expected else result.returncode == 0:
            return ""
        problem = f"no {expected!r}" if expected else f"exit status {result.returncode}"
        return f"{' '.join(argv)}: {problem}, {output.strip()[:160]!r}"

    with ThreadPoolExecutor(4) as pool:
        problems = [text for text in pool.map(check, PROGRAMS) if text]
    if problems:
        raise ArtifactError("these programs don't run correctly: " + "; ".join(problems))
