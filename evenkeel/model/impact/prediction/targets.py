"""Finds the nodes that a request names, and the disruption that hits them."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.reasons import Reason
from evenkeel.base.wording import did_you_mean, join_truncated
from evenkeel.kube import selectors
from evenkeel.kube.selector_syntax import parse_selector
from evenkeel.model.scheduling.state import NodeInfo
from evenkeel.model.simulation import cloud
from evenkeel.model.simulation.model import Cluster
from evenkeel.model.simulation.scenarios.drain import Drain
from evenkeel.model.simulation.scenarios.node import NodeFailure
from evenkeel.model.simulation.scenarios.spot import SpotReclaim
from evenkeel.model.simulation.scenarios.upgrade import Upgrade
from evenkeel.model.simulation.scenarios.zone import ZoneFailure
from evenkeel.model.simulation.scenarios.zones import ZonesFailure
from evenkeel.model.simulation.simulate import Disruption
from evenkeel.model.simulation.upgrades import pools

ALL_POOLS = "all"


class RequestError(ValueError):
    """A request cannot be simulated on this cluster. The message says what to do instead."""


@dataclass(frozen=True)
class PredictionRequest:
    """A drain, an upgrade of node pools, or the failure of nodes, zones or all spot nodes.

    `names` are those of the nodes, zones or pools. A label `selector` in kubectl's syntax can choose the nodes instead.
    """

    scenario: Scenario
    names: Sequence[str] = ()
    selector: str = ""


def find_nodes(request: PredictionRequest, cluster: Cluster) -> tuple[NodeInfo, ...]:
    """Return the nodes that the request disrupts, in the order of their names.

    Raises:
        RequestError: A name is unknown, the selector is invalid, no node matches, or the Nodes were not read.
    """
    nodes = [node for _, node in sorted(cluster.state.nodes.items())]
    if request.scenario in (Scenario.DRAIN, Scenario.NODE) and not request.selector:
        return _named_nodes(request.names, nodes, cluster.unknown_nodes)
    if cluster.unknown_nodes:
        raise RequestError(
            f"the labels of the nodes are not known ({cluster.unknown_nodes}); name the nodes with --drain or --node"
        )
    if request.selector:
        return _selected_nodes(request.selector, nodes)
    if request.scenario is Scenario.UPGRADE:
        return tuple(_upgrade_of(request.names, cluster).nodes)
    if request.scenario is Scenario.ZONE:
        return _nodes_in_zones(request.names, nodes)
    if spot_nodes := tuple(filter(cloud.is_spot, nodes)):
        return spot_nodes
    raise RequestError("no node has a known label of spot instances; choose the nodes with --node LABEL=VALUE")


def disruption_of(request: PredictionRequest, nodes: tuple[NodeInfo, ...], cluster: Cluster) -> Disruption:
    """Return the disruption of the nodes that `find_nodes` has found. Except in an upgrade, it hits all at once."""
    match request.scenario:
        case Scenario.UPGRADE:
            return _upgrade_of(request.names, cluster)
        case Scenario.DRAIN:
            return Drain(nodes)
        case Scenario.ZONE:
            zones = tuple(sorted({node.zone for node in nodes}))
            return ZoneFailure(zones[0]) if len(zones) == 1 else ZonesFailure(zones)
        case Scenario.SPOT:
            return SpotReclaim()
    return NodeFailure(nodes)


def _upgrade_of(names: Sequence[str], cluster: Cluster) -> Upgrade:
    """Return the upgrade of the named node pools. Raise `RequestError` for an unknown pool or an unused setting."""
    strategies = pools.strategies(cluster)
    known = sorted({strategy.pool for strategy in strategies})
    if not known:
        raise RequestError("the cluster has no Ready node to upgrade; check it with `kubectl get nodes`")
    if problem := next((problem for _, problem in pools.unused_settings(cluster)), ""):
        raise RequestError(problem)
    for name in names:
        if name not in known and name != ALL_POOLS:
            raise RequestError(f"the cluster has no node pool {name!r}; it has {join_truncated(known, 10)}")
    return Upgrade(tuple(strategy for strategy in strategies if strategy.pool in names or ALL_POOLS in names))


def _named_nodes(names: Sequence[str], nodes: Sequence[NodeInfo], unknown_nodes: Reason | None) -> tuple[NodeInfo, ...]:
    """Return the nodes with these names, or raise `RequestError` for an unknown name.

    If the Nodes could not be read (`unknown_nodes`), only the nodes on which a visible pod runs are known.
    """
    known = {node.name for node in nodes if node.pods or not unknown_nodes}  # the others are made up
    for name in names:
        if unknown_nodes and name not in known:
            raise RequestError(
                f"no visible pod runs on node {name!r}{did_you_mean(name, known)}, and the nodes are not known "
                f"({unknown_nodes}); check the name, or leave it out"
            )
        _require("node", name, known, "kubectl get nodes")
    return tuple(node for node in nodes if node.name in names)


def _nodes_in_zones(names: Sequence[str], nodes: Sequence[NodeInfo]) -> tuple[NodeInfo, ...]:
    zones = {node.zone for node in nodes} - {""}
    if not zones:
        raise RequestError("no node has the label topology.kubernetes.io/zone; name the nodes with --node")
    for name in names:
        _require("zone", name, zones, "kubectl get nodes -L topology.kubernetes.io/zone")
    return tuple(node for node in nodes if node.zone in names)


def _require(kind: str, name: str, known: Collection[str], listing_command: str) -> None:
    if name not in known:
        hint = did_you_mean(name, known) or f"; `{listing_command}` lists them"
        raise RequestError(f"the cluster has no {kind} {name!r}{hint}")


def _selected_nodes(text: str, nodes: Sequence[NodeInfo]) -> tuple[NodeInfo, ...]:
    try:
        selector = parse_selector(text)
    except ValueError as error:
        raise RequestError(str(error)) from error
    if selected := tuple(node for node in nodes if selectors.matches(selector, node.labels)):
        return selected
    labels = {f"{key}={value}" for node in nodes for key, value in node.labels.items()}
    raise RequestError(
        f"no node matches the selector {text!r}{did_you_mean(text, labels)}; "
        "`kubectl get nodes --show-labels` lists the labels"
    )
