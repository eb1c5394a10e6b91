"""Finds the adapters of operators, and the controller that manages the pods of an owner."""

from __future__ import annotations

from evenkeel.base.extensions import collect_by_key, collect_instances
from evenkeel.kube import kinds
from evenkeel.kube.objects.base import INTERNAL_PREFIX, Object, OwnerReference
from evenkeel.kube.objects.workload import StatefulSet
from evenkeel.model.simulation import controllers, operators
from evenkeel.model.simulation.adapters import Operator, ResourceKind
from evenkeel.model.simulation.controllers.statefulset import IdentityController, StatefulSetController
from evenkeel.model.simulation.engine import Controller, Process, Simulation
from evenkeel.model.simulation.model import Owner, SimulatedPod
from evenkeel.model.simulation.timeline import Obstacle, ObstacleKind

_BUILT_IN: dict[str, Controller] = collect_by_key(controllers, "CONTROLLERS")
OPERATORS = collect_instances(operators, Operator)
_KINDS = {(kind.group, kind.name): kind for operator in OPERATORS for kind in operator.kinds}
CUSTOM_WORKLOADS = {kind.name: kind.workload for kind in _KINDS.values() if kind.workload is not None}
"""The custom resources that faults can target, by their kind."""
ADAPTER_ERROR_ANNOTATION = f"{INTERNAL_PREFIX}adapter-error"
"""The type of the error that kept an adapter from describing a resource. Its message might quote a secret."""

for _kind in _KINDS.values():
    if _kind.operands is not None:
        kinds.register_for_manifests(_kind.group, _kind.name)


class _UnknownOperator(IdentityController):
    """An operator that creates pods itself. Its pods are recreated, to take their capacity, but nothing is claimed."""

    def on_cordon(self, simulation: Simulation, pod: SimulatedPod) -> None:
        _note_unknown(simulation, pod)

    def on_unreachable(self, simulation: Simulation, pod: SimulatedPod) -> None:
        _note_unknown(simulation, pod)

    def on_terminating(self, simulation: Simulation, pod: SimulatedPod) -> None:
        _note_unknown(simulation, pod)

    def roll_out(self, simulation: Simulation, owner: Owner) -> Process:
        _note_unknown(simulation, owner.pods[0])
        yield from ()

    def assumption(self, owner: Owner) -> str:
        error = owner.workload.annotations.get(ADAPTER_ERROR_ANNOTATION) if owner.workload is not None else None
        return f"the operator's adapter failed with {error} (please report this), so these are unknown" if error else ""


class _UnknownUpdates(StatefulSetController):
    """A StatefulSet whose pods an unknown operator deletes to update them."""

    def roll_out(self, simulation: Simulation, owner: Owner) -> Process:
        _note_unknown(simulation, owner.pods[0])
        yield from ()


def _note_unknown(simulation: Simulation, pod: SimulatedPod) -> None:
    operator = pod.owner.operator
    name = f"{operator.kind} {operator.name}" if operator is not None else pod.owner.reference
    simulation.note(Obstacle(ObstacleKind.UNKNOWN_OPERATOR, pod, name))


_UNKNOWN_OPERATOR = _UnknownOperator()
_UNKNOWN_UPDATES = _UnknownUpdates()


def resource_kind(resource: Object | OwnerReference) -> ResourceKind | None:
    """Return what an adapter says about the kind of a custom resource, or None if none knows it."""
    return _KINDS.get((resource.api_version.rpartition("/")[0], resource.kind))


def adapter_for(owner: Owner) -> Controller | None:
    """Return the adapter of the owner's operator, or None if it has no operator or an unknown one."""
    kind = None if owner.operator is None else resource_kind(owner.operator)
    return None if kind is None else kind.controller


def controller_for(owner: Owner) -> Controller:
    """Return the adapter of the owner's operator, or else the built-in controller of its kind.

    If the operator has no adapter, the built-in controller still applies to a workload that the operator has created.
    Where the operator itself creates or updates the pods, the result is a controller that reports this as unknown.
    """
    if owner.operator is None:
        return _BUILT_IN.get(owner.kind, _UNKNOWN_OPERATOR)
    if adapter := adapter_for(owner):
        # An operator of StatefulSets may also create a Deployment, which needs the built-in controller.
        if isinstance(adapter, StatefulSetController) and owner.workload is not None:
            built_in = _BUILT_IN.get(type(owner.workload.object).__name__, adapter)
            return adapter if isinstance(built_in, StatefulSetController) else built_in
        return adapter
    if owner.workload is None:
        return _UNKNOWN_OPERATOR
    resource = owner.workload.object
    if isinstance(resource, StatefulSet) and resource.spec.update_strategy.type == "OnDelete":
        return _UNKNOWN_UPDATES
    return _BUILT_IN.get(owner.kind, _UNKNOWN_OPERATOR)
