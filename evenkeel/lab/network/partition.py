"""Partitions the lab's network with nftables rules on the bridge, which drop and count packets between the parts.

The rules match a node's bridge port for any boot number, so a node that boots during the partition is isolated too.
They apply to all frames, including ARP.
"""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.kube.clusters.cluster import Direction
from evenkeel.lab import templates
from evenkeel.lab.layout import LabNode
from evenkeel.lab.machines import fabric

TABLE = "evenkeel_partition"


def rules(nodes: Sequence[LabNode], direction: Direction) -> str:
    """Return the nftables rules that isolate these nodes as a group."""
    ports = [f'"{fabric.port_name(node)}"' for node in nodes]
    return templates.text("partition.nft", ports=ports, direction=direction.value)
