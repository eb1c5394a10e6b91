"""The in-cluster prober's binaries are compiled reproducibly from prober.c, and are not in git."""

from __future__ import annotations

import subprocess
import tomllib
from pathlib import Path

import pytest

from evenkeel.chaos.prober import inside
from evenkeel.chaos.prober.inside import build

pytestmark = pytest.mark.integration


ROOT = Path(__file__).parents[3]


@pytest.mark.parametrize("architecture", inside.architectures())
def test_each_binary_is_identical_to_a_rebuild_from_source(architecture: str, tmp_path: Path) -> None:
    binary = inside.binary(architecture)
    identical = build.compile_binary(architecture, tmp_path).read_bytes() == binary.read_bytes()
    assert identical, f"{binary} differs from a rebuild; delete it and run `make prober`"


def test_a_missing_binary_is_reported_with_the_command_that_builds_it(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr(build, "binary_path", lambda architecture: tmp_path / f"prober.{architecture}")
    with pytest.raises(inside.NotBuiltError, match=r"prober\.amd64 is missing; run `make prober`"):
        inside.binary("amd64")


def test_a_binary_is_refused_after_its_source_has_changed(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    assert inside.binary("amd64")
    changed = tmp_path / "prober.c"
    changed.write_bytes(build.SOURCE.read_bytes() + b"\n")
    monkeypatch.setattr(build, "SOURCE", changed)
    with pytest.raises(inside.NotBuiltError, match=r"prober\.amd64 is out of date; run `make prober`"):
        inside.binary("amd64")


def test_another_compiler_version_is_refused(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(build, "ZIG_VERSION", "0.0.1")
    with pytest.raises(build.BuildError, match=r"needs ziglang 0\.0\.1"):
        build.compile_binary("amd64", tmp_path)


def test_the_wheel_and_the_checkout_pin_the_same_compiler() -> None:
    pyproject = tomllib.loads((ROOT / "pyproject.toml").read_text())
    pin = f"ziglang=={build.ZIG_VERSION}"
    assert pin in pyproject["build-system"]["requires"]
    assert pin in pyproject["project"]["optional-dependencies"]["dev"]


@pytest.mark.skipif(not (ROOT / ".git").exists(), reason="not a git checkout")
def test_git_tracks_no_elf_file() -> None:
    listing = subprocess.run(["git", "ls-files", "-z"], cwd=ROOT, capture_output=True, text=True, check=True).stdout
    tracked = [path for name in listing.split("\0") if (path := ROOT / name).is_file()]
    assert build.SOURCE.name in {path.name for path in tracked}
    assert [path for path in tracked if path.read_bytes().startswith(b"\x7fELF")] == []
