"""Kubernetes as conda-forge has it. It is older than what others download, but it is there within seconds."""

from __future__ import annotations

import os
import tempfile
from pathlib import Path

from evenkeel.lab.artifacts import conda, downloads
from evenkeel.lab.artifacts.artifacts import ArtifactError, Progress, architecture
from evenkeel.lab.artifacts.cache import key
from evenkeel.lab.artifacts.conda import Package
from evenkeel.lab.artifacts.products import PRODUCTS, Product
from evenkeel.lab.artifacts.versions import PACKAGED_KUBERNETES

_SUMS = {
    "kubernetes-client": "1d64241b9bc5bd6513094543b98e19ce80918b9df392cee6e001aebaafadcc8e",
    "kubernetes-node": "d1f62e267993e810823d9feecd9937b0295115d285a703e345630a9df4131c16",
    "kubernetes-server": "631a0431adb3dde7c9599b4dc0f8b8b2c53d2c7bb3b1dc558f66adef0024c907",
}


class Packaged(Product, frozen=True):
    """Programs that are unpacked instead of built."""

    def key(self) -> str:
        return key([architecture(), *_SUMS.values()])


KUBERNETES = Packaged("kubernetes-packages", tuple(b for p in PRODUCTS for b in p.binaries if b.of_kubernetes))


def newest_wanted() -> bool:
    """Whether the user wants the newest Kubernetes even where it must be built. Raises `SupplyError`."""
    chosen = os.environ.get("EVENKEEL_KUBERNETES", "")
    if chosen not in ("", "newest"):
        raise ArtifactError(
            f"EVENKEEL_KUBERNETES is {chosen!r}: only `newest` is known. Unset it to take what is ready soonest"
        )
    return bool(chosen)


def quickest() -> bool:
    """Whether this is the version to take: nobody asked for the newest, which can't be downloaded from here."""
    if newest_wanted() or architecture() != "amd64" or not conda.fetcher():
        return False
    return not downloads.reachable(downloads.KUBERNETES_HOST)


def fetch(target: Path, progress: Progress) -> None:
    """Put the programs into a directory, where each appears complete, unless all are there. Raises `SupplyError`."""
    target.mkdir(parents=True, exist_ok=True)
    if all((target / binary.name).exists() for binary in KUBERNETES.binaries):
        return
    with tempfile.TemporaryDirectory(dir=target, prefix=".") as building:
        for name, sha256 in _SUMS.items():
            place = Path(building) / name
            Package(name=name, version=PACKAGED_KUBERNETES[1:], sha256=sha256).fetch(place, progress)
            for binary in KUBERNETES.binaries:
                if (place / "bin" / binary.name).exists():
                    (place / "bin" / binary.name).rename(target / binary.name)
