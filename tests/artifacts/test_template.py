"""A private containerd fills the image store that nodes are cloned from, and leaves no process or mount behind."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Iterator
from pathlib import Path

import psutil
import pytest

from evenkeel.artifacts.cache import cache_root
from evenkeel.artifacts.tools import architecture
from evenkeel.lab.artifacts import Artifacts, prepare, template
from evenkeel.lab.artifacts.dockersave import File, Recipe
from evenkeel.lab.artifacts.template import ContainerdClient, PullError, private_containerd
from evenkeel.lab.machines import node
from tests.artifacts.registry import serving
from tests.processes import is_running

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="lab")]

SAMPLE = "registry.example/sample:v1"


def ignore_progress(_: str) -> None:
    return


@pytest.fixture(scope="module")
def artifacts() -> Artifacts:
    return prepare(ignore_progress)


@pytest.fixture
def home(tmp_path: Path) -> Iterator[Path]:
    """Yield a directory on the cache's file system, where the templates are stored."""
    with tempfile.TemporaryDirectory(dir=cache_root(), prefix="test-") as name:
        yield Path(name)


def recipe(artifacts: Artifacts) -> Recipe:
    pause = File(source=artifacts.programs["catatonit"], capability="cap_net_bind_service")
    return Recipe(reference=SAMPLE, files={"/pause": pause}, entrypoint=("/pause", "-P"))


def list_images(daemon: ContainerdClient) -> dict[str, str]:
    """Return the lines of `ctr images ls` by image reference."""
    lines = daemon.ctr("images", "ls").splitlines()[1:]
    return {line.split()[0]: line for line in lines}


def unpacked_pause_files(root: Path) -> list[Path]:
    return list(root.glob("io.containerd.snapshotter.v1.overlayfs/snapshots/*/fs/pause"))


def test_an_assembled_image_is_imported_unpacked_and_known_to_cri(artifacts: Artifacts, home: Path) -> None:
    template.build(home / "t", [recipe(artifacts)], artifacts, ignore_progress)
    (program,) = unpacked_pause_files(home / "t")
    assert program.read_bytes() == artifacts.programs["catatonit"].read_bytes()
    assert os.getxattr(program, "security.capability")[:8] == bytes.fromhex("0100000200040000")
    with private_containerd(home / "t", artifacts) as daemon:
        images = list_images(daemon)
        assert "io.cri-containerd.image=managed" in images[SAMPLE]
        assert len([name for name in images if name.startswith("sha256:")]) == 1
        assert "complete" in daemon.ctr("images", "check", f"name=={SAMPLE}")


def test_a_pulled_image_is_unpacked_under_the_id_of_this_architecture(artifacts: Artifacts, home: Path) -> None:
    with serving(recipe(artifacts), architecture()) as (host, image), private_containerd(home, artifacts) as daemon:
        daemon.pull(f"{host}/sample:v1", "--plain-http")
        assert {f"{host}/sample:v1", image} == list_images(daemon).keys()
    assert len(unpacked_pause_files(home)) == 1


def test_missing_image_error_names_the_image(artifacts: Artifacts, home: Path) -> None:
    raises_pull_error = pytest.raises(PullError, match=r"/missing:v1 can't be pulled")
    with (
        serving(recipe(artifacts), architecture()) as (host, _),
        private_containerd(home, artifacts) as daemon,
        raises_pull_error,
    ):
        daemon.pull(f"{host}/missing:v1", "--plain-http")


def is_containerd(process: psutil.Process) -> bool:
    """Return whether the process is containerd. A running lab also starts short-lived health check processes."""
    try:
        return process.name() == "containerd"
    except psutil.NoSuchProcess:
        return False


def test_a_private_containerd_ends_with_the_block_and_leaves_no_mount(artifacts: Artifacts, home: Path) -> None:
    mounts = Path("/proc/self/mounts").read_text()
    before = {p.pid for p in psutil.process_iter()}
    with private_containerd(home, artifacts):
        [daemon] = [p for p in psutil.Process().children(recursive=True) if p.pid not in before and is_containerd(p)]
        children = [daemon, *daemon.children(recursive=True)]
        assert "/run/containerd" not in " ".join(c.laddr for c in daemon.net_connections("unix"))
    assert not [p for p in children if is_running(p)]
    assert Path("/proc/self/mounts").read_text() == mounts


def test_a_node_shares_the_templates_files_and_owns_its_databases(artifacts: Artifacts, home: Path) -> None:
    template.build(home / "t", [recipe(artifacts)], artifacts, ignore_progress)
    node.clone(home / "t", home / "node")
    (template_file,) = unpacked_pause_files(home / "t")
    (node_file,) = unpacked_pause_files(home / "node")
    assert template_file.samefile(node_file)
    databases = list((home / "t").rglob("*.db"))
    assert len(databases) == 2
    for database in databases:
        assert not database.samefile(home / "node" / database.relative_to(home / "t"))
    with private_containerd(home / "node", artifacts) as daemon:
        assert "complete" in daemon.ctr("images", "check", f"name=={SAMPLE}")
