"""Only the pinned build of a conda-forge package is accepted, and a missing conda client is reported."""

from __future__ import annotations

from pathlib import Path

import pytest
from msgspec.structs import replace

from evenkeel.kube.artifacts import conda
from evenkeel.lab.artifacts import ArtifactError
from evenkeel.lab.systems.traefik import PACKAGE


@pytest.fixture(autouse=True)
def cache(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("EVENKEEL_CACHE", str(tmp_path))


def test_package_with_a_wrong_checksum_is_rejected() -> None:
    if not conda.find_client():
        pytest.skip("micromamba, which fetches such programs, is not on PATH")
    mismatched = replace(PACKAGE, sha256="0" * 64)
    with pytest.raises(ArtifactError, match="could not install traefik"):
        mismatched.unpacked(print)
    assert not mismatched.home.exists()


def test_missing_conda_client_error_says_what_to_install(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(ArtifactError, match="none of micromamba, mamba, conda is on PATH; install one of them"):
        PACKAGE.unpacked(print)
