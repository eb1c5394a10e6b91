"""Prepares everything that the lab needs and that is not in the cache yet."""

from __future__ import annotations

import inspect
import shutil
from pathlib import Path

import msgspec

from evenkeel.artifacts import binaries, conda_kubernetes, downloads
from evenkeel.artifacts.cache import cache_root, ensure_entry, key, lock
from evenkeel.artifacts.tools import ArtifactError, Progress
from evenkeel.kube.clusters import versions
from evenkeel.lab.artifacts import debian, dockersave, images, programs, requirements, template
from evenkeel.lab.artifacts.artifacts import Artifacts

_DPKG_STATUS = Path("/var/lib/dpkg/status")
_SOURCE_MODULES = (images, dockersave, template, versions)  # a change in one of them rebuilds the template


class ImageOrigin(msgspec.Struct, frozen=True):
    """The source of the lab's images: pulled from their registry, or assembled from binaries."""

    from_registry: bool = False
    from_conda_forge: bool = False  # whether Kubernetes comes from conda-forge

    @property
    def required_binaries(self) -> binaries.BinaryList:
        """The binaries that a lab of this origin needs."""
        return binaries.required(self.from_registry, self.from_conda_forge)

    @property
    def template(self) -> Path:
        """The cache directory of the containerd template with this origin's images."""
        sources = [Path(inspect.getfile(module)).read_bytes() for module in _SOURCE_MODULES]
        contents = (
            ["pulled"] if self.from_registry else [binaries.combined_key(self.required_binaries), debian.home().name]
        )
        return cache_root() / "template" / key([*contents, *sources])


def prepare(progress: Progress) -> Artifacts:
    """Download or build whatever the lab needs and the cache lacks, and return the paths of all artifacts.

    An earlier, complete preparation is reused. Otherwise the images are pulled, or if that fails, assembled from
    binaries.

    Each step is reported to `progress`. Several processes may call this at once.

    Raises:
        ArtifactError: The lab cannot run on this machine, or an artifact is unavailable.
    """
    requirements.check_host()
    with lock(cache_root(), progress):
        if origin := _prepared_origin():
            return _prepare_from(origin, progress)
        registry = f"https://{versions.REGISTRY}"
        if downloads.reachable(f"{registry}/v2/"):
            try:
                return _prepare_from(ImageOrigin(from_registry=True), progress)
            except template.PullError as error:
                progress(f"{error}; the images are assembled from binaries instead")
        else:
            progress(f"{registry} can't be reached from here: the images are assembled from binaries instead")
        origin = ImageOrigin()
        if binaries.missing(origin.required_binaries) and conda_kubernetes.is_preferred():
            try:
                conda_kubernetes.fetch(conda_kubernetes.KUBERNETES.home, progress)
                origin = ImageOrigin(from_conda_forge=True)
            except ArtifactError as error:
                progress(f"{error}; Kubernetes is built instead")
        return _prepare_from(origin, progress)


def _prepared_origin() -> ImageOrigin | None:
    """Return the origin that an earlier run prepared completely, or None."""
    origins = [
        ImageOrigin(from_registry=True),
        ImageOrigin(),
        *([] if conda_kubernetes.newest_requested() else [ImageOrigin(from_conda_forge=True)]),
    ]
    return next((origin for origin in origins if origin.template.is_dir()), None)


def _prepare_from(origin: ImageOrigin, progress: Progress) -> Artifacts:
    """Fill the cache with the missing packages, binaries and template: the containerd root that has all images."""
    if binaries.missing(origin.required_binaries):
        requirements.check_free_disk(cache_root(), requirements.DISK_BYTES_TO_BUILD)
    elif not origin.template.is_dir():
        requirements.check_free_disk(cache_root(), requirements.DISK_BYTES_TO_ASSEMBLE_IMAGES)
    debian.ensure_unpacked(progress)  # takes seconds, so do it before the minutes of building
    artifacts = _verified_artifacts(origin, binaries.collect(origin.required_binaries, progress), progress)

    def fill(staging: Path) -> None:
        source = artifacts.images.values() if origin.from_registry else images.recipes(artifacts)
        template.build(staging, list(source), artifacts, progress)

    ensure_entry(artifacts.template, fill)
    return artifacts


def _verified_artifacts(origin: ImageOrigin, binaries_dir: Path, progress: Progress) -> Artifacts:
    """Return the artifacts after checking that every program runs. Packages are unpacked again if the host changed."""
    unpacked = debian.ensure_unpacked(progress)
    # The unpacked programs use the host's libraries, so they are checked again only if the host's packages have
    # changed. The marker holds the modification time of dpkg's status at the last successful check.
    dpkg_mtime = str(_DPKG_STATUS.stat().st_mtime_ns)
    marker = unpacked / ".verified"
    kubernetes = versions.PACKAGED_KUBERNETES if origin.from_conda_forge else versions.KUBERNETES
    path = programs.search_path(binaries_dir, unpacked)
    try:
        artifacts = Artifacts(
            binaries=binaries_dir,
            root=unpacked,
            path=path,
            library_path=programs.library_path(unpacked),
            env=programs.environment(unpacked),
            programs=programs.locate(path),
            template=origin.template,
            images=versions.images(kubernetes),
            kubernetes=kubernetes,
        )
        if not marker.exists() or marker.read_text() != dpkg_mtime:
            programs.verify(artifacts.programs, artifacts.environment())
    except ArtifactError as error:
        if not marker.exists():  # these packages have never worked, so unpacking them again would not help
            raise
        progress(f"{error}; unpacking the packages again")
        shutil.rmtree(unpacked)
        return _verified_artifacts(origin, binaries_dir, progress)
    marker.write_text(dpkg_mtime)
    return artifacts
