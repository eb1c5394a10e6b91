"""Merges the dependencies that were observed in traffic into the graph that was inferred from the objects."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import replace

from evenkeel.base.result.dependencies import DependencyGraph, Edge, Observations
from evenkeel.base.result.matrix import Strength
from evenkeel.kube.objects.networking import Service
from evenkeel.model.dependencies import proxies
from evenkeel.model.dependencies.declarations import Declaration
from evenkeel.model.dependencies.detections import Gap, gap_sentences
from evenkeel.model.dependencies.inventory import Inventory

EXTERNAL_STAYS_UP = "these observed dependencies outside the cluster stay up"


def join(
    inventory: Inventory, graph: DependencyGraph, observations: Observations, declarations: Iterable[Declaration]
) -> DependencyGraph:
    """Return the graph with the observed edges and their gaps.

    A declared dependency is left as it is, also one that is declared as `none`. A detected one gains the evidence,
    and keeps its strength unless it was soft only because its address might not be in use.
    """
    declared = {(declaration.source.reference, declaration.target) for declaration in declarations}
    edges = list(graph.edges)
    positions_by_ends: dict[tuple[str, str], list[int]] = defaultdict(list)
    for position, edge in enumerate(edges):
        if not edge.at_start:
            positions_by_ends[edge.source, edge.target].append(position)
    gateways = proxies.find_gateways(inventory, edges)
    gaps = []
    for observed in observations.edges:
        if observed.source not in inventory.by_reference:  # a what-if change may have removed it
            continue
        # The graph may name either end of the same dependency by its workload or by one of its Services.
        targets = _aliases(inventory, observed.target)
        ends = [(source, target) for source in _aliases(inventory, observed.source) for target in targets]
        if not declared.isdisjoint(ends):
            continue
        # A gateway keeps serving its other routes without this backend, so its dependency is soft.
        edge = proxies.as_gateway_backend(observed) if observed.source in gateways else observed
        detected_positions = [position for pair in ends for position in positions_by_ends.get(pair, ())]
        for position in detected_positions:
            edges[position] = _confirmed(edges[position], edge)
        if not detected_positions:
            edges.append(edge)
        if edge.external_address and edge.strength is not Strength.SOFT:
            gaps.append(Gap(EXTERNAL_STAYS_UP, f"{edge.source} on {edge.external_address}"))
    return replace(graph, edges=edges, gaps=[*graph.gaps, *observations.gaps, *gap_sentences(gaps)])


def _confirmed(detected: Edge, observed: Edge) -> Edge:
    strength = observed.strength if detected.may_be_unused else detected.strength
    return replace(
        detected, strength=strength, evidence=f"{detected.evidence}; {observed.evidence}", may_be_unused=False
    )


def _aliases(inventory: Inventory, reference: str) -> list[str]:
    """Return the references of all workloads and Services that stand for the same pods as `reference`.

    Observed traffic does not show which of these names the caller used.
    """
    if component := inventory.by_reference.get(reference):
        return [reference, *(service.reference for service in inventory.services_of(component))]
    service = inventory.services.by_reference(reference)
    if service is None or not service.spec.selector:
        return [reference]
    neighbours = inventory.snapshot.list_in_namespace(Service, service.namespace)
    twins = [neighbour.reference for neighbour in neighbours if neighbour.spec.selector == service.spec.selector]
    return [*twins, *(component.reference for component in inventory.behind(service))]
