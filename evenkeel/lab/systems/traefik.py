"""Traefik: a gateway for the Gateway API. The definitions of its objects come with the source of their projects."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from evenkeel.lab.artifacts import gotools
from evenkeel.lab.artifacts.artifacts import Artifacts, Progress
from evenkeel.lab.artifacts.conda import Package
from evenkeel.lab.artifacts.dockersave import Recipe
from evenkeel.lab.artifacts.extras import program
from evenkeel.lab.systems.system import Addition, documents

PACKAGE = Package(
    name="traefik", version="3.6.12", sha256="80090d7522f2fb97a6d61cef853fab8e1dfda0155fb85447832831e23c0c91d8"
)
DEFINITIONS = {
    "sigs.k8s.io/gateway-api@v1.4.0": ("h1:ZwlNM6zOHq0h3WUX2gfByPs2yAEsy/EenYJB78jpQfQ=", "config/crd/standard/*.yaml"),
    f"github.com/traefik/traefik/v3@v{PACKAGE.version}": (
        "h1:6pe4s7aaDTQs+AsF7KP3sM/xnq7zOVvibRQe5tw9eFo=",
        "docs/content/reference/dynamic-configuration/traefik.io_*.yaml",
    ),
}
"""Module → its checksum, and where in it they are."""


def _definitions() -> Path:
    """They are kept with the program."""
    return PACKAGE.home / "definitions.yaml"


def _with_definitions(recipe: Recipe, supply: Artifacts, progress: Progress) -> Recipe:
    tools = gotools.toolchain(progress)
    found = [
        file.read_text(encoding="utf-8")
        for module, (checksum, files) in DEFINITIONS.items()
        for file in sorted(tools.module(module, checksum).glob(files))
    ]
    _definitions().write_text("\n---\n".join(found), encoding="utf-8")
    return recipe


class Gateway(Addition, frozen=True, kw_only=True):
    """Its objects are of kinds that it brings along."""

    def objects(self) -> list[dict[str, Any]]:
        definitions = self.built(_definitions()).read_text(encoding="utf-8")
        return [*documents(definitions), *super().objects()]


SYSTEM = Gateway(
    name="traefik",
    title="Traefik ×2",
    purpose="gateway",
    images=(
        program.of_conda(f"docker.io/library/traefik:v{PACKAGE.version}", PACKAGE, "traefik").changed(
            lambda: (), _with_definitions
        ),
    ),
)
