"""The container image, assembled without a registry and run by the runc of the lab: no lab is needed for it.

Not by a container engine: what `docker run --read-only` sets is written into runc's configuration here.
"""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
import tarfile
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from evenkeel.lab.artifacts import debian, programs
from evenkeel.lab.artifacts.artifacts import Artifacts
from evenkeel.lab.artifacts.extras import evenkeel
from evenkeel.lab.artifacts.extras.extra import archive

ROOT = Path(__file__).parents[2]
pytestmark = [
    pytest.mark.nightly,  # it is assembled anew whenever a file of Evenkeel has changed
    pytest.mark.skipif(sys.platform != "linux" or os.geteuid() != 0, reason="runc makes namespaces, as root on Linux"),
]
ABOVE = {"containerID": 0, "hostID": 100_000, "size": 65_536}
"""Who is root in the container is nobody outside of it."""


@pytest.fixture(scope="module")
def supply() -> Artifacts:
    """Of the lab's, only the Debian packages: nothing has to be built."""
    unpacked = debian.gather(print)
    path = programs.search_path(Path("/nowhere"), unpacked)
    runc = shutil.which("runc", path=path)
    assert runc is not None
    return Artifacts(
        binaries=Path("/nowhere"),
        root=unpacked,
        path=path,
        library_path=programs.library_path(unpacked),
        env={},
        programs={"runc": Path(runc)},
        template=Path("/nowhere"),
        images={},
        kubernetes="",
    )


@pytest.fixture(scope="module")
def folder() -> Iterator[Path]:
    """For the container's user, who is none of this machine. Only root may enter pytest's own folders."""
    with tempfile.TemporaryDirectory(prefix="evenkeel-image-") as made:
        Path(made).chmod(0o755)
        yield Path(made)


@pytest.fixture(scope="module")
def image(supply: Artifacts, folder: Path) -> tuple[Path, dict[str, Any]]:
    """Its files, and how it is to be run."""
    with tarfile.open(archive(evenkeel.IMAGE, supply, print)) as packed:
        packed.extractall(folder / "packed", filter="data")
    (manifest,) = json.loads((folder / "packed" / "manifest.json").read_text())
    with tarfile.open(folder / "packed" / manifest["Layers"][0]) as layer:
        layer.extractall(folder / "rootfs", filter="fully_trusted")
    for place in ("proc", "sys", "dev"):  # container engines make them where others are mounted
        (folder / "rootfs" / place).mkdir()
    return folder / "rootfs", json.loads((folder / "packed" / manifest["Config"]).read_text())["config"]


def test_it_audits_manifests_in_one_line_without_root_on_a_disk_that_is_read_only(
    image: tuple[Path, dict[str, Any]], supply: Artifacts, folder: Path, tmp_path: Path
) -> None:
    rootfs, config = image
    manifests = shutil.copytree(ROOT / "examples" / "classic-mistakes", folder / "work")
    subprocess.run([supply.programs["runc"], "spec"], cwd=tmp_path, check=True)
    spec = json.loads((tmp_path / "config.json").read_text())
    user, _, group = config["User"].partition(":")
    work = {"destination": "/work", "type": "bind", "source": str(manifests), "options": ["rbind", "ro"]}
    spec["process"] |= {
        "terminal": False,
        "user": {"uid": int(user), "gid": int(group)},
        "args": [*config["Entrypoint"], "audit", "--manifests", "/work"],
        "env": config["Env"],
        "cwd": config["WorkingDir"],
        "capabilities": {},
    }
    spec["root"] = {"path": str(rootfs), "readonly": True}
    spec["mounts"] += [work, {"destination": "/tmp", "type": "tmpfs", "source": "tmpfs", "options": ["mode=1777"]}]
    spec["linux"]["namespaces"].append({"type": "user"})
    spec["linux"] |= {"uidMappings": [ABOVE], "gidMappings": [ABOVE]}
    (tmp_path / "config.json").write_text(json.dumps(spec))
    runc = [supply.programs["runc"], "--root", tmp_path / "state", "run", "--bundle", tmp_path, "evenkeel-image-test"]
    done = subprocess.run(runc, env=supply.environment(), capture_output=True, text=True, check=False)
    assert done.returncode == 1, done.stdout + done.stderr
    assert "If a node dies, all 5 services may go down." in done.stdout
    assert done.stdout.splitlines()[-1].startswith("FAIL ")
