"""An example of an adapter: the operator runs a StatefulSet and a Service for each Ledger."""

from __future__ import annotations

from collections.abc import Iterator

from evenkeel.kube.objects.base import CustomResource
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.simulation import operands
from evenkeel.model.simulation.adapters import Operator, ResourceKind
from evenkeel.model.simulation.controllers.statefulset import StatefulSetController
from evenkeel.model.simulation.operands import Manifest, Operands


def _describe(ledger: CustomResource, snapshot: Snapshot) -> Iterator[Manifest]:
    labels = {"example.com/ledger": ledger.name}
    template = operands.pod_template(labels, ledger.spec, {"name": "ledger"}, 7000)
    yield operands.members(ledger, ledger.spec["copies"], template)  # fails without the field, for the test of errors
    yield operands.service(ledger, "-api", labels, 7000)


_LEDGER = ResourceKind("example.com", "Ledger", StatefulSetController(), Operands(_describe), ("{}-api",))
OPERATOR = Operator("Ledger Operator", [_LEDGER])
