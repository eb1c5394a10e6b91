"""An example of a scenario: two nodes fail at once."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import combinations

from evenkeel.base.result.matrix import Scenario
from evenkeel.model.simulation.model import Cluster
from evenkeel.model.simulation.scenarios.node import NodeFailure
from evenkeel.model.simulation.simulate import ScenarioModel


def _disruptions(cluster: Cluster) -> Iterator[NodeFailure]:
    return (NodeFailure(pair) for pair in combinations(cluster.state.nodes.values(), 2) if pair[0].pods or pair[1].pods)


SCENARIOS = {Scenario("pair"): ScenarioModel(_disruptions, objective_of="F-04")}
