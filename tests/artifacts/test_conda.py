"""Programs of conda-forge: only the build that is known is taken, and whoever can't fetch it learns what to install."""

from __future__ import annotations

from pathlib import Path

import pytest
from msgspec.structs import replace

from evenkeel.lab.artifacts import ArtifactError, conda
from evenkeel.lab.systems.traefik import PACKAGE


@pytest.fixture(autouse=True)
def cache(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("EVENKEEL_CACHE", str(tmp_path))


def test_another_build_than_the_known_one_is_not_taken() -> None:
    if not conda.fetcher():
        pytest.skip("micromamba, which fetches such programs, is not on PATH")
    other = replace(PACKAGE, sha256="0" * 64)
    with pytest.raises(ArtifactError, match="could not install traefik"):
        other.unpacked(print)
    assert not other.home.exists()


def test_who_has_nothing_to_fetch_it_with_is_told_what_to_install(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(ArtifactError, match="micromamba, mamba, conda are not on PATH: install one of them"):
        PACKAGE.unpacked(print)
