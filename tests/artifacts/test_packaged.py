"""Kubernetes of conda-forge is taken where the newest would have to be built, and nobody asked for that."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from evenkeel.lab.artifacts import ArtifactError, conda, downloads, packaged
from evenkeel.lab.artifacts.versions import PACKAGED_KUBERNETES


@pytest.fixture
def downloadable(monkeypatch: pytest.MonkeyPatch) -> None:
    """As on a machine that has micromamba and can't download Kubernetes."""
    monkeypatch.delenv("EVENKEEL_KUBERNETES", raising=False)
    monkeypatch.setattr(packaged, "architecture", lambda: "amd64")
    monkeypatch.setattr(conda, "fetcher", lambda: "/usr/bin/micromamba")
    monkeypatch.setattr(downloads, "reachable", lambda _url: False)


def test_the_packages_have_every_program_of_the_version_that_is_claimed(tmp_path: Path) -> None:
    if not conda.fetcher():
        pytest.skip("micromamba, which fetches such programs, is not on PATH")
    packaged.fetch(tmp_path, print)
    assert {program.name for program in tmp_path.iterdir()} == {binary.name for binary in packaged.KUBERNETES.binaries}
    for program in tmp_path.iterdir():
        asked = ["version", "-o", "json", "--client"] if program.name == "kubectl" else ["--version"]
        asked = ["version", "-o", "short"] if program.name == "kubeadm" else asked
        said = subprocess.run([program, *asked], capture_output=True, text=True, check=True).stdout
        assert PACKAGED_KUBERNETES in said, program.name


@pytest.mark.usefixtures("downloadable")
def test_they_are_taken_where_the_newest_would_have_to_be_built() -> None:
    assert packaged.quickest()


@pytest.mark.usefixtures("downloadable")
def test_the_newest_is_taken_where_it_can_be_downloaded(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(downloads, "reachable", lambda _url: True)
    assert not packaged.quickest()


@pytest.mark.usefixtures("downloadable")
def test_the_newest_is_built_where_nothing_fetches_the_packages(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(conda, "fetcher", lambda: "")
    assert not packaged.quickest()


@pytest.mark.usefixtures("downloadable")
def test_who_asks_for_the_newest_gets_it_and_another_wish_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("EVENKEEL_KUBERNETES", "newest")
    assert not packaged.quickest()
    monkeypatch.setenv("EVENKEEL_KUBERNETES", "v1.30.0")
    with pytest.raises(ArtifactError, match=r"EVENKEEL_KUBERNETES is 'v1\.30\.0': only `newest` is known"):
        packaged.quickest()
