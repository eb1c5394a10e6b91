"""Describes an image that not every lab needs, and caches its archive."""

from __future__ import annotations

import tempfile
from collections.abc import Callable, Sequence
from pathlib import Path

import msgspec

from evenkeel.artifacts import binaries
from evenkeel.artifacts.cache import cache_root, ensure_entry_with_lock, key
from evenkeel.artifacts.products import Product
from evenkeel.artifacts.tools import Progress, architecture
from evenkeel.lab.artifacts import dockersave
from evenkeel.lab.artifacts.artifacts import Artifacts
from evenkeel.lab.artifacts.dockersave import File, Recipe


class ExtraImage(msgspec.Struct, frozen=True, kw_only=True):
    """An image that is built on first use.

    `cache_inputs` cheaply returns the inputs of its cache key. `recipe` may build, download, and write into its scratch
    directory.
    """

    reference: str
    cache_inputs: Callable[[Artifacts], Sequence[str | bytes]]
    recipe: Callable[[Artifacts, Path, Progress], Recipe]

    def modified(
        self, extra_inputs: Callable[[], Sequence[str | bytes]], change: Callable[[Recipe, Artifacts, Progress], Recipe]
    ) -> ExtraImage:
        """Return this image with `change` applied to its recipe and `extra_inputs` added to its cache key."""
        return ExtraImage(
            reference=self.reference,
            cache_inputs=lambda artifacts: (*extra_inputs(), *self.cache_inputs(artifacts)),
            recipe=lambda artifacts, scratch, progress: change(
                self.recipe(artifacts, scratch, progress), artifacts, progress
            ),
        )

    def with_go_binary(self, product: Product, name: str) -> ExtraImage:
        """Return this image with the binary `name` of `product` in /usr/local/bin. It is built on first use."""

        def add(recipe: Recipe, artifacts: Artifacts, progress: Progress) -> Recipe:
            binary = File(source=binaries.ensure_built(product, progress) / name)
            return msgspec.structs.replace(recipe, files={**recipe.files, f"/usr/local/bin/{name}": binary})

        return self.modified(lambda: (product.key(),), add)

    def with_programs(self, programs: Sequence[Path]) -> ExtraImage:
        """Return this image with these source files in /app."""
        files = {f"/app/{file.name}": File(source=file, mode=0o644) for file in programs}
        return self.modified(
            lambda: [file.read_bytes() for file in programs],
            lambda recipe, *_: msgspec.structs.replace(recipe, files={**recipe.files, **files}),
        )


def archive(extra: ExtraImage, artifacts: Artifacts, progress: Progress) -> Path:
    """Return the path of the image's docker-save archive, after assembling it if necessary.

    Raises:
        ArtifactError: A part of the image is unavailable.
    """
    short_name = extra.reference.rpartition("/")[2].replace(":", "-")
    destination = (
        cache_root() / "extras" / short_name / key([architecture(), extra.reference, *extra.cache_inputs(artifacts)])
    )

    def fill(staging: Path) -> None:
        progress(f"assembling {extra.reference}")
        with tempfile.TemporaryDirectory(dir=staging) as scratch:
            dockersave.save(extra.recipe(artifacts, Path(scratch), progress), staging / "image.tar")

    return ensure_entry_with_lock(destination, cache_root(), progress, fill) / "image.tar"
