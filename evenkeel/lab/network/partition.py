"""Partitions the lab's network: rules on the bridge drop and count the packets between the parts.

The rules name the bridge's ends of the nodes' cables for any boot, so a node that is switched on meanwhile is as cut
off as before. They see every frame, address resolution included: whoever is on the other side simply isn't there.
"""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.clusters.cluster import Direction
from evenkeel.lab import templates
from evenkeel.lab.layout import Node
from evenkeel.lab.machines import fabric

TABLE = "evenkeel_partition"


def rules(nodes: Sequence[Node], direction: Direction) -> str:
    """What nft is told to cut the nodes off, as a group."""
    cables = [f'"{fabric.port_name(node)}"' for node in nodes]
    return templates.text("partition.nft", cables=cables, direction=direction.value)
