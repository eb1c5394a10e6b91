"""Containers as nodes, by a stand-in for `docker` that gives out addresses as the real one does."""

from __future__ import annotations

import json
import os
import shutil
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import msgspec
import pytest

from evenkeel.clusters import open_cluster, pressure
from evenkeel.clusters.cluster import ClusterError, Node
from evenkeel.clusters.nodes import engine
from evenkeel.clusters.nodes.switches.container import ContainerSwitch
from tests.chaos.fake_api import FakeApi

NAMES = ("kind-worker2", "kind-control-plane", "kind-worker")  # in the order of their addresses, as kind makes them


@pytest.fixture
def nodes() -> list[Node]:
    return [Node(name=name, role="worker", address=f"198.18.251.{n}") for n, name in enumerate(NAMES, 2)]


@pytest.fixture
def addresses(nodes: list[Node], tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Callable[[], dict[str, str]]:
    """The containers run; returns where they are now."""
    state, program = tmp_path / "containers.json", tmp_path / "docker"
    state.write_text(json.dumps({node.name: {"address": node.address, "starts": 1} for node in nodes}))
    shutil.copy(Path(__file__).with_name("standin_docker.py"), program)
    program.chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.setenv("STANDIN_DOCKER", str(state))
    return lambda: {name: one["address"] for name, one in json.loads(state.read_text()).items()}


@pytest.mark.usefixtures("addresses")
def test_containers_of_the_nodes_names_and_addresses_are_the_nodes(nodes: list[Node]) -> None:
    assert engine.running(nodes) == engine.Engine("docker")
    elsewhere = [Node(name=node.name, role="worker", address="198.18.252.9") for node in nodes]
    assert engine.running(elsewhere) is None, "they are those of another cluster, with nodes of the same names"
    assert engine.running([*nodes, Node(name="in-a-cloud", role="worker", address="198.18.251.9")]) is None


def test_nodes_that_were_all_off_come_back_with_their_old_addresses(
    nodes: list[Node], addresses: Callable[[], dict[str, str]]
) -> None:
    switch, before = ContainerSwitch(engine.Engine("docker"), nodes), addresses()
    boots = {node.name: switch.boot_id(node) for node in nodes}
    for node in nodes:
        switch.off(node)
        switch.off(node)
    assert switch.dark(nodes, []) == set(NAMES)
    with ThreadPoolExecutor() as pool:  # as faults do it: all at once, in any order
        list(pool.map(switch.on, reversed(nodes)))
    assert addresses() == before
    assert all(switch.boot_id(node) not in ("", boots[node.name]) for node in nodes)


def test_a_node_whose_address_was_taken_is_not_called_back(
    nodes: list[Node], addresses: Callable[[], dict[str, str]]
) -> None:
    switch = ContainerSwitch(engine.Engine("docker"), nodes)
    switch.off(nodes[0])
    engine.Engine("docker").say("kill", nodes[2].name)
    engine.Engine("docker").say("start", nodes[2].name)  # by somebody else: it takes the lowest address
    with pytest.raises(ClusterError, match=r"came back as 198.18.251.4 instead of 198.18.251.2"):
        switch.on(nodes[0])


@pytest.mark.skipif(pressure.waited_s() is None, reason="this kernel does not count who waits for a processor")
@pytest.mark.usefixtures("addresses")
def test_how_busy_the_machine_under_all_nodes_is_can_be_read(nodes: list[Node], tmp_path: Path) -> None:
    with FakeApi() as api:
        api.down = True  # then the nodes are those that were remembered
        cluster = open_cluster("kind", api.kubeconfig(tmp_path), "fake")
        cluster.remember({"nodes": msgspec.json.encode(nodes).decode()})
        assert cluster.ways_into_nodes()[0] == "the container engine of this machine"
        before = pressure.waited_s()
        assert before is not None
        usage = cluster.cpu_usage()
        assert usage is not None
        assert usage.waited_s >= before
