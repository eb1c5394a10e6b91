"""Where each binary comes from, and that nothing is fetched or built twice."""

from __future__ import annotations

import subprocess
from collections.abc import Mapping
from pathlib import Path

import pytest

from evenkeel.lab.artifacts import binaries, downloads, gotools, packaged
from evenkeel.lab.artifacts.artifacts import ArtifactError, architecture
from evenkeel.lab.artifacts.downloads import Release
from evenkeel.lab.artifacts.gotools import Toolchain
from evenkeel.lab.artifacts.products import Binary
from evenkeel.lab.systems import traefik

OUTSIDE = {"kubelet", "kubeadm", "kubectl", "etcdctl", "etcdutl"}


class Workshop:
    """Takes the place of the compiler and of the network, and counts."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.built: list[str] = []
        self.fetched: list[str] = []
        self.unpacked: list[str] = []
        self.said: list[str] = []
        self.breaks_at = ""
        self.reachable = False
        monkeypatch.setattr(gotools, "toolchain", lambda _progress: self)
        monkeypatch.setattr(downloads, "reachable", lambda _url: self.reachable)
        monkeypatch.setattr(downloads, "fetch", self.fetch)
        monkeypatch.setattr(packaged, "fetch", self.unpack)

    def build(self, _module: Path, wanted: Mapping[Binary, Path], _progress: object) -> None:
        for binary, target in wanted.items():
            if binary.name == self.breaks_at:
                raise ArtifactError(f"building {binary.name} failed")
            self.built.append(binary.name)
            (target / binary.name).write_text(binary.name)

    def fetch(self, release: Release, target: Path) -> None:
        for name in release.members.values():
            self.fetched.append(name)
            (target / name).write_text(name)

    def unpack(self, target: Path, _progress: object) -> None:
        for binary in packaged.KUBERNETES.binaries:
            self.unpacked.append(binary.name)
            (target / binary.name).write_text(binary.name)

    def gather(self, pulled: bool = False, reachable: bool = False, package: bool = False) -> set[str]:
        self.reachable = reachable
        made = binaries.gather(binaries.needed(pulled, package), self.said.append)
        return {entry.name for entry in made.iterdir()}


@pytest.fixture
def workshop(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Workshop:
    monkeypatch.setenv("EVENKEEL_CACHE", str(tmp_path))
    return Workshop(monkeypatch)


EVERYTHING = {binary.name for _, binary in binaries.needed(images_pulled=False)}


def test_without_a_way_out_everything_is_built_and_each_closed_host_is_named_once(
    workshop: Workshop, tmp_path: Path
) -> None:
    assert workshop.gather() == EVERYTHING
    assert set(workshop.built) == EVERYTHING
    assert workshop.fetched == []
    assert [line.split()[0] for line in workshop.said if "can't be reached" in line] == [
        "https://dl.k8s.io",
        "https://github.com",
    ]


def test_what_is_published_is_downloaded_and_only_the_rest_built(workshop: Workshop, tmp_path: Path) -> None:
    assert workshop.gather(reachable=True) == EVERYTHING
    assert set(workshop.built) == {"agnhost", "resource-consumer", "consume-cpu", "metrics-server"}
    assert set(workshop.fetched) | set(workshop.built) == EVERYTHING


def test_with_pulled_images_only_what_runs_outside_them_is_fetched(workshop: Workshop, tmp_path: Path) -> None:
    assert workshop.gather(pulled=True, reachable=True) == OUTSIDE
    assert workshop.built == []
    assert "kube-apiserver" not in workshop.fetched


def test_what_is_packaged_is_not_built_and_never_mixed_with_what_was(workshop: Workshop, tmp_path: Path) -> None:
    workshop.gather()
    workshop.built.clear()
    assert workshop.gather(package=True) == EVERYTHING
    assert (len(workshop.unpacked), workshop.built) == (7, [])
    assert len(list(tmp_path.glob("binaries/*/*/kubelet"))) == 2
    workshop.gather(package=True)
    assert len(workshop.unpacked) == 7


def test_the_second_time_nothing_is_done_or_said(workshop: Workshop, tmp_path: Path) -> None:
    workshop.gather()
    workshop.built.clear()
    workshop.said.clear()
    assert workshop.gather() == EVERYTHING
    assert (workshop.built, workshop.said) == ([], [])


def test_after_a_failure_the_next_run_goes_on_where_it_stopped(workshop: Workshop, tmp_path: Path) -> None:
    workshop.breaks_at = "coredns"
    with pytest.raises(ArtifactError, match="building coredns failed"):
        workshop.gather()
    before = set(workshop.built)
    workshop.built.clear()
    workshop.breaks_at = ""
    assert workshop.gather() == EVERYTHING
    assert before | set(workshop.built) == EVERYTHING
    assert not before & set(workshop.built)


def test_an_architecture_without_a_lab_is_named() -> None:
    assert architecture("aarch64") == "arm64"
    with pytest.raises(ArtifactError, match="not on riscv64"):
        architecture("riscv64")


def test_the_builds_environment_does_not_depend_on_the_users(monkeypatch: pytest.MonkeyPatch) -> None:
    for name, value in {"GOOS": "darwin", "GOFLAGS": "-race", "CGO_ENABLED": "1"}.items():
        monkeypatch.setenv(name, value)
    monkeypatch.delenv("GOCACHE", raising=False)
    env = Toolchain(Path("go")).environment()
    assert "GOOS" not in env
    assert (env["CGO_ENABLED"], env["GOWORK"], env["GOTOOLCHAIN"]) == ("0", "off", "local")
    assert "-race" not in env["GOFLAGS"]
    assert "GOCACHE" not in env  # the user's own Go keeps its caches


def test_a_toolchain_of_our_own_writes_only_into_our_cache(tmp_path: Path) -> None:
    env = Toolchain(tmp_path / "go", tmp_path).environment()
    assert all(Path(env[name]).is_relative_to(tmp_path) for name in ("GOCACHE", "GOPATH", "XDG_CONFIG_HOME"))
    assert "-modcacherw" in env["GOFLAGS"]


@pytest.fixture
def programs(tmp_path: Path) -> Path:
    """A module with two programs."""
    (tmp_path / "go.mod").write_text("module example.org/programs\n\ngo 1.21\n")
    for name in ("first", "second"):
        (tmp_path / name / "v2").mkdir(parents=True)
        (tmp_path / name / "v2" / "main.go").write_text(
            f'package main\n\nvar word = "{name}"\n\nfunc main() {{ print(word) }}\n'
        )
    return tmp_path


def test_programs_of_one_module_are_built_together_and_each_gets_its_name_and_flags(programs: Path) -> None:
    wanted = {
        Binary("one", "./first/v2"): programs / "here",
        Binary("two", "./second/v2", ldflags="-X main.word=told"): programs / "there",
    }
    for place in wanted.values():
        place.mkdir()
    gotools.toolchain(print).build(programs, wanted, print)
    said = [subprocess.run([place / b.name], capture_output=True, check=True).stderr for b, place in wanted.items()]
    assert said == [b"first", b"told"]


def test_what_the_compiler_says_is_in_the_error(programs: Path) -> None:
    (programs / "first" / "v2" / "main.go").write_text("package main\n\nfunc main() { nobody() }\n")
    with pytest.raises(ArtifactError, match=r"building one from .* failed: .*undefined: nobody"):
        gotools.toolchain(print).build(programs, {Binary("one", "./first/v2"): programs}, print)


def test_a_module_with_another_checksum_is_refused() -> None:
    module, (checksum, _) = next(iter(traefik.DEFINITIONS.items()))
    tools = gotools.toolchain(print)
    assert (tools.module(module, checksum) / "go.mod").exists()
    with pytest.raises(ArtifactError, match="can't be had with checksum h1:other: h1:"):
        tools.module(module, "h1:other")
