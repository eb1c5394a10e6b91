"""The nftables rules that partition the lab's network."""

from __future__ import annotations

from pathlib import Path

from evenkeel.kube.clusters.cluster import Direction
from evenkeel.lab.network import partition
from tests.kube.clusters.test_lab_spec import lab_spec


def test_one_way_partition_drops_only_that_direction(tmp_path: Path) -> None:
    nodes = lab_spec(tmp_path).nodes[:1]
    inbound, outbound = (partition.rules(nodes, direction) for direction in (Direction.IN, Direction.OUT))
    assert "iifname != @inside oifname @inside" in inbound
    assert "    iifname @inside" not in inbound
    assert "iifname @inside oifname != @inside" in outbound
    assert "    oifname @inside" not in outbound
    assert partition.rules(nodes, Direction.BOTH).count(" drop\n") == 4


def test_partition_matches_the_interfaces_of_every_boot(tmp_path: Path) -> None:
    rules = partition.rules(lab_spec(tmp_path).nodes[:2], Direction.BOTH)
    assert 'elements = { "master-1.*", "master-2.*" }' in rules
