"""What the lab's bridge is told when a part of its network is cut off."""

from __future__ import annotations

from pathlib import Path

from evenkeel.clusters.cluster import Direction
from evenkeel.lab.network import partition
from tests.clusters.test_lab_plans import site


def test_one_way_is_cut_by_rules_of_that_way_only(tmp_path: Path) -> None:
    nodes = site(tmp_path).nodes[:1]
    inbound, outbound = (partition.rules(nodes, way) for way in (Direction.IN, Direction.OUT))
    assert "iifname != @inside oifname @inside" in inbound
    assert "    iifname @inside" not in inbound
    assert "iifname @inside oifname != @inside" in outbound
    assert "    oifname @inside" not in outbound
    assert partition.rules(nodes, Direction.BOTH).count(" drop\n") == 4


def test_a_partition_names_the_cables_of_every_boot(tmp_path: Path) -> None:
    rules = partition.rules(site(tmp_path).nodes[:2], Direction.BOTH)
    assert 'elements = { "master-1.*", "master-2.*" }' in rules
