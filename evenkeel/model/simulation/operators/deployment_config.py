"""OpenShift's DeploymentConfig: a ReplicationController replaces its pods, and a deployer pod updates them.

Source: OpenShift documentation, "Understanding deployments" and "Using deployment strategies".
"""

from __future__ import annotations

from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.unstructured import text
from evenkeel.model.simulation.adapters import Operator, ResourceKind
from evenkeel.model.simulation.controllers.deployment import DeploymentController
from evenkeel.model.simulation.engine import Process, Simulation
from evenkeel.model.simulation.model import Owner
from evenkeel.model.simulation.timeline import Obstacle, ObstacleKind


class DeploymentConfigController(DeploymentController):
    """Updates the pods as a Deployment does. In a cluster, only the ReplicationController is read, not the strategy."""

    def roll_out(self, simulation: Simulation, owner: Owner) -> Process:
        is_described = owner.workload is not None and isinstance(owner.workload.object, Deployment)
        if is_described and text(owner.resource_spec, "strategy.type") != "Custom":
            yield from super().roll_out(simulation, owner)
        else:
            simulation.note(Obstacle(ObstacleKind.UNKNOWN_OPERATOR, owner.pods[0], owner.reference))


OPERATOR = Operator("OpenShift", [ResourceKind("apps.openshift.io", "DeploymentConfig", DeploymentConfigController())])
