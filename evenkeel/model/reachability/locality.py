"""Determines the endpoints that kube-proxy chooses for a caller when the Service prefers nearby endpoints.

Source: Kubernetes documentation, "Virtual IPs and Service Proxies" (traffic distribution) and "Topology Aware Routing".
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from typing import NamedTuple

from evenkeel.kube.objects.networking import Service

HINT_ANNOTATIONS = ("service.kubernetes.io/topology-mode", "service.kubernetes.io/topology-aware-hints")
_SAME_NODE = "PreferSameNode"
_DISTRIBUTIONS = ("PreferClose", "PreferSameZone", _SAME_NODE)


class Place(NamedTuple):
    """The node of a pod, and that node's zone, which may be empty."""

    node: str
    zone: str


class Preference(NamedTuple):
    """How a Service keeps requests near their caller. The controller may withhold hints, so they are not `certain`."""

    setting: str
    same_node: bool = False
    certain: bool = True


def preference_of(service: Service) -> Preference | None:
    """Return the Service's preference for near endpoints, or None if every caller uses all of them."""
    if service.headless:
        return None
    if any(service.annotations.get(key, "").lower() == "auto" for key in HINT_ANNOTATIONS):
        return Preference("topology-aware routing", certain=False)
    distribution = service.spec.traffic_distribution
    if service.spec.internal_traffic_policy == "Local":
        return Preference("internalTrafficPolicy Local", same_node=True)
    if distribution in _DISTRIBUTIONS:
        return Preference(f"trafficDistribution {distribution}", same_node=distribution == _SAME_NODE)
    return None


def failed_share(
    preference: Preference, callers: Sequence[Place], endpoints: Sequence[Place], failing: Sequence[Place]
) -> float:
    """Return the fraction of the callers' requests, from 0 to 1, that go to the `failing` ones among the endpoints.

    Each caller sends as many requests as any other. One without a near endpoint uses all of them.
    """
    total, failed = (
        Counter(area for place in places for area in _areas(preference, place)) for places in (endpoints, failing)
    )
    nearest = (next(area for area in _areas(preference, caller) if total[area]) for caller in callers)
    return sum(failed[area] / total[area] for area in nearest) / len(callers) if callers and endpoints else 0.0


def _areas(preference: Preference, place: Place) -> list[tuple[str, str]]:
    """Return the areas that hold the place, from the smallest to the whole cluster."""
    node = [("node", place.node)] if preference.same_node else []
    return [*node, *([("zone", place.zone)] if place.zone else []), ("cluster", "")]
