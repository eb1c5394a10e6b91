"""Builds images that contain one program as their entry point."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from pathlib import Path

import msgspec

from evenkeel.artifacts import binaries
from evenkeel.artifacts.conda import Package
from evenkeel.artifacts.products import Product
from evenkeel.artifacts.tools import Progress
from evenkeel.lab.artifacts.artifacts import Artifacts
from evenkeel.lab.artifacts.dockersave import NOBODY, File, Recipe
from evenkeel.lab.artifacts.extras import packages
from evenkeel.lab.artifacts.extras.extra import ExtraImage
from evenkeel.lab.artifacts.images import shared_libraries


def from_host(
    reference: str,
    cache_inputs: Callable[[Artifacts], Sequence[str | bytes]],
    program: Callable[[Artifacts, Path, Progress], Path],
    image_path: str,
    cmd: tuple[str, ...],
) -> ExtraImage:
    """Return an image of a program that runs on this machine, with its shared libraries."""

    def recipe(artifacts: Artifacts, scratch: Path, progress: Progress) -> Recipe:
        executable = program(artifacts, scratch, progress)
        files = {image_path: File(source=executable), **shared_libraries(artifacts, executable)}
        return Recipe(reference=reference, files=files, user=NOBODY, entrypoint=(image_path,), cmd=cmd)

    return ExtraImage(reference=reference, cache_inputs=cache_inputs, recipe=recipe)


def from_go(reference: str, product: Product, program: str, image_path: str = "", user: str = NOBODY) -> ExtraImage:
    """Return an image of a program that is built from a pinned Go module on first use."""
    image_path = image_path or f"/usr/local/bin/{program}"

    def recipe(artifacts: Artifacts, scratch: Path, progress: Progress) -> Recipe:
        files = {image_path: File(source=binaries.ensure_built(product, progress) / program)}
        return Recipe(reference=reference, files=files, user=user, entrypoint=(image_path,))

    return ExtraImage(reference=reference, cache_inputs=lambda _: (product.key(), program), recipe=recipe)


def from_conda(reference: str, package: Package, program: str) -> ExtraImage:
    """Return an image of a conda-forge program, with a shell and the C library. It runs as a user of its name."""
    image_path = f"/usr/local/bin/{program}"

    def add(base: Recipe, artifacts: Artifacts, progress: Progress) -> Recipe:
        source = package.unpacked(progress) / "bin" / program
        return msgspec.structs.replace(
            base, files={**base.files, image_path: File(source=source)}, entrypoint=(image_path,)
        )

    return packages.image(reference, [], user=(program, 1000)).modified(lambda: (package.sha256, program), add)
