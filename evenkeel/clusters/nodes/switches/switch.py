"""What every power switch is: it takes a node's power without warning, and gives it back."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Collection, Sequence
from typing import ClassVar

from evenkeel.clusters.cluster import Node


class Switch(ABC):
    """Of one cluster. Switching off what is off, or on what is on, is no error."""

    by: ClassVar[str]  # in a few words, for people
    keeps_off: ClassVar[bool] = True  # until it is told to switch on

    @abstractmethod
    def off(self, node: Node) -> None:
        """Returns when the node is off. Raises ClusterError."""

    @abstractmethod
    def on(self, node: Node) -> None:
        """Returns when the node has power, not when it is Ready. Raises ClusterError."""

    @abstractmethod
    def boot_id(self, node: Node) -> str:
        """Differs after every boot; empty while the node is off. Raises ClusterError when it can't be read."""

    @abstractmethod
    def is_on(self, node: Node) -> bool:
        """Raises ClusterError."""

    def is_terminated(self, node: Node) -> bool:
        """Return whether the machine is known to be destroyed. Raises ClusterError when its state can't be read."""
        return False

    def dark(self, nodes: Sequence[Node], suspects: Collection[str]) -> set[str]:
        """The names of those that are off. Only `suspects` need be asked: the others are known to answer."""
        return {node.name for node in nodes if node.name in suspects and not self.is_on(node)}
