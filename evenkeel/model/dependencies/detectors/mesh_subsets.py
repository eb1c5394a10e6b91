"""Finds the Services whose requests Istio sends only to a subset of their pods.

Source: Istio documentation, "Destination Rule" and "Virtual Service".
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator

from evenkeel.base.result.dependencies import Edge, Labels
from evenkeel.base.result.matrix import Strength
from evenkeel.kube.objects.istio import MESH_GATEWAY, DestinationRule, VirtualService
from evenkeel.model.dependencies.detections import Detection
from evenkeel.model.dependencies.inventory import Inventory
from evenkeel.model.dependencies.route_backends import istio_destinations


def detect(inventory: Inventory) -> Iterator[Detection]:
    """Yield an edge from a Service to itself for each subset that a VirtualService routes to, with its pod labels.

    Such an edge says that the Service needs those particular pods. It is hard if the route uses no other subset.
    """
    labels_by_subset = _subset_labels(inventory)
    for route in inventory.snapshot.list_objects(VirtualService) if labels_by_subset else ():
        external_only = MESH_GATEWAY not in (route.typed_spec.gateways or [MESH_GATEWAY])
        routed: dict[str, set[str]] = defaultdict(set)
        for service, subset in istio_destinations(route, inventory):
            routed[service.reference].add(subset)
        for reference, subsets in routed.items():
            strength = Strength.HARD if len(subsets) == 1 else Strength.INFERRED
            for subset in sorted(subsets):
                if labels := labels_by_subset.get((reference, subset)):
                    evidence = f"{route.reference}: it routes to the subset {subset}"
                    yield Edge(reference, reference, strength, evidence, external_only, labels)


def _subset_labels(inventory: Inventory) -> dict[tuple[str, str], Labels]:
    """Return the pod labels of each subset, by the reference of its Service and its name."""
    labels = {}
    for rule in inventory.snapshot.list_objects(DestinationRule):
        if service := inventory.services.resolve(rule.typed_spec.host, rule.namespace):
            for subset in rule.typed_spec.subsets or ():
                labels[service.reference, subset.name] = tuple(sorted((subset.labels or {}).items()))
    return labels
