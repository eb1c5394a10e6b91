"""A private containerd fills the template that nodes are linked from, and leaves nothing of itself behind."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Iterator
from pathlib import Path

import psutil
import pytest

from evenkeel.lab.artifacts import Artifacts, prepare, template
from evenkeel.lab.artifacts.artifacts import architecture
from evenkeel.lab.artifacts.cache import cache_root
from evenkeel.lab.artifacts.dockersave import File, Recipe
from evenkeel.lab.artifacts.template import Private, PullError, private
from evenkeel.lab.machines import node
from tests.artifacts.registry import serving
from tests.processes import runs

pytestmark = pytest.mark.lab

SAMPLE = "registry.example/sample:v1"


def silent(_: str) -> None:
    return


@pytest.fixture(scope="module")
def supply() -> Artifacts:
    return prepare(silent)


@pytest.fixture
def home(tmp_path: Path) -> Iterator[Path]:
    """On the cache's file system, where templates are."""
    with tempfile.TemporaryDirectory(dir=cache_root(), prefix="test-") as name:
        yield Path(name)


def recipe(supply: Artifacts) -> Recipe:
    pause = File(source=supply.programs["catatonit"], capability="cap_net_bind_service")
    return Recipe(reference=SAMPLE, files={"/pause": pause}, entrypoint=("/pause", "-P"))


def listing(daemon: Private) -> dict[str, str]:
    """Reference → the rest of ctr's line about it."""
    lines = daemon.ctr("images", "ls").splitlines()[1:]
    return {line.split()[0]: line for line in lines}


def unpacked(root: Path) -> list[Path]:
    return list(root.glob("io.containerd.snapshotter.v1.overlayfs/snapshots/*/fs/pause"))


def test_an_assembled_image_is_imported_unpacked_and_known_to_cri(supply: Artifacts, home: Path) -> None:
    template.build(home / "t", [recipe(supply)], supply, silent)
    (program,) = unpacked(home / "t")
    assert program.read_bytes() == supply.programs["catatonit"].read_bytes()
    assert os.getxattr(program, "security.capability")[:8] == bytes.fromhex("0100000200040000")
    with private(home / "t", supply) as daemon:
        found = listing(daemon)
        assert "io.cri-containerd.image=managed" in found[SAMPLE]
        assert len([name for name in found if name.startswith("sha256:")]) == 1
        assert "complete" in daemon.ctr("images", "check", f"name=={SAMPLE}")


def test_a_pulled_image_is_unpacked_under_the_id_of_this_architecture(supply: Artifacts, home: Path) -> None:
    with serving(recipe(supply), architecture()) as (host, image), private(home, supply) as daemon:
        daemon.pull(f"{host}/sample:v1", "--plain-http")
        assert {f"{host}/sample:v1", image} == listing(daemon).keys()
    assert len(unpacked(home)) == 1


def test_an_image_its_registry_does_not_have_is_named(supply: Artifacts, home: Path) -> None:
    refused = pytest.raises(PullError, match=r"/missing:v1 can't be pulled")
    with serving(recipe(supply), architecture()) as (host, _), private(home, supply) as daemon, refused:
        daemon.pull(f"{host}/missing:v1", "--plain-http")


def is_containerd(process: psutil.Process) -> bool:
    """A lab of this process starts others all the time, and they end as soon: its balancers' checks."""
    try:
        return process.name() == "containerd"
    except psutil.NoSuchProcess:
        return False


def test_a_private_containerd_ends_with_the_block_and_leaves_no_mount(supply: Artifacts, home: Path) -> None:
    mounts = Path("/proc/self/mounts").read_text()
    before = {p.pid for p in psutil.process_iter()}
    with private(home, supply):
        [daemon] = [p for p in psutil.Process().children(recursive=True) if p.pid not in before and is_containerd(p)]
        children = [daemon, *daemon.children(recursive=True)]
        assert "/run/containerd" not in " ".join(c.laddr for c in daemon.net_connections("unix"))
    assert not [p for p in children if runs(p)]
    assert Path("/proc/self/mounts").read_text() == mounts


def test_a_node_shares_the_templates_files_and_owns_its_databases(supply: Artifacts, home: Path) -> None:
    template.build(home / "t", [recipe(supply)], supply, silent)
    node.clone(home / "t", home / "node")
    (theirs,), (ours,) = unpacked(home / "t"), unpacked(home / "node")
    assert theirs.samefile(ours)
    databases = list((home / "t").rglob("*.db"))
    assert len(databases) == 2
    for database in databases:
        assert not database.samefile(home / "node" / database.relative_to(home / "t"))
    with private(home / "node", supply) as daemon:
        assert "complete" in daemon.ctr("images", "check", f"name=={SAMPLE}")
