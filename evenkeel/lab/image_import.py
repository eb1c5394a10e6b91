"""Imports extra images into the nodes of a running lab."""

from __future__ import annotations

import subprocess
from collections.abc import Sequence
from pathlib import Path

from evenkeel.artifacts.tools import Progress
from evenkeel.base.timing.waiting import run_concurrently
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.lab.artifacts.extras.extra import ExtraImage, archive
from evenkeel.lab.machines import node as machine
from evenkeel.lab.machines import power
from evenkeel.lab.machines.power import Boot
from evenkeel.lab.spec import LabSpec

_CTR = ("ctr", "--namespace", "k8s.io", "images")
_IMPORT_TIMEOUT_S = 120.0


def load_images(
    spec: LabSpec, images: Sequence[ExtraImage], progress: Progress, *, include_control_planes: bool = False
) -> None:
    """Build the images if necessary, and import them into every running node that runs workloads.

    Raises:
        ClusterError: An image cannot be built or imported.
    """
    # The workload nodes are the workers, or the control-plane nodes in a lab without workers.
    nodes = spec.nodes if include_control_planes else spec.workload_nodes
    boots = [boot for node in nodes if (boot := power.current_boot(node.root))]
    for image in images:
        file = archive(image, spec.artifacts, progress)
        run_concurrently(lambda boot: _import(boot, image.reference, file), boots)  # noqa: B023 called within this iteration


def _import(boot: Boot, image: str, file: Path) -> None:
    if image in machine.check_output(boot, [*_CTR, "ls", "--quiet", f"name=={image}"]).split():
        return
    argv = machine.command_line(boot, [*_CTR, "import", "-"])
    with file.open("rb") as source:
        result = subprocess.run(
            argv, stdin=source, capture_output=True, text=True, timeout=_IMPORT_TIMEOUT_S, check=False
        )
    if result.returncode:
        raise ClusterError(f"image {image} can't be imported into a lab node: {result.stderr.strip()[-300:]}")
