"""The rolling replacement of a cloud's node pool. It never waits for evicted pods to be Ready again."""

from __future__ import annotations

from dataclasses import dataclass, replace
from functools import partial
from typing import Self

from evenkeel.model.scheduling.state import NodeInfo
from evenkeel.model.simulation.drain import empty
from evenkeel.model.simulation.engine import Process, Simulation
from evenkeel.model.simulation.upgrades.strategy import Group, Strategy, add_node, delete_node, uncordon


@dataclass(frozen=True, kw_only=True)
class Surge(Strategy):
    """The pool has up to `surge` nodes more than usual, and up to `unavailable` fewer that take pods.

    A node is deleted `soak_s` seconds after its drain. With `cordons_all`, pods move only to new nodes.
    """

    surge: int
    unavailable: int = 0
    soak_s: float = 0
    cordons_all: bool = False

    def with_parallelism(self, parallel: int) -> Self:
        """Return a copy that drains `parallel` nodes at a time, by a surge or, if it has none, by unavailable nodes."""
        if not self.surge:
            return replace(self, parallel=parallel, unavailable=parallel)
        surge = max(parallel, self.surge) if self.cordons_all else parallel
        return replace(self, parallel=parallel, surge=surge, unavailable=0)

    def run(self, simulation: Simulation) -> Process:
        """Launch the surge nodes, and start each drain as soon as `parallel` and `unavailable` allow it.

        Each drain that ends launches another new node, until there is one for every old node.
        """
        nodes = self.in_any_order(simulation)
        new_nodes = NewNodes(simulation, nodes, self.start_time_s(simulation))
        for _ in range(self.surge):
            new_nodes.launch()
        # In the worst case, even the drains that need no new node wait for the surge, and so coincide with the others.
        if simulation.assume_worst():
            yield lambda: new_nodes.ready >= min(self.surge, len(nodes))
        drains = Group(simulation)

        def may_drain(index: int) -> bool:
            return drains.running < self.parallel and index < new_nodes.ready + self.unavailable

        for index, node in enumerate(nodes):
            yield partial(may_drain, index)
            for old in nodes if self.cordons_all and not index else ():  # only before the first drain
                simulation.state.set_cordoned(old, True)
            drains.start(self._replace(simulation, node, new_nodes))
        yield lambda: not drains.running and new_nodes.ready == len(nodes)

    def _replace(self, simulation: Simulation, node: NodeInfo, new_nodes: NewNodes) -> Process:
        if (yield from empty(simulation, node, self.deadline)):
            yield simulation.sleep(self.soak_s)
            delete_node(simulation, node)
        else:
            uncordon(simulation, node)
        new_nodes.launch()


class NewNodes:
    """Launches a node like each of the old ones, in their order. `ready` counts those that take pods."""

    def __init__(self, simulation: Simulation, old_nodes: list[NodeInfo], start_s: float) -> None:
        self._simulation = simulation
        self._remaining = iter(old_nodes)
        self._start_s = start_s
        self.ready = 0

    def launch(self) -> None:
        """Launch the next node, if one is left."""
        if like := next(self._remaining, None):
            self._simulation.after(self._start_s, partial(self._join, like))

    def _join(self, like: NodeInfo) -> None:
        self.ready += 1
        add_node(self._simulation, like)
