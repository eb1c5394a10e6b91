"""Provides helpers to describe the operands of a custom resource: the objects that its operator would create.

Manifests contain only the custom resource, so the adapters in `operators` use these helpers to fill in its workloads,
Services and PodDisruptionBudgets.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from evenkeel.kube import unstructured
from evenkeel.kube.objects.base import Object
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.model.dependencies.declarations import ANNOTATION as DEPENDENCY_ANNOTATION
from evenkeel.model.simulation.elections import QUORUM_ANNOTATION
from evenkeel.model.simulation.model import Owner

Manifest = dict[str, Any]
COMPONENT_LABEL = "app.kubernetes.io/component"
_SCHEDULING_FIELDS = (
    *("affinity", "nodeSelector", "tolerations", "topologySpreadConstraints", "priorityClassName", "schedulerName"),
)
_ONE_NODE: Manifest = {"accessModes": ["ReadWriteOnce"]}


@dataclass(frozen=True)
class Operands:
    """Describes the objects of one kind of custom resource.

    `describe` yields them as manifests. Each Deployment or StatefulSet stands for pods of the resource, and is reported
    under the resource's kind. It raises `Unreadable` if the manifests don't show enough. `pod_labels` returns the
    labels that the operator adds to the pod with an ordinal, such as its role, given the name of the resource.
    """

    describe: Callable[[Any, Snapshot], Iterable[Manifest]]
    pod_labels: Callable[[str, int], Mapping[str, str]] = lambda _name, _ordinal: {}


def manifest(resource: Object, api_version: str, kind: str, spec: Manifest, suffix: str = "") -> Manifest:
    """Return an object in the namespace of the resource, named after it."""
    metadata = {"namespace": resource.namespace, "name": resource.name + suffix}
    return {"apiVersion": api_version, "kind": kind, "metadata": metadata, "spec": spec}


def component(owner: Owner) -> str:
    """Return which part of their custom resource the owner's pods are, by Kubernetes' recommended label."""
    return owner.pods[0].info.labels.get(COMPONENT_LABEL, "")


def count(spec: Any, path: str, default: int | None = None) -> int:
    """Return the number of pods at `path`, or `default` if the field is absent.

    Raises:
        Unreadable: The value is no number, such as a variable, or it is absent and has no default.
    """
    if default is not None and unstructured.get_nested(spec, path) is None:
        return default
    number = unstructured.integer(spec, path, -1)
    if number < 0:
        raise Unreadable(f"{path} is not a number of pods")
    return number


def pod_template(labels: Mapping[str, str], settings: Manifest, container: Manifest, port: int) -> Manifest:
    """Return a template with the scheduling fields of `settings`, and one container that is probed on `port`."""
    spec = {name: settings[name] for name in _SCHEDULING_FIELDS if settings.get(name)}
    probed = {"ports": [{"containerPort": port}], "readinessProbe": {"tcpSocket": {"port": port}}, **container}
    return {"metadata": {"labels": dict(labels)}, "spec": spec | {"containers": [probed]}}


def members(
    resource: Object, replicas: int, template: Manifest, claim: Manifest | None = None, suffix: str = ""
) -> Manifest:
    """Return a StatefulSet whose pods start in parallel. With a `claim` spec, each has a volume of its own."""
    claims = [] if claim is None else [{"metadata": {"name": resource.kind.lower()}, "spec": _ONE_NODE | claim}]
    spec = {"replicas": replicas, "podManagementPolicy": "Parallel", "template": template}
    return manifest(resource, "apps/v1", "StatefulSet", spec | {"volumeClaimTemplates": claims}, suffix)


def service(
    resource: Object, suffix: str, selector: Mapping[str, str], port: int, *, headless: bool = False
) -> Manifest:
    """Return a Service that is named after the resource."""
    spec = {"selector": dict(selector), "ports": [{"port": port}], "clusterIP": "None" if headless else ""}
    return manifest(resource, "v1", "Service", spec, suffix)


def budget(resource: Object, suffix: str, selector: Mapping[str, str], min_available: int) -> Manifest:
    """Return a PodDisruptionBudget that is named after the resource."""
    spec = {"selector": {"matchLabels": dict(selector)}, "minAvailable": max(0, min_available)}
    return manifest(resource, "policy/v1", "PodDisruptionBudget", spec, suffix)


def with_quorum(service_manifest: Manifest, product: str, required: int, at_most: int = 0) -> Manifest:
    """Return the Service, marked to need `required` of its pods. `product` is a key of `catalogue.ELECTIONS`."""
    bounds = f"{required}-{at_most}" if at_most > required else str(required)
    return _annotated(service_manifest, QUORUM_ANNOTATION, f"{product}={bounds}")


def depending_on(workload: Manifest, service_name: str) -> Manifest:
    """Return the workload, marked to fail without a Service. It is unchanged if the name is empty."""
    return _annotated(workload, DEPENDENCY_ANNOTATION, f"{service_name}=hard") if service_name else workload


def _annotated(obj: Manifest, key: str, value: str) -> Manifest:
    return obj | {"metadata": obj["metadata"] | {"annotations": {key: value}}}
