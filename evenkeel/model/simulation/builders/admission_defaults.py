"""Adds to a pod spec what built-in admission adds to a new pod: its RuntimeClass's settings and default resources."""

from __future__ import annotations

from msgspec import structs

from evenkeel.kube import unstructured
from evenkeel.kube.objects.pod import Container, PodSpec, Resources
from evenkeel.kube.objects.policy import LimitRange, RuntimeClass
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.simulation.builders.reading import list_if_readable


def with_admission_defaults(spec: PodSpec, namespace: str, snapshot: Snapshot) -> PodSpec:
    """Return the spec that a pod created from `spec` would have now. It is the same object if nothing is added."""
    if runtime_class := snapshot.derive(_runtime_classes).get(spec.runtime_class_name or ""):
        spec = _with_runtime_class(spec, runtime_class)
    defaults = snapshot.derive(_default_resources).get(namespace)
    if defaults is None:
        return spec
    containers = _with_resources(spec.containers, defaults)
    init_containers = _with_resources(spec.init_containers, defaults)
    if (containers, init_containers) == (spec.containers, spec.init_containers):
        return spec
    return structs.replace(spec, containers=containers, init_containers=init_containers)


def _runtime_classes(snapshot: Snapshot) -> dict[str, RuntimeClass]:
    return {item.name: item for item in list_if_readable(snapshot, RuntimeClass)}


def _with_runtime_class(spec: PodSpec, runtime_class: RuntimeClass) -> PodSpec:
    """Return the spec with the node selector, tolerations and overhead that its RuntimeClass adds.

    Source: Kubernetes documentation, "Runtime Class" and "Pod Overhead".
    """
    scheduling = runtime_class.scheduling
    own_tolerations = spec.tolerations or []
    tolerations = own_tolerations + [
        toleration for toleration in scheduling.tolerations or () if toleration not in own_tolerations
    ]
    merged = structs.replace(
        spec,
        node_selector=(spec.node_selector or {}) | (scheduling.node_selector or {}) or None,
        tolerations=tolerations or None,
        overhead=runtime_class.overhead.pod_fixed,
    )
    return spec if merged == spec else merged


def _default_resources(snapshot: Snapshot) -> dict[str, Resources]:
    """Return the default requests and limits of containers, by namespace. The first LimitRange to set a value wins.

    The limit is `default`, or else `max`. The request is `defaultRequest`, or else that limit, or else `min`.

    Source: Kubernetes documentation, "Limit Ranges".
    """
    by_namespace: dict[str, Resources] = {}
    for limit_range in list_if_readable(snapshot, LimitRange):
        for item in limit_range.spec.limits or ():
            if item.get("type") != "Container":
                continue
            limits = unstructured.quantities(item, "max") | unstructured.quantities(item, "default")
            requests = unstructured.quantities(item, "min") | limits | unstructured.quantities(item, "defaultRequest")
            earlier = by_namespace.get(limit_range.namespace, Resources())
            by_namespace[limit_range.namespace] = Resources(
                requests=requests | (earlier.requests or {}), limits=limits | (earlier.limits or {})
            )
    return by_namespace


def _with_resources(containers: list[Container] | None, defaults: Resources) -> list[Container] | None:
    return containers and [
        structs.replace(container, resources=_merged(container.resources, defaults)) for container in containers
    ]


def _merged(own: Resources, defaults: Resources) -> Resources:
    own_limits = own.limits or {}
    requests = (defaults.requests or {}) | own_limits | (own.requests or {})  # a limit is the default of its request
    return Resources(requests=requests or None, limits=(defaults.limits or {}) | own_limits or None)
