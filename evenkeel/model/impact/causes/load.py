"""Builds the cause for an overload after pods are lost, and recommends a number of replicas that avoids it."""

from __future__ import annotations

from math import isinf

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import Cause, Scenario
from evenkeel.kube.snapshot.usage import UsageSource
from evenkeel.model.impact import patches
from evenkeel.model.impact.causes.common import workload_cause
from evenkeel.model.impact.replicas_for_load import replicas_for_load
from evenkeel.model.simulation.model import Backend, Cluster, Owner

SOURCES = {
    UsageSource.PROMETHEUS: "at last week's peak (Prometheus)",
    UsageSource.METRICS_API: "as it is now (metrics API)",
    UsageSource.AUTOSCALER: "as it is now (autoscaler's status)",
}
_LOADS = {
    UsageSource.PROMETHEUS: "last week's peak (Prometheus)",
    UsageSource.METRICS_API: "today's load (metrics API)",
    UsageSource.AUTOSCALER: "today's load (autoscaler's status)",
}
_LOSSES = (Scenario.POD, Scenario.NODE, Scenario.ZONE, Scenario.SPOT, Scenario.DRAIN, Scenario.ROLLOUT)


def overload(
    owner: Owner, backend: Backend, cluster: Cluster, scenario: Scenario, seconds: float, scaled: int
) -> Cause:
    """Return the cause for an overload that lasts `seconds`.

    `scaled` is the number of replicas that an autoscaler asked for in the simulation, or 0 if it asked for none.

    The remedy is the number of replicas that carries the load, with a patch, or else says why no number does.
    """
    assert owner.load is not None
    if isinf(seconds):
        duration = "until fixed"
    elif seconds < 90:
        duration = f"for {seconds:.0f} s"
    else:
        duration = f"for {seconds / 60:.0f} min"
    load = _LOADS[owner.load.usage.source]
    problem = f"is overloaded {duration} if {scenario.traits.condition} at {load}{_autoscaler_part(owner, scaled)}"
    replicas, obstacle = replicas_for_load(owner, backend, cluster, scenario)
    if obstacle:
        remedy = f"Give its pods more CPU, or make room for more replicas: {obstacle}"
        return workload_cause(CauseCode.OVERLOAD, owner, problem, remedy)
    # A workload has one number of replicas, so every cell recommends a number that is enough in all scenarios.
    replicas = max(replicas, *(replicas_for_load(owner, backend, cluster, loss).replicas for loss in _LOSSES))
    setting = "spec.replicas"
    if scaling := owner.load.scaling:
        setting = "its autoscaler's minimum" + (" and maximum" if scaling.maximum <= replicas else "")
    remedy = f"Raise {setting}, as {replicas} replicas would carry the load"
    return workload_cause(
        CauseCode.OVERLOAD, owner, problem, remedy, patch=lambda workload: patches.replicas(workload, replicas)
    )


def _autoscaler_part(owner: Owner, scaled: int) -> str:
    """Return a clause that says why the owner's autoscaler does not prevent the overload, or an empty string."""
    scaling = owner.load.scaling if owner.load is not None else None
    if scaling is None or not (scaling.targets or scaling.obstacle):
        return ""
    if scaled:
        return f"; its autoscaler asks for {scaled} replicas too late"
    maximum_reason = "is at its maximum" if owner.replicas >= scaling.maximum else ""
    return f"; its autoscaler {scaling.obstacle or maximum_reason or 'counts lost pods as idle, and adds none'}"
