"""A view of the cluster's nodes."""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.snapshot.snapshot import View


class Nodes(View):
    """A view of the nodes of a snapshot."""

    def all(self) -> Sequence[Node]:
        """Return all nodes, Ready or not."""
        return self.snapshot.list_objects(Node)

    def schedulable(self) -> list[Node]:
        """Return the Ready nodes that accept a pod without tolerations, including untainted control-plane nodes."""
        return [node for node in self.all() if node.ready and node.schedulable]

    def zones(self) -> set[str]:
        """Return the names of the zones that have a node."""
        return {node.zone for node in self.all() if node.zone}
