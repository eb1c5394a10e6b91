"""Traefik as a Gateway API implementation. The CRDs come from the source code of both projects."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from evenkeel.artifacts import gotools
from evenkeel.artifacts.conda import Package
from evenkeel.artifacts.tools import Progress
from evenkeel.lab.artifacts.artifacts import Artifacts
from evenkeel.lab.artifacts.dockersave import Recipe
from evenkeel.lab.artifacts.extras import program
from evenkeel.lab.systems.system import Component, parse_documents

PACKAGE = Package(
    name="traefik", version="3.6.12", sha256="80090d7522f2fb97a6d61cef853fab8e1dfda0155fb85447832831e23c0c91d8"
)
CRD_SOURCES = {
    "sigs.k8s.io/gateway-api@v1.4.0": ("h1:ZwlNM6zOHq0h3WUX2gfByPs2yAEsy/EenYJB78jpQfQ=", "config/crd/standard/*.yaml"),
    f"github.com/traefik/traefik/v3@v{PACKAGE.version}": (
        "h1:6pe4s7aaDTQs+AsF7KP3sM/xnq7zOVvibRQe5tw9eFo=",
        "docs/content/reference/dynamic-configuration/traefik.io_*.yaml",
    ),
}
"""The checksum of each Go module, and the glob pattern of the CRD files in it."""


def _crds_path() -> Path:
    """Return the path of the CRDs, which are cached next to the program."""
    return PACKAGE.home / "definitions.yaml"


def _with_crds(recipe: Recipe, artifacts: Artifacts, progress: Progress) -> Recipe:
    """Write the CRDs from the Go modules to the cache while the image is built, and return the recipe unchanged."""
    toolchain = gotools.toolchain(progress)
    crds = [
        file.read_text(encoding="utf-8")
        for module, (checksum, files) in CRD_SOURCES.items()
        for file in sorted(toolchain.module(module, checksum).glob(files))
    ]
    _crds_path().write_text("\n---\n".join(crds), encoding="utf-8")
    return recipe


class Traefik(Component, frozen=True, kw_only=True):
    """Traefik, whose objects include the CRDs that they need."""

    def objects(self) -> list[dict[str, Any]]:
        definitions = self.require_built(_crds_path()).read_text(encoding="utf-8")
        return [*parse_documents(definitions), *super().objects()]


SYSTEM = Traefik(
    name="traefik",
    title="Traefik ×2",
    purpose="gateway",
    images=(
        program.from_conda(f"docker.io/library/traefik:v{PACKAGE.version}", PACKAGE, "traefik").modified(
            lambda: (), _with_crds
        ),
    ),
)
