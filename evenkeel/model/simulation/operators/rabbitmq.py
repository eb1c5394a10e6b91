"""The RabbitMQ Cluster Operator: an ordinary StatefulSet whose quorum queues need a majority of the nodes.

Source: RabbitMQ documentation, "Using the RabbitMQ Cluster Kubernetes Operator".
"""

from __future__ import annotations

from collections.abc import Iterator

from evenkeel.kube import unstructured
from evenkeel.kube.node_matching import ZONE_LABEL
from evenkeel.kube.objects.base import CustomResource
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.services import POD_NAME_LABEL
from evenkeel.model.simulation import operands
from evenkeel.model.simulation.adapters import Operator, ResourceKind
from evenkeel.model.simulation.controllers.statefulset import StatefulSetController
from evenkeel.model.simulation.elections import LeaderElection
from evenkeel.model.simulation.model import Owner
from evenkeel.model.simulation.operands import Manifest, Operands
from evenkeel.model.software.catalogue import ELECTIONS


class RabbitMQ(StatefulSetController):
    """Manages a RabbitmqCluster, whatever its image is called."""

    def election(self, owner: Owner) -> LeaderElection | None:
        product = ELECTIONS["rabbitmq"]
        return LeaderElection(product, product.default_timeout_s, owner.replicas) if owner.replicas > 1 else None


def _describe(cluster: CustomResource, snapshot: Snapshot) -> Iterator[Manifest]:
    """Yield the nodes and Services. The operator prefers to spread over zones, and creates no disruption budget."""
    selector = {"app.kubernetes.io/name": cluster.name}
    labels = selector | {"app.kubernetes.io/component": "rabbitmq", "app.kubernetes.io/part-of": "rabbitmq"}
    override = unstructured.mapping(cluster.spec, "override.statefulSet.spec")
    settings = cluster.spec | unstructured.mapping(override, "template.spec")
    constraints = unstructured.mappings(settings, "topologySpreadConstraints")
    has_default_spread = cluster.annotations.get("rabbitmq.com/disable-default-topology-spread-constraints") != "true"
    if has_default_spread and all(constraint.get("topologyKey") != ZONE_LABEL for constraint in constraints):
        spread = {"topologyKey": ZONE_LABEL, "whenUnsatisfiable": "ScheduleAnyway"}
        settings["topologySpreadConstraints"] = [*constraints, spread | {"labelSelector": {"matchLabels": selector}}]
    container = {"name": "rabbitmq", "resources": cluster.spec.get("resources") or {}}
    own_labels = unstructured.mapping(override, "template.metadata.labels")
    template = operands.pod_template(own_labels | labels, settings, container, 5672)
    claim = {"storageClassName": unstructured.get_nested(cluster.spec, "persistence.storageClassName")}
    has_claim = unstructured.text(cluster.spec, "persistence.storage") not in ("0", "0Gi")
    replicas = operands.count(override, "replicas", operands.count(cluster.spec, "replicas", 1))
    yield operands.members(cluster, replicas, template, claim if has_claim else None)
    yield operands.service(cluster, "", labels, 5672)
    yield operands.service(cluster, "-nodes", labels, 4369, headless=True)


def _pod_labels(name: str, ordinal: int) -> dict[str, str]:
    return {POD_NAME_LABEL: f"{name}-server-{ordinal}"}


_OPERANDS = Operands(_describe, pod_labels=_pod_labels)
OPERATOR = Operator(
    "RabbitMQ Cluster Operator",
    [ResourceKind("rabbitmq.com", "RabbitmqCluster", RabbitMQ(), _OPERANDS, ("{}", "{}-nodes"))],
)
