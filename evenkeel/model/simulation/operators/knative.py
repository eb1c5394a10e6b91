"""Knative Serving: each Revision has a Deployment, and traffic moves only when the next Revision is ready.

Source: Knative documentation, "Traffic management".
"""

from __future__ import annotations

from collections.abc import Iterator

from evenkeel.kube.objects.knative import KnativeService
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.kube.snapshot.views.template_owners import KNATIVE_SERVICE_LABEL, equivalents
from evenkeel.model.simulation import operands
from evenkeel.model.simulation.adapters import Operator, ResourceKind
from evenkeel.model.simulation.controllers.deployment import ReplicaSetController, blue_green_update
from evenkeel.model.simulation.engine import Process, Simulation
from evenkeel.model.simulation.model import Owner
from evenkeel.model.simulation.operands import Manifest, Operands

GROUP = "serving.knative.dev"


class Knative(ReplicaSetController):
    """Manages the Deployment of a Revision, which is never updated in place."""

    def roll_out(self, simulation: Simulation, owner: Owner) -> Process:
        yield from blue_green_update(simulation, owner)


def _describe(service: KnativeService, snapshot: Snapshot) -> Iterator[Manifest]:
    """Yield the Service in front of its pods, which are a workload of the snapshot already."""
    if service.reference not in snapshot.derive(equivalents):
        raise Unreadable(f"the pods of {service.reference} are not known")
    yield operands.service(service, "", {KNATIVE_SERVICE_LABEL: service.name}, 80)


OPERATOR = Operator(
    "Knative Serving",
    [
        ResourceKind(GROUP, "Service", Knative(), Operands(_describe)),
        ResourceKind(GROUP, "Knative Service", Knative()),  # as the owner of its operands
        ResourceKind(GROUP, "Revision", Knative()),
    ],
)
