"""Prepares everything that the lab needs and that is not in the cache yet."""

from __future__ import annotations

import shutil
from pathlib import Path

import msgspec

from evenkeel.lab.artifacts import (
    binaries,
    debian,
    downloads,
    images,
    needs,
    packaged,
    programs,
    template,
    versions,
)
from evenkeel.lab.artifacts.artifacts import ArtifactError, Artifacts, Progress
from evenkeel.lab.artifacts.cache import cache_root, key, lock, made

_STATUS = Path("/var/lib/dpkg/status")
_SOURCES = ("images.py", "dockersave.py", "template.py", "versions.py")


class Origin(msgspec.Struct, frozen=True):
    """Where the images come from: pulled from their registry, or assembled from binaries."""

    pulled: bool = False
    packaged: bool = False  # Kubernetes is that of conda-forge

    @property
    def needed(self) -> binaries.Needed:
        return binaries.needed(self.pulled, self.packaged)

    @property
    def template(self) -> Path:
        sources = [Path(__file__).with_name(name).read_bytes() for name in _SOURCES]
        contents = ["pulled"] if self.pulled else [binaries.joined_key(self.needed), debian.home().name]
        return cache_root() / "template" / key([*contents, *sources])


def prepare(progress: Progress) -> Artifacts:
    """Everything the lab is made of; builds and fetches what is missing, and says so line by line.

    Raises SupplyError when something can't be had. Instant when all is there; safe to call from several processes.
    """
    needs.refuse_unless_possible()
    with lock(cache_root(), progress):
        if origin := _complete():
            return _supply(origin, progress)
        registry = f"https://{versions.REGISTRY}"
        if downloads.reachable(f"{registry}/v2/"):
            try:
                return _supply(Origin(pulled=True), progress)
            except template.PullError as error:
                progress(f"{error}; the images are assembled from binaries instead")
        else:
            progress(f"{registry} can't be reached from here: the images are assembled from binaries instead")
        origin = Origin()
        if binaries.missing(origin.needed) and packaged.quickest():
            try:
                packaged.fetch(packaged.KUBERNETES.home, progress)
                origin = Origin(packaged=True)
            except ArtifactError as error:
                progress(f"{error}; Kubernetes is built instead")
        return _supply(origin, progress)


def absent() -> list[str]:
    """What `prepare` would have to fetch, build or assemble. Nothing is changed."""
    if _complete():
        return []
    lacking = [binary.name for _, binary in binaries.missing(Origin().needed)]
    packages = [] if debian.home().is_dir() else ["Debian's packages"]
    return [*lacking, *packages, "the images"]


def _complete() -> Origin | None:
    """What an earlier run finished."""
    origins = [Origin(pulled=True), Origin(), *([] if packaged.newest_wanted() else [Origin(packaged=True)])]
    return next((origin for origin in origins if origin.template.is_dir()), None)


def _supply(origin: Origin, progress: Progress) -> Artifacts:
    if binaries.missing(origin.needed):
        needs.refuse_without_disk(cache_root(), needs.DISK_TO_BUILD)
    elif not origin.template.is_dir():
        needs.refuse_without_disk(cache_root(), needs.DISK_WHEN_BUILT)
    debian.gather(progress)  # seconds, and it shows what will be fetched: before the minutes of building
    supply = _checked(origin, binaries.gather(origin.needed, progress), progress)

    def fill(building: Path) -> None:
        source = supply.images.values() if origin.pulled else images.recipes(supply)
        template.build(building, list(source), supply, progress)

    made(supply.template, fill)
    return supply


def _checked(origin: Origin, built: Path, progress: Progress) -> Artifacts:
    """The supply with every program of it known to run. Packages are unpacked anew when the host under them changed."""
    unpacked = debian.gather(progress)
    # Only a change of the host's own packages can break what once ran.
    seen, mark = str(_STATUS.stat().st_mtime_ns), unpacked / ".verified"
    kubernetes = versions.PACKAGED_KUBERNETES if origin.packaged else versions.KUBERNETES
    path = programs.search_path(built, unpacked)
    try:
        supply = Artifacts(
            binaries=built,
            root=unpacked,
            path=path,
            library_path=programs.library_path(unpacked),
            env=programs.environment(unpacked),
            programs=programs.locate(path),
            template=origin.template,
            images=versions.images(kubernetes),
            kubernetes=kubernetes,
        )
        if not mark.exists() or mark.read_text() != seen:
            programs.verify(supply.programs, supply.environment())
    except ArtifactError as error:
        if not mark.exists():
            raise
        progress(f"{error}; unpacking the packages anew")
        shutil.rmtree(unpacked)
        return _checked(origin, built, progress)
    mark.write_text(seen)
    return supply
