"""Collects all binaries in one directory, whether downloaded or built."""

from __future__ import annotations

import os
from collections.abc import Sequence
from pathlib import Path

from evenkeel.artifacts import conda_kubernetes, downloads, gotools
from evenkeel.artifacts.cache import cache_root, ensure_entry, key, prune_siblings
from evenkeel.artifacts.products import PRODUCTS, Binary, Product
from evenkeel.artifacts.tools import Progress

BinaryList = Sequence[tuple[Product, Binary]]


def ensure_built(product: Product, progress: Progress) -> Path:
    """Return the directory with the binaries of an optional product, after building those that are missing.

    Raises:
        ArtifactError: The build fails.
    """
    product.home.mkdir(parents=True, exist_ok=True)
    _build(missing([(product, binary) for binary in product.binaries]), progress)
    return product.home


def required(images_pulled: bool, kubernetes_packaged: bool = False) -> BinaryList:
    """Return the binaries that the lab needs. If images are pulled, these are only the ones that run outside images.

    With `kubernetes_packaged`, the binaries of a Kubernetes release come from conda-forge.
    """
    binaries = [
        (product, binary)
        for product in PRODUCTS
        for binary in product.binaries
        if binary.runs_on_host or not images_pulled
    ]
    return [
        (conda_kubernetes.KUBERNETES if kubernetes_packaged and binary.in_kubernetes_release else product, binary)
        for product, binary in binaries
    ]


def missing(binaries: BinaryList) -> BinaryList:
    """Return those of the binaries that are not in the cache."""
    homes = {product: product.home for product, _ in binaries}
    return [(product, binary) for product, binary in binaries if not (homes[product] / binary.name).exists()]


def obtain(binaries: BinaryList, progress: Progress) -> None:
    """Download or build the missing binaries, each into the directory of its product.

    The caller must hold the cache's lock.

    Raises:
        ArtifactError: A download or a build fails.
    """
    if pending := missing(binaries):
        for product in dict.fromkeys(product for product, _ in pending):
            product.home.mkdir(parents=True, exist_ok=True)
        if any(product is conda_kubernetes.KUBERNETES for product, _ in pending):
            conda_kubernetes.fetch(conda_kubernetes.KUBERNETES.home, progress)
        _download({binary.name for _, binary in missing(binaries)}, progress)
        _build(missing(binaries), progress)


def collect(binaries: BinaryList, progress: Progress) -> Path:
    """Download or build the missing binaries, and return a directory that contains all of them.

    Raises:
        ArtifactError: A download or a build fails.
    """
    obtain(binaries, progress)

    def link_all(staging: Path) -> None:
        """Hard-link the binaries. Each product keeps its own directory, so it can change independently."""
        for product, binary in binaries:
            os.link(product.home / binary.name, staging / binary.name)

    for product in dict.fromkeys(product for product, _ in binaries):
        prune_siblings(product.home)
    return ensure_entry(cache_root() / "bin" / combined_key(binaries), link_all)


def combined_key(binaries: BinaryList) -> str:
    """Return the cache key of the directory that contains these binaries."""
    return key([f"{product.key()} {binary.name}" for product, binary in binaries])


def _download(absent: set[str], progress: Progress) -> None:
    """Download the official releases that contain any of the `absent` binaries, skipping unreachable hosts."""
    published = [(p, r) for p in PRODUCTS for r in downloads.releases(p) if absent & set(r.members.values())]
    for host in dict.fromkeys(release.host for _, release in published):
        if not downloads.reachable(host):
            progress(f"{host} can't be reached from here: its binaries are built with Go instead")
            continue
        for product, release in published:
            if release.host == host:
                progress(f"downloading {', '.join(release.members.values())}")
                downloads.fetch(release, product.home)


def _build(pending: BinaryList, progress: Progress) -> None:
    """Build the binaries with one `go build` for each module."""
    for module in dict.fromkeys(product.module for product, _ in pending):
        destinations = {binary: product.home for product, binary in pending if product.module == module}
        names = ", ".join(binary.name for binary in destinations)
        progress(f"building with Go, which takes minutes the first time: {names}")
        gotools.toolchain(progress).build(module, destinations, progress)
