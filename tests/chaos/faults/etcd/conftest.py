"""Fixtures for a local three-member etcd cluster, which needs the lab's etcd binaries."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from evenkeel.artifacts.products import ETCD
from tests.chaos.faults.etcd.local_etcd import LocalEtcd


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
    with LocalEtcd(tmp_path, programs) as running:
        yield running
