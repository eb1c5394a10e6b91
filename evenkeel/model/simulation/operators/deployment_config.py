"""OpenShift's DeploymentConfig: a ReplicationController replaces its pods, and a deployer pod updates them.

Source: OpenShift documentation, "Understanding deployments" and "Using deployment strategies".
"""

from __future__ import annotations

from collections.abc import Iterator

from evenkeel.kube.objects.base import CustomResource
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.kube.unstructured import mapping, text
from evenkeel.model.simulation import operands
from evenkeel.model.simulation.adapters import Operator, ResourceKind
from evenkeel.model.simulation.controllers.deployment import DeploymentController
from evenkeel.model.simulation.engine import Process, Simulation
from evenkeel.model.simulation.model import Owner
from evenkeel.model.simulation.operands import Manifest, Operands
from evenkeel.model.simulation.timeline import Obstacle, ObstacleKind

DEFAULT_BOUND = "25%"


class DeploymentConfigController(DeploymentController):
    """Updates the pods as a Deployment does. In a cluster, only the ReplicationController is read, not the strategy."""

    def roll_out(self, simulation: Simulation, owner: Owner) -> Process:
        is_described = owner.workload is not None and isinstance(owner.workload.object, Deployment)
        if is_described and text(owner.resource_spec, "strategy.type") != "Custom":
            yield from super().roll_out(simulation, owner)
        else:
            simulation.note(Obstacle(ObstacleKind.UNKNOWN_OPERATOR, owner.pods[0], owner.reference))


def _describe(config: CustomResource, _snapshot: Snapshot) -> Iterator[Manifest]:
    """Yield the Deployment that has the same pods and strategy."""
    template = mapping(config.spec, "template")
    if not template or config.spec.get("test") is True:  # a test has pods only during an update
        raise Unreadable(f"{config.reference} has no pods that keep running")
    labels = mapping(template, "metadata.labels") | {"deploymentconfig": config.name}
    spec = {
        "replicas": operands.count(config.spec, "replicas", 1),
        "minReadySeconds": operands.count(config.spec, "minReadySeconds", 0),
        "paused": config.spec.get("paused") is True,
        "selector": {"matchLabels": labels},
        "strategy": _strategy(mapping(config.spec, "strategy")),
        "template": template | {"metadata": mapping(template, "metadata") | {"labels": labels}},
    }
    yield operands.manifest(config, "apps/v1", "Deployment", spec)


def _strategy(strategy: Manifest) -> Manifest:
    """Translate a DeploymentConfig's strategy into that of a Deployment.

    If one of maxSurge and maxUnavailable is above 0, the other defaults to 0. Otherwise the default is 25%.
    """
    if text(strategy, "type") == "Recreate":
        return {"type": "Recreate"}
    given = {name: mapping(strategy, "rollingParams").get(name) for name in ("maxSurge", "maxUnavailable")}
    default = DEFAULT_BOUND if all(bound in (None, 0, "0%") for bound in given.values()) else 0
    return {"rollingUpdate": {name: default if bound is None else bound for name, bound in given.items()}}


OPERATOR = Operator(
    "OpenShift",
    [ResourceKind("apps.openshift.io", "DeploymentConfig", DeploymentConfigController(), Operands(_describe))],
)
