"""Builds a containerd root with all images imported and unpacked, which every node then hard-links.

A private containerd does the import, with its own root, state, socket and mount namespace. It touches neither
/run/containerd nor /var/lib/containerd, so the host's containerd or Docker is unaffected.
"""

from __future__ import annotations

import json
import re
import shutil
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from evenkeel.base.timing.waiting import attempts
from evenkeel.lab.artifacts import dockersave
from evenkeel.lab.artifacts.artifacts import ArtifactError, Artifacts, Progress, architecture, run_tool
from evenkeel.lab.artifacts.dockersave import Recipe

_START_TIMEOUT_S = 30.0
_CONFIG = """\
version = 2
root = "{root}"
state = "{state}/run"
disabled_plugins = [
  "io.containerd.grpc.v1.cri",
  "io.containerd.internal.v1.opt",
  "io.containerd.snapshotter.v1.aufs",
  "io.containerd.snapshotter.v1.btrfs",
  "io.containerd.snapshotter.v1.devmapper",
  "io.containerd.snapshotter.v1.native",
  "io.containerd.snapshotter.v1.zfs",
]
[grpc]
  address = "{state}/containerd.sock"
[ttrpc]
  address = "{state}/containerd.sock.ttrpc"
"""
# The label that the CRI plugin puts on its images. Setting it here saves every node's containerd the writes at start.
_CRI_MANAGED_LABEL = "io.cri-containerd.image=managed"


class PullError(ArtifactError):
    """An image cannot be pulled although its registry responds."""


class ContainerdClient:
    """A client of the private containerd."""

    def __init__(self, artifacts: Artifacts, root: Path, socket: Path) -> None:
        self._command = [str(artifacts.programs["ctr"]), "--address", str(socket), "--namespace", "k8s.io"]
        self._env = artifacts.environment()
        self._root = root

    def ctr(self, *arguments: str) -> str:
        """Run `ctr` with these arguments and return its output, or raise `ArtifactError`."""
        return run_tool(f"ctr {' '.join(arguments)}", [*self._command, *arguments], env=self._env)

    def load(self, recipe: Recipe) -> None:
        """Assemble an image and import it."""
        with tempfile.TemporaryDirectory(dir=self._root) as scratch:
            archive = Path(scratch) / "image.tar"
            image = dockersave.save(recipe, archive)
            self.ctr("images", "import", str(archive))
        self._register_with_cri(recipe.reference, image)

    def pull(self, reference: str, *options: str) -> None:
        """Pull an image from its registry and unpack it."""
        try:
            self.ctr("images", "pull", *options, "--platform", f"linux/{architecture()}", reference)
        except ArtifactError as error:
            raise PullError(f"{reference} can't be pulled: {error}") from error
        [digest] = re.findall(r"sha256:[0-9a-f]{64}", self.ctr("images", "ls", f"name=={reference}"))
        content = self._content(digest)
        if "manifests" in content:
            platform = {"os": "linux", "architecture": architecture()}
            content = self._content(
                next(m["digest"] for m in content["manifests"] if platform.items() <= m["platform"].items())
            )
        # The digest of the image's configuration is what CRI calls an image's id.
        self._register_with_cri(reference, content["config"]["digest"])

    def _content(self, digest: str) -> dict[str, Any]:
        return dict(json.loads(self.ctr("content", "get", digest)))

    def _register_with_cri(self, reference: str, image: str) -> None:
        self.ctr("images", "tag", "--force", reference, image)
        for name in (reference, image):
            self.ctr("images", "label", name, _CRI_MANAGED_LABEL)


@contextmanager
def private_containerd(root: Path, artifacts: Artifacts) -> Iterator[ContainerdClient]:
    """Run a private containerd on `root` for the duration of the block, and yield its client.

    Raises:
        ArtifactError: containerd does not start.
    """
    # In /tmp, because a socket's path has 107 characters at most.
    with tempfile.TemporaryDirectory(prefix="evenkeel-", dir="/tmp") as name:
        state = Path(name)
        programs = artifacts.programs
        config = state / "config.toml"
        log = state / "log"
        config.write_text(_CONFIG.format(root=root, state=state))
        with log.open("wb") as out:
            process = subprocess.Popen(
                # It is killed when this process exits, and its mounts stay in its own namespace.
                [
                    *(programs["setpriv"], "--pdeathsig", "KILL"),
                    *(programs["unshare"], "--mount", "--propagation", "private"),
                    *(programs["containerd"], "--config", config),
                ],
                env=artifacts.environment(),
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=out,
            )
        try:
            daemon = ContainerdClient(artifacts, root, state / "containerd.sock")
            _wait_until_ready(daemon, process, log)
            yield daemon
        finally:
            process.terminate()
            try:
                process.wait(20)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()


def _wait_until_ready(daemon: ContainerdClient, process: subprocess.Popen[bytes], log: Path) -> None:
    for _ in attempts(_START_TIMEOUT_S, every_s=0.1):
        try:
            daemon.ctr("images", "ls", "-q")
            return
        except ArtifactError as error:
            lines = log.read_text(errors="replace").strip().splitlines()
            last_error = error
        if skipped := [line for line in lines if "skip loading plugin" in line and "snapshotter.v1.overlayfs" in line]:
            raise ArtifactError(
                f"the cache is on a file system that overlayfs can't use ({skipped[0][-200:]}): "
                "choose a directory on ext4, xfs or btrfs with EVENKEEL_CACHE"
            )
        if process.poll() is not None:
            break
    raise ArtifactError(f"the private containerd does not answer ({last_error}); its last line: {lines[-1:]}")


def build(target: Path, source: Sequence[Recipe | str], artifacts: Artifacts, progress: Progress) -> None:
    """Fill `target` with the images: assembled from recipes, or pulled when they are references."""
    with private_containerd(target, artifacts) as daemon:
        for number, image in enumerate(source, 1):
            if isinstance(image, str):
                progress(f"pulling {image} ({number} of {len(source)})")
                daemon.pull(image)
            else:
                progress(f"assembling {image.reference} ({number} of {len(source)})")
                daemon.load(image)
    shutil.rmtree(target / "tmpmounts", ignore_errors=True)
