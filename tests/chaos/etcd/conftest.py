"""Fixtures for a local three-member etcd cluster, which needs the lab's etcd binaries."""

from __future__ import annotations

import socket
from collections.abc import Iterator
from pathlib import Path

import pytest

from evenkeel.kube.artifacts.products import ETCD
from tests.chaos.etcd.local_etcd import NAMES, LocalEtcd


@pytest.fixture(scope="session")
def programs() -> Path:
    """Where etcd, etcdctl and etcdutl are."""
    found = ETCD.home
    if not all((found / binary.name).exists() for binary in ETCD.binaries):
        pytest.skip(f"no etcd in {found}: `make setup` puts it there")
    return found


@pytest.fixture
def local_etcd(programs: Path, tmp_path: Path) -> Iterator[LocalEtcd]:
    """Three members with a leader."""
    with LocalEtcd(tmp_path, programs, _ports(2 * len(NAMES))) as running:
        yield running


def _ports(count: int) -> int:
    """Return the first of `count` consecutive free ports."""
    for first in range(24790, 32000, count):  # none that begins like etcd's own
        with socket.socket() as probe:
            try:
                for port in range(first, first + count):
                    socket.create_server(("127.0.0.1", port)).close()
            except OSError:
                continue
            probe.close()
            return first
    raise AssertionError("no free ports")
