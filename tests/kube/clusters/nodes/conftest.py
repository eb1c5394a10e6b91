"""Fixtures for nodes that are simulated with Linux namespaces. They need root."""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from evenkeel.kube.clusters.nodes.machine import Machine
from tests.kube.clusters.nodes import namespaces
from tests.kube.clusters.nodes.namespaces import Machines, node


@pytest.fixture
def packet_filter() -> str:
    """Return the name of the packet filter that the nodes use."""
    return "nft"


@pytest.fixture
def machines(tmp_path: Path, packet_filter: str) -> Iterator[Machines]:
    if os.geteuid() != 0:
        pytest.skip("creating Linux namespaces needs root")
    filter_path = namespaces.packet_filter(packet_filter)
    if filter_path is None:
        pytest.skip(f"{packet_filter} is neither installed nor in the lab's cache: run `make setup`")
    with Machines(tmp_path, filter_path) as running:
        yield running


@pytest.fixture
def node_one(machines: Machines) -> Machine:
    return Machine(node("one"), machines)


@pytest.fixture
def node_two(machines: Machines) -> Machine:
    return Machine(node("two"), machines)
