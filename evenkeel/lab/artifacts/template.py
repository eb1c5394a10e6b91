"""A containerd directory with every image imported and unpacked, made once and hard-linked into every node.

A private containerd of our own does it: own root, state and socket, own mount namespace, ended by its pid. Neither
/run/containerd nor /var/lib/containerd is touched, so a host's own containerd or Docker never notices.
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

from evenkeel.lab.artifacts import dockersave
from evenkeel.lab.artifacts.artifacts import ArtifactError, Artifacts, Progress, architecture, told
from evenkeel.lab.artifacts.dockersave import Recipe
from evenkeel.timing.waiting import attempts

_START_S = 30.0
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
# What the CRI plugin sets on images it knows; with it, a node's containerd needs not write any of it at its start.
_MANAGED = "io.cri-containerd.image=managed"


class PullError(ArtifactError):
    """An image's registry answers, but the image can't be had from it."""


class Private:
    """A running containerd of our own and the way to talk to it."""

    def __init__(self, supply: Artifacts, root: Path, socket: Path) -> None:
        self._command = [str(supply.programs["ctr"]), "--address", str(socket), "--namespace", "k8s.io"]
        self._env, self._root = supply.environment(), root

    def ctr(self, *arguments: str) -> str:
        return told(f"ctr {' '.join(arguments)}", [*self._command, *arguments], env=self._env)

    def load(self, recipe: Recipe) -> None:
        """Assemble an image and import it."""
        with tempfile.TemporaryDirectory(dir=self._root) as scratch:
            archive = Path(scratch) / "image.tar"
            image = dockersave.save(recipe, archive)
            self.ctr("images", "import", str(archive))
        self._known(recipe.reference, image)

    def pull(self, reference: str, *options: str) -> None:
        """Pull an image from its registry and unpack it."""
        try:
            self.ctr("images", "pull", *options, "--platform", f"linux/{architecture()}", reference)
        except ArtifactError as error:
            raise PullError(f"{reference} can't be pulled: {error}") from error
        [listed] = re.findall(r"sha256:[0-9a-f]{64}", self.ctr("images", "ls", f"name=={reference}"))
        content = self._content(listed)
        if "manifests" in content:
            here = {"os": "linux", "architecture": architecture()}
            content = self._content(
                next(m["digest"] for m in content["manifests"] if here.items() <= m["platform"].items())
            )
        # The digest of the image's configuration is what CRI calls an image's id.
        self._known(reference, content["config"]["digest"])

    def _content(self, digest: str) -> dict[str, Any]:
        return dict(json.loads(self.ctr("content", "get", digest)))

    def _known(self, reference: str, image: str) -> None:
        self.ctr("images", "tag", "--force", reference, image)
        for name in (reference, image):
            self.ctr("images", "label", name, _MANAGED)


@contextmanager
def private(root: Path, supply: Artifacts) -> Iterator[Private]:
    """Run containerd on `root` for the length of the block."""
    # In /tmp, because a socket's path has 107 characters at most.
    with tempfile.TemporaryDirectory(prefix="evenkeel-", dir="/tmp") as name:
        state, programs = Path(name), supply.programs
        config, log = state / "config.toml", state / "log"
        config.write_text(_CONFIG.format(root=root, state=state))
        with log.open("wb") as out:
            process = subprocess.Popen(
                # Dies with this process, however that ends; sees its own mounts and leaves none.
                [
                    *(programs["setpriv"], "--pdeathsig", "KILL"),
                    *(programs["unshare"], "--mount", "--propagation", "private"),
                    *(programs["containerd"], "--config", config),
                ],
                env=supply.environment(),
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=out,
            )
        try:
            daemon = Private(supply, root, state / "containerd.sock")
            _await(daemon, process, log)
            yield daemon
        finally:
            process.terminate()
            try:
                process.wait(20)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()


def _await(daemon: Private, process: subprocess.Popen[bytes], log: Path) -> None:
    for _ in attempts(_START_S, every_s=0.1):
        try:
            daemon.ctr("images", "ls", "-q")
            return
        except ArtifactError as error:
            lines, said = log.read_text(errors="replace").strip().splitlines(), error
        if skipped := [line for line in lines if "skip loading plugin" in line and "snapshotter.v1.overlayfs" in line]:
            raise ArtifactError(
                f"the cache is on a file system that overlayfs can't use ({skipped[0][-200:]}): "
                "choose a directory on ext4, xfs or btrfs with EVENKEEL_CACHE"
            )
        if process.poll() is not None:
            break
    raise ArtifactError(f"the private containerd does not answer ({said}); its last line: {lines[-1:]}")


def build(building: Path, source: Sequence[Recipe | str], supply: Artifacts, progress: Progress) -> None:
    """Fill `building` with the images: assembled from recipes, or pulled when they are references."""
    with private(building, supply) as daemon:
        for number, image in enumerate(source, 1):
            if isinstance(image, str):
                progress(f"pulling {image} ({number} of {len(source)})")
                daemon.pull(image)
            else:
                progress(f"assembling {image.reference} ({number} of {len(source)})")
                daemon.load(image)
    shutil.rmtree(building / "tmpmounts", ignore_errors=True)
