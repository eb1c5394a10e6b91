"""A host that cannot run the lab is rejected early, with an alternative."""

from __future__ import annotations

import os
import platform
import shutil
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace

import pytest

from evenkeel.artifacts.gotools import build_parallelism, parse_version, required_version
from evenkeel.artifacts.tools import ArtifactError
from evenkeel.lab.artifacts.programs import search_path, verify
from evenkeel.lab.artifacts.requirements import check_free_disk, check_host


@pytest.fixture(autouse=True)
def suitable_host(monkeypatch: pytest.MonkeyPatch) -> None:
    """Simulate a host that meets all requirements."""
    monkeypatch.setattr(platform, "system", lambda: "Linux")
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    set_installed_programs(monkeypatch, lambda _: True)


def set_installed_programs(monkeypatch: pytest.MonkeyPatch, is_installed: Callable[[str], bool]) -> None:
    monkeypatch.setattr(shutil, "which", lambda name, **_: f"/usr/bin/{name}" if is_installed(name) else None)


def test_suitable_host_is_accepted() -> None:
    check_host()


def test_non_linux_host_is_rejected_with_an_alternative(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(platform, "system", lambda: "Darwin")
    with pytest.raises(ArtifactError, match=r"needs Linux.*this is Darwin.*CLUSTER=kubeconfig"):
        check_host()


def test_missing_root_error_suggests_sudo_or_a_manifest_audit(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os, "geteuid", lambda: 1000)
    with pytest.raises(ArtifactError, match=r"needs root.*sudo make.*audit DIR"):
        check_host()


def test_without_debian_packages_the_missing_tools_are_named(monkeypatch: pytest.MonkeyPatch) -> None:
    set_installed_programs(monkeypatch, lambda name: not name.startswith(("apt", "dpkg")))
    with pytest.raises(ArtifactError, match=r"apt-get, dpkg-deb are not available"):
        check_host()


def test_kind_is_suggested_only_if_docker_is_installed(monkeypatch: pytest.MonkeyPatch) -> None:
    set_installed_programs(monkeypatch, lambda name: name == "docker")
    with pytest.raises(ArtifactError, match="kind"):
        check_host()
    set_installed_programs(monkeypatch, lambda name: False)
    with pytest.raises(ArtifactError) as error:
        check_host()
    assert "kind" not in str(error.value)


def test_cache_path_with_a_space_is_rejected(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("EVENKEEL_CACHE", "/with a space")
    with pytest.raises(ArtifactError, match=r"must not contain spaces or colons.*EVENKEEL_CACHE"):
        check_host()


def test_a_full_disk_is_refused_before_anything_is_built(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(shutil, "disk_usage", lambda _: SimpleNamespace(free=1 << 30))
    with pytest.raises(ArtifactError, match=r"has 1\.0 GiB free, 12 GiB are needed.*EVENKEEL_CACHE"):
        check_free_disk(tmp_path / "not" / "there", 12 << 30)


@pytest.mark.parametrize(
    ("output", "version"),
    [
        ("go version go1.26.8 linux/amd64", (1, 26, 8)),
        ("go version go1.19 linux/arm64", (1, 19)),
        ("go version devel +abc linux/amd64", ()),
        ("", ()),
    ],
)
def test_go_version_is_parsed(output: str, version: tuple[int, ...]) -> None:
    assert parse_version(output) == version


def test_required_go_version_is_between_an_old_and_a_new_release() -> None:
    assert (
        parse_version("go version go1.19.8 linux/amd64")
        < required_version()
        <= parse_version("go version go1.27.0 linux/amd64")
    )


def test_build_parallelism_is_limited_by_cores_and_memory() -> None:
    assert build_parallelism(16, 64 << 30) == 16
    assert build_parallelism(16, 4 << 30) == 2
    assert build_parallelism(2, 1 << 30) == 1


def test_the_unpacked_programs_come_before_the_hosts(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", "/usr/bin::relative:/opt/go/bin")
    path = search_path(Path("/bin-dir"), Path("/root-dir")).split(":")
    assert path[:3] == ["/bin-dir", "/root-dir/usr/sbin", "/root-dir/usr/bin"]
    assert path.index("/root-dir/bin") < path.index("/usr/bin") < path.index("/opt/go/bin")
    assert "relative" not in path
    assert "/usr/sbin" in path


def test_a_program_that_does_not_run_or_lacks_a_feature_is_named(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    balancer = tmp_path / "haproxy"
    broken = tmp_path / "runc"
    good = tmp_path / "tini"
    balancer.write_text("#!/bin/sh\necho -NS\n")
    broken.write_text("#!/bin/sh\necho 'error while loading shared libraries' >&2; exit 127\n")
    good.write_text("#!/bin/sh\necho fine\n")
    for file in (balancer, broken, good):
        file.chmod(0o755)
    version_flags = {"haproxy": "-vv", "runc": "--version", "tini": "--version"}
    monkeypatch.setattr("evenkeel.lab.artifacts.programs.PROGRAMS", version_flags)
    with pytest.raises(ArtifactError) as error:
        verify({name: tmp_path / name for name in version_flags}, {})
    assert "no '+NS'" in str(error.value)
    assert "shared libraries" in str(error.value)
    assert "tini" not in str(error.value)
