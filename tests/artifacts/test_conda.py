"""Only the pinned build of a conda-forge package is accepted, with or without a conda client."""

from __future__ import annotations

import hashlib
import json
import subprocess
import tarfile
from pathlib import Path

import pytest
from msgspec.structs import replace
from typer.testing import CliRunner

from evenkeel.artifacts import conda, renderers
from evenkeel.cli.main import build_app
from evenkeel.lab.artifacts import ArtifactError
from evenkeel.lab.systems.traefik import PACKAGE


@pytest.fixture(autouse=True)
def cache(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("EVENKEEL_CACHE", str(tmp_path))


@pytest.mark.integration
def test_package_with_a_wrong_checksum_is_rejected() -> None:
    if not conda.find_client():
        pytest.skip("micromamba, which fetches such programs, is not on PATH")
    mismatched = replace(PACKAGE, sha256="0" * 64)
    with pytest.raises(ArtifactError, match="could not install traefik"):
        mismatched.unpacked(print)
    assert not mismatched.home.exists()


@pytest.mark.integration
def test_no_channel_of_the_users_is_asked(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Miniconda's default channels refuse whoever has not accepted their terms. Here, a missing folder does."""
    if not (conda.find_client() and conda.is_supported()):
        pytest.skip("this needs a conda client on Linux with x86-64")
    record = {"name": "tool", "version": "1", "build": "0", "build_number": 0, "depends": [], "subdir": "linux-64"}
    files = {"bin/tool": "", "info/files": "bin/tool", "info/index.json": json.dumps(record)}
    channel = tmp_path / "mirror/conda-forge"
    for folder in (tmp_path / "bin", tmp_path / "info", channel / "linux-64", channel / "noarch"):
        folder.mkdir(parents=True)
    with tarfile.open(archive := channel / "linux-64/tool-1-0.tar.bz2", "w:bz2") as tar:
        for name, text in files.items():
            (tmp_path / name).write_text(text)
            tar.add(tmp_path / name, name)
    sha256 = hashlib.sha256(archive.read_bytes()).hexdigest()
    record |= {"sha256": sha256, "size": archive.stat().st_size}
    (channel / "linux-64/repodata.json").write_text(json.dumps({"packages": {archive.name: record}}))
    (channel / "noarch/repodata.json").write_text("{}")
    settings = {
        "channels": [f"file://{tmp_path}/refusing"],
        "custom_channels": {"conda-forge": channel.parent.as_uri()},
    }
    (tmp_path / ".condarc").write_text(json.dumps(settings))
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("CONDARC", str(tmp_path / ".condarc"))
    assert (conda.Package(name="tool", version="1", sha256=sha256).unpacked(print) / "bin/tool").exists()


@pytest.fixture
def bare_machine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Take conda clients, Helm and Kustomize off PATH."""
    if not conda.is_supported():
        pytest.skip("the pinned builds are for Linux on x86-64")
    monkeypatch.setenv("PATH", str(tmp_path))


@pytest.mark.integration
@pytest.mark.usefixtures("bare_machine")
def test_the_advice_for_a_missing_helm_works_without_a_conda_client() -> None:
    assert renderers.find("helm") is None
    _, *arguments = renderers.install_hint("helm").split("`")[1].split()
    result = CliRunner().invoke(build_app(arguments), arguments)
    assert result.exit_code == 0, result.output
    for program in ("helm", "kustomize"):
        version = subprocess.check_output([str(renderers.find(program)), "version"], text=True)
        assert renderers.PACKAGES[program].version in version


@pytest.mark.integration
@pytest.mark.usefixtures("bare_machine")
def test_a_wrong_checksum_is_rejected_without_a_conda_client_too() -> None:
    mismatched = replace(PACKAGE, sha256="0" * 64)
    with pytest.raises(ArtifactError, match=r"could not install traefik: conda-forge has no build .* SHA-256 000"):
        mismatched.unpacked(print)
    assert not mismatched.home.exists()


def test_other_platforms_are_told_another_command(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setattr("platform.system", lambda: "Darwin")
    assert renderers.install_hint("helm").endswith("`brew install helm`")
    result = CliRunner().invoke(build_app([]), ["--install-renderers"])
    assert result.exit_code == 4
    assert "brew install helm" in result.output
