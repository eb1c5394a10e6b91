"""Corrects the simulated cells of a service for what the simulation does not see.

A backend is the set of pods behind a service.
"""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from evenkeel.base.result.matrix import Cell, Effect
from evenkeel.base.result.reasons import ReasonCode
from evenkeel.kube.snapshot import rejected_objects
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.workloads import Workload
from evenkeel.model.impact import unseen_remedies
from evenkeel.model.simulation.builders.quota_excess import quota_excess
from evenkeel.model.simulation.builders.synthetic import desired_replicas
from evenkeel.model.simulation.model import Backend

SCALED_FROM_ZERO = "KEDA scales it from zero, so the number of its pods depends on the load"


def adjust(cells: Sequence[Cell], backend: Backend, snapshot: Snapshot) -> list[Cell]:
    """Return the cells, changed to unknown where the simulated result can't be trusted.

    An outage becomes unknown if something that the manifests don't show may prevent it. An `ok` cell becomes unknown if
    KEDA scales the backend from zero, if the pods exceed a quota, or if one of its objects may be rejected.
    """
    cells = [unseen_remedies.with_doubt(cell, backend, snapshot) for cell in cells]
    doubt = SCALED_FROM_ZERO if is_idle(backend) else _exceeded_quota(backend, snapshot)
    if not doubt:
        objects = (*backend.services, *(workload.object for workload in backend.workloads))
        doubt = rejected_objects.doubt(snapshot, objects)
    return [
        replace(cell, effect=Effect.UNKNOWN, reason=doubt, reason_code=ReasonCode.NOT_MODELLED)
        if doubt and cell.effect is Effect.OK
        else cell
        for cell in cells
    ]


def is_idle(backend: Backend) -> bool:
    """Return whether the backend has no pods because KEDA starts them on demand."""
    return not backend.pods and is_scaled_from_zero(backend)


def is_stopped(backend: Backend) -> bool:
    """Return whether the backend has a Service, but all its workloads are scaled to zero and don't start on demand."""
    if backend.pods or not (backend.services and backend.workloads):
        return False
    return not any(
        starts_on_demand(workload) or desired_replicas(workload) or not workload.replicated
        for workload in backend.workloads
    )


def starts_on_demand(workload: Workload) -> bool:
    """Return whether KEDA or Knative may scale the workload up from zero."""
    controller = workload.object.controller
    is_knative = controller is not None and controller.api_version.startswith("serving.knative.dev/")
    return is_knative or workload.is_started_by_keda


def is_scaled_from_zero(backend: Backend) -> bool:
    """Return whether one of the backend's workloads is set to zero replicas, and KEDA starts its pods on demand.

    In a live cluster, the result is true only while the backend has pods.
    """
    return any(
        workload.scaled_to_zero and workload.is_started_by_keda and (backend.pods or not workload.snapshot.live)
        for workload in backend.workloads
    )


def _exceeded_quota(backend: Backend, snapshot: Snapshot) -> str:
    """Return why some of the pods in the manifests would never be created, or an empty string."""
    own_namespace = backend.services[0].namespace if backend.services else backend.workloads[0].namespace
    if snapshot.live:
        return ""
    for namespace, quota, resource in snapshot.derive(quota_excess):
        if namespace == own_namespace:
            return f"the pods of the namespace exceed {resource} of {quota}, so some are never created; raise the quota"
    return ""
