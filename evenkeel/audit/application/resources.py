"""Requests and limits of containers, with the defaults that the API server and LimitRanges fill in."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping, Sequence
from typing import Any

from evenkeel.kube.objects.pod import Container, PodSpec, Resources
from evenkeel.kube.objects.policy import LimitRange
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.unstructured import mapping

ResourceAmounts = Mapping[str, str | int | float]
"""Resource quantities by keys such as `requests.cpu` and `limits.memory`."""
NO_RESOURCE_AMOUNTS: ResourceAmounts = {}
REQUIRED_RESOURCES = ("requests.cpu", "requests.memory", "limits.memory")


def _amounts(requests: Mapping[str, Any], limits: Mapping[str, Any]) -> ResourceAmounts:
    """Return the requests and limits as one mapping. A limit without a request is also the request.

    Source: Kubernetes documentation, "Resource Management for Pods and Containers".
    """
    amounts = {}
    for name, value in limits.items():
        amounts[f"limits.{name}"] = amounts[f"requests.{name}"] = value
    for name, value in requests.items():
        amounts[f"requests.{name}"] = value
    return amounts


def _declared_amounts(resources: Resources) -> ResourceAmounts:
    return _amounts(resources.requests or {}, resources.limits or {})


def limit_range_defaults(snapshot: Snapshot) -> dict[str, ResourceAmounts]:
    """Return the default requests and limits of containers by namespace. Call this through `Snapshot.derive`.

    In a LimitRange, the default limit falls back to `max`, and the default request to that limit and then to `min`.

    Source: Kubernetes documentation, "Limit Ranges", and SetDefaults_LimitRangeItem.
    """
    by_namespace: dict[str, ResourceAmounts] = defaultdict(dict)
    for limit_range in snapshot.list_objects(LimitRange):
        for item in limit_range.spec.limits or ():
            if item.get("type") == "Container":
                limits = {**mapping(item, "max"), **mapping(item, "default")}
                requests = {**mapping(item, "min"), **limits, **mapping(item, "defaultRequest")}
                by_namespace[limit_range.namespace] = {
                    **by_namespace[limit_range.namespace],
                    **_amounts(requests, limits),
                }
    return dict(by_namespace)


def effective_amounts(container: Container, defaults: ResourceAmounts = NO_RESOURCE_AMOUNTS) -> ResourceAmounts:
    """Return the container's requests and limits after the namespace's `defaults` are applied."""
    return {**defaults, **_declared_amounts(container.resources)}


def missing_resources(
    amounts: ResourceAmounts, spec: PodSpec, required: Sequence[str] = REQUIRED_RESOURCES
) -> list[str]:
    """Return the keys in `required` that are set neither in the container's `amounts` nor at the pod level."""
    return [key for key in required if key not in amounts and key not in _declared_amounts(spec.resources)]
