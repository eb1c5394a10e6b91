"""A cache entry is reused exactly as long as its inputs are unchanged."""

from __future__ import annotations

import os
import platform
import shutil
import threading
import time
from pathlib import Path

import msgspec
import pytest

from evenkeel.artifacts.cache import atomic_directory, cache_root, key, lock, prune_siblings
from evenkeel.artifacts.products import ETCD
from evenkeel.artifacts.tools import ArtifactError


@pytest.fixture
def module(tmp_path: Path) -> Path:
    shutil.copytree(ETCD.module, tmp_path / "etcd")
    return tmp_path / "etcd"


def etcd_key(module: Path) -> str:
    """Return the cache key of etcd when it is built from the module in this directory."""
    return msgspec.structs.replace(ETCD, folder=str(module)).key()


def test_an_unchanged_module_keeps_its_key(module: Path) -> None:
    assert etcd_key(module) == ETCD.key()


@pytest.mark.parametrize("file", ["go.mod", "go.sum"])
def test_one_changed_byte_of_the_module_changes_the_key(module: Path, file: str) -> None:
    path = module / file
    path.write_bytes(path.read_bytes() + b"\n")
    assert etcd_key(module) != ETCD.key()


def test_changed_go_source_changes_the_key(module: Path) -> None:
    (module / "main.go").write_text("package main\n")
    assert etcd_key(module) != ETCD.key()


def test_changed_flags_change_the_key() -> None:
    first, *rest = ETCD.binaries
    changed = msgspec.structs.replace(ETCD, binaries=(msgspec.structs.replace(first, ldflags="-X main.a=b"), *rest))
    assert changed.key() != ETCD.key()


def test_another_architecture_has_another_key(monkeypatch: pytest.MonkeyPatch) -> None:
    keys = []
    for machine in ("aarch64", "x86_64"):
        monkeypatch.setattr(platform, "machine", lambda machine=machine: machine)
        keys.append(ETCD.key())
    assert keys[0] != keys[1]


def test_a_boundary_that_moves_between_parts_changes_the_key() -> None:
    assert key(["ab", "c"]) != key(["a", "bc"])


def test_cache_directory_follows_the_environment(monkeypatch: pytest.MonkeyPatch) -> None:
    for variable in ("EVENKEEL_CACHE", "XDG_CACHE_HOME"):
        monkeypatch.delenv(variable, raising=False)
    monkeypatch.setenv("HOME", "/home/a")
    assert cache_root() == Path("/home/a/.cache/evenkeel")
    monkeypatch.setenv("XDG_CACHE_HOME", "/var/x")
    assert cache_root() == Path("/var/x/evenkeel")
    monkeypatch.setenv("EVENKEEL_CACHE", "/big")
    assert cache_root() == Path("/big")


def test_a_directory_appears_only_when_it_is_complete(tmp_path: Path) -> None:
    final = tmp_path / "made"
    with pytest.raises(FileNotFoundError), atomic_directory(final) as building:
        (building / "half").rename(building / "missing" / "half")
    assert list(tmp_path.iterdir()) == []
    with atomic_directory(final) as building:
        (building / "whole").write_text("")
        assert not final.exists()
    assert [p.name for p in final.iterdir()] == ["whole"]


def test_second_setup_waits_for_the_lock_and_logs_it(tmp_path: Path) -> None:
    messages: list[str] = []
    order: list[str] = []

    def second() -> None:
        with lock(tmp_path, messages.append):
            order.append("second")

    with lock(tmp_path, messages.append):
        thread = threading.Thread(target=second)
        thread.start()
        while not messages:
            time.sleep(0.001)
        order.append("first")
    thread.join(10)
    assert order == ["first", "second"]
    assert messages == [f"another setup is filling {tmp_path}; waiting for it"]


def test_unwritable_cache_error_suggests_evenkeel_cache(tmp_path: Path) -> None:
    (tmp_path / "file").write_text("")
    with (
        pytest.raises(ArtifactError, match=r"file/cache can't be written.*EVENKEEL_CACHE"),
        lock(tmp_path / "file" / "cache", print),
    ):
        pass


def test_prune_removes_only_incomplete_and_long_unused_entries(tmp_path: Path) -> None:
    for name in ("used", "recent", "old", ".used.killed"):
        (tmp_path / name).mkdir()
    long_ago = time.time() - 30 * 24 * 3600
    os.utime(tmp_path / "used", (long_ago, long_ago))
    os.utime(tmp_path / "old", (long_ago, long_ago))
    prune_siblings(tmp_path / "used")
    assert sorted(p.name for p in tmp_path.iterdir()) == ["recent", "used"]
    assert time.time() - (tmp_path / "used").stat().st_mtime < 60
