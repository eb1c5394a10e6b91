"""Provides the code that the adapters for Percona's operators share.

In Percona's custom resources, each component is configured in a section with the same structure.

Source: Percona documentation, "Custom Resource options" of the operators for MySQL and MongoDB.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from evenkeel.kube import unstructured
from evenkeel.kube.node_matching import HOSTNAME_LABEL
from evenkeel.kube.objects.base import CustomResource
from evenkeel.kube.snapshot.snapshot import Unreadable
from evenkeel.model.simulation import operands
from evenkeel.model.simulation.operands import Manifest


def labels(resource: CustomResource, product: str, component: str) -> dict[str, str]:
    """Return the labels of the pods of one component."""
    return {
        "app.kubernetes.io/name": product,
        "app.kubernetes.io/instance": resource.name,
        operands.COMPONENT_LABEL: component,
    }


def require_safe_size(resource: CustomResource, size: int, unsafe_flag: str) -> None:
    """Raise `Unreadable` for a number of members that the operator, depending on its version, raises or rejects."""
    flags = (unstructured.text(resource.spec, path) for path in ("allowUnsafeConfigurations", unsafe_flag))
    if (size < 3 or size % 2 == 0) and "true" not in flags:
        raise Unreadable(f"the operator changes or rejects the size of {resource.reference}")


def component(
    resource: CustomResource, section: Manifest, suffix: str, selector: Mapping[str, str], port: int
) -> Iterator[Manifest]:
    """Yield the pods of a section and their budget. By default they run on different nodes, and one may be evicted."""
    spread = [
        {"labelSelector": {"matchLabels": dict(selector)}, "maxSkew": 1, "topologyKey": HOSTNAME_LABEL} | constraint
        for constraint in unstructured.mappings(section, "topologySpreadConstraints")
    ]
    settings = section | {"affinity": _affinity(section, selector), "topologySpreadConstraints": spread}
    container = {"name": "percona", "resources": section.get("resources") or {}}
    template = operands.pod_template(
        unstructured.mapping(section, "labels") | dict(selector), settings, container, port
    )
    storage = unstructured.mapping(section, "volumeSpec")
    claim = unstructured.mapping(storage, "persistentVolumeClaim") if "persistentVolumeClaim" in storage else None
    yield operands.members(resource, operands.count(section, "size"), template, claim, suffix)
    budget = unstructured.mapping(section, "podDisruptionBudget") or {"maxUnavailable": 1}
    spec = budget | {"selector": {"matchLabels": dict(selector)}}
    yield operands.manifest(resource, "policy/v1", "PodDisruptionBudget", spec, suffix)


def _affinity(section: Manifest, selector: Mapping[str, str]) -> Manifest:
    key = unstructured.text(section, "affinity.antiAffinityTopologyKey") or HOSTNAME_LABEL
    advanced = unstructured.mapping(section, "affinity.advanced")
    if advanced or key.lower() == "none":
        return advanced
    term = {"labelSelector": {"matchLabels": dict(selector)}, "topologyKey": key}
    return {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
