"""The lab's state on disk between commands, and the lock that lets only one command change the lab."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import msgspec
from filelock import FileLock, Timeout

from evenkeel.clusters.cluster import ClusterError
from evenkeel.lab.artifacts import Artifacts
from evenkeel.lab.artifacts.cache import cache_root
from evenkeel.lab.layout import NAME, LabHome, Topology
from evenkeel.lab.machines import cgroups, fabric
from evenkeel.lab.site import Site

# Which cache directory this machine's lab belongs to. One machine runs one lab, but may have several caches.
OWNER = Path("/run") / f"{NAME}.owner"


class _State(msgspec.Struct, frozen=True, kw_only=True):
    topology: Topology
    supply: Artifacts
    complete: bool = False  # it was seen up


def home() -> LabHome:
    """The one lab of this cache."""
    return LabHome(cache_root() / "lab")


def load(lab: LabHome) -> Site | None:
    """The lab that was seen up; None when there is none."""
    try:
        state = msgspec.json.decode(lab.state.read_bytes(), type=_State, dec_hook=lambda _, text: Path(text))
    except (FileNotFoundError, msgspec.MsgspecError):
        # Written by another version: what it started is found through its cgroup, not through this file.
        return None
    return Site(lab, state.topology, state.supply) if state.complete else None


def save(site: Site, *, complete: bool) -> None:
    """From now on this machine's lab is this one."""
    site.home.root.mkdir(parents=True, exist_ok=True)
    OWNER.write_text(f"{site.home.root}\n")
    new = site.home.state.with_suffix(".new")
    state = _State(topology=site.topology, supply=site.supply, complete=complete)
    new.write_bytes(msgspec.json.encode(state, enc_hook=str))
    new.replace(site.home.state)


@contextmanager
def changing(lab: LabHome) -> Iterator[None]:
    """Hold the lab for `up` or `down`. Raises ClusterError when another process holds it, or when the lab on this
    machine belongs to another cache: there would be no record of what is to be ended."""
    lab.root.mkdir(parents=True, exist_ok=True)
    try:
        with FileLock(lab.lock, timeout=0):
            owner = OWNER.read_text().strip() if OWNER.exists() else str(lab.root)
            if owner != str(lab.root) and (fabric.exists() or cgroups.members()):
                raise ClusterError(
                    f"the lab on this machine belongs to {owner}; one machine runs one lab. "
                    f"To act on it, set EVENKEEL_CACHE={Path(owner).parent}"
                )
            yield
    except Timeout:
        raise ClusterError(f"another `evenkeel lab up` or `down` is running (lock {lab.lock}); wait for it") from None
