"""A machine that can't run the lab says so at once, and what can be done instead."""

from __future__ import annotations

import os
import platform
import shutil
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace

import pytest

from evenkeel.lab.artifacts.artifacts import ArtifactError
from evenkeel.lab.artifacts.gotools import parse_version, wanted, workers
from evenkeel.lab.artifacts.needs import refuse_unless_possible, refuse_without_disk
from evenkeel.lab.artifacts.programs import search_path, verify


@pytest.fixture(autouse=True)
def machine(monkeypatch: pytest.MonkeyPatch) -> None:
    """One that has all it takes."""
    monkeypatch.setattr(platform, "system", lambda: "Linux")
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    has(monkeypatch, lambda _: True)


def has(monkeypatch: pytest.MonkeyPatch, program: Callable[[str], bool]) -> None:
    monkeypatch.setattr(shutil, "which", lambda name, **_: f"/usr/bin/{name}" if program(name) else None)


def test_a_machine_with_all_it_takes_is_accepted() -> None:
    refuse_unless_possible()


def test_another_system_is_refused_with_an_alternative(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(platform, "system", lambda: "Darwin")
    with pytest.raises(ArtifactError, match=r"needs Linux.*this is Darwin.*CLUSTER=kubeconfig"):
        refuse_unless_possible()


def test_without_root_the_way_on_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os, "geteuid", lambda: 1000)
    with pytest.raises(ArtifactError, match=r"needs root.*sudo make.*audit --manifests"):
        refuse_unless_possible()


def test_without_debian_packages_the_missing_tools_are_named(monkeypatch: pytest.MonkeyPatch) -> None:
    has(monkeypatch, lambda name: not name.startswith(("apt", "dpkg")))
    with pytest.raises(ArtifactError, match=r"apt-get, dpkg-deb are not available"):
        refuse_unless_possible()


def test_kind_is_proposed_only_where_docker_is(monkeypatch: pytest.MonkeyPatch) -> None:
    has(monkeypatch, lambda name: name == "docker")
    with pytest.raises(ArtifactError, match="kind"):
        refuse_unless_possible()
    has(monkeypatch, lambda name: False)
    with pytest.raises(ArtifactError) as refused:
        refuse_unless_possible()
    assert "kind" not in str(refused.value)


def test_a_cache_that_mounts_cannot_name_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("EVENKEEL_CACHE", "/with a space")
    with pytest.raises(ArtifactError, match=r"must not contain spaces or colons.*EVENKEEL_CACHE"):
        refuse_unless_possible()


def test_a_full_disk_is_refused_before_anything_is_built(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(shutil, "disk_usage", lambda _: SimpleNamespace(free=1 << 30))
    with pytest.raises(ArtifactError, match=r"has 1\.0 GiB free, 12 GiB are needed.*EVENKEEL_CACHE"):
        refuse_without_disk(tmp_path / "not" / "there", 12 << 30)


@pytest.mark.parametrize(
    ("answer", "version"),
    [
        ("go version go1.26.8 linux/amd64", (1, 26, 8)),
        ("go version go1.19 linux/arm64", (1, 19)),
        ("go version devel +abc linux/amd64", ()),
        ("", ()),
    ],
)
def test_the_toolchains_version_is_read(answer: str, version: tuple[int, ...]) -> None:
    assert parse_version(answer) == version


def test_a_toolchain_is_old_or_new_against_the_newest_module() -> None:
    assert (
        parse_version("go version go1.19.8 linux/amd64") < wanted() <= parse_version("go version go1.27.0 linux/amd64")
    )


def test_compilers_are_bounded_by_cores_and_by_memory() -> None:
    assert workers(16, 64 << 30) == 16
    assert workers(16, 4 << 30) == 2
    assert workers(2, 1 << 30) == 1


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
    balancer, broken, good = tmp_path / "haproxy", tmp_path / "runc", tmp_path / "tini"
    balancer.write_text("#!/bin/sh\necho -NS\n")
    broken.write_text("#!/bin/sh\necho 'error while loading shared libraries' >&2; exit 127\n")
    good.write_text("#!/bin/sh\necho fine\n")
    for file in (balancer, broken, good):
        file.chmod(0o755)
    listed = {"haproxy": "-vv", "runc": "--version", "tini": "--version"}
    monkeypatch.setattr("evenkeel.lab.artifacts.programs.PROGRAMS", listed)
    with pytest.raises(ArtifactError) as refused:
        verify({name: tmp_path / name for name in listed}, {})
    assert "no '+NS'" in str(refused.value)
    assert "shared libraries" in str(refused.value)
    assert "tini" not in str(refused.value)
