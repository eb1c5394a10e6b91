"""Images of one program, which becomes the entry point."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from pathlib import Path

import msgspec

from evenkeel.lab.artifacts import binaries
from evenkeel.lab.artifacts.artifacts import Artifacts, Progress
from evenkeel.lab.artifacts.conda import Package
from evenkeel.lab.artifacts.dockersave import NOBODY, File, Recipe
from evenkeel.lab.artifacts.extras import packages
from evenkeel.lab.artifacts.extras.extra import Extra
from evenkeel.lab.artifacts.images import closure
from evenkeel.lab.artifacts.products import Product


def of_host(
    reference: str,
    made_of: Callable[[Artifacts], Sequence[str | bytes]],
    program: Callable[[Artifacts, Path, Progress], Path],
    at: str,
    cmd: tuple[str, ...],
) -> Extra:
    """A program that runs on this machine, with the libraries it needs."""

    def recipe(supply: Artifacts, scratch: Path, progress: Progress) -> Recipe:
        found = program(supply, scratch, progress)
        files = {at: File(source=found), **closure(supply, found)}
        return Recipe(reference=reference, files=files, user=NOBODY, entrypoint=(at,), cmd=cmd)

    return Extra(reference=reference, made_of=made_of, recipe=recipe)


def of_go(reference: str, product: Product, program: str, at: str = "", user: str = NOBODY) -> Extra:
    """One that is built from a pinned Go module when it is first needed."""
    at = at or f"/usr/local/bin/{program}"

    def recipe(supply: Artifacts, scratch: Path, progress: Progress) -> Recipe:
        files = {at: File(source=binaries.built(product, progress) / program)}
        return Recipe(reference=reference, files=files, user=user, entrypoint=(at,))

    return Extra(reference=reference, made_of=lambda _: (product.key(), program), recipe=recipe)


def of_conda(reference: str, package: Package, program: str) -> Extra:
    """One of conda-forge, run by a user of its name, with the shell and the C library that it may need."""
    at = f"/usr/local/bin/{program}"

    def add(base: Recipe, supply: Artifacts, progress: Progress) -> Recipe:
        source = package.unpacked(progress) / "bin" / program
        return msgspec.structs.replace(base, files={**base.files, at: File(source=source)}, entrypoint=(at,))

    return packages.image(reference, [], user=(program, 1000)).changed(lambda: (package.sha256, program), add)
