"""Collects all binaries in one directory, whether downloaded or built."""

from __future__ import annotations

import os
from collections.abc import Sequence
from pathlib import Path

from evenkeel.lab.artifacts import downloads, gotools, packaged
from evenkeel.lab.artifacts.artifacts import Progress
from evenkeel.lab.artifacts.cache import cache_root, key, made, sweep
from evenkeel.lab.artifacts.products import PRODUCTS, Binary, Product

Needed = Sequence[tuple[Product, Binary]]


def built(product: Product, progress: Progress) -> Path:
    """The directory with the programs of a product that not every lab needs. Builds those that are missing."""
    product.home.mkdir(parents=True, exist_ok=True)
    _build(missing([(product, binary) for binary in product.binaries]), progress)
    return product.home


def needed(images_pulled: bool, kubernetes_packaged: bool = False) -> Needed:
    """Every binary; where images are pulled, only those that are run outside of images."""
    every = [(p, b) for p in PRODUCTS for b in p.binaries if b.outside or not images_pulled]
    return [(packaged.KUBERNETES if kubernetes_packaged and b.of_kubernetes else p, b) for p, b in every]


def missing(what: Needed) -> Needed:
    homes = {product: product.home for product, _ in what}
    return [(product, binary) for product, binary in what if not (homes[product] / binary.name).exists()]


def gather(what: Needed, progress: Progress) -> Path:
    """Download or build what is missing, and return the directory that has them all."""
    if todo := missing(what):
        for product in dict.fromkeys(product for product, _ in todo):
            product.home.mkdir(parents=True, exist_ok=True)
        if any(product is packaged.KUBERNETES for product, _ in todo):
            packaged.fetch(packaged.KUBERNETES.home, progress)
        _download({binary.name for _, binary in missing(what)}, progress)
        _build(missing(what), progress)

    def join(building: Path) -> None:
        """By hard links; the products keep their own, so that one can change."""
        for product, binary in what:
            os.link(product.home / binary.name, building / binary.name)

    for product in dict.fromkeys(product for product, _ in what):
        sweep(product.home)
    return made(cache_root() / "bin" / joined_key(what), join)


def joined_key(what: Needed) -> str:
    return key([f"{product.key()} {binary.name}" for product, binary in what])


def _download(absent: set[str], progress: Progress) -> None:
    published = [(p, r) for p in PRODUCTS for r in downloads.releases(p) if absent & set(r.members.values())]
    for host in dict.fromkeys(release.host for _, release in published):
        if not downloads.reachable(host):
            progress(f"{host} can't be reached from here: its binaries are built with Go instead")
            continue
        for product, release in published:
            if release.host == host:
                progress(f"downloading {', '.join(release.members.values())}")
                downloads.fetch(release, product.home)


def _build(todo: Needed, progress: Progress) -> None:
    """Those of one module together."""
    for module in dict.fromkeys(product.module for product, _ in todo):
        wanted = {binary: product.home for product, binary in todo if product.module == module}
        names = ", ".join(binary.name for binary in wanted)
        progress(f"building with Go, which takes minutes the first time: {names}")
        gotools.toolchain(progress).build(module, wanted, progress)
