"""Fetches Kubernetes from conda-forge. That version is older than the pinned release, but needs no build."""

from __future__ import annotations

import os
import tempfile
from pathlib import Path

from evenkeel.artifacts import conda, downloads
from evenkeel.artifacts.cache import key
from evenkeel.artifacts.conda import Package
from evenkeel.artifacts.products import PRODUCTS, Product
from evenkeel.artifacts.tools import ArtifactError, Progress, architecture
from evenkeel.kube.clusters.versions import PACKAGED_KUBERNETES

_PACKAGE_SHA256 = {
    "kubernetes-client": "1d64241b9bc5bd6513094543b98e19ce80918b9df392cee6e001aebaafadcc8e",
    "kubernetes-node": "d1f62e267993e810823d9feecd9937b0295115d285a703e345630a9df4131c16",
    "kubernetes-server": "631a0431adb3dde7c9599b4dc0f8b8b2c53d2c7bb3b1dc558f66adef0024c907",
}


class CondaProduct(Product, frozen=True):
    """A product whose binaries come from conda-forge packages instead of a build."""

    def key(self) -> str:
        return key([architecture(), *_PACKAGE_SHA256.values()])


KUBERNETES = CondaProduct(
    "kubernetes-packages", tuple(b for p in PRODUCTS for b in p.binaries if b.in_kubernetes_release)
)


def newest_requested() -> bool:
    """Return whether EVENKEEL_KUBERNETES requests the newest Kubernetes, even if it must be built.

    Raises:
        ArtifactError: The variable has an unknown value.
    """
    requested = os.environ.get("EVENKEEL_KUBERNETES", "")
    if requested not in ("", "newest"):
        raise ArtifactError(
            f"EVENKEEL_KUBERNETES is {requested!r}, but its only valid value is `newest`; set it to that, or unset it"
        )
    return bool(requested)


def is_preferred() -> bool:
    """Return whether to use conda-forge: it is available, and the newest release is neither requested nor reachable."""
    if newest_requested() or architecture() != "amd64" or not conda.find_client():
        return False
    return not downloads.reachable(downloads.KUBERNETES_HOST)


def fetch(target: Path, progress: Progress) -> None:
    """Fetch the Kubernetes binaries into `target` unless all are there. Each appears atomically.

    Raises:
        ArtifactError: A package cannot be fetched.
    """
    target.mkdir(parents=True, exist_ok=True)
    if all((target / binary.name).exists() for binary in KUBERNETES.binaries):
        return
    with tempfile.TemporaryDirectory(dir=target, prefix=".") as staging:
        for name, sha256 in _PACKAGE_SHA256.items():
            prefix = Path(staging) / name
            Package(name=name, version=PACKAGED_KUBERNETES[1:], sha256=sha256).fetch(prefix, progress)
            for binary in KUBERNETES.binaries:
                if (prefix / "bin" / binary.name).exists():
                    (prefix / "bin" / binary.name).rename(target / binary.name)
