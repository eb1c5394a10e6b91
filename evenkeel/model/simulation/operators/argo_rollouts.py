"""Argo Rollouts: ReplicaSets replace the pods, and an update is a canary or a blue-green deployment.

Source: Argo Rollouts documentation, "Canary Deployment Strategy" and "BlueGreen Deployment Strategy".
"""

from __future__ import annotations

import re
from math import inf

from evenkeel.kube import unstructured
from evenkeel.kube.objects.base import CustomResource
from evenkeel.kube.objects.delivery import ArgoRollout
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.quantities import PERCENT, resolve_int_or_percent
from evenkeel.kube.snapshot.views.template_owners import (
    ROLLOUT_REVISION_LABEL,
    lending_workload,
    rollout_as_deployment,
    starts_second_set,
)
from evenkeel.model.simulation.adapters import Operator, ResourceKind
from evenkeel.model.simulation.controllers.deployment import ReplicaSetController, blue_green_update, rolling_update
from evenkeel.model.simulation.custom_workloads import CustomWorkload
from evenkeel.model.simulation.engine import Process, Simulation
from evenkeel.model.simulation.model import Owner
from evenkeel.model.simulation.timeline import Obstacle, ObstacleKind

DEFAULT_BOUND = "25%"
MAX_TESTED_PAUSE_S = 60.0  # the rollback of a test revision takes the same steps, and has a time limit
_UNITS_S = {"": 1, "s": 1, "m": 60, "h": 3600}


class ArgoRollouts(ReplicaSetController):
    """Manages a Rollout. Pauses and analysis runs are assumed to pass."""

    def roll_out(self, simulation: Simulation, owner: Owner) -> Process:
        if owner.resource is None:  # its strategy could not be read
            simulation.note(Obstacle(ObstacleKind.UNKNOWN_OPERATOR, owner.pods[0], owner.reference))
            return
        if owner.resource_spec.get("paused") is True:
            simulation.timeline.blocked[owner] = Obstacle(ObstacleKind.PAUSED, owner.pods[0])
            return
        strategy = unstructured.mapping(owner.resource_spec, "strategy")
        canary = unstructured.mapping(strategy, "canary")
        if starts_second_set(strategy):
            yield from blue_green_update(simulation, owner)
            return
        if "stableService" in canary:
            # The Service keeps selecting the old pods while they are scaled to zero, until the new ones are promoted.
            reason = "without trafficRouting, its stableService may have no pods just before the promotion"
            simulation.note(Obstacle(ObstacleKind.UNKNOWN_OPERATOR, owner.pods[0], detail=reason))
        surge = _bound(canary.get("maxSurge"), owner.replicas, up=True)
        unavailable = _bound(canary.get("maxUnavailable"), owner.replicas, up=False)
        yield from rolling_update(simulation, owner, surge, unavailable if surge or unavailable else 1)


def _bound(value: object, replicas: int, *, up: bool) -> int:
    if isinstance(value, int) or (isinstance(value, str) and PERCENT.match(value)):
        return resolve_int_or_percent(value, replicas, up=up)
    return resolve_int_or_percent(DEFAULT_BOUND, replicas, up=up)


def _owner_name(pod: Pod) -> str:
    """Return the name of the Rollout after which the pod's ReplicaSet is named, or an empty string."""
    name, _, revision = pod.controller.name.rpartition("-") if pod.controller else ("", "", "")
    return name if revision == pod.labels.get(ROLLOUT_REVISION_LABEL) else ""


def _rollout_obstacle(rollout: CustomResource) -> str:
    """Return why a test revision might not be promoted soon and without a person, or an empty string."""
    if lending_workload(rollout):
        return f"takes its pod template from {lending_workload(rollout)}"
    canary = unstructured.mapping(rollout.spec, "strategy.canary")
    blue_green = unstructured.mapping(rollout.spec, "strategy.blueGreen")
    steps = unstructured.mappings(canary, "steps")
    if "trafficRouting" in canary or any(step.keys() - {"setWeight", "pause"} for step in steps):
        return "has traffic routing, or steps other than setWeight and pause"
    if "analysis" in canary or blue_green.keys() & {"prePromotionAnalysis", "postPromotionAnalysis"}:
        return "is promoted by an analysis"
    paused_s = sum(_pause_s(unstructured.text(step, "pause.duration")) for step in steps if "pause" in step)
    paused_s += unstructured.integer(blue_green, "autoPromotionSeconds")
    paused_s += unstructured.integer(blue_green, "scaleDownDelaySeconds")
    if paused_s > MAX_TESTED_PAUSE_S or blue_green.get("autoPromotionEnabled") is False:
        return f"waits for a manual promotion, or for more than {MAX_TESTED_PAUSE_S:g} s"
    return ""


def _pause_s(duration: str) -> float:
    """Return the seconds of a pause such as `10` or `1m`; infinity if it has no duration, or one of another form."""
    match = re.fullmatch(r"(\d+)([smh]?)", duration)
    return int(match[1]) * _UNITS_S[match[2]] if match else inf


_ROLLOUT = ResourceKind(
    "argoproj.io",
    "Rollout",
    ArgoRollouts(),
    workload=CustomWorkload(
        model=ArgoRollout,
        equivalent=rollout_as_deployment,
        owner_name=_owner_name,
        moving_label=ROLLOUT_REVISION_LABEL,
        rollout_obstacle=_rollout_obstacle,
    ),
)
OPERATOR = Operator("Argo Rollouts", [_ROLLOUT])
