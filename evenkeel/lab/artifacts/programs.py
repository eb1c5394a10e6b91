"""Finds the programs that the lab runs, and checks that each one starts."""

from __future__ import annotations

import os
import shutil
import subprocess
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from evenkeel.lab.artifacts.artifacts import ArtifactError

# What each is asked for a sign of life.
PROGRAMS = {
    **dict.fromkeys(("catatonit", "conntrack", "containerd", "ctr", "ethtool", "iptables", "keepalived"), "--version"),
    **dict.fromkeys(("nft", "prometheus", "runc", "setpriv", "stress", "tini", "unshare"), "--version"),
    **dict.fromkeys(("ip", "socat", "tc"), "-V"),
    "containerd-shim-runc-v2": "-v",
    "haproxy": "-vv",
    **dict.fromkeys(("runsv", "runsvdir", "sv"), ""),
}
# What the answer must contain. Of the others the exit status is enough.
SAYS = {"haproxy": "+NS", "runsv": "usage", "runsvdir": "usage", "sv": "usage"}  # +NS: can enter a network namespace
_HOST = ("/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin")


def search_path(binaries: Path, root: Path) -> str:
    """PATH: the cluster's binaries, the unpacked packages, then the host's own, system directories always in it."""
    unpacked = [str(root / name) for name in ("usr/sbin", "usr/bin", "sbin", "bin")]
    hosts = [entry for entry in os.environ.get("PATH", "").split(":") if entry.startswith("/")]
    return ":".join(dict.fromkeys([str(binaries), *unpacked, *hosts, *_HOST]))


def library_path(root: Path) -> str:
    """LD_LIBRARY_PATH for the unpacked programs; empty when no package brought a library."""
    found = {str(library.parent) for pattern in ("usr/lib", "lib") for library in (root / pattern).glob("*/lib*.so*")}
    return ":".join(sorted(found))


def environment(root: Path) -> dict[str, str]:
    """What else they need: iptables looks for its extensions where it was built to be."""
    extensions = next((root / "usr" / "lib").glob("*/xtables"), None)
    return {"XTABLES_LIBDIR": str(extensions)} if extensions else {}


def locate(path: str) -> dict[str, Path]:
    """Where every program is; one that isn't anywhere is an error."""
    found = {name: Path(where) for name in PROGRAMS if (where := shutil.which(name, path=path))}
    if absent := PROGRAMS.keys() - found.keys():
        raise ArtifactError(f"not found on this machine or in the unpacked packages: {', '.join(sorted(absent))}")
    return found


def verify(programs: Mapping[str, Path], env: Mapping[str, str]) -> None:
    """Start each program once; name every one that doesn't answer as it should."""

    def trouble(name: str) -> str:
        argv = [str(programs[name]), *PROGRAMS[name].split()]
        try:
            done = subprocess.run(
                argv, env=env, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=30, check=False
            )
        except (OSError, subprocess.TimeoutExpired) as error:
            return str(error)
        answer, says = done.stdout + done.stderr, SAYS.get(name)
        if says in answer if says else done.returncode == 0:
            return ""
        wanted = f"no {says!r}" if says else f"exit status {done.returncode}"
        return f"{' '.join(argv)}: {wanted}, {answer.strip()[:160]!r}"

    with ThreadPoolExecutor(4) as pool:
        troubles = [text for text in pool.map(trouble, PROGRAMS) if text]
    if troubles:
        raise ArtifactError("these programs don't run correctly: " + "; ".join(troubles))
