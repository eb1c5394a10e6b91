"""Requests and limits of containers, with the defaults that the API server and LimitRanges fill in."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping, Sequence
from typing import Any

from evenkeel.kube.loose import mapping
from evenkeel.kube.objects.pod import Container, PodSpec, Resources
from evenkeel.kube.objects.policy import LimitRange
from evenkeel.snapshot.snapshot import Snapshot

Amounts = Mapping[str, str | int | float]
"""By `requests.cpu`, `limits.memory` and their like."""
NONE: Amounts = {}
WANTED = ("requests.cpu", "requests.memory", "limits.memory")


def _amounts(requests: Mapping[str, Any], limits: Mapping[str, Any]) -> Amounts:
    """A limit without a request is the request too."""
    found = {}
    for name, value in limits.items():
        found[f"limits.{name}"] = found[f"requests.{name}"] = value
    for name, value in requests.items():
        found[f"requests.{name}"] = value
    return found


def _given(resources: Resources) -> Amounts:
    return _amounts(resources.requests or {}, resources.limits or {})


def defaults(snapshot: Snapshot) -> dict[str, Amounts]:
    """A namespace's for containers; for `Snapshot.derive`. A maximum is a default limit, a limit a default request, a
    minimum a default request (SetDefaults_LimitRangeItem).
    """
    found: dict[str, Amounts] = defaultdict(dict)
    for limit_range in snapshot.of(LimitRange):
        for item in limit_range.spec.limits or ():
            if item.get("type") == "Container":
                limits = {**mapping(item, "max"), **mapping(item, "default")}
                requests = {**mapping(item, "min"), **limits, **mapping(item, "defaultRequest")}
                found[limit_range.namespace] = {**found[limit_range.namespace], **_amounts(requests, limits)}
    return dict(found)


def effective(container: Container, defaults: Amounts = NONE) -> Amounts:
    """Requests and limits as the pod will have them."""
    return {**defaults, **_given(container.resources)}


def missing(amounts: Amounts, spec: PodSpec, wanted: Sequence[str] = WANTED) -> list[str]:
    """Which of these a container with such amounts lacks, and its pod as a whole too."""
    return [each for each in wanted if each not in amounts and each not in _given(spec.resources)]
