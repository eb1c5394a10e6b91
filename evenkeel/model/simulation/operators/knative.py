"""Knative Serving: each Revision has a Deployment, and traffic moves only when the next Revision is ready.

Source: Knative documentation, "Traffic management".
"""

from __future__ import annotations

from collections.abc import Iterator

import msgspec

from evenkeel.kube.objects.knative import KnativeService
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.model.simulation import operands
from evenkeel.model.simulation.adapters import Operator, ResourceKind
from evenkeel.model.simulation.controllers.deployment import ReplicaSetController, blue_green_update
from evenkeel.model.simulation.engine import Process, Simulation
from evenkeel.model.simulation.model import Owner
from evenkeel.model.simulation.operands import Manifest, Operands

GROUP = "serving.knative.dev"
DRAIN_S = 30
"""The seconds for which the queue proxy keeps a terminating pod serving."""


class Knative(ReplicaSetController):
    """Manages the Deployment of a Revision, which is never updated in place."""

    def roll_out(self, simulation: Simulation, owner: Owner) -> Process:
        yield from blue_green_update(simulation, owner)


def _describe(service: KnativeService, snapshot: Snapshot) -> Iterator[Manifest]:
    """Yield the pods of the latest Revision while it gets requests: its minimum scale, and at least one.

    Source: Knative documentation, "Configuring scale bounds".
    """
    template = service.spec.template
    if not template.spec.containers:
        raise Unreadable(f"{service.reference} has no containers")
    if any(
        key.startswith("run.googleapis.com/") for key in (*service.annotations, *(template.metadata.annotations or ()))
    ):
        raise Unreadable(f"{service.reference} is for Cloud Run, which does not run it on the nodes of a cluster")
    selector = {"serving.knative.dev/service": service.name}
    spec = msgspec.to_builtins(template.spec)
    # Knative's queue proxy is not added as a container. Its probe and its drain time become defaults of the first one.
    queue_proxy = {
        "readinessProbe": {"tcpSocket": {"port": 8012}},
        "lifecycle": {"preStop": {"sleep": {"seconds": DRAIN_S}}},
    }
    spec["containers"][0] = queue_proxy | spec["containers"][0]
    pods = {"metadata": {"labels": (template.metadata.labels or {}) | selector}, "spec": spec}
    replicas = max(1, operands.count(service.setting("min-scale", "minScale") or None, "", 0))
    yield operands.manifest(service, "apps/v1", "Deployment", {"replicas": replicas, "template": pods})
    yield operands.service(service, "", selector, 80)


OPERATOR = Operator(
    "Knative Serving",
    [
        ResourceKind(GROUP, "Service", Knative(), Operands(_describe)),
        ResourceKind(GROUP, "Knative Service", Knative()),  # as the owner of its operands
        ResourceKind(GROUP, "Revision", Knative()),
    ],
)
