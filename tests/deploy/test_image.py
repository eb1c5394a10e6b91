"""The container image, assembled without a registry and run by runc. No lab is started.

The settings of `docker run --read-only` are written directly into runc's configuration.
"""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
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
    pytest.mark.nightly(part="standalone"),  # the image is rebuilt whenever a file of Evenkeel has changed
    pytest.mark.skipif(sys.platform != "linux" or os.geteuid() != 0, reason="runc makes namespaces, as root on Linux"),
]
ID_MAPPING = {"containerID": 0, "hostID": 100_000, "size": 65_536}
"""Maps root in the container to an unprivileged user on the host."""


@pytest.fixture(scope="module")
def artifacts() -> Artifacts:
    """Return artifacts with only the lab's Debian packages, so that nothing has to be built."""
    unpacked = debian.ensure_unpacked(print)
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
    """Yield a directory that the container's user can read. Only root may enter pytest's own directories."""
    with tempfile.TemporaryDirectory(prefix="evenkeel-image-") as path:
        Path(path).chmod(0o755)
        yield Path(path)


def unpack(file: Path, directory: Path) -> None:
    # `tarfile` needs an extraction filter in new versions of Python, and Debian 12's Python accepts none.
    directory.mkdir()
    subprocess.run(["tar", "--extract", f"--file={file}", f"--directory={directory}"], check=True)


@pytest.fixture(scope="module")
def image(artifacts: Artifacts, folder: Path) -> tuple[Path, dict[str, Any]]:
    """Return the image's root file system and its runtime configuration."""
    unpack(archive(evenkeel.IMAGE, artifacts, print), folder / "packed")
    (manifest,) = json.loads((folder / "packed" / "manifest.json").read_text())
    unpack(folder / "packed" / manifest["Layers"][0], folder / "rootfs")
    for mount_point in ("proc", "sys", "dev"):  # mount points that a container engine would create
        (folder / "rootfs" / mount_point).mkdir()
    return folder / "rootfs", json.loads((folder / "packed" / manifest["Config"]).read_text())["config"]


def test_image_audits_manifests_as_non_root_with_a_read_only_root_file_system(
    image: tuple[Path, dict[str, Any]], artifacts: Artifacts, folder: Path, tmp_path: Path
) -> None:
    rootfs, config = image
    manifests = shutil.copytree(ROOT / "examples" / "classic-mistakes", folder / "work")
    subprocess.run([artifacts.programs["runc"], "spec"], cwd=tmp_path, check=True)
    spec = json.loads((tmp_path / "config.json").read_text())
    user, _, group = config["User"].partition(":")
    work = {"destination": "/work", "type": "bind", "source": str(manifests), "options": ["rbind", "ro"]}
    spec["process"] |= {
        "terminal": False,
        "user": {"uid": int(user), "gid": int(group)},
        "args": [*config["Entrypoint"], "audit", "/work"],
        "env": config["Env"],
        "cwd": config["WorkingDir"],
        "capabilities": {},
    }
    spec["root"] = {"path": str(rootfs), "readonly": True}
    spec["mounts"] += [work, {"destination": "/tmp", "type": "tmpfs", "source": "tmpfs", "options": ["mode=1777"]}]
    spec["linux"]["namespaces"].append({"type": "user"})
    spec["linux"] |= {"uidMappings": [ID_MAPPING], "gidMappings": [ID_MAPPING]}
    (tmp_path / "config.json").write_text(json.dumps(spec))
    runc = [
        artifacts.programs["runc"],
        "--root",
        tmp_path / "state",
        "run",
        "--bundle",
        tmp_path,
        "evenkeel-image-test",
    ]
    result = subprocess.run(runc, env=artifacts.environment(), capture_output=True, text=True, check=False)
    assert result.returncode == 1, result.stdout + result.stderr
    assert "2 of 7 evaluated services do not survive the failure of a node" in result.stdout
    assert result.stdout.splitlines()[-1].startswith("FAIL ")
