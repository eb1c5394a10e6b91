"""Kubernetes comes from conda-forge if the newest release would have to be built and was not requested."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from evenkeel.artifacts import conda, conda_kubernetes, downloads
from evenkeel.kube.clusters.versions import PACKAGED_KUBERNETES
from evenkeel.lab.artifacts import ArtifactError

pytestmark = pytest.mark.integration


@pytest.fixture
def only_conda_available(monkeypatch: pytest.MonkeyPatch) -> None:
    """Simulate a host that has micromamba and cannot download Kubernetes releases."""
    monkeypatch.delenv("EVENKEEL_KUBERNETES", raising=False)
    monkeypatch.setattr(conda_kubernetes, "architecture", lambda: "amd64")
    monkeypatch.setattr(conda, "find_client", lambda: "/usr/bin/micromamba")
    monkeypatch.setattr(downloads, "reachable", lambda _url: False)


def test_packages_have_every_binary_in_the_declared_version(tmp_path: Path) -> None:
    if not conda.find_client():
        pytest.skip("micromamba, which fetches such programs, is not on PATH")
    conda_kubernetes.fetch(tmp_path, print)
    assert {program.name for program in tmp_path.iterdir()} == {
        binary.name for binary in conda_kubernetes.KUBERNETES.binaries
    }
    for program in tmp_path.iterdir():
        arguments = ["version", "-o", "json", "--client"] if program.name == "kubectl" else ["--version"]
        arguments = ["version", "-o", "short"] if program.name == "kubeadm" else arguments
        output = subprocess.run([program, *arguments], capture_output=True, text=True, check=True).stdout
        assert PACKAGED_KUBERNETES in output, program.name


@pytest.mark.usefixtures("only_conda_available")
def test_packages_are_preferred_over_building() -> None:
    assert conda_kubernetes.is_preferred()


@pytest.mark.usefixtures("only_conda_available")
def test_newest_release_is_used_if_it_can_be_downloaded(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(downloads, "reachable", lambda _url: True)
    assert not conda_kubernetes.is_preferred()


@pytest.mark.usefixtures("only_conda_available")
def test_newest_release_is_built_without_a_conda_client(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(conda, "find_client", lambda: "")
    assert not conda_kubernetes.is_preferred()


@pytest.mark.usefixtures("only_conda_available")
def test_evenkeel_kubernetes_accepts_only_newest(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("EVENKEEL_KUBERNETES", "newest")
    assert not conda_kubernetes.is_preferred()
    monkeypatch.setenv("EVENKEEL_KUBERNETES", "v1.30.0")
    with pytest.raises(
        ArtifactError, match=r"EVENKEEL_KUBERNETES is 'v1\.30\.0', but its only valid value is `newest`"
    ):
        conda_kubernetes.is_preferred()
