"""An image beside those of every lab, and its archive in the cache."""

from __future__ import annotations

import tempfile
from collections.abc import Callable, Sequence
from pathlib import Path

import msgspec

from evenkeel.lab.artifacts import dockersave
from evenkeel.lab.artifacts.artifacts import Artifacts, Progress, architecture
from evenkeel.lab.artifacts.cache import cache_root, filled, key
from evenkeel.lab.artifacts.dockersave import Recipe


class Extra(msgspec.Struct, frozen=True, kw_only=True):
    """`made_of` says what the image depends on, cheaply; `recipe` may build, fetch and write into its directory."""

    reference: str
    made_of: Callable[[Artifacts], Sequence[str | bytes]]
    recipe: Callable[[Artifacts, Path, Progress], Recipe]

    def changed(
        self, more: Callable[[], Sequence[str | bytes]], change: Callable[[Recipe, Artifacts, Progress], Recipe]
    ) -> Extra:
        """The image with a change of its recipe, which depends on `more`, too."""
        return Extra(
            reference=self.reference,
            made_of=lambda supply: (*more(), *self.made_of(supply)),
            recipe=lambda supply, scratch, progress: change(self.recipe(supply, scratch, progress), supply, progress),
        )


def archive(extra: Extra, supply: Artifacts, progress: Progress) -> Path:
    """The image as a docker-save archive; assembled when it isn't there yet. Raises SupplyError."""
    short = extra.reference.rpartition("/")[2].replace(":", "-")
    final = cache_root() / "extras" / short / key([architecture(), extra.reference, *extra.made_of(supply)])

    def fill(building: Path) -> None:
        progress(f"assembling {extra.reference}")
        with tempfile.TemporaryDirectory(dir=building) as scratch:
            dockersave.save(extra.recipe(supply, Path(scratch), progress), building / "image.tar")

    return filled(final, cache_root(), progress, fill) / "image.tar"
