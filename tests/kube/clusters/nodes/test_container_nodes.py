"""Nodes that are containers, tested with a fake `docker` that assigns addresses like the real one."""

from __future__ import annotations

import json
import os
import shutil
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import msgspec
import pytest

from evenkeel.kube.clusters import open_cluster, pressure
from evenkeel.kube.clusters.cluster import ClusterError, ProviderNode
from evenkeel.kube.clusters.nodes import engine
from evenkeel.kube.clusters.nodes.switches.container import ContainerSwitch
from tests.chaos.fake_api import FakeApi

pytestmark = pytest.mark.integration


NAMES = ("kind-worker2", "kind-control-plane", "kind-worker")  # in the order of their addresses, as kind makes them


@pytest.fixture
def nodes() -> list[ProviderNode]:
    return [ProviderNode(name=name, role="worker", address=f"198.18.251.{n}") for n, name in enumerate(NAMES, 2)]


@pytest.fixture
def addresses(
    nodes: list[ProviderNode], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> Callable[[], dict[str, str]]:
    """Start the fake containers, and return a function that reads their current addresses."""
    state = tmp_path / "containers.json"
    program = tmp_path / "docker"
    state.write_text(json.dumps({node.name: {"address": node.address, "starts": 1} for node in nodes}))
    shutil.copy(Path(__file__).with_name("fake_docker.py"), program)
    program.chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.setenv("FAKE_DOCKER_STATE", str(state))
    return lambda: {name: container["address"] for name, container in json.loads(state.read_text()).items()}


@pytest.mark.usefixtures("addresses")
def test_engine_is_detected_only_if_container_names_and_addresses_match_all_nodes(nodes: list[ProviderNode]) -> None:
    assert engine.detect(nodes) == engine.Engine("docker")
    other_cluster_nodes = [ProviderNode(name=node.name, role="worker", address="198.18.252.9") for node in nodes]
    assert engine.detect(other_cluster_nodes) is None, "they are those of another cluster, with nodes of the same names"
    assert engine.detect([*nodes, ProviderNode(name="in-a-cloud", role="worker", address="198.18.251.9")]) is None


def test_nodes_powered_on_together_get_their_previous_addresses(
    nodes: list[ProviderNode], addresses: Callable[[], dict[str, str]]
) -> None:
    switch = ContainerSwitch(engine.Engine("docker"), nodes)
    before = addresses()
    boot_ids = {node.name: switch.boot_id(node) for node in nodes}
    for node in nodes:
        switch.off(node)
        switch.off(node)
    assert switch.powered_off(nodes, []) == set(NAMES)
    with ThreadPoolExecutor() as pool:  # as faults do it: all at once, in any order
        list(pool.map(switch.on, reversed(nodes)))
    assert addresses() == before
    assert all(switch.boot_id(node) not in ("", boot_ids[node.name]) for node in nodes)


def test_power_on_fails_if_another_container_took_the_address(
    nodes: list[ProviderNode], addresses: Callable[[], dict[str, str]]
) -> None:
    switch = ContainerSwitch(engine.Engine("docker"), nodes)
    switch.off(nodes[0])
    engine.Engine("docker").run("kill", nodes[2].name)
    engine.Engine("docker").run("start", nodes[2].name)  # by somebody else: it takes the lowest address
    with pytest.raises(ClusterError, match=r"restarted with address 198.18.251.4 instead of 198.18.251.2"):
        switch.on(nodes[0])


@pytest.mark.skipif(pressure.waited_s() is None, reason="this kernel does not report CPU pressure")
@pytest.mark.usefixtures("addresses")
def test_cpu_pressure_of_the_container_host_is_reported(nodes: list[ProviderNode], tmp_path: Path) -> None:
    with FakeApi() as api:
        api.down = True  # so the cached nodes are used
        cluster = open_cluster("kind", api.kubeconfig(tmp_path), "fake")
        cluster.restore_reference({"nodes": msgspec.json.encode(nodes).decode()})
        assert cluster.describe_node_access()[0] == "the container engine of this machine"
        before = pressure.waited_s()
        assert before is not None
        usage = cluster.cpu_usage()
        assert usage is not None
        assert usage.waited_s >= before
