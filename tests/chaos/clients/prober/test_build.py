"""The in-cluster prober's binaries are compiled reproducibly from prober.c, and are not in git."""

from __future__ import annotations

import subprocess
import tomllib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from evenkeel.artifacts.tools import ArtifactError
from evenkeel.chaos.clients.prober import inside
from evenkeel.chaos.clients.prober.inside import build

pytestmark = pytest.mark.integration


ROOT = Path(__file__).parents[4]


HOST = build.host_architecture()


@pytest.fixture
def not_shipped(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """Make this an installation from source with an empty cache: no binary matches the source."""
    changed = tmp_path / "prober.c"
    changed.write_bytes(build.SOURCE.read_bytes() + b"\n")
    monkeypatch.setattr(build, "SOURCE", changed)
    monkeypatch.setenv("EVENKEEL_CACHE", str(tmp_path / "cache"))


def test_the_binary_is_identical_to_a_rebuild_from_source(tmp_path: Path) -> None:
    binary = inside.binary(HOST)
    identical = build.compile_binary(HOST, tmp_path).read_bytes() == binary.read_bytes()
    assert identical, f"{binary} differs from a rebuild; delete it and run `make prober`"


@pytest.mark.usefixtures("not_shipped")
def test_concurrent_first_uses_compile_one_architecture_once(tmp_path: Path) -> None:
    messages: list[str] = []
    with ThreadPoolExecutor() as pool:
        (binary,) = set(pool.map(lambda _: inside.binary(HOST, messages.append), range(3)))
    assert build.is_up_to_date(binary)
    assert list((tmp_path / "cache").rglob("prober.*")) == [binary]
    assert sum("compiling the in-cluster prober" in message for message in messages) == 1
    assert inside.binary(HOST, pytest.fail) == binary


@pytest.mark.usefixtures("not_shipped")
def test_without_a_compiler_or_a_network_the_error_says_what_to_install(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr(build, "ZIG_VERSION", "0.0.1")
    monkeypatch.setattr(build, "COMPILER_LOCK", tmp_path / "unavailable.lock")
    with pytest.raises(ArtifactError, match=r"could not be downloaded .* install ziglang==0\.0\.1 .* released wheel"):
        inside.binary(HOST)
    assert [path.name for path in (tmp_path / "cache").glob("*/*") if path.is_dir()] == []


def test_another_compiler_version_is_refused(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(build, "ZIG_VERSION", "0.0.1")
    with pytest.raises(build.BuildError, match=r"needs ziglang 0\.0\.1"):
        build.compile_binary("amd64", tmp_path)


def test_an_installation_and_the_checkout_pin_the_same_compiler() -> None:
    pyproject = tomllib.loads((ROOT / "pyproject.toml").read_text())
    pin = f"ziglang=={build.ZIG_VERSION}"
    assert pin in build.COMPILER_LOCK.read_text().split()
    assert pin in pyproject["project"]["optional-dependencies"]["dev"]


@pytest.mark.skipif(not (ROOT / ".git").exists(), reason="not a git checkout")
def test_git_tracks_no_elf_file() -> None:
    listing = subprocess.run(["git", "ls-files", "-z"], cwd=ROOT, capture_output=True, text=True, check=True).stdout
    tracked = [path for name in listing.split("\0") if (path := ROOT / name).is_file()]
    assert build.SOURCE.name in {path.name for path in tracked}
    assert [path for path in tracked if path.read_bytes().startswith(b"\x7fELF")] == []
