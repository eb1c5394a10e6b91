"""Imports extra images that a test needs on the nodes of a running lab."""

from __future__ import annotations

import subprocess
from collections.abc import Sequence
from pathlib import Path

from evenkeel.clusters.cluster import ClusterError
from evenkeel.lab.artifacts.artifacts import Progress
from evenkeel.lab.artifacts.extras.extra import Extra, archive
from evenkeel.lab.machines import node as machine
from evenkeel.lab.machines import power
from evenkeel.lab.machines.power import Boot
from evenkeel.lab.site import Site
from evenkeel.timing.waiting import together

_CTR = ("ctr", "--namespace", "k8s.io", "images")
_IMPORT_S = 120.0


def deliver(site: Site, images: Sequence[Extra], progress: Progress, *, masters: bool = False) -> None:
    """Assemble what is missing and import it on every node that runs users' pods and is on; `masters`: on control
    planes as well. Raises ClusterError."""
    nodes = site.nodes if masters else site.serving
    boots = [boot for node in nodes if (boot := power.running(node.root))]
    for image in images:
        file = archive(image, site.supply, progress)
        together(lambda boot: _import(boot, image.reference, file), boots)  # noqa: B023 used at once


def _import(boot: Boot, image: str, file: Path) -> None:
    if image in machine.told_by(boot, [*_CTR, "ls", "--quiet", f"name=={image}"]).split():
        return
    argv = machine.shell(boot, [*_CTR, "import", "-"])
    with file.open("rb") as source:
        done = subprocess.run(argv, stdin=source, capture_output=True, text=True, timeout=_IMPORT_S, check=False)
    if done.returncode:
        raise ClusterError(f"image {image}: {done.stderr.strip()[-300:]}")
