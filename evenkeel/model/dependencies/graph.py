"""Builds the dependency graph of a snapshot from all detectors, its observations and the declarations.

An edge is a dependency. A gap is a sentence that says why edges may be missing. An unresolved edge is a hard dependency
whose target was not found. Observations are calls seen in real traffic, and declarations come from annotations or the
policy.
"""

from __future__ import annotations

import importlib
import pkgutil
from collections.abc import Iterable, Iterator
from dataclasses import replace

from evenkeel.base.profile import Profile
from evenkeel.base.result.dependencies import DependencyGraph, Edge, OutsideCall
from evenkeel.base.result.matrix import Strength
from evenkeel.kube.kinds import by_model
from evenkeel.kube.snapshot.redaction import is_redacted
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.dependencies import data_stores, declarations, detectors, measured, proxies
from evenkeel.model.dependencies.declarations import Declaration
from evenkeel.model.dependencies.detections import Detection, EntryPoint, Gap, ProxyRoute, gap_sentences
from evenkeel.model.dependencies.inventory import Inventory, inventory_of
from evenkeel.model.dependencies.observation import joining

__all__ = ["DependencyGraph", "Edge", "build_graph", "detect_graph"]

STRENGTH_RANKS = {Strength.SOFT: 0, Strength.INFERRED: 1, Strength.HARD: 2}
UNREADABLE_KINDS = "dependencies may be missing, because these could not be read"
ONE_NAMESPACE = "dependencies on other namespaces are unknown, because only one was read"
SOME_NAMESPACES = "dependencies on other namespaces are unknown, because only these were dumped"
NOT_RECORDED = "the snapshot was saved without its dependencies, and addresses in it are redacted; save it again"


def build_graph(snapshot: Snapshot, profile: Profile) -> DependencyGraph:
    """Return the dependencies in all namespaces, not only those in the policy's scope.

    What could not be read is listed in the graph's gaps, so `Unreadable` is never raised.
    """
    inventory = snapshot.derive(inventory_of)
    graph = _recorded(snapshot, inventory) or _detect(snapshot, inventory)
    if snapshot.observations is not None:
        entries = [*declarations.from_annotations(inventory), *declarations.from_profile(inventory, profile)]
        declared = [entry for entry in entries if isinstance(entry, Declaration)]
        graph = joining.join(inventory, graph, snapshot.observations, declared)
    graph = _with_declarations(graph, inventory, declarations.from_profile(inventory, profile))
    graph = _with_measurements(graph, inventory, profile)
    return replace(graph, gaps=[*graph.gaps, *gap_sentences(data_stores.without_clients(inventory, graph))])


def detect_graph(snapshot: Snapshot) -> DependencyGraph:
    """Return the graph without a profile's declarations. It holds no free text, so it can be saved with a snapshot."""
    inventory = snapshot.derive(inventory_of)
    return _recorded(snapshot, inventory) or _detect(snapshot, inventory)


def _recorded(snapshot: Snapshot, inventory: Inventory) -> DependencyGraph | None:
    """Return the graph that was saved with the snapshot, without the objects that the snapshot no longer has."""
    graph = snapshot.recorded_dependencies
    if graph is None:
        return None
    references = {service.reference for service in inventory.services.by_key.values()} | inventory.by_reference.keys()
    edges = [edge for edge in graph.edges if edge.source in references and edge.target in references]
    namespace_gaps = gap_sentences([Gap(ONE_NAMESPACE, snapshot.namespace)] if snapshot.namespace else [])
    gaps = list(dict.fromkeys([*namespace_gaps, *graph.gaps]))
    unresolved = [edge for edge in graph.unresolved if edge.source in references]
    outside_calls = [call for call in graph.outside_calls if call.source in references]
    return DependencyGraph(edges, graph.entry_points & references, gaps, unresolved, outside_calls)


def _detect(snapshot: Snapshot, inventory: Inventory) -> DependencyGraph:
    """Return the graph that the snapshot's objects show, including their annotations."""
    edges = []
    proxy_routes = []
    entry_points = set()
    outside_calls = []
    gaps = []
    for detection in _detections(inventory):
        if isinstance(detection, Edge):
            edges.append(detection)
        elif isinstance(detection, EntryPoint):
            entry_points.add(detection.service)
        elif isinstance(detection, ProxyRoute):
            proxy_routes.append(detection.edge)
        elif isinstance(detection, OutsideCall):
            outside_calls.append(detection)
        else:
            gaps.append(detection)
    distinct_edges = _strongest(proxies.separate_backends(inventory, edges, proxy_routes, entry_points))
    sentences = gap_sentences([*_coverage_gaps(snapshot, inventory), *gaps])
    if snapshot.source == "saved" and _has_redacted_variables(inventory):
        sentences.append(NOT_RECORDED)
    # If some namespaces were not read, a target that was not found, such as an ingress controller, may run in one of
    # them, so it is not reported as unresolved.
    unresolved = [] if snapshot.unread_namespaces else [edge for gap in gaps for edge in gap.unresolved]
    graph = DependencyGraph(distinct_edges, frozenset(entry_points), sentences, unresolved, outside_calls)
    return _with_declarations(graph, inventory, declarations.from_annotations(inventory))


def _has_redacted_variables(inventory: Inventory) -> bool:
    containers = (container for component in inventory.components for container in component.spec.containers or ())
    return any(is_redacted(variable.value) for container in containers for variable in container.env or ())


def _detections(inventory: Inventory) -> Iterator[Detection]:
    for module in pkgutil.iter_modules(detectors.__path__, f"{detectors.__name__}."):
        yield from importlib.import_module(module.name).detect(inventory)


def _strongest(edges: Iterable[Edge]) -> list[Edge]:
    """Merge duplicate edges into the strongest of them, which gets the calls of all. The first edge wins a tie.

    An edge whose source is also its target is dropped, unless it selects particular pods with `target_labels`.
    """
    strongest: dict[object, Edge] = {}
    for edge in edges:
        key = edge.source, edge.target, edge.external_only, edge.target_labels, edge.at_start
        first = strongest.setdefault(key, edge)
        if first is not edge:
            stronger = max(first, edge, key=lambda candidate: STRENGTH_RANKS[candidate.strength])
            strongest[key] = replace(stronger, calls=tuple(dict.fromkeys(first.calls + edge.calls)))
    return [edge for edge in strongest.values() if edge.source != edge.target or edge.target_labels]


def _with_declarations(
    graph: DependencyGraph, inventory: Inventory, entries: Iterable[Declaration | Gap]
) -> DependencyGraph:
    """Return the graph with the declarations among `entries` applied, and with the gaps among them added.

    Declaring a target as `none` (no strength) also removes the unresolved edges to it.
    """
    all_entries = list(entries)
    declared = [entry for entry in all_entries if isinstance(entry, Declaration)]
    gaps = [entry for entry in all_entries if isinstance(entry, Gap)]
    edges = declarations.apply(inventory, graph.edges, declared) if declared else graph.edges
    declared_as_none = {entry.target for entry in declared if entry.strength is None}
    unresolved = [edge for edge in graph.unresolved if edge.target not in declared_as_none]
    unresolved += (edge for gap in gaps for edge in gap.unresolved)
    return replace(graph, edges=edges, gaps=[*graph.gaps, *gap_sentences(gaps)], unresolved=unresolved)


def _with_measurements(graph: DependencyGraph, inventory: Inventory, profile: Profile) -> DependencyGraph:
    """Return the graph with the strengths that earlier faults have measured, which are applied like declarations."""
    if not profile.measured_dependencies:
        return graph
    declared = [*declarations.from_annotations(inventory), *declarations.from_profile(inventory, profile)]
    entries = measured.from_measurements(inventory, profile.measured_dependencies, graph.edges, declared)
    return _with_declarations(graph, inventory, entries)


def _coverage_gaps(snapshot: Snapshot, inventory: Inventory) -> Iterator[Gap]:
    """Yield a gap for each kind or object that the detectors needed and that could not be read."""
    if snapshot.namespace:
        yield Gap(ONE_NAMESPACE, snapshot.namespace)
    yield from (Gap(SOME_NAMESPACES, namespace) for namespace in snapshot.dumped_namespaces)
    for model in inventory.snapshot.kinds_read & snapshot.unreadable.keys():
        yield Gap(UNREADABLE_KINDS, by_model(model).plural)
    for problem in inventory.snapshot.decode_problems():
        if not problem.patch:  # a Kustomize patch is no complete object, so nothing is missing
            yield Gap(UNREADABLE_KINDS, problem.reference)
