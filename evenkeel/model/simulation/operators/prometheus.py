"""The Prometheus Operator: it creates ordinary StatefulSets, whose replicas work independently of each other.

Source: Prometheus Operator documentation, "High Availability".
"""

from __future__ import annotations

from collections.abc import Iterator

from evenkeel.kube import unstructured
from evenkeel.kube.objects.base import CustomResource
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.kube.snapshot.views.services import POD_NAME_LABEL
from evenkeel.model.simulation import operands
from evenkeel.model.simulation.adapters import Operator, ResourceKind
from evenkeel.model.simulation.controllers.statefulset import StatefulSetController
from evenkeel.model.simulation.operands import Manifest, Operands

GROUP = "monitoring.coreos.com"
PORTS = {"Prometheus": 9090, "Alertmanager": 9093}


def _describe(resource: CustomResource, snapshot: Snapshot) -> Iterator[Manifest]:
    """Yield the pods and their headless Service. The operator adds neither spreading nor a disruption budget."""
    if operands.count(resource.spec, "shards", 1) > 1:
        raise Unreadable(f"each shard of {resource.reference} has other data")
    product = resource.kind.lower()
    selector = {"app.kubernetes.io/name": product, product: resource.name}
    labels = unstructured.mapping(resource.spec, "podMetadata.labels") | selector
    labels |= {"app.kubernetes.io/instance": resource.name, "app.kubernetes.io/managed-by": "prometheus-operator"}
    if resource.kind == "Prometheus":
        labels |= {"operator.prometheus.io/name": resource.name, "operator.prometheus.io/shard": "0"}
    port = PORTS[resource.kind]
    ports = [{"name": unstructured.text(resource.spec, "portName") or "web", "containerPort": port}]
    container = {"name": product, "resources": resource.spec.get("resources") or {}, "ports": ports}
    template = operands.pod_template(labels, resource.spec, container, port)
    claim = unstructured.mapping(resource.spec, "storage.volumeClaimTemplate.spec") or None
    yield operands.members(resource, operands.count(resource.spec, "replicas", 1), template, claim)
    # The real Service selects the pods of all such resources in the namespace, but one is no substitute for another. It
    # is therefore yielded only for the last resource, and selects only its pods.
    if snapshot.list_in_namespace(type(resource), resource.namespace)[-1].name == resource.name:
        service = operands.service(resource, "", selector, port, headless=True)
        yield service | {"metadata": {"namespace": resource.namespace, "name": f"{product}-operated"}}


def _operands(kind: str) -> Operands:
    return Operands(_describe, pod_labels=lambda name, ordinal: {POD_NAME_LABEL: f"{kind.lower()}-{name}-{ordinal}"})


OPERATOR = Operator(
    "Prometheus Operator",
    [
        ResourceKind(GROUP, "Prometheus", StatefulSetController(), _operands("Prometheus"), ("prometheus-operated",)),
        ResourceKind(
            GROUP, "Alertmanager", StatefulSetController(), _operands("Alertmanager"), ("alertmanager-operated",)
        ),
        ResourceKind(GROUP, "ThanosRuler", StatefulSetController(), service_names=("thanos-ruler-operated",)),
    ],
)
